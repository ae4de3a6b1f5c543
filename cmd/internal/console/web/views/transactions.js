// The open transactions.

import { h } from "../dom.js";
import { duration } from "../format.js";
import { session } from "../page.js";
import { List, badge, brokerChip, card, heading, numberColumn, partitionList } from "../widgets.js";

/** @import {View} from "../page.js" */

/**
 * @typedef {object} Transaction
 * @property {string} id
 * @property {string} state
 * @property {number} producer
 * @property {number} epoch
 * @property {number} coordinator
 * @property {number} started
 * @property {number} timeout_ms
 * @property {Record<string, number[]>} partitions
 */

/** @returns {View} */
export function transactionsView() {
  const list = new List();
  return {
    title: "Transactions",
    path: () => "transactions",
    header: () => heading("Transactions"),
    body: (/** @type {{transactions: Transaction[] | null}} */ { transactions }) => card("Open transactions", list.search("Filter IDs"),
      list.table(transactions ?? [], (t) => t.id, "The console sees no open transactions.", [
        { title: "Transactional ID", cell: (t) => h("span.name", { title: t.id }, t.id), order: (t) => t.id },
        { title: "State", cell: (t) => badge(t.state === "Ongoing" ? "info" : "warning", t.state) },
        { title: "Partitions", cell: (t) => partitionList(t.partitions) },
        { title: "Coordinator", cell: (t) => brokerChip(t.coordinator) },
        { title: "Producer", cell: (t) => [t.producer, h("span.muted", {}, ` epoch ${t.epoch}`)] },
        numberColumn("Open for", (t) => (t.started > 0 ? Math.max(session.now - t.started, 0) / 1000 : null), duration),
        numberColumn("Timeout", (t) => t.timeout_ms / 1000, duration),
      ])),
  };
}
