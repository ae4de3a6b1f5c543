// The cluster view: problems, brokers, the partition grid and recent events.

import { chart } from "../chart.js";
import { createTopicButton, electButton } from "../dialogs.js";
import { h } from "../dom.js";
import { compact, count, plural } from "../format.js";
import { sentence } from "../page.js";
import { List, brokerColor, card, heading, stats, topicLink } from "../widgets.js";
import { brokerCards } from "./brokers.js";
import { eventList } from "./events.js";

/** @import {Point} from "../chart.js" */
/** @import {View} from "../page.js" */
/** @import {Broker, Quorum} from "./brokers.js" */
/** @import {ClusterEvent} from "./events.js" */
/** @import {Topic} from "./topics.js" */

/**
 * @typedef {object} Cluster
 * @property {string} id
 * @property {string} error
 * @property {Broker[]} brokers
 * @property {Quorum} quorum
 * @property {Topic[]} topics
 * @property {number | null} rate
 * @property {Point[] | null} rates
 * @property {ClusterEvent[] | null} events
 * @property {boolean} can_fault
 * @property {{text: string, topic?: string, outage: boolean}[] | null} problems
 * @property {{acknowledged: number, waiting: number, consumed: number, verified: number, lost: number}} [demo]
 */

const maxLabeledCells = 64; // a topic with more partitions gets small cells
const maxCells = 20000;

/**
 * Orders topics with problems first, and internal topics last among equals.
 * @param {Topic} a
 * @param {Topic} b
 */
function byUrgency(a, b) {
  const rank = (/** @type {Topic} */ t) => (t.offline ? 0 : t.under_replicated ? 2 : 4) + Number(t.internal);
  return rank(a) - rank(b);
}

/** @param {Cluster} cluster */
function problemNotice({ error, problems }) {
  if (error) {
    return h("div.notice.error", { role: "alert", "data-key": "problems" },
      h("strong", {}, sentence(error)), h("span", {}, "This is the last known state."));
  }
  const lines = (problems ?? []).map((p) => (p.topic ? [topicLink(p.topic), ": ", p.text] : p.text));
  const level = !lines.length ? "ok" : problems?.some((p) => p.outage) ? "error" : "warning";
  return h(`div.notice.problems.${level}`, { role: "status", "data-key": "problems" },
    lines.length ? [h("strong", {}, "Problems"), lines.map((line) => h("span", {}, line))]
      : [h("strong", {}, "Healthy"), h("span", {}, "All brokers respond, and all replicas are in sync.")]);
}

/** @param {Topic} topic */
function cells({ name, cells = [] }) {
  const isLabeled = cells.length <= maxLabeledCells;
  return cells.slice(0, maxCells).map(([leader, inSync, replicas], index) => {
    const state = leader < 0 ? ".offline" : `.${brokerColor(leader)}${inSync < replicas ? ".under" : ""}`;
    const title = `${name}-${index}: ${leader < 0 ? "no leader responds" : `leader ${leader}`}, ${inSync} of ${replicas} replicas in sync`;
    if (!isLabeled) return h("span.cell.small" + state, { title });
    return h("span.cell" + state, { title }, leader < 0 ? "×" : leader,
      h("span.dots", {}, Array.from({ length: Math.min(replicas, 5) }, (_, i) => h(i < inSync ? "i" : "i.out"))));
  });
}

/**
 * @param {Topic[]} topics
 * @param {List} list
 */
function grid(topics, list) {
  const shown = topics.filter((t) => list.matches(t.name));
  return card("Partitions", list.search("Filter topics"),
    !shown.length && h("p.empty", {}, topics.length ? "Nothing matches the filter." : "The console sees no topics."),
    h("div.grid", { "data-key": "grid" }, shown.slice(0, list.limit).map((t) => h("div.grid-row", { "data-key": t.name },
      h("div", {}, topicLink(t.name), h("div.muted", {}, plural(t.partitions, "partition"), t.rate ? ` · ${compact(t.rate)}/s` : "")),
      h("div.cells", { role: "img", "aria-label": `${t.offline} offline, ${t.under_replicated} under-replicated` }, cells(t))))),
    list.more(shown.length),
    h("div.legend", { "data-key": "legend" },
      h("span", {}, "Number and color: leader. Dots: in-sync replicas."),
      h("span", {}, h("span.cell.small.broker-1.under"), "under-replicated"),
      h("span", {}, h("span.cell.small.offline"), "offline")));
}

/** @param {Cluster} cluster */
function demoCard({ demo }) {
  return demo && card("Demo traffic", h("span.muted", {}, "Kill a broker or flip a bit below. No acknowledged order may be lost."),
    stats(
      ["Acknowledged", count(demo.acknowledged)],
      ["Awaiting acks", count(demo.waiting), demo.waiting > 50 && "warning"],
      ["Consumed", count(demo.consumed)],
      ["Read back intact", count(demo.verified)],
      ["Lost", count(demo.lost), demo.lost ? "error" : "ok"]));
}

/** @returns {View} */
export function clusterView() {
  const list = new List();
  let id = "";
  return {
    title: "Cluster",
    path: () => "cluster",
    header: () => heading(["Cluster ", h("small", {}, id)], electButton(), createTopicButton()),
    receive(/** @type {Cluster} */ cluster) {
      id = cluster.id;
      cluster.topics.sort(byUrgency);
    },
    body(/** @type {Cluster} */ cluster) {
      const { brokers, quorum, topics } = cluster;
      const sum = (/** @type {(t: Topic) => number} */ value) => topics.reduce((n, t) => n + value(t), 0);
      const up = brokers.filter((b) => !b.error).length;
      const under = sum((t) => t.under_replicated);
      const offline = sum((t) => t.offline);
      return [
        problemNotice(cluster),
        demoCard(cluster),
        stats(
          ["Brokers up", `${up} of ${brokers.length}`, up < brokers.length && (2 * up > brokers.length ? "warning" : "error")],
          quorum.denied ? ["Controller", h("span.muted", { title: quorum.error }, "unknown")]
            : quorum.controller < 0 ? ["Controller", "none", "error"] : ["Controller", quorum.controller],
          ["Topics", count(topics.length)],
          ["Partitions", count(sum((t) => t.partitions))],
          ["Under-replicated", count(under), under > 0 && "warning"],
          ["Offline", count(offline), offline > 0 && "error"]),
        brokerCards(brokers, quorum, cluster.can_fault, Boolean(cluster.demo)),
        h("div.columns", { "data-key": "columns" },
          grid(topics, list),
          h("div.stack", {},
            card("Recent events", h("a", { href: "#/events" }, "All events"), eventList((cluster.events ?? []).slice(0, 7))),
            chart("Records per second", cluster.rates, compact))),
      ];
    },
  };
}
