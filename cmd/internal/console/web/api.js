// Calls the console's API.

/**
 * @typedef {object} Reply
 * @property {any} [data]
 * @property {string} [error]
 * @property {string[]} [warnings]
 * @property {number} status
 * @property {number} refresh_ms
 * @property {number} now
 * @property {boolean} can_write
 * @property {boolean} [has_registry]
 * @property {{reason: string, since: number}} [outage]
 */

// Unlike a cookie, local storage is not sent to other ports of the same host.
const tokenKey = "barnabas-console-token";

export function currentToken() {
  return localStorage.getItem(tokenKey);
}

function headers() {
  return { "Content-Type": "application/json", ...(currentToken() && { Authorization: "Bearer " + currentToken() }) };
}

/** @param {string} token */
export function setToken(token) {
  localStorage.setItem(tokenKey, token.trim().replace(/[^\x20-\x7e]/g, "?")); // a header must be ASCII
}

/**
 * Sends a GET request, or a POST request if there is a body. A failure is a reply with an error.
 * @param {string} path
 * @param {object} [body]
 * @param {AbortSignal} [signal]
 * @returns {Promise<Reply>}
 */
export async function call(path, body, signal) {
  const failure = { status: 0, refresh_ms: 2000, now: Date.now(), can_write: false };
  try {
    const response = await fetch("api/" + path, {
      method: body ? "POST" : "GET",
      headers: headers(),
      body: JSON.stringify(body),
      signal,
    });
    if (response.headers.get("Content-Type") !== "application/json") {
      return { ...failure, error: `the console responded with ${response.status}: ${await response.text()}` };
    }
    return { ...(await response.json()), status: response.status };
  } catch {
    return { ...failure, error: "the console does not respond; is its process still running?" };
  }
}

/**
 * Saves the body of a response as a file. A link cannot do that, because it would lack the token.
 * @param {string} path
 * @param {string} file
 * @returns {Promise<string | undefined>} the error
 */
export async function download(path, file) {
  try {
    const response = await fetch("api/" + path, { headers: headers() });
    if (!response.ok) return (await response.json()).error;
    const href = URL.createObjectURL(await response.blob());
    Object.assign(document.createElement("a"), { href, download: file }).click();
    setTimeout(() => URL.revokeObjectURL(href), 60000); // the browser may still be reading it
  } catch {
    return "the download was interrupted; nothing was saved";
  }
}
