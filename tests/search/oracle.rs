//! Compares the core with the *oracle*, a second implementation of the rules of
//! `ledger-spec/deciding.md` in all format versions.
//!
//! The oracle is simple and slow. It keeps the set of ancestors of each entry, and computes
//! everything again for each statement. The ledgers are random. They have forks, faulty members and
//! charter changes.
//!
//! `ORACLE_CASES=5000 cargo test --release --test search oracle::` runs more cases. `ORACLE_SEED=n`
//! sets the first seed.

mod approvals;
mod forge;
mod objections;
mod stacks;
mod version_5;

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, Condition, Holders, MemberName, ProposedCharter, RefName};
use git_quorum_core::consensus::{
    Admission, Decision, DiscountReason, Evidence, EvidenceRule, Tally,
};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{
    CharterProposal, Dag, EntryIndex, RefProposal, Statement, Verdict, parse,
};
use serde_json::json;
use testutils::lab::*;
use testutils::needs::has_time;
use testutils::random_ledgers::{
    ledger, ledger_of_version_2, ledger_of_version_3, ledger_of_version_4,
};
use testutils::rng::{Rng, cases};
use testutils::told::told_of_forge;

// ---------------------------------------------------------------- the oracle

type Place = (EntryId, usize);
type Code = &'static str;

/// A rule that the oracle leaves out. The comparison must then fail.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Mutant {
    None,
    LowerQuorum,
    NoLock,
    NoFreeze,
    NoHandOver,
    NoCarryOver,
    /// Approvals count only under the charter under which they were made.
    NoEarlierApprovals,
    /// Approvals stand although their members took them back.
    NoTakingBack,
    /// The proposer is the author, whoever has the account of the request.
    NoAccounts,
    /// A former owner's statements keep their authority.
    NoLapse,
    /// Objections do not pass on within a request.
    NoRequests,
}

struct Said {
    seq: u64,
    member: MemberName,
    charter: EntryId,
    statements: Vec<Statement>,
}

#[derive(Clone, PartialEq)]
struct Vote {
    member: MemberName,
    charter: EntryId,
    proposal: EntryId,
    round: u32,
    precommit: bool,
    place: Place,
}

struct Oracle {
    mutant: Mutant,
    ledger: EntryId,
    first: Charter,
    said: BTreeMap<EntryId, Said>,
    ancestors: BTreeMap<EntryId, BTreeSet<EntryId>>,
    verdicts: BTreeMap<Place, Result<(), Code>>,
    /// The entries that members still build on.
    admitted: BTreeSet<EntryId>,
    /// The valid stacked proposals, each with the base of its ground.
    grounds: BTreeMap<EntryId, EntryId>,
}

/// A slot: its subject, written as in the slot id, and its base.
type SlotOf = (String, EntryId);

/// Returns the slot in which the successor of a charter is decided.
fn change_of(charter: EntryId) -> SlotOf {
    ("charter".to_owned(), charter)
}

impl Oracle {
    fn of(tally: &Tally, mutant: Mutant) -> Oracle {
        let dag = tally.dag();
        let mut oracle = Oracle {
            mutant,
            ledger: dag.ledger(),
            first: dag.charter(dag.ledger()).unwrap().charter.clone(),
            said: BTreeMap::new(),
            ancestors: BTreeMap::new(),
            verdicts: BTreeMap::new(),
            admitted: BTreeSet::new(),
            grounds: BTreeMap::new(),
        };
        let admission = Admission::of(tally);
        for (index, entry) in dag.entries() {
            if admission.admits(index) {
                oracle.admitted.insert(entry.id);
            }
        }
        for (_, entry) in dag.entries() {
            let mut ancestors = BTreeSet::new();
            for parent in entry.parents.iter().map(|p| dag.entry(*p).id) {
                ancestors.extend(oracle.ancestors[&parent].iter().copied());
                ancestors.insert(parent);
            }
            let (member, charter, statements) = (
                entry.member.clone(),
                entry.charter,
                entry.statements.clone(),
            );
            oracle.ancestors.insert(entry.id, ancestors);
            oracle.said.insert(
                entry.id,
                Said {
                    seq: entry.seq,
                    member,
                    charter,
                    statements,
                },
            );
            for n in 0..entry.statements.len() {
                let verdict = oracle.judge((entry.id, n));
                oracle.verdicts.insert((entry.id, n), verdict);
                oracle.record_ground((entry.id, n));
            }
        }
        oracle
    }

    fn statement(&self, at: Place) -> &Statement {
        &self.said[&at.0].statements[at.1]
    }

    fn all(&self) -> BTreeSet<Place> {
        self.verdicts.keys().copied().collect()
    }

    fn known(&self, at: Place) -> BTreeSet<Place> {
        let of = |id: &EntryId| {
            (0..self.said[id].statements.len())
                .map(|n| (*id, n))
                .collect::<Vec<_>>()
        };
        let mut known: BTreeSet<_> = self.ancestors[&at.0].iter().flat_map(of).collect();
        known.extend((0..at.1).map(|n| (at.0, n)));
        known
    }

    fn vote(&self, place: Place) -> Option<Vote> {
        let (proposal, round, precommit) = match self.statement(place) {
            Statement::Prevote(v) => (v.proposal, v.round.number(), false),
            Statement::Precommit(v) => (v.proposal, v.round.number(), true),
            _ => return None,
        };
        let Said {
            member, charter, ..
        } = &self.said[&place.0];
        Some(Vote {
            member: member.clone(),
            charter: *charter,
            proposal,
            round,
            precommit,
            place,
        })
    }

    /// Returns the votes for valid proposals that the votes know, whether or not the votes count.
    fn cast(&self, known: &BTreeSet<Place>) -> Vec<Vote> {
        let votes = known.iter().filter_map(|p| self.vote(*p));
        votes
            .filter(|v| self.knows(v.place, (v.proposal, 0)) && self.is_valid(v.proposal, known))
            .collect()
    }

    fn knows(&self, at: Place, earlier: Place) -> bool {
        self.ancestors[&at.0].contains(&earlier.0) || (at.0 == earlier.0 && earlier.1 < at.1)
    }

    fn valid_votes(&self, known: &BTreeSet<Place>) -> Vec<Vote> {
        let counts = |place: &&Place| self.verdicts[place].is_ok();
        known
            .iter()
            .filter(counts)
            .filter_map(|p| self.vote(*p))
            .collect()
    }

    fn is_valid(&self, proposal: EntryId, known: &BTreeSet<Place>) -> bool {
        let place = (proposal, 0);
        known.contains(&place) && self.verdicts[&place].is_ok() && self.statement(place).proposes()
    }

    fn charter(&self, id: EntryId) -> &Charter {
        if id == self.ledger {
            return &self.first;
        }
        match self.statement((id, 0)) {
            Statement::ProposeCharter(CharterProposal {
                charter: ProposedCharter::Known(charter),
                ..
            }) => charter,
            _ => panic!("{id} is no charter"),
        }
    }

    fn version(&self, charter: EntryId) -> u64 {
        self.charter(charter).version().number
    }

    /// Returns the requirements with `answer`.
    fn asking(&self, charter: EntryId) -> Vec<&MemberName> {
        let steps = self.charter(charter).workflow().steps.iter();
        steps
            .filter(|step| step.answer)
            .map(|step| &step.name)
            .collect()
    }

    fn quorum(&self, charter: EntryId) -> usize {
        self.charter(charter).rules().quorum - usize::from(self.mutant == Mutant::LowerQuorum)
    }

    /// Returns the charter, its base, the base of that one, and so on to the first charter.
    fn lineage(&self, charter: EntryId) -> Vec<EntryId> {
        let mut lineage = vec![charter];
        while let Some(Statement::ProposeCharter(p)) =
            self.said[lineage.last().unwrap()].statements.first()
        {
            lineage.push(p.base);
        }
        lineage
    }

    fn root(&self, charter: EntryId, name: &RefName) -> Option<EntryId> {
        self.lineage(charter)
            .into_iter()
            .take_while(|c| self.charter(*c).protects(name))
            .take_while(|c| self.start(*c, name) == self.start(charter, name))
            .last()
    }

    fn slot(&self, proposal: EntryId) -> SlotOf {
        let has_own_slot = self.is_for_forge(proposal) || self.grounds.contains_key(&proposal);
        match self.statement((proposal, 0)) {
            Statement::Propose(p) if has_own_slot => (p.name.to_string(), proposal),
            Statement::Propose(p) => (p.name.to_string(), p.base),
            Statement::ProposeCharter(p) => change_of(p.base),
            Statement::ProposeAnswer(p) => (format!("question/{}", p.question), p.base),
            _ => panic!("{proposal} is no proposal"),
        }
    }

    /// Returns what has a quorum of one phase, as (charter, round, proposal).
    fn quorums(&self, votes: &[Vote], precommit: bool) -> BTreeSet<(EntryId, u32, EntryId)> {
        let mut voices: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for v in votes.iter().filter(|v| v.precommit == precommit) {
            voices
                .entry((v.charter, v.round, v.proposal))
                .or_default()
                .insert(&v.member);
        }
        voices
            .into_iter()
            .filter(|(key, members)| members.len() >= self.quorum(key.0))
            .map(|(key, _)| key)
            .collect()
    }

    fn is_decided(&self, proposal: EntryId, votes: &[Vote]) -> bool {
        self.quorums(votes, true)
            .iter()
            .any(|(_, _, p)| *p == proposal)
    }

    fn judge(&self, at: Place) -> Result<(), Code> {
        let Said {
            member, charter, ..
        } = &self.said[&at.0];
        let known = self.known(at);
        let votes = self.valid_votes(&known);
        if *charter != self.ledger && !self.is_decided(*charter, &votes) {
            return Err("CHARTER_NOT_DECIDED");
        }
        let need_known = |p| {
            if self.is_valid(p, &known) {
                Ok(())
            } else {
                Err("UNKNOWN_PROPOSAL")
            }
        };
        match self.statement(at) {
            Statement::Propose(p) => self.judge_proposal((member, *charter), p, &known, &votes),
            Statement::ProposeCharter(p) => match &p.charter {
                ProposedCharter::Known(next) if next.version().number > self.version(*charter) => {
                    Ok(())
                }
                ProposedCharter::Known(next) if !may_follow(next, self.charter(*charter)) => {
                    Err("NOT_A_SUCCESSOR")
                }
                _ => Ok(()),
            },
            Statement::Ask(_) => Ok(()),
            Statement::Forge(said) => self.judge_forge_statement(at, said, &known),
            Statement::ProposeAnswer(p) => {
                let asked = (p.question, 0);
                let is_question =
                    known.contains(&asked) && matches!(self.statement(asked), Statement::Ask(_));
                if !is_question || self.verdicts[&asked].is_err() {
                    return Err("UNKNOWN_QUESTION");
                }
                if p.base == p.question {
                    return Ok(());
                }
                if !self.is_valid(p.base, &known) || self.slot(p.base).0 != self.slot(at.0).0 {
                    return Err("WRONG_BASE");
                }
                if self.is_decided(p.base, &votes) {
                    Ok(())
                } else {
                    Err("BASE_NOT_DECIDED")
                }
            }
            Statement::Review(review) => {
                need_known(review.proposal)?;
                match review.verdict {
                    Verdict::Approve => self.judge_approval(member, *charter, review.proposal),
                    _ => Ok(()),
                }
            }
            Statement::Check(report) => {
                need_known(report.proposal)?;
                let of_name = |c: &&Condition| c.name == report.name;
                let check = self.charter(*charter).rules().checks.iter().find(of_name);
                let holds = check.is_some_and(|c| self.holds(member, *charter, report.proposal, c));
                if holds { Ok(()) } else { Err("NOT_A_REPORTER") }
            }
            Statement::Override(said) => {
                need_known(said.proposal)?;
                self.need_approval(at, said.proposal)?;
                if self.holds_override(member, *charter) {
                    Ok(())
                } else {
                    Err("NOT_AN_OVERRIDER")
                }
            }
            Statement::Overrule(said) => {
                need_known(said.proposal)?;
                self.need_approval(at, said.proposal)
            }
            Statement::Comment(comment) => need_known(comment.proposal).map(|_| ()),
            Statement::Withdraw(withdraw) => {
                need_known(withdraw.proposal)?;
                let is_author =
                    self.version(*charter) >= 3 && self.author(withdraw.proposal) == member;
                let own = is_author || self.said[&withdraw.proposal].member == *member;
                if own { Ok(()) } else { Err("NOT_THE_PROPOSER") }
            }
            Statement::Prevote(_) | Statement::Precommit(_) => {
                let vote = self.vote(at).unwrap();
                need_known(vote.proposal)?;
                self.judge_vote(&vote, &known, &votes)
            }
        }
    }

    fn need_approval(&self, at: Place, proposal: EntryId) -> Result<(), Code> {
        let approves = |said: &Statement| matches!(said, Statement::Review(r) if r.verdict == Verdict::Approve && r.proposal == proposal);
        let earlier = &self.said[&at.0].statements[..at.1];
        if earlier.iter().any(approves) {
            Ok(())
        } else {
            Err("NO_APPROVAL")
        }
    }

    fn holds_override(&self, member: &MemberName, charter: EntryId) -> bool {
        let holders = self.charter(charter).policy().overriders.as_ref();
        holders.is_some_and(|by| self.is_among(member, charter, by))
    }

    fn judge_proposal(
        &self,
        (member, charter): (&MemberName, EntryId),
        p: &RefProposal,
        known: &BTreeSet<Place>,
        votes: &[Vote],
    ) -> Result<(), Code> {
        let root = self.root(charter, &p.name).ok_or("NOT_PROTECTED")?;
        let is_for_forge = self.start(charter, &p.name).is_some();
        if is_for_forge {
            Self::judge_forge_base(p, root)?;
        } else if p.base != root {
            let fits = self.is_valid(p.base, known)
                && self.slot(p.base).0 == p.name.as_str()
                && self.root(self.said[&p.base].charter, &p.name) == Some(root);
            if !fits {
                return Err("WRONG_BASE");
            }
            if !self.is_decided(p.base, votes) && self.ground(charter, p, votes).is_none() {
                return Err("BASE_NOT_DECIDED");
            }
        }
        let is_answer = |id: &EntryId| {
            let is_one = self.said.contains_key(id)
                && matches!(
                    self.said[id].statements.first(),
                    Some(Statement::ProposeAnswer(_))
                );
            is_one && self.is_decided(*id, votes)
        };
        if !p.because.iter().all(is_answer) {
            return Err("ANSWER_NOT_DECIDED");
        }
        let must_cite = self
            .asking(charter)
            .iter()
            .any(|name| p.touches.contains(name));
        if must_cite && p.carries.is_empty() && p.because.is_empty() {
            return Err("NO_ANSWER_CITED");
        }
        if is_for_forge {
            forge::require(p.renews.is_none(), "NOT_A_RENEWAL")?;
            return forge::require(p.carries.is_empty(), "NOT_A_BATCH");
        }
        if !p.carries.is_empty() && !self.is_batch(charter, member, p, known, votes) {
            return Err("NOT_A_BATCH");
        }
        match p.renews {
            None => Ok(()),
            Some(first)
                if p.base != root && self.is_renewal(charter, member, p, first, known, votes) =>
            {
                Ok(())
            }
            Some(_) => Err("NOT_A_RENEWAL"),
        }
    }

    fn change(&self, proposal: EntryId) -> Option<&RefProposal> {
        match self.said[&proposal].statements.first()? {
            Statement::Propose(change) => Some(change),
            _ => None,
        }
    }

    fn first_version(&self, proposal: EntryId) -> EntryId {
        let change = self.change(proposal);
        change.and_then(|change| change.renews).unwrap_or(proposal)
    }

    /// Section 2, "Renewals". Assumes that the base is a valid, known proposal of the same chain.
    fn is_renewal(
        &self,
        charter: EntryId,
        member: &MemberName,
        p: &RefProposal,
        first: EntryId,
        known: &BTreeSet<Place>,
        votes: &[Vote],
    ) -> bool {
        let is_old = |answer: &EntryId| {
            let mut decided = self.quorums(votes, true).into_iter();
            decided.any(|(_, _, later)| self.slot(later).1 == *answer)
        };
        if p.because.iter().any(is_old) {
            return false;
        }
        if !self.charter(charter).rules().carry_over || !self.is_valid(first, known) {
            return false;
        }
        let Some(old) = self.change(first) else {
            return false;
        };
        let moves = |p: &RefProposal| {
            let is_branch = p.name.as_str().starts_with("refs/heads/");
            is_branch && !p.rewrite && p.from.is_some() && p.to.is_some()
        };
        let words = |p: &RefProposal| {
            let texts = (p.title.clone(), p.text.clone(), p.name.clone());
            (p.change, texts, p.because.clone())
        };
        let old_root = self.root(self.said[&first].charter, &p.name);
        let is_same = old.renews.is_none()
            && old.carries.is_empty()
            && (self.version(charter) >= 3 || self.said[&first].member == *member)
            && words(old) == words(p)
            && old_root == self.root(charter, &p.name);
        if !is_same || !moves(old) || !moves(p) || self.change(p.base).unwrap().to != p.from {
            return false;
        }
        let is_twin = |id: &&EntryId| {
            let is_version = self.is_valid(**id, known) && self.first_version(**id) == first;
            let is_alike =
                is_version && self.scopes(self.said[*id].charter) == self.scopes(charter);
            is_alike
                && [member, self.author(first)].contains(&&self.said[*id].member)
                && self.slot(**id).1 == p.base
        };
        if self.said.keys().any(|id| is_twin(&id)) {
            return false;
        }
        self.slot(first).1 == p.base || self.comes_later(first, p.base, old_root)
    }

    /// Returns whether the slot on `base` comes after the slot of `first`, and no decision from
    /// there on contains the change of `first`.
    fn comes_later(&self, first: EntryId, base: EntryId, root: Option<EntryId>) -> bool {
        if self.grounds.contains_key(&first) {
            return self.can_bring_stacked(first, base);
        }
        let old = self.change(first).unwrap();
        let mut decided = base;
        for _ in 0..256 {
            let change = self.change(decided).unwrap();
            if self.first_version(decided) == first || change.carries.contains(&first) {
                return false;
            }
            if change.base == old.base {
                return true;
            }
            if Some(change.base) == root {
                return false;
            }
            decided = change.base;
        }
        false
    }

    /// Section 2, "Batches". Assumes that the base is the root, or a valid, known proposal of the
    /// same chain.
    fn is_batch(
        &self,
        charter: EntryId,
        member: &MemberName,
        p: &RefProposal,
        known: &BTreeSet<Place>,
        votes: &[Vote],
    ) -> bool {
        let rules = self.charter(charter).rules();
        let root = self.root(charter, &p.name);
        let moves = |p: &RefProposal| !p.rewrite && p.from.is_some() && p.to.is_some();
        if !rules.carry_over
            || Some(p.base) == root
            || !moves(p)
            || !p.name.as_str().starts_with("refs/heads/")
            || self.change(p.base).unwrap().to != p.from
        {
            return false;
        }
        let is_twin = |id: &EntryId| {
            let change = self
                .is_valid(*id, known)
                .then(|| self.change(*id))
                .flatten();
            let is_here = change.is_some_and(|twin| {
                !twin.carries.is_empty() && (&twin.name, twin.base) == (&p.name, p.base)
            });
            is_here && self.said[id].member == *member
        };
        if self.said.keys().any(is_twin) {
            return false;
        }
        let superseded: BTreeSet<_> = self
            .quorums(votes, true)
            .into_iter()
            .map(|(_, _, later)| self.slot(later).1)
            .collect();
        p.carries.iter().all(|part| {
            let change = self
                .is_valid(*part, known)
                .then(|| self.change(*part))
                .flatten();
            change.is_some_and(|change| {
                let is_checked = rules
                    .checks
                    .iter()
                    .any(|c| change.touches.contains(&c.name));
                change.name == p.name
                    && self.root(self.said[part].charter, &p.name) == root
                    && change.renews.is_none()
                    && change.carries.is_empty()
                    && moves(change)
                    && (!is_checked || self.version(charter) >= 2)
                    && !change
                        .because
                        .iter()
                        .any(|answer| superseded.contains(answer))
                    && self.comes_later(*part, p.base, root)
            })
        })
    }

    fn judge_approval(
        &self,
        member: &MemberName,
        charter: EntryId,
        proposal: EntryId,
    ) -> Result<(), Code> {
        let touched = self.touched(charter, proposal);
        let requirements = &self.charter(charter).rules().requirements;
        let required = requirements
            .iter()
            .any(|c| touched.contains(&c.name) && self.holds(member, charter, proposal, c));
        match self.holds_rule(member, charter, proposal) {
            _ if required || self.is_elector(member, charter, proposal) => Ok(()),
            _ if self.holds_override(member, charter) => Ok(()),
            true => Err("OWN_APPROVAL"),
            false => Err("NOT_A_VOTER"),
        }
    }

    fn author(&self, proposal: EntryId) -> &MemberName {
        &self.said[&self.first_version(proposal)].member
    }

    /// Returns the author's fault domain under the charter of the proposal, or else under that of
    /// its first version.
    fn author_domain(&self, proposal: EntryId) -> &MemberName {
        let author = self
            .account_holder(proposal)
            .unwrap_or(self.author(proposal));
        let listed = |id| self.charter(self.said[&id].charter).member(author);
        &listed(proposal)
            .or(listed(self.first_version(proposal)))
            .unwrap()
            .domain
    }

    /// Returns whether the member is a holder of the condition, and the condition admits this
    /// member for this proposal.
    fn holds(&self, m: &MemberName, charter: EntryId, proposal: EntryId, c: &Condition) -> bool {
        let member = self.charter(charter).member(m);
        let is_own = member.is_some_and(|member| member.domain == *self.author_domain(proposal));
        self.is_named(m, charter, c) && !(c.not_author && is_own)
    }

    /// Returns whether the member is a holder of the condition under the charter.
    fn is_named(&self, m: &MemberName, charter: EntryId, c: &Condition) -> bool {
        self.is_among(m, charter, &c.by)
    }

    fn is_among(&self, m: &MemberName, charter: EntryId, by: &Holders) -> bool {
        let member = self.charter(charter).member(m);
        member.is_some_and(|member| match by {
            Holders::Kind(kind) => member.kind == *kind,
            Holders::Member(name) => name == m,
            Holders::Role(role) => member.roles.iter().any(|r| r == role),
        })
    }

    /// Returns the names of the requirements and checks that the proposal touches.
    fn touched(&self, charter: EntryId, proposal: EntryId) -> Vec<MemberName> {
        match self.statement((proposal, 0)) {
            Statement::Propose(p) => p.touches.clone(),
            Statement::ProposeAnswer(_) => vec![],
            _ => {
                let requirements = self.charter(charter).rules().requirements.iter();
                requirements
                    .filter(|c| c.charter)
                    .map(|c| c.name.clone())
                    .collect()
            }
        }
    }

    /// What each requirement and check of a charter is about.
    fn scopes(&self, charter: EntryId) -> serde_json::Value {
        let rules = self.charter(charter).rules();
        let scope = |c: &Condition| json!([c.name, c.charter, c.paths, c.refs]);
        let about: [Vec<_>; 2] =
            [&rules.requirements, &rules.checks].map(|list| list.iter().map(scope).collect());
        let folds = self.version(charter) >= 2 && rules.conditions().any(|c| !c.paths.is_empty());
        let lines = &self.charter(charter).workflow().lines;
        let policy = self.charter(charter).policy();
        json!([
            about,
            lines,
            policy.lines_except,
            policy.lists,
            self.asking(charter),
            folds
        ])
    }

    /// Section 2, "Acceptance".
    fn is_accepted(&self, charter: EntryId, proposal: EntryId, known: &BTreeSet<Place>) -> bool {
        let rules = self.charter(charter).rules();
        let parts = self.change(proposal).map_or(&[][..], |p| &p.carries);
        let is_reviewed = if parts.is_empty() {
            self.is_reviewed(charter, proposal, known)
        } else if self.version(charter) == 1 {
            return rules.carry_over
                && parts
                    .iter()
                    .all(|part| self.is_accepted(charter, *part, known));
        } else {
            rules.carry_over
                && self.scopes(charter) == self.scopes(self.said[&proposal].charter)
                && parts
                    .iter()
                    .all(|part| self.is_reviewed(charter, *part, known))
        };
        let touched: Vec<_> = parts
            .iter()
            .chain([&proposal])
            .flat_map(|id| self.touched(charter, *id))
            .collect();
        let mut checks = rules.checks.iter().filter(|c| touched.contains(&c.name));
        is_reviewed && checks.all(|check| self.is_met(charter, proposal, check, known))
    }

    /// Acceptance of a proposal that is no batch, apart from its checks.
    fn is_reviewed(&self, charter: EntryId, proposal: EntryId, known: &BTreeSet<Place>) -> bool {
        let rules = self.charter(charter).rules();
        let is_overridden = !self.overrides(charter, proposal, known).is_empty();
        (self.meets_rule(charter, proposal, known) || is_overridden)
            && self.scopes(charter) == self.scopes(self.said[&proposal].charter)
            && self.touched(charter, proposal).iter().all(|name| {
                let condition = rules.conditions().find(|c| c.name == *name);
                condition.is_some_and(|c| {
                    rules.checks.contains(c) || self.is_met(charter, proposal, c, known)
                })
            })
    }

    /// Returns whether a requirement or check is satisfied.
    fn is_met(
        &self,
        charter: EntryId,
        proposal: EntryId,
        c: &Condition,
        known: &BTreeSet<Place>,
    ) -> bool {
        let heard = if c.not_author && self.version(charter) >= 2 {
            self.without_earlier_authors(charter, proposal, known)
        } else {
            known.clone()
        };
        let who = if self.charter(charter).rules().checks.contains(c) {
            let passed = self.passed(charter, proposal, &c.name, &heard);
            passed.into_iter().map(|m| (m, charter)).collect()
        } else {
            self.approvals(charter, proposal, &heard)
        };
        let domains: BTreeSet<_> = who
            .iter()
            .filter(|(m, under)| self.is_named(m, *under, c) && self.holds(m, charter, proposal, c))
            .map(|(m, _)| &self.charter(charter).member(m).unwrap().domain)
            .collect();
        domains.len() >= c.count
    }

    /// Leaves out the statements that know an earlier proposal from their own fault domain.
    fn without_earlier_authors(
        &self,
        charter: EntryId,
        proposal: EntryId,
        known: &BTreeSet<Place>,
    ) -> BTreeSet<Place> {
        let mut heard = known.clone();
        for earlier in known
            .iter()
            .filter(|at| self.is_earlier_proposal(**at, proposal))
        {
            heard.retain(|at| {
                let member = self.charter(charter).member(&self.said[&at.0].member);
                let is_author = member.is_some_and(|m| m.domain == *self.author_domain(earlier.0));
                !(is_author && self.knows(*at, *earlier))
            });
        }
        heard
    }

    /// `deciding.md`, "Earlier authors".
    fn is_earlier_proposal(&self, at: Place, proposal: EntryId) -> bool {
        let (Statement::Propose(q), Some(p)) = (self.statement(at), self.change(proposal)) else {
            return false;
        };
        let first = (self.first_version(proposal), 0);
        let moves =
            q.name.as_str().starts_with("refs/heads/") && q.from.is_some() && q.to.is_some();
        self.verdicts[&at].is_ok()
            && p.carries.is_empty()
            && q.change == p.change
            && q.change != Digest::of(b"")
            && moves
            && !q.rewrite
            && q.renews.is_none()
            && q.carries.is_empty()
            && self.named_request(at.0).is_none()
            && at != first
            && !self.knows(at, first)
    }

    /// Returns the members that reported under the charter that the proposal passed the check
    /// `name`.
    fn passed(
        &self,
        charter: EntryId,
        proposal: EntryId,
        name: &MemberName,
        known: &BTreeSet<Place>,
    ) -> BTreeSet<MemberName> {
        let is_pass = |place: &&Place| {
            let about = matches!(self.statement(**place), Statement::Check(r)
                if r.proposal == proposal && r.passed && r.name == *name);
            about && self.said[&place.0].charter == charter && self.verdicts[place].is_ok()
        };
        let passes = known.iter().filter(is_pass);
        passes
            .map(|place| self.said[&place.0].member.clone())
            .collect()
    }

    fn judge_vote(&self, vote: &Vote, known: &BTreeSet<Place>, votes: &[Vote]) -> Result<(), Code> {
        let (c, p, r) = (vote.charter, vote.proposal, vote.round);
        let slot = self.slot(p);
        let root = match self.statement((p, 0)) {
            Statement::Propose(change) => {
                let root = self.root(self.said[&p].charter, &change.name);
                if self.root(c, &change.name) != root {
                    return Err("NOT_PROTECTED");
                }
                root
            }
            Statement::ProposeAnswer(answer) => Some(answer.question),
            _ if slot != change_of(c) => return Err("WRONG_BASE"),
            _ => Some(c),
        };
        if Some(slot.1) != root && !self.is_for_forge(p) && !self.is_decided(slot.1, votes) {
            return Err("BASE_NOT_DECIDED");
        }
        if !self.charter(c).votes(&vote.member) {
            return Err("NOT_A_VOTER");
        }
        let freezes = |v: &Vote| {
            v.precommit
                && v.member == vote.member
                && v.charter == c
                && self.slot(v.proposal) == change_of(c)
        };
        if self.mutant != Mutant::NoFreeze
            && slot != change_of(c)
            && self.cast(known).iter().any(freezes)
        {
            return Err("FROZEN");
        }
        let in_slot: Vec<_> = votes
            .iter()
            .filter(|v| self.slot(v.proposal) == slot)
            .cloned()
            .collect();
        let (stands, handed_down) = self.hand_over(c, &in_slot);
        if stands.is_some_and(|s| s != p) {
            return Err("SLOT_DECIDED");
        }
        let here: Vec<_> = in_slot.into_iter().filter(|v| v.charter == c).collect();
        self.judge_order(vote, &here)?;
        let before: BTreeSet<_> = here
            .iter()
            .filter(|v| Some(v.round) == r.checked_sub(1))
            .map(|v| &v.member)
            .collect();
        if r > 0 && before.len() < self.quorum(c) {
            return Err("ROUND_NOT_ENTERED");
        }
        let rounds: BTreeSet<u32> = self
            .quorums(&here, false)
            .into_iter()
            .filter(|q| q.2 == p)
            .map(|q| q.1)
            .collect();
        if vote.precommit {
            if !rounds.contains(&r) {
                return Err("NO_PREVOTE_QUORUM");
            }
            return if self.is_well_signed(vote) {
                Ok(())
            } else {
                Err("BAD_AGREEMENT_SIGNATURE")
            };
        }
        self.judge_choice(vote, known, (stands, handed_down), &here, &rounds)
    }

    /// Rule 6. Returns the decision that stands or, if there is none, the proposal that was handed
    /// down. If several proposals qualify, the one with the lowest id wins. That needs more than f
    /// faulty members.
    fn hand_over(&self, charter: EntryId, in_slot: &[Vote]) -> (Option<EntryId>, Option<EntryId>) {
        for precommit in [true, false] {
            let quorums = self.quorums(in_slot, precommit);
            for earlier in self.lineage(charter).into_iter().skip(1) {
                let of_charter = quorums.iter().filter(|q| q.0 == earlier);
                let best =
                    of_charter.min_by_key(|q| (if precommit { q.1 } else { u32::MAX - q.1 }, q.2));
                if let Some((_, _, p)) = best {
                    return if precommit {
                        (Some(*p), None)
                    } else {
                        (None, Some(*p))
                    };
                }
            }
        }
        (None, None)
    }

    /// Rule 4: the order of the member's own votes.
    fn judge_order(&self, vote: &Vote, here: &[Vote]) -> Result<(), Code> {
        let mut own = here.iter().filter(|v| v.member == vote.member);
        if own.clone().any(|v| v.round > vote.round) {
            return Err("ROUND_WENT_BACK");
        }
        let second = |v: &Vote| {
            v.round == vote.round && v.precommit == vote.precommit && v.proposal != vote.proposal
        };
        if own.any(second) {
            Err("SECOND_VOTE")
        } else {
            Ok(())
        }
    }

    /// Judges a prevote by rules 1, 4 (the lock) and 6. `rounds` are the rounds with a prevote
    /// quorum for its proposal.
    fn judge_choice(
        &self,
        vote: &Vote,
        known: &BTreeSet<Place>,
        (stands, handed_down): (Option<EntryId>, Option<EntryId>),
        here: &[Vote],
        rounds: &BTreeSet<u32>,
    ) -> Result<(), Code> {
        let (p, r) = (vote.proposal, vote.round);
        let locks = || {
            here.iter()
                .filter(|v| v.precommit && v.member == vote.member)
        };
        let locked_in = locks().map(|v| v.round).max();
        let lock: BTreeSet<_> = locks()
            .filter(|v| Some(v.round) == locked_in)
            .map(|v| v.proposal)
            .collect();
        let approved = self.is_accepted(vote.charter, p, known)
            || lock.contains(&p)
            || stands == Some(p)
            || handed_down == Some(p)
            || rounds.iter().any(|s| *s < r);
        if !approved {
            return Err("NOT_APPROVED");
        }
        let others = lock.iter().any(|l| *l != p);
        let released = rounds.iter().any(|s| Some(*s) > locked_in && *s < r);
        if others && !released && self.mutant != Mutant::NoLock {
            return Err("LOCKED");
        }
        let bound = handed_down.is_some_and(|h| h != p) && self.mutant != Mutant::NoHandOver;
        if bound && !rounds.iter().any(|s| *s < r) {
            Err("HANDED_DOWN")
        } else {
            Ok(())
        }
    }

    /// Returns the members whose approvals count, each with the charter under which it approved.
    fn approvals(
        &self,
        charter: EntryId,
        proposal: EntryId,
        known: &BTreeSet<Place>,
    ) -> BTreeSet<(MemberName, EntryId)> {
        let approves = |at: &&Place| {
            matches!(self.statement(**at), Statement::Review(r)
                if r.verdict == Verdict::Approve && self.counts_for(**at, r.proposal, charter, proposal))
        };
        let said = known
            .iter()
            .filter(approves)
            .map(|place| &self.said[&place.0]);
        said.map(|said| (said.member.clone(), said.charter))
            .collect()
    }

    /// Returns the overrides that meet condition 1 of acceptance.
    fn overrides(
        &self,
        charter: EntryId,
        proposal: EntryId,
        known: &BTreeSet<Place>,
    ) -> Vec<Place> {
        let overrides = |at: &Place| {
            matches!(self.statement(*at), Statement::Override(said)
                if self.counts_for(*at, said.proposal, charter, proposal))
                && self.holds_override(&self.said[&at.0].member, charter)
        };
        known.iter().copied().filter(overrides).collect()
    }

    /// Returns whether an approval or override of `named` counts for a proposal under a charter.
    fn counts_for(&self, at: Place, named: EntryId, charter: EntryId, proposal: EntryId) -> bool {
        if self.verdicts[&at].is_err() {
            return false;
        }
        let carries =
            self.charter(charter).rules().carry_over && self.mutant != Mutant::NoCarryOver;
        let (under, first) = (self.said[&at.0].charter, self.first_version(proposal));
        let is_earlier = || {
            self.lineage(charter).contains(&under)
                && self.lineage(under).len() >= self.lineage(self.said[&first].charter).len()
                && self.mutant != Mutant::NoEarlierApprovals
        };
        (named == proposal || carries && self.first_version(named) == first)
            && (under == charter || carries && is_earlier())
    }

    /// Returns a member's valid reviews of all versions of a proposal, in the order of the lane.
    fn reviews(&self, member: &MemberName, proposal: EntryId) -> Vec<(Place, Verdict)> {
        let mut reviews = vec![];
        for (place, verdict) in &self.verdicts {
            // An approval that counts for nothing is a valid review all the same.
            if let Statement::Review(r) = self.statement(*place)
                && matches!(verdict, Ok(()) | Err("OWN_APPROVAL" | "NOT_A_VOTER"))
                && self.said[&place.0].member == *member
                && self.first_version(r.proposal) == self.first_version(proposal)
            {
                reviews.push((*place, r.verdict));
            }
        }
        reviews.sort_by_key(|(place, _)| (self.said[&place.0].seq, *place));
        reviews
    }

    /// Returns the valid withdrawals, each with the version that it names.
    fn withdrawals(&self) -> impl Iterator<Item = (Place, EntryId)> {
        self.verdicts
            .iter()
            .filter_map(|(place, verdict)| match self.statement(*place) {
                Statement::Withdraw(w) if verdict.is_ok() => Some((*place, w.proposal)),
                _ => None,
            })
    }

    /// Returns the author's withdrawals of any version of a proposal.
    fn withdrawals_by_author(&self, proposal: EntryId) -> Vec<Place> {
        let counts = |(place, named): &(Place, EntryId)| {
            self.first_version(*named) == self.first_version(proposal)
                && self.said[&place.0].member == *self.author(proposal)
        };
        self.withdrawals()
            .filter(counts)
            .map(|(place, _)| place)
            .collect()
    }

    /// Returns whether a statement knows a withdrawal by the author, or none is admitted.
    fn knows_withdrawal(&self, at: Place, proposal: EntryId) -> bool {
        let mut withdrawals = self.withdrawals_by_author(proposal);
        withdrawals.retain(|place| self.admitted.contains(&place.0));
        withdrawals.is_empty() || withdrawals.iter().any(|w| self.knows(at, *w))
    }

    /// Returns whether a statement knows each `reject` and `abstain` of its member on a proposal.
    fn knows_own_doubts(&self, at: Place, proposal: EntryId) -> bool {
        let reviews = self.reviews(&self.said[&at.0].member, proposal);
        reviews
            .iter()
            .all(|(place, verdict)| *verdict == Verdict::Approve || self.knows(at, *place))
    }

    /// Section 5, "The last word". Returns whether a member's approval of a proposal stands.
    fn approval_stands(&self, member: &MemberName, proposal: EntryId) -> bool {
        let said = self.reviews(member, proposal);
        let approves = |review: &(Place, Verdict)| review.1 == Verdict::Approve;
        let (Some(approval), Some(last)) = (said.iter().rfind(|r| approves(r)), said.last()) else {
            return false;
        };
        let taken_back = said
            .windows(2)
            .filter(|two| approves(&two[0]) && !approves(&two[1]));
        let is_forked = said.windows(2).any(|two| !self.knows(two[1].0, two[0].0));
        self.knows_own_doubts(approval.0, proposal)
            && taken_back.count() < 2
            && !(is_forked
                && (5..said.len()).contains(&said.iter().filter(|r| approves(r)).count()))
            && self.knows_withdrawal(last.0, proposal)
    }

    /// Returns the members whose approvals of a proposal count for its rule, and stand.
    fn standing(&self, charter: EntryId, proposal: EntryId) -> BTreeSet<MemberName> {
        let mut electors = self.electors(charter, proposal, &self.all());
        electors.retain(|member| {
            self.mutant == Mutant::NoTakingBack || self.approval_stands(member, proposal)
        });
        electors
    }

    /// Section 6. Builds the agreement statement and verifies its signature.
    fn is_well_signed(&self, vote: &Vote) -> bool {
        let Statement::Precommit(signed) = self.statement(vote.place) else {
            return false;
        };
        let digest =
            |value: serde_json::Value| Digest::of(value.to_string().as_bytes()).to_string();
        let (subject, base) = self.slot(vote.proposal);
        let mut predicate = json!({
            "base": base,
            "charter": vote.charter,
            "charterDigest": digest(json!(self.charter(vote.charter))),
            "ledger": self.ledger,
            "proposal": vote.proposal,
            "round": vote.round,
            "slot": Digest::of(format!("git-quorum slot v1\n{subject}\n{base}\n").as_bytes()),
        });
        let id = vote.proposal.to_string();
        let mut subjects =
            vec![json!({"digest": {"sha256": id}, "name": format!("proposal/{id}")})];
        match self.statement((vote.proposal, 0)) {
            Statement::Propose(p) => {
                subjects.push(json!({"digest": {"gitCommit": p.to}, "name": p.name}));
                if self.version(vote.charter) >= 2 && !p.name.as_str().starts_with("refs/heads/") {
                    subjects[1]["digest"]["gitTag"] = json!(p.to);
                }
                for (field, value) in [
                    ("change", json!(p.change)),
                    ("from", json!(p.from)),
                    ("ref", json!(p.name)),
                ] {
                    predicate[field] = value;
                }
                (predicate["state"], predicate["to"]) = (json!(p.state), json!(p.to));
            }
            Statement::ProposeCharter(p) => {
                predicate["nextCharterDigest"] = json!(digest(json!(p.charter)))
            }
            Statement::ProposeAnswer(p) => {
                (predicate["answer"], predicate["question"]) = (json!(p.title), json!(p.question));
            }
            _ => return false,
        }
        let mut predicate_type = "urn:git-quorum:agreement:v1";
        if self.is_for_forge(vote.proposal) {
            predicate_type = "urn:git-quorum:clearance:v1";
            subjects.truncate(1);
        }
        let body = json!({
            "_type": "https://in-toto.io/Statement/v1",
            "predicate": predicate,
            "predicateType": predicate_type,
            "subject": subjects,
        })
        .to_string();
        let bytes = format!(
            "DSSEv1 28 application/vnd.in-toto+json {} {body}",
            body.len()
        );
        let key = self.charter(vote.charter).member(&vote.member).unwrap().key;
        key.verifies(bytes.as_bytes(), &signed.signature)
    }

    /// Rule 7: returns all evidence.
    fn pairs(&self) -> BTreeSet<Evidence> {
        let mut cast = self.cast(&self.all());
        cast.retain(|vote| self.verdicts[&vote.place] != Err("CHARTER_NOT_DECIDED"));
        let mut pairs = BTreeSet::new();
        for a in &cast {
            for b in cast
                .iter()
                .filter(|b| b.member == a.member && b.charter == a.charter)
            {
                let same_slot = self.slot(a.proposal) == self.slot(b.proposal);
                let differ = same_slot && a.proposal != b.proposal;
                if differ && a.round == b.round && a.precommit == b.precommit {
                    pairs.insert(self.evidence(EvidenceRule::Equivocation, a, b));
                }
                if differ && a.precommit && !b.precommit && a.round < b.round {
                    let quorums = self.quorums(&self.valid_votes(&self.known(b.place)), false);
                    let between = |s: u32| a.round < s && s < b.round;
                    if !quorums
                        .iter()
                        .any(|q| q.0 == b.charter && between(q.1) && q.2 == b.proposal)
                    {
                        pairs.insert(self.evidence(EvidenceRule::LockViolation, a, b));
                    }
                }
                let change = a.precommit && self.slot(a.proposal) == change_of(a.charter);
                if change && !same_slot && !self.knows(a.place, b.place) {
                    pairs.insert(self.evidence(EvidenceRule::FreezeViolation, a, b));
                }
            }
        }
        pairs
    }

    fn evidence(&self, rule: EvidenceRule, a: &Vote, b: &Vote) -> Evidence {
        let (subject, base) = self.slot(b.proposal);
        let slot = Digest::of(format!("git-quorum slot v1\n{subject}\n{base}\n").as_bytes());
        Evidence {
            member: a.member.clone(),
            rule,
            charter: a.charter,
            slot,
            entries: [a.place.0, b.place.0],
        }
    }

    fn decided(&self) -> BTreeMap<EntryId, BTreeSet<(EntryId, u32)>> {
        let votes = self.valid_votes(&self.all());
        let mut decided: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
        for (charter, round, proposal) in self.quorums(&votes, true) {
            decided
                .entry(proposal)
                .or_default()
                .insert((charter, round));
        }
        decided
    }

    /// Section 4, "Earliest". Prefers the charter with the shortest lineage, then the one with the
    /// lowest id, and then the lowest round.
    fn earliest(&self, by: &BTreeSet<(EntryId, u32)>) -> (EntryId, u32) {
        let rank =
            |(charter, round): &(EntryId, u32)| (self.lineage(*charter).len(), *charter, *round);
        *by.iter().min_by_key(|source| rank(source)).unwrap()
    }
}

/// Section 5 of `charter.md`.
fn may_follow(next: &Charter, before: &Charter) -> bool {
    let members = |c: &Charter| -> BTreeSet<_> {
        c.members()
            .iter()
            .map(|m| (m.name.clone(), m.key.to_string()))
            .collect()
    };
    let removed = |c: &Charter| -> BTreeSet<_> {
        c.removed()
            .iter()
            .map(|r| (r.name.clone(), r.key.to_string()))
            .collect()
    };
    let newly: BTreeSet<_> = &members(before) - &members(next);
    let unchanged = before.removed().iter().all(|r| next.removed().contains(r));
    next.version() == before.version() && unchanged && removed(next) == &removed(before) | &newly
}

// ---------------------------------------------------------------- comparing

fn verdicts(tally: &Tally) -> BTreeMap<Place, Result<(), Code>> {
    let id = |index| tally.dag().entry(index).id;
    let mut verdicts = BTreeMap::new();
    for (_, entry) in tally.dag().entries() {
        verdicts.extend((0..entry.statements.len()).map(|n| ((entry.id, n), Ok(()))));
    }
    for d in tally.discounted() {
        verdicts.insert(
            (id(d.place.entry), d.place.statement),
            Err(d.discount.reason().code()),
        );
    }
    verdicts
}

fn decisions(tally: &Tally) -> BTreeMap<EntryId, Decision> {
    tally
        .proposals()
        .filter_map(|p| Some((p.id, tally.decision(p.id)?)))
        .collect()
}

type Conviction = (MemberName, EvidenceRule, EntryId, Digest);

fn convictions<'a>(evidence: impl IntoIterator<Item = &'a Evidence>) -> BTreeSet<Conviction> {
    evidence
        .into_iter()
        .map(|e| (e.member.clone(), e.rule, e.charter, e.slot))
        .collect()
}

/// Returns the first difference between the oracle and the tally, or `None` if they agree.
fn disagreement(tally: &Tally, oracle: &Oracle) -> Option<String> {
    for (place, verdict) in verdicts(tally) {
        if verdict != oracle.verdicts[&place] {
            let statement = oracle.statement(place);
            return Some(format!(
                "{place:?} {statement:?}: {verdict:?}, oracle {:?}",
                oracle.verdicts[&place]
            ));
        }
    }
    let decided = oracle.decided();
    let found = decisions(tally);
    let is_earliest = |d: &Decision| {
        decided
            .get(&d.proposal)
            .is_some_and(|by| oracle.earliest(by) == (d.charter, d.round.number()))
    };
    if found.len() != decided.len() || !found.values().all(is_earliest) {
        return Some(format!("decisions {found:?}, oracle {decided:?}"));
    }
    for proposal in tally.proposals().filter(|p| !tally.is_decided(p.id)) {
        let is_batch = !tally.parts(proposal.id).is_empty();
        let Some(report) = tally.report(proposal.id).filter(|_| !is_batch) else {
            continue;
        };
        let standing = oracle.standing(report.charter, proposal.id);
        if report.approvals != standing {
            let approvals = report.approvals;
            return Some(format!(
                "{} is approved by {approvals:?}, oracle {standing:?}",
                proposal.id
            ));
        }
    }
    if let Some(difference) = objections::disagreement(tally, oracle) {
        return Some(difference);
    }
    if let Err(difference) = forge::compare(tally, oracle) {
        return Some(difference);
    }
    let (evidence, pairs) = (tally.evidence(), oracle.pairs());
    let turned = |e: &Evidence| Evidence {
        entries: [e.entries[1], e.entries[0]],
        ..e.clone()
    };
    let is_pair = |e: &Evidence| {
        pairs.contains(e) || (e.rule == EvidenceRule::Equivocation && pairs.contains(&turned(e)))
    };
    if !evidence.iter().all(is_pair) || convictions(&evidence) != convictions(&pairs) {
        return Some(format!("evidence {evidence:?}, oracle {pairs:?}"));
    }
    None
}

/// Builds a tally from the entries that `wanted` selects. They arrive in random order, some of them
/// twice.
fn rebuild(lab: &Lab, wanted: impl Fn(&EntryId) -> bool, rng: &mut Rng) -> Tally {
    let tally = Tally::found(parse(&lab.made[0].raw).unwrap(), lab.made[0].oid).unwrap();
    extend(tally, lab, wanted, rng)
}

fn extend(mut tally: Tally, lab: &Lab, wanted: impl Fn(&EntryId) -> bool, rng: &mut Rng) -> Tally {
    let mut waiting: Vec<_> = lab.made[1..].iter().filter(|m| wanted(&m.id)).collect();
    rng.shuffle(&mut waiting);
    let mut parsed: Vec<_> = waiting
        .into_iter()
        .map(|m| (parse(&m.raw).unwrap(), m.oid))
        .collect();
    while !parsed.is_empty() {
        parsed.retain(|(entry, oid)| {
            if entry
                .parents
                .iter()
                .any(|p| tally.dag().find_oid(*p).is_none())
            {
                return true;
            }
            for _ in 0..=usize::from(rng.chance(20)) {
                tally.insert(entry.clone(), *oid).unwrap();
            }
            false
        });
        if rng.chance(50) {
            rng.shuffle(&mut parsed);
        }
    }
    tally
}

/// The order of arrival does not change a result, and neither does an entry that arrives twice.
fn check_order(lab: &Lab, seed: u64, rng: &mut Rng) {
    check_same(&lab.tally, &rebuild(lab, |_| true, rng), seed);
}

fn check_same(one: &Tally, other: &Tally, seed: u64) {
    assert_eq!(
        verdicts(one),
        verdicts(other),
        "seed {seed}: verdicts by order"
    );
    assert_eq!(
        decisions(one),
        decisions(other),
        "seed {seed}: decisions by order"
    );
    assert_eq!(
        one.evidence(),
        other.evidence(),
        "seed {seed}: evidence by order"
    );
    assert_eq!(
        one.charter_chain(),
        other.charter_chain(),
        "seed {seed}: charters by order"
    );
    assert_eq!(
        one.upgrade_needed(),
        other.upgrade_needed(),
        "seed {seed}: upgrade by order"
    );
    for p in one.proposals() {
        assert_eq!(
            comments(one, p.id),
            comments(other, p.id),
            "seed {seed}: comments by order"
        );
        assert_eq!(
            one.report(p.id),
            other.report(p.id),
            "seed {seed}: reports by order"
        );
        assert_eq!(
            one.chain(&p.slot.subject),
            other.chain(&p.slot.subject),
            "seed {seed}: chains by order"
        );
        assert_eq!(
            one.opinions(p.id),
            other.opinions(p.id),
            "seed {seed}: opinions by order"
        );
        assert_eq!(
            objections::reported(one, p.id),
            objections::reported(other, p.id),
            "seed {seed}: objections by order"
        );
    }
    let unsettled = |tally: &Tally| Vec::from_iter(tally.unsettled().map(|it| it.id));
    assert_eq!(
        unsettled(one),
        unsettled(other),
        "seed {seed}: unsettled proposals by order"
    );
    assert_eq!(
        told_of_forge(one),
        told_of_forge(other),
        "seed {seed}: forge by order"
    );
    let slots = |tally: &Tally| tally.broken_slots().cloned().collect::<Vec<_>>();
    assert_eq!(
        slots(one),
        slots(other),
        "seed {seed}: broken slots by order"
    );
    let subjects: BTreeSet<_> = other.proposals().map(|p| p.slot.subject.clone()).collect();
    assert!(
        one.subjects().eq(&subjects),
        "seed {seed}: subjects by order"
    );
    check_same_dag(one.dag(), other.dag(), seed);
}

fn comments(tally: &Tally, proposal: EntryId) -> BTreeSet<(EntryId, &str)> {
    let all = tally.comments(proposal).into_iter();
    all.map(|(entry, comment)| (entry.id, comment.text.as_str()))
        .collect()
}

fn check_same_dag(one: &Dag, other: &Dag, seed: u64) {
    let ids = |dag: &Dag, indices: Vec<EntryIndex>| {
        indices
            .into_iter()
            .map(|i| dag.entry(i).id)
            .collect::<Vec<_>>()
    };
    assert_eq!(
        ids(one, one.history()),
        ids(other, other.history()),
        "seed {seed}: history by order"
    );
    let ends = |dag: &Dag, indices: Vec<EntryIndex>| {
        ids(dag, indices).into_iter().collect::<BTreeSet<_>>()
    };
    let childless = |dag: &Dag| ends(dag, dag.childless().collect());
    assert_eq!(
        childless(one),
        childless(other),
        "seed {seed}: childless entries by order"
    );
    for member in one.authors() {
        assert_eq!(
            ends(one, one.tips(member)),
            ends(other, other.tips(member)),
            "seed {seed}: tips by order"
        );
    }
    for (below, entry) in one.entries() {
        let there = other.find(entry.id).unwrap();
        assert_eq!(one.entry(below).statements, other.entry(there).statements);
        for (above, entry) in one.entries() {
            let reaches = other.reaches(there, other.find(entry.id).unwrap());
            assert_eq!(
                one.reaches(below, above),
                reaches,
                "seed {seed}: ancestors by order"
            );
        }
    }
}

/// Returns some random entries with all their ancestors.
fn part(lab: &Lab, oracle: &Oracle, rng: &mut Rng) -> BTreeSet<EntryId> {
    let mut part = BTreeSet::new();
    for _ in 0..1 + rng.below(3) {
        let tip = rng.pick(&lab.made).id;
        part.extend(oracle.ancestors[&tip].iter().copied());
        part.insert(tip);
    }
    part
}

/// Builds a tally from a part of the ledger, writes it to bytes, reads it and adds the rest. The
/// result is the same as without writing.
fn check_bytes(lab: &Lab, oracle: &Oracle, seed: u64, rng: &mut Rng) {
    let part = part(lab, oracle, rng);
    let before = rebuild(lab, |id| part.contains(id), rng);
    let bytes = before.to_bytes();
    let read = Tally::from_bytes(bytes.clone()).unwrap();
    assert_eq!(read.to_bytes(), bytes, "seed {seed}: bytes");
    check_same(&before, &read, seed);
    check_same(&lab.tally, &extend(read, lab, |_| true, rng), seed);
}

/// A part of the ledger gives the same verdicts as the whole. Its decisions and its evidence are
/// also in the whole.
fn check_part(lab: &Lab, oracle: &Oracle, seed: u64, rng: &mut Rng) {
    let part = part(lab, oracle, rng);
    let (less, whole) = (rebuild(lab, |id| part.contains(id), rng), &lab.tally);
    let all = verdicts(whole);
    assert!(
        verdicts(&less).iter().all(|(place, v)| all[place] == *v),
        "seed {seed}: verdicts of a part"
    );
    assert!(
        decisions(&less).keys().all(|p| whole.is_decided(*p)),
        "seed {seed}: decisions of a part"
    );
    let (less, whole) = (
        convictions(&less.evidence()),
        convictions(&whole.evidence()),
    );
    assert!(less.is_subset(&whole), "seed {seed}: evidence of a part");
}

#[test]
fn the_tally_agrees_with_the_oracle_in_any_order_and_in_part() {
    // The default cases, from this seed on, contain every reason code of versions 1 and 2.
    let first = cases("ORACLE_SEED", 2000);
    let mut seen: BTreeMap<String, usize> = BTreeMap::new();
    let seeds = first..first + cases("ORACLE_CASES", if has_time() { 120 } else { 40 });
    let of_version_1 = seeds.clone().map(|seed| (seed, ledger(seed)));
    let of_version_2 = seeds
        .step_by(5)
        .map(|seed| (seed, ledger_of_version_2(seed)));
    for (seed, lab) in of_version_1.chain(of_version_2) {
        let oracle = Oracle::of(&lab.tally, Mutant::None);

        if let Some(difference) = disagreement(&lab.tally, &oracle) {
            panic!("seed {seed}: {difference}");
        }
        let mut rng = Rng::new(!seed);

        // These checks take most of the time.
        if has_time() || seed % 4 == 0 {
            check_order(&lab, seed, &mut rng);
            check_part(&lab, &oracle, seed, &mut rng);
            check_bytes(&lab, &oracle, seed, &mut rng);
        }

        count(&lab, &mut seen);
    }
    println!("{seen:#?}");
    let reasons = DiscountReason::ALL.iter().map(|r| r.code());
    let reasons = reasons.filter(|code| !CODES_OF_VERSION_3.contains(code));
    let missed: Vec<_> = reasons.filter(|code| !seen.contains_key(*code)).collect();
    assert!(
        missed.is_empty() || !has_time(),
        "the ledgers are too tame: nothing gave {missed:?}; seen {seen:#?}"
    );
}

const CODES_OF_VERSION_3: [&str; 2] = ["NO_APPROVAL", "NOT_AN_OVERRIDER"];

#[test]
fn the_tally_agrees_with_the_oracle_in_version_3() {
    let first = cases("ORACLE_SEED", 0);
    let mut seen: BTreeMap<String, usize> = BTreeMap::new();
    for seed in first..first + cases("ORACLE_CASES", if has_time() { 40 } else { 10 }) {
        let lab = ledger_of_version_3(seed);
        let oracle = Oracle::of(&lab.tally, Mutant::None);
        if let Some(difference) = disagreement(&lab.tally, &oracle) {
            panic!("seed {seed}: {difference}");
        }
        if seed % 5 == 0 {
            let mut rng = Rng::new(!seed);
            check_order(&lab, seed, &mut rng);
            check_part(&lab, &oracle, seed, &mut rng);
            check_bytes(&lab, &oracle, seed, &mut rng);
        }
        count(&lab, &mut seen);
        for case in objections::cases(&lab.tally, &oracle) {
            *seen.entry(case.to_owned()).or_default() += 1;
        }
    }
    println!("{seen:#?}");
    let mut missed = [&CODES_OF_VERSION_3[..], &objections::CASES].concat();
    missed.retain(|case| !seen.contains_key(*case));
    assert!(
        missed.is_empty() || !has_time(),
        "the ledgers are too tame: nothing gave {missed:?}"
    );
}

#[test]
fn the_tally_agrees_with_the_oracle_in_version_4() {
    let first = cases("ORACLE_SEED", 0);
    let mut seen = BTreeSet::new();
    for seed in first..first + cases("ORACLE_CASES", if has_time() { 24 } else { 8 }) {
        let lab = ledger_of_version_4(seed);
        let oracle = Oracle::of(&lab.tally, Mutant::None);
        if let Some(difference) = disagreement(&lab.tally, &oracle) {
            panic!("seed {seed}: {difference}");
        }
        if seed % 4 == 0 {
            let mut rng = Rng::new(!seed);
            check_order(&lab, seed, &mut rng);
            check_part(&lab, &oracle, seed, &mut rng);
            check_bytes(&lab, &oracle, seed, &mut rng);
        }
        seen.extend(forge::cases(&lab.tally, &oracle));
    }
    let mut missed = forge::CASES.to_vec();
    missed.retain(|case| !seen.contains(*case));
    assert!(
        missed.is_empty() || !has_time(),
        "the ledgers are too tame: nothing gave {missed:?}"
    );
}

#[test]
fn the_comparison_notices_a_rule_of_version_4_that_the_oracle_lacks() {
    for mutant in [Mutant::NoAccounts, Mutant::NoLapse, Mutant::NoRequests] {
        let is_noticed = (0..40)
            .map(ledger_of_version_4)
            .any(|lab| disagreement(&lab.tally, &Oracle::of(&lab.tally, mutant)).is_some());
        assert!(is_noticed, "nothing noticed {mutant:?}");
    }
}

/// Only the renewal touches the requirement that e holds. So e may object to that version alone.
#[test]
fn the_objections_to_a_renewal_follow_its_own_requirements() {
    let mut first = in_version_3(&charter_with_steps(&["a", "b", "c", "d", "e"]));
    for (pointer, value) in [
        ("/members/4/vote", json!(false)),
        ("/policy/objections", json!(true)),
        ("/rules/quorum", json!(3)),
    ] {
        first = edited(&first, pointer, value);
    }
    let mut lab = Lab::found("a", first);
    let [p, q] = [1, 2].map(|n| lab.say("a", vec![propose(lab.ledger, n)]));
    lab.support(&["a", "b", "c"], p);
    for member in ["a", "b", "c"] {
        lab.say(member, vec![lab.precommit(member, lab.ledger, p, 0)]);
    }
    let renewal = RefProposal {
        base: p,
        from: lab.tally.ref_change(p).unwrap().to,
        renews: Some(q),
        touches: vec![name("design")],
        ..lab.tally.ref_change(q).unwrap().clone()
    };
    let r = lab.say("a", vec![Statement::Propose(renewal)]);
    lab.say("e", vec![review(r, Verdict::Reject)]);
    assert_eq!([q, r].map(|id| lab.tally.objections(id).len()), [0, 1]);
}

/// Counts what happened in the ledger, to show that the cases are not trivial.
fn count(lab: &Lab, seen: &mut BTreeMap<String, usize>) {
    let mut note = |what: String| *seen.entry(what).or_default() += 1;
    for d in lab.tally.discounted() {
        note(d.discount.reason().code().to_owned());
    }
    for e in lab.tally.evidence() {
        note(format!("{:?}", e.rule));
    }
    for d in decisions(&lab.tally).values() {
        note(format!("decided in round {}", d.round));
    }
    note(format!(
        "charters decided: {}",
        lab.tally.charter_chain().decided.len()
    ));
}

/// A tally reads most of its bytes later, when it needs them. Then it is too late to notice damage.
#[test]
fn a_tally_with_changed_bytes_is_refused() {
    let mut rng = Rng::new(1);
    for seed in 0..cases("ORACLE_BYTES", 6) {
        let written = ledger(seed).tally.to_bytes();
        for _ in 0..400 {
            let mut bytes = written.clone();
            for _ in 0..1 + rng.below(3) {
                let at = rng.below(bytes.len());
                bytes[at] = if rng.chance(50) {
                    bytes[at] ^ (1 << rng.below(8))
                } else {
                    rng.below(256) as u8
                };
            }
            bytes.truncate(if rng.chance(10) {
                rng.below(bytes.len())
            } else {
                bytes.len()
            });
            assert_eq!(
                Tally::from_bytes(bytes.clone()).is_some(),
                bytes == written,
                "seed {seed}"
            );
        }
        assert!(Tally::from_bytes([written.as_slice(), b"x"].concat()).is_none());
    }
    assert!(Tally::from_bytes(vec![]).is_none() && Tally::from_bytes(vec![0xff; 40]).is_none());
}

#[test]
#[ignore = "takes long"]
fn the_comparison_notices_a_rule_that_the_oracle_lacks() {
    for (mutant, within) in [
        (Mutant::LowerQuorum, 10),
        (Mutant::NoLock, 400),
        (Mutant::NoFreeze, 100),
        (Mutant::NoHandOver, 200),
        (Mutant::NoCarryOver, 300),
        (Mutant::NoEarlierApprovals, 300),
        (Mutant::NoTakingBack, 100),
    ] {
        let differs = |seed: &u64| {
            let lab = ledger(*seed);
            disagreement(&lab.tally, &Oracle::of(&lab.tally, mutant)).is_some()
        };
        let found = (0..within).find(differs);
        assert!(
            found.is_some(),
            "nothing noticed {mutant:?} in {within} cases"
        );
    }
}

#[cfg(debug_assertions)]
#[test]
#[ignore = "takes long"]
fn the_oracle_notices_each_rule_of_version_2_that_the_tally_lacks() {
    use git_quorum_core::mutation::Mutation;
    for mutation in [
        Mutation::CitedAnswer,
        Mutation::ChecksOnBatches,
        Mutation::EarlierAuthors,
    ] {
        let active = mutation.activate();
        let found = (0..100).find(|seed| differs(&ledger_of_version_2(*seed)));
        drop(active);
        println!("without {mutation:?}: seed {found:?}");
        let seed = found.unwrap_or_else(|| panic!("nothing noticed {mutation:?}"));
        assert!(!differs(&ledger_of_version_2(seed)), "seed {seed}");
    }
}

/// The search for each rule starts at a seed that is known to notice it, which saves time.
#[cfg(debug_assertions)]
#[test]
#[ignore = "takes long"]
fn the_oracle_notices_each_rule_of_version_3_that_the_tally_lacks() {
    use git_quorum_core::mutation::Mutation;
    for (mutation, first) in [
        (Mutation::AuthorOfVersions, 4),
        (Mutation::AuthorsWithdrawal, 10),
        (Mutation::OverrideUnderBoth, 3),
        (Mutation::StandingOverride, 14),
        (Mutation::FinalObjection, 45),
        (Mutation::PassingObjections, 2),
        (Mutation::Overruling, 10),
        (Mutation::OverrulingByMany, 4),
        (Mutation::OverrulingByOthers, 11),
        (Mutation::OverrulingKnows, 4),
        (Mutation::OverruledForGood, 27),
        (Mutation::OverridersObjection, 12),
    ] {
        let active = mutation.activate();
        let found = (first..first + 200).find(|seed| differs(&ledger_of_version_3(*seed)));
        drop(active);
        println!("without {mutation:?}: seed {found:?}");
        let seed = found.unwrap_or_else(|| panic!("nothing noticed {mutation:?}"));
        assert!(!differs(&ledger_of_version_3(seed)), "seed {seed}");
    }
}

#[cfg(debug_assertions)]
fn differs(lab: &Lab) -> bool {
    disagreement(&lab.tally, &Oracle::of(&lab.tally, Mutant::None)).is_some()
}
