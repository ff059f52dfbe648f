//! The hooks stay on, also after an update of the program, and they refuse a tag of unlanded code.

use testutils::fixtures::team::{app, has_landed, soon};

use super::{Shared, offer};

#[test]
fn the_watcher_puts_the_hooks_back_and_those_of_the_manager_run_too() {
    let team = Shared::unlocked(app(), "true");
    let her = &team.her;
    her.works("git quorum team watch --background");
    let agent = team.agent("task");
    agent.commit("unread", "unread");
    her.works("mkdir ../managed");
    her.world.script("managed/pre-push", "touch ../manager-ran");
    her.works("git config core.hooksPath \"$(dirname \"$PWD\")/managed\"");
    soon(
        || agent.sh("git push --dry-run origin HEAD:main").code != 0,
        || her.works("git quorum status"),
    );
    agent.works("rm -f ../manager-ran && git push -q origin HEAD:topic && test -e ../manager-ran");
}

#[test]
fn the_watcher_leaves_hooks_alone_that_she_has_removed() {
    let team = Shared::unlocked(app(), "true");
    let her = &team.her;
    her.works("git quorum team watch --background && git quorum uninstall");
    team.approve(&offer(&team.agent("task"), "task"));
    soon(|| has_landed(her, "task"), String::new);
    her.works("sleep 3; ! git config include.path");
}

#[test]
fn only_a_tag_of_landed_code_is_pushed() {
    let team = Shared::unlocked(app(), "true");
    let agent = team.agent("task");
    let change = offer(&agent, "release");
    let refused = agent.sh("git tag -a v1 -m One && git push origin v1");
    assert!(
        refused.code != 0 && refused.err.contains("has not landed"),
        "{refused:?}"
    );

    team.approve(&change);
    testutils::fixtures::team::watch_until(&team.her, || has_landed(&team.her, "release"));
    agent.works("git fetch -q && git tag -fa v1 -m One origin/main && git push -q origin v1");
    agent.works("git tag v0 origin/main~ && git push -q origin v0 && git push -q origin :v0");
}

#[test]
fn after_an_update_behind_a_link_the_hooks_work_and_the_watcher_starts_again() {
    let release = |version: &str| {
        format!(
            "mkdir -p ~/bin ~/{version} && cp '{}' ~/{version} && ln -sfn ~/{version}/git-quorum ~/bin",
            testutils::program()
        )
    };
    let seat = app();
    seat.works(&release("1"));
    let home = seat.world.path("home");
    let her = seat.with(
        "PATH",
        &format!("{}/bin:{}", home.display(), seat.world.path_with_program()),
    );
    let team = Shared::unlocked(her, "true");
    let her = &team.her;
    her.works("git quorum team watch --background");
    her.works(&format!("{} && rm -r ~/1", release("2")));

    let log = "cat ~/.local/share/git-quorum/watchers/*/watch.log";
    soon(
        || her.works(log).contains("starts again"),
        || her.works(log),
    );
    team.approve(&offer(&team.agent("task"), "task"));
    soon(|| her.dir.join("task").exists(), || her.works(log));
    assert!(!her.works(log).contains("installed again"));
}
