// The dialog that edits a run's plan. Its text outlives the dialog and a reload, until it is reverted.

import { find, h, patch } from "./dom.js";
import { keepDraft, keepOwnPlan, readDraft } from "./saved.js";
import { currentLink, open, state, update } from "./store.js";

export const editor = /** @type {HTMLDialogElement} */ (find("dialog"));
const area = /** @type {HTMLTextAreaElement} */ (find("dialog textarea"));
const gutter = find("#editor-lines");
let original = "";

/**
 * @param {string} text
 * @param {string} name of the file
 */
export function download(text, name) {
  const href = URL.createObjectURL(new Blob([text], { type: "application/octet-stream" }));
  h("a", { href, download: name }).click();
  URL.revokeObjectURL(href);
}

function onEdit() {
  patch(gutter, area.value.split("\n").map((_, i) => i + 1).join("\n"));
  gutter.scrollTop = area.scrollTop;
  find("#editor-revert").hidden = area.value === original;
  keepDraft(original, area.value);
}

/**
 * Selects a line, and scrolls to it.
 * @param {number} number from 1
 */
function selectLine(number) {
  const lines = area.value.split("\n");
  if (number > lines.length) return;
  const start = lines.slice(0, number - 1).reduce((sum, line) => sum + line.length + 1, 0);
  area.focus();
  area.setSelectionRange(start, start + lines[number - 1].length);
  area.scrollTop = (number - 1) * parseFloat(getComputedStyle(area).lineHeight) - area.clientHeight / 2;
}

/** @param {Run} run */
export function edit(run) {
  const isReopened = original === run.plan;
  original = run.plan;
  if (!isReopened) area.value = readDraft(original) ?? original;
  update({ error: "", isPlaying: false });
  editor.showModal();
  if (!isReopened) {
    area.setSelectionRange(0, 0);
    area.scrollTop = 0;
  }
  onEdit();
}

async function runEditedPlan() {
  const plan = area.value || "\n";
  keepOwnPlan(plan);
  history.replaceState(null, "", currentLink());
  const isOpen = await open({ lesson: "", plan, is_own: true, faults: [] });
  if (isOpen) {
    keepDraft(original, original); // the text is now a run of its own
    original = "";
    history.pushState(null, "", currentLink());
    editor.close();
    return;
  }
  const line = state.error.match(/\bline (\d+)/)?.[1];
  if (line) selectLine(Number(line));
}

area.oninput = onEdit;
area.onscroll = () => gutter.scrollTo(0, area.scrollTop);
find("#editor-run").onclick = runEditedPlan;
find("#editor-save").onclick = () => download(area.value, "edited.plan");
find("#editor-revert").onclick = () => {
  area.value = original;
  onEdit();
};
find("#editor-close").onclick = () => editor.close();
