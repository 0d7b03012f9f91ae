/**
 * Reads the XML documents with which S3 answers.
 *
 * @module
 */
import { parseXml, XmlElement } from "@rgrove/parse-xml";

/** The root of an XML document. Undefined if the document is broken, or has another root. */
export function xmlRootOf(body: Uint8Array, name: string): XmlElement | undefined {
  try {
    const { root } = parseXml(new TextDecoder().decode(body));
    return root?.name === name ? root : undefined;
  } catch {
    return undefined;
  }
}

/** The texts of the elements at a path below an element. */
export function textsAt(
  element: XmlElement | undefined,
  name: string,
  ...rest: string[]
): string[] {
  const children = element?.children.filter((child) => child instanceof XmlElement) ?? [];
  return children.filter((child) => child.name === name)
    .flatMap((child) => rest.length > 0 ? textsAt(child, rest[0]!, ...rest.slice(1)) : child.text);
}
