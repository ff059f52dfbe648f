//! Starts the second verifier, `ledger-spec/verify.py`. Does not know what it must agree with.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use crate::needs;
use crate::test_dir::TestDir;

/// The path of the verifier.
pub const VERIFIER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../ledger-spec/verify.py");

/// Returns a Python that can run the verifier. Fails the test if this machine has none.
pub fn python() -> String {
    let python = std::env::var("GIT_QUORUM_PYTHON").unwrap_or_else(|_| "python3".to_owned());
    let found = Command::new(&python)
        .args(["-c", "import nacl.bindings"])
        .output()
        .is_ok_and(|output| output.status.success());
    needs::present(found.then_some(python), "Python with PyNaCl")
}

/// Lets a verifier check the vectors in these directories. Returns whether all agree, and the
/// output.
pub fn check(python: &str, verifier: &Path, directories: &[PathBuf]) -> (bool, String) {
    let scratch = TestDir::new();
    let output = Command::new(python)
        .env("TMPDIR", scratch.path())
        .env("PYTHONDONTWRITEBYTECODE", "1")
        .arg(verifier)
        .arg("--vectors")
        .args(directories)
        .output()
        .unwrap();
    let text = printed(&output);
    (output.status.success(), text)
}

/// Returns the output of the verifier, which must not crash on any input.
pub fn printed(output: &Output) -> String {
    let text = String::from_utf8_lossy(&output.stdout).into_owned()
        + &String::from_utf8_lossy(&output.stderr);
    assert!(!text.contains("Traceback"), "{text}");
    text
}
