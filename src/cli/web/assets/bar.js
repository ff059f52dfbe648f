// The bar below a reviewer's page: her verdict, and the request for her signature.
/* global refresh, stopListening */

import { desk, explain, liveState, mayWrite, phase, post, say, start } from "./desk.js";
import { element, pathOf } from "./dom.js";
import { contentOf, contents, save, synchronize, write } from "./drafts.js";
import { showAsSigned } from "./editors.js";
import { linkOf, markOf } from "./files.js";
import { hiddenInWords } from "./layout.js";
import { files } from "./lines.js";
import { refusalOfReview } from "./refusals.js";

const VERDICT = `verdict-${start.change}`;

function choice() {
  const content = contentOf(VERDICT);
  return content?.kind === "verdict" && liveState()?.takes_verdict ? content.choice : null;
}

/** @param {string | null} choice */
function setChoice(choice) {
  write(VERDICT, start.version, choice && { kind: "verdict", choice, hidden: hiddenInWords(), decisions: start.decisions });
}

const remarks = () => contents().filter((it) => it.kind !== "summary" && it.kind !== "verdict");

const refusal = () => (choice() ? refusalOfReview(choice()) : "");

function finishedChanges() {
  const others = (liveState()?.finished ?? []).filter((id) => id !== start.change);
  return choice() ? [...others, start.change] : others;
}

export function nextChange() {
  const waiting = liveState()?.waiting ?? [];
  const index = waiting.findIndex((it) => it.id === start.change);
  const rotated = [...waiting.slice(index + 1), ...waiting.slice(0, Math.max(index, 0))];
  return rotated.find((it) => !finishedChanges().includes(it.id));
}

export function showBar() {
  const count = finishedChanges().length;
  const sign = document.querySelector("#sign");
  sign.disabled = count === 0 || !mayWrite() || !!refusal();
  sign.textContent = count > 1 ? `Confirm ${count} in terminal` : "Confirm in terminal";
  sign.title = count ? "" : "Choose a verdict first";
  const next = document.querySelector("#next");
  next.hidden = !nextChange() || phase.isOver;
  next.href = nextChange()?.address ?? "";
  if (!start.change) return;
  Object.assign(document.getElementById("refusal"), { textContent: refusal(), hidden: !refusal() });
  document.querySelector(".verdicts").hidden = !liveState()?.takes_verdict;
  for (const button of desk.querySelectorAll("[data-verdict]")) {
    const { verdict } = button.dataset;
    button.setAttribute("aria-pressed", String(verdict === choice()));
    button.disabled = !mayWrite() || !liveState()?.takes_verdict;
  }
  const read = files.filter((file) => markOf(file).checked).length;
  const written = remarks();
  const progress = `${read} of ${files.length} read · ${written.length} unsigned`;
  document.getElementById("progress").textContent = progress;
  const paths = new Set(written.map((it) => it.kind === "remark" && it.file));
  for (const file of files) linkOf(file).classList.toggle("has-draft", paths.has(pathOf(file)));
}

/** @param {string} wanted */
export function choose(wanted) {
  if (!desk.querySelector(`[data-verdict=${wanted}]:enabled`)) return;
  setChoice(choice() === wanted ? null : wanted);
  if (refusal()) document.querySelector("#summary").focus();
}

/** @param {boolean} isAsking */
function setAsking(isAsking) {
  phase.isAsking = isAsking;
  for (const text of document.querySelectorAll("textarea")) text.readOnly = !mayWrite();
  showBar();
}

export async function sign() {
  if (!mayWrite() || refusal()) return;
  if (finishedChanges().length === 0) return say("attention", "Choose a verdict first: a, r or o.");
  // The verdict is about the version on this page, and names what is hidden now.
  if (choice()) setChoice(choice());
  setAsking(true);
  try {
    if (!(await save())) return;
    say("attention", "Your terminal lists what you have written. Confirm it there.");
    await showOutcome(await (await post("sign", null)).json());
  } catch (error) {
    say("bad", explain(error));
  } finally {
    setAsking(false);
  }
}

/** @param {Outcome} outcome */
async function showOutcome({ signed, message, handovers, is_last }) {
  phase.isOver = is_last;
  if (is_last && signed.includes(start.change)) showAsSigned();
  await synchronize();
  const lines = [element("p", "prose", is_last ? `${message} You can close this page.` : message)];
  for (const { whom, line } of handovers) {
    const command = element("div", "command", element("code", "", line), element("button", "copy", "Copy"));
    lines.push(element("p", "fact", whom), command);
  }
  say(signed.length ? "good" : "bad", ...lines);
  document.body.classList.toggle("is-over", is_last);
  if (is_last) stopListening();
  else refresh();
}
