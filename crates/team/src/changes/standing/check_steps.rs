//! Says why a member is not asked to run a check. No step runs code with less protection than her
//! watcher does (ADR 0060).

use git_quorum_core::charter::MemberName;

use super::proposal::ProposalView;
use super::turn::Duty;
use crate::changes::versions::stacks::is_approved;
use crate::note::Note;
use crate::session::Session;
use crate::session::test_settings::{UNCONFINED_TESTS, has_approvals_of_quorum, watcher_refuses};

/// Returns whether the member's watcher would refuse to run the code of a proposal.
pub(crate) fn is_unsafe_to_run(
    session: &Session,
    view: &ProposalView,
    member: &MemberName,
) -> bool {
    let tally = &session.loaded.tally;
    view.to.is_some()
        && watcher_refuses(
            &session.repo,
            member,
            is_approved(tally, view.id),
            has_approvals_of_quorum(tally, view.id),
        )
}

/// Returns whether a proposal gets no further reviews until its checks have passed.
fn blocks_reviews(session: &Session, view: &ProposalView) -> bool {
    view.status.due_from(&Duty::Review).next().is_none()
        && !session.loaded.tally.is_reviewed(view.id)
}

/// Says why a member is not asked for a check that a change or its reviews wait for. `None` if no
/// change waits like that.
pub(crate) fn note_on_unsafe_checks(
    session: &Session,
    member: &MemberName,
    open: &[ProposalView],
) -> Option<Note> {
    let charter = session.loaded.charter()?;
    let stuck = open.iter().find(|view| {
        let mut checks = view.open_steps.checks_of(member);
        checks.any(|it| it.has_command && charter.ci_of(&it.name).is_none())
            && (blocks_reviews(session, view) || session.loaded.tally.is_reviewed(view.id))
            && is_unsafe_to_run(session, view, member)
    })?;
    if is_approved(&session.loaded.tally, stuck.id) {
        let id = stuck.change_id.short();
        return Some(Note::ToDo(format!(
            "{id} waits for a check by {member}. {UNCONFINED_TESTS}"
        )));
    }
    Some(Note::ToDo(format!(
        "{0} needs a check before its reviews, but the watcher of {member} runs only approved \
         code. To test earlier, it needs quorum.runner or Linux 7.1, and no --env. Or read the \
         change, and run: git quorum check {0} NAME",
        stuck.change_id.short()
    )))
}
