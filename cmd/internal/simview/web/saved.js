// Keeps the user's plans for as long as the tab exists. No other page can write there, so a plan that
// is found there does not come from a stranger's link.

/** Has the texts for which the browser's storage is full or disabled. */
const unsaved = /** @type {Map<string, string>} */ (new Map());

/**
 * Returns the FNV-1a hash of a plan.
 * @param {string} text
 */
export function keyOf(text) {
  let hash = 0x811c9dc5;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193);
  return (hash >>> 0).toString(16);
}

/**
 * @param {string} name
 * @param {string | null} text null deletes it
 */
function write(name, text) {
  unsaved.delete(name);
  try {
    if (text === null) sessionStorage.removeItem(name);
    else sessionStorage.setItem(name, text);
  } catch {
    if (text !== null) unsaved.set(name, text);
  }
}

/** @param {string} name */
function read(name) {
  try {
    return unsaved.get(name) ?? sessionStorage.getItem(name);
  } catch {
    return null;
  }
}

/** @param {string} text that the user runs from the editor */
export const keepOwnPlan = (text) => write(`plan-${keyOf(text)}`, text);

/** @param {string} key */
export const readOwnPlan = (key) => read(`plan-${key}`);

/**
 * @param {string} original
 * @param {string} text the editor's version of it
 */
export const keepDraft = (original, text) => write(`draft-${keyOf(original)}`, text === original ? null : text);

/** @param {string} original */
export const readDraft = (original) => read(`draft-${keyOf(original)}`);

addEventListener("beforeunload", (event) => unsaved.size > 0 && event.preventDefault());
