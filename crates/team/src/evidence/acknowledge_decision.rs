//! Members accept a decision that differs from its commits, or that cannot be compared with them
//! (`ledger-spec/comparison.md`, section 3).

use git_quorum_audit::account::notices::AcceptedDecision;
use git_quorum_audit::doubts::{AcceptedDecisions, Doubt, DoubtKind, doubts};
use git_quorum_audit::{DecisionAudit, audit_decision, audit_decisions};
use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::objects::patch::Span;

use super::doubted::Expected;
use super::findings::doubts::differing_files;
use super::unapproved_move::{AcknowledgeMove, AcknowledgedMove, DoubtedDecision};
use super::unexplained::MoveContent;
use super::values::audited_values;
use crate::changes::reading::change_view::{Extent, PatchView, ReviewMaterial};
use crate::changes::reading::move_view::move_view;
use crate::session::Session;
use crate::session::ref_choice::choose_ref;
use crate::session::writer::Writer;
use crate::{Code, Error, Result, hints};

/// The fewest digits of an id.
const ID_DIGITS: usize = 4;

/// Returns the doubt about the decision that a request names by its id or its commit. `None` if it
/// names none, or one that counts as approved.
pub(super) fn named_doubt(session: &Session, request: &AcknowledgeMove) -> Result<Option<Doubt>> {
    let tally = &session.loaded.tally;
    let objects = session.loaded.objects();
    let Some(typed) = &request.value else {
        return Ok(None);
    };
    let mut ids = tally.dag().ids_beginning_with(typed);
    ids.retain(|it| tally.proposal(*it).is_some());
    if ids.len() > 1 || typed.len() < ID_DIGITS {
        ids.clear();
    }
    if let Some(commit) = session.repo.resolve(typed)? {
        ids.extend(tally.proposals_of(Some(commit)).map(|it| it.id));
    }
    let decisions = ids
        .into_iter()
        .flat_map(|it| tally.decisions_bringing(tally.first_version(it)));
    let audits = Vec::from_iter(decisions.map(|it| audit_decision(tally, objects, it)));
    Ok(doubts_among(session, request, &audits)?.into_iter().next())
}

/// Returns the first doubt that nobody has accepted. Compares all decisions.
pub(super) fn first_open_doubt(
    session: &Session,
    request: &AcknowledgeMove,
) -> Result<Option<Doubt>> {
    let tally = &session.loaded.tally;
    let subjects = Vec::from_iter(tally.subjects().cloned());
    let audits = audit_decisions(tally, session.loaded.objects(), &subjects, |_, _| ());
    let mut all = doubts_among(session, request, &audits)?.into_iter();
    Ok(all.find(|it| it.accepted.is_none()))
}

fn doubts_among(
    session: &Session,
    request: &AcknowledgeMove,
    audits: &[DecisionAudit],
) -> Result<Vec<Doubt>> {
    let kept = session.kept_remotes(&session.loaded.tips)?;
    let values = audited_values(session, &[], None, &kept)?;
    let mut found = doubts(
        &session.loaded.tally,
        session.loaded.objects(),
        audits,
        &values,
    );
    if let Some(asked) = request.name.as_deref() {
        let name = choose_ref(session, Some(asked))?;
        found.retain(|it| it.name == name);
    }
    Ok(found)
}

/// Says what a decision has brought, and who has accepted it.
pub(super) fn describe(session: &Session, doubt: &Doubt) -> Result<AcknowledgedMove> {
    let tally = &session.loaded.tally;
    let id = doubt.decision;
    let notices = AcceptedDecisions::read(tally, session.loaded.objects());
    let (Some(moved), Some(decision)) = (notices.move_of(id), tally.decision(id)) else {
        return Err(Error::internal(format!("Decision {id} is not known.")));
    };
    let content = match doubt.kind() {
        DoubtKind::Mismatch => differing_files(session, id),
        _ => MoveContent::of(moved.objects, moved.from, moved.to),
    };
    let mut view = AcknowledgedMove::of(session, moved, &notices.about(id), content)?;
    view.decision = Some(DoubtedDecision {
        id,
        doubt: doubt.kind(),
        voters: decision.precommits.into_keys().collect(),
    });
    Ok(view)
}

/// Returns the view of all that a decision has brought. Its patch has only the lines that differ from
/// what the rules determine.
pub(super) fn material(
    session: &Session,
    view: &AcknowledgedMove,
    extent: Extent,
) -> ReviewMaterial {
    let span = Span {
        from: view.from,
        to: view.to,
    };
    let mut material = move_view(session, &view.name, span, extent);
    // Without that difference, the member reads the whole patch.
    if let Some(decision) = &view.decision
        && decision.doubt == DoubtKind::Mismatch
        && let Ok(patch) = differing_lines(session, decision.id, span, extent)
    {
        material.patch = Some(patch);
    }
    material
}

fn differing_lines(
    session: &Session,
    id: EntryId,
    span: Span,
    extent: Extent,
) -> Result<PatchView> {
    let expected = Expected::of(session, id)?;
    let patch = expected.repo.readable_patch(expected.commit, span.to)?;
    PatchView::of(&patch, None, extent)
}

/// Appends the notice, unless the member has signed one.
pub(super) fn sign(writer: &mut Writer, doubt: &Doubt, reason: &str) -> Result<()> {
    let session = writer.session();
    let view = describe(session, doubt)?;
    if view.accepted_by.contains(writer.member()) {
        return Ok(());
    }
    // Its voters could otherwise supply the lines after they were accepted.
    if let Err(error) = session.loaded.objects().change_digest(view.from, view.to)
        && !error.is_about_content()
    {
        let message = format!(
            "The files of decision {} are not all here, so you cannot read what you would accept: \
             {error}. Nothing was signed.",
            doubt.decision.short()
        );
        return Err(Error::new(Code::Incomplete, message).hint(hints::sync_and_fetch()));
    }
    view.check_readable(session)?;
    let notice = AcceptedDecision {
        decision: doubt.decision,
        reason: reason.to_owned(),
    };
    let charter = session.loaded.tally.charter_in_force();
    writer.append_uncounted(notice.on(charter))
}
