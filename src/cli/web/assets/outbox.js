// Keeps each edit in the browser until the command has it. All tabs share these edits, also after a restart.

import { desk } from "./desk.js";

const PREFIX = `edit ${desk.dataset.owner} `;

// Where the browser refuses to store anything, the edits last as long as their tab.
/** @type {Map<string, Edit>} */
const unstored = new Map();

// The time is part of the key, so that no tab can remove a later edit than the one that it has sent.
/** @param {Edit} edit */
const keyOf = (edit) => `${PREFIX}${edit.id} ${edit.time}`;

/** @returns {Edit[]} */
export function unsent() {
  try {
    const keys = Object.keys(localStorage).filter((key) => key.startsWith(PREFIX));
    return [...keys.map((key) => JSON.parse(localStorage.getItem(key))).filter(Boolean), ...unstored.values()];
  } catch {
    return [...unstored.values()];
  }
}

export const isDurable = () => unstored.size === 0;

/** @param {Edit} edit */
export function keep(edit) {
  try {
    localStorage.setItem(keyOf(edit), JSON.stringify(edit));
  } catch {
    unstored.set(keyOf(edit), edit);
  }
}

/** @param {Edit} edit */
export function forget(edit) {
  if (unstored.delete(keyOf(edit))) return;
  try {
    localStorage.removeItem(keyOf(edit));
  } catch {
    // Then it was never stored.
  }
}

/** @param {(edit: Edit) => void} listener */
export function onEditInOtherTab(listener) {
  addEventListener("storage", ({ key, newValue }) => {
    if (key?.startsWith(PREFIX) && newValue) listener(JSON.parse(newValue));
  });
}
