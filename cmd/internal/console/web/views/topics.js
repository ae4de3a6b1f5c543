// The list of topics, and a topic's partitions and configs.

import { chart, sparkline } from "../chart.js";
import { createTopicButton, produceButton } from "../dialogs.js";
import { h } from "../dom.js";
import { bytes, compact, count } from "../format.js";
import { List, badge, brokerChip, card, heading, numberColumn, stats, topicLink, transactionLink } from "../widgets.js";

/** @import {Point} from "../chart.js" */
/** @import {View} from "../page.js" */

/**
 * @typedef {object} Topic
 * @property {string} name
 * @property {boolean} internal
 * @property {number} partitions
 * @property {number} replicas
 * @property {number} offline
 * @property {number} under_replicated
 * @property {number | null} rate
 * @property {number | null} bytes
 * @property {number[]} [trend]
 * @property {[leader: number, inSync: number, replicas: number][]} [cells]
 */
/** @typedef {{broker: number, in_sync: boolean, down: boolean, lag: number, bound: boolean, lag_bytes: number}} Replica */
/** @typedef {{local_start: number, tiered_end: number, remote_bytes: number, upload_lag_bytes: number, upload_error?: string}} Tiered */
/**
 * @typedef {object} Partition
 * @property {number} partition
 * @property {number} leader
 * @property {number} leader_epoch
 * @property {Replica[]} replicas
 * @property {number} start
 * @property {number} end
 * @property {number} last_stable
 * @property {import("../widgets.js").Blocker} [blocker]
 * @property {number} bytes
 * @property {Tiered} [tiered]
 */

/** @param {Topic} t */
function health(t) {
  if (t.offline) return badge("error", `${count(t.offline)} offline`);
  return t.under_replicated ? badge("warning", `${count(t.under_replicated)} under-replicated`) : badge("ok", "in sync");
}

/** @returns {View} */
export function topicsView() {
  const list = new List();
  return {
    title: "Topics",
    path: () => "topics",
    header: () => heading("Topics", createTopicButton()),
    body: (/** @type {{topics: Topic[]}} */ { topics }) => card("All topics", list.search("Filter topics"),
      list.table(topics.toSorted((a, b) => Number(a.internal) - Number(b.internal)), (t) => t.name,
        "The console sees no topics.", [
          { title: "Topic", cell: (t) => [topicLink(t.name), " ", t.internal && badge("neutral", "internal")], order: (t) => t.name },
          { title: "Health", cell: health, order: (t) => -t.offline * 1e6 - t.under_replicated },
          numberColumn("Partitions", (t) => t.partitions),
          numberColumn("Replicas", (t) => t.replicas),
          numberColumn("Size on all brokers", (t) => t.bytes, bytes),
          numberColumn("Records/s", (t) => t.rate, compact),
          { title: "Trend", cell: (t) => sparkline(t.trend) },
        ])),
  };
}

/**
 * @param {string} name
 * @param {string} current the title of the open tab
 */
export function topicHeader(name, current) {
  const tabs = { Partitions: "", Records: "/records", Search: "/search", Consumers: "/consumers", Clients: "/clients", Configs: "/configs" };
  return [
    heading([h("a", { href: "#/topics" }, "Topics"), " / ", name], produceButton(name)),
    h("nav.tabs", { "aria-label": "Topic" }, Object.entries(tabs).map(([title, path]) =>
      h("a", { href: `#/topics/${name}${path}`, "aria-current": title === current && "page" }, title))),
  ];
}

/** @param {Replica} r */
function replica(r) {
  const records = r.lag >= 0 && (r.bound && r.lag ? "≤ " : "") + count(r.lag);
  const lag = "lag " + ([records, r.lag_bytes && bytes(r.lag_bytes)].filter(Boolean).join(", ") || "unknown");
  const state = r.down ? "down" : r.in_sync ? "" : "out of sync";
  return h("span.replica", {}, brokerChip(r.broker), state ? badge(r.down ? "error" : "warning", `${state}, ${lag}`) : h("span.muted", {}, lag));
}

/** @param {Partition} p */
function isOffline(p) {
  return !p.replicas.some((r) => r.broker === p.leader && !r.down);
}

/** @param {Partition} p */
function isUnhealthy(p) {
  return isOffline(p) || p.replicas.some((r) => !r.in_sync || r.down);
}

/** @param {Partition} p */
function leader(p) {
  return [p.leader >= 0 && isOffline(p) ? badge("error", `offline: ${p.leader} is down`) : brokerChip(p.leader),
    h("span.muted", {}, ` epoch ${count(p.leader_epoch)}`)];
}

/** @param {Partition} p */
function uploads({ tiered }) {
  if (tiered?.upload_error) return [badge("error", "stalled"), " ", h("code.wrap", {}, tiered.upload_error)];
  return tiered && tiered.remote_bytes >= 0 ? badge("ok", "ok") : h("span.muted", {}, "unknown");
}

/**
 * Returns the card of a tiered topic, with the state at each partition's leader.
 * @param {List} list
 * @param {Partition[]} partitions
 */
function tieredCard(list, partitions) {
  const isStalled = (/** @type {Partition} */ p) => Number(Boolean(p.tiered?.upload_error));
  const rows = partitions.toSorted((a, b) => isStalled(b) - isStalled(a) || a.partition - b.partition);
  return card("Tiered storage", null, list.table(rows, (p) => String(p.partition), "", [
    { title: "Partition", cell: (p) => p.partition, order: (p) => p.partition },
    numberColumn("Local start", (p) => p.tiered?.local_start ?? -1),
    numberColumn("Tiered end", (p) => p.tiered?.tiered_end ?? -1),
    numberColumn("Local size", (p) => p.bytes, bytes),
    numberColumn("Remote size", (p) => p.tiered?.remote_bytes ?? -1, bytes),
    numberColumn("Upload lag", (p) => p.tiered?.upload_lag_bytes ?? -1, bytes),
    { title: "Uploads", cell: uploads, order: isStalled },
  ]));
}

/**
 * @param {string} name
 * @returns {View}
 */
export function topicView(name) {
  const list = new List();
  const tieredList = new List();
  return {
    title: name,
    path: () => "topic?name=" + name,
    header: () => topicHeader(name, "Partitions"),
    body(/** @type {{partitions: Partition[] | null, rates: Point[] | null, byte_rates: Point[] | null}} */ topic) {
      const partitions = (topic.partitions ?? []).toSorted((a, b) => Number(isUnhealthy(b)) - Number(isUnhealthy(a)));
      const total = (/** @type {(p: Partition) => number} */ value) =>
        partitions.some((p) => value(p) < 0) ? -1 : partitions.reduce((n, p) => n + value(p), 0);
      const unhealthy = partitions.filter(isUnhealthy).length;
      const offline = partitions.filter(isOffline).length;
      const isTiered = partitions.some((p) => p.tiered);
      /** @type {[string, string][]} */
      const tieredStats = [
        ["Remote size", bytes(total((p) => p.tiered?.remote_bytes ?? -1))],
        ["Upload lag", bytes(total((p) => p.tiered?.upload_lag_bytes ?? -1))],
      ];
      return [
        stats(
          ["Partitions", count(partitions.length)],
          ["Not fully in sync", count(unhealthy), unhealthy > 0 && "warning"],
          ["Offline", count(offline), offline > 0 && "error"],
          ["Retained offsets", count(total((p) => (p.start < 0 ? -1 : p.end - p.start)))],
          ["Size at leaders", bytes(total((p) => p.bytes))],
          ...(isTiered ? tieredStats : [])),
        h("div.columns", {}, chart("Records per second", topic.rates, compact), chart("Log growth per second", topic.byte_rates, bytes)),
        card("Partitions", list.search("Filter partitions"), list.table(partitions, (p) => String(p.partition), "The topic has no partitions.", [
          { title: "Partition", cell: (p) => p.partition, order: (p) => p.partition },
          { title: "Leader", cell: leader, order: (p) => p.leader },
          { title: "Replicas", cell: (p) => h("div.replicas", {}, p.replicas.map(replica)) },
          numberColumn("Log start", (p) => p.start),
          numberColumn("High watermark", (p) => p.end),
          {
            ...numberColumn("Last stable", (/** @type {Partition} */ p) => p.last_stable),
            cell: (p) => [
              p.last_stable >= 0 && p.last_stable < p.end ? badge("info", count(p.last_stable)) : count(p.last_stable),
              p.blocker && h("div", {}, h("span.muted", {}, "held by "), transactionLink(p.blocker)),
            ],
          },
          numberColumn("Size", (p) => p.bytes, bytes),
        ])),
        isTiered && tieredCard(tieredList, partitions),
      ];
    },
  };
}
