// Sends requests to "barnabas sim view". The playground has its own version of this file.

/** @param {string} request */
export async function send(request) {
  const given = new URLSearchParams(location.hash.slice(1)).get("token");
  if (given) localStorage.setItem("viewer-token", given);
  const headers = { Authorization: `Bearer ${localStorage.getItem("viewer-token")}` };
  const response = await fetch("api", { method: "POST", headers, body: request }).catch(() => {
    throw new Error("the command that serves this page has stopped");
  });
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}
