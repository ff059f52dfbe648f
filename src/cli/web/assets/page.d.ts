// What the scripts beside this file assume of their page: its elements, and the JSON that the server sends.

/** The elements that `pages/` gives these classes and ids. */
interface Selectors {
  ".file": HTMLDetailsElement;
  ".files .file": HTMLDetailsElement;
  ".read input": HTMLInputElement;
  ".tree a": HTMLAnchorElement;
  "[data-verdict]": HTMLButtonElement;
  "#keys": HTMLDialogElement;
  "#next": HTMLAnchorElement;
  "#patch": HTMLElement;
  "#sign": HTMLButtonElement;
  "#summary": HTMLTextAreaElement;
  "a[href^='#']": HTMLAnchorElement;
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
  file: string;
  lines?: Lines;
  words: string;
  /** The text of its first line, by which it follows a renewal. */
  source?: string;
}

interface Draft {
  version: string;
  choice: string | null;
  summary: string;
  remarks: Remark[];
}

interface Start {
  /** Absent on the list of changes. */
  change?: string;
  version: string;
  draft?: Draft;
  /** The digests of the files that are marked as read. */
  read: string[];
}

interface LiveState {
  waiting: { id: string; title: string; address: string }[];
  finished: string[];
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
