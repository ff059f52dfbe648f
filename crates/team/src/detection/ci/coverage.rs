//! Finds the parts of CI that the tests leave out. In doubt, a command counts as left out.

use std::collections::BTreeSet;

use schemars::JsonSchema;
use serde::Serialize;

use super::job::is_this_system;
use super::manifests::{Manifest, Started, Unreached};
use super::rules::{Rules, has_word};
use super::scripts::{Runner, Script, started_by};
use super::shell::{Command, Shell};
use super::{Ci, Purpose, Step};
use crate::Bounded;
use crate::detection::files::{Project, Tests};
use crate::detection::patterns::matches;

/// How many scripts of the tests are looked into.
const MOST_SCRIPTS: usize = 200;

/// The rank of a command that runs tests. All others follow it.
const TEST: u8 = 0;

/// The CI of a project, compared with the tests of a panel.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Coverage {
    /// The command of the tests. `None` if there are none.
    pub check: Option<String>,
    /// The command that runs before them.
    pub setup: Option<String>,
    /// The commands of CI that the tests run too.
    pub run: Bounded<CiCommand>,
    /// The commands of CI that the tests do not run. Tests come first, and then other checks.
    pub left_out: Bounded<CiCommand>,
    /// The images of the services that CI starts. The panel starts none.
    pub services: Vec<String>,
    /// The variables that lead CI to a service, and that the tests do not get.
    pub variables: Vec<String>,
    /// The other operating systems on which CI runs.
    pub systems: Vec<String>,
    /// The languages of the project for which the tests start no program.
    pub languages: Vec<String>,
    /// The paths of the manifests that the tests do not reach, such as `Gemfile`.
    pub manifests: Vec<String>,
    /// The files of CI whose commands are unknown.
    pub unread: Vec<UnreadFile>,
}

/// A command in a file of CI.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct CiCommand {
    /// The command, a whole script with loops or conditions, or `uses: ACTION`.
    pub command: String,
    /// Where it runs. Empty at the top of the repository, and `?` if only the job knows.
    pub directory: String,
    /// The file that contains it.
    pub file: String,
    /// The first job that runs it. Empty if the file names none.
    pub job: String,
    /// The name of its step.
    pub step: Option<String>,
    /// Why CI runs it.
    pub purpose: Purpose,
    #[serde(skip)]
    pub(super) is_test: bool,
}

/// A file of CI that was not read, or only in part.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct UnreadFile {
    /// Its path, or the name under which another file includes it.
    pub file: String,
    /// The reason.
    pub why: String,
}

/// What the tests are sure to run.
pub(super) struct Run<'a> {
    rules: &'a Rules,
    /// The directory and the words of each command.
    commands: Vec<(String, Vec<String>)>,
    pub scripts: BTreeSet<Script>,
}

impl Ci {
    /// Compares CI with some tests. `given` are the names of the variables that they get.
    pub(crate) fn coverage(
        &self,
        project: &Project<'_>,
        tests: Option<&Tests>,
        given: &[String],
        manifests: &[Manifest<'_>],
    ) -> Coverage {
        let run = Run::of(&self.rules, project, tests);
        let mut steps = Vec::from_iter(&self.steps);
        steps.sort_by_cached_key(|step| self.rank(step));
        let mut seen = BTreeSet::new();
        steps.retain(|it| seen.insert((&it.file, &it.command.directory, &it.command.text)));
        let (covered, left_out): (Vec<_>, Vec<_>) =
            steps.into_iter().partition(|it| run.covers(&it.command));
        let variables = self.variables.iter().filter(|it| !given.contains(it));
        let systems = self.systems.iter().filter(|it| !is_this_system(it));
        let unread = self.unread.iter().map(|(file, why)| UnreadFile {
            file: file.clone(),
            why: why.clone(),
        });
        let unreached = self.unreached(project, tests, manifests);
        Coverage {
            check: tests.map(|it| it.check.clone()),
            setup: tests.and_then(|it| it.setup.clone()),
            run: self.listed(&covered),
            left_out: self.listed(&left_out),
            services: self.services.iter().cloned().collect(),
            variables: variables.cloned().collect(),
            systems: systems.cloned().collect(),
            languages: unreached.languages,
            manifests: unreached.manifests,
            unread: unread.collect(),
        }
    }

    /// Orders commands by how much the owner would miss them.
    fn rank(&self, step: &Step) -> (Purpose, u8) {
        let words = &self.rules.words;
        let command = &step.command.text;
        // A long script goes by the name of its step.
        let name = step.name.as_deref().unwrap_or_default();
        let text = if command.contains('\n') {
            name
        } else {
            command
        };
        let distance = if has_word(text, &words.tests) {
            TEST
        } else if words.mentions_check(text) {
            1
        } else if words.mentions_check(name) {
            2
        } else {
            3
        };
        (step.purpose, distance)
    }

    fn unreached(
        &self,
        project: &Project<'_>,
        tests: Option<&Tests>,
        manifests: &[Manifest<'_>],
    ) -> Unreached {
        let Some(tests) = tests else {
            return Unreached::default();
        };
        // The setup only installs, and so may a part of a team's one line.
        let mut run = Run::of(&self.rules, project, None);
        run.add_line(project, &tests.check, "");
        let mut started = Vec::new();
        for (directory, words) in run.commands {
            let text = words.join(" ");
            if !self.rules.commands.is_preparation(&text) {
                started.push(Started { directory, text });
            }
        }
        started.extend(run.scripts.iter().map(|script| Started {
            directory: script.directory.clone(),
            text: script.full_text(project),
        }));
        Unreached::of(&self.rules, manifests, &started)
    }

    fn listed(&self, steps: &[&Step]) -> Bounded<CiCommand> {
        let commands = steps.iter().map(|step| CiCommand {
            command: step.command.text.clone(),
            directory: step.command.directory.trim_end_matches('/').to_owned(),
            file: step.file.clone(),
            job: step.job.clone(),
            step: step.name.clone(),
            purpose: step.purpose,
            is_test: self.rank(step) == (Purpose::Check, TEST),
        });
        Bounded::first(commands.collect(), steps.len())
    }
}

impl<'a> Run<'a> {
    pub(crate) fn of(rules: &'a Rules, project: &Project<'_>, tests: Option<&Tests>) -> Self {
        let mut run = Self {
            rules,
            commands: Vec::new(),
            scripts: BTreeSet::new(),
        };
        if let Some(tests) = tests {
            for line in tests.setup.iter().chain([&tests.check]) {
                run.add_line(project, line, "");
            }
        }
        run
    }

    fn add_line(&mut self, project: &Project<'_>, line: &str, directory: &str) {
        let mut shell = Shell {
            directory: directory.to_owned(),
            stops_at_errors: false,
        };
        for command in shell.read(line) {
            let words = self.rules.commands.words_of(&command.text);
            if command.is_decisive && !command.directory.starts_with('?') && !words.is_empty() {
                for script in started_by(&words, &command.directory) {
                    self.add_script(project, script);
                }
                self.commands.push((command.directory, words));
            }
        }
    }

    /// Adds a script, and the rules that it needs. That of a package is one line of the shell, so its
    /// commands count too.
    pub(crate) fn add_script(&mut self, project: &Project<'_>, script: Script) {
        if self.scripts.len() == MOST_SCRIPTS || !self.scripts.insert(script.clone()) {
            return;
        }
        let Some(definition) = script.definition(project) else {
            return;
        };
        match script.runner {
            Runner::Package => self.add_line(project, &definition.commands, &script.directory),
            Runner::Make | Runner::Just => {
                for name in definition.needs.split_whitespace() {
                    let needed = Script {
                        name: name.to_owned(),
                        ..script.clone()
                    };
                    self.add_script(project, needed);
                }
            }
            Runner::Task | Runner::File => {}
        }
    }

    fn covers(&self, command: &Command) -> bool {
        let wanted = self.rules.commands.words_of(&command.text);
        let scripts = started_by(&wanted, &command.directory);
        if !scripts.is_empty() && scripts.iter().all(|it| self.scripts.contains(it)) {
            return true;
        }
        let stricter = &self.rules.commands.stricter;
        self.commands.iter().any(|(directory, words)| {
            *directory == command.directory
                && words.first() == wanted.first()
                && wanted.iter().all(|it| words.contains(it))
                && words
                    .iter()
                    .all(|it| wanted.contains(it) || matches(stricter, it))
        })
    }
}
