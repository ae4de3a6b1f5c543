// Assembles the page, and follows the link in the address bar.

import { find, h, patch } from "./dom.js";
import { download, edit, editor } from "./editor.js";
import { readLink } from "./link.js";
import { eventPanel, faultPanel, lifePanel, statePanels } from "./panels.js";
import { stage } from "./stage.js";
import { ask, changes, close, fail, isBusy, isLesson, look, open, showLoss, state, update } from "./store.js";
import { onKey, transport } from "./transport.js";
import { sentence, verdict } from "./widgets.js";

let networkWidth = 900;

/** @param {Run | null} run */
function header(run) {
  return h("header.row", {},
    h("a.brand", { href: "#lessons" }, h("img", { src: "icon.svg", alt: "" }), run ? "Lessons" : "Barnabas"),
    run && [
      h("h1.grow", {}, run.title, run.scenario && `, scenario ${run.scenario}`),
      h("div.row", {}, verdict(run, run.loss && showLoss),
        h("code.digest", { title: "The digest: a checksum of all events, which barnabas sim replay prints too" }, run.digest),
        h("button", { onclick: () => edit(run) }, "Edit plan"),
        h("button", { onclick: () => download(run.plan, `${run.digest}.plan`) }, "Download plan")),
    ]);
}

/** @param {Catalog} catalog */
function home({ lessons, has_plan }) {
  return h("main.home", { "data-key": "home" },
    h("h1", {}, "Stop, rewind and break a Kafka cluster"),
    h("p", {}, "These lessons run the real Barnabas broker on simulated disks, networks and clocks. ",
      "Step through every request, follow a record, or cut the power and see what survives."),
    has_plan && h("p", {}, h("a", { href: "#" }, "Back to your run")),
    h("ol", {}, lessons.map((lesson, i) => h("li", {},
      h("a.card", { href: lesson.is_available && `#lesson=${lesson.name}` },
        h(`span.cell.epoch-${i % 6}`, {}, i + 1), h("h2", {}, lesson.title), h("p", {}, lesson.summary),
        !lesson.is_available && h("small", {}, "Needs a build with planted bugs: ", h("code", {}, "go build -tags mutants ./cmd/barnabas")))))));
}

function render() {
  const { catalog, run, frame, progress, error } = state;
  document.title = run ? `${run.title} · Barnabas` : "Barnabas simulator";
  patch(find("#editor-error"), editor.open && (progress || error));
  patch(find("#app"), [
    header(run),
    run && frame ? [
      h(`main.run${isLesson() ? "" : ".expert"}${run.comparison ? ".compared" : ""}`, {},
        h("div.stage", {}, stage(run, frame, networkWidth), !isLesson() && statePanels(frame)),
        h("aside", {}, faultPanel(run, frame), isLesson() && statePanels(frame), lifePanel(frame), eventPanel(frame))),
      transport(run, frame),
    ] : catalog && !progress && home(catalog),
    progress && h("p.toast.notice.info", { role: "status" }, progress),
    error && !editor.open && h("p.toast.notice.error", { role: "alert" }, sentence(error), " ",
      h("button.quiet", { onclick: () => update({ error: "" }) }, "Dismiss")),
  ]);
  for (const control of /** @type {NodeListOf<HTMLInputElement>} */ (document.querySelectorAll("[data-value]"))) {
    if (control.value !== control.dataset.value) control.value = control.dataset.value ?? "";
  }
  fitDrawings();
  showBusy();
}

function showBusy() {
  find("#app").ariaBusy = String(isBusy());
}

/** Adapts the drawings to the room that the layout has given them. */
function fitDrawings() {
  const row = document.querySelector(".slots");
  if (row) {
    const slotWidth = parseFloat(getComputedStyle(row).getPropertyValue("--slot"));
    const columns = Math.max(1, Math.floor(row.clientWidth / slotWidth - 0.4)); // the rest is for a mark at the end
    if (columns !== state.query.columns) look({ columns });
  }
  const width = document.querySelector(".network")?.clientWidth;
  if (width && width !== networkWidth) {
    networkWidth = width;
    requestAnimationFrame(render);
  }
}

async function followLink() {
  update({ progress: "Loading the simulator…" });
  /** @type {Catalog} */
  const catalog = await ask({});
  state.catalog = catalog;
  const link = readLink();
  if (link.isHome || !(link.source.lesson || link.source.plan || catalog.has_plan)) close();
  else await open(link.source, link);
}

changes.addEventListener("change", render);
changes.addEventListener("busy", showBusy);
addEventListener("hashchange", () => followLink().catch(fail));
addEventListener("resize", fitDrawings);
addEventListener("keydown", onKey);
followLink().catch(fail);
