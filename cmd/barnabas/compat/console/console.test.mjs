// Tests the web console in a browser, against the binary that BARNABAS names. If SCREENSHOTS names a
// directory, it saves pictures of the views there. .ci/parts/59-console runs it.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";

import { launchBrowser } from "./browser.mjs";

const home = mkdtempSync(tmpdir() + "/console-");
const options = { cwd: home, env: { ...process.env, XDG_CACHE_HOME: home, TMPDIR: home } };
const markup = "</script><img src=x onerror=document.body.remove()>";
const children = [];
let browser, cluster;

// background starts a command and returns its output once that matches the pattern.
function background(args, pattern) {
  const child = spawn(process.env.BARNABAS, args, options);
  children.push(child);
  return new Promise((resolve, reject) => {
    let output = "";
    for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk) => pattern.test((output += chunk)) && resolve(output));
    child.on("exit", (code) => reject(new Error(`${args.join(" ")}: exit code ${code}: ${output}`)));
  });
}

async function startBroker(...flags) {
  const log = await background(["start", "--dev", "--listen", "127.0.0.1:0", "--console=127.0.0.1:0", ...flags], /^ready in/m);
  const address = log.match(/^ +listeners +(.*)/m)[1].replaceAll(" ", "");
  const run = (args, input = "") => {
    const done = promisify(execFile)(process.env.BARNABAS, [...args, "-b", address], options);
    done.child.stdin.end(input);
    return done;
  };
  return { address, run, url: log.match(/^ +console +(\S+)/m)[1] };
}

// open returns a page whose test fails on a script error, a CSP violation or a request elsewhere.
async function open(t, url, settings = {}) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...settings });
  const page = await context.newPage();
  const problems = [];
  page.on("pageerror", (error) => problems.push(error.stack));
  page.on("console", (m) => m.type() === "error" && !m.text().startsWith("Failed to load resource") && problems.push(m.text()));
  page.on("request", (r) => r.url().startsWith(new URL(url).origin + "/") || problems.push("request to " + r.url()));
  t.after(async () => {
    await context.close();
    assert.deepEqual(problems, []);
  });
  page.setDefaultTimeout(60000);
  await page.goto(url);
  return page;
}

const shows = (scope, text) => scope.getByText(text).first().waitFor();
const region = (page, name) => page.getByRole("region", { name, exact: true });
const button = (page, name) => page.getByRole("button", { name, exact: true });
const link = (page, name) => page.getByRole("link", { name, exact: true }).first();
const visit = (page, fragment) => page.goto(new URL(fragment, page.url()).href);

async function screenshot(page, name) {
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}.png` });
}

// tabTo presses Tab until the element has the focus.
async function tabTo(page, locator) {
  const element = await locator.elementHandle();
  for (let i = 0; i < 60; i++) {
    if (await element.evaluate((e) => e === document.activeElement)) return;
    await page.keyboard.press("Tab");
  }
  assert.fail(`Tab does not reach ${locator}`);
}

before(async () => {
  [browser, cluster] = await Promise.all([
    launchBrowser(), startBroker("--brokers", "3", "--faults", "--topic", "orders:6,payments:3,odd:1"),
  ]);
  await Promise.all([
    cluster.run(["produce", "orders", "-p", "0"], "first\n"),
    cluster.run(["produce", "odd", "-K", "|", "-Z", "NULL", "-H", `${markup}x`, "--raw"], Buffer.concat([
      Buffer.from(`${markup}|${markup}\njson|{"id":12345678901234567890,"tags":["<b>"]}\ngone|NULL\n`),
      Buffer.from(`large|${"x".repeat(100000)}\nreversed\u202e|text\nbinary|`), Buffer.from([0, 255, 10]),
    ])),
  ]);
  await cluster.run(["consume", "odd", "--group", markup + " /?#%+", "-n", "2"]);
});

after(async () => {
  await browser?.close();
  await Promise.all(children.filter((c) => c.exitCode === null).map((c) => c.kill("SIGKILL") && once(c, "exit")));
  rmSync(home, { recursive: true });
});

test("names and records are text, and large or binary values are truncated", async (t) => {
  const page = await open(t, cluster.url);
  await link(page, "Groups").click();
  await link(page, markup + " /?#%+").click();
  await shows(page.getByRole("heading", { level: 1 }), markup + " /?#%+");
  assert.match(await region(page, "Partitions").locator("tbody tr").innerText(), /odd\s+0\s+–\s+2\s+6\s+4\s+[\d.]+ s/);
  await link(page, "odd").click();
  await link(page, "Records").click();
  for (let offset = 0; offset < 6; offset++) await button(page, `Partition 0, offset ${offset}`).click();
  for (const text of [markup, '"id": 12345678901234567890', "null: a tombstone", "00 ff", "reversed\\u202e",
    "Truncated to the first 16.0 KiB of 97.7 KiB"]) await shows(page.locator(".record"), text);
  await shows(page.locator(".headers dt"), "</script><img src");
  assert.equal(await page.locator("main img, main b, main script").count(), 0);
  await screenshot(page, "hostile");
  await visit(page, "#/topics/missing");
  await shows(page.getByRole("alert"), 'Topic "missing" does not exist');
});

test("a tiered topic shows its sizes, and as text why its uploads stall", async (t) => {
  const store = home + "/<img src=x>";
  const broker = await startBroker(...["remote.log.storage.system.enable=true", "remote.log.storage.url=" + pathToFileURL(store),
    "remote.log.manager.task.interval.ms=50"].flatMap((config) => ["--set", config]));
  await broker.run(["topic", "create", "archive", "-c", "remote.storage.enable=true", "-c", "local.retention.ms=1"]);
  await broker.run(["produce", "archive"], "first\n");
  const page = await open(t, broker.url + "#/topics/archive");
  const row = region(page, "Tiered storage").locator("tbody tr");
  await row.filter({ hasText: /^0110 B\d+ B0 Bok$/ }).waitFor();
  await shows(page.locator(".stats"), "Upload lag");
  rmSync(store, { recursive: true });
  writeFileSync(store, "");
  await broker.run(["produce", "archive"], "second\n");
  await row.filter({ hasText: /stalled.*<img src=x>/ }).waitFor();
  assert.equal(await page.locator("main img").count(), 0);
  await screenshot(page, "tiered");
});

test("the keyboard creates a topic, produces, tails and seeks", async (t) => {
  const page = await open(t, cluster.url);
  const press = async (locator) => {
    await tabTo(page, locator);
    await page.keyboard.press("Enter");
  };
  await press(button(page, "Create topic"));
  await page.keyboard.type("a/b\n");
  await shows(page.getByRole("alert"), "INVALID_TOPIC_EXCEPTION");
  await page.keyboard.press("Control+a");
  await page.keyboard.type("typed\n");
  await press(link(page, "Records"));
  await shows(page, "There are no records.");
  await press(button(page, "Live tail"));
  await shows(page, "Waiting for records.");
  await cluster.run(["produce", "typed"], "from the terminal\n");
  await shows(page, "from the terminal");
  assert.equal(await page.evaluate(() => document.activeElement.textContent), "Live tail", "an update moved the focus");
  await press(button(page, "Produce record"));
  await page.keyboard.type("key");
  await tabTo(page, page.getByLabel("Value", { exact: true }));
  await page.keyboard.type("from the page");
  await screenshot(page, "produce");
  await press(button(page.getByRole("dialog"), "Produce record"));
  await shows(page.locator("td.value"), "from the page");
  assert.equal(await page.locator("tr.expandable").count(), 2);
  await tabTo(page, page.getByLabel("Start at"));
  await page.keyboard.type("Of");
  await page.keyboard.press("Tab");
  await page.keyboard.type("1\n");
  await page.getByText("from the terminal").waitFor({ state: "detached" });
  await press(button(page, "Partition 0, offset 1"));
  await shows(page.locator(".record"), "from the page");
  await press(link(page, "Topics"));
  await link(page, "orders").waitFor();
  await page.keyboard.type("/typ");
  assert.deepEqual(await page.locator("tbody a").allInnerTexts(), ["typed"]);
});

test("both color schemes apply, and every view fits a narrow screen", async (t) => {
  const page = await open(t, cluster.url, { viewport: { width: 360, height: 740 } });
  const isDark = () => page.evaluate(() => {
    const { color, backgroundColor } = getComputedStyle(document.body);
    return Number(backgroundColor.match(/\d+/)) < Number(color.match(/\d+/));
  });
  assert.equal(await isDark(), false);
  await page.emulateMedia({ colorScheme: "dark" });
  assert.equal(await isDark(), true);
  const group = "groups/" + encodeURIComponent(markup + " /?#%+");
  for (const view of ["", "topics", "topics/orders", "topics/odd/records", "topics/odd/configs", "groups", group, "transactions", "events"]) {
    await visit(page, "#/" + view);
    await page.locator("main .card").first().waitFor();
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 360, `width of #/${view}`);
    await screenshot(page, "narrow-" + view.replace(/\W/g, "-").slice(0, 20));
  }
  await button(page, "Theme: auto").click();
  assert.equal(await isDark(), false);
});

test("killing the leader shrinks the ISR and elects another, and the follower catches up", async (t) => {
  const page = await open(t, cluster.url);
  await shows(page, "Healthy");
  const topic = await open(t, cluster.url.replace(/#.*/, "#/topics/orders"));
  const partition = topic.locator('tr[data-key="0"]');
  await partition.filter({ hasText: /(lag 0.*){3}/ }).waitFor();
  const cell = page.locator('[title^="orders-0:"]');
  const leader = await cell.textContent();
  await button(page, `Kill broker ${leader}`).click();
  await shows(region(page, `Broker ${leader}`), "fenced");
  await cell.and(page.locator('.under[title$="2 of 3 replicas in sync"]')).waitFor();
  assert.notEqual(await cell.textContent(), leader);
  await shows(page, "orders: 6 of 6 under-replicated");
  await screenshot(page, "failover");

  await cluster.run(["produce", "orders", "-p", "0"], "second\nthird\n");
  await shows(partition, "down, lag ≤ 2");
  await screenshot(topic, "replicas");
  await button(page, `Restart broker ${leader}`).click();
  await shows(page, "Healthy");
  await partition.filter({ hasText: /(lag 0.*){3}/ }).waitFor();

  await link(page, "Events").click();
  await shows(page.locator(".events"), "caught up");
  const story = (await page.locator(".events li").allTextContents()).reverse().join("\n");
  assert.match(story, new RegExp([`broker=${leader} kill`, `Broker ${leader} was fenced`, `Broker ${leader} left the ISR`,
    `replaced broker ${leader} as leader`, `broker=${leader} restart`, `Broker ${leader} caught up and joined the ISR`].join(".*"), "s"));
  await screenshot(page, "events");
});

test("every fault of a single broker can be healed, and needs the token", async (t) => {
  const { url } = await startBroker("--faults");
  const [origin, token] = url.split("#token=");
  const page = await open(t, origin);
  await button(page, "Kill broker 1").click();
  await page.getByLabel("Token").fill(token);
  await button(page, "Use token").click();
  for (const [label, state] of [["Fill disk", "disk full"], ["Pause", "paused"], ["Isolate", "isolated"], ["Kill", "down"]]) {
    const badge = region(page, "Broker 1").locator(".badge", { hasText: state });
    await button(page, `${label} broker 1`).click();
    await badge.waitFor();
    if (label === "Kill") await shows(page.getByRole("alert"), /Cannot reach the cluster at .*: connection refused/);
    await button(page, "Heal broker 1").click();
    await badge.waitFor({ state: "detached" });
  }
  await shows(page, "Healthy");
});

test("a console with credentials needs its token, and ACLs apply to it", async (t) => {
  const admin = "barnabas.client.properties";
  const secured = await startBroker("--tls", "--acls", "--topic", "visible,hidden", "--console-config", admin);
  await secured.run(["user", "create", "viewer", "--command-config", admin]);
  await secured.run(["acl", "allow", "viewer", "produce", "visible", "--command-config", admin]);
  const url = await background(["console", "--listen", "127.0.0.1:0", "--command-config", "viewer.client.properties"], /^http.*\n/);
  const page = await open(t, url.split("#")[0]);
  await shows(page.getByRole("alert"), "token is missing");
  await page.goto(url.trim());
  await link(page, "visible").waitFor();
  await shows(page, "CLUSTER_AUTHORIZATION_FAILED");
  assert.equal(await page.getByText("hidden").count() + await button(page, "Create topic").count(), 0);
  await screenshot(page, "denied");
  await secured.run(["produce", "visible", "--command-config", admin], "secret\n");
  await visit(page, "#/topics/visible/records");
  await shows(page.getByRole("alert"), "TOPIC_AUTHORIZATION_FAILED");
  await page.goto(url.replace(/#.*\n/, "#/topics/hidden"));
  await shows(page.getByRole("alert"), /hidden: TOPIC_AUTHORIZATION_FAILED/);
  await link(await open(t, secured.url), "hidden").waitFor();
});
