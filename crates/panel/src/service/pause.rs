//! Pausing the program of a reviewer (`ledger-spec/steps.md`, "Panels").

use std::collections::BTreeSet;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use schemars::JsonSchema;
use serde::Serialize;

use git_quorum_team::changes::messages::notice_format::Notice;
use git_quorum_team::changes::messages::pause::{can_be_paused, may_pause};
use git_quorum_team::session::Session;
use git_quorum_team::session::writer::Writer;
use git_quorum_team::{Answer, Code, Error, Result, hints};

/// Pauses or resumes a reviewer, and pushes. The same again adds nothing.
pub fn set_paused(
    writer: &mut Writer,
    reviewer: &MemberName,
    is_paused: bool,
) -> Result<Answer<Pauses>> {
    let session = writer.session();
    let (_, charter) = session.charter()?;
    if !may_pause(charter, writer.member()) {
        let message = format!(
            "{} may not pause a reviewer, so nothing was signed. That takes a holder of `override`, \
             or in a team with a model, a person who approves its charter.",
            writer.member()
        );
        return Err(Error::new(Code::WouldNotCount, message).hint(hints::show_charter()));
    }
    if !can_be_paused(charter, reviewer) {
        let message = format!("The charter lists no reviewer {reviewer}, so nothing was signed.");
        return Err(Error::new(Code::NotAMember, message).hint(hints::show_charter()));
    }
    if session.paused_reviewers().contains(reviewer) != is_paused {
        let notice = if is_paused {
            Notice::Pause(reviewer.clone())
        } else {
            Notice::Resume(reviewer.clone())
        };
        match proposal_to_comment_on(session) {
            Some(proposal) => {
                writer.append(vec![notice.on(proposal)], None)?;
            }
            None => writer.append_uncounted(notice.on(session.ledger()))?,
        }
    }
    writer.finish(&[])?;
    let paused = writer.session().paused_reviewers();
    Ok(Answer::yes(Pauses { paused }))
}

/// Returns `None` if the ledger has no proposal. Nobody is asked to read a comment on a decided one.
fn proposal_to_comment_on(session: &Session) -> Option<EntryId> {
    let tally = &session.loaded.tally;
    let decided = tally
        .next_ref_slots()
        .filter_map(|slot| tally.proposal(slot.base));
    Some(decided.chain(tally.proposals()).next()?.id)
}

/// The reviewers whose programs do not run.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Pauses {
    /// All reviewers that are paused now.
    pub paused: BTreeSet<MemberName>,
}
