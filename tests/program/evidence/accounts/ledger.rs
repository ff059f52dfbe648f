//! Real commits and signed entries in memory. Knows how to decide, and nothing of what refs hold.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Write as _;
use std::path::Path;

use git_quorum_core::charter::{Charter, MemberName, ProposedCharter};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{Digest, EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::{
    CharterProposal, Comment, GenesisPayload, RefProposal, Statement, Succession,
};
use serde_json::{Value, json};
use testutils::forge_lab::files::{create_repository, write_ledger, write_ref};
use testutils::forge_lab::git_objects::{Files, GitObjects};
use testutils::lab::{self, Lab, NONCE, approve, edited, prevote};

pub const MAIN: &str = "refs/heads/main";
/// The time of each genesis.
const CREATED: u64 = 1_700_000_000;
const FIRST_VOTERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

pub type Refs = BTreeMap<String, Oid>;

pub struct Ledger {
    pub lab: Lab,
    pub earlier: Option<Lab>,
    pub objects: GitObjects,
    /// The first ones decide everything, as many as a quorum. The fourth one may lie.
    pub voters: Vec<&'static str>,
    /// Who has never been a member.
    outsiders: Vec<&'static str>,
    time: u64,
}

fn protecting(charter: &Charter, protects_main: bool) -> Charter {
    let patterns = &[MAIN, "refs/heads/release/*", "refs/tags/v*"][usize::from(!protects_main)..];
    edited(charter, "/protect", json!(patterns))
}

fn first_charter(voters: &[&str]) -> Charter {
    protecting(&lab::in_version_3(&lab::charter(voters)), true)
}

/// Adds a check for a branch that no history has, so that nobody needs to report on it.
fn with_check(charter: &Charter, command: &str) -> Charter {
    let checked = edited(charter, "/rules/checks", json!([rule("tests")]));
    let step = json!({"after": [], "answer": false, "name": "tests", "run": command});
    edited(&checked, "/workflow/steps", json!([step]))
}

fn rule(name: &str) -> Value {
    json!({
        "by": {"kind": "agent"},
        "charter": false,
        "count": 1,
        "name": name,
        "not_author": false,
        "paths": [],
        "refs": ["refs/heads/release/unused"],
    })
}

impl Ledger {
    /// Creates a ledger with so many of the first four voters.
    pub fn new(voters: usize) -> Self {
        Self::with_rules(voters, Charter::clone)
    }

    /// The same, after an edit of the first charter.
    pub fn with_rules(voters: usize, edit: impl FnOnce(&Charter) -> Charter) -> Self {
        Self {
            lab: Lab::found("alice", edit(&first_charter(&FIRST_VOTERS[..voters]))),
            earlier: None,
            objects: GitObjects::new(ObjectFormat::Sha1),
            voters: FIRST_VOTERS[..voters].to_vec(),
            outsiders: vec!["zoe", "yan", "xia", "wim"],
            time: CREATED,
        }
    }

    /// Lets enough time pass that the next commit and entry are newer than all before.
    pub fn tick(&mut self) {
        self.time += 1000;
        self.lab.time(self.time);
    }

    /// Returns the time that new commits and entries claim.
    pub fn now(&self) -> u64 {
        self.time
    }

    /// Stores an empty commit that claims any time.
    pub fn commit_dated(&mut self, parent: Oid, time: u64) -> Oid {
        let person = format!("Ann <ann@example.org> {time}");
        self.store(&[parent], &self.objects.files(parent), &person, "Nothing")
    }

    /// Stores a commit that adds a file.
    pub fn commit(&mut self, parent: Option<Oid>, is_backdated: bool) -> Oid {
        let mut files = parent.map_or(Files::new(), |it| self.objects.files(it));
        let name = format!("f{}", self.objects.all.len());
        files.insert(name.clone(), "text\n".to_owned());
        let time = if is_backdated { CREATED - 1 } else { self.time };
        self.store(
            parent.as_slice(),
            &files,
            &format!("Ann <ann@example.org> {time}"),
            &name,
        )
    }

    /// Stores a new commit with any parents and files.
    pub fn commit_files(&mut self, parents: &[Oid], files: &Files) -> Oid {
        self.tick();
        let person = format!("Ann <ann@example.org> {}", self.time);
        self.store(parents, files, &person, "Edit")
    }

    fn store(&mut self, parents: &[Oid], files: &Files, person: &str, message: &str) -> Oid {
        let tree = self.objects.store_tree(files);
        let parents = String::from_iter(parents.iter().map(|it| format!("parent {it}\n")));
        let raw = format!(
            "tree {tree}\n{parents}author {person} +0000\ncommitter {person} +0000\n\n{message}\n"
        );
        self.objects.store("commit", raw.into_bytes())
    }

    /// Stores the merge that a renewal or a batch makes of a change.
    pub fn merge(&mut self, id: EntryId, onto: Oid) -> Oid {
        let RefProposal {
            from, to, title, ..
        } = self.change(id);
        let files = self.objects.merged(from.unwrap(), to.unwrap(), onto);
        let committer = self.objects.header(onto, "committer ").unwrap();
        let time: u64 = committer.rsplit(' ').nth(1).unwrap().parse().unwrap();
        let person = format!("git-quorum <renewal@git-quorum.invalid> {}", time + 1);
        self.store(
            &[onto, to.unwrap()],
            &files,
            &person,
            &format!("Merge: {title}\n\nProposal: {id}"),
        )
    }

    pub fn contents(&self, value: Option<Oid>) -> BTreeSet<Oid> {
        let mut found = BTreeSet::new();
        let mut ahead = Vec::from_iter(value);
        while let Some(commit) = ahead.pop() {
            if found.insert(commit) {
                ahead.extend(self.objects.parents(commit));
            }
        }
        found
    }

    pub fn change(&self, id: EntryId) -> RefProposal {
        self.lab.tally.ref_change(id).unwrap().clone()
    }

    /// Returns the last decision about a ref, or else its root.
    pub fn base(&self, name: &str) -> EntryId {
        self.lab
            .tally
            .next_slot(&Subject::Ref(name.parse().unwrap()))
            .unwrap()
            .base
    }

    /// Returns a proposal for the next slot, with the digests of `ledger-spec/change.md`.
    pub fn proposal(
        &mut self,
        name: &str,
        from: Option<Oid>,
        to: impl Into<Option<Oid>>,
    ) -> RefProposal {
        let to = to.into();
        let empty = self.store(&[], &Files::new(), "Nobody <> 0", "Empty");
        let base = self.base(name);
        let previous = match self.lab.tally.ref_change(base) {
            Some(before) if before.to == from => before.state,
            _ => self.objects.change_digest(empty, from.unwrap_or(empty)),
        };
        let change = self
            .objects
            .change_digest(from.unwrap_or(empty), to.unwrap_or(empty));
        let state = format!(
            "git-quorum state v1\n{previous}\n{change}\n{}",
            to.map_or("", |it| self.objects.text(it))
        );
        RefProposal {
            base,
            because: vec![],
            carries: vec![],
            change,
            from,
            name: name.parse().unwrap(),
            renews: None,
            rewrite: to.is_some() && from.is_some_and(|it| !self.contents(to).contains(&it)),
            state: Digest::of(state.as_bytes()),
            text: String::new(),
            title: "Add files".to_owned(),
            to,
            touches: self.conditions_of_every_change(),
        }
    }

    pub fn propose(&mut self, proposal: RefProposal) -> EntryId {
        self.lab
            .say(self.voters[0], vec![Statement::Propose(proposal)])
    }

    fn conditions_of_every_change(&self) -> Vec<MemberName> {
        let rules = self.charter().rules().clone();
        let mut all = [rules.checks, rules.requirements].concat();
        all.retain(|it| it.refs.is_empty() && !it.charter);
        all.sort_by_key(|it| it.name.clone());
        all.into_iter().map(|it| it.name).collect()
    }

    pub fn charter(&self) -> Charter {
        let tally = &self.lab.tally;
        let node = tally.dag().charter(tally.charter_in_force()).unwrap();
        node.charter.clone()
    }

    pub fn quorum(&self) -> usize {
        self.charter().threshold().q
    }

    pub fn propose_protection(&mut self, protects_main: bool) -> EntryId {
        self.propose_charter(protecting(&self.charter(), protects_main))
    }

    /// Adds a fifth or a sixth voter, or else lets the last one go. The quorum follows.
    pub fn change_voters(&mut self) {
        let mut voters = self.voters.clone();
        if voters.len() < 6
            && let Some(name) = self.outsiders.pop()
        {
            voters.push(name);
        } else if voters.len() > 4 {
            voters.pop();
        } else {
            return;
        }
        self.set_voters(voters);
    }

    /// The creator, who was alone, gets three colleagues at once.
    pub fn grow_to_four(&mut self) {
        self.set_voters(FIRST_VOTERS.to_vec());
    }

    /// Lets all voters hold a requirement, and then gives the last one a new key.
    pub fn replace_key_of_holder(&mut self) {
        self.amend(edited(
            &self.charter(),
            "/rules/requirements",
            json!([rule("design")]),
        ));
        let mut voters = self.voters.clone();
        let old = voters.pop().unwrap();
        voters.push(format!("{old}-2").leak());
        self.set_voters(voters);
    }

    /// Requires a check, and then lets it run another command.
    pub fn change_command(&mut self) {
        for command in ["make test", "make test lint"] {
            self.amend(with_check(&self.charter(), command));
        }
    }

    pub fn set_voters(&mut self, voters: Vec<&'static str>) {
        let mut next = json!(self.charter());
        let removed = next["removed"].as_array_mut().unwrap();
        for gone in self.voters.iter().filter(|it| !voters.contains(it)) {
            removed.push(json!({"key": lab::public_key(gone), "last": null, "name": gone}));
        }
        removed.sort_by_key(|it| it["name"].to_string());
        let usual = json!(lab::charter(&voters));
        next["members"] = usual["members"].clone();
        next["rules"]["quorum"] = usual["rules"]["quorum"].clone();
        self.amend(serde_json::from_value(next).unwrap());
        self.voters = voters;
    }

    pub fn amend(&mut self, charter: Charter) -> EntryId {
        let id = self.propose_charter(charter);
        self.decide(id);
        id
    }

    /// Proposes and decides a move of a ref.
    pub fn decide_move(&mut self, name: &str, from: Option<Oid>, to: Option<Oid>) {
        let proposal = self.proposal(name, from, to);
        let id = self.propose(proposal);
        self.decide(id);
    }

    /// Returns the entries, the objects and these refs in the form of `ledger-spec/vectors/accounts/`.
    pub fn vector(&self, refs: &Refs) -> Value {
        let entries = |lab: &Lab| {
            let raw = lab.made.iter().map(|it| it.raw.clone());
            Vec::from_iter(raw.map(|it| String::from_utf8(it).unwrap()))
        };
        let objects = self
            .objects
            .all
            .iter()
            .map(|(oid, object)| match object.kind.as_str() {
                "tree" => (oid, json!({"tree": hex::encode(&object.raw)})),
                kind => (oid, json!({kind: self.objects.text(*oid)})),
            });
        json!({
            "entries": entries(&self.lab),
            "objects": BTreeMap::from_iter(objects),
            "old_entries": self.earlier.as_ref().map_or(Vec::new(), entries),
            "refs": refs,
        })
    }

    /// Writes a bare repository with these refs, which pins the latest ledger.
    pub fn write(&self, server: &Path, refs: &Refs) {
        create_repository(server, ObjectFormat::Sha1);
        self.objects.write_to(server);
        for lab in self.earlier.iter().chain([&self.lab]) {
            write_ledger(server, &lab.tally, lab.made.iter().map(|it| &it.raw));
        }
        for (name, value) in refs {
            write_ref(server, name, *value);
        }
        let mut config = File::options()
            .append(true)
            .open(server.join("config"))
            .unwrap();
        writeln!(config, "[quorum]\nledger = {}", self.lab.ledger).unwrap();
    }

    pub fn propose_charter(&mut self, charter: Charter) -> EntryId {
        let proposal = CharterProposal {
            base: self.lab.tally.charter_in_force(),
            charter: ProposedCharter::Known(Box::new(charter)),
            text: String::new(),
            title: "Tidy up".to_owned(),
        };
        self.lab
            .say(self.voters[0], vec![Statement::ProposeCharter(proposal)])
    }

    /// Approves a proposal or its parts, and decides it, in as few entries as possible.
    pub fn decide(&mut self, id: EntryId) {
        let mut steps = Vec::new();
        for &voter in &self.voters[..self.quorum()] {
            steps.extend(
                self.lab
                    .tally
                    .parts_or_itself(id)
                    .into_iter()
                    .map(|it| (voter, approve(it))),
            );
        }
        self.vote_after(steps, id);
    }

    /// Lets members make these statements, and a quorum vote for a proposal.
    pub fn vote_after(&mut self, mut steps: Vec<(&'static str, Statement)>, id: EntryId) {
        let charter = self.lab.tally.charter_in_force();
        let voters = self.voters[..self.quorum()].iter().copied();
        steps.extend(voters.clone().rev().map(|voter| (voter, prevote(id, 0))));
        steps.extend(voters.map(|voter| (voter, self.lab.precommit(voter, charter, id, 0))));
        for of_voter in steps.chunk_by(|a, b| a.0 == b.0) {
            self.lab.say(
                of_voter[0].0,
                of_voter.iter().map(|(_, it)| it.clone()).collect(),
            );
        }
        assert!(self.lab.tally.is_decided(id), "{:?}", self.lab.verdicts(id));
    }

    pub fn sign_start(&mut self, voter: usize, charter: EntryId, refs: &Refs) {
        self.comment(
            voter,
            "refs stood at",
            json!({"charter": charter, "digests": [], "refs": refs}),
        );
    }

    pub fn sign_sighting(&mut self, voter: usize, name: &str, value: Option<Oid>) {
        self.comment(
            voter,
            "saw an undecided value",
            json!({"after": self.base(name), "ref": name, "value": value}),
        );
    }

    pub fn sign_acceptance(&mut self, voter: usize, root: EntryId, name: &str, to: Option<Oid>) {
        self.comment(
            voter,
            "accepts an undecided move",
            json!({"after": root, "from": null, "reason": "Read it.", "ref": name, "to": to}),
        );
    }

    pub fn comment(&mut self, voter: usize, label: &str, json: Value) {
        let comment = Comment {
            proposal: self.lab.tally.charter_in_force(),
            text: format!("{label}: {json}"),
        };
        self.lab
            .say(self.voters[voter], vec![Statement::Comment(comment)]);
    }

    /// Goes on in a new ledger with new voters.
    pub fn succeed(&mut self) {
        self.voters = vec!["erin", "frank", "grace", "hal"];
        let succession = Succession {
            decided: self.lab.tally.last_decisions(),
            ledger: self.lab.ledger,
            text: "The keys are lost.".to_owned(),
        };
        let mut charter = first_charter(&self.voters);
        if !self.charter().rules().checks.is_empty() {
            charter = with_check(&charter, "make check");
        }
        let genesis = GenesisPayload {
            charter,
            member: lab::name(self.voters[0]),
            nonce: NONCE,
            succeeds: Some(succession),
            v: 3,
        };
        self.earlier = Some(std::mem::replace(
            &mut self.lab,
            Lab::with_genesis(ObjectFormat::Sha1, &genesis),
        ));
    }
}
