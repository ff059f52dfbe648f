//! No command gives a clean answer about a commit that nobody approved.

use testutils::fixtures::bypass::{slip, team};
use testutils::world::{Team, id};

use super::seen::{audit, kinds, on_server};

/// Returns a team whose first decision starts at a bypass, which its certificate does not show.
fn with_early_bypass() -> Team {
    let team = Team::new(&["alice"]);
    slip(&team.seats[0]);
    team.decide("first");
    team
}

#[test]
#[cfg_attr(not(has_openssl), ignore = "needs OpenSSL 3 and Python 3")]
fn an_export_and_its_script_mention_an_early_bypass() {
    let team = with_early_bypass();
    let alice = &team.seats[0];
    let printed = alice.works("git quorum export ../evidence");
    assert!(printed.contains("WITHOUT A KNOWN DECISION: 1"), "{printed}");
    let checked = alice.sh("sh ../evidence/verify.sh $(git config quorum.ledger)");
    assert!(
        checked.code == 7 && checked.out.contains("without approval"),
        "{checked:?}"
    );
}

#[test]
fn an_early_bypass_gets_no_attestation_until_it_is_accepted_and_then_a_warning() {
    let team = with_early_bypass();
    let key = format!("--key={}", team.world.key("auditor").display());
    let uri = "--resource-uri=git+https://example.org/a";
    let alice = &team.seats[0];
    let attest = ["attest", "main", &key, uri, "-o", "../a.json"];
    alice.no(7, "VERIFICATION_FAILED", &attest);
    alice.ok(&["acknowledge", "--all", "-m", "Harmless."]);
    let attested = alice.ok(&attest);
    assert!(
        attested["caveat"].to_string().contains("without approval"),
        "{attested}"
    );
}

#[test]
fn a_merge_counts_for_a_file_only_if_it_discards_a_change_of_it() {
    let (team, _) = team();
    let alice = &team.seats[0];
    let [old, fixed] = ["old", "fixed"].map(|content| {
        let commit = alice.commit("file", content);
        alice.ok(&["land", &id(&alice.ok(&["propose", "-m", content]))]);
        commit
    });
    for (first, second, kept) in [
        (&fixed, &old, &old),
        (&old, &fixed, &old),
        (&fixed, &old, &fixed),
    ] {
        let tree = format!("{kept}^{{tree}}");
        let merge = on_server(
            &team,
            &[
                "commit-tree",
                "-p",
                first,
                "-p",
                second,
                "-m",
                "Merge",
                &tree,
            ],
        );
        on_server(&team, &["update-ref", "refs/heads/main", &merge]);
        alice.sync();
        let printed = alice.works("git quorum why file || true");
        assert_eq!(
            printed.contains("WITHOUT APPROVAL"),
            *kept == old,
            "{printed}"
        );
    }
}

#[test]
fn a_period_has_a_bypass_that_was_accepted_after_its_end() {
    let (team, first) = team();
    let alice = &team.seats[0];
    slip(&alice.with("GIT_COMMITTER_DATE", "2090-01-01T00:00:00Z"));
    let between = id(&alice.ok(&["charter", "protect", "refs/tags/*"]));
    let later = alice.with("GIT_QUORUM_TIME", "3000000000");
    later.ok(&["land", &later.propose_ratifying("second")]);
    for (end, expected) in [(&*first, false), (&between, true), ("2060-01-01", true)] {
        let report = alice.ok(&["audit", "--to", end]);
        assert_eq!(kinds(&report).contains(&"bypass"), expected, "{end}");
    }
}

#[test]
fn an_old_tag_of_a_tree_is_no_finding_but_a_replaced_tag_is() {
    let (team, _) = team();
    on_server(&team, &["tag", "files", "main^{tree}"]);
    on_server(&team, &["tag", "-m", "Old", "v0", "main"]);
    team.seats[0].ok(&["charter", "protect", "refs/tags/*"]);
    team.sync(1);
    assert_eq!(audit(&team, "before")["verdict"], "verified");

    on_server(&team, &["tag", "--force", "-m", "New", "v0", "main"]);
    on_server(&team, &["prune"]);
    assert!(kinds(&audit(&team, "after")).contains(&"bypass"));
}

#[test]
fn a_verdict_says_that_it_relies_on_dates_unless_it_knows_the_start() {
    let team = Team::of_version_1(&["alice"]);
    team.decide("first");
    let ledger = team.seats[0].git(&["config", "quorum.ledger"]);
    let auditor = team.world.seat("auditor", team.server.to_str().unwrap());
    let verify = format!("git quorum verify --genesis {ledger}");
    assert!(auditor.works(&verify).contains("backdated commits on main"));
    assert!(!team.seats[0].works(&verify).contains("backdated"));
}

#[test]
fn a_question_about_an_older_commit_does_not_say_that_a_bypass_is_gone() {
    let (team, _) = team();
    let alice = &team.seats[0];
    slip(alice);
    alice.sync();
    let report = alice.ok(&["verify", "main", "--at", "HEAD~"]);
    assert_eq!(kinds(&report), ["sighting"]);
    assert!(!report.to_string().contains("no longer has it"));
}
