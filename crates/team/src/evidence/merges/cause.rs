//! Why a commit is a gap, as far as the ledger shows it.

use std::collections::HashMap;

use git_quorum_audit::judgements::judging;
use git_quorum_audit::walk::{ReceiptCode, Walk};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Receipt, Statement, Verdict};
use schemars::JsonSchema;
use serde::Serialize;

use crate::Result;
use crate::session::Session;

/// Why a commit is a gap.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum GapCause {
    /// No receipt names it. It was pushed directly, its request never had a clearance, or the
    /// receipt has not arrived yet.
    NoReceipt,
    /// Its request was merged after a veto, or after a revocation that followed a rejection.
    Objection,
    /// Its request was merged after the voters had revoked the clearance for another reason.
    Revoked,
    /// Its request was merged before the voters had cleared it.
    BeforeClearance,
    /// Its request was merged with another tree than the cleared change gives.
    OtherTree,
    /// It has a receipt that does not fit for another reason, or that too few voters have signed.
    BadReceipt,
    /// The cleared commit is missing in this clone, so its receipt could not be checked.
    MissingObjects,
    /// It came before this ledger took the branch over from an earlier one.
    Inherited,
}

/// What the ledger says about one gap.
#[derive(Debug, Clone, Copy)]
pub(super) struct Explanation {
    pub cause: GapCause,
    /// The code of the receipt that names the gap.
    pub code: Option<ReceiptCode>,
    /// The proposal that was merged there. `None` unless an honest voter says so.
    pub proposal: Option<EntryId>,
}

/// A receipt that does not fit.
#[derive(Clone, Copy)]
struct Claim {
    receipt: Receipt,
    code: ReceiptCode,
    /// Whether more than f voters have signed it, so that an honest one saw this merge.
    is_confirmed: bool,
}

/// The receipts that name gaps, by position.
pub(super) struct GapExplainer<'a> {
    session: &'a Session,
    walk: &'a Walk,
    claims: HashMap<usize, Claim>,
    /// The position up to which an earlier ledger answers for the branch.
    handover: usize,
}

impl<'a> GapExplainer<'a> {
    pub(crate) fn of(session: &'a Session, walk: &'a Walk) -> Result<Self> {
        let tally = &session.loaded.tally;
        let mut claims: HashMap<usize, Claim> = HashMap::new();
        for (receipt, code) in walk.receipts() {
            let (Some(before), Some(after)) =
                (walk.position(receipt.before), walk.position(receipt.after))
            else {
                continue;
            };
            if matches!(code, ReceiptCode::Fits | ReceiptCode::Ignored) {
                continue;
            }
            let claim = Claim {
                receipt,
                code,
                is_confirmed: is_confirmed(tally, receipt),
            };
            // Anybody can name a range as long as the branch.
            let first = if claim.is_confirmed {
                before + 1
            } else {
                after
            };
            for position in first..=after {
                let best = claims.entry(position).or_insert(claim);
                if claim.rank(tally) > best.rank(tally) {
                    *best = claim;
                }
            }
        }
        Ok(Self {
            session,
            walk,
            claims,
            handover: handover_position(session, walk)?,
        })
    }

    /// Explains the gap at a position.
    pub(crate) fn explain(&self, position: usize) -> Result<Explanation> {
        let Some(claim) = self.claims.get(&position) else {
            let cause = if position <= self.handover {
                GapCause::Inherited
            } else {
                GapCause::NoReceipt
            };
            return Ok(Explanation {
                cause,
                code: None,
                proposal: None,
            });
        };
        Ok(Explanation {
            cause: self.cause_of(claim)?,
            code: Some(claim.code),
            proposal: claim.is_confirmed.then_some(claim.receipt.proposal),
        })
    }

    fn cause_of(&self, claim: &Claim) -> Result<GapCause> {
        Ok(match claim.code {
            ReceiptCode::ProposalDiffers if self.lacks_commit(claim.receipt.proposal)? => {
                GapCause::MissingObjects
            }
            _ if !claim.is_confirmed => GapCause::BadReceipt,
            ReceiptCode::NotCleared | ReceiptCode::ClearedLate => GapCause::BeforeClearance,
            ReceiptCode::Revoked if self.follows_objection(claim.receipt) => GapCause::Objection,
            ReceiptCode::Revoked => GapCause::Revoked,
            ReceiptCode::TreeDiffers => GapCause::OtherTree,
            _ => GapCause::BadReceipt,
        })
    }

    fn lacks_commit(&self, proposal: EntryId) -> Result<bool> {
        let loaded = &self.session.loaded;
        match loaded.tally.ref_change(proposal).and_then(|it| it.to) {
            Some(commit) => Ok(!loaded.objects().contains(commit)?),
            None => Ok(false),
        }
    }

    /// Returns whether a veto came before the merge, or a revocation that knew a rejection.
    fn follows_objection(&self, receipt: Receipt) -> bool {
        let tally = &self.session.loaded.tally;
        let id = receipt.proposal;
        let is_in_time =
            |commit: Oid| self.walk.position(commit) < self.walk.position(receipt.after);
        let vetoes = tally.vetoes(self.walk.period());
        if vetoes
            .iter()
            .any(|it| tally.is_veto_about(it.statement, id) && is_in_time(it.statement.commit))
        {
            return true;
        }
        let mut revocations = tally.revocations(id);
        revocations.retain(|it| is_in_time(it.statement.commit));
        let dag = tally.dag();
        judging(tally, id)
            .into_iter()
            .filter(|entry| entry.statements.iter().any(|it| rejects(it, id)))
            .filter_map(|entry| dag.find(entry.id))
            .any(|rejection| {
                revocations
                    .iter()
                    .any(|it| dag.reaches(rejection, it.place.entry))
            })
    }
}

impl Claim {
    /// Voters sign a receipt for each version of a merged request, and the last one was merged.
    fn rank(&self, tally: &Tally) -> (bool, Option<u64>) {
        let proposal = tally.proposal(self.receipt.proposal);
        let seq = proposal.map(|it| tally.dag().entry(it.place.entry).seq);
        (self.is_confirmed, seq)
    }
}

fn rejects(statement: &Statement, id: EntryId) -> bool {
    matches!(statement, Statement::Review(it) if it.proposal == id && it.verdict == Verdict::Reject)
}

fn is_confirmed(tally: &Tally, receipt: Receipt) -> bool {
    let mut signed = tally.receipts_for(receipt.proposal);
    signed.retain(|it| {
        let node = tally.dag().charter(it.charter);
        *it.statement == receipt && node.is_some_and(|node| node.charter.votes(it.member))
    });
    tally.are_from_more_than_f(signed)
}

/// Returns the position at which a successor took the branch over, or 0.
fn handover_position(session: &Session, walk: &Walk) -> Result<usize> {
    let period = walk.period();
    if period.root != session.ledger() {
        return Ok(0);
    }
    let mut items = session.succession()?.into_iter().flat_map(|it| it.decided);
    let value = items
        .find(|item| item.name == period.name)
        .and_then(|item| item.value);
    Ok(value.and_then(|it| walk.position(it)).unwrap_or(0))
}
