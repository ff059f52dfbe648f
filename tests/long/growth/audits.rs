//! The work of the commands that read the whole ledger.

use testutils::past::{OldTeam, Shape};

use super::team_after;

/// Counts the steps of walks too, because those can find their commits in a cache.
fn commits_read(team: &OldTeam, line: &str) -> usize {
    let run = team.seats[0].with("GIT_QUORUM_LOG", "trace").sh(line);
    assert_eq!(run.code, 0, "{line}: {}", run.out);
    run.err.matches("object read kind=Commit").count() + run.err.matches("commit walked").count()
}

#[test]
fn four_times_the_decisions_are_four_times_the_work() {
    let [young, old] = team_after(Shape::Format3, [40, 160]);
    // An export contains the whole audit.
    for line in ["git quorum verify", "git quorum export ../evidence"] {
        let before = commits_read(&young, line);
        let after = commits_read(&old, line);
        println!("{line}: {before} and {after}");
        assert!(before < after && after <= before * 42 / 10);
    }
}
