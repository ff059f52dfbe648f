//! Finds what every confined command may read: the system and the user's toolchains.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use super::paths::{Secrets, is_within, resolve};

/// The files at the end are often links that lead out of `/etc`.
const SYSTEM: &[&str] = &[
    "/usr",
    "/bin",
    "/sbin",
    "/lib",
    "/lib32",
    "/lib64",
    "/etc",
    "/opt",
    "/proc",
    "/sys",
    "/nix/store",
    "/gnu/store",
    "/snap",
    "/home/linuxbrew/.linuxbrew",
    "/var/lib/ca-certificates",
    "/etc/resolv.conf",
    "/etc/hosts",
    "/etc/localtime",
];

/// A version manager's variable, its default below the user's home, and the parts to read.
///
/// The part `""` is the whole directory. Parts are named where logins lie beside them.
pub const MANAGERS: &[(&str, &str, &[&str])] = &[
    ("RUSTUP_HOME", ".rustup", &[""]),
    ("PYENV_ROOT", ".pyenv", &[""]),
    ("PYTHONUSERBASE", ".local", &["lib"]),
    ("UV_PYTHON_INSTALL_DIR", ".local/share/uv/python", &[""]),
    ("UV_TOOL_DIR", ".local/share/uv/tools", &[""]),
    ("PIPX_HOME", ".local/share/pipx", &[""]),
    ("NVM_DIR", ".nvm", &[""]),
    ("FNM_DIR", ".local/share/fnm", &[""]),
    ("VOLTA_HOME", ".volta", &[""]),
    ("NODENV_ROOT", ".nodenv", &[""]),
    ("RBENV_ROOT", ".rbenv", &[""]),
    ("GOENV_ROOT", ".goenv", &[""]),
    ("ASDF_DATA_DIR", ".asdf", &[""]),
    ("MISE_DATA_DIR", ".local/share/mise", &[""]),
    ("SDKMAN_DIR", ".sdkman", &[""]),
];

/// Variables that name a toolchain or certificates, and have no default.
const LOCATIONS: &[&str] = &[
    "GOROOT",
    "JAVA_HOME",
    "CODEX_CA_CERTIFICATE",
    "CURL_CA_BUNDLE",
    "GIT_SSL_CAINFO",
    "PIP_CERT",
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
    "NODE_EXTRA_CA_CERTS",
    "REQUESTS_CA_BUNDLE",
];

/// The parent of a `bin` with one of these is an installation: a venv, conda, or the archive of Go,
/// Maven or a JDK. No mark may occur in `~/.local`.
const INSTALLATION_MARKS: &[&str] = &[
    "pyvenv.cfg",
    "conda-meta",
    "pkg/tool",
    "bin/m2.conf",
    "lib/jvm.cfg",
];

/// What programs need beside any other `bin`. Never its parent: `~/.local` holds keys.
const BESIDE_BIN: &[&str] = &["lib", "lib64", "libexec", "include"];

/// The readable paths, resolved, and the variables that lead to them from a private home.
#[derive(Debug)]
pub(super) struct Defaults {
    pub read: Vec<PathBuf>,
    pub variables: Vec<(OsString, OsString)>,
}

impl Defaults {
    /// `scratch` holds the directories of other jobs.
    pub(crate) fn find(
        environment: &[(OsString, OsString)],
        secrets: &Secrets,
        scratch: &Path,
    ) -> Self {
        Self::with_system(SYSTEM, environment, secrets, scratch)
    }

    fn with_system(
        system: &[impl AsRef<Path>],
        environment: &[(OsString, OsString)],
        secrets: &Secrets,
        scratch: &Path,
    ) -> Self {
        let value = |name: &str| {
            let found = environment.iter().rfind(|variable| variable.0 == name);
            found.map(|variable| PathBuf::from(&variable.1))
        };
        let home = value("HOME").filter(|home| home.is_absolute());
        let mut private = vec![scratch.to_owned()];
        private.extend(home.as_deref().map(resolve));
        let mut paths = Readable {
            secrets,
            private,
            read: Vec::new(),
        };
        for path in system {
            if let Ok(resolved) = path.as_ref().canonicalize() {
                paths.add_split(resolved);
            }
        }
        let mut variables = Vec::new();
        for (name, default, parts) in MANAGERS {
            let Some(root) = value(name).or_else(|| Some(home.as_ref()?.join(default))) else {
                continue;
            };
            if parts.iter().all(|part| paths.add_whole(&root.join(part))) {
                variables.push((name.into(), root.into()));
            }
        }
        for name in LOCATIONS {
            if let Some(path) = value(name)
                && paths.add_whole(&path)
            {
                variables.push((name.into(), path.into()));
            }
        }
        for directory in std::env::split_paths(&value("PATH").unwrap_or_default()) {
            paths.add_programs(&directory);
        }
        if let Some(home) = &home {
            paths.add_cargo_settings(&home.join(".cargo/config.toml"));
            // asdf also looks for this file above its working directory.
            paths.add_whole(&home.join(".tool-versions"));
        }
        Self {
            read: paths.read,
            variables,
        }
    }
}

fn is_installation(directory: &Path) -> bool {
    let mut marks = INSTALLATION_MARKS.iter();
    marks.any(|mark| directory.join(mark).exists())
}

struct Readable<'a> {
    secrets: &'a Secrets,
    /// Directories that are never readable as a whole, although toolchains may lie in them.
    private: Vec<PathBuf>,
    read: Vec<PathBuf>,
}

impl Readable<'_> {
    /// Adds a path unless it overlaps a secret or contains a private directory. Returns whether the
    /// path is readable now.
    fn add_whole(&mut self, path: &Path) -> bool {
        // A relative path would be resolved in the user's working directory: the clone.
        if path.is_relative() {
            return false;
        }
        let Ok(resolved) = path.canonicalize() else {
            return false;
        };
        if is_within(&resolved, self.secrets.paths()) || self.contains_hidden(&resolved) {
            return false;
        }
        self.push(resolved);
        true
    }

    /// Adds a resolved path of the system, around the secrets and private directories in it.
    ///
    /// Landlock only allows, and has no exceptions. So a clone in `/usr/src` splits `/usr`.
    fn add_split(&mut self, path: PathBuf) {
        if is_within(&path, self.secrets.paths()) || self.private.contains(&path) {
            return;
        }
        if !self.contains_hidden(&path) {
            return self.push(path);
        }
        // What cannot be listed gets no rule, and so stays unreadable.
        for entry in fs::read_dir(&path).into_iter().flatten().flatten() {
            // A link needs no rule, and a rule would open its target.
            if entry.file_type().is_ok_and(|kind| !kind.is_symlink()) {
                self.add_split(entry.path());
            }
        }
    }

    /// Adds a directory of `PATH`, and the files that its programs need.
    fn add_programs(&mut self, directory: &Path) {
        if !self.add_whole(directory) {
            return;
        }
        let resolved = resolve(directory);
        // The many links of the system's packages stay in the system.
        if !matches!(
            resolved.to_str(),
            Some("/usr/bin" | "/usr/sbin" | "/bin" | "/sbin")
        ) {
            self.add_linked_programs(&resolved);
        }
        let Some(parent) = resolved.parent() else {
            return;
        };
        if !directory.ends_with("bin") || (is_installation(parent) && self.add_whole(parent)) {
            return;
        }
        for name in BESIDE_BIN {
            self.add_whole(&parent.join(name));
        }
        self.add_global_packages(parent);
        self.add_modules_of_cmake(parent);
    }

    /// Adds `share/cmake-VERSION`, without which CMake does not start. The rest of `share` stays hidden,
    /// because that of `~/.local` holds keys.
    fn add_modules_of_cmake(&mut self, prefix: &Path) {
        let entries = fs::read_dir(prefix.join("share")).into_iter().flatten();
        for entry in entries.flatten() {
            if entry.file_name().as_encoded_bytes().starts_with(b"cmake-") {
                self.add_whole(&entry.path());
            }
        }
    }

    /// Adds the packages that the scripts in `$PNPM_HOME/bin` start, such as pnpm itself.
    ///
    /// The rest of the store stays hidden, because it has the private packages of other projects.
    fn add_global_packages(&mut self, home: &Path) {
        // Each version of the layout has a directory in both places. Other tools have none.
        let versions = fs::read_dir(home.join("global")).into_iter().flatten();
        for version in versions.flatten() {
            let packages = home.join("store").join(version.file_name()).join("links");
            if self.add_whole(&packages) {
                self.add_whole(&version.path());
            }
        }
    }

    /// Adds the programs to which links in a directory lead, each with its package or installation.
    /// The installers of Poetry, pipx and npm make such links.
    fn add_linked_programs(&mut self, directory: &Path) {
        use std::os::unix::fs::MetadataExt as _;

        // What cannot be listed gets no rule, and so stays unreadable.
        for entry in fs::read_dir(directory).into_iter().flatten().flatten() {
            if !entry.file_type().is_ok_and(|kind| kind.is_symlink()) {
                continue;
            }
            let program = resolve(&entry.path());
            if is_within(&program, &self.read) {
                continue;
            }
            let Ok(file) = program.metadata() else {
                continue;
            };
            if !file.is_file() || file.mode() & 0o111 == 0 {
                continue;
            }
            let packages = program
                .ancestors()
                .filter(|it| it.ends_with("node_modules"));
            let installation = program.ancestors().nth(2).filter(|it| is_installation(it));
            self.add_whole(packages.last().or(installation).unwrap_or(&program));
        }
    }

    /// Adds Cargo's settings, unless they may hold a login.
    ///
    /// Cargo looks for this file above its working directory, and fails if it cannot read it.
    fn add_cargo_settings(&mut self, file: &Path) {
        if fs::read_to_string(file).is_ok_and(|text| !text.contains("token") && !text.contains('@'))
        {
            self.add_whole(file);
        }
    }

    fn contains_hidden(&self, path: &Path) -> bool {
        let mut hidden = self.secrets.paths().iter().chain(&self.private);
        hidden.any(|hidden| hidden.starts_with(path))
    }

    fn push(&mut self, path: PathBuf) {
        if !is_within(&path, &self.read) {
            self.read.push(path);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use super::*;

    /// A machine in a directory. Its system is `usr` and `etc/resolv.conf`.
    struct Machine(tempfile::TempDir);

    impl Machine {
        fn with(directories: &[&str]) -> Self {
            let machine = Self(tempfile::tempdir().unwrap());
            for directory in directories {
                fs::create_dir_all(machine.path(directory)).unwrap();
            }
            machine
        }

        fn path(&self, name: &str) -> PathBuf {
            resolve(self.0.path()).join(name)
        }

        fn defaults(&self, search_path: &[&str], secrets: &[&str]) -> Defaults {
            let paths = |names: &[&str]| Vec::from_iter(names.iter().map(|name| self.path(name)));
            let search_path = std::env::join_paths(paths(search_path)).unwrap();
            let environment = [
                ("HOME".into(), self.path("home").into()),
                ("PATH".into(), search_path),
            ];
            let system = paths(&["usr", "etc/resolv.conf"]);
            let secrets = Secrets::resolve(&paths(secrets));
            Defaults::with_system(&system, &environment, &secrets, &self.path("usr/jobs"))
        }

        fn readable(&self, search_path: &[&str], secrets: &[&str]) -> String {
            let mut read = self.defaults(search_path, secrets).read;
            read.sort();
            let names = read.iter().map(|path| path.strip_prefix(self.path("")));
            Vec::from_iter(names.map(|name| name.unwrap().to_str().unwrap())).join(" ")
        }
    }

    #[test]
    fn the_system_is_split_around_a_clone_and_the_directories_of_jobs() {
        let machine = Machine::with(&[
            "usr/lib",
            "usr/jobs",
            "usr/src/clone",
            "usr/src/linux",
            "home",
        ]);
        symlink("clone", machine.path("usr/src/link")).unwrap();
        symlink("../../home", machine.path("usr/src/home")).unwrap();
        assert_eq!(
            machine.readable(&[], &["usr/src/clone"]),
            "usr/lib usr/src/linux"
        );
    }

    #[test]
    fn a_home_inside_the_system_is_left_out() {
        let machine = Machine::with(&["usr/lib", "usr/alice"]);
        symlink("usr/alice", machine.path("home")).unwrap();
        assert_eq!(machine.readable(&[], &[]), "usr/lib");
    }

    #[test]
    fn a_linked_file_of_the_system_is_readable_where_it_lies() {
        let machine = Machine::with(&["etc", "run"]);
        fs::write(machine.path("run/stub"), "").unwrap();
        symlink("../run/stub", machine.path("etc/resolv.conf")).unwrap();
        assert_eq!(machine.readable(&[], &[]), "run/stub");
    }

    #[test]
    fn no_directory_of_path_exposes_a_secret_or_the_home() {
        let machine = Machine::with(&["clone/.venv/bin", "home/tools", "mixed/keys", "later"]);
        symlink("clone/.venv/bin", machine.path("link")).unwrap();
        let search_path = [
            "clone/.venv/bin",
            "link",
            "home",
            "",
            "mixed",
            "later",
            "home/tools",
        ];
        let secrets = ["clone", "mixed/keys", "later/state"];
        assert_eq!(machine.readable(&search_path, &secrets), "home/tools");
    }

    #[test]
    fn a_relative_directory_of_path_is_left_out() {
        let environment = [("PATH".into(), ".:src:".into())];
        let (system, secrets): ([&str; 0], _) = ([], Secrets::resolve(&[]));
        let found = Defaults::with_system(&system, &environment, &secrets, Path::new("/nowhere"));
        assert!(found.read.is_empty(), "{found:?}");
    }

    #[test]
    fn the_parent_of_bin_is_readable_only_if_it_is_an_installation() {
        let machine = Machine::with(&[
            "node/bin",
            "node/lib",
            "node/share",
            "go/bin",
            "go/pkg/tool",
        ]);
        assert_eq!(
            machine.readable(&["node/bin", "go/bin"], &[]),
            "go go/bin node/bin node/lib"
        );
    }

    #[test]
    fn a_linked_program_is_readable_with_its_package_and_no_other_link_opens_anything() {
        use std::os::unix::fs::PermissionsExt as _;

        let machine = Machine::with(&["links", "venv/conda-meta"]);
        let targets = [
            ("venv/bin/a", 0o755),
            ("node_modules/b/b.js", 0o755),
            ("project/bin/c", 0o755),
            ("clone/d", 0o755),
            ("notes/e", 0o644),
        ];
        for (name, mode) in targets {
            let target = machine.path(name);
            fs::create_dir_all(target.parent().unwrap()).unwrap();
            fs::write(&target, "").unwrap();
            fs::set_permissions(&target, fs::Permissions::from_mode(mode)).unwrap();
            symlink(
                &target,
                machine.path("links").join(target.file_name().unwrap()),
            )
            .unwrap();
        }
        assert_eq!(
            machine.readable(&["links"], &["clone"]),
            "links node_modules project/bin/c venv"
        );
    }

    #[test]
    fn a_version_manager_in_the_home_is_readable_and_gets_its_variable() {
        let machine = Machine::with(&["home/.nvm", "home/.pyenv/keys"]);
        let found = machine.defaults(&[], &["home/.pyenv/keys"]);
        assert_eq!(found.read, [machine.path("home/.nvm")]);
        assert_eq!(
            found.variables,
            [("NVM_DIR".into(), machine.path("home/.nvm").into())]
        );
    }

    #[test]
    fn the_settings_of_cargo_are_readable_unless_they_hold_a_login() {
        let machine = Machine::with(&["home/.cargo"]);
        let name = "home/.cargo/config.toml";
        for (text, readable) in [
            ("jobs = 2", name),
            ("token = 'a'", ""),
            ("proxy = 'a:b@c'", ""),
        ] {
            fs::write(machine.path(name), text).unwrap();
            assert_eq!(machine.readable(&[], &[]), readable);
        }
    }
}
