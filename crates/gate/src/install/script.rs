//! Fills in the scripts of `hooks/`, recognises them, and writes them whole or not at all.

use std::fs;
use std::io::{ErrorKind, Read as _, Write as _};
use std::path::{Path, PathBuf};

use git_quorum_repository::failpoint;
use git_quorum_repository::repo::{FileKind, Sharing, is_executable};

use super::error::InstallError;

/// Stands for the program's path in a script.
const PROGRAM: &str = "@GIT_QUORUM@";
/// Stands for the path of the hook that runs after ours.
const CHAINED: &str = "@CHAINED@";
/// Stands for the hook's path in the directory that Git would use without git-quorum.
const EARLIER: &str = "@EARLIER@";
/// Stands for a change of the umask.
const UMASK: &str = "@UMASK@";
/// The start of a line by which a script of ours is recognised.
pub(super) const MARK: &str = "# The gate of git-quorum";
/// How many bytes of a file are read to recognise it.
const START: u64 = 4096;

/// Returns the start of a file. Empty if the file cannot be read.
pub(super) fn start_of(path: &Path) -> Vec<u8> {
    let mut start = Vec::new();
    // A file that cannot be read is not ours, and is no shell script that could be sourced.
    let _ = fs::File::open(path).and_then(|file| file.take(START).read_to_end(&mut start));
    start
}

/// Whether the file there is a script of ours.
pub(super) fn is_ours(path: &Path) -> bool {
    String::from_utf8_lossy(&start_of(path))
        .lines()
        .any(|line| line.starts_with(MARK))
}

/// Returns what follows `assignment` in a script of ours. `None` for other files.
pub(super) fn variable(path: &Path, assignment: &str) -> Option<String> {
    if !is_ours(path) {
        return None;
    }
    let start = start_of(path);
    let text = String::from_utf8_lossy(&start);
    let value = text
        .lines()
        .find_map(|line| line.strip_prefix(assignment))?;
    Some(value.to_owned())
}

/// Returns the program that a script of ours calls, if the system cannot run that program.
///
/// `None` if the program is there, or if the file is no script of ours.
pub(crate) fn lost_program(path: &Path) -> Option<PathBuf> {
    let program = path_variable(path, "git_quorum")?;
    if is_executable(&program) {
        return None;
    }
    Some(program)
}

/// Whether a script of ours no longer finds the hook that should run after it. Those of releases up
/// to 0.6.0 know only its absolute path.
pub(super) fn has_lost_chained(path: &Path) -> bool {
    path_variable(path, "chained").is_some_and(|it| it.is_absolute() && !it.exists())
        && !String::from_utf8_lossy(&start_of(path)).contains("chained=${0%/*}/")
}

fn path_variable(path: &Path, name: &str) -> Option<PathBuf> {
    let value = variable(path, &format!("{name}='"))?;
    Some(value.strip_suffix('\'')?.replace(r"'\''", "'").into())
}

/// Whether something exists at this path, even a link that leads nowhere.
pub(super) fn exists(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok()
}

/// What a script of ours needs to know.
#[derive(Debug, Clone, Copy)]
pub(super) struct Filling<'a> {
    /// The program that the script calls.
    pub program: &'a Path,
    /// The hook that runs after ours. `None` if there is none.
    pub chained: Option<&'a Path>,
    /// Where `chained` looks for a hook that may be missing. `None` if it runs a known hook.
    pub earlier: Option<&'a Path>,
    /// Who may use the files that the script makes.
    pub sharing: Sharing,
}

impl<'a> Filling<'a> {
    /// For a script after which no hook runs.
    pub(crate) fn new(program: &'a Path, sharing: Sharing) -> Self {
        Self {
            program,
            chained: None,
            earlier: None,
            sharing,
        }
    }
}

/// Fills in a script.
pub(super) fn filled(script: &str, filling: Filling<'_>) -> Result<String, InstallError> {
    let program = quoted(filling.program)?;
    let chained = match filling.chained {
        Some(path) => quoted(path)?,
        None => "''".to_owned(),
    };
    let earlier = match filling.earlier {
        Some(path) => quoted_as_is(path)?,
        None => "''".to_owned(),
    };
    let umask = quoted_text(&filling.sharing.umask_change());
    Ok(script
        .replace(PROGRAM, &program)
        .replace(CHAINED, &chained)
        .replace(EARLIER, &earlier)
        .replace(UMASK, &umask))
}

/// Quotes an absolute path as one word for the shell.
pub(super) fn quoted(path: &Path) -> Result<String, InstallError> {
    if path.is_absolute() {
        quoted_as_is(path)
    } else {
        Err(InstallError::Path(path.to_owned()))
    }
}

/// Quotes a path as one word for the shell. A relative path stays relative: Git resolves it in the
/// directory in which it runs the hook.
pub(super) fn quoted_as_is(path: &Path) -> Result<String, InstallError> {
    let text = path
        .to_str()
        .filter(|text| !text.contains(char::is_control));
    text.map(quoted_text)
        .ok_or_else(|| InstallError::Path(path.to_owned()))
}

/// Quotes a text as one word for the shell.
pub(super) fn quoted_text(text: &str) -> String {
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// Writes an executable script, unless the same script exists already.
pub(super) fn write(
    path: &Path,
    script: &str,
    sharing: Sharing,
    changes: &mut Vec<String>,
) -> Result<(), InstallError> {
    if write_file(path, script, FileKind::Script, sharing)? {
        changes.push(format!("wrote {}", path.display()));
    }
    if is_executable(path) {
        Ok(())
    } else {
        Err(InstallError::NotExecutable(path.to_owned()))
    }
}

/// How the name of a file begins while it is written. A killed installation can leave one behind.
pub(super) const UNFINISHED: &str = ".install";

/// Writes a file, whole or not at all. Returns `false` if the same file existed already.
pub(super) fn write_file(
    path: &Path,
    text: &str,
    kind: FileKind,
    sharing: Sharing,
) -> Result<bool, InstallError> {
    if fs::read(path).is_ok_and(|bytes| bytes == text.as_bytes())
        && (kind == FileKind::Plain || is_executable(path))
        && sharing.holds_for(path)
    {
        return Ok(false);
    }
    replace_file(path, text, kind, sharing).map_err(InstallError::write(path))?;
    Ok(true)
}

/// Writes a temporary file and renames it, so that no reader sees half a file.
fn replace_file(path: &Path, text: &str, kind: FileKind, sharing: Sharing) -> std::io::Result<()> {
    let directory = path.parent().unwrap_or(path);
    sharing.create_folder(directory)?;
    let mut file = sharing.temporary(directory, UNFINISHED, kind)?;
    file.write_all(text.as_bytes())?;
    file.as_file().sync_all()?;
    failpoint::check("install.persist")?;
    file.persist(path)?;
    Ok(())
}

/// Removes a file. Returns `false` if there was none.
pub(super) fn remove(path: &Path) -> Result<bool, InstallError> {
    failpoint::point("install.remove");
    match fs::remove_file(path) {
        Ok(()) => Ok(true),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        Err(source) => Err(InstallError::write(path)(source)),
    }
}

/// Renames a file, replacing the file at `to`.
pub(super) fn rename(from: &Path, to: &Path) -> Result<(), InstallError> {
    failpoint::point("install.rename");
    fs::rename(from, to).map_err(InstallError::write(to))?;
    // If both are hard links to one file, renaming leaves both names.
    remove(from).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    const SCRIPTS: [&str; 4] = [
        include_str!("../../hooks/proc-receive"),
        include_str!("../../hooks/pre-merge-commit"),
        include_str!("../../hooks/pre-push"),
        include_str!("../../hooks/reference-transaction"),
    ];

    #[test]
    fn a_path_with_quotes_and_spaces_stays_one_word_in_every_script() {
        for script in SCRIPTS {
            let filling = Filling {
                program: Path::new("/a b/it's/$x/git-quorum"),
                chained: Some(Path::new("/c d")),
                earlier: Some(Path::new("e f/g")),
                sharing: Sharing::AtLeast(0o660),
            };
            let text = filled(script, filling).unwrap();
            assert!(
                text.contains("git_quorum='/a b/it'\\''s/$x/git-quorum'\n"),
                "{text}"
            );
            assert!(text.lines().any(|line| line.starts_with(MARK)), "{text}");
            for place in [PROGRAM, CHAINED, EARLIER, UMASK] {
                assert!(!text.contains(place), "{text}");
            }
            assert_eq!(script.contains(EARLIER), text.contains("'e f/g'"));
            assert_eq!(script.contains(CHAINED), text.contains("'/c d'"));
        }
        for program in ["relative", "/a\nb"].map(Path::new) {
            let filling = Filling {
                program,
                chained: None,
                earlier: None,
                sharing: Sharing::Umask,
            };
            assert!(filled("", filling).is_err());
        }
    }
}
