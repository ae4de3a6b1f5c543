// The cluster's ACLs.

import { List, badge, card, clipped, heading } from "../widgets.js";

/** @import {View} from "../page.js" */
/** @typedef {Record<"principal" | "permission" | "operation" | "resource" | "name" | "pattern" | "host", string>} ACL */

/** @param {string} name one of Kafka's, such as TRANSACTIONAL_ID */
const words = (name) => name.toLowerCase().replaceAll("_", " ");

/** @returns {View} */
export function aclsView() {
  const list = new List();
  return {
    title: "ACLs",
    path: () => "acls",
    header: () => heading("ACLs"),
    body: (/** @type {{acls: ACL[] | null, authorizer: boolean}} */ { acls, authorizer }) => card("All ACLs", list.search("Filter ACLs"),
      list.table(acls ?? [], (a) => Object.values(a).join(" "),
        authorizer ? "There are no ACLs." : "The cluster has no authorizer, so every client may do everything.", [
          { title: "Principal", cell: (a) => clipped(a.principal), order: (a) => a.principal },
          { title: "Permission", cell: (a) => badge(a.permission === "DENY" ? "error" : "ok", words(a.permission)), order: (a) => a.permission },
          { title: "Operation", cell: (a) => words(a.operation), order: (a) => a.operation },
          { title: "Resource", cell: (a) => words(a.resource), order: (a) => a.resource },
          { title: "Name", cell: (a) => [clipped(a.name), " ", a.pattern === "PREFIXED" && badge("neutral", "prefix")], order: (a) => a.name },
          { title: "Host", cell: (a) => clipped(a.host), order: (a) => a.host },
        ])),
  };
}
