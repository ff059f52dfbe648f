//! Finds the tests of a commit, with the rules of `ecosystems.toml`.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::limits::COMMAND_BYTES;
use git_quorum_repository::quote;
use serde::Deserialize;

use super::ci::{Ci, Coverage, Manifest, Proposal};
use super::files::{Project, Tests};
use super::patterns::{lines_of, matches, table, words};
use crate::Result;

/// How many directories below the top a project may lie.
const DEPTH: usize = 5;

/// The files that mark the directory in which a workspace of JavaScript is installed.
const JS_ROOT: &str =
    "package-lock.json|pnpm-lock.yaml|pnpm-workspace.yaml|yarn.lock|bun.lock|bun.lockb";

#[derive(Deserialize)]
struct Rules {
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
    ci: &'a Ci,
    path: &'a str,
}

impl Project<'_> {
    /// Returns the tests of all languages and directories, after the lint, type-check and build
    /// scripts of CI. `None` if it finds none, or more tests than a charter can hold.
    pub fn tests(&self) -> Result<Option<Tests>> {
        let rules: Rules = table(include_str!("ecosystems.toml"))?;
        let ci = Ci::read(self)?;
        let top = Directory {
            project: self,
            rules: &rules,
            ci: &ci,
            path: "",
        };
        let found = top.ecosystems();
        let at_top = Vec::from_iter(found.iter().filter(|(it, _)| it.path.is_empty()));
        let mut tasks = rules.tasks.iter();
        let task = tasks.find(|it| top.all(&it.when) && (at_top.is_empty() || top.all(&it.in_ci)));
        let (mut setups, mut checks) = (Vec::new(), Vec::new());
        let run = String::from_iter(at_top.iter().map(|(_, it)| it.run.as_str()));
        if let Some(task) = task {
            checks.push(top.command(&format!("{run}{}", task.check)));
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
        // A part of the tests would be worse than none: it passes when the rest is broken.
        if !fits(&checks) {
            return Ok(None);
        }
        // The scripts come first. They fail sooner, and the output then ends with the tests.
        let mut added = 0;
        for proposal in &ci.proposals(self, Tests::of(&setups, &checks).as_ref()) {
            let (setup, command) = top.script(proposal, &run);
            checks.insert(added, command);
            if !fits(&checks) {
                checks.remove(added);
                continue;
            }
            added += 1;
            if let Some(setup) = setup
                && !setups.contains(&setup)
            {
                setups.push(setup);
            }
        }
        Ok(Tests::of(&setups, &checks))
    }

    /// Compares some tests with the CI and the manifests. `given` are the names of their variables.
    pub fn coverage(&self, tests: Option<&Tests>, given: &[String]) -> Result<Coverage> {
        let rules: Rules = table(include_str!("ecosystems.toml"))?;
        let ci = Ci::read(self)?;
        let top = Directory {
            project: self,
            rules: &rules,
            ci: &ci,
            path: "",
        };
        let mut manifests = ci.manifests(self);
        manifests.retain(|manifest| !rules.skips(manifest.directory));
        for manifest in &mut manifests {
            manifest.stands_alone = top.leaves_out(manifest);
        }
        Ok(ci.coverage(self, tests, given, &manifests))
    }
}

impl Rules {
    fn skips(&self, directory: &str) -> bool {
        directory.split('/').any(|it| matches(&self.skipped, it))
    }
}

impl Tests {
    fn of(setups: &[String], checks: &[String]) -> Option<Self> {
        Some(Self {
            setup: joined(setups),
            check: joined(checks)?,
        })
    }
}

/// Returns whether a charter can hold the line that runs these commands.
fn fits(commands: &[String]) -> bool {
    joined(commands).is_none_or(|line| line.len() <= COMMAND_BYTES)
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

/// Returns the top, and each directory on the way from there to this one.
fn directories_down_to(path: &str) -> impl DoubleEndedIterator<Item = &str> {
    let ends = path.match_indices('/');
    [""].into_iter()
        .chain(ends.filter_map(|(end, _)| path.get(..=end)))
}

impl<'a> Directory<'a> {
    /// Returns the ecosystems here and below, without those that another one tests.
    fn ecosystems(self) -> Vec<(Self, &'a Ecosystem)> {
        let mut paths = BTreeSet::from([""]);
        for file in &self.project.files {
            let ends = file.match_indices('/').take(DEPTH);
            paths.extend(ends.filter_map(|(end, _)| file.get(..=end)));
        }
        paths.retain(|path| !self.rules.skips(path));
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

    /// Returns whether the tests of all directories above a manifest leave it out.
    fn leaves_out(self, manifest: &Manifest<'a>) -> bool {
        let rows = self.rules.ecosystems.iter();
        let mut rows = rows.filter(|row| row.when.iter().any(|file| file == manifest.name));
        let Some(condition) = rows.find_map(|row| row.stands_alone.as_ref()) else {
            return false;
        };
        directories_down_to(manifest.directory)
            .filter(|path| *path != manifest.directory)
            .all(|path| Self { path, ..self }.holds(condition))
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
        if files == "<ci>" {
            let mut lines = Vec::from_iter(self.ci.lines());
            for file in self.ci.unread_files() {
                if self.project.files.contains(file) {
                    lines.extend(lines_of(file, &(self.project.read)(file)));
                }
            }
            lines.retain(|line| !line.trim_start().starts_with('#'));
            return lines;
        }
        if files == "<ci-text>" {
            let mut lines = Vec::new();
            for file in self.ci.files() {
                lines.extend(lines_of(file, &(self.project.read)(file)));
            }
            return lines;
        }
        if files == "<jobs>" {
            return self.ci.jobs();
        }
        let mut lines = Vec::new();
        for name in self.files(files) {
            let text = (self.project.read)(&[self.path, name].concat());
            lines.extend(lines_of(name, &text));
        }
        lines
    }

    /// Returns the setup and the command of a script of CI. `run` activates the packages at the top.
    fn script(self, proposal: &'a Proposal, run: &str) -> (Option<String>, String) {
        let path = proposal.directory.as_str();
        let here = Self { path, ..self };
        if !proposal.is_of_package {
            let run = if path.is_empty() { run } else { "" };
            return (None, here.at_top(format!("{run}{}", proposal.command)));
        }
        let mut above = directories_down_to(path).map(|path| Self { path, ..self });
        let root = above.rfind(|it| it.holds(JS_ROOT)).unwrap_or(here);
        let line = format!("{} {}", root.expand("{js}"), proposal.command);
        (Some(root.command("{js-setup}")), here.at_top(line))
    }

    /// Returns the command of a template, for a shell at the top of the repository.
    fn command(self, template: &str) -> String {
        self.at_top(self.expand(template))
    }

    /// Returns a line of this directory for a shell at the top of the repository.
    fn at_top(self, line: String) -> String {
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
