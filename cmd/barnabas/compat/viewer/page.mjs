// Starts and drives the simulation viewer, for its tests and its benchmark.

import { spawn } from "node:child_process";

/** @typedef {import("playwright-core").Page} Page */

/**
 * Runs a shell command that starts the viewer.
 * @param {string} command
 * @returns {Promise<{url: string, stop: () => void}>}
 */
export function startViewer(command) {
  const child = spawn("sh", ["-c", `exec ${command}`], { stdio: ["ignore", "pipe", "inherit"] });
  return new Promise((resolve, reject) => {
    child.stdout.once("data", (line) => resolve({ url: String(line).trim(), stop: () => child.kill() }));
    child.on("exit", (code) => reject(new Error(`${command}: exit code ${code}`)));
  });
}

/**
 * Waits until the page shows what was last asked of it.
 * @param {Page} page
 */
export async function settle(page) {
  await page.locator("#app[aria-busy=false]").waitFor();
}

/**
 * Loads a URL, even if only its fragment is new.
 * @param {Page} page
 * @param {string} url
 */
export async function load(page, url) {
  await page.goto("about:blank");
  await page.goto(url);
  await settle(page);
}

/**
 * Opens each lesson in turn, and yields its name. The page must show their list.
 * @param {Page} page
 */
export async function* lessons(page) {
  const links = await page.locator("a.card[href]").evaluateAll((all) => all.map((a) => a.getAttribute("href") ?? ""));
  for (const link of links) {
    await page.locator(`a.card[href="${link}"]`).click();
    await page.locator(".caption").waitFor();
    await settle(page);
    yield link.replace("#lesson=", "");
    await page.locator(".brand").click();
  }
}
