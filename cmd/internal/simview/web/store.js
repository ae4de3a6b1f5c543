// The page's state, and the actions that change it. Each change ends in a "change" event, and a "busy"
// event marks the start and the end of the wait for a frame.

import { send } from "./backend.js";
import { formatLink } from "./link.js";

export const changes = new EventTarget();

export const state = {
  catalog: /** @type {Catalog | null} */ (null),
  source: /** @type {Source} */ ({ lesson: "", plan: "", is_own: false, faults: [] }),
  run: /** @type {Run | null} */ (null),
  frame: /** @type {Frame | null} */ (null),
  /** The frame that the page wants. */
  query: {
    at: 0, show: "", search: "", shows_noise: false, columns: 20,
    around: /** @type {number | null} */ (null),
    record: /** @type {RecordID | null} */ (null),
  },
  /** The user has selected the record, so no caption replaces it. */
  isFollowing: false,
  /** The form that adds a fault. */
  target: { node: 0, peer: 0, for: 2e9 },
  targetClient: -1,
  showsAllReaders: false,
  /** The event whose detail is open. */
  expanded: "",
  isPlaying: false,
  beatsPerSecond: 4,
  progress: "",
  error: "",
};

/** @param {Partial<typeof state>} fields */
export function update(fields) {
  Object.assign(state, fields);
  changes.dispatchEvent(new Event("change"));
}

export function isLesson() {
  return Boolean(state.run?.is_lesson);
}

/** @param {object} request */
export async function ask(request) {
  const { data, error } = JSON.parse(await send(JSON.stringify(request)));
  if (error) throw new Error(error);
  return data;
}

/** @param {unknown} error */
export function fail(error) {
  update({ error: error instanceof Error ? error.message : String(error), progress: "", isPlaying: false });
}

/** @type {Promise<void> | null} */
let loading = null;
let linkTimer = 0;

/** Loads frames until one matches the query, so that a drag skips those that are already stale. */
async function loadFrames() {
  for (let loaded; state.run && loaded !== state.query;) {
    const { source, query } = state;
    const frame = await ask({ source, frame: query });
    loaded = query;
    if (source === state.source) update({ frame });
  }
  clearTimeout(linkTimer); // browsers limit the rate of replaceState
  const { hash } = location; // a click changes it before the hashchange event, and must not be undone
  linkTimer = setTimeout(() => {
    if (state.run && !state.progress && location.hash === hash) history.replaceState(null, "", currentLink());
  }, 200);
}

export function currentLink() {
  return formatLink(state.source, currentMoment());
}

function currentMoment() {
  const { at, show, search, record } = state.query;
  return { at, show, search, record: state.isFollowing ? record : null };
}

/** @param {RecordID | null} record */
export function follow(record) {
  state.isFollowing = record !== null;
  return look({ record });
}

/** @param {Partial<typeof state.query>} fields */
export function look(fields) {
  state.query = { ...state.query, ...fields };
  loading ??= loadFrames().catch(fail).finally(() => {
    loading = null;
    changes.dispatchEvent(new Event("busy"));
  });
  changes.dispatchEvent(new Event("busy"));
  return loading;
}

export function isBusy() {
  return loading !== null || state.progress !== "";
}

/**
 * Moves to an instant. If it has a caption, that selects the record, unless the user follows one.
 * @param {number} at
 */
function moveTo(at) {
  const run = state.run;
  if (!run) return Promise.resolve();
  const caption = run.captions.find((c) => c.at === at);
  const focus = caption && !state.isFollowing && { record: caption.record, around: caption.record?.offset ?? null };
  const release = !state.isFollowing && run.captions.length > 0 && state.query.around === state.query.record?.offset && { around: null };
  return look({ at: Math.round(Math.min(Math.max(at, run.from), run.end)), ...(focus || release) });
}

/** @param {number | undefined} at */
export function seek(at) {
  state.isPlaying = false;
  return moveTo(at ?? state.query.at);
}

/**
 * @param {"previous" | "next"} direction
 * @param {string} kind "step", "caption", "election", "fault" or "violation"
 */
export async function jump(direction, kind) {
  state.isPlaying = false;
  if (kind === "violation" && !state.run?.violation) return showLoss();
  while (loading) await loading; // the stops are those of the latest frame
  return seek(stop(direction, kind));
}

/** Moves to the first acknowledged record that was lost, if there is one. */
export function showLoss() {
  const loss = state.run?.loss;
  if (!loss) return Promise.resolve();
  Object.assign(state, { isPlaying: false, isFollowing: false });
  return look({ at: loss.at, show: loss.show, search: "", record: loss.record, around: loss.offset });
}

/**
 * Returns the instant that jump would move to.
 * @param {"previous" | "next"} direction
 * @param {string} kind
 */
export function stop(direction, kind) {
  if (kind !== "caption") return state.frame?.[direction][kind];
  const times = state.run?.captions.map((c) => c.at) ?? [];
  return direction === "next" ? times.find((at) => at > state.query.at) : times.findLast((at) => at < state.query.at);
}

let playbacks = 0;

/**
 * Plays up to the next caption, or pauses. Events lie microseconds or seconds apart, so playback gives
 * the same real time to each interval between two of them.
 */
export async function togglePlay() {
  const playback = ++playbacks;
  const isCurrent = () => state.isPlaying && playback === playbacks;
  update({ isPlaying: !state.isPlaying });
  await loading;
  const end = stop("next", "caption") ?? state.run?.end ?? 0;
  while (isCurrent() && state.query.at < end) {
    const from = state.query.at;
    const to = Math.min(stop("next", "beat") ?? end, end);
    const began = performance.now();
    for (let share = 0; share < 1;) {
      await new Promise(requestAnimationFrame);
      if (!isCurrent()) return;
      share = Math.min(1, (performance.now() - began) * state.beatsPerSecond / 1000);
      await moveTo(from + (to - from) * share);
    }
  }
  if (isCurrent()) update({ isPlaying: false });
}

let openings = 0;

/** Shows the list of lessons. */
export function close() {
  openings++;
  update({ run: null, frame: null, isPlaying: false, progress: "", error: "" });
}

/**
 * Opens a run, and reports whether it could. Otherwise the current one stays.
 * @param {Source} source
 * @param {Moment} [moment] by default, that of the last added fault or of the run
 */
export async function open(source, moment = {}) {
  const opening = ++openings;
  update({ progress: "Running the cluster and its checkers…", error: "", isPlaying: false });
  /** @type {Run | void} */
  const run = await ask({ source }).catch(fail);
  if (!run || opening !== openings) return false;
  if (source.lesson !== state.source.lesson || source.plan !== state.source.plan) {
    state.frame = null;
    state.target = { ...state.target, node: 0, peer: 0 };
  }
  const { record, offset, show, at } = run.start;
  state.query = {
    ...state.query, show: moment.show ?? show, search: moment.search ?? "",
    record: moment.record ?? record, around: moment.record?.offset ?? offset,
  };
  Object.assign(state, { source, run, isFollowing: Boolean(moment.record) });
  await moveTo(moment.at ?? run.faults.at(-1)?.at ?? at);
  update({ progress: "" });
  return true;
}

/**
 * Opens the run with other added faults, as a new entry of the browser's history.
 * @param {AddedFault[]} faults
 * @param {number} [at]
 */
export async function branch(faults, at) {
  history.replaceState(null, "", currentLink());
  const [followed, identity] = [currentMoment().record, identifyRecord()];
  const isOpen = await open({ ...state.source, faults }, { ...currentMoment(), at });
  if (!isOpen) return;
  if (followed && identifyRecord() !== identity) await follow(null);
  history.pushState(null, "", currentLink());
}

/** Identifies the selected record across runs, whose batches have the same numbers only until the runs differ. */
function identifyRecord() {
  const life = state.frame?.life;
  return life && [life.partition, life.offset, life.epoch, life.stages.find((s) => s.name === "appended")?.at].join();
}
