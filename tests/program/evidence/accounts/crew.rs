//! A project of four agents that vote, and of people who approve.

use git_quorum_core::charter::Charter;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Comment, Statement};
use serde_json::{Value, json};
use testutils::lab::{self, approve};

use super::ledger::MAIN;
use super::project::Project;

pub type Name = &'static str;

/// A quorum of the voters.
pub const AGENTS: [Name; 3] = ["alice", "bob", "carol"];

/// How a charter asks for the approval of a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// A requirement comes on top of the quorum, and the voters alone change the charter.
    Requirement,
    /// A rule replaces the quorum for changes, and the voters alone change the charter.
    RuleForChanges,
    /// Both rules are those of the table for one approval.
    Table,
}

pub struct Crew {
    pub project: Project,
    pub mode: Mode,
}

pub fn rule_of_approvers(count: usize, not_author: bool) -> Value {
    json!({"by": {"role": "approver"}, "count": count, "not_author": not_author})
}

/// Returns the entry of a member in a charter.
pub fn member<'a>(charter: &'a mut Value, name: &str) -> &'a mut Value {
    let mut members = charter["members"].as_array_mut().unwrap().iter_mut();
    members.find(|it| it["name"] == name).unwrap()
}

pub fn hire(charter: &mut Value, name: &str) {
    let mut person = json!(lab::voter(name));
    person["kind"] = json!("human");
    person["vote"] = json!(false);
    person["roles"] = json!(["approver"]);
    push_sorted(&mut charter["members"], person);
}

pub fn remove(charter: &mut Value, name: &str) {
    let members = charter["members"].as_array_mut().unwrap();
    members.retain(|it| it["name"] != name);
    let removal = json!({"key": lab::public_key(name), "last": null, "name": name});
    push_sorted(&mut charter["removed"], removal);
}

pub fn replace_key(charter: &mut Value, old: &str, new: &str) {
    remove(charter, old);
    hire(charter, new);
}

fn push_sorted(list: &mut Value, item: Value) {
    let items = list.as_array_mut().unwrap();
    items.push(item);
    items.sort_by_key(|it| it["name"].as_str().unwrap().to_owned());
}

/// Writes the rules of `ledger-spec/approvals.md`, section 5.
fn apply_table(charter: &mut Value) {
    let members = charter["members"].as_array().unwrap().iter();
    let approvers = members.filter(|it| it["roles"][0] == "approver").count();
    charter["approval"] = json!({
        "changes": rule_of_approvers(1, approvers > 1),
        "charter": rule_of_approvers(if approvers > 2 { 2 } else { 1 }, false),
    });
}

pub fn first_charter(plain: &Charter, mode: Mode, people: &[Name]) -> Charter {
    let mut charter = match mode {
        Mode::Requirement => json!(plain),
        _ => json!(plain.next_upgrade().unwrap().next_upgrade().unwrap()),
    };
    for person in people {
        hire(&mut charter, person);
    }
    match mode {
        Mode::Requirement => {
            charter["rules"]["requirements"] = json!([{
                "by": {"role": "approver"},
                "charter": false,
                "count": 1,
                "name": "approver",
                "not_author": false,
                "paths": [],
                "refs": [],
            }]);
        }
        Mode::RuleForChanges => charter["approval"]["changes"] = rule_of_approvers(1, false),
        Mode::Table => apply_table(&mut charter),
    }
    serde_json::from_value(charter).unwrap()
}

impl Crew {
    pub fn new(mode: Mode, people: &[Name]) -> Self {
        let project = Project::with_rules(|plain| first_charter(plain, mode, people));
        Self { project, mode }
    }

    pub fn propose(&mut self, author: Name) -> EntryId {
        let commit = self.project.commit_on_main();
        self.project.propose(author, MAIN, commit)
    }

    /// Lands a proposal that these people approve, and the agents too if they must.
    pub fn land_proposal(&mut self, id: EntryId, people: &[Name]) {
        self.decide(id, people);
        let to = self.project.ledger.change(id).to.unwrap();
        self.project.refs.insert(MAIN.to_owned(), to);
    }

    pub fn land(&mut self, author: Name, people: &[Name]) -> EntryId {
        let id = self.propose(author);
        self.land_proposal(id, people);
        id
    }

    /// Lets an agent propose a charter.
    pub fn propose_charter(&mut self, edit: impl FnOnce(&mut Value)) -> EntryId {
        let ledger = &mut self.project.ledger;
        ledger.tick();
        let mut next = json!(ledger.charter());
        edit(&mut next);
        if self.mode == Mode::Table {
            apply_table(&mut next);
        }
        ledger.propose_charter(serde_json::from_value(next).unwrap())
    }

    /// Decides a charter that these people approve, and the agents too if they must.
    pub fn amend(&mut self, people: &[Name], edit: impl FnOnce(&mut Value)) -> EntryId {
        let id = self.propose_charter(edit);
        self.decide(id, people);
        id
    }

    pub fn decide(&mut self, id: EntryId, people: &[Name]) {
        let ledger = &mut self.project.ledger;
        let tally = &ledger.lab.tally;
        let threshold = tally.approval_threshold(tally.charter_in_force(), id);
        let mut names = people.to_vec();
        if threshold.unwrap().is_quorum() {
            names.extend(AGENTS);
        }
        ledger.vote_after(names.into_iter().map(|it| (it, approve(id))).collect(), id);
    }

    pub fn say(&mut self, member: Name, statement: Statement) {
        self.project.ledger.lab.say(member, vec![statement]);
    }

    /// Lets a member sign a notice of `ledger-spec/accounts.md`.
    pub fn notice(&mut self, member: Name, label: &str, content: Value) {
        let comment = Comment {
            proposal: self.project.ledger.lab.tally.charter_in_force(),
            text: format!("{label}: {content}"),
        };
        self.say(member, Statement::Comment(comment));
    }
}
