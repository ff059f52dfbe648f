//! Finds out why the trial of the tests has failed, with the rows of `causes.toml`.

use std::path::Path;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::ecosystems::Project;
use super::patterns::{matches, table, words};
use crate::client::Result;
use crate::quote;
use crate::service::reviewer::isolation::Host;

/// The files in which a project names the variables of its tests.
const DOCUMENTS: &str = ".github/workflows/*|Makefile|README*|.env*";

/// The likely cause of a failed trial.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Cause {
    /// What the tests lack, in a sentence.
    pub why: String,
    /// What to do about it.
    pub cure: String,
}

#[derive(Deserialize)]
struct Table {
    causes: Vec<Row>,
}

#[derive(Deserialize)]
struct Row {
    lines: String,
    subject: Subject,
    names: Option<String>,
    why: String,
    cure: String,
}

/// What a row blames. *Named* means that a matching line has it. Files are uncommitted ones.
#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Subject {
    Nothing,
    NamedFile,
    ListedFile,
    DirectoryOfPath,
    NamedPath,
    NamedVariable,
    NamedVariableOfShell,
    DocumentedVariableOfShell,
}

/// A failed trial, and what the owner has that it had not.
pub(super) struct Failure<'a> {
    /// How the command ended, and its output.
    pub lines: Vec<String>,
    pub project: &'a Project<'a>,
    pub clone: &'a Path,
    pub host: &'a Host,
    /// The path and the text of the panel's settings.
    pub settings: (&'a Path, &'a str),
}

impl Failure<'_> {
    pub fn cause(&self) -> Result<Option<Cause>> {
        let Table { causes } = table(include_str!("causes.toml"))?;
        let Some((row, subject)) = causes.iter().find_map(|it| Some((it, self.subject(it)?)))
        else {
            return Ok(None);
        };
        let mut options = "--setup COMMAND".to_owned();
        if let Some(tests) = self.project.tests()?
            && let Some(setup) = &tests.setup
        {
            let (setup, check) = (quote::shell_word(setup), quote::shell_word(&tests.check));
            options = format!("--setup {setup} --check {check}");
        }
        let fill = |text: &str| {
            text.replace("{}", &quote::shell_word(&subject))
                .replace("{file}", &quote::shell_path(&self.clone.join(&subject)))
                .replace("{settings}", &quote::shell_path(self.settings.0))
                .replace("{options}", &options)
        };
        let (why, cure) = (fill(&row.why), fill(&row.cure));
        Ok(Some(Cause { why, cure }))
    }

    /// Returns what a row blames. `None` if the row does not fit.
    fn subject(&self, row: &Row) -> Option<String> {
        let lines = Vec::from_iter(self.lines.iter().filter(|it| matches(&row.lines, it)));
        if lines.is_empty() {
            return None;
        }
        let names = row.names.as_deref().unwrap_or("*");
        // A line often begins with the program that complains, and ends with what it lacks.
        let all = lines.iter().flat_map(|line| words(line, "._-/").rev());
        let mut named = all.map(|word| word.trim_end_matches('.'));
        let found = match row.subject {
            Subject::Nothing => Some(""),
            Subject::NamedFile => named
                .flat_map(ends_of)
                .filter(|it| self.lacks_file(names, it))
                .find(|it| self.clone.join(it).is_file()),
            Subject::ListedFile => names.split('|').find(|it| self.lacks_file(names, it)),
            Subject::DirectoryOfPath => {
                let directories = self.host.variable("PATH")?.to_str()?.split(':');
                directories
                    .filter_map(|it| Path::new(it).strip_prefix(self.clone).ok()?.to_str())
                    .find(|it| self.lacks_file(names, it))
            }
            Subject::NamedPath => named.find(|it| it.starts_with('/') && matches(names, it)),
            Subject::NamedVariable => named.find(|it| self.lacks_variable(names, it)),
            Subject::NamedVariableOfShell => named
                .filter(|it| self.lacks_variable(names, it))
                .find(|it| self.host.variable(it).is_some()),
            Subject::DocumentedVariableOfShell => {
                let files = self
                    .project
                    .files
                    .iter()
                    .filter(|it| matches(DOCUMENTS, it));
                let text = String::from_iter(files.map(|it| (self.project.read)(it)));
                let own = self.host.environment.iter().filter_map(|it| it.0.to_str());
                own.filter(|it| self.lacks_variable(names, it))
                    .find(|it| text.contains(it))
            }
        };
        found.map(str::to_owned)
    }

    /// Returns whether the clone has a file that matches `names`, and the tests do not get it.
    fn lacks_file(&self, names: &str, path: &str) -> bool {
        matches(names, path) && !self.is_given(path) && self.is_uncommitted(path)
    }

    /// Returns whether a word looks like a variable that matches `names`, and the tests do not get it.
    fn lacks_variable(&self, names: &str, word: &str) -> bool {
        matches(names, word)
            && !self.is_given(word)
            && word
                .chars()
                .all(|c| matches!(c, 'A'..='Z' | '0'..='9' | '_'))
    }

    /// Returns whether the tests get this variable or file.
    fn is_given(&self, name: &str) -> bool {
        name == "HOME" || words(self.settings.1, "._-/").any(|word| word == name)
    }

    fn is_uncommitted(&self, path: &str) -> bool {
        // A submodule is one entry of the commit.
        let mut above = Path::new(path).ancestors().filter_map(Path::to_str);
        !matches("/*|./*|*../*|.git/*", path)
            && self.clone.join(path).exists()
            && !above.any(|it| self.project.files.contains(it))
    }
}

/// Returns a path and each part after a slash, because it may begin with the directory of the job.
fn ends_of(path: &str) -> impl Iterator<Item = &str> {
    let starts = path.match_indices('/').map(|(at, _)| at + 1);
    [0].into_iter()
        .chain(starts)
        .filter_map(|at| path.get(at..))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Explains an output, in a clone with a committed README and these other files.
    fn explained(files: &[&str], output: &str) -> String {
        let clone = tempfile::tempdir().unwrap();
        for file in files.iter().chain(&["README.md"]) {
            let path = clone.path().join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, "SECRET_KEY=1").unwrap();
        }
        let path = format!("{}/env/bin:/usr/bin", clone.path().display());
        let variables = [("PATH", &*path), ("API_TOKEN", "1"), ("DB_URL", "1")];
        let failure = Failure {
            lines: Vec::from_iter(output.lines().map(str::to_owned)),
            project: &Project {
                files: ["README.md".to_owned()].into(),
                read: &|_| {
                    if output == "refused" {
                        "Set DB_URL."
                    } else {
                        ""
                    }
                    .to_owned()
                },
                has_program: &|_| false,
            },
            clone: clone.path(),
            host: &Host::with_variables(&variables),
            settings: (Path::new("panel.toml"), "GIVEN_NAME = 'x'"),
        };
        let cause = failure
            .cause()
            .unwrap()
            .map(|it| format!("{} {}", it.why, it.cure));
        cause.unwrap_or_default()
    }

    #[test]
    fn each_kind_of_failure_gets_its_cure() {
        for (files, output, cure) in [
            (
                &[][..],
                "EOFError: EOF when reading a line",
                "--check COMMAND",
            ),
            (
                &[],
                "The command took longer than 9 s.",
                "`timeout = SECONDS`",
            ),
            (
                &["conf/a.ini"],
                "ENOENT: open '/job/conf/a.ini'",
                "/conf/a.ini",
            ),
            (&[".env"], "KeyError: 'SECRET_KEY'", "--check-file"),
            (&[".env"], "1 failed", "--check-file"),
            (&[], "reason: self-signed certificate", "PIP_CERT"),
            (&[], "No toolchain found for type jdk", "toolchains.xml"),
            (
                &[],
                "'m' requires a different Python",
                "in place of python3",
            ),
            (&[".env"], "KeyError: 'API_TOKEN'", "--env API_TOKEN"),
            (
                &[],
                "sh: 1: NEW_NAME: parameter not set",
                "--env NEW_NAME=VALUE",
            ),
            (&[], "refused", "--env DB_URL"),
            (&[], "/bin/sh: 1: ./t: Permission denied", "not executable"),
            (
                &[],
                "t: error while loading shared libraries: liba.so: cannot open shared object file: No such file",
                "--env LD_LIBRARY_PATH",
            ),
            (
                &[],
                "/bin/cat: /usr: Permission denied",
                "`read = [\"/usr\"]`",
            ),
            (&[], "mkdir '/tmp/a': Permission denied", "$TMPDIR"),
            (
                &["env/bin/python"],
                "No module named a",
                "env/bin is in your clone",
            ),
            (&["node_modules/a"], "sh: 1: jest: not found", "--setup"),
        ] {
            let text = explained(files, output);
            assert!(text.contains(cure), "{output}: {text}");
        }
    }

    #[test]
    fn an_ordinary_failure_gets_no_cause() {
        for output in ["1 != 2", "README.md: not found", "GIVEN_NAME is not set"] {
            assert_eq!(
                explained(&[".venv/a"], &format!("{output}.")),
                "",
                "{output}"
            );
        }
    }
}
