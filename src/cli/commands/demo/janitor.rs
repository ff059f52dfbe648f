//! Removes the directory of the demonstration, even if the demonstration is interrupted or killed. A
//! second process of this program waits until the first one has ended. Then it removes the directory.

use std::io::{self, Read as _};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// The prefix of the directory's name.
pub(crate) const PREFIX: &str = "git-quorum-demo-";

/// A file that marks the directory as one of a demonstration.
const MARK: &str = "gitconfig";

/// Starts the process for a directory. Waiting for it closes its input, so it then removes that.
pub(crate) fn start(program: &Path, directory: &Path) -> io::Result<Child> {
    Command::new(program)
        .args(["demo", "--sweep"])
        .arg(directory)
        .current_dir("/")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        // In its own process group, the process survives an interrupt from the terminal.
        .process_group(0)
        .spawn()
}

/// Waits for the end of standard input, and removes the directory. The input ends together with the
/// process of the demonstration, also if that process is killed.
pub(crate) fn sweep(directory: &Path) -> io::Result<()> {
    io::stdin().read_to_end(&mut Vec::new())?;
    let name = directory
        .file_name()
        .and_then(|name| name.to_str())
        .unwrap_or_default();
    if !name.starts_with(PREFIX) || !directory.join(MARK).is_file() {
        return Ok(());
    }
    for _ in 0..20 {
        // An interrupted command may still be writing.
        if std::fs::remove_dir_all(directory).is_ok() || !directory.exists() {
            return Ok(());
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    std::fs::remove_dir_all(directory)
}
