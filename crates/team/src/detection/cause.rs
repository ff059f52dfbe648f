//! Finds out why the trial of the tests has failed, with the rows of `causes.toml`.

use std::fs::File;
use std::path::Path;

use git_quorum_repository::quote;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::files::{Project, Tests};
use super::patterns::{lines_of, matches, table, words};
use super::test_output::names_a_test;
use crate::Result;
use crate::file::with_real_directory;
use crate::host::Host;
use crate::runtime::jobs::{imported_by_shell, is_missing_toolchain};

/// The directories of a clone into which package managers install programs.
const INSTALLED: [&str; 3] = ["node_modules/.bin", ".venv/bin", "venv/bin"];

/// The paths that `--read` cannot help with: every job reads the system, and has its own directories.
const ALWAYS_READABLE: &str = "/usr/*|/bin/*|/lib*/*|/etc/*|/proc/*|/dev/std*|*/git-quorum/*";

/// Longer lines are data, and no messages.
const LINE_BYTES: usize = 1000;

/// The cause of a failed trial.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Cause {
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
#[serde(deny_unknown_fields)]
struct Row {
    lines: String,
    subject: Subject,
    #[serde(default)]
    confined: bool,
    why: String,
    panel: String,
    team: String,
}

/// What a row blames.
#[derive(Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Subject {
    Nothing,
    /// Nothing, if some line reports a denied permission.
    Denial,
    /// A program that is installed in the clone.
    ProgramOfClone,
    /// This interpreter, if the owner's shell finds it in the clone. The tests get another one.
    Interpreter(String),
    /// A module that the owner's Python imports from the clone.
    EditableInstall,
    /// Nothing, if the line says that a toolchain is missing.
    MissingToolchain,
    /// A file that the clone has and the commit lacks.
    UncommittedFile,
    /// A variable that the tests do not get.
    Variable,
    /// The same, if the owner's shell has it.
    VariableOfShell,
    /// Any absolute path.
    Path,
    /// A file or directory outside the clone that the owner can read.
    ReadablePath,
}

/// A failed trial, and what the owner has that it had not.
pub struct Failure<'a> {
    /// How the command ended, and its output.
    pub lines: Vec<String>,
    pub project: &'a Project<'a>,
    pub clone: &'a Path,
    pub host: &'a Host,
    pub tester: Tester<'a>,
}

/// Who has run the tests. That decides the cure.
pub enum Tester<'a> {
    /// A panel, with the path and the text of its settings.
    Panel { file: &'a Path, settings: &'a str },
    Member {
        /// The names of the variables that the tests have got, with spaces between them.
        variables: &'a str,
        is_confined: bool,
        /// What comes before another command for the tests, such as `--check`.
        option: &'a str,
    },
}

impl Failure<'_> {
    /// Returns `None` unless the output proves a cause.
    pub fn cause(&self) -> Result<Option<Cause>> {
        let Table { causes } = table(include_str!("causes.toml"))?;
        let Some((row, subject)) = causes.iter().find_map(|it| Some((it, self.subject(it)?)))
        else {
            return Ok(None);
        };
        let tests = self.project.tests()?.filter(|it| it.setup.is_some());
        let cure = match self.tester {
            Tester::Panel { file, .. } => cure_of_panel(row, file, tests),
            Tester::Member { option, .. } => cure_of_team(row, option, tests),
        };
        Ok(Some(Cause {
            why: self.fill(&row.why, &subject),
            cure: self.fill(&cure, &subject),
        }))
    }

    fn fill(&self, text: &str, subject: &str) -> String {
        let namespaces = "allow user namespaces, and run the command again. On Ubuntu, \
                          `sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0` allows them \
                          for all programs until the next boot";
        text.replace("{namespaces}", namespaces)
            .replace("{}", &quote::shell_word(subject))
            .replace("{file}", &quote::shell_path(&self.clone.join(subject)))
    }

    /// Returns what a row blames. `None` if the row does not fit.
    fn subject(&self, row: &Row) -> Option<String> {
        if row.confined && !self.is_confined() {
            return None;
        }
        let any_subject = row.lines.replace("{}", "*");
        for line in self.lines.iter().map(|it| it.trim()) {
            if line.len() > LINE_BYTES || !matches(&any_subject, line) || names_a_test(line) {
                continue;
            }
            if matches!(row.subject, Subject::MissingToolchain) && !is_missing_toolchain(line) {
                continue;
            }
            for word in words(line, "._-/") {
                if matches(&row.lines.replace("{}", word), line)
                    && let Some(subject) = self.blame(&row.subject, word)
                {
                    return Some(subject);
                }
            }
        }
        None
    }

    fn blame(&self, subject: &Subject, word: &str) -> Option<String> {
        match subject {
            Subject::Nothing | Subject::MissingToolchain => Some(String::new()),
            Subject::EditableInstall => self.is_editable_install(word).then(|| word.to_owned()),
            Subject::Denial => {
                let is_denied = self
                    .lines
                    .iter()
                    .any(|it| matches("*permission denied*", it));
                is_denied.then(String::new)
            }
            Subject::ProgramOfClone => self.program_of_clone(word),
            Subject::Interpreter(name) => {
                let paths = self.searched_in_clone(name);
                paths.into_iter().find(|it| self.lacks_file(it))
            }
            Subject::UncommittedFile => {
                let mut paths = ends_of(word.trim_start_matches("./"));
                paths.find(|it| self.lacks_file(it)).map(str::to_owned)
            }
            Subject::Variable => self.lacks_variable(word).then(|| word.to_owned()),
            Subject::VariableOfShell => {
                let is_set = self.host.variable(word).is_some();
                (is_set && self.lacks_variable(word)).then(|| word.to_owned())
            }
            Subject::Path => word.starts_with('/').then(|| word.to_owned()),
            Subject::ReadablePath => self.readable_path(word),
        }
    }

    fn is_editable_install(&self, module: &str) -> bool {
        let scratch = &self.host.options.scratch;
        let directories = imported_by_shell(self.clone, &self.host.environment, scratch);
        let mut packages = directories.iter().map(|directory| directory.join(module));
        packages.any(|package| package.is_dir() || package.with_extension("py").is_file())
    }

    /// Returns the path in the clone of a program that the owner's shell or package manager finds.
    fn program_of_clone(&self, word: &str) -> Option<String> {
        let mut paths = Vec::new();
        if word.contains('/') {
            let ends = ends_of(word).filter(|it| it.contains("bin/"));
            paths.extend(ends.map(str::to_owned));
        } else {
            paths.extend(self.searched_in_clone(word));
            paths.extend(INSTALLED.map(|it| format!("{it}/{word}")));
        }
        paths.into_iter().find(|path| self.lacks_file(path))
    }

    /// Returns the paths in the clone at which the owner's shell looks for a program.
    fn searched_in_clone(&self, program: &str) -> Vec<String> {
        let search = self.host.variable("PATH").and_then(|it| it.to_str());
        let mut paths = Vec::new();
        for directory in search.unwrap_or_default().split(':') {
            let path = Path::new(directory).join(program);
            let real = with_real_directory(&path);
            if let Ok(own) = path
                .strip_prefix(self.clone)
                .or(real.strip_prefix(self.clone))
            {
                paths.push(own.display().to_string());
            }
        }
        paths
    }

    /// Returns the path that the tests must be allowed to read. A virtual environment of Python works
    /// only as a whole.
    fn readable_path(&self, word: &str) -> Option<String> {
        let path = Path::new(word);
        let is_given = path
            .ancestors()
            .filter_map(Path::to_str)
            .any(|it| self.is_given(it));
        let is_outside = path.is_absolute() && !path.starts_with(self.clone);
        // Opening a pipe would wait, and reading does not help with a socket.
        let is_ordinary = path.is_file() || path.is_dir();
        if is_given || !is_outside || !is_ordinary || matches(ALWAYS_READABLE, word) {
            return None;
        }
        File::open(path).ok()?;
        let environment = path.ancestors().find(|it| it.join("pyvenv.cfg").is_file());
        Some(environment.unwrap_or(path).display().to_string())
    }

    /// Returns whether the clone has a file, and the tests do not get it.
    fn lacks_file(&self, path: &str) -> bool {
        // A submodule is one entry of the commit.
        let mut above = Path::new(path).ancestors().filter_map(Path::to_str);
        !matches("/*|./*|*../*|.git/*", path)
            && !self.is_given(path)
            && self.clone.join(path).is_file()
            && !above.any(|it| self.project.files.contains(it))
    }

    /// Returns whether a word looks like a variable, and the tests do not get it.
    fn lacks_variable(&self, word: &str) -> bool {
        let mut characters = word.chars();
        word.starts_with(|c: char| c.is_ascii_uppercase())
            && characters.all(|c| matches!(c, 'A'..='Z' | '0'..='9' | '_'))
            && word != "HOME"
            && !self.is_given(word)
    }

    /// Returns whether the settings name a variable or a file.
    fn is_given(&self, name: &str) -> bool {
        let text = match self.tester {
            Tester::Panel { settings, .. } => settings,
            Tester::Member { variables, .. } => variables,
        };
        words(text, "._-/").any(|word| word == name)
    }

    fn is_confined(&self) -> bool {
        let settings = match self.tester {
            Tester::Panel { settings, .. } => lines_of("panel.toml", settings),
            Tester::Member { is_confined, .. } => return is_confined,
        };
        let unconfined = "confine = false|testers.tests.confine = false";
        !settings.iter().any(|line| matches(unconfined, line))
    }
}

/// `tests` are those that were found, if they have a setup.
fn cure_of_panel(row: &Row, settings: &Path, tests: Option<Tests>) -> String {
    let mut options = "--setup COMMAND".to_owned();
    if let Some(Tests {
        setup: Some(setup),
        check,
    }) = &tests
    {
        let setup = quote::shell_word(setup);
        options = format!("--setup {setup} --check {}", quote::shell_word(check));
    }
    let unconfined = "As a last resort, `confine = false` under [testers.tests] in {settings} \
                      lets proposed code read your keys and change all your files";
    row.panel
        .replace("{unconfined}", unconfined)
        .replace("{settings}", &quote::shell_path(settings))
        .replace("{options}", &options)
}

fn cure_of_team(row: &Row, option: &str, tests: Option<Tests>) -> String {
    let line = tests.map_or("COMMAND".to_owned(), |it| quote::shell_word(&it.line()));
    let unconfined = "As a last resort, `git config quorum.unconfined true` lets approved code read \
                      your keys and change all your files";
    row.team
        .replace("{unconfined}", unconfined)
        .replace("{check}", option)
        .replace("{found}", &line)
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

    /// Explains an output, in a clone with a committed README and these other files. `OUT` stands for
    /// the directory above the clone.
    fn explained_with(settings: &str, files: &[&str], output: &str) -> String {
        let top = tempfile::tempdir().unwrap();
        let clone = top.path().join("clone");
        for file in files.iter().chain(&["README.md"]) {
            let path = clone.join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, "").unwrap();
        }
        let top = top.path().to_str().unwrap();
        let path = format!("{}/env/bin:/usr/bin", clone.display());
        let variables = [("PATH", &*path), ("API_TOKEN", "1"), ("DB_URL", "1")];
        let failure = Failure {
            lines: Vec::from_iter(output.lines().map(|it| it.replace("OUT", top))),
            project: &Project {
                files: ["README.md".to_owned()].into(),
                read: &|_| "Set DB_URL.".to_owned(),
                has_program: &|_| false,
            },
            clone: &clone,
            host: &Host::with_variables(&variables),
            tester: Tester::Panel {
                file: Path::new("panel.toml"),
                settings: &settings.replace("OUT", top),
            },
        };
        let cause = failure.cause().unwrap();
        let text = cause.map(|it| format!("{} {}", it.why, it.cure));
        text.unwrap_or_default().replace(top, "OUT")
    }

    fn explained(files: &[&str], output: &str) -> String {
        explained_with("GIVEN_NAME = 'x'", files, output)
    }

    #[test]
    fn each_kind_of_failure_gets_its_cure() {
        let files = [
            "conf/a.ini",
            "env/bin/tox",
            "node_modules/.bin/jest",
            "../data",
        ];
        for (output, cure) in [
            ("EOFError: EOF when reading a line", "--check COMMAND"),
            ("The command took longer than 9 s.", "`timeout = SECONDS`"),
            (
                "ENOENT: open '/job/conf/a.ini'",
                "--check-file OUT/clone/conf/a.ini",
            ),
            ("npm error reason: self-signed certificate", "PIP_CERT"),
            ("No toolchain found for type jdk", "toolchains.xml"),
            ("'m' requires a different Python", "in place of python3"),
            ("KeyError: 'API_TOKEN'", "--env API_TOKEN"),
            ("sh: 1: NEW_NAME: parameter not set", "--env NEW_NAME=VALUE"),
            ("/bin/sh: 1: ./t: Permission denied", "not executable"),
            (
                "t: error while loading shared libraries: a.so",
                "--env LD_LIBRARY_PATH",
            ),
            ("/bin/cat: OUT/data: Permission denied", "--read OUT/data."),
            (
                "/bin/cat: OUT/data: No such file or directory",
                "--read OUT/data.",
            ),
            ("mkdir '/var/a': Permission denied", "may not write /var/a"),
            ("sh: 1: tox: not found", "env/bin/tox is in your clone"),
            ("sh: 1: jest: not found", "--setup"),
            ("error: toolchain '2.0' is not installed", "the toolchain"),
        ] {
            let text = explained(&files, output);
            assert!(text.contains(cure), "{output}: {text}");
        }
    }

    #[test]
    fn a_missing_package_names_the_interpreter_that_is_active_in_the_clone() {
        for (interpreter, output) in [
            (
                "env/bin/python3",
                "/usr/bin/python3: No module named pytest",
            ),
            (
                "env/bin/python3",
                "ModuleNotFoundError: No module named 'a.b'",
            ),
            (
                "env/bin/python3",
                "ImportError: cannot import name 'a' from 'b'",
            ),
            ("env/bin/node", "Error: Cannot find module 'a'"),
        ] {
            let text = explained(&[interpreter], output);
            assert!(
                text.contains(interpreter) && text.contains("--setup"),
                "{text}"
            );
            let unrelated = ["inactive/bin/python3", "env/bin/ruby"];
            assert_eq!(explained(&unrelated, output), "", "{output}");
            assert_eq!(explained(&[interpreter], "1 != 2"), "");
        }
    }

    #[test]
    fn an_unreadable_path_gets_the_narrowest_cure_first_and_the_cost_of_the_last() {
        let files = ["../venv/pyvenv.cfg", "../venv/lib/a.py"];
        let output = "PermissionError: [Errno 13] Permission denied: 'OUT/venv/lib/a.py'";
        let text = explained(&files, output);
        let (narrow, wide) = text.split_once("`confine = false`").unwrap();
        assert!(
            narrow.contains("git quorum start --read OUT/venv. "),
            "{text}"
        );
        assert!(wide.contains("read your keys"), "{text}");
        for settings in ["confine = false", "read = ['OUT/venv']"] {
            assert_eq!(explained_with(settings, &files, output), "", "{settings}");
        }
    }

    #[test]
    fn a_failure_that_proves_nothing_gets_no_cause() {
        for output in [
            "1 != 2",
            "connection refused",
            "cat: README.md: No such file or directory",
            "/bin/cat: /absent: No such file or directory",
            "GIVEN_NAME is not set",
            "KeyError: 'SOME_KEY'",
            "sh: 1: absent: not found",
            "expected an error about a self-signed certificate",
            "Overwrite? [y/N]",
        ] {
            assert_eq!(explained(&[".venv/a", ".env"], output), "", "{output}");
        }
    }

    #[test]
    fn the_name_of_a_test_gives_no_cause() {
        let name = "stops if API_TOKEN is not set";
        assert_ne!(explained(&[], name), "");
        for form in [
            "(pass) {}",
            "(fail) {}",
            "  ✓ {} (3 ms)",
            "ok 7 - {}",
            "# Subtest: {}",
            "--- PASS: {}",
            "test {} ... ok",
            "t.py::test[{}] PASSED [ 5%]",
        ] {
            assert_eq!(explained(&[], &form.replace("{}", name)), "", "{form}");
        }
    }

    #[test]
    fn denied_shared_memory_and_terminals_name_user_namespaces() {
        let call = "    sl = self._semlock = _multiprocessing.SemLock(";
        for output in [
            &format!("{call}\nPermissionError: [Errno 13] Permission denied"),
            "sh: 1: cannot create /dev/shm/a: Permission denied",
            "OSError: out of pty devices",
        ] {
            let text = explained(&[], output);
            assert!(text.contains("allow user namespaces"), "{output}: {text}");
            assert_eq!(explained_with("confine = false", &[], output), "");
        }
        let full = format!("{call}\nOSError: [Errno 28] No space left on device");
        assert_eq!(explained(&[], &full), "");
    }
}
