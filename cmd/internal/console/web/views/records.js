// The record browser.

import { h } from "../dom.js";
import { bytes, count, plural, timestamp } from "../format.js";
import { redraw, reload } from "../page.js";
import { badge, card } from "../widgets.js";
import { payloadDetail, payloadPreview } from "./payload.js";
import { topicHeader } from "./topics.js";

/** @import {View} from "../page.js" */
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
 * @property {boolean} transactional
 * @property {boolean} aborted
 * @property {boolean} unstable
 * @property {string} [excerpt]
 */
/**
 * @typedef {object} Page
 * @property {KafkaRecord[] | null} records
 * @property {number} partitions
 * @property {string} older
 * @property {string} newer
 * @property {boolean} has_older
 * @property {boolean} has_newer
 * @property {number} skipped
 */

const maxTailRecords = 200;

/** @param {KafkaRecord} r */
function outcome(r) {
  if (r.aborted) return "aborted: read_committed consumers skip it";
  return r.unstable ? "at or above the last stable offset, so the outcome is not known yet" : "committed";
}

/** @param {KafkaRecord} r */
function valuePreview(r) {
  return [
    r.aborted && [badge("error", "aborted"), " "],
    r.unstable && [badge("warning", "pending"), " "],
    r.excerpt ? h("code", {}, "…", r.excerpt) : r.value ? payloadPreview(r.value, 200) : badge("warning", "tombstone"),
  ];
}

/** @param {KafkaRecord} r */
function details(r) {
  const omitted = r.header_count - (r.headers?.length ?? 0);
  return h("div.record", {},
    r.transactional && h("p", {}, badge("info", "transactional"), " ", outcome(r)),
    payloadDetail("Key", r.key, "null"),
    payloadDetail("Value", r.value, "null: a tombstone, which deletes its key from a compacted topic"),
    r.headers && [h("h3", {}, "Headers"), h("dl.headers", {}, r.headers.map(([key, value]) =>
      [h("dt", {}, payloadPreview(key, Infinity)), h("dd", {}, payloadPreview(value, Infinity))]))],
    omitted > 0 && h("p.muted", {}, `${plural(omitted, "more header")} not shown.`));
}

/**
 * @param {KafkaRecord[]} records
 * @param {Set<string>} expanded
 */
export function recordTable(records, expanded) {
  const rows = records.map((r) => {
    const key = `${r.partition}:${r.offset}`;
    const onclick = () => {
      if (!expanded.delete(key)) expanded.add(key);
      redraw();
    };
    const label = `Partition ${r.partition}, offset ${r.offset}`;
    return [
      h("tr.expandable", { "data-key": key, onclick },
        h("td", {}, h("button.expander", { "aria-expanded": String(expanded.has(key)), "aria-label": label }, count(r.offset))),
        h("td", { "data-label": "Partition" }, r.partition),
        h("td.muted", {}, timestamp(r.timestamp)),
        h("td.key", { "data-label": "Key" }, payloadPreview(r.key, 60)),
        h("td.value", { "data-label": "Value" }, valuePreview(r)),
        h("td.number.muted", {}, r.value && bytes(r.value.bytes))),
      expanded.has(key) && h("tr", { "data-key": key + " details" }, h("td.details", { colspan: 6 }, details(r))),
    ];
  });
  const titles = ["Offset", "Partition", "Timestamp", "Key", "Value"].map((title) => h("th", { scope: "col" }, title));
  return h("div.scroll", {}, h("table.records", {},
    h("thead", {}, h("tr", {}, titles, h("th.number", { scope: "col" }, "Size"))), h("tbody", {}, rows)));
}

/**
 * Returns the query parameter for the form's start position.
 * @param {FormData} form
 * @returns {Record<string, string>}
 */
function position(form) {
  switch (form.get("start")) {
    case "oldest":
      return { from: "start" };
    case "offset":
      return { from: String(form.get("offset")) };
    case "time":
      return { from: "@" + new Date(String(form.get("time"))).toISOString() };
    default:
      return {};
  }
}

/**
 * @param {string} name
 * @returns {View}
 */
export function recordsView(name) {
  /** @type {Record<string, string>} which partitions to read, at which isolation level, and in which form */
  let selection = {};
  /** @type {Record<string, string>} where to read */
  let place = {};
  let start = "newest";
  let isTailing = false;
  let isNewestFirst = true;
  /** @type {Page | undefined} */
  let page;
  /** @type {Set<string>} */
  const expanded = new Set();

  /** @param {Record<string, string>} to */
  function go(to, tail = false) {
    place = to;
    isTailing = tail;
    redraw();
    reload();
  }

  /** @param {HTMLFormElement} element */
  function seek(element, tail = false) {
    const form = new FormData(element);
    selection = {
      partition: String(form.get("partition")), committed: String(form.has("committed")),
      logical: form.has("logical") ? "text" : "raw", context: String(form.get("context")).trim(),
    };
    isNewestFirst = tail || start === "newest";
    go(tail ? {} : position(form), tail);
  }

  function seekForm() {
    /** @param {SubmitEvent & {target: HTMLFormElement}} event */
    const onsubmit = (event) => {
      event.preventDefault();
      seek(event.target);
    };
    /** @param {{currentTarget: HTMLFormElement}} event */
    const onchange = ({ currentTarget: form }) => {
      const chosen = String(new FormData(form).get("start"));
      if (chosen !== start) isTailing = false;
      start = chosen;
      redraw();
      if (form.checkValidity()) seek(form, isTailing);
    };
    /** @param {{target: {form: HTMLFormElement}}} event */
    const toggleTail = ({ target }) => {
      if (!isTailing) return seek(target.form, true);
      isTailing = false;
      redraw();
    };
    const starts = { newest: "Newest", oldest: "Oldest", offset: "Offset", time: "Time" };
    return h("form.toolbar.seek", { onsubmit, onchange },
      h("label.field", {}, "Partition",
        h("input", { name: "partition", type: "number", min: 0, max: page && page.partitions - 1, placeholder: "all" })),
      h("label.field", {}, "Start at",
        h("select", { name: "start" }, Object.entries(starts).map(([value, label]) => h("option", { value }, label)))),
      start === "offset" && h("label.field", { "data-key": start }, "Offset", h("input", { name: "offset", type: "number", min: 0, required: true })),
      start === "time" && h("label.field", { "data-key": start }, "Local time",
        h("input", { name: "time", type: "datetime-local", step: 1, required: true })),
      h("label.field", { "data-key": "context" }, "Schema context", h("input", { name: "context", size: 10, placeholder: "automatic" })),
      h("label", { "data-key": "committed" }, h("input", { name: "committed", type: "checkbox" }), "Committed only"),
      h("label", { "data-key": "logical" }, h("input", { name: "logical", type: "checkbox" }), "Logical types"),
      h("button", {}, "Load"),
      h("button", { type: "button", "aria-pressed": String(isTailing), onclick: toggleTail }, "Live tail"));
  }

  /** @param {Page} p */
  function pager(p) {
    /** @type {(label: string, isEnabled: boolean, to: Record<string, string>) => HTMLElement} */
    const button = (label, isEnabled, to) => h("button", { "aria-disabled": String(!isEnabled), onclick: () => isEnabled && go(to) }, label);
    if (!isTailing) return [button("Older", p.has_older, { before: p.older }), button("Newer", p.has_newer, { after: p.newer })];
    return [p.skipped > 0 && h("span.muted", {}, `Skipped ${plural(p.skipped, "offset")} to keep up`), badge("ok", "live")];
  }

  return {
    title: name,
    path: () => `records?name=${name}&` + new URLSearchParams({ ...selection, ...place }),
    isLive: () => isTailing,
    header: () => [topicHeader(name, "Records"), seekForm()],
    receive(/** @type {Page} */ next) {
      if (place.tail && page) {
        const records = [...(page.records ?? []), ...(next.records ?? [])].slice(-maxTailRecords);
        next = { ...next, records, skipped: page.skipped + next.skipped };
      }
      if (isTailing) place = { tail: next.newer };
      return (page = next);
    },
    body(/** @type {Page} */ p) {
      const records = (isNewestFirst ? p.records?.toReversed() : p.records) ?? [];
      const empty = isTailing ? "Waiting for records." : p.has_older || p.has_newer ? "There are no records at this position." : "There are no records.";
      return card(isNewestFirst ? "Newest first" : "Oldest first", pager(p),
        records.length ? recordTable(records, expanded) : h("p.empty", {}, empty));
    },
  };
}
