// The main column of a run: its caption, its violation, and the drawings.

import { h } from "./dom.js";
import { drawLegend, drawLogs } from "./logs.js";
import { drawNetwork } from "./network.js";
import { branch, jump, look, seek, state } from "./store.js";
import { seconds, select, verdict } from "./widgets.js";

/**
 * @param {Run} run
 * @param {number} now
 */
function captionCard({ captions }, now) {
  const branchedAt = Math.min(...state.source.faults.map((f) => f.at));
  if (now > branchedAt) {
    return h("section.card.caption", { "data-key": "caption" },
      h("p", {}, `This is your own branch, from ${seconds(branchedAt)} on. Play or step to see how the cluster copes. `,
        "The checkers have already run it to its end, and their verdict is at the top."),
      h("div.row", {}, h("button", { onclick: () => branch([], branchedAt) }, "Back to the original")));
  }
  const index = captions.findLastIndex((c) => c.at <= now);
  const lessons = state.catalog?.lessons.filter((l) => l.is_available) ?? [];
  const following = lessons.find((_, i) => lessons[i - 1]?.name === state.source.lesson);
  const isPast = index >= 0 && captions[index].at < now;
  return captions.length > 0 && h("section.card.caption", { "data-key": "caption" },
    h("p", { "aria-live": "polite" }, isPast && h("span.muted", {}, `At ${seconds(captions[index].at)}: `),
      captions[index]?.text ?? "The cluster is starting."),
    h("div.row", {}, h("small", {}, `${index + 1} of ${captions.length}`),
      h("button", { "title": "Shift+N", "aria-disabled": String(now <= captions[0].at), "onclick": () => jump("previous", "caption") }, "Back"),
      index + 1 < captions.length
        ? h("button.primary", { title: "N", onclick: () => jump("next", "caption") }, "Next")
        : h("a.button.primary", { href: following ? `#lesson=${following.name}` : "#lessons" }, following ? "Next lesson" : "All lessons")));
}

/** @param {number} at */
function timeLink(at) {
  return h("button.quiet.inline", { onclick: () => seek(at) }, seconds(at));
}

/**
 * Shows an event, and the fields that the other run's event lacks.
 * @param {RunEvent} event
 * @param {RunEvent} other
 */
function differingEvent(event, other) {
  if (event.at > other.at) return h("p.difference", {}, `Nothing happens here at ${seconds(other.at)}.`);
  const fieldsOf = (/** @type {RunEvent} */ e) => e.detail?.split(/[\s[\]{}]+/) ?? [];
  const shared = new Set(fieldsOf(other));
  const own = event.text === other.text ? fieldsOf(event).filter((field) => !shared.has(field)) : [];
  return h("p.difference", {}, `First difference, at ${seconds(event.at)}: ${event.text} `, own.length > 0 && h("mark", {}, own.slice(0, 8).join(" ")));
}

/**
 * @param {Run} run
 * @param {Frame} frame
 */
function logCard(run, frame) {
  const { show, around, columns } = state.query;
  const { comparison } = run;
  const difference = comparison?.difference;
  const isLong = frame.logs.some((log) => log.replicas.some((r) => r.log_end > columns));
  const middle = Math.max(0, ...frame.logs.map((log) => log.first)) + (columns >> 1);
  const pan = (/** @type {number} */ to) => look({ around: Number.isSafeInteger(to) ? Math.max(0, to) : null });
  const runs = difference && frame.baseline
    ? [
      h("div", {}, h("div.row", {}, h("h2", {}, comparison.label), verdict(run)),
        drawLogs(frame, false), differingEvent(difference.event, difference.baseline_event)),
      h("div", {}, h("div.row", {}, h("h2", {}, comparison.baseline_label), verdict(comparison),
        frame.baseline.at_ns < frame.at_ns && h("small", {}, `ended at ${seconds(frame.baseline.at_ns)}`)),
      drawLogs(frame.baseline, true), differingEvent(difference.baseline_event, difference.event)),
    ]
    : h("div", {}, drawLogs(frame, false));
  return h("section.card.logs", { "data-key": "logs" },
    h("div.row", {}, h("h2", {}, "Logs of"),
      select("Topic or partition", [...new Set([...run.choices, show])].map((name) => [name, name]), show,
        (name) => look({ show: name, around: null })),
      h("small.grow", {}, !comparison ? "Select a record to see its life."
        : difference ? [`${comparison.baseline_label}: the run differs from `, timeLink(difference.at), " on."] : `${comparison.baseline_label}: the run is the same.`),
      isLong && h("span.pair", {},
        h("button", { "aria-label": "Earlier offsets", "onclick": () => pan(middle - columns) }, "‹"),
        h("input", {
          "aria-label": "Go to offset", "placeholder": "offset", "inputmode": "numeric", "size": 5, "data-value": around ?? "",
          "oninput": (event) => pan(parseInt(event.target.value)),
        }),
        h("button", { "aria-label": "Later offsets", "onclick": () => pan(middle + columns) }, "›"))),
    h("div.runs", {}, runs), !frame.shows_quorum && drawLegend(frame));
}

/**
 * @param {Run} run
 * @param {Frame} frame
 * @param {number} width of the network drawing
 */
export function stage(run, frame, width) {
  const { violation } = run;
  const isSpoiler = run.captions.length > 0 && run.faults.length === 0 && frame.at_ns < (violation?.at ?? 0);
  return [
    captionCard(run, frame.at_ns),
    run.notes.map((note) => h("p.notice.warning", {}, note)),
    violation && !isSpoiler && h("p.notice.error.violation", { title: violation.guarantee },
      h("b", {}, violation.invariant), " at ", timeLink(violation.at), ": ", violation.detail),
    h("section.card.cluster", { "data-key": "cluster" }, drawNetwork(frame, width)),
    logCard(run, frame),
  ];
}
