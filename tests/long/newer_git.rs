//! Stories with hooks in Git's settings, and with the defaults of Git 3.0.

use testutils::fixtures::solo::{PANEL, REVIEWER, Solo};
use testutils::formats::Formats;
use testutils::world::{Seat, Team, World};

fn team() -> Team {
    Team::within(World::in_formats(Formats::GIT_3), &["alice", "bob"], 2)
}

fn unstarted() -> Solo {
    let world = World::in_formats(Formats::GIT_3);
    world.script("review.sh", REVIEWER);
    Solo::beside(world, "app")
}

/// Defines a hook for all repositories, which notes in `~/ran` where it runs.
fn define_hook(seat: &Seat, name: &str) {
    seat.works(&format!(
        ": >~/ran && git config --global hook.{name}.command 'pwd >>~/ran #' &&
         for event in post-checkout post-index-change reference-transaction pre-push pre-receive update post-receive
         do git config --global --add hook.{name}.event $event; done"
    ));
}

#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn no_hook_in_the_settings_runs_on_the_files_of_a_proposal() {
    let team = team();
    let proposal = team.seats[0].propose("change");
    let bob = &team.seats[1];
    bob.sync();
    define_hook(bob, "a=b.c");
    bob.ok(&["try", &proposal, "--", "true"]);
    bob.ok(&["checkout", &proposal]);
    assert_eq!(bob.works("cat change ~/ran"), "change");
    assert!(bob.works("git switch -q main && cat ~/ran").contains("bob"));
}

#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn a_panel_gets_the_settings_of_her_worktree_and_none_of_her_hooks() {
    let solo = unstarted();
    define_hook(&solo.app, "hers");
    solo.works(r#"git config -f ~/work her.name work && git config --global "includeIf.worktree:$PWD.path" ~/work"#);
    solo.start(&PANEL);
    solo.lands("one");
    solo.wait_for_forge();
    let places = solo.works("sort -u ~/ran");
    assert_eq!(places, format!("{0}\n{0}.git\n", solo.app.dir.display()));
    assert_eq!(
        solo.world
            .git(&solo.panel().join("clone"), &["config", "her.name"]),
        "work"
    );
}

#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn each_step_that_is_printed_for_a_server_works_where_it_was_typed() {
    let team = team();
    let top = team.seats[0].at(team.world.path(""));
    let step = |text: &str, label: &str| {
        let (_, rest) = text.split_once(label).expect(text);
        top.works(rest.lines().next().unwrap())
    };
    let refused = top.sh("git -C server.git quorum install --server");
    let installed = step(&refused.err, "next: ");
    let examined = step(&installed, "next: test it: ");
    step(&examined, "fix: ");
}

#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn one_fetch_may_bring_a_branch_with_its_decision_but_not_without() {
    let team = team();
    let reader = team.world.seat("reader", team.server.to_str().unwrap());
    reader.works("git quorum join && git quorum install && git switch -qc work");
    let lanes = "$(git config --get-all remote.origin.fetch)";
    for (title, refspecs) in [
        ("one", format!("{lanes} main:main")),
        ("two", format!("main:main {lanes}")),
    ] {
        team.decide(title);
        reader.works(&format!(
            "git fetch -q origin {refspecs} && git cat-file -e main:{title}"
        ));
    }
    team.seats[0].propose("open");
    team.seats[0].git(&["push", "-q", "origin", "HEAD:main"]);
    let run = reader.sh(&format!("git fetch origin {lanes} main:main"));
    assert!(run.code != 0 && run.err.contains("NOT_DECIDED"), "{run:?}");
}

#[test]
#[ignore = "needs a newer Git in GIT_QUORUM_NEWER_GIT"]
fn the_owner_pulls_from_the_forge_while_many_worktrees_commit() {
    let solo = unstarted();
    solo.start(&PANEL);
    solo.works("for n in 0 1 2 3 4 5 6; do git worktree add -q -b w$n ../w$n quorum/main; done");
    let agent = solo.app.at(solo.world.path("w0"));
    agent.commit("one", "fine\n");
    agent.ok(&["propose", "-m", "One"]);
    solo.wait(|| solo.has("one"));
    solo.wait_for_forge();
    std::thread::scope(|scope| {
        for number in 1..=6 {
            let tree = solo.app.at(solo.world.path(&format!("w{number}")));
            scope.spawn(move || ["a", "b", "c"].map(|file| tree.commit(file, file)));
        }
        solo.works("git pull -q --ff-only && test -e one");
    });
}
