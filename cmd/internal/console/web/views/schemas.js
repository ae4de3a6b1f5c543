// The subjects of the schema registry, and their versions.

import { h } from "../dom.js";
import { count } from "../format.js";
import { List, card, clipped, decodeKey, heading, stats } from "../widgets.js";
import { prettyJSON, schemaTypes } from "./payload.js";

/** @import {View} from "../page.js" */
/**
 * @typedef {object} Subject
 * @property {boolean} registry
 * @property {number[]} versions
 * @property {string} compatibility
 * @property {number} version
 * @property {number} id
 * @property {string} type
 * @property {string} schema
 * @property {{name: string, subject: string, version: number}[] | null} references
 */

const maxColoredLength = 100000;

function noRegistry() {
  return card("No schema registry", null, h("p.empty", {},
    "Run ", h("code", {}, "barnabas start --schema-registry"), " or ", h("code", {}, "barnabas console --schema-registry URL"), "."));
}

/**
 * @param {string} subject
 * @param {number} [version]
 */
function subjectLink(subject, version) {
  return h("a.name", { href: `#/schemas/${encodeURIComponent(subject)}${version ? "/" + version : ""}`, title: subject }, subject);
}

/** @returns {View} */
export function subjectsView() {
  const list = new List();
  return {
    title: "Schemas",
    path: () => "subjects",
    header: () => heading("Schemas"),
    body: (/** @type {{registry: boolean, subjects: string[] | null}} */ { registry, subjects }) => (!registry ? noRegistry()
      : card("All subjects", list.search("Filter subjects"), list.table(subjects ?? [], (s) => s, "The console sees no subjects.",
        [{ title: "Subject", cell: (s) => subjectLink(s), order: (s) => s }]))),
  };
}

/**
 * @param {string} key the subject, escaped for a URL
 * @param {string} [version]
 * @returns {View}
 */
export function subjectView(key, version = "") {
  const title = decodeKey(key);
  const list = new List();
  return {
    title,
    path: () => "subject?" + new URLSearchParams({ name: title, version }),
    header: () => heading([h("a", { href: "#/schemas" }, "Schemas"), " / ", clipped(title)]),
    body: (/** @type {Subject} */ s) => (!s.registry ? noRegistry() : [
      stats(["Format", schemaTypes[s.type]], ["Version", s.version], ["Schema ID", s.id], ["Versions", count(s.versions.length)],
        ["Compatibility", s.compatibility.toLowerCase().replace("_", " ") || "unknown"]),
      card("Schema", null,
        h("nav.versions", { "aria-label": "Versions" }, s.versions.map((v) =>
          h("a", { href: `#/schemas/${key}/${v}`, "aria-current": v === s.version && "page", "aria-label": `Version ${v}` }, `v${v}`))),
        h("pre.schema", {}, s.type === "PROTOBUF" || s.schema.length > maxColoredLength ? s.schema : prettyJSON(s.schema))),
      s.references?.length ? card("References", null, list.table(s.references, (r) => r.name, "", [
        { title: "Name", cell: (r) => clipped(r.name) },
        { title: "Subject", cell: (r) => subjectLink(r.subject, r.version) },
        { title: "Version", cell: (r) => r.version },
      ])) : null,
    ]),
  };
}
