//! The oracle's reading of format version 4 (`ledger-spec/pull-requests.md`, sections 2 to 5, and
//! the duties that need no Git objects).

use std::collections::BTreeSet;

use git_quorum_core::charter::{MemberName, RefName, Threshold};
use git_quorum_core::consensus::{Signed, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{self, ForgeStatement, PullRequest, RefProposal, Statement, Verdict};

use super::{Code, Mutant, Oracle, Place};

pub(super) fn require(holds: bool, code: Code) -> Result<(), Code> {
    if holds { Ok(()) } else { Err(code) }
}

// ---------------------------------------------------------------- verdicts

impl Oracle {
    /// Returns the `start` of a forge branch, or `None` for a ref in direct mode.
    pub(super) fn start(&self, charter: EntryId, name: &RefName) -> Option<Oid> {
        let mut branches = self.charter(charter).forge().branches.iter();
        branches.find(|it| it.name == *name).map(|it| it.start)
    }

    pub(super) fn is_for_forge(&self, proposal: EntryId) -> bool {
        let charter = self.said[&proposal].charter;
        self.change(proposal)
            .is_some_and(|change| self.start(charter, &change.name).is_some())
    }

    /// Returns the ref and the root of a proposal for a ref.
    fn period(&self, proposal: EntryId) -> (&RefName, Option<EntryId>) {
        let name = &self.change(proposal).unwrap().name;
        (name, self.root(self.said[&proposal].charter, name))
    }

    /// Returns the request that the entry of a forge proposal names.
    pub(super) fn named_request(&self, proposal: EntryId) -> Option<&PullRequest> {
        if !self.is_for_forge(proposal) {
            return None;
        }
        self.said[&proposal]
            .statements
            .iter()
            .find_map(|it| match it {
                Statement::Forge(ForgeStatement::Request(it)) if it.proposal.is_none() => Some(it),
                _ => None,
            })
    }

    /// Returns the member that has the account of a proposal's request.
    pub(super) fn account_holder(&self, proposal: EntryId) -> Option<&MemberName> {
        if self.mutant == Mutant::NoAccounts {
            return None;
        }
        let account = &self.named_request(proposal)?.account;
        let listed = &self.charter(self.said[&proposal].charter).forge().accounts;
        Some(&listed.iter().find(|it| it.account == *account)?.member)
    }

    /// Section 4: the conditions that replace those about the chain.
    pub(super) fn judge_forge_base(p: &RefProposal, root: EntryId) -> Result<(), Code> {
        let is_move = p.from.is_some() && p.to.is_some() && !p.rewrite;
        require(p.base == root && is_move, "WRONG_BASE")
    }

    /// Section 5. The charter of the statement is decided.
    pub(super) fn judge_forge_statement(
        &self,
        at: Place,
        statement: &ForgeStatement,
        known: &BTreeSet<Place>,
    ) -> Result<(), Code> {
        let member = &self.said[&at.0].member;
        let charter = self.said[&at.0].charter;
        if let Some(p) = self.proposal_of(at) {
            require(self.is_valid(p, known), "UNKNOWN_PROPOSAL")?;
            require(self.is_for_forge(p), "NOT_PROTECTED")?;
        }
        let voter = require(self.charter(charter).votes(member), "NOT_A_VOTER");
        let owner = require(self.holds_override(member, charter), "NOT_AN_OVERRIDER");
        match statement {
            ForgeStatement::Tip(tip) => {
                let Some(p) = tip.proposal else {
                    require(self.start(charter, &tip.name).is_some(), "NOT_PROTECTED")?;
                    return voter;
                };
                let period = (&tip.name, self.root(charter, &tip.name));
                require(period == self.period(p), "NOT_PROTECTED")?;
                voter?;
                require(self.is_accepted(charter, p, known), "NOT_APPROVED")
            }
            ForgeStatement::Revoke(revoke) if !revoke.veto => voter,
            ForgeStatement::Revoke(_) | ForgeStatement::Acknowledge(_) => owner,
            _ => Ok(()),
        }
    }

    /// Returns the proposal of one of the five statements.
    fn proposal_of(&self, at: Place) -> Option<EntryId> {
        match self.forge_statement(at)? {
            ForgeStatement::Request(request) => Some(request.proposal.unwrap_or(at.0)),
            ForgeStatement::Tip(tip) => tip.proposal,
            ForgeStatement::Revoke(revoke) => Some(revoke.proposal),
            ForgeStatement::Receipt(receipt) => Some(receipt.proposal),
            _ => None,
        }
    }

    fn forge_statement(&self, at: Place) -> Option<&ForgeStatement> {
        match self.statement(at) {
            Statement::Forge(statement) => Some(statement),
            _ => None,
        }
    }
}

// ---------------------------------------------------------------- what tools read

impl Oracle {
    /// Returns the statements that count, and were signed in a period and about its proposals.
    fn in_period(
        &self,
        period: (&RefName, Option<EntryId>),
        is_wanted: impl Fn(Place, &ForgeStatement) -> bool,
    ) -> BTreeSet<Place> {
        let mut found = BTreeSet::new();
        for (at, verdict) in &self.verdicts {
            let (Ok(()), Some(statement)) = (verdict, self.forge_statement(*at)) else {
                continue;
            };
            let is_about = match (self.proposal_of(*at), statement) {
                (Some(p), _) => self.period(p) == period,
                (None, ForgeStatement::Tip(tip)) => tip.name == *period.0,
                (None, ForgeStatement::Acknowledge(it)) => it.name == *period.0,
                _ => panic!("{statement:?} names neither a proposal nor a ref"),
            };
            let root = self.root(self.said[&at.0].charter, period.0);
            if is_about && root == period.1 && is_wanted(*at, statement) {
                found.insert(*at);
            }
        }
        found
    }

    fn about(&self, p: EntryId, is_wanted: fn(&ForgeStatement) -> bool) -> BTreeSet<Place> {
        self.in_period(self.period(p), |at, statement| {
            self.proposal_of(at) == Some(p) && is_wanted(statement)
        })
    }

    /// Returns whether enough members have signed these statements under one charter.
    fn come_from(&self, places: &BTreeSet<Place>, needed: fn(Threshold) -> usize) -> bool {
        let entries = || places.iter().map(|at| &self.said[&at.0]);
        entries().any(|one| {
            let alike = entries().filter(|other| other.charter == one.charter);
            let members: BTreeSet<_> = alike.map(|other| &other.member).collect();
            members.len() >= needed(Threshold::of(self.charter(one.charter).voters().count()))
        })
    }

    /// Returns the first charter after a statement's own under which its member is no owner.
    fn removal(&self, at: Place, in_force: EntryId) -> Option<EntryId> {
        let said = &self.said[&at.0];
        let lineage = self.lineage(in_force).into_iter().rev();
        let mut later = lineage.skip_while(|it| *it != said.charter).skip(1);
        later.find(|it| !self.holds_override(&said.member, *it))
    }

    /// Section 5, "Former owners".
    fn has_authority(&self, at: Place, in_force: EntryId) -> bool {
        let said = &self.said[&at.0];
        let is_kept = |removal| self.knows((removal, 0), at) || self.mutant == Mutant::NoLapse;
        self.holds_override(&said.member, said.charter)
            && self.lineage(in_force).contains(&said.charter)
            && self.removal(at, in_force).is_none_or(is_kept)
    }

    fn forge_proposals(&self) -> impl Iterator<Item = EntryId> {
        let valid = self.verdicts.iter().filter(|(_, verdict)| verdict.is_ok());
        valid
            .filter(|(at, _)| at.1 == 0 && self.is_for_forge(at.0))
            .map(|(at, _)| at.0)
    }

    fn request_numbers(&self, p: EntryId) -> BTreeSet<u64> {
        if let Some(named) = self.named_request(p) {
            return BTreeSet::from([named.number]);
        }
        let mut numbers = BTreeSet::new();
        for at in self.about(p, |_| true) {
            if let Some(ForgeStatement::Request(request)) = self.forge_statement(at) {
                numbers.insert(request.number);
            }
        }
        numbers
    }

    /// Returns the other proposals of a proposal's request.
    pub(super) fn same_request(&self, p: EntryId) -> BTreeSet<EntryId> {
        if !self.is_for_forge(p) || self.mutant == Mutant::NoRequests {
            return BTreeSet::new();
        }
        let numbers = self.request_numbers(p);
        self.forge_proposals()
            .filter(|other| *other != p && self.period(*other) == self.period(p))
            .filter(|other| !self.request_numbers(*other).is_disjoint(&numbers))
            .collect()
    }

    /// Section 10, "Tips and the commit status": what an owner must answer before P is ready.
    fn owners_objections(&self, p: EntryId, in_force: EntryId) -> BTreeSet<Place> {
        let mut concerned = &self.same_request(p) | &self.same_change(p);
        concerned.retain(|other| self.is_for_forge(*other));
        let mut found = self.in_period(self.period(p), |_, statement| {
            matches!(statement, ForgeStatement::Revoke(it) if it.veto && concerned.contains(&it.proposal))
        });
        for (at, verdict) in &self.verdicts {
            if let (Ok(()), Statement::Review(review)) = (verdict, self.statement(*at))
                && review.verdict == Verdict::Reject
                && concerned.contains(&review.proposal)
            {
                found.insert(*at);
            }
        }
        found.retain(|at| self.has_authority(*at, in_force));
        found
    }

    fn is_unfinished(&self, p: EntryId, in_force: EntryId) -> bool {
        let (name, root) = self.period(p);
        let votes = self.valid_votes(&self.verdicts.keys().copied().collect());
        let is_decided = self.is_decided(p, &votes);
        let is_prevoted = self.quorums(&votes, false).iter().any(|it| it.2 == p);
        let mut said = self.said[&p].statements.iter();
        let is_follow_up =
            said.any(|it| matches!(it, Statement::Forge(ForgeStatement::Receipt(_))));
        let is_over = !self.withdrawals_by_author(p).is_empty() || (is_follow_up && is_decided);
        let tips = self.about(p, |it| matches!(it, ForgeStatement::Tip(_)));
        let revocations = self.about(p, |it| matches!(it, ForgeStatement::Revoke(it) if !it.veto));
        let is_finished = self.come_from(&revocations, |least| least.q)
            || (is_over && !self.come_from(&tips, |least| least.f + 1));
        self.root(in_force, name) == root && (!is_finished || (is_prevoted && !is_decided))
    }

    /// Section 8. `all` are the acknowledgements with an owner's authority.
    fn has_rule_ended(&self, rule: Place, all: &BTreeSet<Place>, in_force: EntryId) -> bool {
        let form = |at| match self.forge_statement(at) {
            Some(ForgeStatement::Acknowledge(it)) => (it.from, &it.paths, it.to.is_some()),
            other => panic!("{other:?} is no acknowledgement"),
        };
        let (from, paths, _) = form(rule);
        self.removal(rule, in_force).is_some()
            || all
                .iter()
                .any(|at| form(*at) == (from, paths, true) && self.knows(*at, rule))
    }
}

// ---------------------------------------------------------------- comparing

fn place(tally: &Tally, at: ledger::Place) -> Place {
    (tally.dag().entry(at.entry).id, at.statement)
}

fn places<T>(tally: &Tally, signed: &[Signed<'_, T>]) -> BTreeSet<Place> {
    signed.iter().map(|it| place(tally, it.place)).collect()
}

/// Asserts that the tally and the oracle agree on what tools read.
pub(super) fn compare(tally: &Tally, oracle: &Oracle) -> Result<(), String> {
    let in_force = tally.charter_in_force();
    let unfinished: Vec<_> = tally.unfinished().map(|it| it.id).collect();
    let mut expected: Vec<_> = oracle.forge_proposals().collect();
    expected.retain(|p| oracle.is_unfinished(*p, in_force));
    same("unfinished", unfinished, expected)?;
    for p in oracle.forge_proposals() {
        let tips = oracle.about(p, |it| matches!(it, ForgeStatement::Tip(_)));
        same("tips", places(tally, &tally.tips_for(p)), tips)?;
        let receipts = oracle.about(p, |it| matches!(it, ForgeStatement::Receipt(_)));
        same("receipts", places(tally, &tally.receipts_for(p)), receipts)?;
        let objections = tally.owners_objections(p).into_iter();
        let objections = objections.map(|at| place(tally, at)).collect();
        same(
            "owners' objections",
            objections,
            oracle.owners_objections(p, in_force),
        )?;
    }
    for period in tally.periods() {
        let key = (&period.name, oracle.root(in_force, &period.name));
        for commit in tally.commits_of_tips(&period) {
            let tips = oracle.in_period(
                key,
                |_, it| matches!(it, ForgeStatement::Tip(it) if it.commit == commit),
            );
            same(
                "seen",
                tally.is_seen(&period, commit),
                oracle.come_from(&tips, |least| least.q),
            )?;
        }
        let found = tally.acknowledgements(&period);
        let expected = oracle.in_period(key, |at, it| {
            matches!(it, ForgeStatement::Acknowledge(_)) && oracle.has_authority(at, in_force)
        });
        same("acknowledgements", &places(tally, &found), &expected)?;
        for rule in found.into_iter().filter(|it| it.statement.to.is_none()) {
            let has_ended = oracle.has_rule_ended(place(tally, rule.place), &expected, in_force);
            same(
                "end of a rule",
                tally.has_rule_ended(&period, rule),
                has_ended,
            )?;
        }
    }
    Ok(())
}

fn same<T: PartialEq + std::fmt::Debug>(what: &str, found: T, expected: T) -> Result<(), String> {
    if found == expected {
        return Ok(());
    }
    Err(format!("{what}: {found:?}, oracle {expected:?}"))
}

/// What the random ledgers must show.
pub const CASES: [&str; 24] = [
    "propose: counts",
    "propose: WRONG_BASE",
    "propose: NOT_A_RENEWAL",
    "propose: NOT_A_BATCH",
    "request: counts",
    "request: NOT_PROTECTED",
    "request: UNKNOWN_PROPOSAL",
    "tip: counts",
    "tip: NOT_PROTECTED",
    "tip: NOT_A_VOTER",
    "tip: NOT_APPROVED",
    "revoke: counts",
    "revoke: NOT_A_VOTER",
    "revoke: NOT_AN_OVERRIDER",
    "receipt: counts",
    "receipt: UNKNOWN_PROPOSAL",
    "acknowledge: counts",
    "acknowledge: NOT_AN_OVERRIDER",
    "prevote: NOT_PROTECTED",
    "a clearance",
    "a finished proposal",
    "a request from a listed account",
    "a former owner's statement with authority",
    "a former owner's statement without authority",
];

/// Returns the cases that occur in a ledger.
pub(super) fn cases(tally: &Tally, oracle: &Oracle) -> BTreeSet<String> {
    let in_force = tally.charter_in_force();
    let mut found = BTreeSet::new();
    for (at, verdict) in &oracle.verdicts {
        let said = serde_json::json!(oracle.statement(*at));
        let kind = said["kind"].as_str().unwrap();
        if kind != "propose" || oracle.is_for_forge(at.0) {
            found.insert(format!("{kind}: {}", verdict.err().unwrap_or("counts")));
        }
        if kind == "acknowledge" && verdict.is_ok() && oracle.removal(*at, in_force).is_some() {
            let with = if oracle.has_authority(*at, in_force) {
                "with"
            } else {
                "without"
            };
            found.insert(format!("a former owner's statement {with} authority"));
        }
    }
    for p in oracle.forge_proposals() {
        let is_present = tally.is_next(&tally.proposal(p).unwrap().slot);
        for (case, occurs) in [
            ("a clearance", tally.is_decided(p)),
            (
                "a finished proposal",
                is_present && !oracle.is_unfinished(p, in_force),
            ),
            (
                "a request from a listed account",
                oracle.account_holder(p).is_some(),
            ),
        ] {
            if occurs {
                found.insert(case.to_owned());
            }
        }
    }
    found
}
