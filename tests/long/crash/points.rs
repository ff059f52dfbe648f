//! Every fault point is used by a test, and a release build contains none.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use testutils::fixtures::crash::harness::Mode;
use testutils::test_dir::TestDir;
use testutils::{SOURCES, project_root};

use super::{client, files, gate, install, state};
use crate::e2e::solo::moves;
use crate::forge_ci;

fn sources(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory)
        .unwrap()
        .map(|entry| entry.unwrap().path());
    entries
        .flat_map(|path| {
            if path.is_dir() {
                sources(&path)
            } else {
                vec![path]
            }
        })
        .collect()
}

/// Returns the names of all fault points in the source.
fn declared() -> BTreeSet<String> {
    let roots = SOURCES.map(|it| project_root().join(it));
    let mut found = BTreeSet::new();
    for path in roots.iter().flat_map(|root| sources(root)) {
        let source = std::fs::read_to_string(&path).unwrap();
        for call in ["failpoint::point(\"", "failpoint::check(\""] {
            let names = source
                .split(call)
                .skip(1)
                .map(|rest| rest.split('"').next().unwrap().to_owned());
            found.extend(names);
        }
    }
    found
}

#[test]
fn a_test_crashes_at_every_fault_point() {
    let declared = declared();
    assert!(declared.len() > 20, "{declared:?}");
    let scenes = client::COMMANDS
        .iter()
        .chain(&files::SCENES)
        .chain(&gate::SCENES)
        .chain(&install::SCENES);
    let mut reached: BTreeSet<String> = scenes.flat_map(|scene| scene(Mode::Trace)).collect();
    reached.extend(state::verdict(Mode::Trace));
    reached.extend(moves::fault_points());
    reached.insert(forge_ci::faults::FAULT_POINT.to_owned());
    assert_eq!(declared, reached);
}

/// Compiles the module alone, as in a release build. The program contains neither the name of the
/// variable nor the name of a fault point.
#[test]
fn a_release_build_contains_no_fault_points() {
    let directory = TestDir::on_disk();
    let module = Path::new(env!("CARGO_MANIFEST_DIR")).join("crates/repository/src/failpoint.rs");
    let main = format!(
        "#[path = {:?}] mod failpoint;\nfn main() {{ failpoint::point(\"a.point.of.it\"); failpoint::check(\"a.point.of.it\").unwrap(); }}",
        module.display().to_string()
    );
    std::fs::write(directory.path().join("main.rs"), main).unwrap();
    let holds = |assertions: &str| {
        let program = directory.path().join("program");
        let mut rustc = Command::new(option_env!("RUSTC").unwrap_or("rustc"));
        rustc.args([
            "--edition=2024",
            "-O",
            "-C",
            "strip=debuginfo",
            "-C",
            assertions,
            "main.rs",
            "-o",
            "program",
        ]);
        let output = rustc.current_dir(directory.path()).output().unwrap();
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        let bytes = std::fs::read(&program).unwrap();
        ["GIT_QUORUM_FAULT", "a.point.of.it"]
            .map(|text| bytes.windows(text.len()).any(|w| w == text.as_bytes()))
    };
    assert_eq!(holds("debug-assertions=off"), [false, false]);
    assert_eq!(holds("debug-assertions=on"), [true, true]);
}
