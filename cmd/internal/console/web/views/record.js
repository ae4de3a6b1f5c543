// A record as a row of a table, and whole on a page of its own.

import { download } from "../api.js";
import { h } from "../dom.js";
import { bytes, count, plural, timestamp } from "../format.js";
import { formatQuery } from "../location.js";
import { redraw, toast } from "../page.js";
import { badge, card } from "../widgets.js";
import { followOutcomes, outcomeBadge, outcomeDetail } from "./outcomes.js";
import { payloadDetail, payloadPreview } from "./payload.js";
import { topicHeader } from "./topics.js";

/** @import {Child} from "../dom.js" */
/** @import {Query} from "../location.js" */
/** @import {View} from "../page.js" */
/** @import {Outcome} from "./outcomes.js" */
/** @import {Payload} from "./payload.js" */

/**
 * @typedef {object} KafkaRecord
 * @property {number} partition
 * @property {number} offset
 * @property {number} timestamp
 * @property {Payload | null} key
 * @property {Payload | null} value
 * @property {[Payload, Payload | null][] | null} headers
 * @property {number} header_count
 * @property {Outcome} [outcome] absent outside a transaction
 * @property {string} [producer]
 * @property {string} [excerpt]
 */

/**
 * Returns the parameters of a query that say how records are decoded.
 * @param {Query} query
 */
const decoding = ({ logical = "", context = "" }) => formatQuery({ logical, context });

/** @param {KafkaRecord} r */
function valuePreview(r) {
  return [
    outcomeBadge(r),
    r.excerpt ? h("code", {}, "…", r.excerpt) : r.value ? payloadPreview(r.value, 200) : badge("warning", "tombstone"),
  ];
}

/**
 * @param {KafkaRecord} r
 * @param {Child} lead
 * @param {(part: string, p: Payload | null) => Child} [tools] of the key, the value or a header's value
 */
function details(r, lead, tools) {
  const omitted = r.header_count - (r.headers?.length ?? 0);
  return h("div.record", {}, lead, outcomeDetail(r),
    payloadDetail("Key", r.key, "null", tools?.("key", r.key)),
    payloadDetail("Value", r.value, "null: a tombstone, which deletes its key from a compacted topic", tools?.("value", r.value)),
    r.headers && [h("h3", {}, "Headers"), h("dl.headers", {}, r.headers.map(([key, value], i) =>
      [h("dt", {}, payloadPreview(key, Infinity)), h("dd", {}, payloadPreview(value, Infinity), tools?.(`header-${i}`, value))]))],
    omitted > 0 && h("p.muted", {}, `${plural(omitted, "more header")} not shown.`));
}

/**
 * @param {string} topic
 * @param {Query} query with which the records were read
 * @param {KafkaRecord[]} records
 * @param {Set<string>} expanded
 */
export function recordTable(topic, query, records, expanded) {
  const suffix = decoding(query) && "?" + decoding(query);
  const rows = records.map((r) => {
    const key = `${r.partition}:${r.offset}`;
    const onclick = () => {
      if (!expanded.delete(key)) expanded.add(key);
      redraw();
    };
    const label = `Partition ${r.partition}, offset ${r.offset}`;
    const href = `#/topics/${topic}/records/${r.partition}/${r.offset}${suffix}`;
    return [
      h("tr.expandable", { "data-key": key, onclick },
        h("td", {}, h("button.expander", { "aria-expanded": String(expanded.has(key)), "aria-label": label }, count(r.offset))),
        h("td", { "data-label": "Partition" }, r.partition),
        h("td.muted", {}, timestamp(r.timestamp)),
        h("td.key", { "data-label": "Key" }, payloadPreview(r.key, 60)),
        h("td.value", { "data-label": "Value" }, valuePreview(r)),
        h("td.number.muted", {}, r.value && bytes(r.value.bytes))),
      expanded.has(key) && h("tr", { "data-key": key + " details" },
        h("td.details", { colspan: 6 }, details(r, h("p", {}, h("a", { href }, "Open the whole record"))))),
    ];
  });
  const titles = ["Offset", "Partition", "Timestamp", "Key", "Value"].map((title) => h("th", { scope: "col" }, title));
  return h("div.scroll", {}, h("table.records", {},
    h("thead", {}, h("tr", {}, titles, h("th.number", { scope: "col" }, "Size"))), h("tbody", {}, rows)));
}

/**
 * @param {string} topic
 * @param {string} partition
 * @param {string} offset
 * @param {Query} query
 * @returns {View}
 */
export function recordView(topic, partition, offset, query) {
  const selection = `name=${topic}&${formatQuery({ partition, offset })}&${decoding(query)}`;
  /** @type {KafkaRecord[]} */
  let shown = [];

  /**
   * @param {string} part
   * @param {Payload | null} p
   */
  function downloads(part, p) {
    /** @type {(label: string, parameters: string, extension: string) => Child} */
    const button = (label, parameters, extension) => {
      const onclick = async () => {
        const error = await download(`download?${selection}&part=${part}${parameters}`, `${topic}-${partition}-${offset}-${part}.${extension}`);
        if (error) toast(error, "error");
      };
      return [" ", h("button.compact", { onclick, "aria-label": `${label}: ${part}` }, label)];
    };
    if (!p?.bytes) return null;
    return [
      button("Download", "", p.schema_type ? "bin" : { text: "txt", json: "json", binary: "bin" }[p.format]),
      p.schema_type && button("Download as JSON", "&decoded=true", "json"),
    ];
  }

  return {
    title: `${topic}-${partition} at ${offset}`,
    path: () => "record?" + selection,
    isLive: () => false,
    leave: followOutcomes(topic, () => shown),
    header: () => topicHeader(topic, "Records"),
    receive(/** @type {KafkaRecord} */ r) {
      shown = [r];
    },
    body: (/** @type {KafkaRecord} */ r) => card(`Partition ${r.partition}, offset ${count(r.offset)}`,
      h("a", { href: `#/topics/${topic}/records?${formatQuery({ ...query, partition, start: "offset", offset })}` }, "Records from here"),
      h("div.whole", {}, details(r, h("p.muted", {}, timestamp(r.timestamp)), downloads))),
  };
}
