// Draws the nodes, their links and the messages in flight.

import { h } from "./dom.js";
import { state, update } from "./store.js";
import { nodeName } from "./widgets.js";

/** @typedef {{name: string, title: string, note: string, kind: string, node?: ClusterNode}} Actor */
/** @typedef {Actor & {x: number, y: number, width: number}} Box */

const boxHeight = 44;
const rowHeight = 116;
const minSlot = 104;
const otherClients = "other clients";

/** @type {Record<string, string>} */
const faultNames = { "power": "no power", "slow-disk": "slow disk", "disk-full": "disk full", "disk-error": "disk errors" };

/**
 * @param {Frame} frame
 * @param {ClusterNode} node
 * @returns {Actor}
 */
function describeNode(frame, node) {
  const fault = frame.faults.find((f) => f.node === node.id && f.kind !== "link");
  const roleIn = (/** @type {Log} */ log) => log.replicas.find((r) => r.broker === node.id)?.role;
  const led = frame.logs.filter((log) => roleIn(log) === "leader");
  let [kind, note] = ["plain", frame.logs.some((log) => roleIn(log) === "follower") ? "follower" : "up"];
  if (frame.logs.some((log) => log.leader === node.id)) [kind, note] = ["leader", "just elected"];
  if (led.length > 0) [kind, note] = ["leader", led.length === 1 && frame.logs.length > 1 ? `leads ${led[0].name}` : "leader"];
  if (led.some((log) => log.leader !== node.id)) [kind, note] = ["troubled", "stale leader"];
  else if (node.is_fenced) [kind, note] = ["troubled", "fenced"];
  if (!node.is_broker) note = node.quorum_leader === node.id ? "elects leaders" : "standby";
  if (node.status !== "up") [kind, note] = ["troubled", node.status];
  if (fault) [kind, note] = [node.status === "down" ? "down" : "troubled", faultNames[fault.kind] ?? fault.kind];
  const isAlsoController = node.is_broker && node.quorum_leader === node.id && frame.nodes.length > 1;
  return { name: `broker ${node.id}`, title: nodeName(node) + (isAlsoController ? " ★" : ""), note, kind, node };
}

/**
 * Places clients and dedicated controllers above the brokers.
 * @param {Frame} frame
 * @param {number} width
 * @returns {Box[]}
 */
function layOut(frame, width) {
  const perRow = Math.max(3, Math.floor(width / minSlot));
  const nodes = frame.nodes.map((node) => describeNode(frame, node));
  const controllers = nodes.filter((n) => !n.node?.is_broker);
  /** @type {Actor[]} */
  const clients = frame.clients.map(({ name, is_producer, is_consumer }) => {
    if (frame.crashed.includes(name)) return { name, title: name, kind: "client.down", note: "down" };
    return { name, title: name, kind: "client", note: is_producer ? (is_consumer ? "writes, reads" : "producer") : "consumer" };
  });
  const room = Math.max(2, Math.min(perRow, 6) - controllers.length);
  if (clients.length > room) {
    clients.splice(room - 1, Infinity, { name: otherClients, title: otherClients, kind: "client", note: `${clients.length - room + 1} more` });
  }
  const rows = [];
  for (const group of [[...clients, ...controllers], nodes.filter((n) => n.node?.is_broker)]) {
    while (group.length > 0) rows.push(group.splice(0, perRow));
  }
  return rows.flatMap((row, r) => row.map((actor, i) => ({
    ...actor, x: width * (i + 0.5) / row.length, y: 26 + r * rowHeight, width: Math.min(140, width / row.length - 10),
  })));
}

/**
 * Returns the curve from one box to another, and a function for its point at a share of the way.
 * @param {Box} from
 * @param {Box} to
 * @param {number} width of the drawing
 */
function route(from, to, width) {
  const span = (to.x - from.x) / width;
  const down = Math.sign(to.y - from.y);
  const inset = down ? 40 * span : Math.sign(span) * 44 * (1 - Math.abs(span) * 1.4);
  const [x0, x2] = [from.x + inset, to.x - inset];
  const [y0, y2] = [from.y + (down || 1) * boxHeight / 2, to.y - (down || -1) * boxHeight / 2];
  const [x1, y1] = [(x0 + x2) / 2, down ? (y0 + y2) / 2 : y0 + Math.min(76, 112 * Math.abs(span))];
  return {
    path: `M${x0} ${y0}Q${x1} ${y1} ${x2} ${y2}`,
    /** @param {number} t */
    at: (t) => [x0 + (x2 - x0) * t, (1 - t) ** 2 * y0 + 2 * t * (1 - t) * y1 + t * t * y2],
  };
}

/**
 * @param {Flight} flight
 * @param {ReturnType<typeof route>} way
 * @param {number} now
 * @param {number} width of the drawing
 */
function drawMessage({ at, text, batch, is_routine, message }, way, now, width) {
  const share = (now - message.sent_at) / Math.max(1, at - message.sent_at);
  if (is_routine) {
    const [cx, cy] = way.at(share);
    return h("circle.routine", { cx, cy, r: 3.5 }, h("title", {}, text));
  }
  const half = message.label.length * (message.is_error ? 3.9 : 3.2) + 9;
  const [x, y] = way.at(0.2 + 0.52 * share);
  const [[tailX, tailY], [tipX, tipY]] = [way.at(0.95), way.at(1)];
  const angle = Math.atan2(tipY - tailY, tipX - tailX) * 180 / Math.PI;
  return h(`g.message.${message.is_error ? "error" : batch ? "ok" : "info"}`, {},
    h("title", {}, text),
    h("path.way", { d: way.path }),
    h("path.tip", { d: "M0 0l-10 -4.5v9z", transform: `translate(${tipX} ${tipY}) rotate(${angle})` }),
    h("g", { transform: `translate(${Math.min(Math.max(x, half), width - half)} ${y})` },
      h("rect", { x: -half, y: -10, width: 2 * half, height: 20, rx: 10 }), h("text", { y: 4 }, message.label)));
}

/** @param {Box} box */
function drawBox({ node, kind, title, note, x, y, width }) {
  const isSubject = node && node.id === state.run?.start.node;
  return h(`g.box.${kind}${isSubject ? ".subject" : ""}`, {
    transform: `translate(${x} ${y})`, onclick: node && (() => update({ target: { ...state.target, node: node.id, peer: 0 } })),
  },
  h("rect", { x: -width / 2, y: -boxHeight / 2, width, height: boxHeight, rx: node ? 9 : boxHeight / 2 }),
  h("text.name", { y: -3 }, title), h("text.note", { y: 13 }, note));
}

/**
 * @param {Frame} frame
 * @param {number} width
 */
export function drawNetwork(frame, width) {
  const boxes = layOut(frame, width);
  const byName = new Map(boxes.map((box) => [box.name, box]));
  const links = boxes.flatMap((a, i) => boxes.slice(i + 1).map((b) => {
    const ends = [a.node?.id ?? -1, b.node?.id ?? -1];
    const cut = frame.faults.find((f) => f.kind === "link" && ends.includes(f.node) && ends.includes(f.peer ?? 0));
    const way = route(a, b, width);
    if (!cut) return b.node && (a.node || b.node.is_broker) && boxes.length < 12 && h("path.link", { d: way.path });
    return h("g.cut", {}, h("title", {}, cut.text), h("path.link", { d: way.path }),
      h("path.cross", { d: "M-5 -5L5 5M5 -5L-5 5", transform: `translate(${way.at(a.y === b.y ? 0.5 : 0.15).join(" ")})` }));
  }));
  const labeled = new Set(); // labels would overlap, so on each link only the first to arrive has one
  const messages = frame.messages.map((flight) => {
    const [from, to] = [flight.message.from, flight.message.to].map((name) => byName.get(name) ?? byName.get(otherClients));
    if (!from || !to || from === to) return null;
    const link = [from.name, to.name].sort().join();
    const isDot = flight.is_routine || labeled.has(link);
    if (!isDot) labeled.add(link);
    return { isDot, drawing: drawMessage({ ...flight, is_routine: isDot }, route(from, to, width), frame.at_ns, width) };
  });
  const height = (boxes.at(-1)?.y ?? 0) + (frame.nodes.length > 1 ? 72 : 28);
  const label = boxes.map((box) => `${box.title}: ${box.note}`).join("; ");
  return h("svg.network", { viewBox: `0 0 ${width} ${height}`, role: "img", "aria-label": label },
    h("g", {}, links), h("g", {}, boxes.map(drawBox)),
    [true, false].map((isDot) => h("g", {}, messages.map((m) => m?.isDot === isDot && m.drawing))),
    width > 600 && h("text.key", { x: width, y: height - 5 },
      boxes.some((box) => box.title.endsWith("★")) && "★ active controller · ", "gray dots: heartbeats and other requests"));
}
