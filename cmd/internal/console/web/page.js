// Shows the current view and keeps its data up to date.

import { call, setToken } from "./api.js";
import { find, h, patch } from "./dom.js";
import { clock, duration } from "./format.js";

/** @import {Reply} from "./api.js" */
/** @import {Child} from "./dom.js" */

/**
 * @typedef {object} View
 * @property {string} title
 * @property {() => string} path the API request for its data
 * @property {() => Child} header shown even without data
 * @property {(data: any) => Child} body
 * @property {(data: any) => any} [receive] converts the data of each reply
 * @property {() => boolean} [isLive] whether to poll; the default is true
 * @property {() => void} [leave] called when another view replaces it
 */

/** What the last reply said about the console, and whether the user has paused the updates. */
export const session = { now: Date.now(), canWrite: false, hasRegistry: false, isFailing: false, isPaused: false };

/** @type {View} */
let view;
/** @type {Reply | undefined} */
let reply;
/** @type {unknown} */
let data;
let timer = 0;
let latestRequest = 0;

/**
 * @param {View} next
 * @param {number} top where to scroll once the view has its data
 */
export async function show(next, top) {
  view?.leave?.();
  view = next;
  reply = data = undefined;
  document.title = `${view.title} · Barnabas`;
  find("main").replaceChildren();
  redraw();
  await reload();
  if (view === next && top) scrollTo(0, top);
}

/** @param {Reply} from */
function outageNotice({ outage, now }) {
  if (!outage) return null;
  const age = outage.since ? `It was last current at ${clock(outage.since)}, ${duration(Math.round((now - outage.since) / 1000))} ago.`
    : "Its age is unknown, because the outage began before the console.";
  return h("div.notice.error.outage", { role: "status", "aria-live": "off", "data-key": "outage" },
    h("strong", {}, sentence(outage.reason)),
    h("span", {}, `The metadata is stale. ${age} `,
      "Without a controller, dead leaders are not replaced, and acks=all writes wait for dead in-sync replicas."));
}

export function redraw() {
  const error = reply?.error;
  patch(find("main"), [
    view.header(),
    reply && outageNotice(reply),
    error && h("div.notice.error", { role: "alert", "data-key": "error" },
      h("strong", {}, sentence(error)),
      data !== undefined && h("span", {}, "The data below is out of date."),
      reply?.status === 401 && tokenForm(reload)),
    reply?.warnings && h("div.notice.warning", { "data-key": "warnings" },
      h("strong", {}, "Some data is missing"), reply.warnings.map((w) => h("span", {}, sentence(w)))),
    !reply && h("p.empty", {}, "Loading…"),
    data !== undefined && h(error ? "div.stack.stale" : "div.stack", { "data-key": "body" }, view.body(data)),
  ]);
}

/** Loads the view's data now, and again whenever the server expects new data. */
export async function reload() {
  clearTimeout(timer);
  const request = ++latestRequest;
  const received = await call(view.path());
  if (request !== latestRequest) return;
  reply = received;
  if (reply.status) Object.assign(session, { now: reply.now, canWrite: reply.can_write, hasRegistry: Boolean(reply.has_registry) });
  session.isFailing = Boolean(reply.error);
  if (reply.data) data = view.receive?.(reply.data) ?? reply.data;
  if (reply.status === 401 || reply.status === 400) data = undefined;
  redraw();
  const isRetriable = reply.error && reply.status !== 400;
  if (isRetriable || (view.isLive?.() ?? true)) timer = setTimeout(poll, reply.refresh_ms);
}

/** A hidden or paused page sends no requests. */
export function isUpdating() {
  return !document.hidden && !session.isPaused;
}

function poll() {
  if (isUpdating()) reload();
  else timer = setTimeout(poll, 250);
}

export function togglePause() {
  session.isPaused = !session.isPaused;
  redraw();
  return session.isPaused;
}

/** @param {string} text */
export function sentence(text) {
  return text.replace(/^[a-z](?=[a-z]* )/, (c) => c.toUpperCase()); // leaves a name such as orders-0 alone
}

/** @param {() => void} done */
export function tokenForm(done) {
  /** @param {SubmitEvent & {target: HTMLFormElement}} event */
  const onsubmit = (event) => {
    event.preventDefault();
    setToken(String(new FormData(event.target).get("token")));
    done();
  };
  return h("form.toolbar", { onsubmit },
    h("input", { name: "token", type: "password", "aria-label": "Token", placeholder: "Token", required: true }),
    h("button.primary", {}, "Use token"));
}

let toastTimer = 0;

/**
 * Reports the result of an action.
 * @param {string} text
 * @param {"ok" | "warning" | "error"} [level]
 */
export function toast(text, level = "ok") {
  patch(find("#toast"), h(`div.notice.${level}`, {}, sentence(text)));
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => patch(find("#toast"), null), level === "ok" ? 5000 : 15000);
}
