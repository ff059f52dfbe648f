//! Man pages: `git quorum --help` finds them, they have no errors, and `make` installs and removes
//! them.

use testutils::fixtures::comfort::{finished, with_path};
use testutils::world::{World, script_args, write_program};

use super::PROGRAM;

/// `cargo install` brings no pages, and Git answers `--help` itself. So the program says what
/// works, once for a ledger.
#[test]
#[cfg_attr(
    not(all(has_man, has_script)),
    ignore = "man or script is not installed"
)]
fn who_has_no_pages_learns_how_to_read_the_help() {
    let world = World::new();
    let prefix = world.path("cargo");
    std::fs::create_dir_all(prefix.join("bin")).unwrap();
    write_program(
        &prefix.join("bin/git-quorum"),
        std::fs::read(PROGRAM).unwrap(),
    );
    let shown = |line: &str| {
        let mut terminal = world.command("script", &world.path(""));
        with_path(&mut terminal, &prefix);
        finished(terminal.args(script_args(line)))
    };
    let advice = "git quorum man --install";
    let new_ledger = |directory: &str| {
        shown(&format!(
            "git init -q {directory} && git quorum -C {directory} init --local --protect main \
             --as alice --key ../alice --member alice=../alice.pub --kind human"
        ))
    };
    assert!(!shown("git quorum keygen alice --dir .").contains(advice));
    assert!(new_ledger("one").contains(advice));
    assert!(shown("git quorum show -h").contains("see more with 'git quorum help show'"));
    assert!(shown("git quorum help show").contains("Examples:"));
    shown(advice);
    assert!(!new_ledger("two").contains(advice));
}
