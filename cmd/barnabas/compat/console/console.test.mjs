// Tests the web console in a browser, against the binary that BARNABAS names. If SCREENSHOTS names a
// directory, it saves pictures of the views there. .ci/parts/59-console runs it.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { after, before, test } from "node:test";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";

import { launchBrowser } from "./browser.mjs";

const { Kafka, Partitioners, logLevel } = createRequire(import.meta.url)("kafkajs");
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

// produce fills in the dialog's fields by their labels, and submits it.
async function produce(page, fields) {
  if (!(await page.getByRole("dialog").count())) await button(page, "Produce record").click();
  for (const [label, text] of Object.entries(fields)) await page.getByLabel(label, { exact: true }).fill(text);
  await button(page.getByRole("dialog"), "Produce record").click();
}

// connect returns a producer or a consumer of KafkaJS, which is connected until the test ends.
async function connect(t, { address }, clientId, kind, config = {}) {
  const kafka = new Kafka({ clientId, brokers: address.split(","), logLevel: logLevel.NOTHING });
  const client = kafka[kind]({ createPartitioner: Partitioners.DefaultPartitioner, maxWaitTimeInMs: 200, ...config });
  await client.connect();
  t.after(() => client.disconnect());
  return client;
}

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
  await page.getByLabel("Or pick a local time").fill("2020-01-02T03:04:05");
  assert.match(await page.getByLabel("Position").inputValue(), /^2020-01-02 03:04:05.000/); // as Records shows a time
  await button(page, "Review").click();
  await page.getByRole("dialog").locator("tr", { hasText: "odd020" }).waitFor();
  await button(page, "Cancel").click();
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

test("a search says what it did not understand, and Back, a reload and a link keep it", async (t) => {
  const broker = await startBroker("--topic", "shop");
  await broker.run(["produce", "shop"], String.raw`{"ref":"Z\u00fcrich","items":[{"sku":"a"}]}` + '\n{"ref":"other"}\n');
  const page = await open(t, broker.url + "#/topics/shop/search");
  const search = async (path, text, result) => {
    await page.getByLabel("Field path").fill(path);
    await page.getByLabel("Text", { exact: true }).fill(text);
    await button(page, "Search").click();
    await shows(page, result);
  };
  await page.getByLabel("Search in").selectOption("JSON field");
  await search("items[0].sku", "a", "1 of 2 records matched");
  await search("$..sku", "a", "is not understood");
  assert.equal(await page.getByText("matched").count(), 0);
  await search("Ref", "a", 'none of 2 records has the field "Ref"');
  await screenshot(page, "search-no-field");
  await search("$.ref", "zürich ", "surrounding spaces");
  await button(page, "Partition 0, offset 0").click();
  await shows(page.locator(".record"), '"ref": "Zürich"');
  await link(page, "Open the whole record").click();
  await region(page, "Partition 0, offset 0").waitFor();
  for (const step of [() => page.goBack(), () => page.reload()]) {
    await step();
    await shows(page, "1 of 2 records matched");
    assert.equal(await page.getByLabel("Field path").inputValue(), "$.ref");
  }
  await screenshot(page, "search-restored");
  await page.goBack();
  await shows(page, 'the field "Ref"');
});

test("a record is read whole and downloaded, and the position survives a reload and a new topic", async (t) => {
  const broker = await startBroker("--topic", "files");
  const value = "x".repeat(100000) + "end";
  await broker.run(["produce", "files", "-H", `long=${"h".repeat(2000)}tail`], value + "\n");
  await broker.run(["produce", "files"], "small\n".repeat(60));
  const page = await open(t, broker.url + "#/topics/files/records");
  const isScrolled = () => history.state?.scrollY > 0 && scrollY > 0;
  await button(page, "Partition 0, offset 12").click();
  await page.waitForFunction(isScrolled);
  await link(page, "Open the whole record").click();
  await region(page, "Partition 0, offset 12").waitFor();
  await page.goBack();
  await page.waitForFunction(isScrolled);
  await button(page, "Older").click();
  await button(page, "Partition 0, offset 0").waitFor();
  await page.reload();
  await button(page, "Partition 0, offset 0").click();
  await link(page, "Open the whole record").click();
  await Promise.all([shows(page.locator(".whole"), "xend"), shows(page.locator(".whole"), "htail")]);
  const [file] = await Promise.all([page.waitForEvent("download"), button(page, "Download: value").click()]);
  assert.equal(readFileSync(await file.path(), "utf8"), value);
  await screenshot(page, "whole");
  await visit(page, "#/topics/files/records/0/99");
  await shows(page.getByRole("alert"), "no record at offset 99");

  await link(page, "Records").click();
  await button(page, "Live tail").click();
  await button(page, "Pause updates").click();
  await shows(page.locator(".badge"), "paused");
  await broker.run(["topic", "delete", "files", "--yes"]);
  await broker.run(["topic", "create", "files"]);
  await broker.run(["produce", "files"], "reborn\n");
  await button(page, "Pause updates").click();
  await Promise.all([shows(page, "reborn"), shows(page, "deleted and created again")]);
  assert.equal(await page.locator("tr.expandable").count(), 1);
  await screenshot(page, "recreated");
});

test("outcomes show behind an open transaction, to which a blocked group leads", async (t) => {
  const broker = await startBroker("--topic", "ledger");
  await broker.run(["produce", "ledger"], "plain\n");
  await broker.run(["consume", "ledger", "--group", "audit", "-n", "1"]);
  const page = await open(t, broker.url + "#/topics/ledger/records?live=true");
  const row = (text) => page.locator("td.value", { hasText: text }).waitFor();
  const transactions = {};
  for (const id of ["stuck", "doomed", "quick"]) {
    const producer = await connect(t, broker, id, "producer", { transactionalId: id, transactionTimeout: 600000 });
    transactions[id] = await producer.transaction();
    await transactions[id].send({ topic: "ledger", messages: [{ value: id }] });
    await row("pending " + id);
  }
  await Promise.all([transactions.quick.commit(), transactions.doomed.abort()]);
  await Promise.all([row("committed quick"), row("aborted doomed"), row("pending stuck")]);
  await screenshot(page, "outcomes");

  const other = await open(t, broker.url + "#/topics/ledger");
  await link(other, "stuck").waitFor();
  await screenshot(other, "held");
  await visit(other, "#/groups");
  await link(region(other, "All groups"), "stuck").waitFor();
  await screenshot(other, "groups");
  await link(other, "audit").click();
  await link(region(other, "Partitions").filter({ hasText: "Blocked by" }), "stuck").waitFor();
  await screenshot(other, "blocked");
  await link(other, "stuck").click();
  await link(other, "ledger-0 at 1").waitFor();
  await screenshot(other, "transaction");
  await transactions.stuck.commit();
  await row("committed stuck");
});

test("produce uses the schema, keeps spaces, and reports its result after the dialog has closed", async (t) => {
  const broker = await startBroker("--schema-registry=127.0.0.1:0", "--topic", "users");
  await register(broker, "users-value", [{ name: "name", type: "string" }]);
  const page = await open(t, broker.url + "#/topics/users");
  await link(page, "Records").click();
  await produce(page, { Value: "Ada", "Headers, one per line": "pad= a " });
  await shows(page.getByRole("dialog"), "does not match schema 1");
  await screenshot(page, "produce-schema");
  await produce(page, { Value: '{"name": "Ada"}' });
  await shows(page.locator("#toast"), "the value is encoded with schema 1");
  const { stdout } = await broker.run(["consume", "users", "-n", "1", "--schema-registry", broker.registry, "--output", "json"]);
  assert.match(stdout, /Ada/);
  assert.match(stdout, /" a "/);

  let hold;
  const held = new Promise((resolve) => (hold = resolve));
  await page.route("**/api/records", hold, { times: 1 });
  await produce(page, { Value: "late" });
  await button(page, "Close").click();
  await shows(page.locator("#toast"), "may still take effect");
  await (await held).continue();
  await shows(page.locator("#toast"), "does not match schema 1");
  await button(page, "Produce record").click();
  await page.goBack();
  await page.getByRole("dialog").waitFor({ state: "detached" });
});

test("clients sort and filter, stay text, and are reached from their topic and group", async (t) => {
  const broker = await startBroker("--topic", "loud,quiet");
  for (const [id, topic, value] of [["archiver", "quiet", "old"], [markup, "loud", "x".repeat(900000)]]) {
    await (await connect(t, broker, id, "producer")).send({ topic, messages: [{ value }] });
  }
  const consumer = await connect(t, broker, "waiter", "consumer", { groupId: "late" });
  await consumer.subscribe({ topic: "quiet" });
  await consumer.run({ autoCommit: false, eachMessage: async () => {} });
  const page = await open(t, broker.url + "#/groups/late");
  await shows(page, "no commit yet");
  await screenshot(page, "uncommitted");
  const rows = page.locator("main tbody tr");
  await link(page, "Clients of this group").click();
  await shows(page, "1 of 1.");
  await shows(rows, "waiter");
  await link(page, "Clients").click();
  await shows(rows.first(), markup);
  assert.equal(await page.locator("main img").count(), 0);
  await screenshot(page, "clients");
  await button(page, "Client").click();
  await page.getByLabel("Client ID, host or software").fill("ARCH");
  await shows(page, "1 of 1.");
  await page.reload();
  await shows(rows.first(), "archiver");
  await page.locator('th[aria-sort="ascending"]', { hasText: "Client" }).waitFor();
  await link(rows, "quiet").click();
  await link(page.getByRole("navigation", { name: "Topic" }), "Clients").click();
  await shows(rows, "archiver");
  assert.equal(await rows.getByText(markup).count(), 0);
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
    "clients", "topics/odd/clients", "topics/odd/records/0/1", "topics/odd/search", "topics/odd/consumers", "brokers/1", "schemas", "schemas/" + encodeURIComponent(markup), "acls"]) {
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
  assert.equal(await page.getByText(/needs the token|token is missing/).count(), 0);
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
  const writable = await open(t, secured.url.split("#")[0]);
  await shows(writable.getByRole("alert"), "token is missing");
  assert.equal(await button(writable, "Create topic").count(), 0);
  await page.goto(url.trim());
  await link(page, "visible").waitFor();
  await shows(page, "CLUSTER_AUTHORIZATION_FAILED");
  assert.equal(await page.getByText("hidden").count() + await button(page, "Create topic").count(), 0);
  await screenshot(page, "denied");
  await secured.run(["produce", "visible", "--command-config", admin], "secret\n");
  await visit(page, "#/topics/visible/records");
  await shows(page.getByRole("alert"), "TOPIC_AUTHORIZATION_FAILED");
  await page.goto(url.replace(/#.*/, "#/topics/hidden"));
  await shows(page.getByRole("alert"), /hidden: TOPIC_AUTHORIZATION_FAILED/);
  await visit(page, "#/clients");
  await shows(page.getByRole("alert"), "needs Describe on the cluster");
  await visit(page, "#/acls");
  await shows(page.getByRole("alert"), "CLUSTER_AUTHORIZATION_FAILED");
  await secured.run(["user", "create", "reader", "--command-config", admin]);
  await secured.run(["acl", "allow", "reader", "consume", "visible", "--group", "g", "--command-config", admin]);
  const readers = await background(["console", "--writes", "--listen", "127.0.0.1:0", "--command-config", "reader.client.properties"], /^.+\n.+\n/);
  const reader = await open(t, withToken(readers.match(/^http.*/m)[0], readers));
  await link(reader, "visible").click();
  await produce(reader, { Value: "denied" });
  await shows(reader.getByRole("dialog"), "lacks Write on topic visible");
  const admins = await open(t, secured.url);
  await link(admins, "hidden").waitFor();
  await link(admins, "ACLs").click();
  await admins.locator("tr", { hasText: "User:viewerallowwritetopicvisible" }).waitFor();
  await screenshot(admins, "acls");
  await link(admins, "Schemas").click();
  await shows(admins, "The console sees no subjects.");
});
