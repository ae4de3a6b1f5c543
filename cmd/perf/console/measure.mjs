// The measurement of run: node measure.mjs BARNABAS POPULATE SECONDS BROKERS [VIEW…]

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import { launchBrowser } from "../../barnabas/compat/console/browser.mjs";

const [barnabas, populate, seconds, brokers, ...chosen] = process.argv.slice(2);
const views = chosen.length ? chosen
  : ["", "topics", "topics/topic-000", "topics/topic-000/records", "groups", "groups/group-000", "transactions", "events"];

// With --dev, the console sends no requests before its first visit, which gives the baseline.
const broker = spawn(barnabas, ["start", "--dev", "--brokers", brokers, "--listen", "127.0.0.1:0",
  "--set", "group.consumer.max.session.timeout.ms=86400000", "--set", "group.consumer.session.timeout.ms=86400000"]);
const exited = once(broker, "exit");
const log = await new Promise((resolve, reject) => {
  let output = "";
  broker.stderr.on("data", (chunk) => /^ready in/m.test(output) || (/^ready in/m.test((output += chunk)) && resolve(output)));
  exited.then(() => reject(new Error(output)));
});

// cpuMs returns the CPU time of the brokers' process.
function cpuMs() {
  const fields = readFileSync(`/proc/${broker.pid}/stat`, "utf8").split(") ")[1].split(" ");
  return 10 * (Number(fields[11]) + Number(fields[12])); // user and system time, in ticks
}

// cpuPercent returns the share of one core that the process uses in the next SECONDS.
async function cpuPercent() {
  const before = cpuMs();
  await sleep(1000 * seconds);
  return (cpuMs() - before) / seconds / 10;
}

const browser = await launchBrowser();
try {
  await promisify(execFile)(populate, [log.match(/^ +listeners +([^,\n]+)/m)[1]]);
  await sleep(20000); // lets the brokers finish writing back the records
  const baseline = await cpuPercent();
  console.log(`without a console: ${baseline.toFixed(2)}% of a core`);
  console.log("VIEW".padEnd(28), "LOAD MS", "PAGE CPU MS", "BROKER CPU MS", "THEN ADDED CPU %");
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  for (const view of views) {
    await page.goto("about:blank"); // so that the next navigation loads the whole page
    const devtools = await page.context().newCDPSession(page);
    await devtools.send("Performance.enable", { timeDomain: "threadTicks" });
    const before = cpuMs();
    await page.goto(log.match(/^ +console +(\S+)/m)[1] + "#/" + view, { waitUntil: "commit" });
    const load = await page.evaluate(() => new Promise((resolve) => {
      const check = () => (document.querySelector("main .card") ? setTimeout(() => resolve(performance.now())) : requestAnimationFrame(check));
      requestAnimationFrame(check); // a timeout from a frame's callback runs after the frame is painted
    }));
    const brokerMs = cpuMs() - before;
    const pageMs = 1000 * (await devtools.send("Performance.getMetrics")).metrics.find((m) => m.name === "TaskDuration").value;
    await devtools.detach();
    if (view.endsWith("records")) await page.getByRole("button", { name: "Live tail" }).click();
    const added = (await cpuPercent()) - baseline;
    const problems = await page.locator(".notice.error, .notice.warning").allInnerTexts();
    console.log(`#/${view}`.padEnd(28), load.toFixed(0).padStart(7), pageMs.toFixed(0).padStart(11),
      String(brokerMs).padStart(13), added.toFixed(2).padStart(16), ...problems);
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/large-${view.replaceAll("/", "-")}.png` });
  }
} finally {
  await browser.close();
  broker.kill("SIGKILL");
  await exited;
}
