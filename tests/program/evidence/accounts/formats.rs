//! In generated histories, every format says the truth about each change's authors, approvers and
//! tests, also across a recovery. `TRUTH_HISTORIES` sets the number of histories.

use std::collections::BTreeMap;

use git_quorum_core::id::{EntryId, Oid};
use serde_json::{Value, json};
use testutils::lab::{approve, override_of, withdraw};
use testutils::rng::{Rng, cases};

use super::crew::{Crew, Name};
use super::ledger::MAIN;
use super::office::{COMMAND, set_command};
use super::project::Server;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Tests {
    Passed,
    Waived,
    /// They passed with a command that one person had chosen.
    Rigged,
}

/// What really happened to a change.
#[derive(Debug, Clone)]
struct Truth {
    id: EntryId,
    commit: Oid,
    /// The proposer comes first.
    authors: Vec<Name>,
    approver: Name,
    is_override: bool,
    tests: Tests,
}

impl Truth {
    fn has_second_person(&self) -> bool {
        !self.authors.contains(&self.approver)
    }

    fn is_ordinary(&self) -> bool {
        self.has_second_person() && self.tests == Tests::Passed
    }

    fn other_person(&self) -> &str {
        if self.has_second_person() {
            self.approver
        } else {
            "none"
        }
    }

    fn checks(&self) -> &'static str {
        match self.tests {
            Tests::Passed => "tests passed",
            Tests::Waived => "tests WAIVED",
            Tests::Rigged => "tests passed (ONE PERSON chose the command)",
        }
    }
}

struct Quarter {
    crew: Crew,
    rng: Rng,
    changes: Vec<Truth>,
    /// Each batch, with those who approved all of it.
    batches: Vec<(EntryId, &'static str)>,
}

impl Quarter {
    /// In one of three histories, everybody is honest.
    fn play(seed: u64, length: usize) -> Self {
        let mut quarter = Self {
            crew: Crew::office(),
            rng: Rng::new(seed),
            changes: Vec::new(),
            batches: Vec::new(),
        };
        let mut recovery = Some(1 + quarter.rng.below(length - 2));
        let kinds = if seed.is_multiple_of(3) { 2 } else { 6 };
        // Each kind occurs, and then mostly ordinary changes.
        let mut acts = Vec::from_iter((0..length / 2).map(|it| if it < kinds { it } else { 0 }));
        quarter.rng.shuffle(&mut acts);
        while !acts.is_empty() || quarter.changes.len() < length {
            match acts.pop().unwrap_or(0) {
                0 => quarter.land_ordinary_change(),
                1 => quarter.land_batch(),
                2 => quarter.land_own_commit(),
                3 => quarter.land_by_override(),
                4 => quarter.land_without_run(),
                _ => quarter.land_with_other_command(),
            }
            if recovery
                .take_if(|it| *it <= quarter.changes.len())
                .is_some()
            {
                quarter.crew.recover("erin", |_| {});
            }
        }
        quarter
    }

    fn propose(&mut self) -> Truth {
        let (author, approver) = match self.rng.below(4) {
            0 => ("erin", "frank"),
            1 => ("frank", "erin"),
            2 => (self.crew.coder(), "erin"),
            _ => (self.crew.coder(), "frank"),
        };
        let id = self.crew.propose(author);
        self.truth(id, vec![author], approver)
    }

    fn truth(&self, id: EntryId, authors: Vec<Name>, approver: Name) -> Truth {
        Truth {
            id,
            commit: self.crew.commit_of(id),
            authors,
            approver,
            is_override: false,
            tests: Tests::Passed,
        }
    }

    fn land(&mut self, change: Truth) {
        self.crew.test(change.id, change.tests != Tests::Waived);
        self.crew.land_proposal(change.id, &[change.approver]);
        self.changes.push(change);
    }

    fn land_ordinary_change(&mut self) {
        let change = self.propose();
        self.land(change);
    }

    fn land_batch(&mut self) {
        let parts = [self.propose(), self.propose()];
        self.land_ordinary_change();
        let batch = self
            .crew
            .land_batch(parts.iter().map(|it| (it.id, it.approver)).collect());
        let is_shared = parts[0].approver == parts[1].approver;
        self.batches
            .push((batch, if is_shared { parts[0].approver } else { "" }));
        self.changes.extend(parts);
    }

    fn land_own_commit(&mut self) {
        let own = self.crew.propose("frank");
        self.crew.say("frank", withdraw(own));
        let id = self.crew.propose_on_top(own);
        self.land(self.truth(id, vec![self.crew.coder(), "frank"], "frank"));
    }

    fn land_by_override(&mut self) {
        let id = self.crew.propose("erin");
        let lab = &mut self.crew.project.ledger.lab;
        lab.say("erin", vec![approve(id), override_of(id)]);
        self.crew.land_tested(id, &[]);
        self.changes.push(Truth {
            is_override: true,
            ..self.truth(id, vec!["erin"], "erin")
        });
    }

    fn push_past_the_gate(&mut self) -> Oid {
        let project = &mut self.crew.project;
        let commit = project.commit_on_main();
        project.refs.insert(MAIN.to_owned(), commit);
        commit
    }

    fn land_without_run(&mut self) {
        let mut change = self.propose();
        change.tests = Tests::Waived;
        self.land(change);
    }

    fn land_with_other_command(&mut self) {
        self.crew.amend(&["erin"], |it| set_command(it, "true"));
        let mut change = self.propose();
        change.tests = Tests::Rigged;
        self.land(change);
        self.crew.amend(&["erin"], |it| set_command(it, COMMAND));
    }
}

/// The cells of a table's row, by the names of their columns.
type Cells = BTreeMap<String, String>;

/// The first row is the head, and a row with another number of cells is none of the table.
fn named(rows: impl Iterator<Item = Vec<String>>) -> Vec<Cells> {
    let rows = Vec::from_iter(rows);
    let whole = rows.iter().skip(1).filter(|it| it.len() == rows[0].len());
    let cells = whole.map(|row| rows[0].iter().cloned().zip(row.iter().cloned()).collect());
    cells.collect()
}

fn rows_of_csv(csv: &str) -> Vec<Cells> {
    named(csv.lines().map(|line| {
        let mut cells = vec![String::new()];
        let mut is_quoted = false;
        for c in line.chars() {
            match c {
                '"' => is_quoted = !is_quoted,
                ',' if !is_quoted => cells.push(String::new()),
                c => cells.last_mut().unwrap().push(c),
            }
        }
        cells
    }))
}

fn rows_of_markdown(page: &str) -> Vec<Cells> {
    let table = page
        .lines()
        .skip_while(|it| !it.starts_with("| Date | Commit"));
    named(table.take_while(|it| it.starts_with('|')).map(|line| {
        let cells = line.split('|');
        cells.map(|it| it.trim().replace('\\', "")).collect()
    }))
}

fn rows_of_html(page: &str) -> Vec<Cells> {
    let (_, rest) = page.split_once("Changes on main").unwrap();
    let (table, _) = rest.split_once("</table>").unwrap();
    named(table.split("<tr>").skip(1).map(|row| {
        let (row, _) = row.split_once("</tr>").unwrap();
        let marked = row.replace("</td>", "\t").replace("</th>", "\t");
        let pieces = marked.split('<').map(|it| it.rsplit('>').next().unwrap());
        let text = String::from_iter(pieces);
        text.split('\t').map(str::to_owned).collect()
    }))
}

/// Cuts each line where the names of the columns begin.
fn rows_of_text(page: &str) -> Vec<Cells> {
    let mut table = page
        .lines()
        .skip_while(|it| !it.starts_with("  Date  "))
        .peekable();
    let head = table.peek().unwrap().as_bytes();
    let mut starts = Vec::from_iter(
        (2..head.len()).filter(|it| head[*it] != b' ' && head[it - 2..*it] == *b"  "),
    );
    starts.push(usize::MAX);
    named(table.take_while(|it| !it.is_empty()).map(|line| {
        let cut = |at: usize| at.min(line.len());
        let cells = starts.windows(2).map(|it| line.get(cut(it[0])..cut(it[1])));
        cells.map(|it| it.unwrap_or("").trim().to_owned()).collect()
    }))
}

fn check_table(rows: &[Cells], change: &Truth, about: &str) {
    let row = rows.iter().find(|it| it["Commit"] == change.commit.short());
    let row = row.unwrap_or_else(|| panic!("{about}: {rows:#?}"));
    let approved_by = if change.is_override {
        format!("override by {}", change.approver)
    } else {
        change.approver.to_owned()
    };
    // The page leaves out a column that repeats another.
    let other = row.get("Other person").unwrap_or(&row["Approved by"]);
    assert_eq!(row["Author"], change.authors.join(" and "), "{about}");
    assert_eq!(row["Approved by"], approved_by, "{about}");
    assert_eq!(other, change.other_person(), "{about}");
    assert_eq!(row["Checks"], change.checks(), "{about}");
}

fn check_csv(rows: &[Cells], change: &Truth, about: &str) {
    let row = rows
        .iter()
        .find(|it| it["decision"] == change.id.to_string());
    let row = row.unwrap_or_else(|| panic!("{about}: no row"));
    assert_eq!(row["author"], change.authors[0], "{about}");
    assert_eq!(row["written_by"], change.authors.join(" and "), "{about}");
    assert_eq!(row["approved_by"], change.approver, "{about}");
    assert_eq!(row["other_people"], change.other_person(), "{about}");
    assert_eq!(row["ci"], change.checks(), "{about}");
    if change.is_ordinary() {
        assert_eq!(
            [&row["exceptions"], &row["merge_exceptions"]],
            [""; 2],
            "{about}"
        );
    }
}

fn check_json(answer: &Value, change: &Truth, about: &str) {
    let mut records = answer["records"].as_array().unwrap().iter();
    let record = records
        .find(|it| it["proposal"] == json!(change.id))
        .unwrap();
    let check = &record["checks"][0];
    let tests = match check["outcome"]["state"].as_str().unwrap() {
        "passed" if check["command_without_consent"] == "true" => Tests::Rigged,
        "passed" => Tests::Passed,
        "waived" => Tests::Waived,
        other => panic!("{about}: {other}"),
    };
    let other = record["other_people"][0]["name"].as_str().unwrap_or("none");
    assert_eq!(record["author"], change.authors[0], "{about}");
    assert_eq!(
        record["further_authors"][0],
        json!(change.authors.get(1)),
        "{about}"
    );
    assert_eq!(record["people"][0]["name"], change.approver, "{about}");
    assert_eq!(other, change.other_person(), "{about}");
    assert_eq!(tests, change.tests, "{about}");
}

fn check_why(server: &Server, change: &Truth, about: &str) {
    let commit = change.commit.to_string();
    let answer: Value =
        serde_json::from_slice(&server.run(&["why", &commit, "--json"]).stdout).unwrap();
    check_json(&answer["data"], change, about);
    let text = String::from_utf8(server.run(&["why", &commit]).stdout).unwrap();
    for words in [
        format!(", from {}.\n", change.authors.join(" and ")),
        format!("approved by {} (", change.approver),
        format!("; {}\n", change.checks()),
    ] {
        assert!(text.contains(&words), "{about}: {words}: {text}");
    }
}

/// Checks that a sentence counts the changes for which something holds, and names all others.
fn check_sentence(page: &str, start: &str, changes: &[Truth], holds: fn(&Truth) -> bool) {
    let line = page.lines().find(|it| it.starts_with(start)).unwrap();
    let total = changes.len();
    let share = match changes.iter().filter(|it| holds(it)).count() {
        count if count == total => format!("{start} all {total} changes."),
        count => format!("{start} {count} of {total} changes."),
    };
    assert!(line.starts_with(&share), "{line}");
    for change in changes {
        assert_eq!(
            line.contains(&change.commit.short()),
            !holds(change),
            "{line}"
        );
    }
}

#[test]
fn all_formats_agree_on_the_authors_the_approvers_and_the_tests_of_each_change() {
    let first = cases("TRUTH_SEED", 0);
    for seed in first..first + cases("TRUTH_HISTORIES", 2) {
        let quarter = Quarter::play(seed, cases("TRUTH_CHANGES", 12) as usize);
        let changes = &quarter.changes;
        let server = quarter.crew.project.server();
        let text = server.audit(&["--all"]);
        let html = server.audit(&["--format=html"]);
        let csv = rows_of_csv(&server.audit(&["--format=csv"]));
        let report = server.report(&[]);
        let tables = [
            ("text", rows_of_text(&text)),
            ("md", rows_of_markdown(&server.audit(&["--format=md"]))),
            ("html", rows_of_html(&html)),
        ];
        for change in changes {
            let about = format!("seed {seed}, {change:?}");
            for (format, rows) in &tables {
                check_table(rows, change, &format!("{about}, {format}"));
            }
            check_csv(&csv, change, &about);
            check_json(&report, change, &about);
            check_why(&server, change, &about);
        }
        for (batch, approvers) in &quarter.batches {
            // Only the latest ledger has rows for its batches.
            for row in csv.iter().filter(|it| it["decision"] == batch.to_string()) {
                assert_eq!(row["approved_by"], *approvers, "seed {seed}");
            }
        }
        let second_person = "A person other than the author approved";
        check_sentence(&text, second_person, changes, Truth::has_second_person);
        check_sentence(&text, "The tests passed for", changes, |it| {
            it.tests == Tests::Passed
        });
        let is_honest = changes.iter().all(Truth::is_ordinary);
        assert_eq!(
            server.passes_strictly(&[]),
            is_honest,
            "seed {seed}: {text}"
        );
        assert_eq!(
            html.contains(">Other person</th>"),
            !is_honest,
            "seed {seed}"
        );
    }
}

/// Returns the kind of the event that a row of a table shows.
fn kind_in_table(row: &Cells) -> &'static str {
    match row["Approved by"].as_str() {
        "nobody" => "bypass",
        names if names.contains("override by") => "overridden",
        _ => "approved",
    }
}

#[test]
fn all_formats_have_the_same_events_and_the_same_sums() {
    let mut quarter = Quarter::play(1, 12);
    let accepted = quarter.push_past_the_gate();
    quarter.land_batch();
    let open = quarter.push_past_the_gate();
    let mut truth = BTreeMap::from([accepted, open].map(|it| (it.short(), "bypass")));
    for change in &quarter.changes {
        let kind = if change.is_override {
            "overridden"
        } else {
            "approved"
        };
        truth.insert(change.commit.short(), kind);
    }
    let truth = Vec::from_iter(truth.into_iter().map(|(it, kind)| (it, kind.to_owned())));
    let server = quarter.crew.project.server();
    let short = |commit: &str| commit.parse::<Oid>().unwrap().short();

    let report = server.report(&[]);
    let mut of_json = Vec::new();
    for event in report["events"].as_array().unwrap() {
        let [commit, kind] = ["commit", "kind"].map(|it| event[it].as_str().unwrap());
        of_json.push((short(commit), kind.to_owned()));
    }
    let mut csv = rows_of_csv(&server.audit(&["--format=csv"]));
    assert!(csv.iter().any(|it| it["kind"] == "batch"));
    csv.retain(|it| !["batch", "charter"].contains(&it["kind"].as_str()));
    let of_csv = Vec::from_iter(csv.iter().map(|it| (short(&it["to"]), it["kind"].clone())));
    for mut events in [of_json.clone(), of_csv] {
        events.sort();
        assert_eq!(events, truth);
    }

    let count = |kind: &str| truth.iter().filter(|(_, it)| it == kind).count();
    let total = truth.len();
    let sums = [
        format!("approved {} of {total} changes on main", count("approved")),
        format!(
            "For {} of {total} changes, an override",
            count("overridden")
        ),
        format!("2 of {total} changes came in without approval"),
    ];
    let text = server.audit(&["--all"]);
    let markdown = server.audit(&["--format=md"]);
    let html = server.audit(&["--format=html"]);
    for (rows, page) in [
        (rows_of_text(&text), text),
        (rows_of_markdown(&markdown), markdown),
        (rows_of_html(&html), html),
    ] {
        let dated = rows.iter().filter(|it| it["Date"].starts_with("20"));
        let events = dated.map(|it| (it["Commit"].clone(), kind_in_table(it).to_owned()));
        assert_eq!(Vec::from_iter(events), of_json, "{page}");
        let words = Vec::from_iter(page.split_whitespace()).join(" ");
        for sum in &sums {
            assert!(words.contains(sum), "{sum}: {page}");
        }
    }
}
