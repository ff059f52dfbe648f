//! A report says nothing false about tags, blobs, deletions and witnesses, and hides no rejection.

use git_quorum_core::ledger::RefProposal;
use serde_json::json;
use testutils::lab::edited;

use super::borderline::duplicate_by;
use super::ledger::{Ledger, MAIN, Refs};
use super::project::Project;

const RELEASE: &str = "refs/heads/release/1";

#[test]
fn a_rejected_commit_that_another_ref_has_is_a_note_and_shows_in_why() {
    for (name, exists) in [("refs/tags/v1", false), (RELEASE, false), (RELEASE, true)] {
        let mut project = Project::begun();
        if exists {
            project.land(name, project.refs[MAIN]);
        }
        let commit = project.commit_on_main();
        let rejected = project.propose("bob", MAIN, commit);
        project.reject("dave", rejected);
        project.land(name, commit);

        let server = project.server();
        for options in [&[][..], &["--ref", MAIN], &["--ref", name]] {
            assert_eq!(server.kinds(options), ["rejected-elsewhere"], "{name}");
        }
        let why = server.run(&["why", &commit.to_string(), "--ref", name]);
        let printed = String::from_utf8(why.stdout).unwrap();
        assert!(printed.contains(&rejected.short()), "{name}: {printed}");
    }
}

#[test]
fn the_rejection_of_a_tag_says_nothing_about_its_commit() {
    let mut project = Project::begun();
    let rejected = project.propose("bob", "refs/tags/v1", project.refs[MAIN]);
    project.reject("dave", rejected);
    project.land("refs/tags/v2", project.refs[MAIN]);
    assert_eq!(project.server().kinds(&[]), [""; 0]);
}

#[test]
fn an_old_tag_of_a_blob_or_a_tree_lacks_nothing() {
    for kind in ["blob", "tree"] {
        let mut ledger = Ledger::new(1);
        let mut refs = Refs::from([(MAIN.to_owned(), ledger.commit(None, true))]);
        let mut value = ledger.objects.store(kind, Vec::new());
        refs.insert("refs/tags/v-plain".to_owned(), value);
        for (name, kind) in [("v-annotated", kind), ("v-nested", "tag")] {
            let tag = format!("object {value}\ntype {kind}\ntag {name}\ntagger Ann <> 1 +0000\n\n");
            value = ledger.objects.store("tag", tag.into_bytes());
            refs.insert(format!("refs/tags/{name}"), value);
        }
        ledger.sign_start(0, ledger.lab.ledger, &refs);
        let mut project = Project {
            ledger,
            refs,
            head: None,
        };
        project.land_change();
        let server = project.server();
        assert!(server.passes_strictly(&[]), "{kind}");
        assert_eq!(server.kinds(&["--commits"]), [""; 0], "{kind}");
    }
}

#[test]
fn a_rejection_that_applies_shows_in_every_format_whatever_its_class() {
    for is_later in [true, false] {
        let (project, copy) = duplicate_by("bob", is_later);
        let server = project.server();
        for options in [
            &["--format=text"][..],
            &["--format=md"],
            &["--format=html"],
            &["--format=csv"],
            &["--format=csv", "--commits"],
        ] {
            let printed = server.audit(options);
            assert!(printed.contains(&copy.short()), "{options:?}: {printed}");
        }
        let why = server.run(&["why", &project.refs[MAIN].to_string()]);
        assert!(
            String::from_utf8(why.stdout)
                .unwrap()
                .contains(&copy.short())
        );
    }
}

#[test]
fn a_deletion_has_landed_also_after_the_end_of_the_protection() {
    let mut project = Project::begun();
    let main = project.refs[MAIN];
    project.ledger.decide_move(RELEASE, None, Some(main));
    project.ledger.decide_move(RELEASE, Some(main), None);
    let charter = edited(&project.ledger.charter(), "/protect", json!([MAIN]));
    project.ledger.amend(charter);

    let report = project.server().report(&[]);
    let records = report["records"].as_array().unwrap();
    assert_eq!(
        Vec::from_iter(records.iter().map(|it| &it["state"])),
        ["landed"; 3]
    );
}

#[test]
fn a_deletion_is_not_called_missing_if_the_ref_may_have_come_back() {
    let mut project = Project::begun();
    let main = project.refs[MAIN];
    project.ledger.decide_move(RELEASE, None, Some(main));
    project.ledger.decide_move(RELEASE, Some(main), None);
    let bypass = project.commit_on_main();
    project.refs.insert(RELEASE.to_owned(), bypass);

    let report = project.server().report(&["--ref", RELEASE]);
    assert_eq!(report["records"][1]["state"], "unknown", "{report:#}");
}

#[test]
fn a_key_that_joined_after_the_next_decision_is_no_witness() {
    let mut project = Project::begun();
    let after = project.ledger.base(MAIN);
    let bypass = project.commit_on_main();
    project.ledger.sign_sighting(1, MAIN, Some(bypass));
    project.land_change();
    project
        .ledger
        .set_voters(vec!["alice", "bob", "carol", "dave-2"]);
    let sighting = json!({"after": after, "ref": MAIN, "value": bypass});
    project
        .ledger
        .comment(3, "saw an undecided value", sighting);
    assert_eq!(project.server().kinds(&[]), ["claim"]);
}

#[test]
fn a_long_title_moves_no_column_and_is_still_there() {
    let mut project = Project::begun();
    let title = ["A title that goes on"; 6].join(", ");
    let commit = project.commit_on_main();
    let proposal = RefProposal {
        title: title.clone(),
        ..project
            .ledger
            .proposal(MAIN, Some(project.refs[MAIN]), commit)
    };
    let id = project.ledger.propose(proposal);
    project.land_proposal(id);

    let printed = project.server().audit(&[]);
    let mut columns = Vec::new();
    for line in printed.lines() {
        if let Some((before, _)) = line.split_once("no tests required") {
            columns.push(before.chars().count());
        }
    }
    assert!(columns.len() == 2 && columns[0] == columns[1], "{printed}");
    assert!(printed.contains(&title), "{printed}");
}

#[test]
fn a_sighting_of_several_commits_says_which_of_them_the_ref_still_has() {
    // The ids of the commits must not matter, so the witnesses see several pairs.
    for ticks in 0..4 {
        let mut project = Project::begun();
        (0..ticks).for_each(|_| project.ledger.tick());
        let undone = project.commit_on_main();
        let kept = project.commit_on_main();
        let on_top = project.ledger.commit(Some(kept), false);
        let seen = if ticks % 2 == 0 {
            [undone, kept]
        } else {
            [on_top; 2]
        };
        for (voter, value) in seen.into_iter().enumerate() {
            project.ledger.sign_sighting(voter, MAIN, Some(value));
        }
        project.refs.insert(MAIN.to_owned(), kept);
        let text = project.server().audit(&[]);
        assert!(
            text.contains(&format!("main still has only {}", kept.short())),
            "{text}"
        );
        assert!(!text.contains("no longer has"), "{text}");
    }
}
