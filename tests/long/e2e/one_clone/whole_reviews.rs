//! An agent gets a review in one piece, with places that fit the version named.

use testutils::fixtures::team::soon;
use testutils::world::id;

use super::{OneClone, WAIT, offer, printed};

fn rules() -> String {
    (1..=20).map(|number| format!("rule {number}\n")).collect()
}

#[test]
fn an_agent_in_her_clone_never_sees_remarks_before_their_verdict() {
    let clone = OneClone::new();
    let agent = clone.agent("work");
    let change = offer(&agent, "rules", &rules());
    let go = clone.her.world.path("go");
    // She pauses after the entry with her remarks.
    let slow = clone.her.with(
        "GIT_QUORUM_FAULT",
        &format!("append.moved@{}", go.display()),
    );
    let remark = "--remark=rules:15: This rule is wrong.";
    let meanwhile = std::thread::scope(|scope| {
        scope.spawn(|| slow.ok(&["reject", &change, "-m", "Not yet.", remark, "--as", "ann"]));
        soon(|| go.with_extension("here").exists(), String::new);
        let meanwhile = agent.run(&WAIT);
        std::fs::write(&go, "").unwrap();
        meanwhile
    });
    assert_eq!(meanwhile.code, 8, "{meanwhile:?}");
    assert!(!printed(&meanwhile).contains("is wrong"), "{meanwhile:?}");

    let waited = agent.run(&WAIT);
    assert_eq!(waited.code, 6, "{waited:?}");
    for words in ["Not yet.", "This rule is wrong."] {
        assert!(printed(&waited).contains(words), "{waited:?}");
    }
}

#[test]
fn a_review_without_network_is_in_her_clone_at_once() {
    let clone = OneClone::new();
    let change = offer(&clone.agent("work"), "rules", &rules());
    let remark = "--remark=rules:15: This rule is wrong.";
    clone.ann(&["reject", &change, "-m", "Not yet.", remark, "--local"]);
    let shown = clone.her.run(&["show", &change]).out;
    assert!(
        shown.contains("Not yet.") && shown.contains("is wrong"),
        "{shown}"
    );
}

#[test]
fn a_second_rejection_repeats_the_open_threads_at_their_present_lines() {
    let clone = OneClone::new();
    let agent = clone.agent("work");
    let first = offer(&agent, "rules", &rules());
    clone.ann(&[
        "reject",
        &first,
        "--remark=rules:3: Edit this.",
        "--remark=rules:5: Finish this.",
        "--remark=rules:9: Think again.",
        "--remark=rules:15: This rule is wrong.",
    ]);
    assert_eq!(agent.run(&WAIT).code, 6);
    let threads = agent.ok(&["show", &first])["threads"].take();
    let [finished, wrong] = [1, 3].map(|index| threads[index]["id"].as_str().unwrap());

    let revised = "heading\n".repeat(7) + &rules().replace("rule 3\n", "rule three\n");
    agent.commit("rules", &revised);
    let second = id(&agent.ok(&["propose", "--replaces", &first]));
    let again = ["reject", &second, "-m", "Not yet.", "--done", finished];
    clone.ann(&[&again[..], &["--reply", wrong, "It is still wrong."]].concat());
    let told = printed(&agent.run(&WAIT));
    for words in [
        format!("replies on {second:.12} at rules:22\n    | It is still wrong."),
        format!("{second:.12} (not done yet) at rules:16\n    | Think again."),
        format!("at rules:3 of the version {first:.12}\n    | Edit this."),
        "line 22 reads".to_owned(),
    ] {
        assert!(told.contains(&words), "{words}\n{told}");
    }
    assert!(!told.contains("Finish this."), "{told}");
}

#[test]
fn a_rejection_that_a_revision_has_answered_ends_no_wait() {
    let clone = OneClone::new();
    let agent = clone.agent("work");
    let first = offer(&agent, "text", "teh text\n");
    clone.ann(&["reject", &first, "-m", "A typo.", "--remark=text:1: Here."]);
    agent.commit("text", "the text\n");
    let waited = agent.run(&[&WAIT[..], &["--replaces", &first]].concat());
    assert!(waited.out.contains("A typo."), "{waited:?}");
    assert!(
        printed(&waited).contains("next: git quorum propose --wait"),
        "{waited:?}"
    );
}
