// Shows the bytes of a key, value or header.

import { h } from "../dom.js";
import { bytes } from "../format.js";
import { badge } from "../widgets.js";

/** @import {Child} from "../dom.js" */
/**
 * @typedef {object} Payload
 * @property {"text" | "json" | "binary"} format
 * @property {string} text
 * @property {number} bytes
 * @property {number} shown
 * @property {string} [escaped]
 * @property {number} [schema_id]
 * @property {string} [schema_type]
 * @property {number} [decoded_bytes]
 * @property {string} [decode_error]
 */

const maxIndent = 20;
const maxColoredTokens = 20000; // each becomes an element

/** @type {Record<string, string>} */
export const schemaTypes = { AVRO: "Avro", PROTOBUF: "Protobuf", JSON: "JSON Schema" };

/**
 * Replaces JSON's \u escapes with their characters, unless those need an escape.
 * @param {string} text
 */
function unescapeJSON(text) {
  return text.replace(/((?:\\u[0-9a-fA-F]{4})+)|\\./g, (escape, codes) => (codes ? JSON.stringify(JSON.parse(`"${codes}"`)).slice(1, -1) : escape));
}

/**
 * Indents and colors JSON, which may be truncated. It works on tokens, because JSON.parse would
 * round large numbers and drop duplicate keys.
 * @param {string} text
 */
export function prettyJSON(text) {
  const tokens = unescapeJSON(text).match(/"(?:[^"\\]|\\.)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g) ?? [];
  let depth = 0;
  const newline = () => "\n" + "  ".repeat(Math.min(Math.max(depth, 0), maxIndent));
  const isColored = tokens.length <= maxColoredTokens;
  const parts = tokens.map((token, i) => {
    switch (token) {
      case "{":
      case "[":
        depth++;
        return token + newline();
      case "}":
      case "]":
        depth--;
        return newline() + token;
      case ",":
        return token + newline();
      case ":":
        return ": ";
      default:
        if (!isColored) return token;
        return h(tokens[i + 1] === ":" ? "span.json-key" : token[0] === '"' ? "span.json-string" : "span.json-literal", {}, token);
    }
  });
  return isColored ? parts : parts.join("");
}

/**
 * @param {Payload | null} p
 * @param {number} maxLength
 * @returns {Child}
 */
export function payloadPreview(p, maxLength) {
  if (!p?.bytes) return h("span.muted", {}, p ? "empty" : "null");
  const text = p.format === "json" ? unescapeJSON(p.text) : p.escaped ?? p.text;
  const isCut = text.length > maxLength;
  return [
    p.format === "binary" && [badge("neutral", "binary"), " "],
    p.schema_type && [badge("info", schemaTypes[p.schema_type]), " "],
    p.shown < (p.decoded_bytes ?? p.bytes) && [badge("neutral", "truncated"), " "],
    h("code", {}, text.slice(0, maxLength), isCut && "…"),
  ];
}

/**
 * @param {string} title
 * @param {Payload | null} p
 * @param {string} ifNull
 * @param {Child} tools
 */
export function payloadDetail(title, p, ifNull, tools) {
  if (!p) return [h("h3", {}, title), h("p.muted", {}, ifNull)];
  const format = p.schema_type ? schemaTypes[p.schema_type] + (p.schema_id ? `, schema ID ${p.schema_id}` : "")
    : { text: "text", json: "JSON", binary: "binary, in hexadecimal" }[p.format];
  const size = p.decoded_bytes ?? p.bytes;
  return [
    h("h3", {}, title, " ", h("small", {}, `${format}, ${bytes(p.bytes)}`), tools),
    h("pre", {}, p.format === "json" ? prettyJSON(p.text) : p.text),
    p.shown < size && h("p.muted", {}, `Truncated to the first ${bytes(p.shown)} of ${bytes(size)}.`, tools && " The download has all of it."),
    p.decode_error && h("p.muted", {}, `Not decoded: ${p.decode_error}`),
    p.schema_id !== undefined && !p.schema_type && h("p.muted", {}, `Starts like a schema registry header with schema ID ${p.schema_id}.`),
    p.escaped !== undefined && [h("p.muted", {}, "As text:"), h("pre", {}, p.escaped)],
  ];
}
