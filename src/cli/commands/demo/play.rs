//! Plays the steps: runs their commands, compares the results with the expected ones, and reports
//! them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use git_quorum_core::id::EntryId;
use git_quorum_repository::wording::fill_lines;
use serde::Serialize;
use serde_json::{Value, json};

use super::cue::{Cue, Run, StoryStep};
use super::stage::{Ran, SERVER, Stage, failed};
use crate::cli::output::print_line;
use crate::cli::{Failure, progress, shell};

/// The width of the printed text, in columns.
const WIDTH: usize = 100;

/// How long to wait for other members.
const DEADLINE: Duration = Duration::from_secs(60);

/// The stage, and the steps so far.
pub(crate) struct Play {
    /// The stage.
    pub stage: Stage,
    /// The steps so far.
    pub steps: Vec<StoryStep>,
}

impl Play {
    /// Prints a paragraph, and an empty line after it.
    pub(crate) fn narrate(&self, text: &str) -> Result<(), Failure> {
        self.print("", "", text)?;
        self.print("", "", "")
    }

    /// Prints a text. Lines are wrapped. `first` prefixes the first line, and `rest` the others.
    pub(crate) fn print(&self, first: &str, rest: &str, text: &str) -> Result<(), Failure> {
        // With `--json`, standard output is for one envelope.
        if shell::is_json() {
            return Ok(());
        }
        let printed = print_line(wrap(first, rest, text));
        printed.map_err(|e| failed(format!("cannot print: {e}")))
    }

    /// Begins a step.
    pub(crate) fn step(&mut self, name: &'static str, title: &'static str) -> Result<(), Failure> {
        self.steps.push(StoryStep {
            name,
            title,
            runs: Vec::new(),
            facts: BTreeMap::new(),
        });
        if shell::is_json() {
            progress::say(&format!("Step {}: {title}", self.steps.len()));
        }
        let number = format!("{:>2}. ", self.steps.len());
        self.print(&number, "    ", title)
    }

    /// Runs a command and shows it.
    pub(crate) fn show(&mut self, cue: &Cue) -> Result<(), Failure> {
        let ran = self.run(cue)?;
        let text = unwrapped(&ran.text);
        let shown = text
            .iter()
            .filter(|line| cue.wants(line))
            .map(|line| self.stage.tidy(unprefixed(line)));
        let (output, command): (Vec<_>, _) = (shown.collect(), self.stage.tidy(&cue.line()));
        self.print(&format!("    {}$ ", cue.who), "        ", &command)?;
        for line in &output {
            self.print("        ", "          ", line)?;
        }
        let run = Run {
            who: cue.who,
            command,
            expected_exit: cue.exit,
            exit: ran.exit,
            output,
        };
        if let Some(step) = self.steps.last_mut() {
            step.runs.push(run);
        }
        Ok(())
    }

    /// Runs a command without showing it.
    pub(crate) fn run(&self, cue: &Cue) -> Result<Ran, Failure> {
        let ran = self.stage.run(cue)?;
        let command = format!("{}$ {}", cue.who, cue.line());
        let what = if ran.exit != cue.exit {
            format!("ended with {}, and {} was expected", ran.exit, cue.exit)
        } else if let Some(line) = cue.missing(&ran.text) {
            format!("did not print {line:?}")
        } else {
            return Ok(ran);
        };
        Err(self.wrong(format!("`{command}` {what}:\n{}", ran.text.trim())))
    }

    /// Runs a git-quorum command with `--json`, and returns the value at this JSON pointer in its
    /// data.
    pub(crate) fn ask(
        &self,
        who: &'static str,
        args: &[&str],
        pointer: &str,
    ) -> Result<Value, Failure> {
        let cue = Cue::quorum(who, &[args, &["--json"]].concat());
        let envelope: Value = serde_json::from_slice(&self.run(&cue)?.stdout)
            .map_err(|e| self.wrong(format!("`{}` printed no JSON: {e}", cue.line())))?;
        envelope
            .pointer(&format!("/data{pointer}"))
            .cloned()
            .ok_or_else(|| self.wrong(format!("`{}` says nothing at {pointer:?}", cue.line())))
    }

    /// Runs and shows a command that must not change any ref of the server.
    pub(crate) fn show_refused(&mut self, cue: &Cue) -> Result<(), Failure> {
        let before = self.server_refs()?;
        self.show(cue)?;
        let same = self.server_refs()? == before;
        self.check("server_unchanged", same, true)
    }

    /// Returns the refs of the server and their values.
    pub(crate) fn server_refs(&self) -> Result<BTreeMap<String, String>, Failure> {
        let ran = self.run(&Cue::git(
            "server",
            &["for-each-ref", "--format=%(refname) %(objectname)"],
        ))?;
        let text = String::from_utf8_lossy(&ran.stdout).into_owned();
        let pairs = text.lines().filter_map(|line| line.split_once(' '));
        Ok(pairs
            .map(|(name, oid)| (name.to_owned(), oid.to_owned()))
            .collect())
    }

    /// Records a finding.
    ///
    /// # Errors
    /// If the finding is not as expected.
    pub(crate) fn fact(
        &mut self,
        name: &'static str,
        value: Value,
        holds: bool,
    ) -> Result<(), Failure> {
        let result = if holds {
            Ok(())
        } else {
            Err(self.wrong(format!("{name} is {value}")))
        };
        if let Some(step) = self.steps.last_mut() {
            step.facts.insert(name, value);
        }
        result
    }

    /// Records a finding that must have this value.
    pub(crate) fn check(
        &mut self,
        name: &'static str,
        value: impl Serialize,
        expected: impl Serialize,
    ) -> Result<(), Failure> {
        self.fact(name, json!(value), json!(value) == json!(expected))
    }

    /// Parses an id that a command printed.
    pub(crate) fn id(&self, value: &Value) -> Result<EntryId, Failure> {
        let text = value.as_str().unwrap_or_default();
        text.parse().map_err(|e| self.wrong(e))
    }

    /// Tries again until the condition holds, or too much time has passed.
    pub(crate) fn until(
        &self,
        what: &str,
        mut condition: impl FnMut(&Play) -> Result<bool, Failure>,
    ) -> Result<(), Failure> {
        let end = Instant::now() + DEADLINE;
        while !condition(self)? {
            if Instant::now() > end {
                return Err(self.wrong(format!("not in {} s: {what}", DEADLINE.as_secs())));
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(())
    }

    /// Returns a failure that names the present step.
    pub(crate) fn wrong(&self, what: impl std::fmt::Display) -> Failure {
        let at = self
            .steps
            .last()
            .map_or("before the first step", |step| step.name);
        failed(format!("{at}: {what}"))
    }

    /// Returns the absolute path of the server's repository.
    pub(crate) fn server_path(&self) -> String {
        self.stage.directory.join(SERVER).display().to_string()
    }
}

/// Returns the lines of an output. Joins the lines of a sentence that the gate has wrapped.
fn unwrapped(text: &str) -> Vec<String> {
    let mut lines: Vec<String> = Vec::new();
    for line in text.lines() {
        match (line.strip_prefix("remote:     "), lines.last_mut()) {
            (Some(rest), Some(last)) => {
                last.truncate(last.trim_end().len());
                last.push(' ');
                last.push_str(rest);
            }
            _ => lines.push(line.to_owned()),
        }
    }
    lines
}

/// Returns the text of a line that a remote printed, without Git's prefix. Leaves out the name of
/// the pushed ref, because the shown command already names it.
fn unprefixed(line: &str) -> &str {
    let Some(said) = line.strip_prefix("remote: ") else {
        return line;
    };
    match said.split_once(": ") {
        Some((name, message)) if name.starts_with("refs/") => message,
        _ => said,
    }
}

fn wrap(first: &str, rest: &str, text: &str) -> String {
    fill_lines(text.split(' '), WIDTH, (first, rest)).join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_of_a_remote_are_shown_without_their_prefix() {
        assert_eq!(unprefixed("remote: refs/heads/main: no [X]"), "no [X]");
        assert_eq!(
            (unprefixed("remote: a: b"), unprefixed("a: b")),
            ("a: b", "a: b")
        );
    }

    #[test]
    fn a_sentence_that_the_gate_wrapped_is_joined_again() {
        let said = "remote: main: refused [X]\nremote:   the reason is   \nremote:     long\nremote:   next: y\n    z\n";
        let lines = [
            "remote: main: refused [X]",
            "remote:   the reason is long",
            "remote:   next: y",
            "    z",
        ];
        assert_eq!(unwrapped(said), lines);
    }

    #[test]
    fn long_texts_are_wrapped_and_indented() {
        let text = wrap("1. ", "   ", &"word ".repeat(40));
        assert!(
            text.lines().all(|line| line.len() <= WIDTH) && text.lines().count() == 3,
            "{text}"
        );
        assert!(text.starts_with("1. word word") && text.contains("\n   word"));
    }
}
