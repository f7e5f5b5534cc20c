import { XMLParser } from "fast-xml-parser";

/** An element with text only is a string. Any other holds its children by their names, without namespace prefixes. */
export type XmlElement = string | { readonly [name: string]: readonly XmlElement[] };

const parser = new XMLParser({
  removeNSPrefix: true,
  // An upload ID may look like a number.
  parseTagValue: false,
  // Without it, references such as `&#34;` stay undecoded.
  htmlEntities: true,
  isArray: () => true,
});

/** The root of a well-formed document; `undefined` for another root, a truncated document and any other text. */
export function parseDocument(text: string, root: string): XmlElement | undefined {
  try {
    return children(parser.parse(text.trim(), true), root)[0];
  } catch {
    return undefined;
  }
}

/** The direct children of that name. */
export function children(parent: XmlElement | undefined, name: string): readonly XmlElement[] {
  return (typeof parent === "object" && parent[name]) || [];
}

/** The text of the first child of that name; empty when there is none. */
export function childText(parent: XmlElement | undefined, name: string): string {
  const [child] = children(parent, name);
  return typeof child === "string" ? child : "";
}
