// The forms that write to the cluster.

import { call } from "./api.js";
import { h, patch } from "./dom.js";
import { count, plural, timestamp } from "./format.js";
import { reload, sentence, session, toast } from "./page.js";

/** @import {Attributes, Child} from "./dom.js" */

/** The label of a button whose request changes nothing. */
const reviewAction = "Review";

/**
 * Opens a modal form. It closes when submit succeeds, and shows the error if submit throws. Closing
 * it cannot take back a request, so the result then goes into a toast.
 * @param {string} title
 * @param {Child} fields
 * @param {(value: (name: string) => string, isOpen: () => boolean) => Promise<void>} submit
 * @param {string} [action] the label of the submit button
 */
function openDialog(title, fields, submit, action = title) {
  const problem = h("div", { role: "alert" });
  const progress = h("span.muted", { role: "status" });
  const cancel = h("button", { type: "button", onclick: () => dialog.close() }, "Cancel");
  const isWrite = action !== reviewAction;
  /** @param {boolean} isBusy */
  const setBusy = (isBusy) => {
    dialog.ariaBusy = isBusy ? "true" : null;
    patch(cancel, isBusy && isWrite ? "Close" : "Cancel");
    patch(progress, isBusy && "Waiting for the cluster…");
  };
  /** @param {SubmitEvent & {target: HTMLFormElement}} event */
  const onsubmit = async (event) => {
    event.preventDefault();
    if (dialog.ariaBusy) return;
    setBusy(true);
    const form = new FormData(event.target);
    try {
      await submit((name) => String(form.get(name) ?? ""), () => dialog.open);
      dialog.close();
    } catch (error) {
      const { message } = /** @type {Error} */ (error);
      if (dialog.open) patch(problem, h("div.notice.error", {}, sentence(message)));
      else if (isWrite) toast(`${title}: ${message}`, "error");
    }
    setBusy(false);
  };
  const onclose = () => {
    if (dialog.ariaBusy && isWrite) toast(`${title}: the request was sent and may still take effect. Its result will show here.`, "warning");
    dialog.remove();
  };
  const dialog = /** @type {HTMLDialogElement} */ (h("dialog", { "aria-label": title, onclose },
    h("form.stack", { onsubmit }, h("h2", {}, title), fields, problem, h("div.toolbar", {}, h("button.primary", {}, action), cancel, progress))));
  document.body.append(dialog);
  dialog.showModal();
}

/**
 * @param {string} label
 * @param {string} tag
 * @param {Attributes} attributes
 */
export function field(label, tag, attributes) {
  return h("label.field", {}, label, h(tag, { spellcheck: "false", autocomplete: "off", ...attributes }));
}

/**
 * Opens a form whose request first only lists its changes, and then asks to confirm those.
 * @template T
 * @param {object} write
 * @param {string} write.title
 * @param {Child} write.fields
 * @param {string} write.path
 * @param {(value: (name: string) => string) => object} write.request
 * @param {Record<string, (change: T) => Child>} write.columns
 * @param {string} write.ifNone the error if there is nothing to change
 */
function openReviewDialog({ title, fields, path, request, columns, ifNone }) {
  openDialog(title, fields, async (value, isOpen) => {
    const body = request(value);
    const { data, error, warnings } = await call(path, body);
    if (!isOpen()) return;
    if (error || !data.changes.length) throw new Error(error ?? ifNone);
    /** @type {T[]} */
    const changes = data.changes;
    openDialog(title, [
      warnings && h("div.notice.warning", {}, warnings.map((w) => h("span", {}, sentence(w)))),
      h("p", {}, `Nothing has changed yet. Confirm ${plural(changes.length, "change")}:`),
      h("div.review", { tabindex: 0 }, h("table", {},
        h("thead", {}, h("tr", {}, Object.keys(columns).map((name) => h("th", { scope: "col" }, name)))),
        h("tbody", {}, changes.map((change) =>
          h("tr", {}, Object.entries(columns).map(([name, cell]) => h("td.wrap", { "data-label": name }, cell(change)))))))),
    ], async () => {
      await post(path, { ...body, confirmed: changes });
      toast(`Applied ${plural(changes.length, "change")}`);
      reload();
    }, "Confirm");
  }, reviewAction);
}

/**
 * Parses lines of the form key=value. It keeps their spaces.
 * @param {string} text
 */
function parsePairs(text) {
  return text.split(/\r?\n/).filter((line) => line.trim()).map((line) => {
    const at = line.indexOf("=");
    if (at < 1) throw new Error(`invalid line "${line}"; want key=value`);
    return [line.slice(0, at), line.slice(at + 1)];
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
  ], async (value, isOpen) => {
    const name = value("name").trim();
    await post("topics", {
      name, partitions: optionalNumber(value("partitions")), replicas: optionalNumber(value("replicas")),
      configs: Object.fromEntries(parsePairs(value("configs")).map((pair) => pair.map((word) => word.trim()))),
    });
    toast(`Created topic ${name}`);
    if (isOpen()) location.hash = "#/topics/" + name;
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
    !session.hasRegistry && h("label", {}, h("input", { name: "value_schema", value: "none", type: "checkbox" }), "Write plain text among records with a schema"),
    session.hasRegistry && [
      h("p.muted", {}, `If the subject ${topic}-key or ${topic}-value exists, its latest schema encodes that field from JSON. `,
        "To override that, enter none, an ID or SUBJECT[:VERSION]."),
      h("div.columns", {},
        field("Key schema", "input", { name: "key_schema", placeholder: "automatic" }),
        field("Value schema", "input", { name: "value_schema", placeholder: "automatic" })),
      field("Protobuf message of the value", "input", { name: "value_message", placeholder: "the first" }),
    ],
  ], async (value) => {
    if (value("tombstone") && value("value")) throw new Error("a tombstone has no value; clear one of the two");
    const { partition, offset, notes } = await post("records", {
      topic, partition: optionalNumber(value("partition")), key: value("key") || null,
      value: value("tombstone") ? null : value("value"), headers: parsePairs(value("headers")),
      key_schema: value("key_schema").trim(), value_schema: value("value_schema").trim(), value_message: value("value_message").trim(),
    });
    toast([`Produced to partition ${partition} at offset ${offset}`, ...notes].join("; "));
    reload();
  });
  return session.canWrite && h("button.primary", { onclick }, "Produce record");
}

/** @param {{target: HTMLInputElement & {form: HTMLFormElement}}} event */
function pickTime({ target }) {
  if (target.value) target.form.to.value = timestamp(new Date(target.value).getTime());
}

/**
 * @param {string} key the group's name, escaped for a URL
 * @param {string[]} topics
 */
export function resetOffsetsButton(key, topics) {
  const onclick = () => openReviewDialog({
    title: "Reset offsets",
    fields: [
      h("p.muted", {}, "The group must have no members."),
      field("Position: start, end, an offset, -N records before the end, or a time such as -1h or @2006-01-02T15:04:05Z", "input",
        { name: "to", value: "start", required: true }),
      field("Or pick a local time", "input", { type: "datetime-local", step: 1, oninput: pickTime }),
      field("Topics, as TOPIC or TOPIC:PARTITION, separated by commas", "input", { name: "topics", value: topics.join(", ") }),
    ],
    path: "offsets?name=" + key,
    request: (value) => ({ to: value("to").trim(), topics: value("topics").split(/[\s,]+/).filter(Boolean) }),
    /** @type {Record<string, (c: {topic: string, partition: number, committed: number, new: number}) => Child>} */
    columns: { Topic: (c) => c.topic, Partition: (c) => c.partition, Committed: (c) => count(c.committed), New: (c) => count(c.new) },
    ifNone: "the group has no offsets to reset",
  });
  return session.canWrite && h("button", { onclick }, "Reset offsets");
}

/**
 * @param {string} topic
 * @param {import("./views/configs.js").Config} config
 */
export function editConfigButton(topic, { name, value, override }) {
  const onclick = () => openReviewDialog({
    title: "Edit config",
    fields: [
      field(name, "input", { name: "value", value: value ?? "" }),
      override && h("label", {}, h("input", { name: "unset", type: "checkbox" }), "Remove the override, and use the default"),
    ],
    path: "configs",
    request: (form) => ({ topic, name, value: form("unset") ? null : form("value").trim() }),
    /** @type {Record<string, (c: {name: string, old: string, new: string}) => Child>} */
    columns: { Topic: () => topic, Config: (c) => c.name, Current: (c) => c.old, New: (c) => c.new },
    ifNone: "the config is unchanged",
  });
  return session.canWrite && h("button.compact", { onclick, "aria-label": "Edit " + name }, "Edit");
}

export function electButton() {
  const onclick = () => openReviewDialog({
    title: "Elect preferred leaders",
    fields: h("p", {}, "Moves the leadership of each partition back to its first replica, if that is in sync. No record is lost."),
    path: "elections",
    request: () => ({}),
    /** @type {Record<string, (c: {topic: string, partition: number, leader: number, preferred: number}) => Child>} */
    columns: { Topic: (c) => c.topic, Partition: (c) => c.partition, Leader: (c) => count(c.leader), "New leader": (c) => c.preferred },
    ifNone: "every preferred replica that is in sync already leads",
  });
  return session.canWrite && h("button", { onclick }, "Elect preferred leaders");
}
