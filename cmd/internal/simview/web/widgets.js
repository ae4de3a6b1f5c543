// Formats and controls that several parts of the page use.

import { h } from "./dom.js";
import { state } from "./store.js";

/**
 * Formats an instant exactly, and as "barnabas sim replay --at" accepts it.
 * @param {number} at in nanoseconds
 */
export function exactSeconds(at) {
  return `${Math.floor(at / 1e9)}.${String(at % 1e9).padStart(9, "0")}s`;
}

/**
 * Formats an instant exactly, without trailing zeros.
 * @param {number} at in nanoseconds
 */
export function seconds(at) {
  return exactSeconds(at).replace(/\.?0*s$/, "s");
}

/** @param {string} text */
export function sentence(text) {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** @param {ClusterNode} node */
export function nodeName(node) {
  return `${node.is_broker ? "broker" : "controller"} ${node.id}`;
}

/**
 * Creates a drop-down list. The page sets each control to its data-value after every update.
 * @template {string | number} T
 * @param {string} label
 * @param {[T, string][]} options
 * @param {T} value
 * @param {(value: T) => unknown} choose
 */
export function select(label, options, value, choose) {
  return h("select", {
    "aria-label": label, "data-key": label, "data-value": value,
    onchange: (event) => choose(options[event.target.selectedIndex][0]),
  }, options.map(([value, text]) => h("option", { value }, text)));
}

/**
 * @param {Totals} totals
 * @param {(() => unknown) | null} showLoss
 * @param {boolean} coversShown whether they include the topic on the page
 */
function totalBadges({ planned_records, acked_records, lost_records, unverified_records, longest_wait_ns: wait }, showLoss, coversShown) {
  const meaning = "Acknowledged records that the final read did not find, whether or not a guarantee covers them";
  const lowerBound = lost_records > 0 ? `at least ${lost_records} lost` : "losses unknown";
  const tone = lost_records > 0 ? "error" : unverified_records > 0 ? "warning" : "neutral";
  return planned_records > 0 && h("span.row.totals", {},
    h("span.badge.neutral", { title: "The records of the plan's producers, in the whole run" },
      `${acked_records} of ${planned_records} acknowledged${coversShown ? "" : " in other topics"}`),
    h(`${showLoss ? "button" : "span"}.badge.${tone}`, showLoss ? { title: `${meaning}. Show the first.`, onclick: showLoss } : { title: meaning },
      unverified_records > 0 ? lowerBound : `${lost_records} lost`),
    wait > 0 && h("span.badge.neutral", { title: "From a batch's planned time to its acknowledgment, or without one to the end" },
      `longest wait ${wait < 1e9 ? `${Number((wait / 1e6).toPrecision(3))} ms` : `${(wait / 1e9).toFixed(1)} s`}`));
}

/**
 * @param {Outcome} outcome
 * @param {(() => unknown) | null} [showLoss] what a click on the lost records does
 */
export function verdict({ badge, totals, topics }, showLoss = null) {
  const { show } = state.query;
  return [
    h(`span.badge.verdict.${badge.tone}`, { title: "What the checkers found in the whole run" }, badge.text),
    totalBadges(totals, showLoss, topics.includes(show) || topics.includes(show.replace(/-\d+$/, ""))),
  ];
}

/**
 * @template T
 * @param {string[]} columns
 * @param {T[]} items
 * @param {(item: T) => (string | number)[]} valuesOf
 * @param {(item: T) => boolean} [isSubject] whether the violation is about the item
 */
export function table(columns, items, valuesOf, isSubject) {
  return items.length > 0 && h("table", {},
    h("tr", {}, columns.map((name) => h("th", {}, name))),
    items.map((item) => h(isSubject?.(item) ? "tr.subject" : "tr", {},
      valuesOf(item).map((value) => h("td", {}, value === -1 || value === "" ? "–" : value)))));
}

/**
 * @param {ClusterNode[]} nodes
 * @param {number} [subject] the node of the violation
 */
export function quorumTable(nodes, subject) {
  return table(["Node", "Its controller", "Epoch", "Committed", "Log end"], nodes,
    (n) => [nodeName(n), n.quorum_leader, n.quorum_epoch, n.metadata_committed, n.metadata_end], (n) => n.id === subject);
}
