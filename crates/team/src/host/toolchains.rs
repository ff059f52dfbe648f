//! Lets a reviewer find the programs that version managers, such as mise or asdf, provide to the
//! user's shell.
//!
//! A manager puts *shims* on `PATH`. A shim chooses a version by the files in the home and in the
//! working directory. A reviewer has another home, and an author has written its working directory.
//! So the versions are chosen here, as for a shell in the user's home.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use git_quorum_repository::confine::MANAGERS;
use git_quorum_repository::repo::{Ending, IsolatedCommand};

use super::Host;

/// The variables that move a directory out of the home.
const MOVED: [(&str, &str); 11] = [
    ("NPM_CONFIG_USERCONFIG", ".npmrc"),
    ("npm_config_userconfig", ".npmrc"),
    ("PIP_CONFIG_FILE", ".config/pip/pip.conf"),
    ("UV_CONFIG_FILE", ".config/uv/uv.toml"),
    ("PNPM_CONFIG_HOME", ".config/pnpm"),
    (MISE_CONFIG_DIR, ".config/mise"),
    ("RUSTUP_HOME", ".rustup"),
    ("XDG_CONFIG_HOME", ".config"),
    ("XDG_DATA_HOME", ".local/share"),
    ("CARGO_HOME", ".cargo"),
    ("GRADLE_USER_HOME", ".gradle"),
];

/// How the variables begin with which a shell chooses a version, such as `ASDF_NODEJS_VERSION`.
const VERSION_PREFIXES: [&str; 6] = ["ASDF_", "GOENV_", "MISE_", "NODENV_", "PYENV_", "RBENV_"];

const MISE_CONFIG_DIR: &str = "MISE_CONFIG_DIR";

/// The variables that choose the settings of mise. Only the user's own mise gets them.
const MISE_SETTINGS: [&str; 3] = [MISE_CONFIG_DIR, "MISE_ENV", "MISE_GLOBAL_CONFIG_FILE"];

/// How long a manager may take to name its directories, and how many bytes it may print.
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);
const QUERY_BYTES: usize = 1 << 20;

/// Returns where the user has a path that is usually in the home. `None` if she has no home.
pub(crate) fn in_home(host: &Host, path: &str) -> Option<PathBuf> {
    for (name, usual) in MOVED {
        if let Some(moved) = host.variable(name).filter(|it| !it.is_empty())
            && let Ok(rest) = Path::new(path).strip_prefix(usual)
        {
            return Some(Path::new(moved).iter().chain(rest).collect());
        }
    }
    Some(Path::new(host.variable("HOME")?).join(path))
}

/// Returns the variables that lead to her version managers from another home.
pub fn manager_roots(host: &Host) -> Vec<(&'static str, PathBuf)> {
    let mut roots = Vec::new();
    for (name, usual, parts) in MANAGERS {
        let own = host.variable(name).map(PathBuf::from);
        if let Some(root) = own.or(in_home(host, usual))
            && parts.iter().all(|part| root.join(part).is_dir())
        {
            roots.push((*name, root));
        }
    }
    roots
}

fn is_version(name: &str) -> bool {
    name.ends_with("_VERSION") && VERSION_PREFIXES.iter().any(|it| name.starts_with(it))
}

/// Returns whether a variable decides which versions a manager chooses.
pub fn chooses_versions(name: &str) -> bool {
    is_version(name) || MISE_SETTINGS.contains(&name)
}

/// Returns the variables with which her shell chooses versions. A service does not inherit them.
pub fn version_choices(host: &Host) -> BTreeMap<String, String> {
    let mut choices = BTreeMap::new();
    if let Some(directory) = in_home(host, ".config/mise").filter(|it| it.is_dir()) {
        choices.insert(MISE_CONFIG_DIR.to_owned(), directory.display().to_string());
    }
    for (name, value) in &host.environment {
        if let (Some(name), Some(value)) = (name.to_str(), value.to_str())
            && chooses_versions(name)
        {
            choices.insert(name.to_owned(), value.to_owned());
        }
    }
    choices
}

/// Returns the variables with which a program gets her default versions, in any home and in any
/// directory. They include `PATH` if a manager has named directories for it.
pub fn toolchain_variables(host: &Host) -> BTreeMap<OsString, OsString> {
    let mut variables = asdf_defaults(host);
    for (name, root) in manager_roots(host) {
        variables.insert(name.into(), root.into());
    }
    for (name, value) in &host.environment {
        if is_version(&name.to_string_lossy()) {
            variables.insert(name.clone(), value.clone());
        }
    }
    variables.extend(path_around_shims(host).map(|path| ("PATH".into(), path)));
    variables
}

/// Returns her `.tool-versions` as variables, which asdf prefers to every file.
fn asdf_defaults(host: &Host) -> BTreeMap<OsString, OsString> {
    // Without a file that can be read, asdf has no defaults either.
    let text = in_home(host, ".tool-versions").and_then(|it| fs::read_to_string(it).ok());
    let mut variables = BTreeMap::new();
    for line in text.unwrap_or_default().lines() {
        let setting = line.split('#').next().unwrap_or_default().trim();
        if let Some((tool, versions)) = setting.split_once(char::is_whitespace) {
            let name = format!("ASDF_{}_VERSION", tool.to_uppercase().replace('-', "_"));
            variables.insert(name.into(), versions.trim().into());
        }
    }
    variables
}

/// Returns `PATH` with the directories of the real programs before their shims. `None` if there are
/// no such directories.
///
/// The shims stay, because a shim without a default version explains that best itself.
fn path_around_shims(host: &Host) -> Option<OsString> {
    let mut directories = Vec::new();
    let mut has_more = false;
    for bytes in host.variable("PATH")?.as_bytes().split(|it| *it == b':') {
        let directory = PathBuf::from(OsStr::from_bytes(bytes));
        // A relative directory would be one of the proposed files.
        if directory.is_relative() {
            continue;
        }
        let real = behind_shims(host, &directory);
        has_more |= !real.is_empty();
        directories.extend(real);
        directories.push(directory);
    }
    if !has_more {
        return None;
    }
    let names = Vec::from_iter(directories.iter().map(|it| it.as_os_str()));
    Some(names.join(OsStr::new(":")))
}

/// Asks mise or Volta for the directories of the programs that their shims in a directory start.
///
/// No variable can tell these two to ignore a project: Volta reads `package.json`, and the settings
/// of mise run commands. Their shims are links to the manager.
fn behind_shims(host: &Host, directory: &Path) -> Vec<PathBuf> {
    let mut found = Vec::new();
    // A directory that cannot be listed has no shims that could run.
    for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
        let Ok(target) = fs::read_link(entry.path()) else {
            continue;
        };
        let manager = directory.join(target);
        if manager.ends_with("mise") && directory.ends_with("shims") {
            return ask(host, vec![manager.into(), "bin-paths".into()]);
        }
        if manager.ends_with("volta-shim") {
            let volta = manager.with_file_name("volta");
            for program in ask(host, vec![volta.into(), "which".into(), entry.file_name()]) {
                // For a program without a default version, Volta names that of the system.
                if program.starts_with(directory.with_file_name("tools")) {
                    found.extend(program.parent().map(Path::to_owned));
                }
            }
        }
    }
    found
}

/// Runs a manager in the user's home, and returns the paths that it prints. After a failure there
/// are none, so its shim runs and reports the cause.
fn ask(host: &Host, command: Vec<OsString>) -> Vec<PathBuf> {
    let mut environment = host.environment.clone();
    environment.push(("MISE_OFFLINE".into(), "1".into()));
    let request = IsolatedCommand {
        command,
        environment,
        time_limit: QUERY_TIMEOUT,
        scratch: host.options.scratch.clone(),
    };
    let home = host.variable("HOME").map_or(Path::new("/"), Path::new);
    match request.filter(home, None, QUERY_BYTES, &AtomicBool::new(false)) {
        Ok(ran) if ran.ending == Ending::Status(0) => {
            let text = String::from_utf8_lossy(&ran.stdout);
            let paths = text.lines().map(PathBuf::from);
            paths.filter(|it| it.is_absolute()).collect()
        }
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;
    use std::process::Command;

    use super::*;

    /// A user's home. In all texts, `~` stands for its path.
    struct Home(tempfile::TempDir);

    impl Home {
        fn new() -> Self {
            Self(tempfile::tempdir().unwrap())
        }

        fn top(&self) -> String {
            self.0.path().canonicalize().unwrap().display().to_string()
        }

        fn new_path(&self, name: &str) -> PathBuf {
            let path = Path::new(&self.top()).join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            path
        }

        /// Another process writes the file. If this one had it open, the child of another test could
        /// inherit that, and the script would be too busy to run.
        fn script(&self, name: &str, text: &str) {
            let mut writer = Command::new("sh");
            writer.args([
                "-c",
                r#"printf '#!/bin/sh\n%s\n' "$1" >"$0"; chmod +x "$0""#,
            ]);
            writer.arg(self.new_path(name)).arg(text);
            assert!(writer.status().unwrap().success());
        }

        fn link(&self, name: &str, target: &str) {
            symlink(self.new_path(target), self.new_path(name)).unwrap();
        }

        fn host(&self, variables: &[(&str, &str)]) -> Host {
            let mut host = Host::with_variables(&[("HOME", &self.top())]);
            for (name, value) in variables {
                let value = value.replace('~', &self.top());
                host.environment.push((name.into(), value.into()));
            }
            host
        }

        fn variables(&self, shell: &[(&str, &str)]) -> Vec<String> {
            let found = toolchain_variables(&self.host(shell)).into_iter();
            let lines =
                found.map(|(name, value)| format!("{}={}", name.display(), value.display()));
            lines.map(|it| it.replace(&self.top(), "~")).collect()
        }
    }

    #[test]
    fn each_manager_that_she_has_is_found_from_another_home() {
        let home = Home::new();
        for directory in [".nvm", ".pyenv", "data/pipx", "data/uv/tools", "fnm"] {
            fs::create_dir(home.new_path(directory)).unwrap();
        }
        let shell = [("XDG_DATA_HOME", "~/data"), ("FNM_DIR", "~/fnm")];
        let expected = [
            "FNM_DIR=~/fnm",
            "NVM_DIR=~/.nvm",
            "PIPX_HOME=~/data/pipx",
            "PYENV_ROOT=~/.pyenv",
            "UV_TOOL_DIR=~/data/uv/tools",
        ];
        assert_eq!(home.variables(&shell), expected);
    }

    #[test]
    fn her_default_versions_become_variables_and_those_of_her_shell_win() {
        let home = Home::new();
        let text = "# defaults\nnodejs 22.1.0 system # both\nclaude-code\t2.0\npython 3.11\n";
        fs::write(home.new_path(".tool-versions"), text).unwrap();
        let shell = [("ASDF_PYTHON_VERSION", "3.13"), ("API_VERSION", "1")];
        let expected = [
            "ASDF_CLAUDE_CODE_VERSION=2.0",
            "ASDF_NODEJS_VERSION=22.1.0 system",
            "ASDF_PYTHON_VERSION=3.13",
        ];
        assert_eq!(home.variables(&shell), expected);
    }

    #[test]
    fn mise_is_asked_in_her_home_and_its_programs_come_before_its_shims() {
        let home = Home::new();
        home.link("shims/node", "mise");
        let shell = [("PATH", "/first:~/shims:.:/last")];
        home.script("mise", r#"[ "$1" = bin-paths ] && echo "$(pwd)/node/bin""#);
        let path = "PATH=/first:~/node/bin:~/shims:/last";
        assert_eq!(home.variables(&shell), [path]);

        home.script("mise", "echo /half/done; exit 1");
        assert!(home.variables(&shell).is_empty());
    }

    #[test]
    fn volta_moves_only_its_own_programs_forward() {
        let home = Home::new();
        home.link("volta/bin/node", "volta/bin/volta-shim");
        home.link("volta/bin/yarn", "volta/bin/volta-shim");
        let which = r#"[ "$2" = node ] && echo "$HOME/volta/tools/22/node" || echo /usr/bin/yarn"#;
        home.script("volta/bin/volta", which);
        let path = "PATH=~/volta/tools/22:~/volta/bin";
        assert_eq!(home.variables(&[("PATH", "~/volta/bin")]), [path]);
    }

    #[test]
    fn a_service_is_told_her_versions_and_where_mise_has_its_settings() {
        let home = Home::new();
        let shell = [
            ("XDG_CONFIG_HOME", "~/config"),
            ("PYENV_VERSION", "3.13"),
            ("MISE_GITHUB_TOKEN", "sesame"),
        ];
        fs::create_dir(home.new_path("config/mise")).unwrap();
        let choices = version_choices(&home.host(&shell));
        let settings = format!("{}/config/mise", home.top());
        assert_eq!(
            Vec::from_iter(choices.values()),
            [settings.as_str(), "3.13"]
        );
    }
}
