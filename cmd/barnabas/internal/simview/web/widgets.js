// Formats and controls that several parts of the page use.

import { h } from "./dom.js";

/**
 * @param {number} at in nanoseconds
 * @param {number} [digits]
 */
export function seconds(at, digits = 3) {
  return `${(at / 1e9).toFixed(digits)} s`;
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

/** @type {Record<string, [string, string]>} */
const verdicts = {
  ok: ["ok", "Guarantees held"],
  violated: ["error", "Guarantee violated"],
  unknown: ["warning", "Inconclusive"],
  vacuous: ["warning", "No record was acknowledged"],
  harness: ["error", "The simulator failed"],
};

/** @param {Outcome} outcome */
export function verdict(outcome) {
  const [tone, text] = verdicts[outcome.verdict];
  return h(`span.badge.verdict.${tone}`, { title: "What the checkers found in the whole run" }, text);
}
