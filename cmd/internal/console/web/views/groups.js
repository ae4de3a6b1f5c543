// The list of groups, and a group's members and lag.

import { chart, sparkline } from "../chart.js";
import { resetOffsetsButton } from "../dialogs.js";
import { h } from "../dom.js";
import { compact, count, duration, timestamp } from "../format.js";
import { List, badge, card, clipped, decodeKey, heading, numberColumn, partitionList, stats, topicLink, transactionLink } from "../widgets.js";
import { topicHeader } from "./topics.js";

/** @import {Point} from "../chart.js" */
/** @import {Child} from "../dom.js" */
/** @import {View} from "../page.js" */
/** @import {Blocker} from "../widgets.js" */

/**
 * @typedef {object} Lag
 * @property {number} lag
 * @property {number} lag_seconds
 * @property {number} [oldest]
 * @property {number} [expired]
 * @property {number} [uncommitted]
 * @property {Blocker} [blocker]
 * @property {boolean} [lag_partial]
 * @property {boolean} [lag_seconds_partial]
 */
/**
 * @typedef {object} GroupInfo
 * @property {string} name
 * @property {string} key
 * @property {string} protocol
 * @property {string} state
 * @property {number} coordinator
 * @property {number} member_count
 * @property {string[] | null} topics
 * @property {number[]} [trend]
 */
/** @typedef {GroupInfo & Lag} Group */
/** @typedef {{id: string, client: string, host: string, assignment: Record<string, number[]>}} Member */
/** @typedef {{topic: string, partition: number, committed: number, end: number} & Lag} Progress */
/** @typedef {Group & {members: Member[] | null, partitions: Progress[] | null, lags: Point[] | null, delays: Point[] | null}} GroupDetail */

/** @param {string} state */
function stateBadge(state) {
  return badge(state === "Stable" ? "ok" : state === "Empty" || state === "Dead" ? "neutral" : "warning", state || "unknown");
}

/** @param {Lag} l */
const isPartial = (l) => l.lag_partial || Boolean(l.uncommitted);
/** @param {Lag} l */
const records = (l) => (l.uncommitted && !l.lag ? count(null) : (isPartial(l) ? "≥ " : "") + count(l.lag));

/** @param {Lag} l */
function seconds(l) {
  if (l.uncommitted && !l.lag) return duration(null);
  return h("span", { title: Boolean(l.oldest) && `The oldest unconsumed record is from ${timestamp(l.oldest ?? 0)}` },
    l.lag_seconds > 0 && (isPartial(l) || l.lag_seconds_partial) && "≥ ", duration(l.lag_seconds));
}

/** @param {Lag} l */
function recordsWithNotes(l) {
  const title = `Up to ${count(l.uncommitted)} offsets are unread, depending on where auto.offset.reset has put the members`;
  return [
    records(l),
    Boolean(l.uncommitted) && h("div", { title }, badge("neutral", "no commit yet")),
    Boolean(l.expired) && h("div", {}, badge("warning", `and ${count(l.expired)} expired unread`)),
  ];
}

const lagColumns = [
  { title: "Lag", isNumber: true, cell: recordsWithNotes, order: (/** @type {Lag} */ l) => l.lag },
  { title: "Time lag", isNumber: true, cell: seconds, order: (/** @type {Lag} */ l) => l.lag_seconds },
  { title: "Blocked by", cell: (/** @type {Lag} */ l) => l.blocker && [h("div.muted", {}, "transaction"), transactionLink(l.blocker)] },
];

/** @type {{title: string, cell: (g: Group) => Child, order: (g: Group) => string}[]} */
const groupColumns = [
  { title: "Group", cell: (g) => h("a.name", { href: "#/groups/" + g.key, title: g.name }, g.name || '""'), order: (g) => g.name },
  { title: "Protocol", cell: (g) => g.protocol, order: (g) => g.protocol },
  { title: "State", cell: (g) => stateBadge(g.state), order: (g) => g.state },
];

/** @returns {View} */
export function groupsView() {
  const list = new List();
  return {
    title: "Groups",
    path: () => "groups",
    header: () => heading("Groups"),
    body: (/** @type {{groups: Group[]}} */ { groups }) => card("All groups", list.search("Filter groups"),
      list.table(groups, (g) => g.name, "The console sees no groups.", [
        ...groupColumns,
        { title: "Topics", cell: ({ topics }) => topics && [topicLink(topics[0]), topics.length > 1 && ` +${topics.length - 1}`] },
        numberColumn("Members", (g) => g.member_count),
        ...lagColumns,
        { title: "Lag trend", cell: (g) => sparkline(g.trend) },
      ])),
  };
}

/**
 * @param {string} topic
 * @returns {View}
 */
export function consumersView(topic) {
  const list = new List();
  return {
    title: topic,
    path: () => "consumers?name=" + topic,
    header: () => topicHeader(topic, "Consumers"),
    body: (/** @type {{groups: Group[]}} */ { groups }) => card("Groups, with their lag in this topic", list.search("Filter groups"),
      list.table(groups, (g) => g.name, "No group has offsets or an assignment in this topic.",
        [...groupColumns, numberColumn("Members", (g) => g.member_count), ...lagColumns])),
  };
}

/**
 * Returns the clients that each partition is assigned to. In a share group there can be several.
 * @param {Member[]} members
 */
function owners(members) {
  /** @type {Map<string, string[]>} */
  const all = new Map();
  for (const m of members) {
    for (const [topic, partitions] of Object.entries(m.assignment)) {
      for (const p of partitions) all.set(`${topic}-${p}`, [...(all.get(`${topic}-${p}`) ?? []), m.client || m.id]);
    }
  }
  return all;
}

/**
 * @param {string} key
 * @returns {View}
 */
export function groupView(key) {
  const title = decodeKey(key);
  /** @type {string[]} */
  let topics = [];
  const memberList = new List();
  const partitionTable = new List();
  return {
    title,
    path: () => "group?name=" + key,
    header: () => heading([h("a", { href: "#/groups" }, "Groups"), " / ", clipped(title)],
      h("a", { href: `#/groups/${key}/clients` }, "Clients of this group"), resetOffsetsButton(key, topics)),
    receive(/** @type {GroupDetail} */ g) {
      topics = g.topics ?? [];
    },
    body(/** @type {GroupDetail} */ g) {
      const assigned = owners(g.members ?? []);
      const id = (/** @type {Progress} */ p) => `${p.topic}-${p.partition}`;
      return [
        stats(["State", stateBadge(g.state)], ["Protocol", g.protocol], ["Coordinator", `broker ${g.coordinator}`],
          ["Members", count(g.member_count)], ["Lag", recordsWithNotes(g)],
          ["Time lag", [seconds(g), Boolean(g.oldest) && h("div.since", {}, timestamp(g.oldest ?? 0))]]),
        h("div.columns", {}, chart("Lag in offsets", g.lags, compact), chart("Age of the oldest unconsumed record", g.delays, duration)),
        card("Members", null, memberList.table(g.members ?? [], (m) => m.id, g.member_count ? "The members are unknown." : "The group has no members.", [
          { title: "Client", cell: (m) => clipped(m.client), order: (m) => m.client },
          { title: "Member ID", cell: (m) => clipped(m.id) },
          { title: "Host", cell: (m) => m.host, order: (m) => m.host },
          { title: "Assignment", cell: (m) => partitionList(m.assignment) },
        ])),
        card("Partitions", partitionTable.search("Filter partitions"),
          partitionTable.table(g.partitions ?? [], id, "The group has no committed offsets and no assignment.", [
            { title: "Topic", cell: (p) => topicLink(p.topic), order: (p) => p.topic },
            numberColumn("Partition", (p) => p.partition),
            { title: "Assigned to", cell: (p) => clipped(assigned.get(id(p))?.join(", ") ?? "–") },
            numberColumn(g.protocol === "share" ? "Start offset" : "Committed", (p) => p.committed),
            numberColumn("High watermark", (p) => p.end),
            ...lagColumns,
          ])),
      ];
    },
  };
}
