//! Recognises the line that the set-up adds to files such as `AGENTS.md`. It tells coding agents to
//! propose their changes, so it is no convention for a reviewer.

/// How the line begins, whatever the branch is called.
pub const START: &str = "Never push or merge to `";

/// What a text contains if it has the line, also in the owner's own words.
pub const COMMAND: &str = "git quorum propose --wait";

pub fn is_ours(line: &[u8]) -> bool {
    let text = String::from_utf8_lossy(line);
    text.starts_with(START) && text.contains(COMMAND)
}
