// The parts that the views are made of.

import { h } from "./dom.js";
import { count, ranges } from "./format.js";
import { redraw } from "./page.js";

/** @import {Child} from "./dom.js" */
/** @typedef {"ok" | "info" | "warning" | "error" | "neutral"} Level */

/**
 * @param {Child} title
 * @param {...Child} tools
 */
export function heading(title, ...tools) {
  return h("div.heading", { "data-key": "heading" }, h("h1", {}, title), h("div.toolbar", {}, tools));
}

/**
 * @param {string} title
 * @param {Child} tools
 * @param {...Child} content
 */
export function card(title, tools, ...content) {
  return h("section.card", { "data-key": title, "aria-label": title },
    h("header", {}, h("h2", {}, title), h("div.toolbar", {}, tools)), content);
}

/**
 * @param {Level} level
 * @param {Child} text
 */
export function badge(level, text) {
  return h(`span.badge.${level}`, {}, text);
}

/** @param {...[label: string, value: Child, level?: Level | false]} all */
export function stats(...all) {
  return h("dl.stats", {}, all.map(([label, value, level]) =>
    h(`div.${level || "neutral"}`, {}, h("dt", {}, label), h("dd", {}, value))));
}

/**
 * Returns the class that gives a broker its color.
 * @param {number} id
 */
export function brokerColor(id) {
  return `broker-${id % 6}`;
}

/** @param {number} id */
export function brokerChip(id) {
  return id < 0 ? badge("error", "none") : h(`span.chip.${brokerColor(id)}`, {}, id);
}

/** @param {string} name */
export function topicLink(name) {
  return h("a.name", { href: "#/topics/" + encodeURIComponent(name), title: name }, name);
}

/**
 * Returns text that may be too long for its cell.
 * @param {string} text
 */
export function clipped(text) {
  return h("span.name", { title: text }, text);
}

/**
 * Decodes a name from the URL's fragment.
 * @param {string} key
 */
export function decodeKey(key) {
  return new URLSearchParams("name=" + key).get("name") ?? "";
}

/** @param {Record<string, number[]>} byTopic */
export function partitionList(byTopic) {
  const entries = Object.entries(byTopic);
  if (!entries.length) return h("span.muted", {}, "none");
  return entries.map(([topic, partitions]) => h("div.wrap", {}, topicLink(topic), " ", h("span.muted", {}, ranges(partitions))));
}

/**
 * Returns a checkbox that starts as a query has it.
 * @param {string} label
 * @param {string} name
 * @param {Record<string, string>} query
 */
export function checkbox(label, name, query, value = "true") {
  return h("label", { "data-key": name }, h("input", { name, value, type: "checkbox", checked: query[name] === value }), label);
}

/**
 * @param {Record<string, string>} labels by value
 * @param {string | undefined} initial
 */
export function options(labels, initial) {
  return Object.entries(labels).map(([value, label]) => h("option", { value, selected: value === initial }, label));
}

/** @typedef {{producer: string, offset: number, id?: string}} Blocker */

/**
 * Links to the open transaction that holds a partition's last stable offset.
 * @param {Blocker} blocker
 */
export function transactionLink({ producer, offset, id }) {
  const title = `read_committed consumers wait at offset ${offset} for this transaction`;
  return h("a.name", { href: "#/transactions?producer=" + producer, title }, id ?? `producer ${producer}`);
}

const pageRows = 50;

/** The filter, order and length of a list, which survive updates of its data. */
export class List {
  filter = "";
  limit = pageRows;
  column = -1;
  direction = 1;

  /** @param {string} label */
  search(label) {
    /** @param {{target: HTMLInputElement}} event */
    const oninput = ({ target }) => {
      this.filter = target.value.trim().toLowerCase();
      redraw();
    };
    return h("input", { type: "search", placeholder: label, "aria-label": label, oninput });
  }

  /** @param {string} text */
  matches(text) {
    return text.toLowerCase().includes(this.filter);
  }

  /**
   * Returns the footer of a list that has more rows than it shows.
   * @param {number} total
   */
  more(total) {
    const onclick = () => {
      this.limit *= 4;
      redraw();
    };
    return total > this.limit &&
      h("footer", {}, h("span.muted", {}, `${count(this.limit)} of ${count(total)}`), h("button", { onclick }, "Show more"));
  }

  /**
   * @template T
   * @param {T[]} rows
   * @param {(row: T) => string} key identifies a row; the filter applies to it
   * @param {string} empty what to say if there are no rows
   * @param {{title: string, cell: (row: T) => Child, order?: (row: T) => number | string, isNumber?: boolean}[]} columns
   */
  table(rows, key, empty, columns) {
    const shown = rows.filter((row) => this.matches(key(row)));
    if (!shown.length) return h("p.empty", {}, rows.length ? "Nothing matches the filter." : empty);
    const order = columns[this.column]?.order;
    if (order) shown.sort((a, b) => this.direction * (order(a) < order(b) ? -1 : order(a) > order(b) ? 1 : 0));
    const headers = columns.map((c, i) => {
      const onclick = () => {
        this.direction = this.column === i ? -this.direction : c.isNumber ? -1 : 1;
        this.column = i;
        redraw();
      };
      const sort = this.column === i && (this.direction > 0 ? "ascending" : "descending");
      return h(c.isNumber ? "th.number" : "th", { scope: "col", "aria-sort": sort }, c.order ? h("button", { onclick }, c.title) : c.title);
    });
    return [
      h("div.scroll", {}, h("table", {},
        h("thead", {}, h("tr", {}, headers)),
        h("tbody", {}, shown.slice(0, this.limit).map((row) =>
          h("tr", { "data-key": key(row) }, columns.map((c) => h(c.isNumber ? "td.number" : "td", { "data-label": c.title }, c.cell(row)))))))),
      this.more(shown.length),
    ];
  }
}

/**
 * Returns a sortable column of numbers.
 * @template T
 * @param {string} title
 * @param {(row: T) => number | null} value
 * @param {(n: number | null) => Child} [format]
 */
export function numberColumn(title, value, format = count) {
  return {
    title, isNumber: true,
    cell: (/** @type {T} */ row) => format(value(row)),
    order: (/** @type {T} */ row) => value(row) ?? -1,
  };
}
