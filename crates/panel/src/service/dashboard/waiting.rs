//! What waits for one reviewer.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_team::changes::attention::{NeedKind, needs_in_ledger};
use git_quorum_team::changes::state::next::{TaskKind, next};
use git_quorum_team::{Bypass, Result, Session};

use super::Reader;
use super::progress::Progress;

pub struct Waiting {
    /// The changes of refs, in the order in which to review them.
    pub changes: Vec<Progress>,
    /// The changes of the charter and the answers, which she judges in her terminal.
    pub others: Vec<Progress>,
    pub bypasses: Vec<Bypass>,
}

impl Reader {
    pub fn waiting(&self, member: &MemberName) -> Result<Waiting> {
        let session = &self.session;
        let mut waiting = Waiting {
            changes: Vec::new(),
            others: Vec::new(),
            bypasses: session.bypasses()?,
        };
        for id in due_reviews(session, member)? {
            let view = session.view(session.latest_version(id))?;
            let list = match view.subject.ref_name() {
                Some(_) => &mut waiting.changes,
                None => &mut waiting.others,
            };
            list.push(self.progress(view)?);
        }
        Ok(waiting)
    }
}

/// Returns the first versions of the proposals that a member is to review, as `next` lists them.
fn due_reviews(session: &Session, member: &MemberName) -> Result<Vec<EntryId>> {
    if session.charter()?.1.is_owner(member) {
        let open = session.open_proposals(usize::MAX)?.shown;
        let mut needs = needs_in_ledger(session, &open)?;
        needs.retain(|it| !it.is_notice() && it.kind != NeedKind::Waive);
        return Ok(Vec::from_iter(needs.iter().filter_map(|it| it.change_id)));
    }
    let mut tasks = next(session, Some(member.as_str()), usize::MAX)?
        .view
        .tasks
        .shown;
    tasks.retain(|it| it.kind == TaskKind::Review);
    Ok(Vec::from_iter(tasks.iter().map(|it| it.change_id)))
}
