// The reasons for which the terminal would refuse her review. The page names them while she writes.

import { start } from "./desk.js";
import { contents } from "./drafts.js";

// What a signed text has beside her words and the path, such as the numbers of its lines.
const LABEL_BYTES = 80;

/** @param {string} text */
const bytesOf = (text) => new TextEncoder().encode(text).length;

// Returns what is wrong with one text. Empty if it can be signed.
/** @param {Written} content */
export function refusalOfText(content) {
  const path = content.kind === "remark" ? JSON.stringify(content.file) : "";
  const excess = bytesOf(path + content.words) + LABEL_BYTES - start.limits.bytes;
  return excess > 0 ? `This is about ${excess} bytes too long to be signed. Shorten it, or split it into remarks.` : "";
}

// Returns what is wrong with the whole review. Empty if it can be signed.
/** @param {string | null} choice */
export function refusalOfReview(choice) {
  const written = contents().filter((content) => content.kind !== "verdict");
  const summaries = written.filter((content) => content.kind === "summary");
  const summary = summaries.map((content) => content.words.trim()).join("\n\n");
  const remarks = written.filter((content) => content.kind !== "summary");
  const saysSomething = remarks.some((content) => content.words.trim() || content.kind === "dismissal" || "is_done" in content && content.is_done);
  if (remarks.some(refusalOfText)) return "One of your remarks is too long.";
  if (remarks.length > start.limits.remarks) return `A review has at most ${start.limits.remarks} remarks.`;
  if (choice === "close" && !summary) return "Say in the summary why the change is not wanted.";
  if (choice && choice !== "approve" && !summary && !saysSomething) return "Write a summary or a remark first.";
  return refusalOfText({ kind: "summary", words: summary });
}
