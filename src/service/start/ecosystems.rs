//! Finds the tests of a commit, with the rules of `ecosystems.toml`.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::patterns::{lines_of, matches, table, words};
use crate::charter::limits::COMMAND_BYTES;
use crate::client::Result;
use crate::quote;

/// How many directories below the top a project may lie.
const DEPTH: usize = 5;

/// The lines of the shell that prepare and run the tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Tests {
    pub setup: Option<String>,
    pub check: String,
}

/// The files of a commit, and the programs of the machine.
pub(super) struct Project<'a> {
    pub files: BTreeSet<String>,
    pub read: &'a dyn Fn(&str) -> String,
    pub has_program: &'a dyn Fn(&str) -> bool,
}

#[derive(Deserialize)]
struct Rules {
    ci: String,
    skipped: String,
    ecosystems: Vec<Ecosystem>,
    tasks: Vec<Task>,
    /// A fact holds if all conditions of one of its rows hold.
    facts: BTreeMap<String, Vec<Vec<String>>>,
    parts: BTreeMap<String, Vec<Part>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Ecosystem {
    language: String,
    when: Vec<String>,
    stands_alone: Option<String>,
    #[serde(default)]
    setup: String,
    /// What comes before a command, so that it finds the installed packages.
    #[serde(default)]
    run: String,
    check: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Task {
    file: String,
    when: Vec<String>,
    in_ci: Vec<String>,
    check: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Part {
    each: Option<String>,
    #[serde(default)]
    when: Vec<String>,
    text: String,
}

/// A directory of a project. Its `path` is empty or ends with a slash.
#[derive(Clone, Copy)]
struct Directory<'a> {
    project: &'a Project<'a>,
    rules: &'a Rules,
    path: &'a str,
}

impl Project<'_> {
    /// Returns the tests of all languages and directories. `None` if it finds none, or more than
    /// a charter can hold.
    pub fn tests(&self) -> Result<Option<Tests>> {
        let rules: Rules = table(include_str!("ecosystems.toml"))?;
        let top = Directory {
            project: self,
            rules: &rules,
            path: "",
        };
        let found = top.ecosystems();
        let at_top = Vec::from_iter(found.iter().filter(|(it, _)| it.path.is_empty()));
        let mut tasks = rules.tasks.iter();
        let task = tasks.find(|it| top.all(&it.when) && (at_top.is_empty() || top.all(&it.in_ci)));
        let (mut setups, mut checks) = (Vec::new(), Vec::new());
        if let Some(task) = task {
            let run = String::from_iter(at_top.iter().map(|(_, it)| it.run.as_str()));
            checks.push(top.command(&(run + &task.check)));
        }
        for (directory, ecosystem) in &found {
            if !ecosystem.setup.is_empty() {
                setups.push(directory.command(&ecosystem.setup));
            }
            // A task runs the tests at the top, and those of the directories that its file tests.
            let name = directory.path.trim_end_matches('/');
            if let Some(task) = task
                && (name.is_empty()
                    || top.holds(&format!(
                        "{}: *cd {name} *test*|*-C {name} *test*",
                        task.file
                    )))
            {
                continue;
            }
            checks.push(directory.command(&format!("{}{}", ecosystem.run, ecosystem.check)));
        }
        let setup = joined(&setups);
        // A part of the tests would be worse than none: it passes when the rest is broken.
        let whole = joined(&checks).filter(|line| line.len() <= COMMAND_BYTES);
        Ok(whole.map(|check| Tests { setup, check }))
    }
}

/// Returns one line that runs all commands. A `cd`, a `.` or an `||` affects only its own command.
fn joined(commands: &[String]) -> Option<String> {
    let enclosed = commands.iter().map(|it| {
        let is_simple = commands.len() == 1 || !it.contains(['&', '|']);
        if is_simple {
            it.clone()
        } else {
            format!("({it})")
        }
    });
    enclosed.reduce(|line, next| format!("{line} && {next}"))
}

impl<'a> Directory<'a> {
    /// Returns the ecosystems here and below, without those that another one tests.
    fn ecosystems(self) -> Vec<(Self, &'a Ecosystem)> {
        let mut paths = BTreeSet::from([""]);
        for file in &self.project.files {
            let ends = file.match_indices('/').take(DEPTH);
            paths.extend(ends.filter_map(|(end, _)| file.get(..=end)));
        }
        paths.retain(|path| !path.split('/').any(|it| matches(&self.rules.skipped, it)));
        let mut found: Vec<(Self, &Ecosystem)> = Vec::new();
        for path in paths {
            let here = Self { path, ..self };
            for ecosystem in &self.rules.ecosystems {
                if here.all(&ecosystem.when) && !here.is_covered(ecosystem, &found) {
                    found.push((here, ecosystem));
                }
            }
        }
        found
    }

    /// Returns whether one of `found` tests this language here.
    fn is_covered(self, ecosystem: &Ecosystem, found: &[(Self, &Ecosystem)]) -> bool {
        for (above, other) in found {
            if other.language != ecosystem.language || !self.path.starts_with(above.path) {
                continue;
            }
            if self.path == above.path || !other.stands_alone.iter().any(|it| above.holds(it)) {
                return true;
            }
        }
        false
    }

    fn all(self, conditions: &[String]) -> bool {
        conditions.iter().all(|condition| self.holds(condition))
    }

    fn holds(self, condition: &str) -> bool {
        if let Some(opposite) = condition.strip_prefix('!') {
            return !self.holds(opposite);
        }
        if let Some(name) = condition.strip_prefix('@') {
            let mut rows = self.rules.facts.get(name).into_iter().flatten();
            return rows.any(|row| self.all(row));
        }
        match condition.split_once(": ") {
            None => self.files(condition).next().is_some(),
            Some(("<path>", name)) => (self.project.has_program)(name),
            Some((files, lines)) => self.lines(files).iter().any(|it| matches(lines, it)),
        }
    }

    /// Returns the files that match, from this directory.
    fn files(self, patterns: &str) -> impl Iterator<Item = &'a str> {
        patterns.split('|').flat_map(move |pattern| {
            let start = [self.path, pattern.split('*').next().unwrap_or_default()].concat();
            let later = self.project.files.range(start.clone()..);
            let near = later.take_while(move |file| file.starts_with(&start));
            let names = near.filter_map(move |file| file.strip_prefix(self.path));
            names.filter(move |name| matches(pattern, name))
        })
    }

    fn lines(self, files: &str) -> Vec<String> {
        let top = Self { path: "", ..self };
        if files == "<ci>" {
            let mut lines = top.lines(&self.rules.ci);
            lines.retain(|line| !line.trim_start().starts_with('#'));
            return lines;
        }
        if files == "<jobs>" {
            let text = top.lines("<ci>").join(" ");
            return Vec::from_iter(text.split(" steps:").map(str::to_owned));
        }
        let mut lines = Vec::new();
        for name in self.files(files) {
            let text = (self.project.read)(&[self.path, name].concat());
            lines.extend(lines_of(name, &text));
        }
        lines
    }

    /// Returns the command of a template, for a shell at the top of the repository.
    fn command(self, template: &str) -> String {
        let line = self.expand(template);
        if self.path.is_empty() {
            return line;
        }
        let path = quote::shell_path(self.path.trim_end_matches('/').as_ref());
        format!("cd {path} && {line}")
    }

    fn expand(self, template: &str) -> String {
        let mut pieces = template.split('{');
        let mut line = pieces.next().unwrap_or_default().to_owned();
        for (name, rest) in pieces.filter_map(|piece| piece.split_once('}')) {
            let rows = self.rules.parts.get(name).into_iter().flatten();
            line.extend(rows.map(|it| self.text_of(it)).find(|it| !it.is_empty()));
            line += rest;
        }
        line
    }

    /// Returns nothing if the row does not apply.
    fn text_of(self, part: &Part) -> String {
        let mut items = BTreeSet::new();
        match part.each.as_deref().map(|it| (it, it.split_once(": "))) {
            None if self.all(&part.when) => return self.expand(&part.text),
            None => {}
            Some((files, None)) => items.extend(self.files(files).map(quote::shell_word)),
            Some((_, Some((files, wanted)))) => {
                let text = self.lines(files).join(" ");
                let found = words(&text, "_").filter(|word| matches(wanted, word));
                items.extend(found.map(str::to_owned));
            }
        }
        items.retain(|item| {
            part.when
                .iter()
                .all(|it| self.holds(&it.replace("{}", item)))
        });
        String::from_iter(items.iter().map(|item| part.text.replace("{}", item)))
    }
}

#[cfg(test)]
mod tests;
