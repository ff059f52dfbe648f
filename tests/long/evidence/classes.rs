//! A proven bypass fails until a quorum deals with it, and ordinary life passes even `--strict`.

use serde_json::Value;
use testutils::fixtures::bypass::{slip, team};
use testutils::world::{Seat, Team, id};

use super::seen::{FOUR, audit, kinds, on_server};

fn verify(team: &Team, clone: &str, options: &[&str]) -> (i32, Value) {
    let ledger = team.seats[0].git(&["config", "quorum.ledger"]);
    let auditor = team.world.seat(clone, team.server.to_str().unwrap());
    let run = auditor.run(&[&["verify", "--json", "--genesis", &ledger], options].concat());
    let mut output: Value = serde_json::from_str(&run.out).unwrap();
    (run.code, output["data"].take())
}

fn accept(seat: &Seat, value: &str) -> Value {
    seat.ok(&[
        "acknowledge",
        value,
        "--ref",
        "main",
        "-m",
        "Pushed before the gate.",
    ])
}

#[test]
fn a_bypass_below_the_first_change_fails_until_a_quorum_acknowledges_it() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    let pushed = slip(alice);
    team.sync(1);
    let told = team.seats[1].run(&["status"]).err;
    assert!(told.contains("git quorum acknowledge"), "{told}");
    let first = team.decide("first");
    for options in [&[][..], &["--backed", "main"], &["--from", &first]] {
        let (status, found) = verify(&team, &format!("auditor{}", options.concat()), options);
        assert_eq!((status, kinds(&found)), (7, vec!["bypass"]), "{options:?}");
    }

    let shown = alice.run(&["acknowledge", "--all"]);
    assert!(
        shown.out.contains(&pushed[..12]) && shown.err.contains(&pushed),
        "{shown:?}"
    );
    alice.no(
        4,
        "REF_MOVED",
        &["acknowledge", "origin/main", "-m", "Another value."],
    );
    for seat in &team.seats[..2] {
        assert_eq!(accept(seat, &pushed)["is_accepted"], false);
    }
    assert_eq!(verify(&team, "two", &[]).0, 7);
    assert_eq!(accept(&team.seats[2], &pushed)["is_accepted"], true);
    assert_eq!(verify(&team, "three", &[]).1["verdict"], "with-exceptions");
    assert_eq!(verify(&team, "strict", &["--strict"]).0, 7);

    team.sync(1);
    assert!(!team.seats[1].run(&["status"]).err.contains("acknowledge"));
    assert!(
        alice
            .run(&["why", "slip:1"])
            .out
            .contains("accepted by alice, bob and carol")
    );
}

#[test]
fn a_decision_that_puts_a_deleted_branch_back_accepts_nothing_below_it() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    slip(alice);
    let first = team.decide("first");
    let tip = on_server(&team, &["rev-parse", "main"]);
    on_server(&team, &["update-ref", "-d", "refs/heads/main"]);
    alice.sync();
    let undo = [
        "propose",
        &tip,
        "--onto",
        "refs/heads/main",
        "--rewrite",
        "-m",
        "Undo",
    ];
    alice.ok(&["land", &id(&alice.ok(&undo))]);
    assert_eq!(verify(&team, "auditor", &[]).0, 7);
    alice.no(6, "NO_DECISION", &["why", "slip:1"]);
    assert_eq!(
        alice.ok(&["why", "first:1"])["records"][0]["proposal"],
        first
    );
}

#[test]
fn the_start_of_one_member_fails_nobody() {
    let team = Team::new(&FOUR);
    for seat in &team.seats[1..] {
        std::fs::remove_dir_all(seat.dir.join(".git/quorum/seen")).unwrap();
    }
    slip(&team.seats[0]);
    team.decide("first");
    let (status, found) = verify(&team, "auditor", &[]);
    assert_eq!((status, kinds(&found)), (0, vec!["bypass"]));
}

#[test]
fn the_starts_of_other_voters_show_a_backdated_bypass_if_the_creator_signs_none() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    std::fs::remove_dir_all(alice.dir.join(".git/quorum/seen")).unwrap();
    let pushed = slip(&alice.with("GIT_COMMITTER_DATE", "2001-01-01T00:00:00Z"));
    team.decide("first");
    assert_eq!(verify(&team, "before", &[]).0, 7);
    for seat in &team.seats[1..] {
        let commits = &accept(seat, &pushed)["content"]["commits"]["shown"];
        assert_eq!(commits.as_array().unwrap().len(), 1);
    }
    assert_eq!(verify(&team, "after", &[]).0, 0);
}

#[test]
fn a_start_that_the_other_voters_refute_names_its_signer() {
    let team = Team::new(&FOUR);
    let alice = &team.seats[0];
    let start = on_server(&team, &["rev-parse", "main"]);
    let pushed = slip(&alice.with("GIT_COMMITTER_DATE", "2001-01-01T00:00:00Z"));
    alice.works(&format!(
        "perl -pi -e s/{start}/{pushed}/ .git/quorum/seen/*/*"
    ));
    team.decide("first");
    let (status, found) = verify(&team, "auditor", &[]);
    assert_eq!(status, 7);
    assert!(
        found.to_string().contains("FALSE START: alice signed"),
        "{found}"
    );
}

#[test]
fn an_acknowledgement_needs_the_holders_of_the_requirements_that_it_touches() {
    let team = Team::new(&["alice"]);
    let alice = &team.seats[0];
    let key = format!("{}.pub", team.world.key("bob").display());
    alice.ok(&["charter", "add-member", "bob", &key, "--no-vote"]);
    alice.ok(&[
        "charter", "require", "guard", "--member", "bob", "--path", "/slip",
    ]);
    let pushed = slip(alice);
    alice.sync();
    assert_eq!(accept(alice, &pushed)["unmet"][0], "guard");
    alice.no(7, "VERIFICATION_FAILED", &["verify"]);

    let bob = team.world.seat("bob", team.server.to_str().unwrap());
    bob.join("bob");
    accept(&bob, &pushed);
    bob.ok(&["verify"]);
}

#[test]
fn a_ref_that_is_made_or_deleted_without_a_decision_fails_until_it_is_put_back() {
    let (team, _) = team();
    let alice = &team.seats[0];
    on_server(&team, &["tag", "old", "main"]);
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    for (done, undone) in [
        (["tag", "forged", "main"], ["tag", "-d", "forged"]),
        (["tag", "-d", "old"], ["tag", "old", "main"]),
    ] {
        on_server(&team, &done);
        assert_eq!(verify(&team, &done.concat(), &[]).0, 7, "{done:?}");
        on_server(&team, &undone);
        assert_eq!(
            verify(&team, &undone.concat(), &["--strict"]).0,
            0,
            "{undone:?}"
        );
    }
}

#[test]
fn a_bypass_after_a_handover_fails_until_it_is_ratified() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let old = alice.git(&["config", "quorum.ledger"]);
    let heir = team.world.seat("heir", team.server.to_str().unwrap());
    heir.ok(&["join", "--genesis", &old]);
    let key = team.world.key("erin").display().to_string();
    let member = format!("--member=erin={key}.pub");
    let created = heir.ok(&[
        "init",
        "--succeeds=The key is lost.",
        "--protect=main",
        "--as=erin",
        "--key",
        &key,
        &member,
    ]);
    heir.ok(&[
        "switch-ledger",
        created["ledger"].as_str().unwrap(),
        "--accept",
    ]);
    heir.join("erin");
    slip(&heir);
    heir.sync();
    let refused = heir.run(&["verify", "origin/main"]);
    assert!(
        refused.code == 7 && refused.err.contains("--ratify"),
        "{refused:?}"
    );
    heir.ok(&["land", &heir.propose_ratifying("keep")]);
    assert_eq!(heir.ok(&["verify"])["verdict"], "with-exceptions");
}

#[test]
fn names_that_lead_away_from_the_protected_branch_are_exceptions() {
    let (team, _) = team();
    on_server(&team, &["branch", "trunk", "main~"]);
    assert_eq!(kinds(&audit(&team, "before")), [""; 0]);
    on_server(&team, &["tag", "main", "trunk"]);
    on_server(&team, &["symbolic-ref", "HEAD", "refs/heads/trunk"]);
    let (status, found) = verify(&team, "after", &["--strict"]);
    assert_eq!(
        (status, kinds(&found)),
        (7, vec!["shadow", "default-branch"])
    );
}

#[test]
fn a_retired_branch_and_an_old_tag_of_a_blob_are_ordinary() {
    let (team, _) = team();
    let alice = &team.seats[0];
    on_server(&team, &["tag", "key", "main:first"]);
    on_server(&team, &["branch", "release", "main"]);
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    alice.ok(&["charter", "protect", "refs/heads/release"]);
    alice.commit("version", "1.0.1");
    for options in [&["-m", "Fix"][..], &["-m", "Retire", "--delete"]] {
        let change = alice.ok(&[&["propose", "--onto", "refs/heads/release"], options].concat());
        alice.ok(&["land", &id(&change)]);
    }
    let kept = on_server(
        &team,
        &[
            "for-each-ref",
            "--format=%(refname)",
            "refs/quorum/*/proposals/*",
        ],
    );
    for name in kept.lines() {
        on_server(&team, &["update-ref", "-d", name]);
    }
    on_server(&team, &["gc", "-q", "--prune=now"]);
    let (status, found) = verify(&team, "auditor", &["--strict"]);
    assert_eq!((status, kinds(&found)), (0, vec![]));
}

#[test]
#[cfg_attr(not(has_openssl), ignore = "needs OpenSSL 3 and Python 3")]
fn the_exported_script_reaches_the_class_of_the_report() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let check = |directory: &str| {
        alice.sync();
        alice.ok(&["export", &format!("../{directory}")]);
        let run = alice.sh(&format!(
            "sh ../{directory}/verify.sh $(git config quorum.ledger)"
        ));
        (run.code, run.out.lines().last().unwrap().to_owned())
    };
    on_server(&team, &["tag", "old", "main"]);
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    let (status, last) = check("plain");
    assert!(status == 0 && !last.contains("except"), "{last}");

    on_server(&team, &["tag", "forged", "main"]);
    assert_eq!(check("forged").0, 7);
    on_server(&team, &["tag", "-d", "forged"]);
    let (status, last) = check("undone");
    assert!(status == 0 && last.contains("except"), "{last}");

    on_server(&team, &["update-ref", "-d", "refs/heads/main"]);
    assert_eq!(check("deleted").0, 7);
}

#[test]
fn a_new_clone_shows_a_branch_that_is_named_like_a_tag_and_a_detached_head() {
    let (team, _) = team();
    let alice = &team.seats[0];
    on_server(&team, &["tag", "v1", "main"]);
    alice.ok(&["charter", "protect", "refs/tags/*"]);
    let unapproved = alice.commit("evil", "evil");
    // Her own branch and her detached HEAD mislead nobody.
    alice.git(&["branch", "v1"]);
    let ledger = alice.git(&["config", "quorum.ledger"]);
    alice.git(&["remote", "set-head", "origin", "--delete"]);
    alice.ok(&["verify", "--strict", "--genesis", &ledger]);

    alice.git(&["push", "-q", "origin", "HEAD:refs/heads/v1"]);
    assert_eq!(kinds(&audit(&team, "branch")), ["shadow"]);
    on_server(&team, &["update-ref", "--no-deref", "HEAD", &unapproved]);
    on_server(&team, &["branch", "-D", "v1"]);
    assert_eq!(kinds(&audit(&team, "head")), ["default-branch"]);
}
