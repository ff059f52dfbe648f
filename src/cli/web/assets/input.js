// What the pointer and the keys do on a reviewer's page.

import { choose, nextChange, sign } from "./bar.js";
import { mayWrite, start } from "./desk.js";
import { neighbourOf } from "./dom.js";
import { dismiss, editOrRemark, passOn, remarkOnFile, remarkOnSelection, replyTo, toggleDone } from "./editors.js";
import { mark, markAndGoOn, markOf, stepFile, stepLine, toggleFold } from "./files.js";
import { LINE, select, selection } from "./lines.js";
import { presentThread, stepThread } from "./threads.js";

let isDragging = false;

/**
 * @param {EventTarget} target
 * @returns {HTMLTableRowElement | null}
 */
const lineAt = (target) => (target instanceof Element ? target.closest(`.files :is(${LINE})`) : null);

addEventListener("pointerdown", ({ target, shiftKey, button }) => {
  const row = lineAt(target);
  const isOnNumber = target instanceof Element && target.matches("th");
  isDragging = !!row && button === 0 && mayWrite() && (isOnNumber || shiftKey);
  if (isDragging) select(row, shiftKey);
});

addEventListener("pointerover", ({ target }) => {
  const row = isDragging && lineAt(target);
  if (row && row.closest(".file") === selection.anchor.closest(".file")) select(row, true);
});

addEventListener("pointercancel", () => (isDragging = false));

addEventListener("pointerup", ({ target, button, pointerType }) => {
  const row = lineAt(target);
  const isClick = row && button === 0 && !isDragging && mayWrite() && getSelection().isCollapsed;
  if (isClick) select(row, false);
  if (isClick || isDragging) {
    // Her next key must reach the editor. But after a touch, the browser has yet to move the focus.
    if (pointerType === "mouse") remarkOnSelection();
    else setTimeout(remarkOnSelection);
  }
  isDragging = false;
});

document.addEventListener("click", ({ target }) => {
  if (!(target instanceof HTMLElement)) return;
  const file = target.closest(".file");
  if (target.matches(".on-file")) remarkOnFile(file);
  if (target.matches(".write-reply")) replyTo(target.closest("[data-thread]"));
  if (target.matches(".mark-done")) toggleDone(target.closest("[data-thread]"));
  if (target.matches(".pass-on")) passOn(target.closest("[data-finding]"));
  if (target.matches(".dismiss")) dismiss(target.closest("[data-finding]"));
  if (target.matches(".read input")) mark(file, markOf(file).checked);
  if (target.matches("[data-verdict]")) choose(target.dataset.verdict);
  if (target.matches("#sign")) sign();
  if (target.matches("#help")) document.querySelector("#keys").showModal();
  if (target instanceof HTMLDialogElement) target.close();
});

/** @type {Record<string, () => unknown>} */
const EVERYWHERE = {
  s: sign,
  "]": () => nextChange() && location.assign(nextChange().address),
  "?": () => document.querySelector("#keys").showModal(),
};

/** @param {number} step */
function stepChange(step) {
  const links = [...document.querySelectorAll("li.row a.title")];
  neighbourOf(links, document.activeElement, step)?.focus();
}

/** @type {Record<string, () => unknown>} */
const ON_LIST = {
  j: () => stepChange(1),
  k: () => stepChange(-1),
};

/** @type {Record<string, () => unknown>} */
const ON_CHANGE = {
  j: () => stepLine(1, false),
  k: () => stepLine(-1, false),
  J: () => stepLine(1, true),
  K: () => stepLine(-1, true),
  n: () => stepFile(1),
  p: () => stepFile(-1),
  f: toggleFold,
  v: markAndGoOn,
  t: () => stepThread(1),
  T: () => stepThread(-1),
  c: () => selection.cursor && editOrRemark(),
  e: () => presentThread() && replyTo(presentThread()),
  d: () => presentThread() && toggleDone(presentThread()),
  b: () => document.getElementById("side-by-side")?.click(),
  w: () => document.getElementById("hide-space")?.click(),
  m: () => document.querySelector("#summary").focus(),
  a: () => choose("approve"),
  r: () => choose("reject"),
  x: () => choose("close"),
  o: () => choose("comment"),
};

// Safari reports the key that ends a composition only by this code.
const INPUT_METHOD = 229;

document.addEventListener("keydown", (event) => {
  if (event.isComposing || event.keyCode === INPUT_METHOD) return;
  const hasModifier = event.ctrlKey || event.metaKey;
  if (event.target instanceof HTMLTextAreaElement) {
    if (event.key === "Escape" || (event.key === "Enter" && hasModifier)) event.target.blur();
    return;
  }
  if (event.target instanceof HTMLInputElement && event.target.type === "search") return;
  // Alt and a letter open the browser's menus. Some keyboards need Alt for other characters.
  if (document.querySelector("#keys").open || (event.altKey && /^\p{L}$/u.test(event.key))) return;
  const action = EVERYWHERE[event.key] ?? (start.change ? ON_CHANGE : ON_LIST)[event.key];
  if (!action || hasModifier) return;
  event.preventDefault();
  action();
});
