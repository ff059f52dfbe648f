//! A closing ends a change, and its edits come back only with `--revive`.

use testutils::fixtures::team::has_landed;
use testutils::world::{Seat, id};

use super::{OneClone, WAIT, offer, printed};

const REASON: &str = "We do not want this.";

/// Returns an agent whose change of two commits she has closed.
fn closed(clone: &OneClone) -> (Seat, String) {
    let agent = clone.agent("work");
    agent.commit("unwanted", "unwanted\n");
    let change = offer(&agent, "needless", "needless\n");
    clone.ann(&["reject", &change, "--close", "-m", REASON]);
    (agent, change)
}

#[test]
fn the_watcher_withdraws_a_closed_change_and_its_agent_is_told_to_stop_however_often_it_asks() {
    let clone = OneClone::new();
    let server = clone.her.at(clone.her.world.path("server.git"));
    server.works("git --git-dir=. quorum install --server");
    let (agent, change) = closed(&clone);
    clone.work();
    let tally = server.world.load(&server.dir).tally;
    assert!(tally.is_withdrawn(change.parse().unwrap()));
    for _ in 0..2 {
        let waited = agent.run(&WAIT);
        assert_eq!(waited.code, 6, "{waited:?}");
        for words in [REASON, "stop working on this change"] {
            assert!(printed(&waited).contains(words), "{waited:?}");
        }
    }
    let shown = agent.ok(&["show", &change]);
    assert_eq!(shown["proposal"]["closed_by"], "ann");

    // A gate keeps every commit of a slot until that is decided.
    clone.land(&offer(&clone.agent("other"), "other", "1\n"), "other");
    assert!(!server.git(&["for-each-ref"]).contains(&change));
}

#[test]
fn propose_refuses_closed_edits_in_every_form() {
    let clone = OneClone::new();
    let (agent, change) = closed(&clone);
    let tip = agent.git(&["rev-parse", "HEAD"]);
    let other = offer(&clone.agent("other"), "other", "1\n");
    clone.land(&other, "other");
    for form in [
        "true",
        "git commit -q --amend -m 'Something else'",
        "echo more >>needless && git commit -qa --amend --no-edit",
        "git rebase -q origin/main",
        "git reset -q --soft HEAD~2 && git commit -qm Squashed",
        "git reset -q --soft HEAD~2 && touch new && git add new && git commit -qm Mixed",
        "git reset -q --hard HEAD~",
        "git switch -qc elsewhere",
    ] {
        agent.works(&format!("git reset -q --hard {tip} && {form}"));
        for options in [&[][..], &["--new"], &["--replaces", &change]] {
            let refused = agent.run(&[&["propose", "-m", "Again"], options].concat());
            let told = printed(&refused);
            assert_eq!(refused.code, 6, "{form} {options:?}: {told}");
            assert!(
                told.contains("ann has closed") && told.contains("stop working on"),
                "{form} {options:?}: {told}"
            );
        }
    }
}

#[test]
fn the_offered_command_takes_the_next_task_off_the_closed_commits() {
    for is_withdrawn in [false, true] {
        let clone = OneClone::new();
        let (agent, _) = closed(&clone);
        if is_withdrawn {
            clone.work();
        }
        agent.commit("typo", "typo\n");
        let refused = agent.no(4, "NOT_DESCENDANT", &WAIT);
        agent.works(refused["next"].as_str().unwrap());
        let next = id(&agent.ok(&["propose"]));
        assert!(agent.ok(&["show", &next])["revises"].is_null());
        clone.land(&next, "typo");
        assert!(!has_landed(&agent, "unwanted") && !has_landed(&agent, "needless"));
    }
}

#[test]
fn the_offered_command_keeps_the_levels_below_and_above_a_closed_one() {
    let clone = OneClone::new();
    let agent = clone.agent("work");
    let [lower, middle, _] = ["lower", "middle", "upper"].map(|file| offer(&agent, file, file));
    clone.ann(&["reject", &middle, "--close", "-m", REASON]);
    clone.work();
    agent.commit("top", "top\n");
    let refused = agent.no(4, "NOT_DESCENDANT", &["propose"]);
    agent.works(refused["next"].as_str().unwrap());
    let files = agent.git(&["diff", "--name-only", "origin/main"]);
    assert_eq!(files, "lower\ntop\nupper");
    agent.ok(&["propose"]);
    assert_eq!(agent.state(&lower), "open");
}

#[test]
fn a_change_that_is_revived_as_it_was_waits_for_her_and_not_for_a_fix() {
    let clone = OneClone::new();
    let (agent, _) = closed(&clone);
    clone.work();
    let revived = id(&agent.ok(&["propose", "--revive"]));
    clone.work();
    let waited = agent.run(&WAIT);
    assert_eq!(waited.code, 8, "{waited:?}");
    assert!(printed(&waited).contains("--timeout 3600"), "{waited:?}");
    let tasks = &clone.ann(&["next"])["tasks"]["shown"];
    assert_eq!(tasks[0]["change_id"], revived);

    clone.ann(&["reject", &revived, "-m", "Only the first commit."]);
    assert_eq!(agent.run(&WAIT).code, 6);
}

#[test]
fn revived_edits_are_shown_whole_and_can_be_revised_and_land() {
    let clone = OneClone::new();
    let (agent, change) = closed(&clone);
    agent.commit("typo", "typo\n");
    let revived = id(&agent.ok(&["propose", "--revive", "--replaces", &change]));
    let shown = clone.ann(&["show", &revived]);
    let patch = shown["patch"]["text"].as_str().unwrap();
    assert!(
        patch.contains("+unwanted") && patch.contains("+typo"),
        "{patch}"
    );

    agent.commit("typo", "fixed\n");
    let revised = id(&agent.ok(&["propose", "--replaces", &revived]));
    clone.land(&revised, "unwanted");
    assert_eq!(agent.run(&WAIT).code, 0);
}

#[test]
fn what_is_new_since_a_rejected_version_says_what_else_an_approval_lets_in() {
    let clone = OneClone::new();
    let agent = clone.agent("work");
    let first = offer(&agent, "doubtful", "1\n");
    clone.ann(&["reject", &first, "-m", "Why?"]);
    agent.commit("typo", "1\n");
    let second = id(&agent.ok(&["propose", "--replaces", &first]));
    let shown = clone.her.run(&["show", &second, "--as", "ann"]).out;
    let words = "an approval also lets in the earlier edits of doubtful";
    assert!(shown.contains(words), "{shown}");
}
