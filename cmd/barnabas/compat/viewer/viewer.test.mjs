// Tests the simulation viewer in a browser: as the binary that BARNABAS names serves it, and as the
// static files in the directory PLAYGROUND. If SCREENSHOTS names a directory, it saves two pictures of
// each caption there. .ci/parts/59-viewer runs it in the repository's root.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, statSync, watch } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { basename, extname } from "node:path";
import { after, test } from "node:test";

import { launchBrowser } from "../console/browser.mjs";
import { lessons, load, settle, startViewer } from "./page.mjs";

const { BARNABAS = "", FIREFOX, PLAYGROUND, SCREENSHOTS } = process.env;
const sizes = { narrow: { width: 390, height: 844 }, laptop: { width: 1366, height: 740 } };
const markup = "</script><img src=x onerror=document.body.remove()>";
const smallPlan = `barnabas plan 1\nseed 1\nvirtual 1s\ndisk ordered\ntopic orders
client 1 fetch-version 13\n producer 0 topic orders acks 1 version 9\n  send 1 200ms 3x10\n`;

/** @type {Record<string, string>} */
const mediaTypes = { ".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml" };
const site = createServer((request, response) => {
  const name = basename(request.url ?? "");
  readFile(`${PLAYGROUND}/${name}`).then(
    (file) => response.setHeader("Content-Type", mediaTypes[extname(name)] ?? "application/octet-stream").end(file),
    () => response.writeHead(404).end());
}).listen(0, "127.0.0.1");
await once(site, "listening");
const { port } = /** @type {import("node:net").AddressInfo} */ (site.address());

const server = await startViewer('"$BARNABAS" sim view');
const downloadsPath = await mkdtemp(`${tmpdir()}/downloads-`);
const browser = await launchBrowser({ downloadsPath });
/** @type {import("./page.mjs").Page} */
const page = await browser.newPage({ viewport: sizes.laptop });
page.setDefaultTimeout(180_000);
/** @type {string[]} */
const errors = [];
page.on("pageerror", (error) => errors.push(error.message));
page.on("console", (message) => message.type() === "error" && errors.push(message.text()));

after(async () => {
  await browser.close();
  server.stop();
  site.close();
  await rm(downloadsPath, { recursive: true, force: true });
});

/** @param {string} selector */
const text = (selector) => page.locator(selector).first().innerText();
const now = async () => Number(await page.locator(".now").getAttribute("data-at"));
/** @param {string} key */
const press = (key) => page.keyboard.press(key).then(() => settle(page));
/** @param {string} name */
const click = (name) => page.getByRole("button", { name, exact: true }).first().click().then(() => settle(page));
const reload = () => page.reload().then(() => settle(page));

/**
 * Returns the path of the next download. Playwright reports none for Firefox, which creates an empty
 * file and then replaces it with the complete one.
 * @returns {Promise<string>}
 */
function nextDownload() {
  if (!FIREFOX) return page.waitForEvent("download").then((file) => file.path());
  return new Promise((resolve, reject) => {
    const watcher = watch(downloadsPath, { signal: AbortSignal.timeout(180_000) }, (_, name) => {
      const path = `${downloadsPath}/${name}`;
      if (!path.endsWith(".plan") || !existsSync(path) || statSync(path).size === 0) return;
      resolve(path);
      watcher.close();
    }).on("close", () => reject(new Error("nothing was downloaded")));
  });
}

/**
 * Clicks a button, and returns the path of the file that it saves.
 * @param {string} name
 */
async function download(name) {
  const [path] = await Promise.all([nextDownload(), click(name)]);
  return path;
}

/**
 * Replaces the editor's text at once. In Firefox, fill would type it key by key.
 * @param {string} plan
 */
function pastePlan(plan) {
  return page.locator("textarea").evaluate((/** @type {HTMLTextAreaElement} */ area, value) => {
    area.value = value;
    area.dispatchEvent(new Event("input"));
  }, plan);
}

/**
 * @param {string} old
 * @param {string} replacement
 */
async function editPlan(old, replacement) {
  await click("Edit plan");
  await pastePlan((await page.locator("textarea").inputValue()).replace(old, replacement));
  await click("Run");
}

/** @param {string[]} args of "barnabas sim" */
function simulate(...args) {
  const { stdout, stderr } = spawnSync(BARNABAS, ["sim", ...args, "--output", "json"], { encoding: "utf8" });
  return { digest: JSON.parse(stdout.split("\n")[0]).digest, stderr };
}

/** @param {string} name of the screenshots */
async function checkLayout(name) {
  for (const [sizeName, size] of Object.entries(sizes)) {
    await page.setViewportSize(size);
    await page.evaluate(() => new Promise(requestAnimationFrame));
    await settle(page);
    const tooWide = await page.locator("html, main, .stage, aside").evaluateAll((all) => all.some((e) => e.scrollWidth > e.clientWidth));
    if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/${name}-${sizeName}.png` });
    assert(!tooWide, `${name} is wider than a ${sizeName} window`);
  }
}

for (const [form, url] of Object.entries({ server: server.url, playground: `http://127.0.0.1:${port}/course/index.html#` })) {
  test(`${form}: every lesson runs to its last caption, with the native digest`, async () => {
    await load(page, url);
    let count = 0;
    for await (const name of lessons(page)) {
      count++;
      assert.equal(await text(".digest"), simulate("replay", `sim/viewer/lessons/${name}.plan`).digest, name);
      const captions = Number((await text(".caption small")).split(" of ")[1]);
      for (let i = 1; i <= captions; i++) {
        assert.equal(await text(".caption small"), `${i} of ${captions}`);
        if (form === "server") await checkLayout(`${name}-${i}`);
        await press("n");
      }
      assert.equal(await page.locator(".runs > div").count(), name.startsWith("kafka-") ? 2 : 1);
    }
    assert.equal(count, 12);
  });

  test(`${form}: steps, jumps, playback and the slider move through time`, async () => {
    await load(page, `${url}&lesson=acks`);
    const [start, logs] = [await now(), await text(".runs")];
    await press("ArrowRight");
    assert(await now() > start);
    await press("ArrowLeft");
    assert.deepEqual([await now(), await text(".runs")], [start, logs]);
    await press("e");
    assert.match(await text(".runs"), /stale leader/);
    await press("Shift+F");
    assert.equal(await page.locator(".cut").count(), 3);
    await press(" ");
    await page.getByText("3 of 6").waitFor();
    await page.getByRole("button", { name: "Play" }).waitFor();
    assert.match(await text(".life"), /sent.*appended.*synced.*acknowledged.*lost/s);
    await click("offset 0, epoch 0");
    assert.match(await text(".life"), /copied.*committed.*read/s);
    await page.getByRole("slider").fill("0");
    await settle(page);
    assert.match(await text(".runs"), /does not exist at this moment/);
  });

  test(`${form}: a branch downloads with its digest, and its link opens it again`, async () => {
    await load(page, `${url}&lesson=replication`);
    const original = await text(".digest");
    await click("Cut power");
    assert.match(await text(".runs"), /disk only/);
    await click("Crash");
    assert.match(await text(".added.warning"), /Not applied: broker \d is already down/);
    const [digest, at] = [await text(".digest"), await now()];
    assert.notEqual(digest, original);
    assert.equal(simulate("replay", await download("Download plan")).digest, digest);
    await load(page, page.url());
    assert.deepEqual([await text(".digest"), await now(), await text(".verdict")], [digest, at, "Guarantees held"]);
    await click("Back to the original");
    assert.equal(await text(".digest"), original);
  });

  test(`${form}: an edited lesson has its own totals and no captions, and an impossible one is an error`, async () => {
    await load(page, `${url}&lesson=acks`);
    assert.match(await text(".totals"), /of 14 acknowledged\s[1-9]\d* lost\slongest wait/);
    await editPlan("acks 1 version", "acks all version");
    assert.match(await text(".totals"), /\s0 lost/);
    assert.match(await text("h1"), /^Edited/);
    assert.equal(await page.locator(".caption").count(), 0);
    await checkLayout("edited");
    await editPlan("replication.factor 3", "replication.factor 5");
    assert.match(await text("#editor-error"), /exceeds the number of brokers, 3/);
  });

  test(`${form}: a crashed consumer loses its position, and its group keeps the committed offset`, async () => {
    await load(page, `${url}&lesson=redelivery`);
    await press("n");
    assert.match(await text(".reader"), /client 2.*position 5 · committed offset 2 · lag 3/s);
    assert.equal(await page.locator(".progress .warning").count(), 3);
    await click("Crash client");
    await load(page, page.url());
    assert.match(await text(".reader"), /no owner\s+group billing · committed offset 2 · lag 3/);
    assert.equal(await page.locator(".box.client.down").count(), 1);
    assert.equal(await text(".verdict"), "Guarantees held");
    await checkLayout("crashed-client");
  });

  test(`${form}: an incomplete run opens, and its disk operations can be searched`, async () => {
    const plan = await readFile("sim/testdata/cases/unreadable-journal.plan", "utf8");
    await load(page, `${url}&${new URLSearchParams({ plan })}`);
    assert.equal(await text(".verdict"), "Incomplete");
    assert.match(await text(".totals"), /losses unknown/);
    await page.getByRole("searchbox").fill("journal");
    await settle(page);
    assert.match(await text(".events"), /disk 1: write.* data\/journal-/);
    await checkLayout("incomplete");
  });

  test(`${form}: a linked plan stays text, and has limits`, async () => {
    const plan = `# Lesson: ${markup}\n# When: appends\n#   ${markup}\n${smallPlan}`;
    await load(page, `${url}&${new URLSearchParams({ plan, at: "0.9s", show: markup })}`);
    assert.equal(await now(), 9e8);
    for (const selector of ["h1", ".caption", ".runs"]) assert((await text(selector)).includes(markup), selector);
    assert.equal(await page.locator("img").count(), 1);

    await load(page, `${url}&${new URLSearchParams({ plan: smallPlan.replace("virtual 1s", "virtual 1h") })}`);
    assert.match(await text(".toast"), /too large for a link/);
  });

  test(`${form}: edits survive Escape and a reload, an error selects its line, and a large plan runs`, async () => {
    await load(page, `${url}&${new URLSearchParams({ plan: smallPlan })}`);
    const editor = page.locator("textarea");
    const broken = smallPlan.replace("disk ordered", "disk sorted");
    await click("Edit plan");
    await pastePlan(broken);
    await press("Escape");
    await reload();
    await click("Edit plan");
    assert.equal(await editor.inputValue(), broken);
    await click("Run");
    const selected = await editor.evaluate((/** @type {HTMLTextAreaElement} */ e) => e.value.slice(e.selectionStart, e.selectionEnd));
    assert.deepEqual([selected, (await text("#editor-lines")).split("\n").length], ["disk sorted", broken.split("\n").length]);
    if (SCREENSHOTS) await page.screenshot({ path: `${SCREENSHOTS}/editor.png` });
    assert.equal(await readFile(await download("Save to a file"), "utf8"), broken);
    await click("Discard edits");
    assert.equal(await editor.inputValue(), smallPlan);

    await pastePlan(`# Lesson: Large\n${smallPlan}#${"x".repeat(70_000)}\n`);
    await click("Run");
    await reload();
    assert.equal(await text("h1"), "Large");
  });

  test(`${form}: the clock selects the same state in a terminal`, async () => {
    await load(page, `${url}&lesson=failover`);
    await press("n");
    await press("n");
    const args = ["sim", "replay", "sim/viewer/lessons/failover.plan", "--output", "json", "--at", await text(".now")];
    const state = JSON.parse(spawnSync(BARNABAS, args, { encoding: "utf8" }).stdout.split("\n")[0]);
    assert.equal(state.at_ns, await now());
    assert.match(await text(".runs"), new RegExp(`leader: broker ${state.partitions[0].leader} `));
  });

  test(`${form}: the followed record and later faults survive captions, Space, faults and a reload`, async () => {
    await load(page, `${url}&lesson=replication`);
    await click("offset 0, epoch 0");
    await press(" ");
    await page.getByText("2 of 7").waitFor();
    await page.getByRole("button", { name: "Play" }).waitFor();
    await press("n");
    await click("Slow disk");
    await press("Shift+N");
    await click("Crash");
    await reload();
    assert.deepEqual([await text(".life h2"), await page.locator(".added").count()], ["Life of offset 0", 2]);
  });

  test(`${form}: the default node of a fault follows the leader, whatever the duration`, async () => {
    await load(page, `${url}&lesson=failover`);
    const node = page.getByLabel("Node", { exact: true });
    const first = await node.inputValue();
    await page.getByLabel("Duration").selectOption({ label: "5 s" });
    await click("Next");
    await click("Next");
    assert.notEqual(await node.inputValue(), first);
  });

  test(`${form}: a record that is durable only for its broker is not shown as synced`, async () => {
    const lesson = await readFile("sim/viewer/lessons/replication.plan", "utf8");
    const plan = lesson.replace(/^fault .*/m, "set durability replicated\ncompound\nfault 1 at 4400ms blackout down 1s");
    await load(page, `${url}&${new URLSearchParams({ plan, at: "4.399s" })}`);
    await page.locator("button.assumed").first().click();
    await settle(page);
    assert.match(await text(".life"), /considered durable.*dropped/s);
    assert.doesNotMatch(await text(".life"), /^4\.\d+s\s+synced/m);
    await checkLayout("unsynced");
  });
}

/**
 * Searches for a failing seed or replays a plan, and opens it with the command that its report prints.
 * @param {import("node:test").TestContext} t
 * @param {string} search the flags of "sim run", or the path of a plan
 */
async function openFailure(t, search) {
  const args = search.endsWith(".plan") ? ["replay", search] : ["run", "--seeds", "100", ...search.split(" ")];
  const { stderr } = simulate(...args);
  const [, command, flags] = stderr.match(/^viewer: (.* view (.*))$/m) ?? assert.fail(stderr);
  const viewer = await startViewer(command);
  // The page may still request a frame after a resize, so it is closed before its server.
  t.after(() => page.goto("about:blank").finally(viewer.stop));
  await load(page, viewer.url);
  return { flags, violation: await text("p.violation"), shown: await page.getByLabel("Topic or partition").inputValue() };
}

test("server: a lost record is selected, and the unsynced file is named", async (t) => {
  const { violation, shown } = await openFailure(t, "sim/testdata/regressions/folder-not-synced.plan");
  await checkLayout("subject-record");
  const [, partition, offset] = violation.match(/ of (\S+), but .*offset (\d+)/) ?? assert.fail(violation);
  assert.deepEqual([shown, await text(".life h2")], [partition, `Life of offset ${offset}`]);
  assert.match(violation, /survive a power loss. Not synced: a directory entry/);
});

test("server: two owners of a partition open on their group", async (t) => {
  const { violation, shown } = await openFailure(t,
    "--minutes 0.2 --profile groups --brokers 1 --set scrub.bytes.per.second=0 --mutant given-before-released");
  await checkLayout("subject-group");
  const [, group] = violation.match(/group "?([\w-]+)/) ?? assert.fail(violation);
  assert.equal(await text("tr.subject td"), group);
  assert.match(await text(".reader.subject"), new RegExp(`group ${group} `), `${shown} is not a topic of the group`);
  const names = await page.locator("tr.subject td:nth-child(2)").allInnerTexts();
  assert.equal(new Set(names).size, names.length);
});

test("server: a violation of the quorum opens on its node", async (t) => {
  const { violation, shown } = await openFailure(t, "--minutes 0.2 --profile frozen --brokers 3 --mutant leads-on-after-restart");
  await checkLayout("subject-node");
  assert.deepEqual([shown, await text(".runs tr.subject td")], ["__cluster_metadata-0", violation.match(/broker \d/)?.[0]]);
});

test("server: the command that a failure prints opens its violation", async (t) => {
  const { flags } = await openFailure(t, "--profile single --minutes 0.1 --mutant ack-before-sync");
  assert.equal(await text(".digest"), simulate("run", ...flags.split(" ")).digest);
  assert.match((await page.locator(".events .current").allInnerTexts()).join(), /VIOLATED/);
  assert.match(await text(".runs"), /With the bug ack-before-sync.*Without the bug/s);
  await checkLayout("failure");
});

test("the browser has logged no error", () => assert.deepEqual(errors, []));
