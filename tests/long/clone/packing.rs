//! `git gc` passes the hook, whatever other commands do meanwhile.

use testutils::fixtures::clone::desk::{Git, MAIN, observer};
use testutils::formats::{Formats, RefFormat};
use testutils::world::{Seat, Team};

testutils::with_each_git!(
    gc_passes_while_another_git_holds_the_lock_of_the_packed_refs,
    gc_passes_although_a_protected_branch_moves_meanwhile,
    a_deletion_is_refused_even_if_git_reports_it_only_once,
);

/// Returns a clone whose `main` has a file of its own. `None` where refs have no files.
fn desk(git: &Git) -> Option<(Team, Seat)> {
    if Formats::chosen().refs != RefFormat::Files {
        return None;
    }
    let team = git.team();
    let desk = observer(&team, "desk");
    team.decide("one");
    desk.git(&["pull", "-q"]);
    desk.git(&["checkout", "-q", "--detach"]);
    Some((team, desk))
}

/// Returns the option with which Git runs `before` ahead of our hook, for each prepared transaction
/// whose lines match a pattern of the shell.
fn intercepting(desk: &Seat, pattern: &str, before: &str) -> String {
    desk.works("mkdir -p ~/hooks");
    let script = format!(
        r#"lines=$(cat)
        case "$1 $lines" in "prepared "{pattern}) touch ~/intercepted; {before} ;; esac
        echo "$lines" | .git/hooks/reference-transaction "$1""#
    );
    desk.world
        .script("home/hooks/reference-transaction", &script);
    format!("core.hooksPath={}", desk.world.path("home/hooks").display())
}

fn gc_passes_while_another_git_holds_the_lock_of_the_packed_refs(git: &Git) {
    let Some((_team, desk)) = desk(git) else {
        return;
    };
    let value = desk.git(&["rev-parse", MAIN]);
    // The other Git has only taken the lock, or has prepared its next list too.
    for other in [":", "cp .git/packed-refs .git/packed-refs.new"] {
        desk.works(&format!("echo {value} >.git/{MAIN}"));
        let lock = format!("touch .git/packed-refs.lock; {other}");
        let option = intercepting(&desk, &format!("*'0000000 {MAIN}'"), &lock);
        desk.git(&["-c", &option, "gc", "-q"]);
        desk.works("rm .git/packed-refs.lock; rm -f .git/packed-refs.new");
        assert!(!desk.dir.join(".git").join(MAIN).exists());
        assert_eq!(desk.git(&["rev-parse", MAIN]), value);
    }
}

fn gc_passes_although_a_protected_branch_moves_meanwhile(git: &Git) {
    let Some((team, desk)) = desk(git) else {
        return;
    };
    team.decide("two");
    desk.git(&["fetch", "-q"]);
    let old = desk.git(&["rev-parse", MAIN]);
    let pull = format!("git -c core.hooksPath=.git/hooks update-ref {MAIN} origin/main");
    let option = intercepting(&desk, &format!("*'{old} {MAIN}'*"), &pull);
    desk.git(&["-c", &option, "gc", "-q"]);
    desk.works("rm ~/intercepted; git cat-file -e main:two");
    desk.refused(&["update-ref", MAIN, &old], &["WENT_BACK"], &[]);
}

/// Today Git first reports the deletion from `packed-refs`, which the hook refuses in any case.
fn a_deletion_is_refused_even_if_git_reports_it_only_once(git: &Git) {
    let Some((_team, desk)) = desk(git) else {
        return;
    };
    desk.git(&["gc", "-q"]);
    let value = desk.git(&["rev-parse", MAIN]);
    let option = intercepting(&desk, "0000000*", "exit 0");
    let deletion = ["-c", &option, "update-ref", "-d", MAIN, &value];
    desk.refused(&deletion, &["no proposal deletes it"], &[]);
}
