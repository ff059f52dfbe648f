//! The variables and the home of a tester's command (`docs/panels/reference/projects.md`).

use std::collections::BTreeMap;
use std::ffi::OsString;

use git_quorum_repository::confine::CACHES;

use super::command::shell_command;

const PREFIX_START: &str = "/usr/bin/env";
const PREFIX_END: &str = "--";

/// What a command gets of the user's tools, beside the caches that every command gets.
#[derive(Debug, Clone, Default)]
pub struct JobEnvironment {
    /// Variables that are no secrets.
    pub variables: BTreeMap<String, String>,
    /// The text of files in the home of a command.
    pub home: BTreeMap<String, String>,
}

impl JobEnvironment {
    /// Returns the words before a command that starts with `environment`.
    ///
    /// They start a script, because the home and the temporary directory of a job do not exist yet.
    /// Every user can read arguments, so these hold no secret.
    pub fn prefix(&self, environment: &[(OsString, OsString)]) -> Vec<OsString> {
        let mut words = vec![PREFIX_START.into()];
        for (name, value) in &self.variables {
            if environment.iter().all(|(known, _)| known != name.as_str()) {
                words.push(format!("{name}={value}").into());
            }
        }
        let mut script = "set -ae\n".to_owned();
        for (name, directory) in CACHES {
            script += &format!(": \"${{{name}:=$XDG_CACHE_HOME/{directory}}}\"\n");
        }
        script += include_str!("job_environment.sh");
        words.extend(shell_command(&script));
        words.push("git-quorum".into());
        for (path, text) in &self.home {
            words.extend([path.into(), text.into()]);
        }
        words.push(PREFIX_END.into());
        words
    }
}

/// Splits a command into its [`JobEnvironment::prefix`], which may be empty, and its own words.
pub(super) fn split_prefix(words: &[OsString]) -> (&[OsString], &[OsString]) {
    let has_prefix = words.first().is_some_and(|word| word == PREFIX_START);
    match words.iter().position(|word| word == PREFIX_END) {
        Some(end) if has_prefix => words.split_at(end + 1),
        _ => (&[], words),
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::process::Command;

    use git_quorum_repository::repo::testing::executable;

    use super::*;

    /// Runs a line as a tester would. `TOP` stands for the job's directory.
    fn printed(job: &JobEnvironment, environment: &[(&str, &str)], line: &str) -> String {
        let top = tempfile::Builder::new().prefix("a b").tempdir().unwrap();
        let top_text = top.path().to_str().unwrap();
        fs::create_dir_all(top.path().join("pythons/cpython-3/bin")).unwrap();
        fs::write(top.path().join("pythons/cpython-3/bin/python"), "hers").unwrap();
        let own = [
            ("HOME", "TOP/home"),
            ("TMPDIR", "TOP/tmp"),
            ("XDG_CACHE_HOME", "TOP/cache"),
            ("PATH", &std::env::var("PATH").unwrap()),
        ];
        let all = own.iter().chain(environment);
        let environment =
            Vec::from_iter(all.map(|(name, it)| (name.into(), it.replace("TOP", top_text).into())));
        let words = [job.prefix(&environment), shell_command(line)].concat();
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).env_clear().envs(environment);
        let output = command.output().unwrap();
        assert!(output.status.success(), "{output:?}");
        let text = String::from_utf8(output.stdout).unwrap();
        text.replace(top_text, "TOP")
    }

    #[test]
    fn downloads_go_to_the_cache_and_java_gets_the_directories_of_the_job() {
        let line = "printenv PNPM_HOME CARGO_HOME JAVA_TOOL_OPTIONS; readlink ~/.m2/repository";
        assert_eq!(
            printed(
                &JobEnvironment::default(),
                &[("JAVA_TOOL_OPTIONS", "-Xmx1g")],
                line
            ),
            "TOP/cache/pnpm\nTOP/cache/cargo\n\
             -Duser.home=\"TOP/home\" -Djava.io.tmpdir=\"TOP/tmp\" -Xmx1g\n\
             TOP/cache/maven/repository\n"
        );
    }

    #[test]
    fn the_caches_of_macos_lead_to_the_cache_of_the_job() {
        for (system, expected) in [("Darwin", "TOP/cache\n"), ("Linux", "")] {
            let bin = tempfile::tempdir().unwrap();
            let uname = bin.path().join("uname");
            fs::write(&uname, format!("#!/bin/sh\necho {system}\n")).unwrap();
            executable(&uname);
            let path = format!("{}:/usr/bin:/bin", bin.path().display());
            let line = "readlink ~/Library/Caches || true";
            assert_eq!(
                printed(&JobEnvironment::default(), &[("PATH", &path)], line),
                expected
            );
        }
    }

    #[test]
    fn what_maven_has_installed_does_not_stay_among_its_downloads() {
        let line = r#"cd ~/.m2/repository; mkdir own other; touch own/maven-metadata-local.xml
                      sh -c "$NEXT_JOB" sh -- ls"#;
        let script = [("NEXT_JOB", include_str!("job_environment.sh"))];
        assert_eq!(
            printed(&JobEnvironment::default(), &script, line),
            "other\n"
        );
    }

    #[test]
    fn the_home_has_the_cache_and_a_name_for_git() {
        let line = "readlink ~/.cache; git config --global user.name";
        assert_eq!(
            printed(&JobEnvironment::default(), &[], line),
            "TOP/cache\ngit-quorum\n"
        );
    }

    #[test]
    fn recorded_files_arrive_and_a_recorded_variable_yields_to_a_login() {
        let table = |pairs: [(&str, &str); 2]| pairs.map(|it| (it.0.into(), it.1.into())).into();
        let job = JobEnvironment {
            variables: table([("A", "plain"), ("B", "plain")]),
            home: table([(".npmrc", "$x "), (".cargo/config.toml", "mirror ")]),
        };
        let line = r#"cat ~/.npmrc "$CARGO_HOME/config.toml"; echo $A $B"#;
        let shown = printed(&job, &[("B", "login")], line);
        assert_eq!(shown, "$x mirror plain login\n");
    }

    #[test]
    fn pyenv_writes_no_shims_after_pip() {
        // pyenv reads its hooks, and then starts a script that runs pip and `pyenv-rehash`.
        let line = r#"bash -c '. "$PYENV_HOOK_PATH"/exec/*.bash; bash -c "type -t pyenv-rehash"'"#;
        let hers = [("PYENV_ROOT", "TOP/pythons")];
        assert_eq!(
            printed(&JobEnvironment::default(), &hers, line),
            "function\n"
        );
    }

    #[test]
    fn uv_finds_the_pythons_of_the_user_in_the_cache() {
        let line = r#"cd "$UV_PYTHON_INSTALL_DIR"; echo "$PWD"; cat cpython-3/bin/python"#;
        let hers = [("UV_PYTHON_INSTALL_DIR", "TOP/pythons")];
        assert_eq!(
            printed(&JobEnvironment::default(), &hers, line),
            "TOP/cache/uv-python\nhers"
        );
    }
}
