// A link has the run and the moment in its fragment, which browsers do not send to the host.

/** @returns {{source: Source, at?: number, show?: string, isHome: boolean}} */
export function readLink() {
  const fields = new URLSearchParams(location.hash.slice(1));
  const faults = fields.getAll("fault").map((text) => {
    const [kind, ...numbers] = text.split("_");
    const [node, peer, at, duration] = numbers.map(Number);
    return { kind, node, peer, at, for: duration };
  });
  const at = Math.round(parseFloat(fields.get("at") ?? "") * 1e9);
  return {
    source: { lesson: fields.get("lesson") ?? "", plan: fields.get("plan") ?? "", faults },
    at: Number.isFinite(at) ? at : undefined,
    show: fields.get("show") ?? undefined,
    isHome: fields.has("lessons"),
  };
}

/**
 * @param {Source} source
 * @param {number} at
 * @param {string} show
 */
export function formatLink(source, at, show) {
  const fields = [
    ["lesson", source.lesson], ["at", `${at / 1e9}s`], ["show", show],
    ...source.faults.map((f) => ["fault", [f.kind, f.node, f.peer, f.at, f.for].join("_")]),
    ["plan", source.plan],
  ];
  return "#" + new URLSearchParams(fields.filter(([, value]) => value));
}
