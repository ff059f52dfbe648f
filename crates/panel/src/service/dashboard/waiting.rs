//! The agenda of `next`, as the pages show it.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_team::changes::agenda::next::Agenda;
use git_quorum_team::changes::agenda::task::{Task, TaskKind};
use git_quorum_team::changes::attention::{Need, NeedKind, needs_in_ledger};
use git_quorum_team::changes::discussion::spot_checks::{Drawn, unread_trusted_changes};
use git_quorum_team::changes::reviewing::pending_review::takes_verdict;
use git_quorum_team::changes::standing::lists::held_up_changes;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::questions::design_of_change::decisions_beside;
use git_quorum_team::{Bypass, Result};

use super::Reader;
use super::progress::Progress;

/// What waits for one reviewer.
pub struct Waiting {
    /// The changes that she reads in the page, in the order in which to do that.
    pub changes: Vec<Progress>,
    /// What she does in her terminal.
    pub tasks: Vec<Task>,
    /// The last comment that she has not replied to, for each change that has one.
    pub comments: BTreeMap<EntryId, String>,
    /// All other changes that are open or wait for their authors, the oldest first.
    pub others: Vec<ProposalView>,
    /// Those of them that she is to review once their tests have passed.
    pub untested: BTreeSet<EntryId>,
    /// The last changes that have landed by their trusted paths, without her verdict.
    pub unread: Vec<Drawn>,
    pub bypasses: Vec<Bypass>,
}

impl Waiting {
    /// Returns how many things wait for her.
    pub fn count(&self) -> usize {
        self.changes.len() + self.tasks.len()
    }
}

impl Reader {
    pub fn waiting(&self, member: &MemberName) -> Result<Waiting> {
        let session = &self.session;
        let open = session.open_without_rivals()?;
        let mut needs = Vec::new();
        if session.charter()?.1.is_owner(member) {
            needs = needs_in_ledger(session, &open)?;
            needs.retain(|it| {
                !it.is_notice() && !matches!(it.kind, NeedKind::Waive | NeedKind::Unblock)
            });
        }
        let agenda = self.agenda_beside(&needs, member, &open)?;
        let views = open.into_iter().chain(held_up_changes(session)?);
        let mut unlisted = BTreeMap::from_iter(views.map(|it| (it.change_id, it)));
        let mut waiting = Waiting {
            changes: Vec::new(),
            tasks: Vec::new(),
            comments: BTreeMap::new(),
            others: Vec::new(),
            untested: agenda.untested,
            unread: unread_trusted_changes(session, member)?,
            bypasses: session.bypasses()?,
        };
        let judged = needs.iter().filter_map(|it| unlisted.get(&it.change_id?));
        let mut tasks =
            Vec::from_iter(judged.map(|it| Task::to_review(it.change_id, &it.title, &it.proposer)));
        tasks.extend(agenda.tasks.shown);
        let mut in_page = Vec::new();
        for task in tasks {
            let is_in_page = match unlisted.get(&task.change_id) {
                Some(view) => {
                    is_done_in_page(&task, view, member) && takes_verdict(session, view, member)?
                }
                None => false,
            };
            if !is_in_page {
                waiting.tasks.push(task);
                continue;
            }
            in_page.push(task.change_id);
            if task.kind == TaskKind::Comment {
                waiting.comments.insert(task.change_id, task.reason);
            }
        }
        // A change gets one row, however many tasks it has.
        for view in in_page.iter().filter_map(|it| unlisted.remove(it)) {
            waiting.changes.push(self.progress(view)?);
        }
        // Her verdict on a change also judges its author's design decisions.
        if !waiting.tasks.is_empty() {
            for change in &waiting.changes {
                for decision in decisions_beside(session, &change.view, member) {
                    waiting.tasks.retain(|task| task.change_id != decision.id);
                    unlisted.remove(&decision.id);
                }
            }
        }
        waiting.others.extend(unlisted.into_values());
        waiting
            .others
            .sort_by_cached_key(|it| session.time_of(it.change_id));
        Ok(waiting)
    }

    /// Returns a member's agenda as `next` lists it beside these needs.
    pub(super) fn agenda_beside(
        &self,
        needs: &[Need],
        member: &MemberName,
        open: &[ProposalView],
    ) -> Result<Agenda> {
        let mut agenda = self.session.agenda(member, open)?;
        let tasks = &mut agenda.tasks.shown;
        tasks.retain(|task| !task.is_covered_by(needs, &self.session, member));
        Ok(agenda)
    }
}

/// Returns whether a task is to read another member's change of a ref. She judges a charter or an
/// answer in her terminal.
fn is_done_in_page(task: &Task, change: &ProposalView, member: &MemberName) -> bool {
    let is_to_read = match task.kind {
        TaskKind::Review => true,
        TaskKind::Comment => change.proposer != *member,
        _ => false,
    };
    is_to_read && change.subject.ref_name().is_some()
}
