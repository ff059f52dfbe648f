// The connection between a reviewer's page and her command, and the line that reports on it.

export const desk = document.getElementById("desk");
/** @type {Start} */
export const start = JSON.parse(desk.dataset.start);

/** @type {() => LiveState | null} */
export const liveState = () => JSON.parse(document.getElementById("state")?.dataset.state ?? "null");

// Whether the terminal asks for her signature, and whether the command has ended after it.
export const phase = { isAsking: false, isOver: false };

// What she types while the terminal asks would not be signed.
export const mayWrite = () => !phase.isAsking && !phase.isOver;

export const outcome = document.getElementById("outcome");

/**
 * @param {string} tone
 * @param {...(Node | string)} content
 */
export function say(tone, ...content) {
  outcome.className = tone;
  outcome.replaceChildren(...content);
  outcome.hidden = content.length === 0;
}

class CommandEnded extends Error {
  constructor() {
    super("The command has ended. Run git quorum review again. If it prints another address, open that.");
  }
}

/**
 * @param {string} path
 * @param {unknown} value
 */
export async function post(path, value) {
  const body = JSON.stringify(value);
  const request = { method: "POST", body, keepalive: body.length < 16_000 };
  const response = await fetch(`${desk.dataset.address}/${path}`, request).catch(Response.error);
  // Another program may have taken the port.
  if (response.type === "error" || response.status === 403) throw new CommandEnded();
  if (!response.ok) throw new Error(await response.text());
  return response;
}

/** @param {unknown} error */
export const explain = (error) => (error instanceof Error ? error.message : String(error));
