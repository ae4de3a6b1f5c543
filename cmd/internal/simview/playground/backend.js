// Replaces web/backend.js in the playground: requests go to a worker, one at a time.

const timeoutSeconds = 120;
const rules = { createScriptURL: () => "worker.js" };
const policy = /** @type {any} */ (globalThis).trustedTypes?.createPolicy("worker", rules) ?? rules;

/** @type {Worker | null} */
let worker = null;
/** @type {Promise<unknown>} */
let queue = Promise.resolve();

/**
 * @param {Worker} from
 * @returns {Promise<string>}
 */
function receive(from) {
  return new Promise((resolve, reject) => {
    from.onmessage = (event) => resolve(event.data);
    from.onerror = (event) => reject(new Error(event.message ?? "the simulator could not be loaded"));
  });
}

/**
 * Sends a request. After a failure or a timeout, the next request gets a new worker.
 * @param {string} request
 * @returns {Promise<string>}
 */
async function exchange(request) {
  let timer = 0;
  try {
    if (!worker) {
      worker = new Worker(policy.createScriptURL(""), { type: "module" });
      await receive(worker);
    }
    worker.postMessage(request);
    return await Promise.race([receive(worker), new Promise((_, reject) => {
      timer = setTimeout(reject, timeoutSeconds * 1000, new Error(`the run was stopped after ${timeoutSeconds} seconds`));
    })]);
  } catch (error) {
    worker?.terminate();
    worker = null;
    throw error;
  } finally {
    clearTimeout(timer);
  }
}

/** @param {string} request */
export function send(request) {
  const response = queue.then(() => exchange(request));
  queue = response.catch(() => {});
  return response;
}
