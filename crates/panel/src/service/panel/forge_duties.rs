//! What one member of a panel signs about pull requests at its next tick.

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{State, Tally};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{Content, Statement, limits};
use git_quorum_repository::store::charter_in_force;
use git_quorum_team::{Error, Remote, Result, Retry, Workspace, Writer};

use crate::service::forge::requests::SigningPlan;

/// The most statements in one entry. The rest of it is left to votes.
const STATEMENTS: usize = limits::STATEMENTS / 2;

/// The most bytes of statements in one entry, as a rough measure of JSON.
const BYTES: usize = limits::ENTRY_BYTES / 4;

/// A member's part of the [`SigningPlan`].
#[derive(Default)]
pub(super) struct ForgeDuties {
    entries: Vec<Vec<Statement>>,
    statements: Vec<Statement>,
    ready: BTreeSet<EntryId>,
    /// The last entries of the member and of the owners when the plan was made.
    basis: BTreeSet<EntryId>,
    /// The proposals that were ready at the member's last tick.
    known_ready: BTreeSet<EntryId>,
    /// The reconciler plans the same statements until the ledger has them. These never get there.
    refused: BTreeSet<Digest>,
}

impl ForgeDuties {
    /// Replaces the duties by those in a new plan.
    pub(crate) fn take_from(
        &mut self,
        signing: &mut SigningPlan,
        tally: &Tally,
        member: &MemberName,
    ) {
        let refused = &self.refused;
        self.entries = signing.entries.remove(member).unwrap_or_default();
        self.entries.retain(|it| !refused.contains(&digest(it)));
        self.statements = signing.statements.remove(member).unwrap_or_default();
        self.statements.retain(|it| !refused.contains(&digest(it)));
        self.ready = signing.ready.clone();
        self.basis = basis(tally, member);
    }

    /// Returns whether the member has something to sign, or a vote that no new entry would prompt.
    pub(crate) fn are_due(&self, tally: &Tally, is_voter: bool) -> bool {
        let mut newly_ready = self.ready.difference(&self.known_ready);
        !self.entries.is_empty()
            || !self.statements.is_empty()
            || (is_voter && newly_ready.any(|id| tally.state(*id) == Some(State::Approved)))
    }

    /// Returns the proposals that the member is about to review.
    pub(crate) fn reviewed(&self) -> impl Iterator<Item = EntryId> {
        self.statements.iter().filter_map(|it| match it {
            Statement::Review(review) => Some(review.proposal),
            _ => None,
        })
    }

    /// Signs the statements, and lets the writer vote. Returns why statements were refused.
    ///
    /// Signs nothing if the member or an owner has signed since the plan was made. The
    /// statements could then be in the ledger already, or answer a veto that came after the fetch.
    pub(crate) fn sign<W: Workspace, R: Remote<W>>(
        &mut self,
        writer: &mut Writer<W, R>,
    ) -> Result<Vec<Error>> {
        let entries = std::mem::take(&mut self.entries);
        let statements = std::mem::take(&mut self.statements);
        if basis(writer.workspace().tally(), writer.member()) != self.basis {
            return Ok(Vec::new());
        }
        self.known_ready = self.ready.clone();
        writer.confirm(self.ready.clone());
        let mut refusals = Vec::new();
        let mut entry = Vec::new();
        let mut bytes = 0;
        for statement in statements {
            if let Err(error) = writer.check_counts(statement.clone()) {
                self.refused.insert(digest(&statement));
                refusals.push(error);
                continue;
            }
            bytes += format!("{statement:?}").len();
            entry.push(statement);
            if entry.len() == STATEMENTS || bytes > BYTES {
                writer.append(std::mem::take(&mut entry), None)?;
                bytes = 0;
            }
        }
        if !entry.is_empty() {
            writer.append(entry, None)?;
        }
        for entry in entries {
            let content = entry.first().and_then(Statement::content);
            let commit = content
                .and_then(Content::as_ref_change)
                .and_then(|it| it.to);
            let key = digest(&entry);
            match writer.append(entry, commit) {
                Ok(_) => {}
                Err(error) if error.retry() == Retry::Never => {
                    self.refused.insert(key);
                    refusals.push(error);
                }
                Err(error) => return Err(error),
            }
        }
        Ok(refusals)
    }
}

fn basis(tally: &Tally, member: &MemberName) -> BTreeSet<EntryId> {
    let Some(charter) = charter_in_force(tally) else {
        return BTreeSet::new();
    };
    let names = charter.members().iter().map(|it| &it.name);
    names
        .filter(|name| *name == member || charter.may_override(name))
        .flat_map(|name| tally.dag().tips(name))
        .map(|tip| tally.dag().entry(tip).id)
        .collect()
}

pub(super) fn digest(statements: &impl std::fmt::Debug) -> Digest {
    Digest::of(format!("{statements:?}").as_bytes())
}
