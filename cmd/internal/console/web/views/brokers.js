// The brokers of the cluster view, with their fault buttons.

import { call, currentToken } from "../api.js";
import { h } from "../dom.js";
import { bytes, count, plural } from "../format.js";
import { redraw, reload, toast, tokenForm } from "../page.js";
import { badge, brokerChip } from "../widgets.js";

/**
 * @typedef {object} Broker
 * @property {number} id
 * @property {string} address
 * @property {string} rack
 * @property {boolean} fenced
 * @property {string} error
 * @property {number} leaders
 * @property {number} replicas
 * @property {number} in_sync
 * @property {{log_bytes: number, total_bytes: number, free_bytes: number} | null} disk
 * @property {string[] | null} faults
 */
/**
 * @typedef {object} Quorum
 * @property {number} controller
 * @property {{id: number, lag: number, unresponsive: boolean}[] | null} voters
 * @property {string} error
 * @property {boolean} denied
 */

// A fault's state is what the broker has while the fault is active.
const faults = [
  { label: "Kill", action: "kill", state: "down", help: "Stop the broker like kill -9" },
  { label: "Pause", action: "pause", state: "paused", help: "Suspend the broker like SIGSTOP" },
  { label: "Isolate", action: "isolate", state: "isolated", help: "Partition the broker from all clients and brokers" },
  { label: "Fill disk", action: "disk=full", state: "disk full", help: "Fail disk operations that need more space" },
  { label: "Flip a bit", action: "flip", state: "corrupt", help: "Corrupt a record in a segment file; the scrub finds it within 20 s" },
  { label: "Restart", action: "restart", help: "Kill the broker if it is running, and start it again" },
  { label: "Heal", action: "heal", help: "End all faults of the broker" },
];

/** @type {Map<number, string>} the action that is in progress at each broker */
const pending = new Map();
/** @type {string | null | undefined} the token, or its absence, that the last fault was denied for */
let deniedToken;

/**
 * @param {number} broker
 * @param {string} action
 */
async function inject(broker, action) {
  pending.set(broker, action);
  redraw();
  const reply = await call("faults", { broker, action });
  pending.delete(broker);
  deniedToken = reply.status === 401 ? currentToken() : undefined;
  if (reply.status !== 401) toast(reply.error ?? `Applied broker=${broker} ${action}`, reply.error ? "error" : "ok");
  reload();
}

/**
 * @param {Broker} broker
 * @param {boolean} isDemo
 */
function faultButtons({ id, faults: active }, isDemo) {
  const offered = faults.filter((f) => isDemo || f.action !== "flip");
  return h("div.faults", { role: "group", "aria-label": `Faults of broker ${id}` }, offered.map(({ label, action, state, help }) => {
    const applies = state ? !active?.includes(state) && !active?.includes("down") : action === "restart" || active;
    const isEnabled = applies && !pending.has(id);
    // Unlike disabled, aria-disabled lets the button keep the focus.
    return h(state ? "button.danger" : active && action === "heal" ? "button.primary" : "button", {
      title: help, "aria-label": `${label}${action === "flip" ? " on" : ""} broker ${id}`, "aria-disabled": String(!isEnabled),
      "aria-busy": String(pending.get(id) === action), onclick: () => isEnabled && inject(id, action),
    }, label);
  }));
}

/** @param {Broker} broker */
function diskUse({ disk }) {
  const used = disk ? disk.total_bytes - disk.free_bytes : 0;
  const total = disk?.total_bytes || 1;
  return h("div.disk", {},
    h("meter", { value: used / total, high: 0.9, optimum: 0, "aria-label": "Used share of the disk" }),
    h("span.muted", {}, !disk ? "Disk use unknown"
      : `${bytes(disk.log_bytes)} of logs` + (disk.total_bytes ? ` · ${bytes(disk.free_bytes)} free of ${bytes(total)}` : "")));
}

/**
 * @param {number} id
 * @param {Quorum} quorum
 */
function quorumRole(id, quorum) {
  const voter = quorum.voters?.find((v) => v.id === id);
  if (id === quorum.controller) return badge("info", "controller");
  if (voter?.unresponsive) return badge("warning", "voter, unresponsive");
  return voter && badge("neutral", voter.lag > 0 ? `voter, ${plural(voter.lag, "record")} behind` : "voter");
}

/**
 * @param {Broker[]} brokers
 * @param {Quorum} quorum
 * @param {boolean} canFault
 * @param {boolean} isDemo
 */
export function brokerCards(brokers, quorum, canFault, isDemo) {
  const controllers = quorum.voters?.filter((v) => !brokers.some((b) => b.id === v.id)) ?? [];
  const tokenEntered = () => {
    deniedToken = undefined;
    redraw();
  };
  return [
    deniedToken === currentToken() && h("div.notice.warning", { role: "alert", "data-key": "token" },
      h("strong", {}, "Fault injection needs the token in the console URL that the broker printed."), tokenForm(tokenEntered)),
    h("div.brokers", { "data-key": "brokers" },
      brokers.map((b) => h(`section.card.broker${b.error ? ".down" : ""}`, { "data-key": b.id, "aria-label": `Broker ${b.id}` },
        h("header", {}, h("h2", {}, "Broker ", brokerChip(b.id)),
          h("div.toolbar", {}, b.faults?.map((f) => badge("error", f)),
            b.fenced ? badge("error", "fenced") : b.error ? badge("error", "unreachable") : badge("ok", "up"))),
        h("div.identity", {}, h("span.muted.name", {}, b.address || "Address unknown", b.rack && ` · rack ${b.rack}`), quorumRole(b.id, quorum)),
        h("div.identity", {},
          h("p", {}, "Leads ", h("strong", {}, count(b.leaders)), " · in sync ", h("strong", {}, count(b.in_sync)), ` of ${count(b.replicas)}`),
          !b.error && h("a", { href: "#/brokers/" + b.id, "aria-label": `Configs of broker ${b.id}` }, "Configs")),
        diskUse(b),
        canFault && faultButtons(b, isDemo))),
      controllers.map((v) => h("section.card.broker", { "data-key": v.id, "aria-label": `Node ${v.id}` },
        h("header", {}, h("h2", {}, "Node ", brokerChip(v.id)), quorumRole(v.id, quorum)),
        h("p.muted", {}, "Votes in the controller quorum and has no replicas.")))),
  ];
}
