//! Chooses the lint, type-check and build scripts of CI that the tests should run too.

use std::collections::BTreeSet;

use git_quorum_repository::quote;

use super::coverage::Run;
use super::rules::has_word;
use super::scripts::{Runner, Script, started_by};
use super::shell::Shell;
use super::{Ci, Purpose};
use crate::detection::files::{Project, Tests};
use crate::detection::patterns::matches;

/// How many scripts are examined. The command of a check has no room for more.
const MOST_SCRIPTS: usize = 50;

/// A script that the tests should run.
pub struct Proposal {
    /// Where it runs. Empty, or with a slash at its end.
    pub directory: String,
    /// Whether `command` follows a package manager, which must install the packages first.
    pub is_of_package: bool,
    /// It is made from the name of the script, and has no other text of CI.
    pub command: String,
}

impl Ci {
    /// Returns the scripts to add to the tests, in the order of CI.
    pub fn proposals(&self, project: &Project<'_>, tests: Option<&Tests>) -> Vec<Proposal> {
        // Lint alone would hide from the owner that her tests were not found.
        if tests.is_none() && self.runs_tests() {
            return Vec::new();
        }
        let mut run = Run::of(&self.rules, project, tests);
        let mut proposals = Vec::new();
        for script in self.candidates().into_iter().take(MOST_SCRIPTS) {
            if !run.scripts.contains(&script) && self.is_safe(project, &script) {
                proposals.push(Proposal {
                    directory: script.directory.clone(),
                    is_of_package: script.runner == Runner::Package,
                    command: command_of(project, &script),
                });
                run.add_script(project, script);
            }
        }
        proposals
    }

    fn runs_tests(&self) -> bool {
        let mut checks = self.steps.iter().filter(|it| it.purpose == Purpose::Check);
        checks.any(|it| has_word(&it.command.text, &self.rules.words.tests))
    }

    /// Returns the scripts with the name of a check that CI runs for each change.
    fn candidates(&self) -> Vec<Script> {
        let words = &self.rules.words;
        let mut seen = BTreeSet::new();
        let mut found = Vec::new();
        for job in self.steps.chunk_by(|a, b| a.job == b.job) {
            for step in job {
                let command = self.rules.commands.words_of(&step.command.text);
                for script in started_by(&command, &step.command.directory) {
                    if step.may_propose
                        && has_word(&script.name, &words.checks)
                        && !has_word(&script.name, &words.unsuitable)
                        && seen.insert(script.clone())
                    {
                        found.push(script);
                    }
                }
                if has_word(&step.command.text, &words.generators) {
                    break;
                }
            }
        }
        found
    }

    /// Returns whether the project defines a script, it has no effect beyond its directory, and this
    /// machine can run it.
    fn is_safe(&self, project: &Project<'_>, script: &Script) -> bool {
        if script.definition(project).is_none() {
            return false;
        }
        let text = format!("{}\n{}", script.name, script.full_text(project));
        if self.rules.words.mentions_release(&text) || has_word(&text, &self.rules.words.effects) {
            return false;
        }
        let runner = match script.runner {
            // The setup installs the programs of a package.
            Runner::Package => return true,
            Runner::Make => "make",
            Runner::Just => "just",
            Runner::Task => "task",
            Runner::File if is_shell_script(project, script) => "bash",
            Runner::File => return false,
        };
        let reached = script.reach(project);
        let mut lines = reached.iter().flat_map(|it| it.commands.lines());
        (project.has_program)(runner) && lines.all(|line| self.has_programs(project, line))
    }

    /// Returns whether this machine has the programs that a line starts. CI may install a linter
    /// that is missing here.
    fn has_programs(&self, project: &Project<'_>, line: &str) -> bool {
        let mut shell = Shell {
            directory: String::new(),
            stops_at_errors: true,
        };
        let commands = shell.read(line.trim_start_matches(['@', '-', '+']));
        commands.iter().all(|command| {
            let mut words = command.text.split_whitespace();
            let Some(first) = words.find(|word| !word.contains('=')) else {
                return true;
            };
            // By custom, `$(CARGO)` stands for `cargo`.
            let program = first.trim_matches(['$', '(', ')', '{', '}']).to_lowercase();
            matches(&self.rules.commands.builtins, &program) || (project.has_program)(&program)
        })
    }
}

fn command_of(project: &Project<'_>, script: &Script) -> String {
    let name = quote::shell_word(&script.name);
    let source = script.source(project).unwrap_or_default();
    match script.runner {
        Runner::Package => format!("run {name}"),
        Runner::Make if is_phony(&source, &script.name) => format!("make {name}"),
        // Make runs nothing, and passes, once a change adds a file with the name of the target.
        Runner::Make => format!("make -B {name}"),
        Runner::Just => format!("just {name}"),
        Runner::Task => format!("task {name}"),
        Runner::File => format!("bash {name}"),
    }
}

fn is_shell_script(project: &Project<'_>, script: &Script) -> bool {
    let source = script.source(project).unwrap_or_default();
    let first_line = source.lines().next().unwrap_or_default();
    script.name.ends_with(".sh") || matches("#!*/sh|#!*bash|#!* sh", first_line)
}

fn is_phony(makefile: &str, target: &str) -> bool {
    let lists = makefile.lines().filter_map(|it| it.strip_prefix(".PHONY:"));
    lists.flat_map(str::split_whitespace).any(|it| it == target)
}
