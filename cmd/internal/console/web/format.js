// Formats numbers and times. The API reports an unknown number as null or -1.

/** @typedef {number | null | undefined} Amount */

const unknown = "–";
const whole = new Intl.NumberFormat("en-US");
const short = new Intl.NumberFormat("en-US", { notation: "compact", maximumFractionDigits: 1 });

/** @param {Amount} n */
export function count(n) {
  return n == null || n < 0 ? unknown : whole.format(n);
}

/** @param {Amount} n */
export function compact(n) {
  return n == null || n < 0 ? unknown : short.format(n);
}

/**
 * @param {number} n
 * @param {string} noun
 */
export function plural(n, noun) {
  return `${count(n)} ${noun}${n === 1 ? "" : "s"}`;
}

/** @param {Amount} n */
export function bytes(n) {
  if (n == null || n < 0) return unknown;
  const power = Math.min(5, Math.floor(Math.log2(Math.max(n, 1)) / 10));
  const value = n / 1024 ** power;
  return `${value.toFixed(power && value < 100 ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB", "PiB"][power]}`;
}

/** @param {Amount} seconds */
export function duration(seconds) {
  if (seconds == null || seconds < 0) return unknown;
  const s = Math.floor(seconds);
  if (s < 10) return `${Number(seconds.toFixed(1))} s`;
  if (s < 120) return `${s} s`;
  /** @type {(whole: number, unit: string, rest: number, restUnit: string) => string} */
  const pair = (whole, unit, rest, restUnit) => `${count(Math.floor(whole))} ${unit}` + (rest >= 1 ? ` ${Math.floor(rest)} ${restUnit}` : "");
  if (s < 3600) return pair(s / 60, "min", s % 60, "s");
  return s < 172800 ? pair(s / 3600, "h", (s % 3600) / 60, "min") : pair(s / 86400, "d", (s % 86400) / 3600, "h");
}

/**
 * Returns the local time of day.
 * @param {number} ms
 */
export function clock(ms) {
  return new Date(ms).toTimeString().slice(0, 8);
}

/**
 * Returns a local date and time with its UTC offset, which the commands accept, or the number itself if it is no plausible time.
 * @param {number} ms
 */
export function timestamp(ms) {
  const offset = -Math.round(new Date(ms).getTimezoneOffset());
  const local = new Date(ms + offset * 60000);
  const digits = [Math.floor(Math.abs(offset) / 60), Math.abs(offset) % 60].map((n) => String(n).padStart(2, "0"));
  const zone = offset === 0 ? "Z" : (offset < 0 ? "-" : "+") + digits.join(":");
  return ms >= 0 && local.getUTCFullYear() < 10000 ? local.toISOString().slice(0, 23).replace("T", " ") + zone : String(ms);
}

/**
 * Abbreviates sorted numbers, as in "0–3, 7".
 * @param {number[]} numbers
 */
export function ranges(numbers) {
  /** @type {[number, number][]} */
  const runs = [];
  for (const n of numbers) {
    const last = runs.at(-1);
    if (last?.[1] === n - 1) last[1] = n;
    else runs.push([n, n]);
  }
  return runs.map(([first, last]) => (first === last ? first : `${first}–${last}`)).join(", ");
}
