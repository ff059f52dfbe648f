//! What a push is judged by, as plain data, and lookups in it.
//!
//! Reads no repository and decides nothing: [`super::judge()`] applies the rules.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, RefName};
use git_quorum_core::consensus::{Admission, Chain, Need, Slot, Subject, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{EntryIndex, LedgerRefs, RefProposal, Verdict};
use git_quorum_repository::quote::{Untrusted, shell_word};
use git_quorum_repository::repo::CheckedOut;
use git_quorum_repository::store::{LaneProblem, charter_in_force, is_ledger_of_start};
use git_quorum_repository::wording::{
    and_more, approval_count, counted, override_clause, with_commas,
};

use super::checked_proposals::{CheckFailure, CheckedProposals};
use super::commands::PushedRef;
use super::links::Links;
use super::refusal::{Refusal, RefusalCode};
use super::settings::MAX_PUSH_KEY;

/// Everything that a push is judged by.
pub struct Scene<'a> {
    /// The charter in force before the push. `None` before the genesis.
    pub charter_before: Option<&'a Charter>,
    /// Slots that had several decisions before the push.
    pub broken_before: &'a BTreeSet<Slot>,
    /// The ledger, including the entries of the push.
    pub tally: &'a Tally,
    /// Which members' entries are still admitted, by that ledger.
    pub admission: Admission<'a>,
    /// The names of the ledger's refs.
    pub refs: &'a LedgerRefs,
    /// The present values of all pushed refs, all refs of the ledger, and all refs that proposals
    /// are about. A ref that does not exist is missing.
    pub values: &'a BTreeMap<String, Oid>,
    /// The pushed refs.
    pub pushed: &'a [PushedRef],
    /// The symbolic refs that the push could meet.
    pub links: &'a Links,
    /// The branches that working trees of the server hold.
    pub held: &'a CheckedOut,
    /// The positions of refs that the push names more than once.
    pub named_twice: &'a BTreeSet<usize>,
    /// For each pushed lane the entry at its tip, or what is wrong with the lane.
    pub lane_tips: &'a BTreeMap<String, Result<EntryIndex, LaneProblem>>,
    /// Which proposals are known to match their objects, or to differ from them.
    pub checked: &'a CheckedProposals,
}

/// The decisions of one ref, oldest first, with the proposals that they decide.
pub(super) struct Decisions<'a> {
    /// The ids of the decided proposals.
    pub ids: Vec<EntryId>,
    /// The proposals, in the same order.
    pub proposals: Vec<&'a RefProposal>,
}

/// A ref's whole chain of decisions, with the proposals that they decide.
pub(super) struct RefChain<'a> {
    /// The chain, oldest decision first.
    pub chain: Chain,
    /// The proposals, in the same order.
    pub proposals: Vec<&'a RefProposal>,
}

impl Scene<'_> {
    /// Returns the present value of a ref. `None` if the ref does not exist.
    pub(super) fn value(&self, name: &str) -> Option<Oid> {
        self.values.get(name).copied()
    }

    /// Returns the value that the push gives a ref. `None` if the push deletes it or leaves it out.
    pub(super) fn pushed_value(&self, name: &str) -> Option<Oid> {
        let pushed = self.pushed.iter().find(|pushed| pushed.name == name);
        pushed.and_then(|pushed| pushed.new)
    }

    /// Returns the charter in force once the push's entries count.
    pub(super) fn charter_in_force(&self) -> Option<&Charter> {
        charter_in_force(self.tally)
    }

    /// Returns the command that proposes a move of a protected ref. `what` is the commit with its
    /// options, or `--delete`. Empty means the commit that is checked out.
    pub(super) fn propose_command(&self, name: &str, what: &str) -> String {
        let protected = self.charter_in_force().map(Charter::protected);
        // The command fails without a name where the charter protects several refs.
        let onto = match protected {
            Some([one]) if one.as_str() == name => String::new(),
            _ => format!("--onto {}", shell_word(name)),
        };
        // The author of a panel waits for its verdict, and her commit gives the title.
        let mut words = if is_ledger_of_start(self.tally) {
            vec!["git quorum propose --wait", what, &onto]
        } else {
            vec!["git quorum", "propose", what, &onto, "-m TITLE"]
        };
        words.retain(|word| !word.is_empty());
        words.join(" ")
    }

    /// Refuses with the first of these proposals that is known to differ from its objects.
    pub(super) fn require_match(&self, ids: &[EntryId]) -> Result<(), Refusal> {
        const AGAIN: &str = "propose again from a complete clone";
        let Some((proposal, failure)) = self.checked.mismatch(ids) else {
            return Ok(());
        };
        let why = match failure {
            CheckFailure::Differs(why) => why,
            CheckFailure::Unreadable(refusal) => return Err(refusal.clone()),
            CheckFailure::OverBudget => {
                let reason = format!(
                    "with proposal {}, the push needs more files merged than are judged at once",
                    proposal.short()
                );
                let help = format!(
                    "push less at once, or ask the server's operator to raise {MAX_PUSH_KEY}"
                );
                return Err(Refusal::new(RefusalCode::TooMuch, reason, help));
            }
        };
        let reason = format!(
            "proposal {} does not match its objects: {why}",
            proposal.short()
        );
        let refuse = |help| Refusal::new(RefusalCode::ProposalDiffers, reason, help);
        Err(match self.tally.ref_change(proposal) {
            Some(change) if change.is_renewal_or_batch() && !self.tally.is_decided(proposal) => {
                let help = "the rules determine the commits of renewals and batches, and these are \
                            others; withdraw the proposal, so that your lane can go on";
                refuse(help).then(format!("git quorum withdraw {}", proposal.short()))
            }
            Some(change) => {
                refuse(AGAIN).then(self.propose_command(change.name.as_str(), &proposed(change.to)))
            }
            None => refuse(AGAIN),
        })
    }

    /// Names the members that the evidence convicts in a slot, as a phrase for people.
    pub(super) fn culprits(&self, slot: &Slot) -> String {
        let evidence = self.tally.evidence().into_iter();
        let in_slot = evidence.filter(|evidence| evidence.slot == slot.id());
        let members: BTreeSet<String> = in_slot
            .map(|evidence| evidence.member.to_string())
            .collect();
        if members.is_empty() {
            return "more members broke the rules than the charter tolerates".to_owned();
        }
        format!(
            "members convicted by their own votes: {}",
            with_commas(members)
        )
    }

    /// Returns a ref's whole chain of decisions. `None` if the charter in force does not protect
    /// the ref.
    pub(super) fn chain(&self, name: &RefName) -> Option<RefChain<'_>> {
        let chain = self.tally.chain(&Subject::Ref(name.clone()))?;
        let mut proposals = Vec::new();
        for id in &chain.decided {
            proposals.push(self.tally.ref_change(*id)?);
        }
        Some(RefChain { chain, proposals })
    }

    /// Returns the decisions that come after the last one that leads to `value`.
    ///
    /// Reads the chain from its end and stops there, because nearly all of a long chain has landed.
    /// `None` if the charter in force does not protect the ref.
    pub(super) fn decisions_after(
        &self,
        name: &RefName,
        value: Option<Oid>,
    ) -> Option<Decisions<'_>> {
        let mut ids = Vec::new();
        let mut proposals = Vec::new();
        for decision in self.tally.decisions_back(&Subject::Ref(name.clone()))? {
            let proposal = self.tally.content(decision).as_ref_change()?;
            if proposal.to == value {
                break;
            }
            ids.push(decision.id);
            proposals.push(proposal);
        }
        ids.reverse();
        proposals.reverse();
        Some(Decisions { ids, proposals })
    }

    /// Whether a ref that has this value is at this decision or at a later one of its chain.
    pub(super) fn has_landed(&self, name: &RefName, value: Option<Oid>, id: EntryId) -> bool {
        let subject = Subject::Ref(name.clone());
        let decisions = self.tally.decisions_back(&subject).into_iter().flatten();
        let mut is_at_or_past = false;
        for decision in decisions {
            let proposal = self.tally.content(decision).as_ref_change();
            is_at_or_past |= proposal.is_some_and(|proposal| proposal.to == value);
            if decision.id == id {
                return is_at_or_past;
            }
        }
        false
    }

    /// Names a proposal with its title, for people.
    pub(super) fn titled(&self, id: EntryId) -> String {
        let proposal = self.tally.ref_change(id);
        let title = proposal.map(|p| p.title.as_str()).unwrap_or_default();
        let short: String = title.chars().take(MAX_TITLE).collect();
        if title.is_empty() {
            format!("proposal {}", id.short())
        } else if short.len() < title.len() {
            let start = format!("{short}...");
            format!("proposal {} {}", id.short(), Untrusted(&start).quoted())
        } else {
            format!("proposal {} {}", id.short(), Untrusted(title).quoted())
        }
    }

    /// Names the members whose last review rejects a proposal. `None` if there are none.
    pub(super) fn rejecters(&self, id: EntryId) -> Option<String> {
        let mut members = BTreeSet::new();
        for opinion in self.tally.opinions(id) {
            if opinion.verdict == Verdict::Reject {
                members.insert(opinion.member);
            }
        }
        if members.is_empty() {
            return None;
        }
        Some(list(&members))
    }

    /// Names the checks that a member has reported as failed. `None` if there are none.
    pub(super) fn failed_checks(&self, id: EntryId) -> Option<String> {
        let results = self.tally.report(id)?.checks;
        let failed: BTreeSet<_> = results
            .iter()
            .filter(|it| !it.passed)
            .map(|it| &it.check)
            .collect();
        if failed.is_empty() {
            return None;
        }
        Some(format!(
            "{}: {}",
            counted(failed.len(), "failed check"),
            list(&failed)
        ))
    }

    /// Says how many approvals a proposal has, and which it needs, for people.
    pub(super) fn approvals(&self, id: EntryId) -> String {
        let Some(report) = self.tally.report(id) else {
            return String::new();
        };
        let count = report.approvals.len();
        let mut has = format!("it has {}", approval_count(count, report.quorum));
        if !report.approvals.is_empty() {
            has = format!("{has} ({})", list(&report.approvals));
        }
        has += &override_clause(self.tally.overriders(report.charter, id).into_keys());
        if report.missing.is_empty() {
            return has;
        }
        let missing = list(&report.missing);
        match report.needs {
            Need::Prevotes | Need::Precommits => {
                format!("{has}\nit needs votes, which `git quorum sync` casts, from {missing}")
            }
            need => format!("{has}\nit needs {need}, possible from {missing}"),
        }
    }
}

/// Returns the slots with more than one decision.
pub(super) fn broken_slots(tally: &Tally) -> BTreeSet<Slot> {
    tally.broken_slots().cloned().collect()
}

/// The most characters of a title that a refusal shows.
const MAX_TITLE: usize = 40;
/// The most members or checks that a refusal lists.
const MAX_NAMES: usize = 8;

fn list(names: &BTreeSet<impl std::fmt::Display>) -> String {
    let shown = with_commas(names.iter().take(MAX_NAMES));
    shown + &and_more(names.len().saturating_sub(MAX_NAMES))
}

/// Returns the argument of `git quorum propose` that moves a ref to this value.
pub(super) fn proposed(value: Option<Oid>) -> String {
    value.map_or_else(|| "--delete".to_owned(), |oid| oid.short())
}

/// Returns the arguments of `git quorum propose` that move a ref back to an earlier value.
pub(super) fn proposed_again(value: Option<Oid>) -> String {
    value.map_or_else(
        || "--delete".to_owned(),
        |oid| format!("{} --rewrite", oid.short()),
    )
}

/// The command that shows more about a proposal.
pub(super) fn status_command(id: EntryId) -> String {
    format!("git quorum status {}", id.short())
}

/// A ref's value, for people.
pub(super) fn short_value(value: Option<Oid>) -> String {
    value.map_or_else(|| "nothing".to_owned(), |oid| oid.short())
}
