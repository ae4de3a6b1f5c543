// Shows how a record's transaction has ended, and follows those that have not.

import { call } from "../api.js";
import { h } from "../dom.js";
import { isUpdating, redraw } from "../page.js";
import { badge } from "../widgets.js";

/** @import {KafkaRecord} from "./record.js" */
/** @typedef {"committed" | "aborted" | "pending" | "unknown"} Outcome */

const pollMs = 1000;
const unknownSlowdown = 10; // the search for a distant marker is expensive
const levels = /** @type {const} */ ({ committed: "ok", aborted: "error", pending: "warning", unknown: "neutral" });

/** @param {KafkaRecord} r */
export function outcomeBadge({ outcome }) {
  return outcome && [badge(levels[outcome], outcome === "unknown" ? "outcome unknown" : outcome), " "];
}

/** @param {KafkaRecord} r */
export function outcomeDetail(r) {
  const explanations = {
    committed: "Its transaction has committed.",
    aborted: "Its transaction has aborted, so read_committed consumers skip it.",
    pending: [h("a", { href: "#/transactions?producer=" + r.producer }, "Its transaction"), " is still open."],
    unknown: "The marker of its transaction was not reached. The outcome shows once the last stable offset has passed the record.",
  };
  return r.outcome && h("p", {}, outcomeBadge(r), explanations[r.outcome]);
}

/**
 * Updates the outcomes of the shown records in place, until the returned function is called.
 * @param {string} topic
 * @param {() => KafkaRecord[]} shown
 */
export function followOutcomes(topic, shown) {
  const stopped = new AbortController();
  let round = 0;
  async function poll() {
    const asksUnknown = round++ % unknownSlowdown === 0;
    const open = shown().filter((r) => r.outcome === "pending" || (asksUnknown && r.outcome === "unknown"));
    if (open.length && isUpdating()) {
      const records = open.map((r) => `${r.partition}:${r.offset}:${r.producer}`).join(",");
      const { data } = await call(`outcomes?name=${topic}&records=${records}`, undefined, stopped.signal);
      if (stopped.signal.aborted) return;
      open.forEach((r, i) => (r.outcome = data?.outcomes[i] ?? "unknown"));
      redraw();
    }
    if (!stopped.signal.aborted) setTimeout(poll, pollMs);
  }
  setTimeout(poll, pollMs);
  return () => stopped.abort();
}
