//! Who the people are, and which of them approved a change (`ledger-spec/accounts.md`, section 8,
//! and `records.md`, section 8).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_audit::attestation::highest_level;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use serde_json::{Value, json};
use testutils::lab::{approve, review};
use testutils::rng::{Rng, cases};

use super::borderline::accounts;
use super::crew::{Crew, Mode, Name, hire, member, remove, replace_key};
use super::project::Project;
use super::write_vector;

const NOTE: &str = "rules-changed";
const PASSED_OVER: &str = "without-consent";

type Edit = fn(&mut Value);

/// What a charter can change about people, if Erin is the only one.
const CHANGES: [(&str, Edit); 5] = [
    ("new-key", |it| replace_key(it, "erin", "erin-2")),
    ("newcomer", |it| hire(it, "gina")),
    ("replacement", |it| replace_key(it, "erin", "gina")),
    ("agent-as-person", |it| {
        member(it, "bob")["kind"] = json!("human")
    }),
    ("person-as-agent", |it| {
        member(it, "erin")["kind"] = json!("agent")
    }),
];

#[test]
fn a_change_of_people_is_a_note_with_the_consent_of_a_holder_and_otherwise_an_exception() {
    for mode in [Mode::Requirement, Mode::RuleForChanges] {
        for (name, edit) in CHANGES {
            for (people, kind) in [(&["erin"][..], NOTE), (&[], PASSED_OVER)] {
                let mut crew = Crew::new(mode, &["erin"]);
                let id = crew.amend(people, edit);
                let server = crew.project.server();
                assert_eq!(server.kinds(&[]), [kind], "{mode:?}: {name}");
                let class = if kind == NOTE { "note" } else { "exception" };
                write_vector(
                    &format!("people-{mode:?}-{name}-{class}").to_lowercase(),
                    || {
                        let mut vector = crew.project.ledger.vector(&crew.project.refs);
                        vector["about"] = json!(format!("a change of people: {name}"));
                        vector["accounts"] = accounts(&server.report(&["--commits"]));
                        vector["classes"] = json!({format!("people {id}"): class});
                        vector["head"] = Value::Null;
                        vector
                    },
                );
            }
        }
    }
}

#[test]
fn a_change_of_people_without_consent_is_an_exception_of_its_period_only() {
    let mut crew = Crew::new(Mode::Requirement, &["erin"]);
    crew.amend(&[], |it| replace_key(it, "erin", "erin-2"));
    let later = crew.land("alice", &["erin-2"]).to_string();
    let server = crew.project.server();
    assert!(!server.passes_strictly(&[]));
    assert!(server.passes_strictly(&["--from", &later]));
    let text = server.audit(&[]);
    assert!(text.contains("WITHOUT the consent of erin"), "{text}");
}

#[test]
fn consent_makes_no_note_of_a_program_as_holder_and_a_new_name_hides_no_new_key() {
    let mut crew = Crew::new(Mode::Requirement, &["erin"]);
    crew.amend(&["erin"], |it| {
        member(it, "bob")["roles"] = json!(["approver"])
    });
    assert_eq!(crew.project.server().kinds(&[]), ["rules-weakened"]);

    let mut crew = Crew::new(Mode::Requirement, &["erin"]);
    crew.amend(&[], |it| {
        replace_key(it, "erin", "erin-2");
        it["rules"]["requirements"][0]["name"] = json!("person");
    });
    assert_eq!(crew.project.server().kinds(&[]), ["rules-weakened"]);
}

#[test]
fn only_the_standing_consent_of_a_holder_with_a_key_in_force_counts() {
    let mut crew = Crew::new(Mode::Requirement, &["erin"]);
    let hired = crew.propose_charter(|it| hire(it, "gina"));
    crew.say("erin", approve(hired));
    crew.say("erin", review(hired, Verdict::Reject));
    crew.decide(hired, &[]);
    crew.say("gina", approve(hired));
    assert_eq!(crew.project.server().kinds(&[]), [PASSED_OVER]);
    crew.say("erin", approve(hired));
    assert_eq!(crew.project.server().kinds(&[]), [NOTE]);

    // Her old key signs under the old charter, after the decision that has removed it.
    let mut crew = Crew::new(Mode::Requirement, &["erin"]);
    let replaced = crew.amend(&[], |it| replace_key(it, "erin", "erin-2"));
    let lab = &mut crew.project.ledger.lab;
    let genesis = lab.ledger;
    lab.entry(
        "erin",
        genesis,
        &[genesis, replaced],
        vec![approve(replaced)],
    );
    assert_eq!(crew.project.server().kinds(&[]), [PASSED_OVER]);
}

#[test]
fn the_first_person_of_a_team_is_a_note() {
    let mut crew = Crew {
        project: Project::begun(),
        mode: Mode::Requirement,
    };
    crew.amend(&[], |it| hire(it, "erin"));
    assert_eq!(crew.project.server().kinds(&[]), [NOTE]);
}

/// Returns the names in `other_people` of each record. A key with the mark ends in a question mark.
fn other_people(report: &Value) -> BTreeMap<String, Vec<String>> {
    let mut found = BTreeMap::new();
    for record in report["records"].as_array().unwrap() {
        let mut names = Vec::new();
        for person in record["other_people"].as_array().into_iter().flatten() {
            let mark = if person["is_vouched_by_author"] == true {
                "?"
            } else {
                ""
            };
            names.push(format!("{}{mark}", person["name"].as_str().unwrap()));
        }
        found.insert(record["proposal"].as_str().unwrap().to_owned(), names);
    }
    found
}

#[test]
fn no_late_approval_and_no_key_of_the_author_is_another_person() {
    let mut crew = Crew::new(Mode::Requirement, &["erin", "frank"]);
    let seen = crew.land("erin", &["erin", "frank"]);
    let late = crew.land("erin", &["erin"]);
    crew.say("frank", approve(late));
    let before_new_key = crew.propose("erin");
    crew.amend(&["frank"], |it| replace_key(it, "erin", "erin-2"));
    crew.land_proposal(before_new_key, &["erin-2"]);
    crew.amend(&["erin-2"], |it| hire(it, "puppet"));
    crew.amend(&["puppet"], |it| hire(it, "twin"));
    let by_puppet = crew.land("erin-2", &["twin"]);
    let for_frank = crew.land("bob", &["twin"]);

    let server = crew.project.server();
    let found = other_people(&server.report(&[]));
    for (change, people, level) in [
        (seen, &["frank"][..], 4),
        (late, &[], 3),
        (before_new_key, &[], 3),
        (by_puppet, &["twin?"], 3),
        (for_frank, &["twin"], 3),
    ] {
        assert_eq!(found[&change.to_string()], people);
        assert_eq!(
            highest_level(&crew.project.ledger.lab.tally, &[change]),
            level
        );
    }
    let text = server.audit(&[]);
    for words in [
        "A person other than the author approved 3 of 5 changes.",
        "For 1 of those, only the author has vouched for that person's key.",
        "twin (only the author vouched for this key)",
    ] {
        assert!(text.contains(words), "{words}: {text}");
    }
    assert!(!text.contains("Approved by its author"), "{text}");
    let csv = server.audit(&["--format=csv"]);
    assert_eq!(
        csv.matches(",\"none\",\"approved\"\r\n").count(),
        2,
        "{csv}"
    );
    assert_eq!(
        csv.matches(",\"frank\",\"approved\"\r\n").count(),
        1,
        "{csv}"
    );
}

#[test]
fn a_change_is_not_approved_by_a_key_that_was_removed_before_its_decision() {
    let mut crew = Crew::new(Mode::Requirement, &["erin", "frank"]);
    let change = crew.propose("frank");
    crew.say("erin", approve(change));
    crew.amend(&["frank"], |it| remove(it, "erin"));
    crew.land_proposal(change, &["frank"]);
    let record = &crew.project.server().report(&[])["records"][0];
    assert_eq!(record["people"].as_array().unwrap().len(), 1);
    assert_eq!(record["people"][0]["name"], "frank");
    assert_eq!(record["other_people"], Value::Null);
}

#[test]
fn the_summary_counts_the_outvoted_rejections_of_people() {
    let mut crew = Crew::new(Mode::Requirement, &["erin", "frank"]);
    for critic in ["erin", "dave"] {
        let change = crew.propose("alice");
        crew.project.reject(critic, change);
        crew.land_proposal(change, &["frank"]);
    }
    let text = crew.project.server().audit(&[]);
    assert!(
        text.contains("For all 2 changes, the quorum outvoted"),
        "{text}"
    );
    assert!(
        text.contains("That includes 1 rejection by a person."),
        "{text}"
    );
}

/// An approver, as the generator knows her.
#[derive(Clone)]
struct Person {
    /// The name of her first key.
    first: Name,
    key: Name,
    /// The people without whose word nobody would trust this key.
    depends_on: BTreeSet<Name>,
}

/// A seeded history, with a log of what really happened.
struct Year {
    crew: Crew,
    rng: Rng,
    people: Vec<Person>,
    /// How many keys have been made.
    keys: usize,
    acts: Vec<&'static str>,
    other_people: BTreeMap<String, Vec<String>>,
    /// The charters to which no person has consented.
    passed_over: Vec<EntryId>,
}

impl Year {
    fn play(seed: u64) -> Self {
        let mode = [Mode::Requirement, Mode::RuleForChanges, Mode::Table][seed as usize % 3];
        let mut rng = Rng::new(seed);
        let founders = &["erin", "frank"][..1 + rng.below(2)];
        let people = founders.iter().map(|&name| Person {
            first: name,
            key: name,
            depends_on: BTreeSet::new(),
        });
        let mut year = Self {
            crew: Crew::new(mode, founders),
            rng,
            people: people.collect(),
            keys: 1,
            acts: Vec::new(),
            other_people: BTreeMap::new(),
            passed_over: Vec::new(),
        };
        for _ in 0..8 {
            year.rng.shuffle(&mut year.people);
            match year.rng.below(5) {
                0 | 1 => year.hire(),
                2 => year.leave(),
                3 => year.replace_key(false),
                _ => year.replace_key(true),
            }
            year.land_change();
        }
        year
    }

    /// Decides a charter. Returns on whom a key that it adds depends.
    fn amend(&mut self, available: &[Person], edit: impl FnOnce(&mut Value)) -> BTreeSet<Name> {
        let needed = if self.crew.mode == Mode::Table && self.people.len() > 2 {
            2
        } else {
            1
        };
        let mut signers = Vec::from_iter(available.iter().take(needed + self.rng.below(2)));
        let id = self
            .crew
            .amend(&Vec::from_iter(signers.iter().map(|it| it.key)), edit);
        if signers.is_empty() {
            self.passed_over.push(id);
        }
        // Whoever `next` asks for her consent gives it.
        for other in available.iter().skip(signers.len()) {
            if self.crew.project.server().charters_for(other.key) == [id] {
                self.crew.say(other.key, approve(id));
                signers.push(other);
            }
        }
        let sets = signers.iter().map(|it| &it.depends_on | &[it.first].into());
        sets.reduce(|one, other| &one & &other).unwrap_or_default()
    }

    fn hire(&mut self) {
        self.acts.push("hire");
        self.keys += 1;
        let name: Name = format!("p{}x", self.keys).leak();
        let depends_on = self.amend(&self.people.clone(), |it| hire(it, name));
        self.people.push(Person {
            first: name,
            key: name,
            depends_on,
        });
    }

    /// Under the table, the last but one would take the second pair of eyes with her.
    fn leave(&mut self) {
        let least = if self.crew.mode == Mode::Table { 2 } else { 1 };
        if self.people.len() > least {
            self.acts.push("leave");
            let all = self.people.clone();
            self.amend(&all[1..], |it| remove(it, all[0].key));
            self.people.remove(0);
        }
    }

    /// Under the table, a sole approver's lost key would end the ledger.
    fn replace_key(&mut self, is_lost: bool) {
        if is_lost && self.people.len() == 1 && self.crew.mode == Mode::Table {
            return;
        }
        self.acts.push(if is_lost { "lost key" } else { "new key" });
        self.keys += 1;
        let all = self.people.clone();
        let key: Name = format!("{}-{}", all[0].first, self.keys).leak();
        let available = &all[usize::from(is_lost)..];
        self.people[0].depends_on = self.amend(available, |it| replace_key(it, all[0].key, key));
        self.people[0].key = key;
    }

    fn land_change(&mut self) {
        self.rng.shuffle(&mut self.people);
        let author = self.rng.chance(60).then(|| self.people[0].clone());
        let needs_other = self.crew.mode == Mode::Table || self.rng.chance(60);
        let approver = &self.people[if needs_other {
            self.people.len() - 1
        } else {
            0
        }];
        let id = self
            .crew
            .land(author.as_ref().map_or("dave", |it| it.key), &[approver.key]);
        let expected = match author {
            Some(it) if it.first == approver.first => Vec::new(),
            Some(it) if approver.depends_on.contains(it.first) => {
                vec![format!("{}?", approver.key)]
            }
            _ => vec![approver.key.to_owned()],
        };
        self.other_people.insert(id.to_string(), expected);
    }
}

/// `TRUTH_HISTORIES` sets the number of histories.
#[test]
fn approvers_come_go_and_replace_keys_and_only_a_sole_approvers_lost_key_is_an_exception() {
    let first = cases("TRUTH_SEED", 0);
    for seed in first..first + cases("TRUTH_HISTORIES", 6) {
        let year = Year::play(seed);
        let about = format!("seed {seed}, {:?}: {:?}", year.crew.mode, year.acts);
        println!("{about}, {} without consent", year.passed_over.len());
        let server = year.crew.project.server();
        let report = server.report(&[]);
        assert_eq!(other_people(&report), year.other_people, "{about}");
        let findings = report["findings"].as_array().unwrap().iter();
        let exceptions = findings.filter(|it| it["severity"] != "note");
        assert_eq!(
            Vec::from_iter(exceptions.map(|it| json!([it["kind"], it["proposal"]]))),
            Vec::from_iter(year.passed_over.iter().map(|id| json!([PASSED_OVER, id]))),
            "{about}"
        );
        assert_eq!(
            server.passes_strictly(&[]),
            year.passed_over.is_empty(),
            "{about}"
        );
    }
}
