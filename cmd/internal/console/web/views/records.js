// The record browser.

import { h } from "../dom.js";
import { plural } from "../format.js";
import { formQuery, formatQuery, saveQuery } from "../location.js";
import { redraw, reload, session } from "../page.js";
import { badge, card, checkbox, options } from "../widgets.js";
import { followOutcomes } from "./outcomes.js";
import { recordTable } from "./record.js";
import { topicHeader } from "./topics.js";

/** @import {Query} from "../location.js" */
/** @import {View} from "../page.js" */
/** @import {KafkaRecord} from "./record.js" */

/**
 * @typedef {object} Page
 * @property {KafkaRecord[] | null} records
 * @property {string} topic_id
 * @property {number} partitions
 * @property {string} older
 * @property {string} newer
 * @property {boolean} has_older
 * @property {boolean} has_newer
 * @property {number} skipped
 */

const maxTailRecords = 200;
const starts = { newest: "Newest", oldest: "Oldest", offset: "Offset", time: "Time" };

/**
 * Returns the API's parameters for the form's start position.
 * @param {Query} form
 * @returns {Query}
 */
function position({ start, offset, from }) {
  if (start === "oldest") return { from: "start" };
  return start === "offset" ? { from: offset } : start === "time" ? { from } : {};
}

/**
 * Returns a time from a URL as the value of a datetime-local input, or "".
 * @param {string | undefined} from
 */
export function localTime(from) {
  const time = new Date(from?.slice(1) ?? "");
  return Number.isNaN(time.getTime()) ? "" : new Date(time.getTime() - time.getTimezoneOffset() * 60000).toISOString().slice(0, 19);
}

/**
 * Returns a form's query, in which "from" replaces the local "time", so that a link means the same
 * in every time zone.
 * @param {HTMLFormElement} form
 * @returns {Query}
 */
export function zonedQuery(form) {
  const { time, context, ...rest } = formQuery(form);
  return { ...rest, context: context.trim(), from: time ? "@" + new Date(time).toISOString() : "" };
}

/**
 * @param {string} name
 * @param {Query} initial the form's fields, and a page's cursor or "live"
 * @returns {View}
 */
export function recordsView(name, { before = "", after = "", live = "", ...initial }) {
  /** @type {Query} the form's fields when it was last applied */
  let applied = initial;
  /** @type {Query} the cursor, if the page is not at the form's position */
  let cursor = before ? { before } : after ? { after } : {};
  let start = initial.start ?? "newest";
  let isTailing = Boolean(live);
  let isNewestFirst = isTailing || start === "newest";
  let wasRecreated = false;
  /** @type {Page | undefined} */
  let page;
  /** @type {Set<string>} */
  const expanded = new Set();

  /** @param {Query} to */
  function go(to, tail = false) {
    cursor = to;
    isTailing = tail;
    saveQuery({ ...applied, ...cursor, live: tail ? "true" : "" });
    redraw();
    reload();
  }

  /** @param {HTMLFormElement} form */
  function seek(form, tail = false) {
    applied = zonedQuery(form);
    isNewestFirst = tail || start === "newest";
    wasRecreated = false;
    go({}, tail);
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
      saveQuery({ ...applied, before: page?.newer ?? "" });
      redraw();
    };
    return h("form.toolbar.seek", { onsubmit, onchange },
      h("label.field", {}, "Partition",
        h("input", { name: "partition", type: "number", min: 0, max: page && page.partitions - 1, placeholder: "all", value: initial.partition })),
      h("label.field", {}, "Start at", h("select", { name: "start" }, options(starts, initial.start))),
      start === "offset" && h("label.field", { "data-key": start }, "Offset",
        h("input", { name: "offset", type: "number", min: 0, required: true, value: initial.offset })),
      start === "time" && h("label.field", { "data-key": start }, "Local time",
        h("input", { name: "time", type: "datetime-local", step: 1, required: true, value: localTime(initial.from) })),
      h("label.field", { "data-key": "context" }, "Schema context",
        h("input", { name: "context", size: 10, placeholder: "automatic", value: initial.context })),
      checkbox("Committed only", "committed", initial),
      checkbox("Logical types", "logical", initial, "text"),
      h("button", {}, "Load"),
      h("button", { type: "button", "aria-pressed": String(isTailing), onclick: toggleTail }, "Live tail"));
  }

  /** @param {Page} p */
  function pager(p) {
    /** @type {(label: string, isEnabled: boolean, to: Query) => HTMLElement} */
    const button = (label, isEnabled, to) => h("button", { "aria-disabled": String(!isEnabled), onclick: () => isEnabled && go(to) }, label);
    if (!isTailing) return [button("Older", p.has_older, { before: p.older }), button("Newer", p.has_newer, { after: p.newer })];
    return [
      p.skipped > 0 && h("span.muted", {}, `Skipped ${plural(p.skipped, "offset")} to keep up`),
      session.isPaused ? badge("neutral", "paused") : session.isFailing ? badge("error", "interrupted") : badge("ok", "live"),
    ];
  }

  return {
    title: name,
    path() {
      const { partition = "", committed = "", logical = "", context = "" } = applied;
      const place = isTailing || Object.keys(cursor).length ? cursor : position(applied);
      return `records?name=${name}&` + formatQuery({ partition, committed, logical, context, ...place });
    },
    isLive: () => isTailing,
    leave: followOutcomes(name, () => page?.records ?? []),
    header: () => [topicHeader(name, "Records"), seekForm()],
    receive(/** @type {Page} */ next) {
      if (page && page.topic_id !== next.topic_id) { // the rows and the cursor belong to the deleted topic
        [page, wasRecreated] = [undefined, true];
        expanded.clear();
        queueMicrotask(() => go({}, isTailing));
        return { ...next, records: null };
      }
      if (cursor.tail && page) {
        const records = [...(page.records ?? []), ...(next.records ?? [])].slice(-maxTailRecords);
        next = { ...next, records, skipped: page.skipped + next.skipped };
      }
      if (isTailing) cursor = { tail: next.newer };
      return (page = next);
    },
    body(/** @type {Page} */ p) {
      const records = (isNewestFirst ? p.records?.toReversed() : p.records) ?? [];
      const empty = isTailing ? "Waiting for records." : p.has_older || p.has_newer ? "There are no records at this position." : "There are no records.";
      return [
        wasRecreated && h("div.notice.info", { role: "status" }, "The topic was deleted and created again. These are the new topic's records."),
        card(isNewestFirst ? "Newest first" : "Oldest first", pager(p),
          records.length ? recordTable(name, applied, records, expanded) : h("p.empty", {}, empty)),
      ];
    },
  };
}
