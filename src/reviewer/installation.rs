//! Finds the files of a command of the settings.
//!
//! A reviewer runs among the proposed files. So every path in its command becomes absolute first.
//! Otherwise `python3 review.py` would run the author's `review.py`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use super::isolation::{Host, Isolation};
use super::settings::{ReviewerSettings, Words};
use crate::client::{Code, Error, Result};
use crate::id::Digest;
use crate::quote;
use crate::repo::is_executable;

/// The largest script whose digest stands for its version, in bytes.
const SCRIPT_BYTES: usize = 1 << 20;

/// An argument with one of these endings must name a file. Otherwise a proposal could bring it.
const SCRIPT_ENDINGS: [&str; 13] = [
    "awk", "bash", "cjs", "jar", "js", "lua", "mjs", "php", "pl", "py", "rb", "sh", "ts",
];

/// A command whose files were found.
#[derive(Debug)]
pub(crate) struct Installation {
    pub program: PathBuf,
    pub args: Vec<OsString>,
    /// The first argument that is a file.
    script: Option<PathBuf>,
    /// What the program must be able to read.
    pub(super) readable: Vec<PathBuf>,
}

impl Installation {
    /// Finds a program and the files among its arguments. Relative paths start at `base`.
    pub fn of(words: &Words, base: &Path, host: &Host) -> Result<Self> {
        let program = find_program(&words.program, base, host)?;
        let (mut args, mut files) = (Vec::new(), Vec::new());
        for (index, arg) in words.args.iter().enumerate() {
            let file = base.join(arg);
            if (index == 0 || arg.contains(['.', '/'])) && file.is_file() {
                args.push(file.clone().into());
                files.push(file);
            } else if is_script_name(arg) && arg.starts_with('~') {
                let message = format!("No shell expands the ~ in {}.", quote::line(arg));
                return Err(not_found(message));
            } else if is_script_name(arg) {
                return Err(not_found(format!("{} does not exist.", quote::path(&file))));
            } else {
                args.push(arg.into());
            }
        }
        Ok(Self {
            program,
            args,
            script: files.first().cloned(),
            readable: files,
        })
    }

    /// Finds the command of a reviewer, and all that it may read.
    pub(super) fn find(
        settings: &ReviewerSettings,
        base: &Path,
        host: &Host,
        isolation: &Isolation,
    ) -> Result<Self> {
        let Some(words) = &settings.command else {
            return Err(Error::internal("A reviewer has no command."));
        };
        let mut found = Self::of(words, base, host)?;
        let real = found.program.canonicalize();
        let real = real.map_err(|error| Error::file(&found.program, error))?;
        // npm puts the parts of one program beside each other.
        let packages = real.ancestors().filter(|it| it.ends_with("node_modules"));
        // The installer of Codex puts its search tool beside `bin`.
        let codex = real
            .ancestors()
            .find(|it| it.join("codex-package.json").is_file());
        let package = packages.last().or(codex);
        let directory = package.or(real.parent()).unwrap_or(&real);
        let shared = [
            host.variable("HOME").map(Path::new),
            Some(&host.options.scratch),
        ];
        let is_own = |directory: &Path| {
            !isolation.is_near_secret(directory)
                && !shared.iter().flatten().any(|it| it.starts_with(directory))
        };
        let own = if is_own(directory) { directory } else { &real };
        found.readable.push(own.to_owned());
        let python = python_environment(directory).into_iter();
        found.readable.extend(python.filter(|it| is_own(it)));
        let extra = settings.read.iter().flatten();
        found.readable.extend(extra.map(|path| base.join(path)));
        Ok(found)
    }

    /// Returns the words that start the program with these arguments.
    pub fn words(&self, args: impl IntoIterator<Item: Into<OsString>>) -> Vec<OsString> {
        let mut words = vec![self.program.clone().into()];
        words.extend(args.into_iter().map(Into::into));
        words
    }

    /// Returns the name of the program, without any path of this machine.
    pub(super) fn name(&self) -> String {
        let files = [&self.program].into_iter().chain(&self.script);
        let names = files.filter_map(|file| Some(file.file_name()?.to_string_lossy()));
        Vec::from_iter(names).join(" ")
    }

    /// Returns the name, and the digest of a script in place of a version.
    pub(super) fn name_and_digest(&self) -> String {
        let file = self.script.as_ref().unwrap_or(&self.program);
        match crate::reader::read_bytes(file, SCRIPT_BYTES) {
            Ok(bytes) => format!(
                "{} sha256:{:.12}",
                self.name(),
                Digest::of(&bytes).to_string()
            ),
            Err(_) => self.name(),
        }
    }
}

/// Returns what a program in the `bin` of a virtual environment needs. pipx and uv install into one.
fn python_environment(bin: &Path) -> Vec<PathBuf> {
    let settings = bin.with_file_name("pyvenv.cfg");
    let (true, Ok(python)) = (settings.is_file(), bin.join("python").canonicalize()) else {
        return Vec::new();
    };
    let libraries = [bin, python.parent().unwrap_or(bin)].map(|it| it.with_file_name("lib"));
    let needed = [settings, python].into_iter().chain(libraries);
    needed.filter(|it| it.exists()).collect()
}

pub(crate) fn find_program(name: &str, base: &Path, host: &Host) -> Result<PathBuf> {
    let path = host.variable("PATH").unwrap_or_default().to_string_lossy();
    let candidates: Vec<_> = if name.contains('/') {
        vec![base.join(name)]
    } else {
        let directories = path.split(':').map(Path::new).filter(|it| it.is_absolute());
        directories.map(|directory| directory.join(name)).collect()
    };
    if let Some(found) = candidates.iter().find(|file| is_executable(file)) {
        return Ok(found.clone());
    }
    let message = match candidates.first() {
        Some(file) if name.contains('/') && file.exists() => {
            format!("{} is not executable.", quote::path(file))
        }
        Some(file) if name.contains('/') => format!("{} does not exist.", quote::path(file)),
        _ => format!("PATH has no program {}.", quote::line(name)),
    };
    Err(not_found(message))
}

fn is_script_name(arg: &str) -> bool {
    let (_, ending) = arg.rsplit_once('.').unwrap_or_default();
    // The host of an endpoint can end like a script, as in `.pl` or `.sh`.
    let is_path = !arg.starts_with('-') && !arg.contains([' ', '*']) && !arg.contains("://");
    is_path && SCRIPT_ENDINGS.contains(&ending)
}

fn not_found(message: String) -> Error {
    let hint = "install the program, make it executable, or correct the command";
    Error::new(Code::BadConfig, message).hint(hint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tilde_in_an_argument_is_named_as_the_cause() {
        let words = Words {
            program: "/bin/sh".to_owned(),
            args: vec!["~/review.sh".to_owned()],
        };
        let found = Installation::of(&words, Path::new("/"), &Host::with_variables(&[]));
        let message = found.unwrap_err().message;
        assert_eq!(message, "No shell expands the ~ in ~/review.sh.");
    }

    #[test]
    fn a_url_is_no_script() {
        assert!(is_script_name("review.pl"));
        assert!(!is_script_name("https://models.example.pl"));
    }

    #[test]
    fn a_program_of_a_virtual_environment_reads_its_packages_and_its_python() {
        let root = tempfile::tempdir().unwrap();
        let at = |path: &str| root.path().canonicalize().unwrap().join(path);
        for directory in ["venv/bin", "venv/lib", "python/bin", "python/lib"] {
            std::fs::create_dir_all(at(directory)).unwrap();
        }
        std::fs::write(at("python/bin/python3"), "").unwrap();
        std::os::unix::fs::symlink(at("python/bin/python3"), at("venv/bin/python")).unwrap();
        assert!(python_environment(&at("venv/bin")).is_empty());

        std::fs::write(at("venv/pyvenv.cfg"), "").unwrap();
        let needed = [
            "venv/pyvenv.cfg",
            "python/bin/python3",
            "venv/lib",
            "python/lib",
        ];
        assert_eq!(python_environment(&at("venv/bin")), needed.map(at));
    }
}
