// Measures each lesson's steps, drags and branches, from the input until the browser has painted the result.

import { launchBrowser } from "../../barnabas/compat/console/browser.mjs";
import { lessons, load, settle, startViewer } from "../../barnabas/compat/viewer/page.mjs";

const moves = Number(process.argv[2]);
const targets = { step: 100, drag: 100, branch: 1000 };

/**
 * Performs an action in the page, and returns the milliseconds that it took.
 * @param {[string, number]} action its kind and its number
 */
async function perform([kind, i]) {
  const find = (/** @type {string} */ selector) => /** @type {HTMLInputElement} */ (document.querySelector(selector));
  // A fault is listed once its branch has run. The digest need not change, for example if the broker is down.
  const result = () => kind === "branch" ? find(".added")?.textContent : find(".now").dataset.at;
  const [before, began, slider] = [result(), performance.now(), find("[type=range]")];
  if (kind === "step") find(`[aria-label="${i % 8 < 4 ? "Previous" : "Next"} step"]`).click();
  if (kind === "branch") /** @type {HTMLElement} */ (document.querySelectorAll(".danger")[i]).click();
  if (kind === "drag") {
    slider.valueAsNumber = Math.round(Number(slider.max) * ((i + 1) * 0.618 % 1));
    slider.dispatchEvent(new Event("input"));
  }
  do await new Promise(requestAnimationFrame); while (find("#app").ariaBusy === "true");
  await new Promise((resolve) => setTimeout(resolve)); // runs after the frame is painted
  if (result() === before) throw new Error(`${kind} ${i} had no effect`);
  return performance.now() - began;
}

const server = await startViewer('"$BARNABAS" sim view');
const browser = await launchBrowser();
try {
  /** @type {import("../../barnabas/compat/viewer/page.mjs").Page} */
  const page = await browser.newPage({ viewport: { width: 1366, height: 740 } });
  page.setDefaultTimeout(120_000);
  await load(page, server.url);
  console.log("Milliseconds, as median / maximum. A * marks a maximum above its target.");
  console.log("LESSON".padEnd(14) + ["STEP", "BRANCH", "DRAG"].map((name) => name.padStart(16)).join(""));
  for await (const name of lessons(page)) {
    let row = name.padEnd(14);
    for (const kind of /** @type {const} */ (["step", "branch", "drag"])) {
      const times = [];
      for (let i = 0; i < (kind === "branch" ? Math.min(moves, 4) : moves); i++) {
        times.push(await page.evaluate(perform, /** @type {[string, number]} */ ([kind, i])));
        for (const reason of await page.locator(".added.warning .grow").allTextContents()) console.log(`${name}: ${reason}`);
        if (kind === "branch") await page.getByRole("button", { name: "Undo" }).click().then(() => settle(page));
      }
      const [median, most] = [times.sort((a, b) => a - b)[times.length >> 1], Math.max(...times)];
      if (most > targets[kind]) process.exitCode = 1;
      row += `${median.toFixed()} / ${most.toFixed()}${most > targets[kind] ? "*" : ""}`.padStart(16);
    }
    console.log(row);
  }
} finally {
  await browser.close();
  server.stop();
}
