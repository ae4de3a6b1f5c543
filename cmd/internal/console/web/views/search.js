// Searches a topic. Each request scans for a moment and returns the cursor for the next one.

import { call } from "../api.js";
import { field } from "../dialogs.js";
import { h } from "../dom.js";
import { count, plural } from "../format.js";
import { formatQuery, saveQuery } from "../location.js";
import { redraw, sentence } from "../page.js";
import { card, checkbox, options } from "../widgets.js";
import { followOutcomes } from "./outcomes.js";
import { recordTable } from "./record.js";
import { localTime, zonedQuery } from "./records.js";
import { topicHeader } from "./topics.js";

/** @import {Query} from "../location.js" */
/** @import {View} from "../page.js" */
/** @import {KafkaRecord} from "./record.js" */

const pauseAfterMatches = 50;
const maxKeptMatches = 500;
const maxWarnings = 10;
const scopes = { anything: "Anything", key: "Key", value: "Value", header: "Header", json: "JSON field" };

class Search {
  /** @type {KafkaRecord[]} */
  records = [];
  /** @type {Set<string>} */
  expanded = new Set();
  /** @type {Set<string>} */
  warnings = new Set();
  /** @type {AbortController | undefined} set while the search runs */
  running;
  cursor = "";
  error = "";
  matches = 0;
  scanned = 0;
  fraction = 0;
  isComplete = false;
  /** whether a record has had the field or header, or without a field, a JSON value */
  hasField = false;
  /** whether nothing had the text with its surrounding spaces, so the search has started over without them */
  isTrimmed = false;

  /**
   * @param {string} topic
   * @param {Query} query
   */
  constructor(topic, query) {
    this.topic = topic;
    this.query = query;
  }

  get text() {
    const { text = "" } = this.query;
    return this.isTrimmed ? text.trim() : text;
  }

  /** Continues until the end, a failure, cancel, or enough further matches. */
  async run() {
    const { signal } = (this.running = new AbortController());
    this.error = "";
    for (const goal = this.matches + pauseAfterMatches; !this.isComplete && !this.error && this.matches < goal;) {
      redraw();
      const reply = await call("search?" + formatQuery({ ...this.query, name: this.topic, text: this.text, cursor: this.cursor }), undefined, signal);
      if (signal.aborted) return;
      for (const w of reply.warnings ?? []) if (this.warnings.size < maxWarnings) this.warnings.add(w);
      if (reply.error) this.error = reply.error;
      else this.add(reply.data);
    }
    this.running = undefined;
    redraw();
  }

  /** @param {{records: KafkaRecord[] | null, cursor: string, scanned: number, done: number, total: number, has_field: boolean}} slice */
  add({ records, cursor, scanned, done, total, has_field: hasField }) {
    this.records = [...this.records, ...(records ?? [])].slice(-maxKeptMatches);
    this.matches += records?.length ?? 0;
    this.scanned += scanned;
    this.cursor = cursor;
    this.isComplete = !cursor;
    this.fraction = cursor ? done / total : 1;
    this.hasField ||= hasField;
    const mayBePadded = this.text.trim() !== "" && this.text.trim() !== this.text;
    if (this.isComplete && !this.matches && mayBePadded) Object.assign(this, { isTrimmed: true, isComplete: false, scanned: 0, fraction: 0 });
  }

  /** Returns why the query could match none of the records, whatever its text, or "". */
  mismatch() {
    const { field, in: scope } = this.query;
    if (!this.isComplete || !this.scanned || this.hasField) return "";
    const none = `none of ${plural(this.scanned, "record")} has`;
    if (field) return `${none} the ${scope === "json" ? "field" : "header"} "${field}"`;
    return scope === "json" ? `${none} a JSON value` : "";
  }

  cancel() {
    this.running?.abort();
    this.running = undefined;
  }

  results() {
    const state = this.running ? "Searching" : !this.isComplete ? "Stopped" : this.warnings.size ? "Finished with gaps" : "Finished";
    const onclick = () => {
      if (this.running) this.cancel();
      else this.run();
      redraw();
    };
    return [
      this.error && h("div.notice.error", { role: "alert", "data-key": "error" }, h("strong", {}, sentence(this.error))),
      this.warnings.size > 0 && h("div.notice.warning", { "data-key": "warnings" },
        h("strong", {}, "Matches may be missing"), [...this.warnings].map((w) => h("span", {}, sentence(w)))),
      this.isTrimmed && h("div.notice.info", { "data-key": "trimmed" }, "No record has the text with its surrounding spaces, so the search ignores those spaces."),
      (!this.error || this.scanned > 0) && card("Matches", !this.isComplete && h("button", { onclick }, this.running ? "Cancel" : "Continue"),
        h("div.progress", {}, h("progress", { value: this.fraction, "aria-label": "Searched share of the offsets" }),
          h("span", { role: "status" }, state, !this.isComplete && ` at ${Math.floor(100 * this.fraction)}%`,
            ": ", this.mismatch() || `${count(this.matches)} of ${plural(this.scanned, "record")} matched`,
            this.matches > maxKeptMatches && `; the last ${maxKeptMatches} are shown`)),
        this.records.length ? recordTable(this.topic, this.query, this.records, this.expanded)
          : this.isComplete && h("p.empty", {}, this.mismatch() ? "Check the name, its case and the scope against a record." : "No record matches.")),
    ];
  }
}

/** @type {Search | undefined} the latest search, whose matches Back shows again without a scan */
let latest;

/**
 * @param {string} name
 * @param {Query} initial
 * @returns {View}
 */
export function searchView(name, initial) {
  const isLatest = latest?.topic === name && formatQuery(latest.query) === formatQuery(initial);
  /** @type {Search | undefined} */
  let search = isLatest ? latest : undefined;
  let scope = initial.in ?? "anything";
  const stopFollowing = followOutcomes(name, () => search?.records ?? []);

  /** @param {Query} query */
  function begin(query) {
    search?.cancel();
    latest = search = new Search(name, query);
    search.run();
  }

  /** @param {SubmitEvent & {target: HTMLFormElement}} event */
  function onsubmit(event) {
    event.preventDefault();
    const query = zonedQuery(event.target);
    query.field = query.field?.trim();
    saveQuery(query, Boolean(search));
    begin(query);
  }

  /** @param {{target: HTMLSelectElement}} event */
  function onchange({ target }) {
    scope = target.value;
    redraw();
  }

  const form = () => h("form.stack", { onsubmit },
    h("div.toolbar.seek", {},
      h("label.field", { "data-key": "in" }, "Search in",
        h("select", { name: "in", onchange }, options(scopes, initial.in))),
      scope === "header" && field("Header name", "input", { name: "field", placeholder: "any", value: initial.field }),
      scope === "json" && field("Field path", "input", { name: "field", placeholder: "items[0].sku", value: initial.field }),
      h("label.field.query", { "data-key": "text" }, "Text", h("input", { name: "text", type: "search", spellcheck: "false", value: initial.text })),
      h("button.primary", {}, "Search")),
    h("div.toolbar.seek", {},
      field("Partition", "input", { name: "partition", type: "number", min: 0, placeholder: "all", value: initial.partition }),
      field("Since (local time)", "input", { name: "time", type: "datetime-local", step: 1, value: localTime(initial.from) }),
      field("Schema context", "input", { name: "context", size: 10, placeholder: "automatic", value: initial.context }),
      checkbox("Exact", "exact", initial),
      checkbox("Logical types", "logical", initial, "text"),
      checkbox("Committed only", "committed", initial)));

  return {
    title: name,
    path: () => "topic?name=" + name, // reports a missing topic or token
    isLive: () => false,
    leave() {
      search?.cancel();
      stopFollowing();
    },
    receive() { // the URL's search waits for the topic and the token
      if (!search && formatQuery(initial)) queueMicrotask(() => begin(initial));
    },
    header: () => [topicHeader(name, "Search"), form()],
    body: () => search?.results() ?? card("Matches", null,
      h("p.empty", {}, "The search reads one partition after another, oldest record first. Unless it is exact, it ignores case.")),
  };
}
