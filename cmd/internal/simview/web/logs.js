// Draws each replica's log as a row of records. The records of one batch touch each other.

import { h } from "./dom.js";
import { drawReaders, readerLegend } from "./readers.js";
import { follow, isLesson, state } from "./store.js";
import { quorumTable, sentence } from "./widgets.js";

const epochColors = 6;

/** The classes of a record besides its epoch, with their meanings. */
const meanings = {
  unsynced: "not synced yet",
  assumed: "not synced, but the broker considers it durable",
  open: "in an open transaction",
  abort: "aborted",
  marker: "commit ✓ or abort ✕ marker",
  tombstone: "tombstone",
  compacted: "removed by compaction",
  remote: "only in the object store",
  corrupt: "corrupt",
};

/**
 * @param {Cell} cell
 * @param {Replica} replica
 */
function traitsOf(cell, replica) {
  /** @type {Record<keyof typeof meanings, unknown>} */
  const applies = {
    unsynced: cell.offset >= replica.synced_end && cell.offset >= replica.durable_end,
    assumed: cell.offset >= replica.synced_end && cell.offset < replica.durable_end,
    open: cell.transaction === "open",
    abort: cell.transaction === "abort",
    marker: cell.marker,
    tombstone: cell.is_tombstone && !cell.is_compacted,
    compacted: cell.is_compacted,
    remote: cell.offset < replica.local_start,
    corrupt: replica.corrupt?.some(([first, end]) => first <= cell.offset && cell.offset < end),
  };
  return /** @type {(keyof typeof meanings)[]} */ (Object.keys(applies)).filter((trait) => applies[trait]);
}

/**
 * Returns the node of the violation, or 0.
 * @param {boolean} inBaseline
 */
function subjectNode(inBaseline) {
  return inBaseline ? 0 : state.run?.start.node;
}

/** @param {number} epoch */
function epochClass(epoch) {
  return epoch < 0 ? "epoch-unknown" : `epoch-${epoch % epochColors}`;
}

/**
 * @param {Cell} cell
 * @param {Replica} replica
 * @param {boolean} inBaseline
 */
function drawCell(cell, replica, inBaseline) {
  const { offset, batch, key, marker } = cell;
  const selected = state.query.record;
  const isSelected = selected?.batch === batch && selected.offset === offset && selected.in_baseline === inBaseline;
  const traits = traitsOf(cell, replica);
  const label = [`offset ${offset}`, `epoch ${cell.epoch}`, key, ...traits.map((t) => meanings[t])].filter(Boolean).join(", ");
  return h(["button.cell", epochClass(cell.epoch), ...traits, ...offset > 999 ? ["long"] : []].join("."), {
    "title": label, "aria-label": label, "aria-pressed": String(isSelected),
    "onclick": () => follow(isSelected ? null : { batch, offset, in_baseline: inBaseline }),
  }, marker ? (marker === "commit" ? "✓" : "✕") : offset, key && h("small", {}, key.replace(/^key /, "k")));
}

/**
 * @param {Log} log
 * @param {Replica} replica
 * @returns {[string, string]} a tone and a text
 */
function describeRole(log, { role, broker }) {
  if (role === "on-disk") return ["error", "disk only"];
  if (role === "missing") return ["neutral", "no log"];
  if (role === "leader") return broker === log.leader ? ["info", "leader"] : ["warning", "stale leader"];
  if (broker === log.leader) return ["info", "just elected"];
  return log.isr.includes(broker) ? ["neutral", "in ISR"] : ["warning", "out of ISR"];
}

/**
 * @param {Log} log
 * @param {number} index of the replica
 * @param {boolean} inBaseline
 */
function drawReplica(log, index, inBaseline) {
  const replica = log.replicas[index];
  const cells = new Map(log.rows[index].map((cell) => [cell.offset, cell]));
  const end = log.first + state.query.columns;
  const slots = [];
  for (let offset = log.first; offset <= Math.min(end, Math.max(replica.log_end, replica.high_watermark)); offset++) {
    const cell = cells.get(offset);
    const isInBatch = (/** @type {number} */ other) => cell?.batch && cells.get(other)?.batch === cell.batch;
    slots.push(h(`div.slot${isInBatch(offset - 1) ? ".continues" : ""}${isInBatch(offset + 1) ? ".continued" : ""}`, { "data-key": offset },
      cell && drawCell(cell, replica, inBaseline),
      offset === replica.high_watermark && h("span.watermark", {}, h("span", {}, "HW")),
      offset === replica.last_stable_offset && offset < replica.high_watermark && h("span.watermark.stable", {}, h("span", {}, "LSO"))));
  }
  const [tone, role] = describeRole(log, replica);
  const isAhead = replica.durable_end > replica.synced_end;
  const offsets = [
    replica.log_start > 0 && `start ${replica.log_start}`,
    replica.local_start > replica.log_start && `local from ${replica.local_start}`,
    replica.tiered_end >= 0 && `uploaded to ${replica.tiered_end}`,
    replica.high_watermark >= 0 && `HW ${replica.high_watermark}`,
    replica.role !== "missing" && `synced to ${replica.synced_end}`,
    isAhead && `considered durable to ${replica.durable_end}`,
    `end ${replica.log_end}`,
  ].filter(Boolean).join(" · ");
  const isClipped = log.first > 0 || replica.log_end > end || replica.tiered_end >= 0;
  return h(`div.replica.${replica.role}${replica.broker === subjectNode(inBaseline) ? ".subject" : ""}`, {},
    h("div.owner", { title: offsets }, h("b", {}, `broker ${replica.broker}`), h(`small.${tone}`, {}, role)),
    h("div.slots", {}, slots),
    isClipped && h("small.offsets", {}, offsets));
}

/**
 * @param {Cluster} cluster
 * @param {boolean} inBaseline
 */
export function drawLogs(cluster, inBaseline) {
  const logs = cluster.logs.map((log) => {
    const facts = log.replicas.length > 1 || log.leader < 0
      ? [log.leader < 0 ? "no leader" : `leader: broker ${log.leader}`, `epoch ${log.leader_epoch}`, `ISR: ${log.isr.join(", ") || "empty"}`]
      : [];
    if (log.elr.length > 0) facts.push(`also electable: ${log.elr.join(", ")}`);
    return h(`div.log${log.replicas.length === 1 ? ".single" : ""}`, {},
      h("div.row", {}, h("h3", {}, log.name), h("small", {}, facts.join(" · ")),
        isLesson() && cluster.members.length > 0 && log.readers.length === 0 && h("span.badge.warning", {}, "no owner")),
      log.replicas.map((_, i) => drawReplica(log, i, inBaseline)),
      drawReaders(log),
      [...new Set(log.replicas.map((r) => r.problem))].map((problem) => problem && h("p.notice.warning", {},
        `On ${log.replicas.filter((r) => r.problem === problem).map((r) => `broker ${r.broker}`).join(" and ")}, ${problem}`)));
  });
  // Replicas that agree with each other differ from a third in the same way, so one stands for all.
  const distinct = new Map(cluster.disagreements.toReversed().map((d) => [d.partition + d.text.replace(/^.* (diverge|believes)/, ""), d]));
  return [
    cluster.shows_quorum ? quorumTable(cluster.nodes, subjectNode(inBaseline))
      : logs.length > 0 ? logs : h("p.muted", {}, `${state.query.show || "A topic"} does not exist at this moment.`),
    cluster.omitted > 0 && h("p.muted", {}, `The list above has ${cluster.omitted} more partitions of this topic.`),
    [...distinct.values()].map((d) => h("p.notice.warning", {}, logs.length > 1 && d.partition ? `${d.partition}: ${d.text}.` : `${sentence(d.text)}.`)),
  ];
}

/**
 * Explains the colors and marks that are visible.
 * @param {Frame} frame
 */
export function drawLegend(frame) {
  const logs = [...frame.logs, ...frame.baseline?.logs ?? []];
  const epochs = [...new Set(logs.flatMap((log) => log.rows.flat().map((cell) => cell.epoch)))].sort((a, b) => a - b);
  const traits = new Set(logs.flatMap((log) => log.rows.flatMap((row, i) => row.flatMap((cell) => traitsOf(cell, log.replicas[i])))));
  const hasStableOffset = logs.some((log) => log.replicas.some((r) => r.last_stable_offset < r.high_watermark));
  return h("div.legend", {},
    epochs.map((epoch) => h("span", {}, h(`i.cell.${epochClass(epoch)}`), epoch < 0 ? "unknown epoch" : `leader epoch ${epoch}`)),
    [...traits.add("unsynced")].sort().map((trait) => h("span", {}, h(`i.cell.${epochClass(epochs[0] ?? 0)}.${trait}`), meanings[trait])),
    h("span", {}, h("i.line"), "HW: high watermark, where consumers stop"),
    hasStableOffset && h("span", {}, h("i.line.stable"), "LSO: last stable offset"),
    readerLegend(logs));
}
