//! Applies the options that a user gives to git itself: which repository to use
//! (`git --git-dir=DIR quorum`), and settings for this command (`git -c KEY=VALUE quorum`).
//!
//! Commands respect these options, or refuse them with a message. Hooks must never respect them,
//! because their variables can come from whoever pushes. Hooks open the repository that git names
//! ([`Repo::open`]).

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use super::discover;
use super::process::environment::Environment;
use super::process::git::{self, GitCommand};
use super::settings::cache::SettingsCache;
use super::settings::config::all_settings;
use super::text::{clean_bytes, clean_text, os_string};
use super::{Repo, RepoError, in_bare_repository};

/// The variables with which git finds the repository.
const LOCATORS: [&str; 5] = [
    "GIT_CEILING_DIRECTORIES",
    "GIT_DIR",
    "GIT_DISCOVERY_ACROSS_FILESYSTEM",
    // `git --bare` sets this variable.
    "GIT_IMPLICIT_WORK_TREE",
    WORK_TREE,
];
const WORK_TREE: &str = "GIT_WORK_TREE";

/// The variable in which git passes on the settings of `git -c`.
const PARAMETERS: &str = "GIT_CONFIG_PARAMETERS";

/// The settings that a command respects. Each line has the start of a key, in lower case.
///
/// Settings that are neither here nor in [`SET_ASIDE`], such as `diff.*`, mean nothing to commands
/// of this program.
const RESPECTED: [&str; 17] = [
    // This program's own settings.
    "quorum.",
    "color.",
    "core.editor",
    "core.pager",
    "pager.quorum",
    // Whether git opens the repository.
    "safe.",
    // How git reaches remotes, and what it checks there.
    "core.askpass",
    "core.gitproxy",
    "core.sshcommand",
    "credential.",
    "fetch.",
    "http.",
    "protocol.",
    "remote.",
    "ssh.",
    "transfer.",
    "url.",
];

/// The settings that have no effect. A note says so.
const SET_ASIDE: [&str; 3] = [
    // The hooks of a repository protect its refs, so no single command brings its own or skips
    // them.
    "core.hookspath",
    "hook.",
    // Each command knows what to push.
    "push.",
];

/// A setting that the user made for one command.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Setting {
    /// The key, as git prints it: the section and the variable are in lower case.
    key: Vec<u8>,
    /// `None` for a setting without `=`, which means "true".
    value: Option<Vec<u8>>,
}

impl Repo {
    /// Finds the repository that the user of a command means, as git finds it: the one that
    /// `GIT_DIR` names, or else the one that contains `start`. Respects the settings that the user
    /// made for this command.
    ///
    /// Only for commands that a user runs. A hook would respect what a stranger says.
    pub fn of_user(start: &Path, mut env: Environment) -> Result<Repo, RepoError> {
        let locators: Vec<_> = LOCATORS
            .iter()
            .filter_map(|name| Some((*name, env.dropped(name)?.to_owned())))
            .collect();
        let settings = settings_of_user(start, &env, &locators)?;
        let respected = settings.iter().filter(|it| it.is_among(&RESPECTED));
        if let Some(parameters) = as_parameters(respected) {
            env.set_except_for_hooks(PARAMETERS, parameters);
        }
        let (set_aside, others): (Vec<_>, Vec<_>) =
            settings.iter().partition(|it| it.is_among(&SET_ASIDE));
        if !set_aside.is_empty() {
            env.set_for_hooks("GIT_CONFIG_COUNT", None);
            env.set_for_hooks(PARAMETERS, as_parameters(others.into_iter()));
        }
        env.set_aside(set_aside.into_iter().map(Setting::name));

        // Nearly every command needs the settings too. So git lists them at the same time.
        let config = GitCommand::new(&env, start, "config").envs(locators.clone());
        let rev_parse = GitCommand::new(&env, start, "rev-parse").envs(locators);
        let (found, settings) = std::thread::scope(|scope| {
            let settings = scope.spawn(|| all_settings(config));
            (discover::find(rev_parse, start), settings.join())
        });
        let mut found = found?;
        if env.dropped(WORK_TREE).is_some()
            && let Some(top) = found.top.take()
        {
            found.work_dir = top;
        }
        env.set_for_hooks("GIT_PREFIX", Some(prefix_of(start, &found.work_dir)));
        let mut repo = Repo::of(found, env);
        if let Ok(Ok(settings)) = settings {
            repo.settings = SettingsCache::of(settings);
        }
        repo.check_variables(start)?;
        Ok(repo)
    }

    /// Returns the same repository without the settings that the user made for this command only.
    ///
    /// Hooks and later commands see the repository like that.
    pub fn with_lasting_settings(&self) -> Repo {
        let mut repo = self.with_present_settings();
        repo.env.unset(PARAMETERS);
        repo
    }

    /// Returns the same repository, which reads its settings again.
    pub fn with_present_settings(&self) -> Repo {
        Repo {
            settings: SettingsCache::default(),
            ..self.clone()
        }
    }

    /// Returns a command line that names this repository, if it is bare and the user has named it.
    /// Git may not find it otherwise.
    pub fn as_user_names_it(&self, line: &str) -> String {
        if self.bare && self.env.dropped("GIT_DIR").is_some() {
            return in_bare_repository(line, self.git_dir());
        }
        line.to_owned()
    }

    /// Refuses variables that lead git to objects or refs outside the repository. Ignoring them
    /// would give a result about another repository than the user means.
    fn check_variables(&self, start: &Path) -> Result<(), RepoError> {
        // Git sets these variables itself for the hooks of a push.
        let quarantine = self.quarantine();
        let common = [self.git_dir().to_owned()];
        let mut objects = vec![self.git_dir().join("objects")];
        if let Some(directory) = &quarantine {
            objects.push(directory.clone());
        }
        let names = [
            "GIT_COMMON_DIR",
            "GIT_OBJECT_DIRECTORY",
            "GIT_ALTERNATE_OBJECT_DIRECTORIES",
            "GIT_NAMESPACE",
            "GIT_REFERENCE_BACKEND",
        ];
        for name in names {
            let Some(value) = self.env.dropped(name) else {
                continue;
            };
            let is_own = match name {
                "GIT_COMMON_DIR" => is_one_of(&start.join(value), &common),
                "GIT_OBJECT_DIRECTORY" => is_one_of(&start.join(value), &objects),
                "GIT_ALTERNATE_OBJECT_DIRECTORIES" => value.is_empty() || quarantine.is_some(),
                _ => value.is_empty(),
            };
            if !is_own {
                return Err(RepoError::Variable {
                    name,
                    value: clean_text(&value.to_string_lossy()),
                });
            }
        }
        Ok(())
    }
}

/// Returns settings as the value of [`PARAMETERS`]. `None` if there are none.
fn as_parameters<'a>(settings: impl Iterator<Item = &'a Setting>) -> Option<OsString> {
    let words = Vec::from_iter(settings.map(Setting::quoted));
    (!words.is_empty()).then(|| os_string(&words.join(&b' ')))
}

/// Returns where the user stands in a working tree, as Git tells it to hooks: `src/`, or nothing.
fn prefix_of(start: &Path, top: &Path) -> OsString {
    // Git has just started in that directory, so it can be read.
    let here = start.canonicalize().unwrap_or_default();
    match here.strip_prefix(top) {
        Ok(below) => below.join("").into(),
        Err(_) => OsString::new(),
    }
}

/// Returns whether a path exists and leads to the same place as one of `places`.
fn is_one_of(path: &Path, places: &[PathBuf]) -> bool {
    let Ok(named) = path.canonicalize() else {
        return false;
    };
    places
        .iter()
        .any(|place| place.canonicalize().is_ok_and(|real| real == named))
}

/// Returns the settings that the user made for this command, in the order in which git respects
/// them.
///
/// Git itself reads them, because it has passed them on in several forms over the years.
fn settings_of_user(
    start: &Path,
    env: &Environment,
    locators: &[(&str, OsString)],
) -> Result<Vec<Setting>, RepoError> {
    if env.dropped_settings().next().is_none() {
        return Ok(Vec::new());
    }
    let output = GitCommand::new(env, start, "config")
        .envs(locators.to_vec())
        .envs(env.dropped_settings())
        .args(["--null", "--show-scope", "--list"])
        .run()?;
    let listed = output.stdout.strip_suffix(b"\0").unwrap_or_default();
    let words: Vec<_> = listed.split(|b| *b == 0).collect();
    let mut settings = Vec::new();
    for pair in words.chunks(2) {
        let [scope, text] = pair else {
            return Err(git::unreadable("config", listed).into());
        };
        if *scope == b"command" {
            settings.push(Setting::parse(text));
        }
    }
    Ok(settings)
}

impl Setting {
    /// Parses a key, and a value after a line feed.
    fn parse(text: &[u8]) -> Self {
        let mut parts = text.splitn(2, |b| *b == b'\n');
        Self {
            key: parts.next().unwrap_or_default().to_vec(),
            value: parts.next().map(<[u8]>::to_vec),
        }
    }

    /// Returns whether the key begins with one of these texts.
    fn is_among(&self, starts: &[&str]) -> bool {
        starts.iter().any(|it| self.key.starts_with(it.as_bytes()))
    }

    /// Returns the key for people.
    fn name(&self) -> String {
        clean_bytes(&self.key)
    }

    /// Returns the setting as git passes it on in `GIT_CONFIG_PARAMETERS`: `'key'='value'`.
    fn quoted(&self) -> Vec<u8> {
        let value = self.value.as_deref().map(quoted).unwrap_or_default();
        [quoted(&self.key), b"=".to_vec(), value].concat()
    }
}

/// Quotes bytes as one word for a shell.
fn quoted(bytes: &[u8]) -> Vec<u8> {
    let parts: Vec<_> = bytes.split(|b| *b == b'\'').collect();
    [b"'", parts.join(&br"'\''"[..]).as_slice(), b"'"].concat()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    fn git_dir(sandbox: &Sandbox, start: &Path, said: &[(&str, &str)]) -> PathBuf {
        let repo = Repo::of_user(start, sandbox.env_with(said)).unwrap();
        repo.git_dir().to_owned()
    }

    #[test]
    fn the_repository_is_the_one_that_git_would_use() {
        let sandbox = Sandbox::new();
        let (here, other) = (
            sandbox.with_worktree("here"),
            sandbox.with_worktree("other"),
        );
        let bare = sandbox.bare("bare");
        sandbox.commit_text(&other, &[], &[("f", "x")]);
        sandbox.git(
            other.work_dir(),
            &["commit", "-q", "--allow-empty", "-m", "x"],
        );
        sandbox.git(other.work_dir(), &["worktree", "add", "-q", "../linked"]);
        let start = here.work_dir();
        let linked = sandbox.path().join("linked");
        std::fs::create_dir(linked.join("sub")).unwrap();
        let cases: [(&Path, &[(&str, &str)]); 10] = [
            (start, &[]),
            (start, &[("GIT_DIR", "../other/.git")]),
            (start, &[("GIT_DIR", "../linked/.git")]),
            (start, &[("GIT_DIR", "../bare")]),
            (bare.git_dir(), &[("GIT_DIR", ".")]),
            (
                start,
                &[("GIT_DIR", "../bare"), ("GIT_WORK_TREE", "../other")],
            ),
            (&linked.join("sub"), &[]),
            (
                bare.git_dir(),
                &[("GIT_IMPLICIT_WORK_TREE", "0"), ("GIT_DIR", ".")],
            ),
            (start, &[("GIT_WORK_TREE", "..")]),
            (&linked, &[("GIT_CEILING_DIRECTORIES", "/nowhere")]),
        ];
        for (start, said) in cases {
            let mut command = std::process::Command::new("git");
            let env = sandbox.env();
            command
                .env_clear()
                .envs(env.vars())
                .envs(said.iter().copied());
            let question = ["rev-parse", "--path-format=absolute", "--git-common-dir"];
            let output = command.current_dir(start).args(question).output().unwrap();
            let answer = String::from_utf8(output.stdout).unwrap();
            assert_eq!(
                git_dir(&sandbox, start, said),
                Path::new(answer.trim_end()),
                "{said:?}"
            );
        }
        // Without the variable, git looks in the directories above.
        let sub = start.join("sub");
        std::fs::create_dir(&sub).unwrap();
        let ceiling = start.to_str().unwrap();
        let stopped = Repo::of_user(
            &sub,
            sandbox.env_with(&[("GIT_CEILING_DIRECTORIES", ceiling)]),
        );
        assert!(matches!(stopped, Err(RepoError::NotARepository { .. })));
        let none = Repo::of_user(start, sandbox.env_with(&[("GIT_DIR", "nowhere")]));
        assert!(matches!(none, Err(RepoError::NotARepository { .. })));
    }

    #[test]
    fn commands_run_in_the_working_tree_that_the_user_names() {
        let sandbox = Sandbox::new();
        let bare = sandbox.bare("bare");
        let tree = sandbox.path().join("tree");
        std::fs::create_dir_all(tree.join("sub")).unwrap();
        for (start, name) in [
            (tree.join("sub"), ".."),
            (bare.git_dir().to_owned(), "../tree"),
        ] {
            let dir = bare.git_dir().to_str().unwrap();
            let said = [("GIT_DIR", dir), ("GIT_WORK_TREE", name)];
            let repo = Repo::of_user(&start, sandbox.env_with(&said)).unwrap();
            assert!(!repo.is_bare());
            assert_eq!(repo.work_dir(), tree.canonicalize().unwrap(), "{name}");
        }
    }

    #[test]
    fn variables_that_lead_to_other_objects_or_refs_are_refused_by_name() {
        let sandbox = Sandbox::new();
        let (here, other) = (sandbox.bare("here"), sandbox.bare("other"));
        let objects = other.git_dir().join("objects");
        let (objects, git_dir) = (objects.to_str().unwrap(), other.git_dir().to_str().unwrap());
        for said in [
            ("GIT_COMMON_DIR", git_dir),
            ("GIT_OBJECT_DIRECTORY", objects),
            ("GIT_ALTERNATE_OBJECT_DIRECTORIES", objects),
            ("GIT_NAMESPACE", "x"),
            ("GIT_REFERENCE_BACKEND", "files:///x"),
        ] {
            let refused = Repo::of_user(here.git_dir(), sandbox.env_with(&[said]));
            let is_named =
                matches!(&refused, Err(RepoError::Variable { name, .. }) if *name == said.0);
            assert!(is_named, "{said:?}: {refused:?}");
        }
        let own = [
            ("GIT_OBJECT_DIRECTORY", "objects"),
            ("GIT_COMMON_DIR", "."),
            ("GIT_NAMESPACE", ""),
        ];
        assert!(Repo::of_user(here.git_dir(), sandbox.env_with(&own)).is_ok());
    }

    #[test]
    fn settings_of_one_command_are_respected_in_every_form_in_which_git_passes_them_on() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        repo.set_config("quorum.x", "file").unwrap();
        let counted = [
            ("GIT_CONFIG_COUNT", "1"),
            ("GIT_CONFIG_KEY_0", "Quorum.X"),
            ("GIT_CONFIG_VALUE_0", "it's\na $value"),
        ];
        let old = [("GIT_CONFIG_PARAMETERS", "'quorum.x=it'\\''s\na $value'")];
        let new = [(
            "GIT_CONFIG_PARAMETERS",
            "'diff.x'='y' 'quorum.X'='it'\\''s\na $value'",
        )];
        for said in [&counted[..], &old, &new] {
            let of_user = Repo::of_user(repo.git_dir(), sandbox.env_with(said)).unwrap();
            let value = of_user.config("quorum.x").unwrap();
            assert_eq!(value.as_deref(), Some("it's\na $value"), "{said:?}");
            assert_eq!(
                of_user.config("diff.x").unwrap(),
                None,
                "means nothing here"
            );
            let lasting = of_user.with_lasting_settings();
            assert_eq!(lasting.config("quorum.x").unwrap().as_deref(), Some("file"));
            // A hook and a caller of the library respect no variable.
            let strict = Repo::open_with(repo.git_dir(), sandbox.env_with(said)).unwrap();
            assert_eq!(strict.config("quorum.x").unwrap().as_deref(), Some("file"));
        }
        let said = [(
            "GIT_CONFIG_PARAMETERS",
            "'quorum.agent'= 'url.a=b.insteadOf'='c'",
        )];
        let of_user = Repo::of_user(repo.git_dir(), sandbox.env_with(&said)).unwrap();
        assert!(of_user.is_on("quorum.agent").unwrap());
        assert_eq!(
            of_user.config("url.a=b.insteadOf").unwrap().as_deref(),
            Some("c")
        );
        let broken = [("GIT_CONFIG_PARAMETERS", "'quorum.x")];
        assert!(Repo::of_user(repo.git_dir(), sandbox.env_with(&broken)).is_err());
    }

    #[test]
    fn settings_that_would_skip_hooks_or_push_more_are_set_aside_and_named() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let said = [(
            "GIT_CONFIG_PARAMETERS",
            "'core.hooksPath'='/x' 'core.pager'='cat' 'push.followTags'='true' 'hook.A.enabled'='false'",
        )];
        let repo = Repo::of_user(repo.git_dir(), sandbox.env_with(&said)).unwrap();
        assert_eq!(repo.config("core.hooksPath").unwrap(), None);
        let names = repo.environment().settings_set_aside();
        assert_eq!(
            names,
            ["core.hookspath", "push.followtags", "hook.A.enabled"]
        );
    }

    #[test]
    fn a_repository_of_another_user_opens_if_the_user_says_that_it_is_safe() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("r");
        let stranger = ("GIT_TEST_ASSUME_DIFFERENT_OWNER", "1");
        let refused = Repo::of_user(repo.work_dir(), sandbox.env_with(&[stranger]));
        assert!(
            matches!(refused, Err(RepoError::NotSafe { .. })),
            "{refused:?}"
        );
        let said = [
            stranger,
            ("GIT_CONFIG_COUNT", "1"),
            ("GIT_CONFIG_KEY_0", "safe.directory"),
            ("GIT_CONFIG_VALUE_0", "*"),
        ];
        assert_eq!(git_dir(&sandbox, repo.work_dir(), &said), repo.git_dir());
        let bare = sandbox.bare("bare");
        let explicit = [("GIT_CONFIG_PARAMETERS", "'safe.bareRepository'='explicit'")];
        let refused = Repo::of_user(bare.git_dir(), sandbox.env_with(&explicit));
        assert!(
            matches!(refused, Err(RepoError::NotSafe { .. })),
            "{refused:?}"
        );
        let named = [explicit[0], ("GIT_DIR", ".")];
        assert_eq!(git_dir(&sandbox, bare.git_dir(), &named), bare.git_dir());
    }
}
