// What the scripts beside this file assume of their page: its elements, and the JSON that the server sends.

/** The elements that `pages/` gives these classes and ids. */
interface Selectors {
  ".draft textarea:not([hidden])": HTMLTextAreaElement;
  ".file": HTMLDetailsElement;
  ".files": HTMLElement;
  ".files .file": HTMLDetailsElement;
  ".read input": HTMLInputElement;
  ".tree": HTMLElement;
  ".tree a": HTMLAnchorElement;
  "[data-finding]": HTMLElement;
  "[data-remark]": HTMLElement;
  "[data-thread]": HTMLElement;
  "[data-verdict]": HTMLButtonElement;
  "#filter": HTMLInputElement;
  "#keys": HTMLDialogElement;
  "#next": HTMLAnchorElement;
  "#patch": HTMLElement;
  "#side-by-side": HTMLInputElement;
  "#sign": HTMLButtonElement;
  "#summary": HTMLTextAreaElement;
  ".verdicts": HTMLElement;
  "a[href^='#']": HTMLAnchorElement;
  "li.row a.title": HTMLAnchorElement;
  "td > .draft textarea": HTMLTextAreaElement;
  "tr.kept, tr.added, tr.removed": HTMLTableRowElement;
}

interface ParentNode {
  querySelector<S extends keyof Selectors>(selector: S): Selectors[S] | null;
  querySelectorAll<S extends keyof Selectors>(selector: S): NodeListOf<Selectors[S]>;
}

interface Element {
  closest<S extends keyof Selectors>(selector: S): Selectors[S] | null;
}

interface Lines {
  first: number;
  last: number;
  are_removed?: boolean;
}

interface Remark {
  kind: "remark";
  file: string;
  lines?: Lines;
  words: string;
  /** The text of its first line, by which a later version finds it. */
  source?: string;
}

type Written =
  | Remark
  | { kind: "summary"; words: string }
  | { kind: "reply"; thread: string; words: string; is_done: boolean }
  | { kind: "dismissal"; finding: string; words: string };

type Content = Written | { kind: "verdict"; choice: string; hidden: string; decisions: string[] };

/** As in `draft.rs`. */
interface Edit {
  id: string;
  time: number;
  change: string;
  version: string;
  content: Content | null;
}

interface ThreadPlace {
  file?: string;
  number?: number;
  is_removed?: boolean;
  source?: string;
}

interface Start {
  /** Absent on the list of changes. */
  change?: string;
  version: string;
  /** This change, and the earlier ones whose words follow it. */
  lineage?: string[];
  /** The design decisions that the page shows with it. */
  decisions?: string[];
  /** The size of a signed text, and the number of remarks in a review. */
  limits?: { bytes: number; remarks: number };
  edits?: Edit[];
  /** The digests of the files that are marked as read. */
  read: string[];
}

interface LiveState {
  waiting: { id: string; title: string; address: string }[];
  finished: string[];
  /** Whether a verdict on this change can still matter. */
  takes_verdict: boolean;
  bypasses: string[];
  /** The address of the version that has replaced this one. */
  revision?: string;
}

interface Outcome {
  signed: string[];
  message: string;
  handovers: { whom: string; line: string }[];
  is_last: boolean;
}
