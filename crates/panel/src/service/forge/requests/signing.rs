//! What the members of a panel sign about pull requests, entry by entry.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{RefProposal, Statement, Withdraw};
use git_quorum_team::Result;

use super::reconciler::{NewProposal, Plan};

/// The statements that the reconciler has planned, and the proposals that it has confirmed.
#[derive(Debug, Default)]
pub(crate) struct SigningPlan {
    /// The whole entries that each member signs.
    pub entries: BTreeMap<MemberName, Vec<Vec<Statement>>>,
    /// Its other statements, in order.
    pub statements: BTreeMap<MemberName, Vec<Statement>>,
    /// The forge proposals for which voters may vote.
    pub ready: BTreeSet<EntryId>,
}

impl SigningPlan {
    /// Writes the commits of the planned proposals. One that cannot be made becomes an error of the
    /// plan, and stops no other.
    pub(super) fn of(
        plan: &mut Plan,
        proposer: &MemberName,
        mut write: impl FnMut(&NewProposal) -> Result<RefProposal>,
    ) -> Self {
        let mut entries = plan.entries.clone();
        let own = entries.entry(proposer.clone()).or_default();
        let errors = &mut plan.errors;
        plan.proposals.retain(|new| match write(new) {
            Ok(proposal) => {
                own.push(entry(proposal, new));
                true
            }
            Err(mut error) => {
                error.message = format!("Pull request #{}: {}", new.request.number, error.message);
                errors.push(error);
                false
            }
        });
        Self {
            entries,
            statements: plan.statements.clone(),
            ready: plan.ready.clone(),
        }
    }
}

fn entry(proposal: RefProposal, new: &NewProposal) -> Vec<Statement> {
    let mut statements = vec![proposal.into(), new.request.clone().into()];
    statements.extend(new.receipt.map(Statement::from));
    statements.extend(new.replaces.map(|proposal| Withdraw { proposal }.into()));
    statements
}
