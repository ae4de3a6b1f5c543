// The messages of package viewer, whose Go types describe the fields. Times are in nanoseconds.

interface Catalog { lessons: { name: string; title: string; summary: string; is_available: boolean }[]; has_plan: boolean }
interface Source { lesson: string; plan: string; is_own: boolean; faults: AddedFault[] }
interface AddedFault { kind: string; node: number; peer: number; at: number; for: number }
interface RecordID { batch: number; offset: number; in_baseline: boolean }

/** What a link keeps of the view. Its record is one that the user has selected. */
interface Moment { at?: number; show?: string; search?: string; record?: RecordID | null }

interface Totals { planned_records: number; acked_records: number; lost_records: number; unverified_records: number; longest_wait_ns: number }

interface Outcome {
  digest: string;
  badge: { tone: string; text: string };
  totals: Totals;
  topics: string[];
  violation: { at: number; invariant: string; guarantee: string; detail: string } | null;
}

interface Run extends Outcome {
  title: string;
  plan: string;
  scenario: string;
  from: number;
  end: number;
  start: { at: number; show: string; record: RecordID | null; offset: number | null; group: string; node: number };
  loss: Run["start"] | null;
  is_lesson: boolean;
  crashable: number[];
  choices: string[];
  captions: { at: number; text: string; record: RecordID | null }[];
  faults: { at: number; reason: string }[];
  comparison: Comparison | null;
  notes: string[];
}

interface Comparison extends Outcome {
  label: string;
  baseline_label: string;
  difference: { at: number; event: RunEvent; baseline_event: RunEvent } | null;
}

interface RunEvent { at: number; kind: string; text: string; detail?: string; batch?: number; is_routine?: boolean }
interface Flight extends RunEvent { message: { sent_at: number; from: string; to: string; label: string; is_error?: boolean } }

interface ClusterNode {
  id: number;
  status: string;
  is_broker: boolean;
  is_fenced: boolean;
  quorum_leader: number;
  quorum_epoch: number;
  metadata_end: number;
  metadata_committed: number;
}

interface Replica {
  broker: number;
  role: string;
  leader_epoch: number;
  log_start: number;
  local_start: number;
  log_end: number;
  synced_end: number;
  durable_end: number;
  high_watermark: number;
  last_stable_offset: number;
  tiered_end: number;
  corrupt?: [number, number][];
  problem?: string;
}

interface Cell {
  offset: number;
  epoch: number;
  batch: number;
  key?: string;
  is_tombstone?: boolean;
  is_compacted?: boolean;
  marker?: string;
  transaction?: string;
}

interface Reader { name: string; group: string; position: number; committed: number; lag: number }

interface Log {
  name: string;
  leader: number;
  leader_epoch: number;
  isr: number[];
  elr: number[];
  replicas: Replica[];
  first: number;
  rows: Cell[][];
  readers: Reader[];
}

interface Cluster {
  at_ns: number;
  nodes: ClusterNode[];
  faults: { kind: string; node: number; peer?: number; text: string }[];
  members: { group: string; name: string; generation: number; partitions: string[] }[];
  transactions: { id: string; producer_id: number; partition: string; first_offset: number }[];
  disagreements: { partition?: string; text: string }[];
  logs: Log[];
  omitted: number;
  shows_quorum: boolean;
}

interface Frame extends Cluster {
  baseline: Cluster | null;
  clients: { name: string; is_producer: boolean; is_consumer: boolean }[];
  crashed: string[];
  messages: Flight[];
  events: RunEvent[];
  skipped: number;
  matches: number;
  objects: string[];
  marks: RunEvent[];
  previous: Record<string, number | undefined>;
  next: Record<string, number | undefined>;
  life: { partition: string; offset: number; epoch: number; stages: { at: number; name: string; text: string }[] } | null;
}
