// Searches a topic. Each request scans for a moment and returns the cursor for the next one.

import { call } from "../api.js";
import { field } from "../dialogs.js";
import { h } from "../dom.js";
import { count, plural } from "../format.js";
import { redraw, sentence } from "../page.js";
import { card } from "../widgets.js";
import { recordTable } from "./records.js";
import { topicHeader } from "./topics.js";

/** @import {View} from "../page.js" */
/** @import {KafkaRecord} from "./records.js" */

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

  /** @param {Record<string, string>} query */
  constructor(query) {
    this.query = query;
  }

  /** Continues until the end, a failure, cancel, or enough further matches. */
  async run() {
    const { signal } = (this.running = new AbortController());
    this.error = "";
    for (const goal = this.matches + pauseAfterMatches; !this.isComplete && !this.error && this.matches < goal;) {
      redraw();
      const reply = await call("search?" + new URLSearchParams({ ...this.query, cursor: this.cursor }), undefined, signal);
      if (signal.aborted) return;
      for (const w of reply.warnings ?? []) if (this.warnings.size < maxWarnings) this.warnings.add(w);
      if (reply.error) this.error = reply.error;
      else this.add(reply.data);
    }
    this.running = undefined;
    redraw();
  }

  /** @param {{records: KafkaRecord[] | null, cursor: string, scanned: number, done: number, total: number}} slice */
  add({ records, cursor, scanned, done, total }) {
    this.records = [...this.records, ...(records ?? [])].slice(-maxKeptMatches);
    this.matches += records?.length ?? 0;
    this.scanned += scanned;
    this.cursor = cursor;
    this.isComplete = !cursor;
    this.fraction = cursor ? done / total : 1;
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
      card("Matches", !this.isComplete && h("button", { onclick }, this.running ? "Cancel" : "Continue"),
        h("div.progress", {}, h("progress", { value: this.fraction, "aria-label": "Searched share of the offsets" }),
          h("span", { role: "status" }, state, !this.isComplete && ` at ${Math.floor(100 * this.fraction)}%`,
            `: ${count(this.matches)} of ${plural(this.scanned, "record")} matched`, this.matches > maxKeptMatches && `; the last ${maxKeptMatches} are shown`)),
        this.records.length ? recordTable(this.records, this.expanded) : this.isComplete && h("p.empty", {}, "No record matches.")),
    ];
  }
}

/**
 * @param {string} name
 * @returns {View}
 */
export function searchView(name) {
  /** @type {Search | undefined} */
  let search;
  let scope = "anything";

  /** @param {SubmitEvent & {target: HTMLFormElement}} event */
  function onsubmit(event) {
    event.preventDefault();
    const form = new FormData(event.target);
    const value = (/** @type {string} */ key) => String(form.get(key) ?? "");
    search?.cancel();
    search = new Search({
      name, in: scope, text: value("text"), field: value("field").trim(), partition: value("partition"),
      from: value("since") && "@" + new Date(value("since")).toISOString(), context: value("context").trim(),
      exact: String(form.has("exact")), committed: String(form.has("committed")), logical: form.has("logical") ? "text" : "raw",
    });
    search.run();
  }

  /** @param {{target: HTMLSelectElement}} event */
  function onchange({ target }) {
    scope = target.value;
    redraw();
  }

  const form = () => h("form.stack", { onsubmit },
    h("div.toolbar.seek", {},
      h("label.field", { "data-key": "in" }, "Search in",
        h("select", { onchange }, Object.entries(scopes).map(([value, label]) => h("option", { value }, label)))),
      scope === "header" && field("Header name", "input", { name: "field", placeholder: "any" }),
      scope === "json" && field("Field path", "input", { name: "field", placeholder: "customer.id" }),
      h("label.field.query", { "data-key": "text" }, "Text", h("input", { name: "text", type: "search", spellcheck: "false" })),
      h("button.primary", {}, "Search")),
    h("div.toolbar.seek", {},
      field("Partition", "input", { name: "partition", type: "number", min: 0, placeholder: "all" }),
      field("Since (local time)", "input", { name: "since", type: "datetime-local" }),
      field("Schema context", "input", { name: "context", size: 10, placeholder: "automatic" }),
      h("label", {}, h("input", { name: "exact", type: "checkbox" }), "Exact"),
      h("label", {}, h("input", { name: "logical", type: "checkbox" }), "Logical types"),
      h("label", {}, h("input", { name: "committed", type: "checkbox" }), "Committed only")));

  return {
    title: name,
    path: () => "topic?name=" + name, // reports a missing topic or token
    isLive: () => false,
    leave: () => search?.cancel(),
    header: () => [topicHeader(name, "Search"), form()],
    body: () => search?.results() ?? card("Matches", null,
      h("p.empty", {}, "The search reads one partition after another, oldest record first. Unless it is exact, it ignores case.")),
  };
}
