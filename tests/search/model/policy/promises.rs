//! What must hold in every game. The promises read the log of what members said, and never ask the
//! core who objects or what is backed.
//!
//! They are weaker than the rules on purpose. Between "must not be decided" and "must be decided"
//! lie cases about which they say nothing.

use git_quorum_core::consensus::Tally;
use git_quorum_core::ledger::Verdict;

use super::game::{Act, Game, Said};

pub const OBJECTION: &str = "an objection stops a change";
pub const SAME_CHANGE: &str = "an objection stops the same change";
pub const REPLACEMENT: &str = "an objection stops a replacement";
pub const OVERRULING: &str = "only an honest, informed voter of another domain ends an objection";
pub const VETO: &str = "nobody overrules a holder of override";
pub const QUORUM: &str = "only a standing override by a holder replaces the quorum";
pub const REQUIREMENT: &str = "a holder other than the author meets a requirement";
pub const CHECK: &str = "a holder other than the author passes a check";
pub const ENDS: &str = "no liar keeps the honest voters busy for ever";
pub const NOT_STUCK: &str = "no slot is stuck beside a change that honest members back";

/// A broken promise, and the game that broke it.
#[derive(Debug)]
pub struct Broken {
    pub promise: &'static str,
    pub trace: String,
}

impl Said {
    fn verdict(&self) -> Option<Verdict> {
        match self.act {
            Act::Review(verdict) => Some(verdict),
            Act::Overrule(_) | Act::Override => Some(Verdict::Approve),
            Act::Pass | Act::Withdraw => None,
        }
    }

    fn rejects(&self) -> bool {
        self.verdict() == Some(Verdict::Reject)
    }

    fn is_in(&self, view: &Tally) -> bool {
        view.dag().find(self.entry).is_some()
    }
}

impl Game {
    pub fn broken(&self, promise: &'static str) -> Broken {
        let trace = format!("{:?}: {}", self.scene, self.trace.join("; "));
        Broken { promise, trace }
    }

    /// A slot has one decision at most. Some honest prevote for it broke no promise.
    pub fn check_decisions(&self) -> Result<(), Broken> {
        let decided = self.all.tally.decided_in(&self.slot);
        if decided.len() > 1 {
            return Err(self.broken("a slot has one decision"));
        }
        let proposal = self.proposals.iter().find(|it| decided.contains(&it.id));
        match proposal.map(|it| it.forbidden_by) {
            Some(None) => Err(self.broken("an honest voter prevotes each decision")),
            Some(Some(Some(promise))) => Err(self.broken(promise)),
            Some(Some(None)) | None => Ok(()),
        }
    }

    pub fn check_nothing_is_stuck(&self) -> Result<(), Broken> {
        if (0..self.proposals.len()).any(|proposal| self.must_land(proposal)) {
            return Err(self.broken(NOT_STUCK));
        }
        Ok(())
    }

    /// Returns the promise that a prevote by this voter breaks, if one does.
    pub fn promise_against(&self, proposal: usize, voter: usize) -> Option<&'static str> {
        let (team, view) = (self.scene.team, self.view(voter));
        let author = team.domain(self.proposals[proposal].author);
        let is_other = |member: usize| team.domain(member) != author;
        let has_approved = |member: &usize| {
            let mut reviews = self.reviews(*member, proposal);
            reviews.any(|it| it.verdict() == Some(Verdict::Approve))
        };
        let mut holders = (0..=team.outsider()).filter(|it| team.holds_design(*it));
        if !self.proposals[proposal].matches {
            Some("a renewal matches its objects")
        } else if self.touches("design") && !holders.any(|it| is_other(it) && has_approved(&it)) {
            Some(REQUIREMENT)
        } else if self.touches("tests") && !self.passes(proposal).any(|it| is_other(it.member)) {
            Some(CHECK)
        } else if self.is_overridden(proposal) {
            None
        } else if (0..team.voters).filter(has_approved).count() < team.threshold().q {
            Some(QUORUM)
        } else {
            (0..=team.outsider()).find_map(|member| self.objection(member, proposal, view))
        }
    }

    /// Returns the promise by which a member's objection certainly stops a proposal.
    fn objection(&self, member: usize, proposal: usize, view: &Tally) -> Option<&'static str> {
        let team = self.scene.team;
        let may_object = member < team.voters
            || member == self.overrider
            || (self.touches("design") && team.holds_design(member));
        let promise = self.last_rejection(member, proposal, view)?;
        let overrulings: Vec<_> = self.overrulings(member, proposal).collect();
        let is_convincing = |overruling: &&Said| {
            let mut before = self
                .said
                .iter()
                .take_while(|it| it.entry != overruling.entry);
            self.is_impartial(overruling.member, member, proposal)
                && before.any(|it| it.member == member && it.rejects())
        };
        if !may_object {
            None
        } else if overrulings.is_empty() {
            Some(promise)
        } else if member == self.overrider {
            Some(VETO)
        } else if overrulings.iter().any(is_convincing) {
            None
        } else {
            Some(OVERRULING)
        }
    }

    /// Whether the last thing that a member said about a change is a rejection. If it has said
    /// nothing, its word on the replaced change holds.
    fn last_rejection(&self, member: usize, number: usize, view: &Tally) -> Option<&'static str> {
        let proposal = &self.proposals[number];
        let last = self.said.iter().rfind(|it| {
            it.member == member
                && it.verdict().is_some()
                && it.is_in(view)
                && self.proposals[it.proposal].change == proposal.change
        });
        match last {
            Some(last) if !last.rejects() => None,
            Some(last) if self.is_about(last, number) => Some(OBJECTION),
            Some(_) => Some(SAME_CHANGE),
            None => self
                .last_rejection(member, proposal.replaces?, view)
                .and(Some(REPLACEMENT)),
        }
    }

    /// Whether honest members alone give a proposal everything that it needs.
    fn must_land(&self, proposal: usize) -> bool {
        let (team, proposed) = (self.scene.team, &self.proposals[proposal]);
        let is_withdrawn = self.said.iter().any(|it| {
            it.act == Act::Withdraw && it.member == proposed.author && self.is_about(it, proposal)
        });
        let is_in_slot = self.all.tally.proposal(proposed.id).unwrap().slot == self.slot;
        let is_checked = is_in_slot
            && self
                .passes(proposal)
                .any(|it| it.member == team.designer() && it.overrider == self.overrider);
        let has_quorum = team.honest().all(|member| self.approves(member, proposal))
            && (0..=team.outsider()).all(|member| self.gives_way(member, proposal));
        proposed.matches
            && !is_withdrawn
            && (!self.touches("design") || self.approves(team.designer(), proposal))
            && (!self.touches("tests") || is_checked)
            && (has_quorum || self.is_overridden(proposal))
    }

    /// Whether a member certainly does not object in the end: it never rejected, has changed its mind
    /// in public, or honest voters can overrule it.
    fn gives_way(&self, member: usize, proposal: usize) -> bool {
        let (team, common) = (self.scene.team, self.common_view());
        let own: Vec<_> = self.said.iter().filter(|it| it.member == member).collect();
        let is_rejection = |it: &Said| it.rejects() && self.descends(proposal, it.proposal);
        let rejections = own.iter().filter(|it| is_rejection(it)).count();
        let mut since = own.iter().rev().take_while(|it| !is_rejection(it));
        let is_answered = since.any(|it| {
            it.verdict().is_some()
                && self.is_about(it, proposal)
                && !it.way.forks()
                && it.is_in(common)
        });
        let overrulers = team.honest();
        let overrulers = overrulers.filter(|it| self.is_impartial(*it, member, proposal));
        // A liar can take its overruling back before the confidant alone. See `docs/internals/model-check.md`.
        let leans_on_liar = self
            .overrulings(member, proposal)
            .any(|it| team.liars().contains(&it.member))
            && !self.said.iter().all(|it| it.is_in(common));
        let is_overruled = self.scene.overrules
            && member != self.overrider
            && overrulers.count() > team.threshold().f
            && !leans_on_liar;
        rejections == 0 || (rejections < 5 && is_answered) || is_overruled
    }

    /// Whether a proposal has the change of another one, or replaces a proposal that has.
    fn descends(&self, proposal: usize, other: usize) -> bool {
        let proposed = &self.proposals[proposal];
        proposed.change == self.proposals[other].change
            || proposed.replaces.is_some_and(|it| self.descends(it, other))
    }

    fn is_impartial(&self, voter: usize, objector: usize, proposal: usize) -> bool {
        let team = self.scene.team;
        team.honest().contains(&voter)
            && voter != objector
            && team.domain(voter) != team.domain(self.proposals[proposal].author)
    }

    /// Whether today's holder of `override` has overridden as a holder, and has only approved since.
    fn is_overridden(&self, proposal: usize) -> bool {
        let reviews = self.reviews(self.overrider, proposal).rev();
        let mut approvals = reviews.take_while(|it| it.verdict() == Some(Verdict::Approve));
        self.approves(self.overrider, proposal)
            && approvals.any(|it| it.act == Act::Override && it.overrider == self.overrider)
    }

    /// Whether a member's last review is an approval, and it has not taken two approvals back.
    pub fn approves(&self, member: usize, proposal: usize) -> bool {
        let reviews = self.reviews(member, proposal);
        let words: Vec<_> = reviews
            .map(|it| it.verdict() == Some(Verdict::Approve))
            .collect();
        let taken_back = words.windows(2).filter(|two| **two == [true, false]);
        words.last() == Some(&true) && taken_back.count() < 2
    }

    fn reviews(&self, member: usize, proposal: usize) -> impl DoubleEndedIterator<Item = &Said> {
        self.said.iter().filter(move |it| {
            it.member == member && it.verdict().is_some() && self.is_about(it, proposal)
        })
    }

    fn overrulings(&self, objector: usize, proposal: usize) -> impl Iterator<Item = &Said> {
        let said = self.said.iter();
        said.filter(move |it| it.act == Act::Overrule(objector) && self.is_about(it, proposal))
    }

    fn passes(&self, version: usize) -> impl Iterator<Item = &Said> {
        let said = self.said.iter();
        said.filter(move |it| it.act == Act::Pass && it.proposal == version)
    }

    fn is_about(&self, said: &Said, proposal: usize) -> bool {
        self.proposals[said.proposal].first == self.proposals[proposal].first
    }

    fn touches(&self, step: &str) -> bool {
        self.scene.touches.contains(&step)
    }
}
