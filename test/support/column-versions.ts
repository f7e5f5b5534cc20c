/**
 * PostgreSQL 17.12 marks each new column with the option `pg_attver`, which 18.6 rejects. Debian may ship such a pair, so tests
 * run this in each database before an upgrade.
 */
export const dropColumnVersions =
  "update pg_attribute set attoptions = null where attoptions::text like '{pg_attver=%'";
