//! Commands of the demonstration with their expected results, and steps with their actual results.
//! Both are plain data.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

/// Which program a command runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tool {
    /// `git`.
    Git,
    /// This program, as `git quorum`.
    Quorum,
}

/// A command and its expected result.
#[derive(Debug, Clone)]
pub(crate) struct Cue {
    /// The agent that runs the command, in the clone of the same name. Empty for the directory itself.
    pub who: &'static str,
    /// The program to run.
    pub tool: Tool,
    /// The arguments.
    pub args: Vec<String>,
    /// The standard input.
    pub input: Vec<u8>,
    /// The expected exit status.
    pub exit: i32,
    /// The lines that the command prints. `…` stands for any text. Only these lines are shown.
    pub lines: Vec<String>,
    /// Whether lines may be missing.
    pub may_lack_lines: bool,
}

impl Cue {
    /// Returns a Git command that must succeed.
    pub(crate) fn git(who: &'static str, args: &[&str]) -> Cue {
        Cue {
            tool: Tool::Git,
            ..Cue::quorum(who, args)
        }
    }

    /// Returns a git-quorum command that must succeed.
    pub(crate) fn quorum(who: &'static str, args: &[&str]) -> Cue {
        let args = args.iter().map(ToString::to_string).collect();
        Cue {
            who,
            tool: Tool::Quorum,
            args,
            input: Vec::new(),
            exit: 0,
            lines: Vec::new(),
            may_lack_lines: false,
        }
    }

    /// Sets the expected exit status.
    pub(crate) fn fails(self, exit: i32) -> Cue {
        Cue { exit, ..self }
    }

    /// Sets the expected lines.
    pub(crate) fn prints(self, lines: &[&str]) -> Cue {
        Cue {
            lines: lines.iter().map(ToString::to_string).collect(),
            ..self
        }
    }

    /// Sets lines that the command can print. On a slow machine it may be too late for them.
    pub(crate) fn may_print(self, lines: &[&str]) -> Cue {
        Cue {
            may_lack_lines: true,
            ..self.prints(lines)
        }
    }

    /// Sets the standard input.
    pub(crate) fn input(self, input: Vec<u8>) -> Cue {
        Cue { input, ..self }
    }

    /// Returns the command line as a person would type it.
    pub(crate) fn line(&self) -> String {
        let program = match self.tool {
            Tool::Git => "git",
            Tool::Quorum if self.who == "server" => "git --git-dir=. quorum",
            Tool::Quorum => "git quorum",
        };
        let mut words = vec![program.to_owned()];
        words.extend(self.args.iter().map(|arg| as_typed(arg)));
        words.join(" ")
    }

    /// Returns whether a line is one of the expected ones.
    pub(crate) fn wants(&self, line: &str) -> bool {
        self.lines.iter().any(|pattern| fits(pattern, line))
    }

    /// Returns the first expected line that is missing from the output. Returns `None` if the
    /// output has all of them, or need not have them.
    pub(crate) fn missing(&self, output: &str) -> Option<&str> {
        if self.may_lack_lines {
            return None;
        }
        self.lines
            .iter()
            .map(String::as_str)
            .find(|pattern| !output.lines().any(|line| fits(pattern, line)))
    }
}

/// An argument as a person would type it: in quotation marks unless it is a plain word.
fn as_typed(arg: &str) -> String {
    let is_plain = arg
        .chars()
        .all(|c| c.is_ascii_alphanumeric() || "-_./:=+,@^".contains(c));
    if is_plain && !arg.is_empty() {
        arg.to_owned()
    } else {
        format!("{arg:?}")
    }
}

fn fits(pattern: &str, line: &str) -> bool {
    let mut rest = line;
    for part in pattern.split('…') {
        let Some((_, after)) = rest.split_once(part) else {
            return false;
        };
        rest = after;
    }
    true
}

/// A command that was run.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Run {
    /// The agent that ran the command.
    pub who: &'static str,
    /// The command line as a person would type it.
    pub command: String,
    /// The expected exit status.
    pub expected_exit: i32,
    /// The actual exit status.
    pub exit: i32,
    /// The part of the output that is shown.
    pub output: Vec<String>,
}

/// A step of the story: its purpose, its commands, and its findings.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct StoryStep {
    /// A stable name for programs.
    pub name: &'static str,
    /// A sentence that says what the step shows.
    pub title: &'static str,
    /// The commands that are shown.
    pub runs: Vec<Run>,
    /// The findings. Each of them was as expected.
    pub facts: BTreeMap<&'static str, Value>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pattern_matches_its_parts_in_order() {
        assert!(fits("a…c", "xaybcz") && fits("", "x") && fits("abc", "abc"));
        assert!(!fits("c…a", "abc") && !fits("aa…a", "aa"));
    }

    #[test]
    fn only_lines_that_a_command_must_print_can_be_missing() {
        let sync = Cue::quorum("alice", &["sync"]);
        assert_eq!(
            sync.clone().prints(&["waits"]).missing("voted"),
            Some("waits")
        );
        assert_eq!(sync.may_print(&["waits"]).missing("voted"), None);
    }

    #[test]
    fn a_command_is_shown_as_typed() {
        let cue = Cue::quorum("alice", &["propose", "-m", "Two words"]);
        assert_eq!(cue.line(), "git quorum propose -m \"Two words\"");
    }
}
