//! What the members of a team and its auditor are told in their own clones, before a report surprises
//! them.

use testutils::fixtures::box_team::{BoxTeam, entry};
use testutils::world::Seat;

/// Lets Ann create a successor with a new box. Returns its id, and what the command has printed.
fn replace_the_box(team: &BoxTeam) -> (String, String) {
    let world = &team.ann.world;
    let key = |name| world.key(name).display().to_string();
    let printed = team.ann.works(&format!(
        "git quorum sync && git quorum init --succeeds 'The box is lost.' --as ann --key {ann} \
         --protect main --member ann={ann}.pub --member ben={}.pub --member box={}.pub",
        key("ben"),
        key("new-box"),
        ann = key("ann")
    ));
    let successor = team.ann.git(&[
        "for-each-ref",
        "--format=%(refname:lstrip=2)",
        "refs/quorum-successor",
    ]);
    (successor, printed)
}

/// Returns a new clone that has joined Ann's ledger.
fn new_auditor(team: &BoxTeam) -> Seat {
    let ledger = team.ann.git(&["config", "quorum.ledger"]);
    let server = team.server.dir.to_str().unwrap();
    let auditor = team.ann.world.seat("auditor", server);
    auditor.ok(&["join", "--genesis", &ledger]);
    auditor
}

#[test]
fn next_leads_the_other_approver_to_consent_to_a_new_test_command() {
    let team = BoxTeam::new("merges");
    team.approved("first");
    team.work();
    let proposed = team.ann.works(
        "git quorum sync && git quorum charter require-check tests --role tester --run 'test -d .'",
    );
    assert!(proposed.contains("unless ben consents"), "{proposed}");
    team.work();
    team.ben.sync();
    assert_eq!(team.ben.run(&["verify", "--strict"]).code, 7);

    let asked = team.ben.works("git quorum next");
    assert!(asked.contains("only ann agreed"), "{asked}");
    let task = &team.ben.ok(&["next"])["tasks"]["shown"][0];
    let approval = task["charter"]["approval"].as_str().unwrap();
    let shown = team.ben.works(task["command"].as_str().unwrap());
    assert!(shown.contains("still needs the consent"), "{shown}");
    assert!(shown.contains(approval), "{shown}");
    team.ben.works(approval);
    assert!(team.ben.ok(&["next"])["tasks"]["shown"][0].is_null());
    team.ben.ok(&["verify", "--strict"]);
}

#[test]
fn a_consent_that_is_missing_at_a_recovery_is_asked_for_and_counts_afterwards() {
    let team = BoxTeam::new("merges");
    team.approved("first");
    team.work();
    team.ann.works(
        "git quorum sync && git quorum charter require-check tests --role tester --run 'test -d .'",
    );
    team.work();
    let (successor, printed) = replace_the_box(&team);
    assert!(printed.contains("unless ben consents before"), "{printed}");
    let preview = team
        .ben
        .works(&format!("git quorum switch-ledger {successor}"));
    assert!(preview.contains("unless ben consents before"), "{preview}");

    let task = &team.ben.ok(&["next"])["tasks"]["shown"][0];
    team.ben
        .works(task["charter"]["approval"].as_str().unwrap());
    team.ann.ok(&["switch-ledger", &successor, "--accept"]);
    team.ann.sync();
    new_auditor(&team).ok(&["verify", "--strict"]);
}

#[test]
fn next_tells_an_approver_whose_rejection_has_crossed_the_decision_how_to_settle_it() {
    const NOTE: &str = "Your rejection did not stop";
    let team = BoxTeam::new("merges");
    let stopped = team.offer("stopped").to_string();
    let change = team.approved("first").to_string();
    team.ben.ok(&["reject", &stopped, "-m", "It is a bug."]);
    team.ben
        .ok(&["reject", &change, "-m", "It lacks a test.", "--local"]);
    team.work();
    team.ben.sync();
    assert!(team.has_landed("first"));
    assert_eq!(team.ben.run(&["verify", "--strict"]).code, 7);
    assert!(
        !team
            .ann
            .works("git quorum sync; git quorum next")
            .contains(NOTE)
    );

    let told = team.ben.works("git quorum next");
    assert!(
        told.contains(&format!("{NOTE} {}", &change[..12])),
        "{told}"
    );
    assert!(!told.contains("earlier change"), "{told}");
    let (_, command) = told.split_once("take the rejection back: ").unwrap();
    team.ben.works(command.lines().next().unwrap());
    assert!(!team.ben.works("git quorum next").contains(NOTE));
    team.ben.ok(&["verify", "--strict"]);
}

#[test]
fn an_approver_who_has_got_a_new_key_is_told_to_join_and_not_to_watch() {
    let team = BoxTeam::new("merges");
    let request = team.ann.works(
        "git quorum join --as ann --request --new-key --no-passphrase 2>/dev/null | tail -1",
    );
    team.ben.works(&request);
    team.work();
    let refusal = team.ann.no(6, "MEMBER_REMOVED", &["sync"]);
    let command = refusal["next"].as_str().unwrap();
    assert!(command.contains("git quorum join"), "{refusal}");
    team.ann
        .works(&command[command.find("git quorum").unwrap()..]);
    assert_eq!(team.ann.git(&["config", "quorum.member"]), "ann-2");
}

#[test]
fn an_approver_does_not_approve_her_own_commit_in_another_members_change() {
    const WARNING: &str = "You are an author of";
    let team = BoxTeam::new("merges");
    let own = team.ann.propose("door");
    team.ann.ok(&["withdraw", &own]);
    team.coder.sync();
    team.coder.ok(&["checkout", &own]);
    team.coder.commit("note", "A note.");
    let change = entry(&team.coder.ok(&["propose", "--revive", "-m", "Add a note"]));
    for (member, is_author) in [(&team.ann, true), (&team.ben, false)] {
        member.sync();
        let text = member.works(&format!("git quorum show {change}"));
        assert_eq!(text.contains(WARNING), is_author, "{text}");
        let run = member.run(&["approve", &change.to_string()]);
        assert_eq!(run.code != 0, is_author, "{run:?}");
        assert_eq!(run.err.contains(WARNING), is_author, "{run:?}");
    }
}

#[test]
fn a_stale_clone_says_how_old_it_is_where_that_matters_and_a_sync_helps() {
    const AGE: &str = "The newest entry in this copy of the ledger is from 20";
    let team = BoxTeam::new("merges");
    team.approved("first");
    team.work();
    let known = team.approved("second");
    team.ben.sync();
    team.work();
    let unknown = team.approved("third");
    team.work();
    assert!(!team.ben.works("git quorum verify --offline").contains(AGE));
    assert!(
        team.ben
            .works("git quorum audit --offline --to 2200-01-01")
            .contains(AGE)
    );

    team.ben.git(&["pull", "-q"]);
    let lines = [
        "why third:1".to_owned(),
        format!("why {known}"),
        format!("why {unknown}"),
        "verify --offline".to_owned(),
        "audit --offline".to_owned(),
        "export ../stale --offline".to_owned(),
    ];
    for line in &lines {
        let run = team.ben.sh(&format!("git quorum {line}"));
        let text = run.out + &run.err;
        assert!(text.contains(AGE), "{line}: {text}");
        let advice = ["git quorum sync", "without --offline"];
        assert!(advice.iter().any(|it| text.contains(it)), "{line}: {text}");
        assert!(!text.contains("VIOLATION"), "{line}: {text}");
    }
    team.ben.sync();
    for line in &lines[..5] {
        let text = team.ben.works(&format!("git quorum {line}"));
        assert!(!text.contains(AGE), "{line}: {text}");
    }
}

#[test]
fn an_auditor_who_joins_after_a_recovery_gets_the_earlier_ledger_and_exports_it() {
    let team = BoxTeam::new("merges");
    team.approved("first");
    team.work();
    let (successor, _) = replace_the_box(&team);
    team.ann.ok(&["switch-ledger", &successor, "--accept"]);
    team.ann.sync();

    let auditor = new_auditor(&team);
    auditor.ok(&["verify", "--strict"]);
    assert_eq!(
        auditor.ok(&["why", "first:1"])["records"][0]["people"][0]["name"],
        "ann"
    );
    let exported = auditor.works(
        "git quorum export ../evidence && cat ../evidence/decisions.csv && \
         git bundle list-heads ../evidence/ledger.bundle",
    );
    assert!(exported.contains("\"first\",\"coder\""), "{exported}");
    assert!(exported.contains("/lane/coder"), "{exported}");
}
