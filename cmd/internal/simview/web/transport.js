// The controls that move through time, and their keys.

import { h } from "./dom.js";
import { jump, seek, state, stop, togglePlay, update } from "./store.js";
import { exactSeconds, seconds, select, sentence } from "./widgets.js";

const icons = {
  previous: "M3 3h2v10H3zM13 3v10L6 8z",
  next: "M11 3h2v10h-2zM3 3v10l7-5z",
  play: "M4 2v12l10-6z",
  pause: "M4 3h3v10H4zM9 3h3v10H9z",
};

/** @type {Record<string, string>} */
const stopKeys = { e: "election", f: "fault", v: "violation", n: "caption" };

/** @param {keyof typeof icons} name */
function icon(name) {
  return h("svg.icon", { viewBox: "0 0 16 16" }, h("path", { d: icons[name] }));
}

/**
 * @param {"previous" | "next"} direction
 * @param {string} kind
 * @param {string} key
 * @param {import("./dom.js").Child} content
 */
function jumpButton(direction, kind, key, content) {
  const label = sentence(`${direction} ${kind}`);
  return h("button", {
    "aria-label": label, "title": `${label} (${key})`, "aria-disabled": String(stop(direction, kind) === undefined),
    "onclick": () => jump(direction, kind),
  }, content);
}

/**
 * @param {Run} run
 * @param {Frame} frame
 */
export function transport(run, frame) {
  const position = (/** @type {number} */ at) => `${100 * (at - run.from) / Math.max(1, run.end - run.from)}%`;
  const action = state.isPlaying ? "pause" : "play";
  const jumps = (run.violation ? ["e", "f", "v"] : ["e", "f"]).map((key) => h("span.pair", {},
    jumpButton("previous", stopKeys[key], `Shift+${key.toUpperCase()}`, "‹"),
    jumpButton("next", stopKeys[key], key.toUpperCase(), [h(`i.dot.${stopKeys[key]}`), `${stopKeys[key]} ›`])));
  return h("footer", {},
    h("div.row", {},
      jumpButton("previous", "step", "←", icon("previous")),
      h("button.primary", { "aria-label": sentence(action), "title": `${sentence(action)} (Space)`, "onclick": togglePlay }, icon(action)),
      jumpButton("next", "step", "→", icon("next")),
      select("Speed", [[1.5, "slow"], [4, "normal"], [20, "fast"]], state.beatsPerSecond, (beatsPerSecond) => update({ beatsPerSecond })),
      h("time.now", { "data-at": frame.at_ns, "title": "barnabas sim replay --at prints the state at this time" }, exactSeconds(frame.at_ns))),
    h("div.slider", {},
      h("svg", { "aria-hidden": "true" }, frame.marks.map(({ at, kind, text }) =>
        h(`circle.${kind}`, { cx: position(at), cy: kind === "election" ? 12 : 5, r: 4, onclick: () => seek(at) }, h("title", {}, text)))),
      h("input", {
        "type": "range", "min": run.from, "max": run.end, "data-value": state.query.at,
        "aria-label": "Time", "aria-valuetext": seconds(frame.at_ns), "oninput": (event) => seek(Number(event.target.value)),
      })),
    h("div.row.jumps", {}, jumps));
}

/** @param {KeyboardEvent} event */
export function onKey(event) {
  const target = /** @type {Element} */ (event.target);
  if (event.key === "Enter" && target instanceof HTMLInputElement) target.blur(); // so that the keys below work again
  const isForButton = event.key === " " && target.closest("button:not(.cell, .entry)"); // Enter presses the others
  const isForControl = isForButton || target.closest("dialog, select, input:not([type=range])");
  if (!state.run || isForControl || event.ctrlKey || event.metaKey || event.altKey) return;
  const kind = stopKeys[event.key.toLowerCase()];
  if (kind) jump(event.shiftKey ? "previous" : "next", kind);
  else if (event.key === "ArrowLeft") jump("previous", "step");
  else if (event.key === "ArrowRight") jump("next", "step");
  else if (event.key === "Home") seek(state.run.from);
  else if (event.key === "End") seek(state.run.end);
  else if (event.key === " ") togglePlay();
  else return;
  event.preventDefault();
}
