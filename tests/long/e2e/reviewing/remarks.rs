//! A review is a verdict, a summary and any number of remarks, in one push.

use testutils::world::{Seat, Team, id};

use super::{FOUR, assert_in_order};

/// Alice edits, removes and adds files, and Bob has fetched her change.
fn proposed() -> (Team, String) {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let alice = &team.seats[0];
    team.decide("old");
    alice.works(
        "git fetch -q && git switch -q --no-track -c work origin/main && mkdir src lib && \
         seq -f 'line %g' 100 >src/sum.rs && echo a >src/mod.rs && echo b >lib/mod.rs && \
         git rm -q old && git add . && git commit -qm 'Add a sum'",
    );
    let change = id(&alice.ok(&["propose"]));
    team.seats[1].sync();
    (team, change)
}

fn write(seat: &Seat, bytes: impl AsRef<[u8]>) -> String {
    let file = seat.world.path("notes.txt");
    std::fs::write(&file, bytes).unwrap();
    file.to_str().unwrap().to_owned()
}

fn tip_of_lane(team: &Team, seat: &Seat) -> String {
    seat.git(&["for-each-ref", "refs/quorum"]) + &team.world.accepted(&team.server).to_string()
}

#[test]
fn a_rejection_with_a_hundred_remarks_takes_one_push_and_all_reach_the_author() {
    let (team, change) = proposed();
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let list = String::from_iter((1..=100).map(|n| format!("sum.rs:{n}: Why {n}?\n")));
    let file = write(bob, list);
    let reject = ["reject", &change, "-m", "See all.", "--remarks", &file];
    let before = team.world.accepted(&team.server);
    let echo = bob.run(&reject).out;
    assert_eq!(team.world.accepted(&team.server), before + 1);
    assert_in_order(&echo, &["at src/sum.rs:1\n", "1 | line 1\n", "| line 100"]);
    assert_eq!(bob.ok(&reject)["entries"], serde_json::json!([]));

    let waited = alice.run(&["propose", "--wait", "--timeout", "0"]);
    assert_eq!(waited.code, 6, "{waited:?}");
    assert_eq!(waited.out.matches("See all.").count(), 1, "{waited:?}");
    let view = alice.run(&["show", &change]).out;
    for n in 1..=100 {
        let remark = format!("Why {n}?\n    line {n} reads\n    | line {n}");
        assert!(waited.out.contains(&remark), "{n}: {waited:?}");
        assert!(view.contains(&remark), "{n}: {view}");
    }
}

#[test]
fn every_kind_of_place_works_in_a_file_from_windows() {
    let (team, change) = proposed();
    let bob = &team.seats[1];
    let list = "\u{feff}b/src/sum.rs:2-4: A range,\r\n  continued.\r\n\r\nsrc\\mod.rs: A file.\r\n\
                a/old:-1: A removed line.\r\nC:\\app\\lib\\mod.rs(1,3): An editor.\r\n";
    let utf16 = Vec::from_iter(
        format!("\u{feff}{list}")
            .encode_utf16()
            .flat_map(u16::to_le_bytes),
    );
    let file = write(bob, utf16);
    let approved = bob.ok(&["approve", &change, "--remarks", &file]);
    assert_eq!(approved["remarks"][0]["source"][1]["text"], "line 4");
    assert_in_order(
        &bob.run(&["show", &change]).out,
        &[
            "| at \"src/sum.rs\":2: (lines 2-4) A range,\n    | continued.\n    line 2 reads",
            "| at \"src/mod.rs\": A file.",
            "| at \"old\": (removed line 1) A removed line.\n    old line 1 reads\n    | old",
            "| at \"lib/mod.rs\":1: An editor.",
        ],
    );
}

#[test]
fn a_removed_line_stays_out_of_the_ledger_and_is_read_from_a_renamed_file() {
    let team = Team::with_seats(&["alice", "bob"], 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    alice.works("git switch -qc work && { seq 20; echo swordfish; } >a && git add a && git commit -qm 'Add a'");
    let first = id(&alice.ok(&["propose"]));
    bob.approve(&first);
    team.settle(&first);
    alice.ok(&["land"]);
    alice.works("git mv a b && seq 20 >b && git commit -qam 'Take the password out'");
    let change = id(&alice.ok(&["propose"]));
    bob.ok(&["reject", &change, "--at", "b:-21", "-m", "Replace it."]);

    let entries = ["log", "--format=%B", "--glob=refs/quorum/*"];
    let ledger = team.world.git(&team.server, &entries);
    assert!(ledger.contains("Replace it.") && !ledger.contains("swordfish"));
    let wait = ["propose", "--wait", "--timeout", "0"];
    for command in [&wait[..], &["show", &change], &["next"]] {
        let text = alice.run(command).out;
        assert!(text.contains(" reads\n    | swordfish"), "{text}");
    }
}

#[test]
fn a_bad_line_signs_nothing_and_is_named() {
    let (team, change) = proposed();
    let bob = &team.seats[1];
    let before = tip_of_lane(&team, bob);
    let long = format!("sum.rs:1: {}", "x".repeat(16_380));
    for (line, cause) in [
        ("just words", "does not begin with a place"),
        ("sum.rs:101: Why?", "has no line 101 in src/sum.rs"),
        ("sum.rs:9-3: Why?", "has no lines 9-3"),
        ("sum.rs:-1: Why?", "has no removed line 1"),
        ("um.rs:1: Why?", "has no file um.rs"),
        ("mod.rs:1: Why?", "can mean lib/mod.rs, src/mod.rs"),
        ("sum.rs:1:", "has no text"),
        (&long, "at most 16384 bytes"),
    ] {
        let file = write(bob, format!("sum.rs:1: Fine.\n{line}\n"));
        for command in ["comment", "approve", "reject"] {
            let run = bob.run(&[command, &change, "--remarks", &file]);
            assert_eq!(run.code, 2, "{run:?}");
            assert_in_order(&run.err, &["Line 2 of ", "notes.txt", cause]);
        }
    }
    let summary = "x".repeat(16_385);
    let remark = "sum.rs:1: Fine.";
    let too_long = ["reject", &change, "-m", &summary, "--remark", remark];
    bob.no(2, "BAD_INPUT", &too_long);
    bob.sync();
    assert_eq!(tip_of_lane(&team, bob), before);
}

/// Alice proposes a stack of files, each a level, in a team where each needs Bob's approval.
fn stack(files: &[&str]) -> (Team, Vec<String>) {
    let team = Team::with_options(&["alice", "bob"], &["--format=5"]);
    let alice = &team.seats[0];
    alice.works("git switch -q --no-track -c work origin/main");
    let mut levels = Vec::new();
    for file in files {
        alice.commit(file, file);
        levels.push(id(&alice.ok(&["propose", "-m", file])));
    }
    team.seats[1].sync();
    (team, levels)
}

#[test]
fn one_id_that_cannot_be_approved_signs_nothing() {
    let team = Team::with_seats(&FOUR, 2);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let [one, two, three] = ["one", "two", "three"].map(|it| alice.propose(it));
    alice.ok(&["withdraw", &three]);
    let refused = bob.no(6, "WITHDRAWN", &["approve", &one, &two, &three]);
    let message = refused["message"].as_str().unwrap();
    assert!(message.contains(&three[..12]), "{message}");
    assert_eq!(bob.run(&["approve", &one, "ffffffff"]).code, 3);
    assert_eq!(
        bob.ok(&["show", &one])["proposal"]["approvals"][1],
        serde_json::Value::Null
    );

    let before = team.world.accepted(&team.server);
    let approved = bob.ok(&["approve", &one, &two, &one]);
    assert_eq!(team.world.accepted(&team.server), before + 1);
    assert_eq!(approved["proposal"]["approvals"][1], "bob");
    assert_eq!(approved["others"][0]["proposal"]["approvals"][1], "bob");
    assert_eq!(approved["others"].as_array().unwrap().len(), 1);
}

#[test]
fn two_commands_approve_the_unchanged_levels_of_a_revised_stack() {
    let (team, levels) = stack(&["one", "two", "three", "four"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    bob.ok(&["approve", &levels[1], &levels[2], &levels[3]]);
    alice.works(
        "git switch -q --detach work~3 && echo fixed >one && git commit -q --amend -a --no-edit",
    );
    let mut revised = Vec::new();
    for (level, commit) in levels.iter().zip(["", "work~2", "work~1", "work"]) {
        if !commit.is_empty() {
            alice.git(&["cherry-pick", commit]);
        }
        revised.push(id(&alice.ok(&["propose", "--replaces", level])));
    }
    let [lowest, rest @ ..] = &Vec::from_iter(revised.iter().map(|it| &it[..12]))[..] else {
        unreachable!()
    };
    let ids = rest.join(" ");
    let approved = bob.ok(&["approve", lowest]);
    let show = format!("git quorum show {ids}");
    assert_eq!(approved["next_task"]["command"], show);
    let view = bob.works(&show);
    assert_eq!(view.matches("the same contents as").count(), 3, "{view}");
    let approve = format!("git quorum approve {ids}");
    assert!(view.contains(&format!("next: {approve}\n")), "{view}");
    bob.works(&approve);
    team.settle(&revised[3]);
}

#[test]
fn show_offers_what_is_new_since_the_version_that_was_only_shown() {
    let (team, levels) = stack(&["one"]);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let revise = |old: &str| {
        alice.commit("one", old);
        id(&alice.ok(&["propose", "--replaces", old]))
    };
    bob.ok(&["show", &levels[0]]);
    let last = revise(&revise(&levels[0]));
    let offer = format!(
        "git quorum show {} --since {}",
        &last[..12],
        &levels[0][..12]
    );
    assert_in_order(&bob.run(&["show", &last]).out, &[&offer, "+++ b/one"]);
}

#[test]
fn a_tag_repeats_no_rejection_whose_revision_has_landed() {
    let options = ["--format=5", "--protect=refs/tags/*"];
    let team = Team::with_options(&["alice", "bob"], &options);
    let (alice, bob) = (&team.seats[0], &team.seats[1]);
    let first = alice.propose("one");
    bob.ok(&["reject", &first, "-m", "OLD-REASON"]);
    alice.commit("one", "right");
    let revision = id(&alice.ok(&["propose", "--replaces", &first]));
    assert!(bob.run(&["show", &revision]).out.contains("OLD-REASON"));
    bob.ok(&["approve", &revision]);
    team.settle(&revision);
    alice.ok(&["land"]);
    let tag = id(&alice.ok(&["propose", "--onto", "refs/tags/v1", "-m", "Release"]));
    let view = bob.run(&["show", &tag]).out;
    assert!(
        view.contains("Release") && !view.contains("OLD-REASON"),
        "{view}"
    );
}

#[test]
fn a_reader_hears_first_that_her_review_is_not_needed() {
    let team = Team::new(&FOUR);
    let [alice, bob, carol, dave] = [0, 1, 2, 3].map(|it| &team.seats[it]);
    let change = alice.propose("one");
    let says = |words: &str| {
        dave.sync();
        let sentence = format!("{} {words}.\n", &change[..12]);
        let view = dave.run(&["show", &change]).out;
        assert!(view.starts_with(&sentence), "{view}");
        let tried = dave.run(&["try", &change, "--", "true"]).err;
        assert!(tried.starts_with(&format!("note: {sentence}")), "{tried}");
    };
    bob.ok(&["reject", &change, "-m", "No."]);
    says("has been rejected by bob");
    bob.ok(&["approve", &change]);
    carol.ok(&["approve", &change]);
    says("needs no more reviews");
    team.settle(&change);
    alice.ok(&["land"]);
    says("has landed already");
    let approved = dave.run(&["approve", &change]).err;
    assert!(approved.contains("has landed already"), "{approved}");
}
