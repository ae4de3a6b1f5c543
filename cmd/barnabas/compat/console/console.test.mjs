// Tests the web console in a browser, against the binary that BARNABAS names. If SCREENSHOTS names a
// directory, it saves pictures of the views there. .ci/parts/59-console runs it.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";

import { launchBrowser } from "./browser.mjs";

const home = mkdtempSync(tmpdir() + "/console-");
const faultsToken = randomUUID();
const options = { cwd: home, env: { ...process.env, XDG_CACHE_HOME: home, TMPDIR: home, BARNABAS_FAULTS_TOKEN: faultsToken } };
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

// withToken adds the token from the file that the log names, as the URL on a terminal has it.
function withToken(url, log) {
  const file = log.match(/token file +(.+)/)?.[1];
  return file ? `${url}#token=${readFileSync(file, "utf8").trim()}` : url;
}
const consoleURL = (log) => withToken(log.match(/^ +console +(\S+)/m)[1], log);

async function startBroker(...flags) {
  const log = await background(["start", "--dev", "--listen", "127.0.0.1:0", "--console=127.0.0.1:0", ...flags], /^ready in/m);
  const address = log.match(/^ +listeners +(.*)/m)[1].replaceAll(" ", "");
  const run = (args, input = "") => {
    const done = promisify(execFile)(process.env.BARNABAS, [...args, "-b", address], options);
    done.child.stdin.end(input);
    return done;
  };
  return { address, run, log, url: consoleURL(log), registry: log.match(/^ +registry +(\S+)/m)?.[1] };
}

// register returns the header of a record with this Avro schema.
async function register({ registry }, subject, fields) {
  const response = await fetch(`${registry}/subjects/${encodeURIComponent(subject)}/versions`, {
    method: "POST", headers: { "Content-Type": "application/json" },
    body: JSON.stringify({ schema: JSON.stringify({ type: "record", name: "User", doc: markup, fields }) }),
  });
  assert.equal(response.status, 200);
  return Buffer.from([0, 0, 0, 0, (await response.json()).id]);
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
    launchBrowser(), startBroker("--brokers", "3", "--faults", "--schema-registry=127.0.0.1:0", "--topic", "orders:6,payments:3,odd:1"),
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

test("a search finds text and fields, pauses after many matches, and can be canceled", async (t) => {
  const page = await open(t, cluster.url.replace(/#.*/, "#/topics/odd/search"));
  const search = async (text, status) => {
    await page.getByLabel("Text", { exact: true }).fill(text);
    await button(page, "Search").click();
    await shows(region(page, "Matches"), status);
  };
  await search("<IMG src", "Finished: 6 of 6 records"); // in every header
  await page.getByLabel("Search in").selectOption("Value");
  await search("onerror", "1 of 6 records");
  await shows(page.locator("td.value"), markup);
  assert.equal(await page.locator("main img").count(), 0);
  await page.getByLabel("Search in").selectOption("JSON field");
  await page.getByLabel("Field path").fill("tags");
  await search("<b>", "1 of 6 records");
  await shows(page.locator("td.value"), "12345678901234567890");
  await screenshot(page, "search");

  await cluster.run(["produce", "payments", "-p", "1"], "paid\n".repeat(120));
  await visit(page, "#/topics/payments/search");
  await shows(page.getByRole("heading", { level: 1 }), "payments");
  await search("paid", "Stopped at 41%: 50 of 50 records");
  await page.route("**/api/search?*", () => {}, { times: 1 }); // never responds
  await button(page, "Continue").click();
  await shows(page, "Searching at 41%");
  await Promise.all([page.waitForEvent("requestfailed"), button(page, "Cancel").click()]);
  await button(page, "Continue").click();
  await shows(page, "Stopped at 83%: 100 of 100 records");
});

test("schemas have versions, and decode records", async (t) => {
  const fields = [{ name: "name", type: "string" }];
  const header = await register(cluster, markup, fields);
  await register(cluster, markup, [...fields, { name: "age", type: "int", default: 0 }]);
  await cluster.run(["produce", "payments", "-p", "0", "--raw"], Buffer.concat([header, Buffer.from("\x06<b>\n")]));
  const url = await background(["console", "--listen", "127.0.0.1:0", "-b", cluster.address, "--schema-registry", cluster.registry], /^http.*\n/);
  for (const base of [cluster.url.split("#")[0], url.trim()]) {
    const page = await open(t, base + "#/schemas");
    await link(page, markup).click();
    await shows(region(page, "Schema"), '"age"');
    await screenshot(page, "schema");
    await link(page, "Version 1").click();
    await page.locator('[aria-label="Version 1"][aria-current]').waitFor();
    assert.doesNotMatch(await region(page, "Schema").innerText(), /"age"/);
    assert.equal(await page.locator("main img").count(), 0);
    await visit(page, "#/topics/payments/records");
    await button(page, "Partition 0, offset 0").click();
    await shows(page.locator(".record"), '"name": "<b>"');
    await shows(page.locator(".record"), "Avro, schema ID 1");
    await screenshot(page, "decoded");
  }
});

test("offsets and configs change only after a review", async (t) => {
  const page = await open(t, cluster.url.replace(/#.*/, "#/topics/odd/consumers"));
  const row = page.locator("main tbody tr");
  await row.filter({ hasText: /Empty04/ }).waitFor();
  await link(page, markup + " /?#%+").click();
  await row.waitFor();
  await button(page, "Reset offsets").click();
  await page.getByLabel("Position").fill("-1");
  await button(page, "Review").click();
  await page.getByRole("dialog").locator("tr", { hasText: "odd025" }).waitFor();
  await screenshot(page, "review");
  await button(page, "Confirm").click();
  await row.filter({ hasText: "odd0–561" }).waitFor();

  await visit(page, "#/topics/odd/configs");
  for (const [value, choice] of [["1h", "Cancel"], ["2h", "Confirm"]]) {
    await button(page, "Edit retention.ms").click();
    await page.getByRole("dialog").getByLabel("retention.ms").fill(value);
    await button(page, "Review").click();
    await page.getByRole("dialog").locator("td", { hasText: "604800000" }).waitFor();
    await button(page, choice).click();
  }
  await row.filter({ hasText: "retention.ms7200000topic" }).waitFor();
  await screenshot(page, "configs");
  await link(page, "Cluster").click();
  await link(page, "Configs of broker 2").click();
  await row.filter({ hasText: "node.id2broker startup" }).waitFor();
  await page.getByLabel("Filter configs").fill("password");
  await row.filter({ hasText: /^ssl.key.passwordhidden/ }).waitFor();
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
  for (const view of ["", "topics", "topics/orders", "topics/odd/records", "topics/odd/configs", "groups", group, "transactions", "events",
    "topics/odd/search", "topics/odd/consumers", "brokers/1", "schemas", "schemas/" + encodeURIComponent(markup), "acls"]) {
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

test("the demo shows a lost quorum as an outage, repairs a flipped bit, and cleans up", async (t) => {
  const dataDirs = () => readdirSync(home).filter((name) => name.startsWith("barnabas-dev-")).length;
  const before = dataDirs();
  const log = await background(["demo", "--listen", "127.0.0.1:0"], /^ready in/m);
  const demo = children.at(-1);
  const page = await open(t, consoleURL(log));
  const stat = (name, value) => page.locator(".stats > div", { hasText: new RegExp(`^${name}${value}$`) }).waitFor();
  await stat("Read back intact", "(?!2,0)\\d+,\\d+");
  for (let status; status !== 200;) { // a flip needs the first checkpoint
    const [response] = await Promise.all([page.waitForResponse("**/api/faults"), button(page, "Flip a bit on broker 2").click()]);
    assert.match(String((status = response.status())), /200|409/);
  }
  await shows(page.locator(".events"), "broker=2: flipped a bit in orders-");
  await button(page, "Kill broker 2").click();
  await button(page, "Kill broker 3").click();
  await shows(page.locator(".outage"), "The controller quorum is lost: 2 of 3 voters unresponsive");
  await shows(page.locator(".outage"), /stale. It was last current at [\d:]+, \d+ s ago/);
  await Promise.all([stat("Offline", "[1-9]\\d?"), stat("Controller", "none"), shows(region(page, "Broker 3"), "Leads 0 · in sync 0 of 13")]);
  await screenshot(page, "outage");
  await button(page, "Restart broker 2").click();
  await button(page, "Restart broker 3").click();
  await shows(page, "Healthy");
  await stat("Lost", "0");
  await link(page, "Events").click();
  await shows(page.locator(".events"), "Broker 2 repaired orders-");
  demo.kill("SIGINT");
  assert.deepEqual(await once(demo, "exit"), [0, null]);
  assert.equal(dataDirs(), before);
});

test("every fault of a single broker can be healed, and needs the token; its corruption shows", async (t) => {
  const { url, run, log } = await startBroker("--faults", "--topic", "kept");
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

  for (const value of ["first", "x".repeat(10000)]) await run(["produce", "kept"], value + "\n");
  const inject = async (fault) => assert.ok((await fetch(log.match(/http:\S+\/faults/)[0],
    { method: "POST", body: JSON.stringify({ fault }), headers: { Authorization: "Bearer " + faultsToken } })).ok);
  await inject("broker=1 stop"); // a clean stop writes the segment
  const segment = log.match(/^ +data +(.*)/m)[1] + "/kept-0/00000000000000000000.log";
  writeFileSync(segment, readFileSync(segment, "latin1").replace("first", "First"), "latin1");
  await inject("broker=1 heal");
  await shows(page.locator(".problems.error"), "Broker 1: offsets 0 to 0 of kept-0 are corrupt");
  await shows(page.locator(".events"), "Broker 1 found corruption in kept-0");
  await screenshot(page, "corrupt");
});

test("a console with credentials needs its token, and ACLs apply to it", async (t) => {
  const admin = "barnabas.client.properties";
  const secured = await startBroker("--tls", "--acls", "--topic", "visible,hidden", "--console-config", admin,
    "--schema-registry=127.0.0.1:0", "--schema-registry-config", admin);
  await secured.run(["user", "create", "viewer", "--command-config", admin]);
  await secured.run(["acl", "allow", "viewer", "produce", "visible", "--command-config", admin]);
  const output = await background(["console", "--listen", "127.0.0.1:0", "--command-config", "viewer.client.properties"], /^.+\n.+\n/);
  const url = withToken(output.match(/^http.*/m)[0], output);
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
  await visit(page, "#/acls");
  await shows(page.getByRole("alert"), "CLUSTER_AUTHORIZATION_FAILED");
  const admins = await open(t, secured.url);
  await link(admins, "hidden").waitFor();
  await link(admins, "ACLs").click();
  await admins.locator("tr", { hasText: "User:viewerallowwritetopicvisible" }).waitFor();
  await screenshot(admins, "acls");
  await link(admins, "Schemas").click();
  await shows(admins, "The console sees no subjects.");
});
