// The clients of the cluster, of a topic or of a group. The server filters and sorts them, as
// "barnabas client list" does.

import { h } from "../dom.js";
import { bytes, compact, count, duration, plural, ranges } from "../format.js";
import { debounce, formQuery, formatQuery, saveQuery } from "../location.js";
import { reload } from "../page.js";
import { badge, card, checkbox, clipped, decodeKey, heading, topicLink } from "../widgets.js";
import { topicHeader } from "./topics.js";

/** @import {Child} from "../dom.js" */
/** @import {Query} from "../location.js" */
/** @import {View} from "../page.js" */

/** @typedef {Record<"requests" | "bytes_in" | "bytes_out" | "errors" | "throttle_ms", number>} Counts */
/** @typedef {{name: string}[]} Uses */
/**
 * @typedef {object} Client
 * @property {string} host
 * @property {string} user
 * @property {string} client_id
 * @property {string} software
 * @property {string} version
 * @property {boolean} [is_broker]
 * @property {number[]} brokers
 * @property {number} connections
 * @property {number} idle_ms
 * @property {Uses} groups
 * @property {Uses} writes
 * @property {Uses} reads
 * @property {boolean} [omits_topics]
 * @property {Counts} per_second
 * @property {Counts} total
 * @property {string} [last_error]
 */

const pageRows = 50;
const maxListedUses = 3;

/** @param {...Child} all */
const lines = (...all) => all.map((line, i) => line && h(i ? "div.muted" : "div", {}, line));

/** @param {string} name */
const groupLink = (name) => h("a.name", { href: "#/groups/" + encodeURIComponent(name), title: name }, name);

/**
 * @param {string} verb
 * @param {Uses} uses
 * @param {(name: string) => Child} link
 */
function useList(verb, uses, link) {
  const others = uses.slice(maxListedUses).map((u) => u.name);
  return uses.length > 0 && h("div.wrap", {}, h("span.muted", {}, verb), uses.slice(0, maxListedUses).map((u) => [" ", link(u.name)]),
    others.length > 0 && h("span", { title: others.join(", ") }, ` +${others.length}`));
}

/** @type {{title: string, sort?: string, isNumber?: boolean, cell: (c: Client) => Child}[]} */
const columns = [
  {
    title: "Client", sort: "name",
    cell: (c) => lines([clipped(c.client_id || "–"), c.is_broker && [" ", badge("neutral", "broker")]], clipped(`${c.user || "–"} at ${c.host}`)),
  },
  {
    title: "Software", sort: "version",
    cell: (c) => lines(clipped(`${c.software || "–"} ${c.version}`),
      c.connections ? plural(c.connections, "connection") : `left ${duration(c.idle_ms / 1000)} ago`),
  },
  {
    title: "Uses",
    cell: (c) => [useList("writes", c.writes, topicLink), useList("reads", c.reads, topicLink), useList("group", c.groups, groupLink),
      c.omits_topics && badge("warning", "list incomplete")],
  },
  { title: "Brokers", cell: (c) => ranges(c.brokers) },
  { title: "In/s", sort: "in", isNumber: true, cell: (c) => bytes(c.per_second.bytes_in) },
  { title: "Out/s", sort: "out", isNumber: true, cell: (c) => bytes(c.per_second.bytes_out) },
  { title: "Requests/s", sort: "requests", isNumber: true, cell: (c) => compact(c.per_second.requests) },
  { title: "Throttled", sort: "throttle", isNumber: true, cell: (c) => duration(c.total.throttle_ms / 1000) },
  { title: "Errors", sort: "errors", isNumber: true, cell: (c) => lines(count(c.total.errors), c.last_error && clipped(c.last_error)) },
];

/**
 * @param {string} title
 * @param {string} scope the API's parameter for the topic or group, or ""
 * @param {() => Child} header
 * @param {Query} initial
 * @returns {View}
 */
function scopedView(title, scope, header, initial) {
  let query = initial;
  let limit = pageRows;

  /** @param {Query} next */
  function apply(next) {
    query = next;
    saveQuery(query);
    reload();
  }

  let typed = initial;
  const applyTyped = debounce(() => apply({ ...typed, sort: query.sort }));

  function filterForm() {
    /** @param {{currentTarget: HTMLFormElement}} event */
    const oninput = ({ currentTarget }) => {
      typed = formQuery(currentTarget);
      applyTyped();
    };
    return h("form.toolbar.seek", { oninput, onsubmit: (/** @type {Event} */ event) => event.preventDefault() },
      h("label.field.query", {}, "Client ID, host or software", h("input", { name: "match", type: "search", value: initial.match })),
      h("label.field", {}, "User", h("input", { name: "user", size: 12, placeholder: "any", value: initial.user })),
      checkbox("Each connection", "connections", initial),
      checkbox("Include brokers", "brokers", initial));
  }

  /** @param {Client[]} clients */
  function table(clients) {
    const headers = columns.map(({ title, sort, isNumber }) =>
      h(isNumber ? "th.number" : "th", { scope: "col", "aria-sort": Boolean(sort) && sort === query.sort && (isNumber ? "descending" : "ascending") },
        sort ? h("button", { onclick: () => apply({ ...query, sort: sort === query.sort ? "" : sort }) }, title) : title));
    return h("div.scroll", {}, h("table.clients", {}, h("thead", {}, h("tr", {}, headers)),
      h("tbody", {}, clients.map((c) => h("tr", { "data-key": JSON.stringify([c.host, c.user, c.client_id, c.software, c.version]) },
        columns.map(({ title, isNumber, cell }) => h(isNumber ? "td.number" : "td", { "data-label": title }, cell(c))))))));
  }

  function showMore() {
    limit *= 4;
    reload();
  }

  return {
    title,
    path: () => `clients?${scope}&` + formatQuery({ ...query, limit: String(limit) }),
    header: () => [header(), filterForm()],
    body: (/** @type {{clients: Client[], total: number}} */ { clients, total }) =>
      card("Clients", h("span.muted", {}, query.sort ? "" : "Most bytes per second first"),
        clients.length ? table(clients) : h("p.empty", {}, "The console sees no such client."),
        h("footer", {}, h("span.muted", {}, `${count(clients.length)} of ${count(total)}. Clients choose their ID and software name.`),
          total > clients.length && clients.length === limit && h("button", { onclick: showMore }, "Show more"))),
  };
}

/** @param {Query} query */
export function clientsView(query) {
  return scopedView("Clients", "", () => heading("Clients"), query);
}

/**
 * @param {string} topic
 * @param {Query} query
 */
export function topicClientsView(topic, query) {
  return scopedView(topic, "topic=" + topic, () => topicHeader(topic, "Clients"), query);
}

/**
 * @param {string} key
 * @param {Query} query
 */
export function groupClientsView(key, query) {
  const name = decodeKey(key);
  const header = () => heading([h("a", { href: "#/groups" }, "Groups"), " / ", h("a.name", { href: "#/groups/" + key }, name), " / Clients"]);
  return scopedView(name, "group=" + key, header, query);
}
