//! What the report of a period lists (`ledger-spec/accounts.md`, section 4, "Periods").

use git_quorum_core::charter::Charter;
use git_quorum_team::{parse_date, rfc3339};

use super::borderline::with_tests;
use super::ledger::MAIN;
use super::project::{Project, Server};

impl Project {
    /// Lets time pass, and returns the new time.
    fn later(&mut self) -> String {
        self.ledger.tick();
        rfc3339(self.ledger.now())
    }
}

/// Returns whether the report of the minute after a time has a bypass. Its list of commits must agree.
fn has_bypass_at(server: &Server, time: &str) -> bool {
    let end = rfc3339(parse_date(time).unwrap().0 + 60);
    let report = server.report(&["--commits", "--since", time, "--until", &end]);
    let has = |list: &str, field: &str| {
        let items = report[list].as_array().unwrap();
        items.iter().any(|it| it[field] == "bypass")
    };
    assert_eq!(
        has("findings", "kind"),
        has("commits", "status"),
        "{report:#}"
    );
    has("findings", "kind")
}

#[test]
fn a_bypass_belongs_to_the_periods_since_enough_members_saw_it_whatever_its_commit_claims() {
    for witnesses in [1, 2] {
        let mut project = Project::begun();
        let before = project.later();
        let seen = project.later();
        let dated_ahead = project.ledger.now() + 1500;
        let bypass = project.ledger.commit_dated(project.refs[MAIN], dated_ahead);
        project.refs.insert(MAIN.to_owned(), bypass);
        for voter in 0..witnesses {
            project.ledger.sign_sighting(voter, MAIN, Some(bypass));
        }
        let between = project.later();
        let claimed = project.later();
        project.land_change();
        let after = project.later();

        let server = project.server();
        let listed = [before, seen, between, claimed, after].map(|it| has_bypass_at(&server, &it));
        let is_established = witnesses > 1;
        assert_eq!(listed, [false, is_established, is_established, true, false]);
    }
}

#[test]
fn an_acknowledged_move_lasts_until_the_signature_that_completes_the_quorum() {
    for is_followed_by_change in [false, true] {
        let mut project = Project::with_rules(Charter::clone);
        let bypass = project.commit_on_main();
        project.refs.insert(MAIN.to_owned(), bypass);
        if is_followed_by_change {
            project.land_change();
        }
        let root = project.ledger.lab.ledger;
        let times = [0, 1, 2, 3].map(|voter| {
            let time = project.later();
            project
                .ledger
                .sign_acceptance(voter, root, MAIN, Some(bypass));
            time
        });

        let server = project.server();
        let passes = times
            .each_ref()
            .map(|it| server.passes_strictly(&["--since", it]));
        assert_eq!(passes, [false, false, false, true]);
        let rows = &server.report(&["--commits"])["commits"];
        let row = &rows[usize::from(is_followed_by_change)];
        let accepted = row["accepted"]["time"].as_str().unwrap();
        assert!(
            (times[2].as_str()..times[3].as_str()).contains(&accepted),
            "{accepted}"
        );
    }
}

#[test]
fn a_period_has_the_rules_and_the_members_of_its_own_time() {
    let mut project = Project::with_rules(|it| with_tests(it, 2, Some("make old")));
    project.land_tested_change();
    let first = project.later();
    project.later();
    project.ledger.change_voters();
    let charter = with_tests(&project.ledger.charter(), 2, Some("make new"));
    project.ledger.amend(charter);
    let second = project.later();
    project.land_tested_change();

    let server = project.server();
    let early = server.audit(&["--until", &first]);
    let late = server.audit(&["--since", &second]);
    for (words, is_early) in [
        ("3 of the 4", true),
        ("make old", true),
        ("4 of the 5", false),
        ("wim", false),
    ] {
        // The row of a charter also says what it has replaced.
        let (late_changes, _) = late.split_once("Who had authority").unwrap();
        assert_eq!(early.contains(words), is_early, "{words}: {early}");
        let late = if is_early { late_changes } else { &late };
        assert_eq!(late.contains(words), !is_early, "{words}: {late}");
    }
    let records = &server.report(&[])["records"];
    let commands = [0, 1].map(|it| records[it]["checks"][0]["former_command"].as_str());
    assert_eq!(commands, [Some("make old"), None]);
}

#[test]
fn a_sampled_csv_has_the_rows_of_the_drawn_decisions() {
    let mut project = Project::with_rules(Charter::clone);
    for _ in 0..5 {
        project.land_change();
    }
    let server = project.server();
    let sample = ["--sample=2", "--seed=7"];
    let report = server.report(&sample);
    for table in [&["--format=csv"][..], &["--format=csv", "--commits"]] {
        let csv = server.audit(&[&sample, table].concat());
        assert_eq!(csv.lines().count(), 3, "{csv}");
        for id in report["sample"]["drawn"].as_array().unwrap() {
            assert!(csv.contains(id.as_str().unwrap()), "{csv}");
        }
    }
}
