// The forms that write to the cluster.

import { call } from "./api.js";
import { h, patch } from "./dom.js";
import { reload, sentence, session, toast } from "./page.js";

/** @import {Attributes, Child} from "./dom.js" */

/**
 * Opens a modal form. It closes when submit succeeds, and shows the error if submit throws.
 * @param {string} title
 * @param {Child} fields
 * @param {(value: (name: string) => string) => Promise<void>} submit
 */
function openDialog(title, fields, submit) {
  const problem = h("div", { role: "alert" });
  /** @param {SubmitEvent & {target: HTMLFormElement}} event */
  const onsubmit = async (event) => {
    event.preventDefault();
    if (dialog.ariaBusy) return;
    dialog.ariaBusy = "true";
    const form = new FormData(event.target);
    try {
      await submit((name) => String(form.get(name) ?? ""));
      dialog.close();
    } catch (error) {
      patch(problem, h("div.notice.error", {}, sentence(/** @type {Error} */ (error).message)));
    }
    dialog.ariaBusy = null;
  };
  const dialog = /** @type {HTMLDialogElement} */ (h("dialog", { "aria-label": title, onclose: () => dialog.remove() },
    h("form.stack", { onsubmit }, h("h2", {}, title), fields, problem,
      h("div.toolbar", {}, h("button.primary", {}, title), h("button", { type: "button", onclick: () => dialog.close() }, "Cancel")))));
  document.body.append(dialog);
  dialog.showModal();
}

/**
 * @param {string} label
 * @param {string} tag
 * @param {Attributes} attributes
 */
function field(label, tag, attributes) {
  return h("label.field", {}, label, h(tag, { spellcheck: "false", autocomplete: "off", ...attributes }));
}

/**
 * Parses lines of the form key=value.
 * @param {string} text
 */
function parsePairs(text) {
  return text.split(/\r?\n/).filter((line) => line.trim()).map((line) => {
    const at = line.indexOf("=");
    if (at < 1) throw new Error(`invalid line "${line}"; want key=value`);
    return [line.slice(0, at).trim(), line.slice(at + 1).trim()];
  });
}

/**
 * @param {string} path
 * @param {object} body
 */
async function post(path, body) {
  const reply = await call(path, body);
  if (reply.error) throw new Error(reply.error);
  return reply.data;
}

/** @param {string} text */
function optionalNumber(text) {
  return text === "" ? undefined : Number(text);
}

export function createTopicButton() {
  const onclick = () => openDialog("Create topic", [
    field("Name", "input", { name: "name", required: true, maxlength: 249 }),
    h("div.columns", {},
      field("Partitions", "input", { name: "partitions", type: "number", min: 1, max: 2 ** 31 - 1, placeholder: "broker default" }),
      field("Replication factor", "input", { name: "replicas", type: "number", min: 1, max: 32767, placeholder: "broker default" })),
    field("Configs, one per line", "textarea", { name: "configs", rows: 3, placeholder: "retention.ms=86400000" }),
  ], async (value) => {
    const name = value("name").trim();
    await post("topics", {
      name, partitions: optionalNumber(value("partitions")), replicas: optionalNumber(value("replicas")),
      configs: Object.fromEntries(parsePairs(value("configs"))),
    });
    toast(`Created topic ${name}`);
    location.hash = "#/topics/" + name;
  });
  return session.canWrite && h("button.primary", { onclick }, "Create topic");
}

/** @param {string} topic */
export function produceButton(topic) {
  const onclick = () => openDialog("Produce record", [
    h("div.columns", {},
      field("Key", "input", { name: "key", placeholder: "null" }),
      field("Partition", "input", { name: "partition", type: "number", min: 0, max: 2 ** 31 - 1, placeholder: "chosen by key" })),
    field("Value", "textarea", { name: "value", rows: 6 }),
    h("label", {}, h("input", { name: "tombstone", type: "checkbox" }), "Tombstone (null value)"),
    field("Headers, one per line", "textarea", { name: "headers", rows: 2, placeholder: "source=console" }),
  ], async (value) => {
    if (value("tombstone") && value("value")) throw new Error("a tombstone has no value; clear one of the two");
    const { partition, offset } = await post("records", {
      topic, partition: optionalNumber(value("partition")), key: value("key") || null,
      value: value("tombstone") ? null : value("value"), headers: parsePairs(value("headers")),
    });
    toast(`Produced to partition ${partition} at offset ${offset}`);
    reload();
  });
  return session.canWrite && h("button.primary", { onclick }, "Produce record");
}
