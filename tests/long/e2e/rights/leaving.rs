//! Leaving needs her wherever the clone is, and deletes nothing that exists only there.

use testutils::fixtures::team::app;

use super::{Shared, Terminal, app_with, offer};

#[test]
fn after_a_move_only_she_can_leave_or_start_over() {
    let mut team = Shared::locked(app_with("git remote remove origin"));
    team.move_clone();
    let her = &team.her;
    her.no(2, "NOT_CONFIRMED", &["uninstall", "--all", "--yes"]);
    her.no(2, "NOT_CONFIRMED", &["uninstall"]);
    her.git(&["config", "--unset", "quorum.ledger"]);
    her.no(2, "NOT_CONFIRMED", &["uninstall", "--all", "--yes"]);

    let mut terminal = Terminal::start(her, "git quorum uninstall --all --yes");
    terminal.until("[y/N] ");
    terminal.type_line("y");
    assert_eq!(terminal.status(), 0);
    assert_eq!(her.git(&["for-each-ref", "refs/quorum"]), "");
}

#[test]
fn an_open_change_gets_a_branch_and_a_ledger_without_a_remote_gets_a_bundle() {
    let team = Shared::unlocked(app_with("git remote remove origin"), "true");
    let her = &team.her;
    her.works(
        "git worktree add -q --detach ../task main && git worktree add -q -b kept ../kept main",
    );
    let change = offer(&her.at(her.world.path("task")), "parser");
    offer(&her.at(her.world.path("kept")), "logo");
    her.works("git worktree remove ../task");
    let ledger = her.git(&["config", "quorum.ledger"]);

    let said = her.works("git quorum uninstall --all --yes && git gc -q --prune=now");
    assert_eq!(said.matches("kept the open change").count(), 1, "{said}");
    her.works(&format!("git cat-file -e change-{}:parser", &change[..12]));
    her.works(&format!(
        "git fetch -q \"$GIT_QUORUM_STATE\"/former-ledgers/*.bundle 'refs/quorum/*:refs/quorum/*' && \
         git quorum join --genesis {ledger}"
    ));
    her.works(&format!("git quorum verify && git quorum show {change}"));
}

#[test]
fn a_ledger_that_the_server_has_needs_no_bundle() {
    let team = Shared::unlocked(app(), "true");
    offer(&team.agent("task"), "task");
    let said = team.her.works("git quorum uninstall --all --yes");
    assert!(!said.contains("kept the"), "{said}");
}

#[test]
fn a_ledger_that_the_server_has_lost_gets_a_bundle() {
    for loss in [
        "git -C $server for-each-ref --format='delete %(refname)' refs/quorum/ | git -C $server update-ref --stdin",
        "rm -rf $server",
    ] {
        let team = Shared::unlocked(app(), "true");
        let her = &team.her;
        her.works("git quorum stop && git quorum sync");
        her.works(&format!("server=$(git remote get-url origin) && {loss}"));
        let said = her.works("git quorum uninstall --all --yes");
        assert!(said.contains("kept the ledger"), "{loss}: {said}");
    }
}
