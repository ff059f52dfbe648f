//! Building a proposal: finds its base, binds it to its objects, and appends its entry.

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::{ConditionKind, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Review, Statement, Verdict};
use git_quorum_repository::store::{ProposedMove, compute_binding};

use super::others_work::withhold_approval;
use crate::approver::is_approver;
use crate::changes::refs::renewable::next_move;
use crate::error::{Error, Result};
use crate::masking::MemberTexts;
use crate::session::writer::Writer;
use crate::{Code, Remote, Session, Workspace, hints};

/// A proposal without the fields that [`bind`] computes from its objects, and without `renews` and
/// `carries`.
#[derive(Clone)]
pub(crate) struct Wanted {
    pub(crate) name: RefName,
    pub(crate) base: EntryId,
    pub(crate) from: Option<Oid>,
    pub(crate) to: Option<Oid>,
    pub(crate) title: String,
    pub(crate) text: String,
    /// The decided answers that it rests on, sorted.
    pub(crate) because: Vec<EntryId>,
    /// The first versions that it renews or carries.
    pub(crate) brings: Vec<EntryId>,
}

impl Wanted {
    /// Whether an earlier proposal asks for the same.
    pub(crate) fn is_proposed_by(&self, old: &RefProposal) -> bool {
        old.name == self.name
            && old.base == self.base
            && old.from == self.from
            && old.to == self.to
            && old.title == self.title
            && old.text == self.text
            && old.because == self.because
    }
}

/// The texts of a squash come from the messages of its commits.
impl MemberTexts for Wanted {
    fn texts(&mut self) -> Vec<&mut String> {
        vec![&mut self.title, &mut self.text]
    }
}

/// The decision that the next proposal builds on, and the value that the ref will have by then.
pub fn expected_value(writer: &Writer, name: &RefName) -> Result<(EntryId, Option<Oid>)> {
    let tally = &writer.session().loaded.tally;
    let now = writer.expected(name.as_str())?;
    if let Some(next) = next_move(tally, name, now) {
        return Ok((next.base, next.from));
    }
    if tally.ref_progress(name, now).is_some() {
        let message = format!("{name} has two decisions for one slot, so nothing can follow.");
        return Err(Error::new(Code::AgreementBroken, message).hint(hints::verify()));
    }
    let message = format!("The charter does not protect {name}.");
    Err(Error::new(Code::NotProtected, message))
}

/// Completes a proposal with everything that its objects determine.
pub(crate) fn bind(session: &Session, wanted: Wanted) -> Result<RefProposal> {
    let loaded = &session.loaded;
    let (_, charter) = session.charter()?;
    let proposed = ProposedMove {
        charter,
        base: wanted.base,
        name: &wanted.name,
        from: wanted.from,
        to: wanted.to,
        brings: &wanted.brings,
    };
    let bound = compute_binding(&loaded.tally, loaded.objects(), proposed)?;
    Ok(RefProposal {
        base: wanted.base,
        because: wanted.because,
        carries: Vec::new(),
        change: bound.change,
        from: wanted.from,
        name: wanted.name,
        renews: None,
        rewrite: bound.rewrite,
        state: bound.state,
        text: wanted.text,
        title: wanted.title,
        to: wanted.to,
        touches: bound.touches,
    })
}

/// Appends an entry that proposes, and that withdraws the replaced proposal if there is one. One
/// entry holds both, so nobody ever sees the author without a proposal, or with two.
pub fn append_proposal<W: Workspace, R: Remote<W>>(
    writer: &mut Writer<W, R>,
    proposal: RefProposal,
    withdrawal: Option<Statement>,
) -> Result<EntryId> {
    append_revision(writer, proposal, Vec::from_iter(withdrawal))
}

/// The same for a proposal that may replace several.
pub(crate) fn append_revision<W: Workspace, R: Remote<W>>(
    writer: &mut Writer<W, R>,
    proposal: RefProposal,
    withdrawals: Vec<Statement>,
) -> Result<EntryId> {
    let keep = proposal.to;
    let statement = Statement::Propose(proposal);
    let statements = std::iter::once(statement).chain(withdrawals).collect();
    let id = writer.append(statements, keep)?;
    id.ok_or_else(|| Error::internal("The proposal was not appended."))
}

/// Adds the proposer's own approval, if it counts, has not been given, and is for her own work.
pub(crate) fn approve(writer: &mut Writer, id: EntryId) -> Result<()> {
    let (charter, electorate) = writer.session().charter()?;
    let tally = &writer.session().loaded.tally;
    let is_holder = tally
        .approval_threshold(charter, id)
        .is_some_and(|it| it.has_holder(writer.member()) && !it.leaves_out_author());
    let counts = is_holder
        || (electorate.rules().own_approval_counts
            && is_approver(electorate, writer.member())
            && is_required(tally, id, writer.member()));
    let has_approved = tally.approvers(charter, id).contains(writer.member());
    if !counts || has_approved || tally.is_decided(id) {
        return Ok(());
    }
    let is_withheld = withhold_approval(writer.session(), writer.member(), id)?;
    if !is_withheld {
        writer.append(vec![Statement::Review(approval(id, ""))], None)?;
    }
    Ok(())
}

/// Returns whether a requirement of a proposal lacks an approval that the member can give.
pub(super) fn is_required(tally: &Tally, id: EntryId, member: &MemberName) -> bool {
    let mut conditions = tally.report(id).into_iter().flat_map(|it| it.conditions);
    conditions.any(|it| it.kind == ConditionKind::Requirement && it.missing.contains(member))
}

/// Returns an approval without evidence.
pub fn approval(proposal: EntryId, text: &str) -> Review {
    Review {
        evidence: Vec::new(),
        proposal,
        text: text.to_owned(),
        verdict: Verdict::Approve,
    }
}
