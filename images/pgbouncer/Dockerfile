# Debian's PgBouncer at the path and under the user that CloudNativePG's images use.
# BASE is the local PostgreSQL 17 root, for psql and the libraries; the context is Debian's packages, unpacked.
ARG BASE
FROM ${BASE}
COPY usr/sbin/pgbouncer /usr/bin/pgbouncer
COPY usr/lib/*/libevent-2* usr/lib/*/libcares.so* /usr/local/lib/
RUN set -eu; \
    ldconfig; \
    groupadd --system --non-unique --gid 996 pgbouncer; \
    useradd --system --non-unique --uid 998 --gid 996 pgbouncer; \
    pgbouncer --version && psql --version
USER 998
