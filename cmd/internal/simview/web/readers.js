// Draws the progress of consumers and groups below a partition's replicas.

import { h } from "./dom.js";
import { state, update } from "./store.js";

const maxReaders = 4;

/**
 * @param {Reader} reader
 * @param {number} offset
 */
function progressAt({ group, position, committed }, offset) {
  if (offset < committed) return ".ok";
  if (offset < position) return group ? ".warning" : ".neutral";
  return "";
}

/**
 * @param {Log} log
 * @param {Reader} reader
 */
function drawReader(log, reader) {
  const { name, group, position, committed, lag } = reader;
  const facts = [
    group && `group ${group}`,
    position >= 0 && `position ${position}`,
    group && (committed >= 0 ? `committed offset ${committed}` : "no committed offset"),
    lag >= 0 ? `lag ${lag}` : "lag unknown",
  ];
  const hasKnownMembers = state.frame?.members.some((member) => member.group === group);
  const length = Math.min(state.query.columns, Math.max(position, committed) - log.first);
  return h(`div.reader${group && group === state.run?.start.group ? ".subject" : ""}`, {},
    h(name ? "b" : "small.warning", {}, name || hasKnownMembers && "no owner"),
    h("div", {},
      h("div.progress", {}, Array.from({ length }, (_, i) => h(`i${progressAt(reader, log.first + i)}`))),
      h("small", {}, facts.filter(Boolean).join(" · "))));
}

/**
 * The group of the violation is first, and consumers without a group are last.
 * @param {Log} log
 */
export function drawReaders(log) {
  const rank = (/** @type {Reader} */ { group }) => !group ? 2 : group === state.run?.start.group ? 0 : 1;
  const rows = log.readers.toSorted((a, b) => rank(a) - rank(b)).map((reader) => drawReader(log, reader));
  const shown = state.showsAllReaders ? rows.length : maxReaders;
  return [
    rows.slice(0, shown),
    rows.length > shown && h("button.quiet.inline", { onclick: () => update({ showsAllReaders: true }) }, `${rows.length - shown} more`),
  ];
}

/** @param {Log[]} logs */
export function readerLegend(logs) {
  return logs.some((log) => log.readers.some((reader) => reader.group)) && [
    h("span", {}, h("i.bar.ok"), "below the committed offset"),
    h("span", {}, h("i.bar.warning"), "processed, offset not committed"),
  ];
}
