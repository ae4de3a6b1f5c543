// Starts headless Chromium, or the Firefox that FIREFOX names. tools.bash sets CHROMIUM and NODE_PATH.

import { createRequire } from "node:module";

const { chromium, firefox } = createRequire(import.meta.url)("playwright-core");

/** @param {{downloadsPath?: string}} [options] */
export function launchBrowser(options = {}) {
  // Playwright drives an unpatched Firefox only through this channel, which speaks WebDriver BiDi.
  if (process.env.FIREFOX) {
    return firefox.launch({ ...options, channel: "moz-firefox", executablePath: process.env.FIREFOX });
  }
  return chromium.launch({
    ...options,
    executablePath: process.env.CHROMIUM,
    args: ["--disable-gpu", "--disable-quic"],
    chromiumSandbox: false, // it does not work as root or in most containers, and the page is our own
  });
}
