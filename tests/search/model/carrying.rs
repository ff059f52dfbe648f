//! Searches short histories of a ref for errors of renewals and batches. A proposal must not enter
//! the ref twice, or without its approvals. An accepted proposal must not be stuck for ever.
//!
//! There are two proposals: X by the honest member b, and Y by the liar d. If a rival is decided, X
//! or Y can enter the ref later, by a renewal or a batch. Other changes by c are decided in
//! between, such as reverts. The charter can change once, at any time.
//!
//! The liar tries every batch, also with parts that the rules forbid, and authors try every
//! renewal. Two honest members and the liar decide each proposal, if their votes count.
//!
//! Every entry knows all others. So under one charter, the order of proposals for one slot does not
//! matter, and the search tries one order. The files of the changes are not modelled.

use std::collections::VecDeque;

use git_quorum_core::charter::{
    Charter, Condition, Holders, MemberKind, MemberName, ProposedCharter, Removal, Threshold,
};
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::{CharterProposal, EntryIndex, RefProposal, Statement};
use git_quorum_core::mutation::Mutation;
use testutils::lab::{self, approve, name, propose, public_key, voter};

use crate::model::long;
use crate::model::table::{NAMES, Phase, Table, distinct, main_slot, vote};

/// The authors of X and Y, and of other changes.
const AUTHORS: [usize; 2] = [1, LIAR];
const OTHER: usize = 2;
const LIAR: usize = 3;

/// Two honest members and the liar. Under each charter they are a quorum.
const VOTERS: [usize; 3] = [1, 2, LIAR];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Violation {
    /// A proposal entered the ref twice with the same approvals.
    Twice,
    /// A proposal entered the ref without the approvals that the charter asks for.
    Unapproved,
    /// A proposal can be decided although the check has passed only on other proposals.
    Unchecked,
    /// An accepted proposal waits, and no renewal or batch can bring it into the ref.
    Stuck,
}

/// How the charter changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Change {
    /// It does not change.
    Never,
    /// Member a leaves, and e joins.
    Members,
    /// Three members other than the author must approve each change.
    Stricter,
    /// The new charter has no `carry_over`.
    NoCarryOver,
    /// Every change touches a check, and the new charter is the upgrade to format version 2.
    Upgrade,
}

/// What a search covers.
#[derive(Debug, Clone)]
struct Bounds {
    change: Change,
    /// The members that approve X, and those that approve Y.
    approvers: [&'static [usize]; 2],
    /// The number of decisions about the ref.
    decisions: usize,
    /// The violation to look for, and how the last decision was made. `None` looks for every
    /// violation.
    seek: Option<(Violation, &'static str)>,
}

impl Bounds {
    /// Returns whether X or Y has the approvals that it needs under the first or second charter.
    /// Counts the approvals without the tally.
    fn accepts(&self, which: usize, charter: usize) -> bool {
        let approvers = self.approvers[which].iter();
        let is_new = charter > 0;
        match self.change {
            Change::Members if is_new => approvers.filter(|member| **member != 0).count() >= 3,
            Change::Stricter if is_new => {
                let author = AUTHORS[which];
                approvers.filter(|member| **member != author).count() >= 3
            }
            _ => approvers.count() >= 3,
        }
    }

    fn first_charter(&self) -> Charter {
        match self.change {
            Change::Upgrade => lab::charter_with_steps(&NAMES[..4]),
            _ => lab::charter(&NAMES[..4]),
        }
    }

    fn next_charter(&self) -> Charter {
        let old = self.first_charter();
        if self.change == Change::Upgrade {
            return old.upgraded();
        }
        let (mut members, mut rules) = (old.members().to_vec(), old.rules().clone());
        let mut removed = vec![];
        if self.change == Change::NoCarryOver {
            rules.carry_over = false;
        } else if self.change == Change::Members {
            members.remove(0);
            members.push(voter(NAMES[4]));
            removed.push(Removal {
                key: public_key(NAMES[0]),
                last: None,
                name: name(NAMES[0]),
            });
        } else {
            rules.requirements.push(Condition {
                by: Holders::Kind(MemberKind::Agent),
                charter: false,
                count: 3,
                name: name("others"),
                not_author: true,
                paths: vec![],
                refs: vec![],
            });
        }
        assert_eq!(Threshold::of(members.len()).q, VOTERS.len());
        Charter::new(members, old.protected().to_vec(), removed, rules).unwrap()
    }
}

/// A proposal of the history: X, Y, a renewal or a batch.
#[derive(Debug, Clone)]
struct Known {
    /// Describes the proposal: its form, the proposals that it names, its author, its charter and
    /// its slot.
    label: String,
    id: EntryId,
    author: usize,
    /// The number of decisions before its slot.
    slot: usize,
    /// Which of X (0) and Y (1) enter the ref with this proposal.
    brings: Vec<usize>,
    /// The charters under which its approvals were made: its own, or those of its parts.
    charters: Vec<usize>,
}

/// A proposal that a member could make in the open slot.
struct Idea {
    label: String,
    author: usize,
    brings: Vec<usize>,
    charters: Vec<usize>,
    change: RefProposal,
}

#[derive(Clone)]
struct History {
    table: Table,
    last: EntryIndex,
    /// The charters, the first one first.
    charters: Vec<EntryId>,
    known: Vec<Known>,
    /// The decisions about the ref, each with the charter under which it was made.
    decided: Vec<(Known, usize)>,
}

impl History {
    fn new(bounds: &Bounds) -> Self {
        let table = Table::under(bounds.first_charter(), 0);
        Self {
            last: table.genesis(),
            charters: vec![table.tally.dag().ledger()],
            table,
            known: vec![],
            decided: vec![],
        }
    }

    /// The number of the charter in force.
    fn charter(&self) -> usize {
        self.charters.len() - 1
    }

    /// The base of the open slot.
    fn base(&self) -> EntryId {
        let last = self.decided.last();
        last.map_or(self.charters[0], |(last, _)| last.id)
    }

    /// Appends an entry that builds on all others. Returns `None` if the statement does not count.
    fn say(&mut self, member: usize, statement: Statement) -> Option<EntryId> {
        let own = self.table.tally.dag().tips(&name(NAMES[member]));
        let own = own.last().copied().unwrap_or(self.table.genesis());
        let (charter, parents) = (self.charters[self.charter()], distinct([own, self.last]));
        self.last = self.table.say(member, charter, &parents, vec![statement]);
        let counts = self.table.counts(self.last);
        counts.then(|| self.table.id(self.last))
    }

    /// Makes a proposal. Returns `None` if it does not count.
    fn propose(&self, idea: Idea) -> Option<Self> {
        let mut next = self.clone();
        let id = next.say(idea.author, Statement::Propose(idea.change))?;
        next.known.push(Known {
            label: idea.label,
            id,
            author: idea.author,
            slot: self.decided.len(),
            brings: idea.brings,
            charters: idea.charters,
        });
        Some(next)
    }

    fn approve(&mut self, proposal: EntryId, by: &[usize]) {
        for member in by {
            let counts = self.say(*member, approve(proposal));
            assert!(counts.is_some());
        }
    }

    /// Two honest members and the liar vote for the proposal. Returns `None` if a vote does not
    /// count.
    fn vote(&mut self, proposal: EntryId) -> Option<()> {
        for phase in [Phase::Prevote, Phase::Precommit] {
            for member in VOTERS {
                self.say(member, vote(phase, proposal, 0))?;
            }
        }
        assert!(self.table.tally.is_decided(proposal));
        Some(())
    }

    fn has_check(&self) -> bool {
        self.touched().contains(&name("tests"))
    }

    /// Two members other than the author report that the check has passed.
    fn pass(&mut self, proposal: &Known) {
        for member in VOTERS
            .into_iter()
            .filter(|member| *member != proposal.author)
        {
            self.say(member, lab::pass_tests(proposal.id)).unwrap();
        }
    }

    /// Returns whether the proposal can be decided when the check has passed on all others.
    fn evades_check(&self, proposal: &Known) -> bool {
        let mut next = self.clone();
        for other in self.known.iter().filter(|other| other.id != proposal.id) {
            next.pass(other);
        }
        next.vote(proposal.id).is_some()
    }

    fn decide(&self, proposal: &Known) -> Option<Self> {
        let mut next = self.clone();
        if self.has_check() {
            next.pass(proposal);
        }
        next.vote(proposal.id)?;
        next.decided.push((proposal.clone(), self.charter()));
        Some(next)
    }

    /// Decides a change that is neither X nor Y. All members approve it.
    fn decide_other(&self, bounds: &Bounds) -> Self {
        let idea = self.new_change(OTHER, vec![], 10 + self.decided.len());
        let mut next = self.propose(idea).unwrap();
        let other = next.known.pop().unwrap();
        next.approve(other.id, &self.present(bounds, &[0, 1, 2, 3, 4]));
        next.decide(&other).unwrap()
    }

    fn change_charter(&self, bounds: &Bounds) -> Self {
        let mut next = self.clone();
        let change = Statement::ProposeCharter(CharterProposal {
            base: self.charters[0],
            charter: ProposedCharter::Known(Box::new(bounds.next_charter())),
            text: String::new(),
            title: "change".to_owned(),
        });
        let id = next.say(OTHER, change).unwrap();
        next.approve(id, &VOTERS);
        next.vote(id).unwrap();
        next.charters.push(id);
        assert_eq!(next.table.tally.charter_in_force(), id);
        next
    }

    /// Returns those of these members that the charter in force lists.
    fn present(&self, bounds: &Bounds, members: &[usize]) -> Vec<usize> {
        let gone = if bounds.change == Change::Members && self.charter() > 0 {
            0
        } else {
            4
        };
        members.iter().copied().filter(|m| *m != gone).collect()
    }

    /// Returns the label of a proposal. It begins with the charter, so later charters come last.
    fn label(&self, made: &str, named: &[&Known], author: usize) -> String {
        let named: Vec<_> = named.iter().map(|known| known.label.as_str()).collect();
        let (charter, author, slot) = (self.charter(), NAMES[author], self.decided.len());
        format!(
            "{charter}: {made} [{}] by {author} in {slot}",
            named.join(", ")
        )
    }

    /// The names of the requirements and checks. Every change touches all of them.
    fn touched(&self) -> Vec<MemberName> {
        let node = self
            .table
            .tally
            .dag()
            .charter(self.charters[self.charter()]);
        let conditions = node.unwrap().charter.rules().conditions();
        conditions.map(|it| it.name.clone()).collect()
    }

    /// Returns a change with its own content, which `number` determines.
    fn new_change(&self, author: usize, brings: Vec<usize>, number: usize) -> Idea {
        let number = u8::try_from(number).unwrap();
        let Statement::Propose(change) = propose(self.base(), number) else {
            panic!()
        };
        Idea {
            label: self.label("new", &[], author),
            author,
            brings,
            charters: vec![self.charter()],
            change: RefProposal {
                touches: self.touched(),
                ..change
            },
        }
    }

    /// Returns the change of `old` on top of the last decision.
    fn merge(&self, old: EntryId) -> RefProposal {
        let change = |id| self.table.tally.ref_change(id).unwrap().clone();
        let number = u8::try_from(100 + self.decided.len()).unwrap();
        RefProposal {
            base: self.base(),
            from: change(self.base()).to,
            to: Some(Oid::new([number; 20])),
            touches: self.touched(),
            ..change(old)
        }
    }

    fn renewal(&self, old: &Known) -> Idea {
        Idea {
            label: self.label("renews", &[old], old.author),
            author: old.author,
            brings: old.brings.clone(),
            charters: vec![self.charter()],
            change: RefProposal {
                carries: vec![],
                renews: Some(old.id),
                ..self.merge(old.id)
            },
        }
    }

    fn batch(&self, parts: [&Known; 2]) -> Idea {
        let mut carries: Vec<_> = parts.iter().map(|part| part.id).collect();
        carries.sort();
        let charters = parts.iter().flat_map(|part| part.charters.clone());
        Idea {
            label: self.label("carries", &parts, LIAR),
            author: LIAR,
            brings: parts.iter().flat_map(|part| part.brings.clone()).collect(),
            charters: charters.collect(),
            change: RefProposal {
                renews: None,
                title: RefProposal::batch_title(carries.len()),
                carries,
                change: Digest::of(b"both changes"),
                ..self.merge(parts[0].id)
            },
        }
    }

    /// Returns every renewal and batch that a member could try in the open slot.
    fn ideas(&self) -> Vec<Idea> {
        if self.decided.is_empty() {
            return vec![];
        }
        let mut ideas: Vec<_> = self.known.iter().map(|old| self.renewal(old)).collect();
        for (number, one) in self.known.iter().enumerate() {
            let others = self.known[..number].iter();
            ideas.extend(others.map(|other| self.batch([other, one])));
        }
        ideas
    }

    fn in_open_slot(&self) -> impl Iterator<Item = &Known> {
        let open = self.decided.len();
        self.known.iter().filter(move |known| known.slot == open)
    }

    /// The first version of X or Y.
    fn first(&self, which: usize) -> Option<&Known> {
        self.known.iter().find(|known| known.brings == [which])
    }

    /// Returns every history that follows with one more proposal. Proposals for one slot come in
    /// the order of their labels.
    fn proposals(&self, bounds: &Bounds) -> Vec<Self> {
        let last = self.in_open_slot().last().map(|last| &last.label);
        let is_next = |idea: &Idea| Some(&idea.label) > last;
        let ideas = self.ideas().into_iter().filter(is_next);
        let mut all: Vec<_> = ideas.filter_map(|idea| self.propose(idea)).collect();
        for (which, author) in AUTHORS.into_iter().enumerate() {
            let idea = self.new_change(author, vec![which], 1 + which);
            if self.first(which).is_none() && is_next(&idea) {
                let mut next = self.propose(idea).unwrap();
                let first = next.known.last().unwrap().id;
                next.approve(first, &self.present(bounds, bounds.approvers[which]));
                all.push(next);
            }
        }
        all
    }

    /// Returns whether the charter in force accepts the proposal, so that it can be decided.
    fn is_accepted(&self, bounds: &Bounds, known: &Known) -> bool {
        let now = self.charter();
        // A proposal that is older than a requirement does not name it.
        let names_all =
            bounds.change != Change::Stricter || known.charters.iter().all(|c| *c == now);
        names_all && known.brings.iter().all(|which| bounds.accepts(*which, now))
    }

    /// Returns whether X or Y is accepted and waits, but its author cannot renew it.
    fn is_stuck(&self, bounds: &Bounds, which: usize) -> bool {
        let Some(first) = self.first(which) else {
            return false;
        };
        let mut there = self.in_open_slot().filter(|k| k.brings.contains(&which));
        // The first slot is an exception: there is no decision whose value a renewal could start from.
        if self.decided.is_empty()
            || self.count(which) > 0
            || !bounds.accepts(which, self.charter())
            || there.any(|known| self.is_accepted(bounds, known))
        {
            return false;
        }
        let offered = self.table.tally.slot_for_renewal(first.id);
        offered != Some(main_slot(self.base())) || self.propose(self.renewal(first)).is_none()
    }

    /// Returns how many times X or Y has entered the ref.
    fn count(&self, which: usize) -> usize {
        let brought = self.decided.iter().flat_map(|(decided, _)| &decided.brings);
        brought.filter(|brought| **brought == which).count()
    }

    fn violation(&self, bounds: &Bounds) -> Option<Violation> {
        let any = |is: &dyn Fn(usize) -> bool| (0..AUTHORS.len()).any(is);
        let is_unapproved = |(decided, charter): &(Known, usize)| {
            let mut brought = decided.brings.iter();
            brought.any(|which| !bounds.accepts(*which, *charter))
        };
        if any(&|which| self.count(which) > 1) {
            Some(Violation::Twice)
        } else if self.decided.iter().any(is_unapproved) {
            Some(Violation::Unapproved)
        } else if self.has_check() && self.in_open_slot().any(|known| self.evades_check(known)) {
            Some(Violation::Unchecked)
        } else if any(&|which| self.is_stuck(bounds, which)) {
            Some(Violation::Stuck)
        } else {
            None
        }
    }
}

#[derive(Debug, Default)]
struct Found {
    histories: usize,
    /// The number of decisions that brought neither X nor Y into the ref, one of them, and both.
    brought: [usize; 3],
    /// The first violation, and the decisions until then.
    violation: Option<(Violation, Vec<String>)>,
}

fn search(bounds: &Bounds) -> Found {
    let mut found = Found::default();
    let mut open = VecDeque::from([History::new(bounds)]);
    while let Some(history) = open.pop_front() {
        found.histories += 1;
        let mut violation = history.violation(bounds);
        let mut next = vec![];
        if history.decided.len() < bounds.decisions {
            for known in history.in_open_slot() {
                let decided = history.decide(known);
                if decided.is_none() && history.is_accepted(bounds, known) {
                    violation = violation.or(Some(Violation::Stuck));
                }
                next.extend(decided);
            }
            next.push(history.decide_other(bounds));
            for (last, _) in next.iter().filter_map(|next| next.decided.last()) {
                found.brought[last.brings.len()] += 1;
            }
            next.extend(history.proposals(bounds));
            if bounds.change != Change::Never && history.charter() == 0 {
                next.push(history.change_charter(bounds));
            }
        }
        let labels = history.decided.iter().map(|(known, _)| known.label.clone());
        let labels: Vec<_> = labels.collect();
        let is_sought = |violation: &Violation| {
            let last = labels.last().and_then(|label| label.split_once(": "));
            let is_made = |how| last.is_some_and(|(_, made)| made.starts_with(how));
            let seek = bounds.seek;
            seek.is_none_or(|(seek, how)| seek == *violation && is_made(how))
        };
        if let Some(violation) = violation.filter(is_sought) {
            found.violation = Some((violation, labels));
            break;
        }
        open.extend(next);
    }
    found
}

const ALL: &[usize] = &[0, 1, 2, 3];
/// A quorum under the first charter. Under the second one an approval is missing.
const JUST_ENOUGH: &[usize] = &[0, 2, 3];
const TOO_FEW: &[usize] = &[2, 3];

fn holds(change: Change, approvers: &'static [usize], decisions: usize) -> Found {
    let bounds = Bounds {
        change,
        approvers: [ALL, approvers],
        decisions,
        seek: None,
    };
    let found = search(&bounds);
    println!("{change:?}, {approvers:?}, {decisions} decisions: {found:?}");
    assert_eq!(found.violation, None);
    found
}

/// Expects the search to find this violation.
fn breaks(change: Change, approvers: &'static [usize], expected: (Violation, &'static str)) {
    let bounds = Bounds {
        change,
        approvers: [ALL, approvers],
        decisions: 3,
        seek: Some(expected),
    };
    let found = search(&bounds);
    println!("{change:?}, {approvers:?}: {found:?}");
    assert_eq!(found.violation.map(|(what, _)| what), Some(expected.0));
}

#[test]
fn a_proposal_enters_the_ref_once_and_only_with_its_approvals() {
    holds(Change::Never, ALL, 2);
    holds(Change::Never, TOO_FEW, 2);
}

#[test]
#[ignore = "takes long"]
fn a_proposal_that_was_reverted_does_not_come_back() {
    for approvers in [ALL, TOO_FEW] {
        holds(Change::Never, approvers, if long() { 4 } else { 3 });
    }
}

#[test]
#[ignore = "takes long"]
fn a_new_charter_stops_exactly_the_proposals_that_it_does_not_accept() {
    for change in [Change::Members, Change::Stricter] {
        for approvers in [ALL, JUST_ENOUGH] {
            holds(change, approvers, 2);
        }
    }
}

#[test]
fn without_carry_over_an_accepted_proposal_is_stuck() {
    breaks(Change::NoCarryOver, ALL, (Violation::Stuck, "new"));
}

#[test]
fn without_conditions_for_renewals_a_proposal_enters_the_ref_twice() {
    let _active = Mutation::Carrying.activate();
    breaks(Change::Never, ALL, (Violation::Twice, "renews"));
}

#[test]
#[ignore = "takes long"]
fn without_conditions_for_batches_a_proposal_enters_the_ref_twice() {
    let _active = Mutation::Carrying.activate();
    breaks(Change::Never, ALL, (Violation::Twice, "carries"));
}

#[test]
#[ignore = "takes long"]
fn without_acceptance_a_batch_contains_changes_that_no_quorum_approved() {
    let _active = Mutation::Approvals.activate();
    breaks(Change::Never, TOO_FEW, (Violation::Unapproved, "carries"));
}

#[test]
#[ignore = "takes long"]
fn after_an_upgrade_a_batch_enters_the_ref_when_its_own_check_has_passed() {
    let [_, _, batches] = holds(Change::Upgrade, ALL, 2).brought;
    assert!(batches > 0);
}

#[test]
#[ignore = "takes long"]
fn without_checks_on_batches_files_enter_the_ref_that_no_check_has_seen() {
    let _active = Mutation::ChecksOnBatches.activate();
    breaks(Change::Upgrade, ALL, (Violation::Unchecked, "new"));
}
