// The open transactions.

import { h } from "../dom.js";
import { count, duration } from "../format.js";
import { session } from "../page.js";
import { List, badge, brokerChip, card, heading, numberColumn, partitionList } from "../widgets.js";

/** @import {View} from "../page.js" */

/**
 * @typedef {object} Transaction
 * @property {string} id
 * @property {string} state
 * @property {string} producer
 * @property {number} epoch
 * @property {number} coordinator
 * @property {number} started
 * @property {number} timeout_ms
 * @property {Record<string, number[]>} partitions
 * @property {{topic: string, partition: number, offset: number}[] | null} holds
 */

const maxListedHolds = 5;

/** @param {Transaction} t */
function holds(t) {
  const all = t.holds ?? [];
  return [
    all.slice(0, maxListedHolds).map(({ topic, partition, offset }) => h("div", {},
      h("a.name", { href: `#/topics/${topic}/records/${partition}/${offset}` }, `${topic}-${partition} at ${count(offset)}`))),
    all.length > maxListedHolds && h("span.muted", {}, `and ${count(all.length - maxListedHolds)} more`),
  ];
}

/**
 * @param {Record<string, string>} query may have a producer's ID
 * @returns {View}
 */
export function transactionsView({ producer }) {
  const list = new List();
  const empty = producer
    ? `No coordinator lists an open transaction of producer ${producer}. It has ended or is hanging, or the console may not describe it.`
    : "The console sees no open transactions.";
  return {
    title: "Transactions",
    path: () => "transactions",
    header: () => heading(producer ? [h("a", { href: "#/transactions" }, "Transactions"), ` / producer ${producer}`] : "Transactions"),
    body: (/** @type {{transactions: Transaction[] | null}} */ { transactions }) => card("Open transactions", list.search("Filter IDs"),
      list.table(transactions?.filter((t) => !producer || t.producer === producer) ?? [], (t) => t.id, empty, [
        { title: "Transactional ID", cell: (t) => h("span.name", { title: t.id }, t.id), order: (t) => t.id },
        { title: "State", cell: (t) => badge(t.state === "Ongoing" ? "info" : "warning", t.state) },
        { title: "Partitions", cell: (t) => partitionList(t.partitions) },
        { title: "Holds the last stable offset", cell: holds },
        { title: "Coordinator", cell: (t) => brokerChip(t.coordinator) },
        { title: "Producer", cell: (t) => [t.producer, h("div.muted", {}, `epoch ${t.epoch}`)] },
        numberColumn("Open for", (t) => (t.started > 0 ? Math.max(session.now - t.started, 0) / 1000 : null), duration),
        numberColumn("Timeout", (t) => t.timeout_ms / 1000, duration),
      ])),
  };
}
