//! The scripts and tasks that a project defines: which of them a command starts, and what they run.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::shell::{file_inside, inside, join_continued_lines};
use super::yaml::{self, items, json_at, text_at};
use crate::detection::files::Project;
use crate::detection::patterns::{matches, words};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Runner {
    /// npm, pnpm, Yarn or Bun.
    Package,
    Make,
    Just,
    Task,
    /// The script is a committed file.
    File,
}

/// A script, as a command without further arguments starts it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Script {
    pub runner: Runner,
    /// Where it runs. Empty, or with a slash at its end.
    pub directory: String,
    pub name: String,
}

#[derive(Clone, Default)]
pub(super) struct Definition {
    /// A text that names the tasks which run first.
    pub needs: String,
    /// Its commands, a line each.
    pub commands: String,
}

/// Returns the scripts that a command would start if the project defined them.
pub(super) fn started_by(words: &[String], directory: &str) -> Vec<Script> {
    let words = Vec::from_iter(words.iter().map(String::as_str));
    let Some((program, arguments)) = words.split_first() else {
        return Vec::new();
    };
    let (directory, arguments) = match arguments {
        ["-C" | "--prefix" | "--dir" | "--cwd", path, rest @ ..] => (inside(directory, path), rest),
        _ => (directory.to_owned(), arguments),
    };
    let (runner, names) = match (*program, arguments) {
        ("npm" | "pnpm" | "yarn" | "bun", ["run" | "run-script", name]) => {
            (Runner::Package, vec![*name])
        }
        // These are commands of Bun itself.
        ("bun", ["test" | "build"]) => return Vec::new(),
        ("npm", [name @ "test"]) | ("pnpm" | "yarn" | "bun", [name]) => {
            (Runner::Package, vec![*name])
        }
        ("make", names) => (Runner::Make, names.to_vec()),
        ("task", names) => (Runner::Task, names.to_vec()),
        ("just", [name]) => (Runner::Just, vec![*name]),
        ("sh" | "bash", [file]) => (Runner::File, vec![*file]),
        (file, []) if file.contains('/') => (Runner::File, vec![file]),
        _ => return Vec::new(),
    };
    let names = Vec::from_iter(names.iter().map(|name| name.trim_start_matches("./")));
    if !names.iter().all(|name| is_plain(name)) {
        return Vec::new();
    }
    Vec::from_iter(names.iter().map(|name| Script {
        runner,
        directory: directory.clone(),
        name: (*name).to_owned(),
    }))
}

/// Returns whether a word is neither an option nor an assignment, and means nothing to a shell.
fn is_plain(word: &str) -> bool {
    let mut characters = word.chars();
    !word.starts_with('-') && characters.all(|c| c.is_alphanumeric() || "_-:./".contains(c))
}

impl Script {
    /// Returns the text of the file that defines it.
    pub(crate) fn source(&self, project: &Project<'_>) -> Option<String> {
        let names: &[&str] = match self.runner {
            Runner::Package => &["package.json"],
            Runner::Make => &["GNUmakefile", "makefile", "Makefile"],
            Runner::Just => &["justfile", "Justfile", ".justfile"],
            Runner::Task => &["Taskfile.yml", "Taskfile.yaml"],
            Runner::File => &[self.name.as_str()],
        };
        let mut files = names.iter().map(|name| file_inside(&self.directory, name));
        let file = files.find(|file| project.files.contains(file))?;
        Some((project.read)(&file))
    }

    /// Returns all scripts in the file that defines it. A malformed file has none.
    fn siblings(&self, project: &Project<'_>) -> BTreeMap<String, Definition> {
        let Some(text) = self.source(project) else {
            return BTreeMap::new();
        };
        match self.runner {
            Runner::Package => package_scripts(&text),
            Runner::Make | Runner::Just => recipes(&text, self.runner),
            Runner::Task => tasks(&text),
            Runner::File => {
                let definition = Definition {
                    needs: String::new(),
                    commands: join_continued_lines(&text),
                };
                BTreeMap::from([(self.name.clone(), definition)])
            }
        }
    }

    pub(crate) fn definition(&self, project: &Project<'_>) -> Option<Definition> {
        self.siblings(project).remove(&self.name)
    }

    /// Returns its definition, and those of all scripts in its file that it may start. Any word
    /// that names a script counts.
    pub(crate) fn reach(&self, project: &Project<'_>) -> Vec<Definition> {
        let mut others = self.siblings(project);
        let mut pending = vec![self.name.clone()];
        let mut reached = Vec::new();
        while let Some(name) = pending.pop() {
            if let Some(definition) = others.remove(&name) {
                pending.extend(words(&definition.text(), "_-:.*").map(str::to_owned));
                reached.push(definition);
            } else if name.contains(":*") {
                // As in `npm-run-all lint:*`.
                pending.extend(others.keys().filter(|it| matches(&name, it)).cloned());
            }
        }
        reached
    }

    /// Returns all text that may run with it: its reach, the scripts of that name in the packages
    /// below, which a workspace may start, and the shell scripts that these name.
    pub(crate) fn full_text(&self, project: &Project<'_>) -> String {
        let mut definitions = self.reach(project);
        for file in &project.files {
            if let Some(directory) = file.strip_suffix("package.json")
                && directory.starts_with(&self.directory)
            {
                let member = Self {
                    runner: Runner::Package,
                    directory: directory.to_owned(),
                    name: self.name.clone(),
                };
                definitions.extend(member.reach(project));
            }
        }
        let mut text = String::from_iter(definitions.iter().map(Definition::text));
        let named = words(&text, "_-./").filter(|word| word.ends_with(".sh"));
        for file in BTreeSet::from_iter(named.map(|it| file_inside(&self.directory, it))) {
            if project.files.contains(&file) {
                text += &(project.read)(&file);
            }
        }
        text
    }
}

impl Definition {
    fn text(&self) -> String {
        format!("{}\n{}\n", self.needs, self.commands)
    }
}

fn package_scripts(text: &str) -> BTreeMap<String, Definition> {
    let text = text.trim_start_matches('\u{feff}');
    let package: Value = serde_json::from_str(text).unwrap_or_default();
    let scripts = package.get("scripts").and_then(Value::as_object);
    let mut found = BTreeMap::new();
    for (name, command) in scripts.into_iter().flatten() {
        let definition = Definition {
            needs: format!("pre{name} post{name}"),
            commands: command.as_str().unwrap_or_default().to_owned(),
        };
        found.insert(name.clone(), definition);
    }
    found
}

/// Reads the rules of Make or just: `names: needs`, and indented commands below.
fn recipes(text: &str, runner: Runner) -> BTreeMap<String, Definition> {
    /// How many targets of one rule are kept. Each gets a copy of the commands.
    const MOST_TARGETS: usize = 16;

    let mut found: BTreeMap<String, Definition> = BTreeMap::new();
    let mut current: Vec<String> = Vec::new();
    for line in join_continued_lines(text).lines() {
        if line.starts_with([' ', '\t']) {
            for name in &current {
                let definition = found.entry(name.clone()).or_default();
                definition.commands += &format!("{}\n", line.trim());
            }
        } else if let Some((head, rest)) = line.split_once(':')
            && !line.starts_with('#')
            && !rest.starts_with('=')
        {
            // In just, parameters follow the name.
            let count = if runner == Runner::Just {
                1
            } else {
                MOST_TARGETS
            };
            let names = head.trim_start_matches('@').split_whitespace().take(count);
            current = names.map(str::to_owned).collect();
            let needs = rest.split('#').next().unwrap_or_default();
            for name in &current {
                found.entry(name.clone()).or_default().needs += &format!(" {needs}");
            }
        }
    }
    found
}

fn tasks(text: &str) -> BTreeMap<String, Definition> {
    let documents = yaml::parse(text).unwrap_or_default();
    let tasks = documents
        .iter()
        .filter_map(|it| it.get("tasks")?.as_object());
    let mut found = BTreeMap::new();
    for (name, task) in tasks.flatten() {
        let list = items(task.get("cmds").unwrap_or(task)).iter();
        let commands = list.filter_map(|it| it.as_str().or(text_at(it, &["cmd"])));
        let definition = Definition {
            needs: json_at(task, &["deps", "cmds"]),
            commands: Vec::from_iter(commands).join("\n"),
        };
        found.insert(name.clone(), definition);
    }
    found
}
