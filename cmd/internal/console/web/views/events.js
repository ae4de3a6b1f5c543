// The timeline of elections, ISR changes, fencing, rebalances, repairs and injected faults.

import { axisStart, timeAxis } from "../chart.js";
import { h } from "../dom.js";
import { clock, timestamp } from "../format.js";
import { redraw, session } from "../page.js";
import { List, badge, card, heading } from "../widgets.js";

/** @import {View} from "../page.js" */
/** @typedef {{id: number, at: number, kind: string, level: import("../widgets.js").Level, text: string}} ClusterEvent */

/** @type {Record<string, string>} */
const kinds = { fault: "Fault", broker: "Broker", election: "Election", isr: "ISR", storage: "Storage", group: "Group", topic: "Topic" };

/** @param {ClusterEvent[]} events */
export function eventList(events) {
  if (!events.length) return h("p.empty", {}, "Nothing has changed since the console began to watch.");
  return h("ol.events", {}, events.map((e) => h("li", { "data-key": e.id },
    h("time.muted", { title: timestamp(e.at) }, clock(e.at)),
    badge(e.level, kinds[e.kind]),
    h(e.kind === "fault" ? "code" : "span", {}, e.text))));
}

/**
 * @param {ClusterEvent[]} events
 * @param {Set<string>} hidden the kinds that the list omits
 */
function lanes(events, hidden) {
  const start = axisStart(Math.max(events.at(-1)?.at ?? session.now, session.now - 3600000));
  return h("div.lanes", {}, Object.entries(kinds).map(([kind, label]) => {
    const onchange = () => {
      if (!hidden.delete(kind)) hidden.add(kind);
      redraw();
    };
    const marks = events.filter((e) => e.kind === kind && e.at >= start).reverse().map((e) =>
      h(`circle.${e.level}`, { cx: `${((100 * (e.at - start)) / (session.now - start)).toFixed(2)}%`, cy: "50%", r: 6 },
        h("title", {}, `${clock(e.at)}  ${e.text}`)));
    return [
      h("label", {}, h("input", { type: "checkbox", checked: true, onchange }), label),
      h("svg", { "aria-hidden": "true" }, h("line.rule", { x2: "100%", y1: "50%", y2: "50%" }), marks),
    ];
  }), timeAxis(start));
}

/** @returns {View} */
export function eventsView() {
  const list = new List();
  /** @type {Set<string>} */
  const hidden = new Set();
  return {
    title: "Events",
    path: () => "events",
    header: () => heading("Events"),
    body(/** @type {{events: ClusterEvent[] | null}} */ { events }) {
      const shown = (events ?? []).filter((e) => !hidden.has(e.kind) && list.matches(e.text));
      return [
        card("Timeline", h("span.muted", {}, "Times are when the console noticed a change."), lanes(events ?? [], hidden)),
        card("Newest first", list.search("Filter events"),
          events?.length && !shown.length ? h("p.empty", {}, "Nothing matches the filter.") : eventList(shown.slice(0, list.limit)),
          list.more(shown.length)),
      ];
    },
  };
}
