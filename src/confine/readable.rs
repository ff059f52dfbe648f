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
const MANAGERS: &[(&str, &str, &[&str])] = &[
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
    "SSL_CERT_FILE",
    "SSL_CERT_DIR",
    "NODE_EXTRA_CA_CERTS",
    "REQUESTS_CA_BUNDLE",
];

/// The parent of a `bin` with one of these is an installation: a venv, conda or Go.
const INSTALLATION_MARKS: &[&str] = &["pyvenv.cfg", "conda-meta", "pkg/tool"];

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
    pub fn find(environment: &[(OsString, OsString)], secrets: &Secrets, scratch: &Path) -> Self {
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
        }
        Self {
            read: paths.read,
            variables,
        }
    }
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
        for entry in fs::read_dir(&path).into_iter().flatten().flatten() {
            // A link needs no rule, and a rule would open its target.
            if entry.file_type().is_ok_and(|kind| !kind.is_symlink()) {
                self.add_split(entry.path());
            }
        }
    }

    /// Adds a directory of `PATH`, and the files that its programs need.
    fn add_programs(&mut self, directory: &Path) {
        if !self.add_whole(directory) || !directory.ends_with("bin") {
            return;
        }
        let resolved = resolve(directory);
        let Some(parent) = resolved.parent() else {
            return;
        };
        let mut marks = INSTALLATION_MARKS.iter();
        if marks.any(|mark| parent.join(mark).exists()) && self.add_whole(parent) {
            return;
        }
        for name in BESIDE_BIN {
            self.add_whole(&parent.join(name));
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
