// Starts headless Chromium. tools.bash sets CHROMIUM and NODE_PATH.

import { createRequire } from "node:module";

const { chromium } = createRequire(import.meta.url)("playwright-core");

export function launchBrowser() {
  return chromium.launch({
    executablePath: process.env.CHROMIUM,
    args: ["--disable-gpu", "--disable-quic"],
    chromiumSandbox: false, // it does not work as root or in most containers, and the page is our own
  });
}
