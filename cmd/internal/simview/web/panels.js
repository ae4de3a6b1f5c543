// The panels beside the drawings: faults, the selected record, groups, transactions and events.

import { h } from "./dom.js";
import { branch, follow, isLesson, look, seek, state, update } from "./store.js";
import { exactSeconds, nodeName, quorumTable, seconds, select, sentence, table } from "./widgets.js";

/** @type {Record<string, string>} */
const faultNames = { crash: "Crash", power: "Cut power", slow: "Slow disk", cut: "Cut link", client: "Crash client" };

/**
 * @param {Run} run
 * @param {Frame} frame
 */
export function faultPanel(run, frame) {
  if (run.scenario) return h("small", {}, "A scenario injects its own faults, so this run cannot be branched.");
  const leader = frame.logs[0]?.leader ?? -1;
  const target = { ...state.target, node: state.target.node || (leader > 0 ? leader : frame.nodes.length) };
  /** @type {[number, string][]} */
  const nodes = frame.nodes.map((node) => [node.id, nodeName(node)]);
  /** @type {[number, string][]} */
  const peers = [[0, "all other nodes"], ...nodes.filter(([id]) => id !== target.node), [-1, "all clients"]];
  if (nodes.length === 1) {
    peers.shift();
    target.peer = -1;
  }
  if (target.peer === target.node) target.peer = 0; // the default node follows the leader
  const change = (/** @type {Partial<typeof target>} */ fields) => update({ target: { ...state.target, ...fields } });
  const client = run.crashable.find((id) => id === state.targetClient) ?? run.crashable.at(-1);
  const button = (/** @type {string} */ kind, node = target.node) => h("button.danger", {
    disabled: state.progress !== "",
    onclick: () => branch([...state.source.faults, { kind, ...target, node, at: frame.at_ns }]),
  }, faultNames[kind]);
  return h("section.card.faults", { "data-key": "faults" },
    h("div.row", {}, h("h2", {}, "Break"), select("Node", nodes, target.node, (node) => change({ node, peer: 0 })), "now, for",
      select("Duration", [[5e8, "0.5 s"], [2e9, "2 s"], [5e9, "5 s"], [3e10, "30 s"]], target.for, (time) => change({ for: time }))),
    h("div.row", {}, button("crash"), button("power"), button("slow")),
    h("div.row", {}, button("cut"), "to", select("Other end of the link", peers, target.peer, (peer) => change({ peer }))),
    client !== undefined && h("div.row", {}, button("client", client),
      select("Client", run.crashable.map((id) => [id, `client ${id}`]), client, (targetClient) => update({ targetClient }))),
    state.source.faults.map((f, i) => h(`div.row.notice.added.${run.faults[i].reason ? "warning" : "neutral"}`, {},
      h("span.grow", {}, `${faultNames[f.kind]}: ${f.kind === "client" ? `client ${f.node}` : nodes[f.node - 1][1]} at ${seconds(f.at)}`,
        run.faults[i].reason && `. Not applied: ${run.faults[i].reason}.`),
      h("button.quiet", { onclick: () => branch(state.source.faults.toSpliced(i, 1), frame.at_ns) }, "Undo"))));
}

/** @param {number} at */
function timestamp(at) {
  return h("time", {}, exactSeconds(at));
}

/** @type {Record<string, string>} */
const stageTones = {
  committed: "ok", acknowledged: "ok", dropped: "error", destroyed: "error", lost: "error",
  "processed again": "warning", "considered durable": "warning",
};

/** @param {Frame} frame */
export function lifePanel({ life, at_ns: now }) {
  return life && h("section.card.life", { "data-key": "life" },
    h("div.row", {}, h("h2", {}, `Life of offset ${life.offset}`), h("small.grow", {}, `${life.partition}, epoch ${life.epoch}`),
      h("button.quiet", { "aria-label": "Deselect the record", "onclick": () => follow(null) }, "✕")),
    h("ol", {}, life.stages.map(({ at, name, text }) => h(`li.${stageTones[name] ?? "info"}${at > now ? ".future" : ""}`, {},
      h("button.entry", { onclick: () => seek(at) }, timestamp(at), h("span", {}, h("b", {}, name), " ", text))))));
}

/**
 * @param {string} title
 * @param {import("./dom.js").Child} content
 */
function panel(title, content) {
  return content && h("section.card", { "data-key": title }, h("h2", {}, title), content);
}

/** @param {Frame} frame */
export function statePanels({ members, transactions, nodes, faults, objects, shows_quorum }) {
  const subject = state.run?.start;
  const isSubject = (/** @type {{group: string}} */ member) => member.group === subject?.group;
  return [
    panel("Consumer groups", table(["Group", "Member", "Generation", "Owns"],
      members.toSorted((a, b) => Number(isSubject(b)) - Number(isSubject(a))),
      (m) => [m.group, m.name, m.generation, m.partitions.join(", ")], isSubject)),
    panel("Open transactions", table(["Transactional ID", "Partition", "From offset"], transactions,
      (t) => [t.id || `producer ${t.producer_id}`, t.partition, t.first_offset])),
    !isLesson() && panel("Active faults", table([], faults, (f) => [sentence(f.text)])),
    !isLesson() && !shows_quorum && panel("Metadata quorum", quorumTable(nodes)),
    panel("Object store", objects.length > 0 && h("pre", {}, objects.join("\n"))),
  ];
}

/** @type {Record<string, string>} */
const eventTones = { violation: "error", loss: "error", fault: "warning", election: "info", isr: "info", group: "info" };

/** @param {Frame} frame */
export function eventPanel(frame) {
  const { search, shows_noise } = state.query;
  const entries = (search ? frame.events : frame.events.toReversed()).map(({ at, kind, text, detail }) => {
    const key = at + text;
    const isExpanded = state.expanded === key;
    return h(`li.${eventTones[kind] ?? "plain"}${at === frame.at_ns ? ".current" : at > frame.at_ns ? ".future" : ""}`, { "data-key": key },
      h("button.entry", { onclick: () => seek(at) }, timestamp(at), h("span", {}, text)),
      detail && h("button.quiet", {
        "aria-label": "Fields", "aria-expanded": String(isExpanded), "onclick": () => update({ expanded: isExpanded ? "" : key }),
      }, isExpanded ? "−" : "+"),
      isExpanded && h("pre", {}, detail));
  });
  return h("section.card.events", { "data-key": "events" },
    h("div.row", {}, h("h2", {}, "Events"),
      h("input.grow", {
        "type": "search", "placeholder": "Search", "aria-label": "Search all events", "data-value": search,
        "oninput": (event) => look({ search: event.target.value }),
      }),
      h("label", { title: "Include heartbeats, empty fetches, log lines, disk operations, metadata records and other partitions" },
        h("input", { type: "checkbox", checked: shows_noise, onchange: () => look({ shows_noise: !shows_noise }) }), " All")),
    search && h("small", {}, frame.matches === 0 ? "No event of the run matches."
      : `Matches ${frame.skipped + 1} to ${frame.skipped + entries.length} of ${frame.matches}. Steps now move between them.`),
    h("ol", {}, entries));
}
