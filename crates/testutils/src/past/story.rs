//! Writes the ledger and the commits of a team that has worked for a long time, the same each time.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use git_quorum_core::charter::Charter;
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{LedgerRefs, RefProposal, Statement, Verdict};
use git_quorum_repository::repo::Objects;
use git_quorum_repository::store::{
    Carrier, ProposedMove, Trust, compute_binding, load, merge_parts,
};
use serde_json::json;

use super::{MAIN, MEMBERS, Shape, new_world};
use crate::lab::{self, Lab, approve, comment_on, pass_tests, prevote, review, withdraw};
use crate::world::World;

/// How many decisions of `main` lie between two tags. A fleet makes them in a day.
const DAY: usize = 300;

/// A ledger that grows in a bare repository, which also has a ref for each proposal.
pub struct Story {
    world: Arc<World>,
    directory: PathBuf,
    repository: git2::Repository,
    objects: Objects,
    charter: Charter,
    lab: Lab,
    /// The refs that are not written yet.
    refs: BTreeMap<String, Oid>,
    main: Oid,
    decisions: usize,
    changes: usize,
}

impl Story {
    /// Creates the repository.
    pub fn begin(directory: &Path, shape: Shape) -> Story {
        let world = new_world();
        let repository = git2::Repository::init_bare(directory).unwrap();
        repository.set_head(MAIN).unwrap();
        let objects = world.open(directory).objects().unwrap();
        let charter = charter_of(shape);
        let lab = Lab::found(MEMBERS[0], charter.clone());
        let tree = lab.tally.dag().format().empty_tree();
        let who = "t <t@example.org> 1600000000 +0000";
        let first = format!("tree {tree}\nauthor {who}\ncommitter {who}\n\nBegin\n");
        let genesis = objects.write_commit(&lab.made[0].raw).unwrap();
        Story {
            world,
            directory: directory.to_owned(),
            repository,
            main: objects.write_commit(first.as_bytes()).unwrap(),
            objects,
            charter,
            refs: BTreeMap::from([(LedgerRefs::of(lab.ledger).genesis(), genesis)]),
            lab,
            decisions: 0,
            changes: 0,
        }
    }

    /// Goes on in steps of ten until `main` has had so many decisions. Leaves the repository
    /// packed, and with a snapshot.
    pub fn extend_to(&mut self, decisions: usize) {
        while self.decisions < decisions {
            self.ten_decisions();
            if self.decisions.is_multiple_of(DAY) {
                self.tag();
            }
            if self.decisions.is_multiple_of(2000) || self.decisions >= decisions {
                self.store();
            }
        }
        assert_eq!(self.lab.tally.discounted().iter().next(), None);
        load(
            &self.world.open(&self.directory),
            self.lab.ledger,
            Trust::Cache,
        )
        .unwrap();
    }

    /// Writes the refs and packs the objects.
    fn store(&mut self) {
        self.refs.insert(MAIN.to_owned(), self.main);
        let refs = std::mem::take(&mut self.refs).into_iter();
        let edits = String::from_iter(refs.map(|(name, oid)| format!("update {name} {oid}\n")));
        let git = |args: &[&str], input: &str| {
            self.world.git_with(&self.directory, args, input.as_bytes())
        };
        git(&["update-ref", "--stdin"], &edits);
        git(&["pack-refs", "--all"], "");
        git(
            &["repack", "-dnq", "--geometric=2", "--no-write-bitmap-index"],
            "",
        );
    }

    fn ten_decisions(&mut self) {
        let abandoned = self.change(None);
        self.reject(abandoned, 2);
        let withdrawn = self.change(None);
        if self.charter.version().has_stacks {
            for lower in [abandoned, withdrawn] {
                let middle = self.stacked_change(lower);
                self.stacked_change(middle);
            }
        }
        self.say(self.others(withdrawn)[0], vec![comment_on(withdrawn)]);
        let withdrawal = self.withdraw(withdrawn);
        self.say(self.author(withdrawn), vec![withdrawal]);

        let faulty = self.change(None);
        self.reject(faulty, 1);
        let revised = self.change(Some(faulty));

        // These lose their slot to the revision.
        let mut waiting = [(); 4].map(|()| self.change(None));
        waiting.sort();
        for id in waiting {
            for member in &self.others(id)[..2] {
                self.say(member, vec![approve(id)]);
            }
        }
        self.decide(revised);
        self.renew(waiting[0]);
        self.batch(&waiting[1..]);
        while !self.decisions.is_multiple_of(10) {
            let plain = self.change(None);
            self.decide(plain);
        }
    }

    /// Proposes a commit that changes one of 256 files, and approves it as its author.
    fn change(&mut self, replaces: Option<EntryId>) -> EntryId {
        self.changes += 1;
        let number = self.changes;
        let in_turn = MEMBERS[number % 13 % MEMBERS.len()];
        let author = replaces.map_or(in_turn, |old| self.author(old));
        let commit = self.commit(author, self.main);
        let proposal = self.bound(MAIN, commit, format!("Change {number}"));
        let withdrawal = replaces.map(|old| self.withdraw(old));
        let id = self.propose(author, proposal, withdrawal);
        self.say(author, vec![approve(id)]);
        id
    }

    /// Does the same on top of an open change, as the author of that one.
    fn stacked_change(&mut self, lower: EntryId) -> EntryId {
        self.changes += 1;
        let author = self.author(lower);
        let from = self.lab.tally.ref_change(lower).unwrap().to;
        let proposed = ProposedMove {
            charter: &self.charter,
            base: lower,
            name: &MAIN.parse().unwrap(),
            from,
            to: Some(self.commit(author, from.unwrap())),
            brings: &[],
        };
        let proposal = self.proposal_of(proposed, format!("Change {}", self.changes));
        let id = self.propose(author, proposal, None);
        self.say(author, vec![approve(id)]);
        id
    }

    fn commit(&self, author: &str, base: Oid) -> Oid {
        let repository = &self.repository;
        let number = self.changes;
        let parent = repository.revparse_single(&base.to_string()).unwrap();
        let blob = repository
            .blob(format!("line {number}\n").as_bytes())
            .unwrap();
        let path = format!("d{}/f{}", number % 16, number / 16 % 16);
        let tree = git2::build::TreeUpdateBuilder::new()
            .upsert(path, blob, git2::FileMode::Blob)
            .unwrap()
            .create_updated(repository, &parent.peel_to_tree().unwrap())
            .unwrap();
        // The lab's clock advances by one second with each entry.
        let time = 1_700_000_000 + self.lab.tally.dag().entries().len();
        let who = format!("{author} <{author}@example.org> {time} +0000");
        let raw = format!(
            "tree {tree}\nparent {base}\nauthor {who}\ncommitter {who}\n\nChange {number}\n"
        );
        self.objects.write_commit(raw.as_bytes()).unwrap()
    }

    fn reject(&mut self, id: EntryId, members: usize) {
        for member in &self.others(id)[..members] {
            self.say(member, vec![review(id, Verdict::Reject)]);
        }
    }

    fn withdraw(&mut self, id: EntryId) -> Statement {
        self.refs
            .remove(&LedgerRefs::of(self.lab.ledger).proposal(id));
        withdraw(id)
    }

    fn renew(&mut self, id: EntryId) {
        let commit = self.carrier().store(id, self.main).unwrap().unwrap();
        let title = self.lab.tally.ref_change(id).unwrap().title.clone();
        let renewal = RefProposal {
            renews: Some(id),
            ..self.bound(MAIN, commit, title)
        };
        let renewed = self.propose(self.author(id), renewal, None);
        self.decide(renewed);
    }

    fn batch(&mut self, parts: &[EntryId]) {
        let merged = merge_parts(self.carrier(), self.main, parts)
            .unwrap()
            .unwrap();
        let batch = RefProposal {
            carries: merged.parts,
            ..self.bound(MAIN, merged.to, RefProposal::batch_title(parts.len()))
        };
        let id = self.propose(self.author(parts[0]), batch, None);
        self.decide(id);
    }

    fn tag(&mut self) {
        let name = format!("refs/tags/v{}", self.decisions / DAY);
        let proposal = self.bound(&name, self.main, "Release".to_owned());
        let id = self.propose(MEMBERS[0], proposal, None);
        self.say(MEMBERS[0], vec![approve(id)]);
        self.vote(id);
        self.refs.insert(name, self.main);
    }

    fn decide(&mut self, id: EntryId) {
        self.vote(id);
        self.main = self.lab.tally.ref_change(id).unwrap().to.unwrap();
        self.decisions += 1;
    }

    /// Adds the missing approvals, the checks and the votes. As with real tools, a vote shares the
    /// entry that makes it due.
    fn vote(&mut self, id: EntryId) {
        let [first, second, third] = self.others(id);
        let mut judgements = vec![pass_tests(id)];
        if !self.lab.tally.ref_change(id).unwrap().is_renewal_or_batch() {
            judgements.insert(0, approve(id));
        }
        self.say(first, judgements.clone());
        self.say(second, [judgements, vec![prevote(id, 0)]].concat());
        self.say(third, vec![prevote(id, 0)]);
        for (member, mut votes) in [
            (first, vec![prevote(id, 0)]),
            (second, vec![]),
            (third, vec![]),
        ] {
            votes.push(self.lab.precommit(member, self.lab.ledger, id, 0));
            self.say(member, votes);
        }
        assert!(
            self.lab.tally.is_decided(id),
            "{:?}",
            self.lab.tally.discounted().iter().next()
        );
    }

    /// Returns a proposal for `main` or for a new ref, whose digests match its objects.
    fn bound(&self, name: &str, to: Oid, title: String) -> RefProposal {
        let proposed = ProposedMove {
            charter: &self.charter,
            base: self.base_of(name),
            name: &name.parse().unwrap(),
            from: (name == MAIN).then_some(self.main),
            to: Some(to),
            brings: &[],
        };
        self.proposal_of(proposed, title)
    }

    fn proposal_of(&self, proposed: ProposedMove<'_>, title: String) -> RefProposal {
        let binding = compute_binding(&self.lab.tally, &self.objects, proposed).unwrap();
        RefProposal {
            base: proposed.base,
            because: Vec::new(),
            carries: Vec::new(),
            change: binding.change,
            from: proposed.from,
            name: proposed.name.clone(),
            renews: None,
            rewrite: binding.rewrite,
            state: binding.state,
            text: String::new(),
            title,
            to: proposed.to,
            touches: binding.touches,
        }
    }

    fn propose(&mut self, member: &str, proposal: RefProposal, also: Option<Statement>) -> EntryId {
        let commit = proposal.to.unwrap();
        let id = self.say(
            member,
            [Statement::Propose(proposal)]
                .into_iter()
                .chain(also)
                .collect(),
        );
        self.refs
            .insert(LedgerRefs::of(self.lab.ledger).proposal(id), commit);
        id
    }

    fn say(&mut self, member: &str, statements: Vec<Statement>) -> EntryId {
        let id = self.lab.say(member, statements);
        let entry = self.lab.made.pop().unwrap();
        let lane = LedgerRefs::of(self.lab.ledger).lane(&lab::name(member));
        self.refs
            .insert(lane, self.objects.write_commit(&entry.raw).unwrap());
        id
    }

    fn carrier(&self) -> Carrier<'_> {
        Carrier::new(
            &self.lab.tally,
            &self.objects,
            &self.charter,
            self.base_of(MAIN),
        )
    }

    fn base_of(&self, name: &str) -> EntryId {
        let subject = Subject::Ref(name.parse().unwrap());
        self.lab.tally.next_slot(&subject).unwrap().base
    }

    fn author(&self, id: EntryId) -> &'static str {
        let author = &self.lab.tally.proposal(id).unwrap().author;
        MEMBERS
            .into_iter()
            .find(|it| *it == author.as_str())
            .unwrap()
    }

    fn others(&self, id: EntryId) -> [&'static str; 3] {
        let others = MEMBERS.into_iter().filter(|it| *it != self.author(id));
        Vec::from_iter(others).try_into().unwrap()
    }
}

fn charter_of(shape: Shape) -> Charter {
    let mut whole = json!(lab::charter_with_steps(&MEMBERS));
    whole["protect"] = json!([MAIN, "refs/tags/*"]);
    whole["rules"]["carry_over"] = json!(true);
    whole["rules"]["requirements"] = json!([]);
    let first: Charter = serde_json::from_value(whole).unwrap();
    let third = lab::edited(&lab::in_version_3(&first), "/workflow/lines", json!(["**"]));
    match shape {
        Shape::Format2 => first.upgraded(),
        Shape::Format3 => third,
        Shape::Linear => lab::edited(&third, "/policy/history", json!("linear")),
        Shape::AbandonedStacks => third.next_upgrade().unwrap().next_upgrade().unwrap(),
    }
}
