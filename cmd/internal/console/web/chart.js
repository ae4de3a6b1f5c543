// Draws values over time.

import { h } from "./dom.js";
import { clock } from "./format.js";
import { session } from "./page.js";
import { card } from "./widgets.js";

/** @typedef {[time: number, value: number]} Point */

const width = 600;
const height = 100;
const maxGapMs = 60000; // a longer time without samples interrupts the line

/**
 * Returns the start of a time axis that ends now and covers whole minutes.
 * @param {number} oldest
 */
export function axisStart(oldest) {
  return session.now - Math.max(1, Math.ceil((session.now - oldest) / 60000)) * 60000;
}

/** @param {number} start */
export function timeAxis(start) {
  return h("div.time-axis", {}, [start, (start + session.now) / 2, session.now].map((t) => h("span", {}, clock(t))));
}

/**
 * @param {string} title
 * @param {Point[] | null} points
 * @param {(value: number) => string} format
 */
export function chart(title, points, format) {
  const last = points?.at(-1);
  if (!points || !last) return card(title, null, h("p.empty.chart-placeholder", {}, "No samples yet."));
  const start = axisStart(points[0][0]);
  const peak = Math.max(...points.map((p) => p[1]));
  const step = 10 ** Math.floor(Math.log10(Math.max(peak, 1)));
  const top = 2 * step * Math.max(1, Math.ceil(peak / step / 2));
  const x = (/** @type {number} */ time) => Math.round((10 * width * (time - start)) / (session.now - start)) / 10;
  const y = (/** @type {number} */ value) => (height * (1 - value / top)).toFixed(1);

  /** @type {Point[][]} */
  const runs = [];
  points.forEach((p, i) => (i && p[0] - points[i - 1][0] <= maxGapMs ? runs[runs.length - 1].push(p) : runs.push([p])));
  const lines = runs.map((run) => "M" + run.map((p) => `${x(p[0])} ${y(p[1])}`).join("L") + "h0");
  const areas = runs.map((run, i) => `${lines[i]}V${height}H${x(run[0][0])}Z`);
  const tips = points.map((p, i) => {
    const left = x(points[Math.max(i - 1, 0)][0]);
    return h("rect", { x: left, width: Math.max(x(p[0]) - left, 1), height }, h("title", {}, `${clock(p[0])}  ${format(p[1])}`));
  });
  const label = `${title}: now ${format(last[1])}, peak ${format(peak)}`;
  return card(title, h("strong.current", {}, format(last[1])), h("div.chart", {},
    h("div.value-axis", {}, [top, top / 2, 0].map((v) => h("span", {}, format(v)))),
    h("svg", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", role: "img", "aria-label": label },
      h("path.rule", { d: [0, height / 2, height].map((level) => `M0 ${level}H${width}`).join("") }),
      h("path.area", { d: areas.join("") }), h("path.line", { d: lines.join("") }), tips),
    timeAxis(start)));
}

/** @param {number[] | undefined} values */
export function sparkline(values) {
  if (!values || values.length < 2) return null;
  const top = Math.max(...values) || 1;
  const points = values.map((v, i) => `${((80 * i) / (values.length - 1)).toFixed(1)} ${(17 - (16 * v) / top).toFixed(1)}`);
  return h("svg.sparkline", { viewBox: "0 0 80 18", "aria-hidden": "true" }, h("path.line", { d: "M" + points.join("L") }));
}
