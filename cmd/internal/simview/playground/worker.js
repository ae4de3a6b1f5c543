// Runs the simulator. It posts "" when it is ready, and then one response for each request.

// @ts-expect-error The build copies this file from Go's distribution.
import "./wasm_exec.js";

const scope = /** @type {any} */ (globalThis);

async function run() {
  const go = new scope.Go();
  const response = await fetch("simulator.wasm.gz");
  if (!response.ok) throw new Error(`simulator.wasm.gz: HTTP status ${response.status}`);
  let bytes = await response.arrayBuffer();
  if (new Uint8Array(bytes)[0] !== 0) { // unless the server has declared the encoding, it is still compressed
    bytes = await new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();
  }
  const { instance } = await WebAssembly.instantiate(bytes, go.importObject);
  const exited = go.run(instance);
  addEventListener("message", (event) => scope.request(event.data));
  postMessage("");
  await exited;
  throw new Error("the simulator has exited");
}

run().catch(reportError);
