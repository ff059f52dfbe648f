//! Finds the files of a command of the settings.
//!
//! A reviewer runs among the proposed files. So every path in its command becomes absolute first.
//! Otherwise `python3 review.py` would run the author's `review.py`.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use git_quorum_core::id::Digest;
use git_quorum_repository::quote;
use git_quorum_repository::repo::is_executable;

use super::Host;
use super::words::Words;
use crate::{Code, Error, Result};

/// The largest script whose digest stands for its version, in bytes.
const SCRIPT_BYTES: usize = 1 << 20;

/// An argument with one of these endings must name a file. Otherwise a proposal could bring it.
const SCRIPT_ENDINGS: [&str; 13] = [
    "awk", "bash", "cjs", "jar", "js", "lua", "mjs", "php", "pl", "py", "rb", "sh", "ts",
];

/// A command whose files were found.
#[derive(Debug)]
pub struct Installation {
    pub program: PathBuf,
    pub args: Vec<OsString>,
    /// The first argument that is a file.
    script: Option<PathBuf>,
    /// What the program must be able to read.
    pub readable: Vec<PathBuf>,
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

    /// Returns the words that start the program with these arguments.
    pub fn words(&self, args: impl IntoIterator<Item: Into<OsString>>) -> Vec<OsString> {
        let mut words = vec![self.program.clone().into()];
        words.extend(args.into_iter().map(Into::into));
        words
    }

    /// Returns the name of the program, without any path of this machine.
    pub fn name(&self) -> String {
        let files = [&self.program].into_iter().chain(&self.script);
        let names = files.filter_map(|file| Some(file.file_name()?.to_string_lossy()));
        Vec::from_iter(names).join(" ")
    }

    /// Returns the name, and the digest of a script in place of a version.
    pub fn name_and_digest(&self) -> String {
        let file = self.script.as_ref().unwrap_or(&self.program);
        match git_quorum_repository::reader::read_bytes(file, SCRIPT_BYTES) {
            Ok(bytes) => format!(
                "{} sha256:{:.12}",
                self.name(),
                Digest::of(&bytes).to_string()
            ),
            Err(_) => self.name(),
        }
    }
}

pub fn find_program(name: &str, base: &Path, host: &Host) -> Result<PathBuf> {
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
}
