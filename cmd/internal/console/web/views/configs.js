// The configs of a topic or a broker.

import { editConfigButton } from "../dialogs.js";
import { h } from "../dom.js";
import { session } from "../page.js";
import { List, badge, card, heading } from "../widgets.js";
import { topicHeader } from "./topics.js";

/** @import {Child} from "../dom.js" */
/** @import {View} from "../page.js" */
/** @typedef {{name: string, value: string | null, override: boolean, sensitive: boolean, source: string}} Config */

/** @type {Record<string, string>} */
const sources = {
  DYNAMIC_TOPIC_CONFIG: "topic", DYNAMIC_BROKER_CONFIG: "this broker", DYNAMIC_DEFAULT_BROKER_CONFIG: "all brokers",
  STATIC_BROKER_CONFIG: "broker startup", DEFAULT_CONFIG: "default",
};

/**
 * @param {List} list
 * @param {Config[] | null} configs
 * @param {false | ((config: Config) => Child)} [edit]
 */
function configsCard(list, configs, edit) {
  const source = (/** @type {Config} */ c) => sources[c.source] ?? c.source;
  return card("Configs", list.search("Filter configs"),
    list.table((configs ?? []).toSorted((a, b) => Number(b.override) - Number(a.override)), (c) => c.name, "There are no configs.", [
      { title: "Name", cell: (c) => h("code", {}, c.name), order: (c) => c.name },
      { title: "Value", cell: (c) => (c.value ? h("code.wrap", {}, c.value) : h("span.muted", {}, c.sensitive ? "hidden" : c.value === null ? "null" : "empty")) },
      { title: "Source", cell: (c) => (c.override ? badge("info", source(c)) : h("span.muted", {}, source(c))) },
      ...(edit ? [{ title: "", isNumber: true, cell: edit }] : []),
    ]));
}

/**
 * @param {string} name
 * @returns {View}
 */
export function configsView(name) {
  const list = new List();
  return {
    title: name,
    path: () => "configs?name=" + name,
    header: () => topicHeader(name, "Configs"),
    body: ({ configs }) => configsCard(list, configs, session.canWrite && ((c) => editConfigButton(name, c))),
  };
}

/**
 * @param {string} id
 * @returns {View}
 */
export function brokerConfigsView(id) {
  const list = new List();
  return {
    title: "Broker " + id,
    path: () => "broker?id=" + id,
    header: () => heading([h("a", { href: "#/" }, "Cluster"), " / Broker ", id]),
    body: ({ configs }) => configsCard(list, configs),
  };
}
