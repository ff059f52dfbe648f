// Starts a reviewer's page, and tells her what is new. No script signs: it only asks the terminal.
/* global listenWhileHidden */

import { showBar } from "./bar.js";
import { desk, liveState, say } from "./desk.js";
import { element } from "./dom.js";
import { onEdit, restoreDrafts } from "./drafts.js";
import { restoreMarks } from "./files.js";
import "./input.js";
import { updateThreads } from "./threads.js";

/** @type {Set<string> | null} */
let announced = null;
let hasSeenRevision = false;

function announce() {
  const state = liveState();
  if (!state) return;
  if (state.revision && !hasSeenRevision) {
    hasSeenRevision = true;
    const link = Object.assign(element("a", "", "Read the revision"), { href: state.revision });
    say("attention", "The author has replaced this version, so it takes no verdict. Your words follow you to the revision. ", link);
  }
  /** @type {{ id: string, title: string, heading: string, address?: string }[]} */
  const news = [
    ...state.waiting.map((it) => ({ ...it, heading: "A change waits for your review" })),
    ...state.bypasses.map((title) => ({ id: title, title, heading: "A protected ref has moved" })),
  ];
  const mayNotify = announced && "stays" in desk.dataset && window.Notification?.permission === "granted";
  for (const it of mayNotify ? news.filter(({ id }) => !announced.has(id)) : []) {
    // The tag makes one notification of those of several tabs.
    new Notification(it.heading, { body: it.title, tag: it.id }).onclick = () => {
      focus();
      if (it.address) location.assign(it.address);
    };
  }
  announced = new Set(news.map((it) => it.id));
  showBar();
}

function offerNotifications() {
  const button = document.getElementById("notify");
  if (!button || !window.Notification) return;
  button.hidden = Notification.permission !== "default";
  button.onclick = () => Notification.requestPermission().then(() => (button.hidden = true));
  // One tab goes on listening while it is hidden.
  navigator.locks?.request("notifications", () => new Promise(listenWhileHidden));
}

document.addEventListener("refreshed", (event) => event instanceof CustomEvent && updateThreads(event.detail));
document.addEventListener("refreshed", announce);
document.addEventListener("marked", showBar);
restoreMarks();
restoreDrafts();
onEdit(showBar);
offerNotifications();
announce();
