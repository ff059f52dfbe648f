// The items of her unsigned review. Of two edits of an item the later one wins, as in `draft.rs`.

import { explain, outcome, phase, post, say, start } from "./desk.js";
import { forget, isDurable, keep, onEditInOtherTab, unsent } from "./outbox.js";

const TYPING_PAUSE_MS = 200;
const RETRY_MS = 2000;

// The last edit of each item on this change and on those that it replaces.
/** @type {Map<string, Edit>} */
const edits = new Map();
/** @type {((edit: Edit) => void)[]} */
const listeners = [];

/** @param {(edit: Edit) => void} listener */
export const onEdit = (listener) => listeners.push(listener);

/** @param {string} id */
export const contentOf = (id) => edits.get(id)?.content ?? null;

export const contents = () => [...edits.values()].map((it) => it.content).filter(Boolean);

// Ids sort by their age, and remarks are signed in that order.
export const newId = () => `${Date.now()}-${crypto.randomUUID()}`;

/** @param {Edit} edit */
function merge(edit) {
  if (!start.lineage?.includes(edit.change) || edits.get(edit.id)?.time >= edit.time) return;
  edits.set(edit.id, edit);
  for (const listener of listeners) listener(edit);
}

/**
 * @param {string} id
 * @param {string} version The proposal that the item is about.
 * @param {Content | null} content
 */
export function write(id, version, content) {
  const last = edits.get(id);
  const time = Math.max(Date.now(), (last?.time ?? 0) + 1);
  const edit = { id, time, change: last?.change ?? start.change, version, content };
  keep(edit);
  if (last) forget(last);
  merge(edit);
  saveAfter(TYPING_PAUSE_MS);
}

/** @type {number | undefined} */
let timer;

/** @param {number} milliseconds */
function saveAfter(milliseconds) {
  clearTimeout(timer);
  timer = setTimeout(save, milliseconds);
}

/** @type {Text | null} */
let warning = null;

// Returns whether the command has all edits now.
export async function save() {
  clearTimeout(timer);
  try {
    for (const edit of unsent()) {
      await post("save", edit);
      forget(edit);
    }
  } catch (error) {
    const where = isDurable() ? "this browser" : "this tab, so leave it open";
    const text = `Your last words are only in ${where}. ${explain(error)}`;
    if (outcome.textContent !== text) say("bad", (warning = new Text(text)));
    saveAfter(RETRY_MS);
    return false;
  }
  if (warning?.isConnected) say("");
  return true;
}

// Also learns what other browsers have written, and what was signed meanwhile.
export async function synchronize() {
  if (phase.isOver) return;
  unsent().forEach(merge);
  if (!(await save()) || !start.change) return;
  // The header shows a lost connection, and no word depends on this request.
  const response = await post("load", start.lineage).catch(() => {});
  if (response) (await response.json()).forEach(merge);
}

export function restoreDrafts() {
  start.edits?.forEach(merge);
  onEditInOtherTab((edit) => {
    merge(edit);
    // That tab may belong to a command that has ended.
    saveAfter(RETRY_MS);
  });
  for (const event of ["focus", "pageshow"]) addEventListener(event, synchronize);
  for (const event of ["refreshed", "visibilitychange"]) document.addEventListener(event, synchronize);
  addEventListener("pagehide", save);
  unsent().forEach(merge);
}
