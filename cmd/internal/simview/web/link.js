// A link has the run and the moment in its fragment, which browsers do not send to the host.

import { keyOf, readOwnPlan } from "./saved.js";

/** A longer plan exceeds the limits on links, so its link has only the key under which this tab keeps it. */
const maxPlanLength = 64 << 10;

/** @returns {{source: Source, isHome: boolean} & Moment} */
export function readLink() {
  const fields = new URLSearchParams(location.hash.slice(1));
  const faults = fields.getAll("fault").map((text) => {
    const [kind, ...numbers] = text.split("_");
    const [node, peer, at, duration] = numbers.map(Number);
    return { kind, node, peer, at, for: duration };
  });
  const at = Math.round(parseFloat(fields.get("at") ?? "") * 1e9);
  const key = fields.get("edit");
  const plan = key ? readOwnPlan(key) : fields.get("plan") ?? "";
  if (plan === null) throw new Error("this link's plan is too long for a link, so only the tab that edited it has it");
  const [, batch, offset, baseline] = fields.get("record")?.match(/^(\d{1,15})_(\d{1,15})(_baseline)?$/) ?? [];
  return {
    source: { lesson: fields.get("lesson") ?? "", plan, is_own: readOwnPlan(keyOf(plan)) === plan, faults },
    at: Number.isFinite(at) ? at : undefined,
    show: fields.get("show") ?? undefined,
    search: fields.get("search") ?? undefined,
    record: batch ? { batch: Number(batch), offset: Number(offset), in_baseline: Boolean(baseline) } : undefined,
    isHome: fields.has("lessons"),
  };
}

/**
 * @param {Source} source
 * @param {Moment & {at: number}} moment
 */
export function formatLink(source, { at, show = "", search = "", record }) {
  const fields = [
    ["lesson", source.lesson], ["at", `${at / 1e9}s`], ["show", show], ["search", search],
    ["record", record ? `${record.batch}_${record.offset}${record.in_baseline ? "_baseline" : ""}` : ""],
    ...source.faults.map((f) => ["fault", [f.kind, f.node, f.peer, f.at, f.for].join("_")]),
    source.plan.length > maxPlanLength ? ["edit", keyOf(source.plan)] : ["plan", source.plan],
  ];
  return "#" + new URLSearchParams(fields.filter(([, value]) => value));
}
