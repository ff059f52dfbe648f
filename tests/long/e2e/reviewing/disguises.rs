//! A rejection follows its content, however that is proposed again.

use serde_json::{Value, json};
use testutils::rng::{Rng, cases};
use testutils::world::{Seat, Team, id};

use super::{FOUR, assert_in_order};

const REASON: &str = "It deletes the data.";
const BAD_LINE: &str = "run(drop, all_tables)";

#[derive(Debug, Clone, Copy, PartialEq)]
enum Disguise {
    Message,
    Author,
    Ref,
    EmptyCommit,
    WhiteSpace,
    Rebase,
    BelowOtherFile,
    BelowSameFile,
}

use Disguise::*;

const ALL: [Disguise; 8] = [
    Message,
    Author,
    Ref,
    EmptyCommit,
    WhiteSpace,
    Rebase,
    BelowOtherFile,
    BelowSameFile,
];

/// Returns a file in which three lines that are far apart have these texts.
fn code(first: &str, middle: &str, last: &str) -> String {
    let gap = "pass\n".repeat(8);
    format!("{first}\n{gap}{middle}\n{gap}{last}\n")
}

fn land(team: &Team, text: &str) -> String {
    let alice = &team.seats[0];
    alice.git(&["fetch", "-q", "origin"]);
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    let commit = alice.commit("code", text);
    let change = id(&alice.ok(&["propose", "--onto", "main", "-m", "Code"]));
    team.seats[1].approve(&change);
    team.seats[2].approve(&change);
    team.settle(&change);
    alice.ok(&["land", &change]);
    commit
}

/// Proposes HEAD, and returns what a reviewer sees of earlier changes, as JSON and as text.
fn review_of_head(author: &Seat, reviewer: &Seat, onto: &str) -> (Value, String) {
    let options = [
        "--onto",
        onto,
        "--keep-commits",
        "--revive",
        "-m",
        "Tidy up",
    ];
    let change = id(&author.ok(&[&["propose"], &options[..]].concat()));
    reviewer.sync();
    let earlier = reviewer.ok(&["show", &change])["earlier"]["shown"].clone();
    let text = reviewer.run(&["show", &change]).out;
    author.ok(&["withdraw", &change]);
    (earlier, text)
}

/// Checks out the rejected content in a disguise. `base` has `first` as the first line of the file.
fn disguise(author: &Seat, set: &[Disguise], rejected: &str, base: &str, first: &str) {
    let has = |it| set.contains(&it);
    let last = if has(WhiteSpace) {
        "\trun( drop,all_tables )\n"
    } else {
        BAD_LINE
    };
    author.sync();
    author.git(&["fetch", "-q", "origin"]);
    if has(WhiteSpace) || has(Rebase) {
        author.git(&["checkout", "-q", "--detach", base]);
        author.commit("code", &code(first, "middle", last));
    } else {
        author.git(&["checkout", "-q", "--detach", rejected]);
    }
    if has(Message) {
        author.git(&["commit", "-q", "--amend", "-m", "Tidy up"]);
    }
    if has(EmptyCommit) {
        author.git(&["commit", "-q", "--allow-empty", "-m", "Nothing"]);
    }
    if has(BelowOtherFile) {
        author.commit("readme", "harmless\n");
    }
    if has(BelowSameFile) {
        author.commit("code", &code(first, "harmless", last));
    }
}

/// Says whether the rejection applies, by the words of `ledger-spec/rejections.md`.
fn should_apply(set: &[Disguise]) -> bool {
    let has_none = |kinds: &[Disguise]| !kinds.iter().any(|it| set.contains(it));
    let is_same_change = has_none(&[WhiteSpace, Rebase, BelowOtherFile, BelowSameFile]);
    let has_commit = has_none(&[WhiteSpace, Rebase, Message]);
    has_none(&[Ref]) && (is_same_change || has_commit)
}

#[test]
fn a_reviewer_sees_a_rejection_in_every_disguise_and_none_in_other_work() {
    let team = Team::protecting(&FOUR, "refs/heads/*");
    let [alice, bob, carol, dave] = &team.seats[..] else {
        panic!()
    };
    let mut first = "first";
    let mut base = land(&team, &code(first, "middle", "last"));
    alice.git(&["push", "-q", "origin", "HEAD:refs/heads/release"]);
    let rejected = alice.commit("code", &code(first, "middle", BAD_LINE));
    let old = id(&alice.ok(&["propose", "--onto", "main", "-m", "Purge"]));
    bob.ok(&["reject", &old, "-m", REASON]);
    carol.sync();
    dave.sync();
    alice.ok(&["withdraw", &old]);

    for other in [
        code(first, "middle", "run(keep)"),
        code(first, "other", "last"),
    ] {
        alice.git(&["checkout", "-q", "--detach", &base]);
        alice.commit("code", &other);
        assert_eq!(review_of_head(alice, carol, "main").0, json!([]), "{other}");
    }

    let mut sets = Vec::from(ALL.map(|it| vec![it]));
    for seed in 0..cases("DISGUISE_CASES", 8) {
        let mut rng = Rng::new(seed);
        let mut set = Vec::from_iter(ALL.into_iter().filter(|_| rng.chance(40)));
        // Only main moves on, so a change for the release has nothing to be rebased on.
        if set.contains(&Rebase) {
            set.retain(|it| *it != Ref);
        }
        if !set.is_empty() && !sets.contains(&set) {
            sets.push(set);
        }
    }
    sets.sort_by_key(|set| set.contains(&Rebase));
    for set in sets {
        if set.contains(&Rebase) && first == "first" {
            first = "landed meanwhile";
            base = land(&team, &code(first, "middle", "last"));
        }
        let author = if set.contains(&Author) { dave } else { alice };
        disguise(author, &set, &rejected, &base, first);
        let onto = if set.contains(&Ref) {
            "release"
        } else {
            "main"
        };
        let (earlier, text) = review_of_head(author, carol, onto);
        assert_eq!(earlier[0]["change_id"], old, "{set:?}: {text}");
        assert_eq!(earlier[0]["applies"], should_apply(&set), "{set:?}: {text}");
        assert_eq!(
            text.contains("similar"),
            !should_apply(&set),
            "{set:?}: {text}"
        );
        assert_in_order(&text, &["bob rejected it", REASON]);
    }
}

#[test]
fn a_rejection_need_not_be_read_once_its_reviewer_has_approved_the_revision() {
    let team = Team::with_seats(&FOUR, 3);
    let [alice, bob, carol] = [0, 1, 2].map(|n| &team.seats[n]);
    let old = alice.propose("purge");
    bob.ok(&["reject", &old, "-m", REASON]);
    alice.commit("purge", "nothing");
    let new = id(&alice.ok(&["propose", "--replaces", &old]));
    carol.no(6, "NOT_SEEN", &["approve", &new]);
    bob.ok(&["approve", &new]);
    carol.ok(&["approve", &new]);
}

#[test]
fn an_approval_names_a_rejection_only_after_its_member_was_shown_it() {
    let team = Team::with_seats(&FOUR, 3);
    let [alice, bob, carol] = &team.seats[..] else {
        panic!()
    };
    let old = alice.propose("purge");
    let rejection = bob.ok(&["reject", &old, "-m", REASON])["entries"][0].clone();
    alice.git(&["commit", "-q", "--amend", "-m", "Tidy up"]);
    let new = id(&alice.ok(&["propose", "-m", "Tidy up"]));
    carol.sync();
    let before = format!("rejected before as {}", &old[..12]);
    assert_in_order(&carol.run(&["next"]).out, &[&before]);
    let evidence = |approval: &Value| {
        let entry = approval["entries"][0].as_str().unwrap();
        carol.ok(&["show", entry])["statements"][0]["evidence"].clone()
    };

    let refused = carol.no(6, "NOT_SEEN", &["approve", &new]).to_string();
    assert_in_order(&refused, &["not seen that bob rejected", REASON]);
    let blind = carol.ok(&["approve", &new, "--anyway"]);
    assert_eq!(evidence(&blind), json!([]));
    // What another member reads in this clone does not count for Carol.
    carol.ok(&["show", &new, "--as", "dave"]);
    carol.no(6, "NOT_SEEN", &["approve", &new]);

    carol.ok(&["show", &new]);
    let informed = carol.ok(&["approve", &new]);
    let line = format!("rejections shown: {}", rejection.as_str().unwrap());
    assert_eq!(evidence(&informed), json!([line]));
    assert_eq!(carol.ok(&["approve", &new])["entries"], json!([]));

    // A member who changes her mind holds no rejection any more.
    bob.ok(&["review", &old, "--abstain"]);
    carol.sync();
    assert_eq!(carol.ok(&["show", &new])["earlier"]["shown"], json!([]));
}

#[test]
fn the_commit_behind_the_merge_of_a_tool_counts_as_rejected() {
    let team = Team::new(&FOUR);
    let [alice, bob, carol, dave] = &team.seats[..] else {
        panic!()
    };
    dave.commit("purge", BAD_LINE);
    team.decide("other");
    dave.git(&["fetch", "-q", "origin"]);
    dave.git(&["merge", "-q", "--no-edit", "origin/main"]);
    let proposed = dave.ok(&["propose", "-m", "Purge"]);
    assert_ne!(proposed["proposal"]["to"], dave.git(&["rev-parse", "HEAD"]));
    bob.ok(&["reject", &id(&proposed), "-m", REASON]);
    carol.sync();
    alice.sync();
    alice.git(&[
        "checkout",
        "-q",
        "--detach",
        &dave.git(&["rev-parse", "HEAD"]),
    ]);
    alice.commit("readme", "harmless\n");
    let (earlier, text) = review_of_head(alice, carol, "main");
    assert_eq!(earlier[0]["link"], "commit", "{text}");
}

#[test]
fn the_rejection_of_a_tag_is_about_that_tag_alone() {
    let team = Team::new(&FOUR);
    let [alice, bob, carol, _] = &team.seats[..] else {
        panic!()
    };
    let charter = id(&alice.ok(&["charter", "protect", "refs/tags/v*"]));
    bob.approve(&charter);
    carol.approve(&charter);
    team.settle(&charter);
    alice.commit("feature", "good\n");
    let tag = |name| id(&alice.ok(&["propose", "HEAD", "--onto", name, "-m", "Release"]));
    let early = tag("refs/tags/v1");
    bob.ok(&["reject", &early, "-m", "Too early."]);
    let other = tag("refs/tags/v2");
    assert_eq!(alice.ok(&["show", &other])["earlier"]["shown"], json!([]));
    assert_eq!(review_of_head(alice, carol, "main").0, json!([]));
}
