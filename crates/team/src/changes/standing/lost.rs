//! What the author of a rejected, stale or superseded change needs to know: why it stopped, and how
//! to propose it again.

use std::collections::BTreeSet;

use git_quorum_core::charter::{History, MemberName};
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::store::holds_first_versions;
use schemars::JsonSchema;
use serde::Serialize;

use super::blocker::Blocker;
use super::conflicts::builds_on_last_decision;
use super::outvotable::note_on_choice;
use super::proposal::ProposalView;
use super::status::ProposalState;
use super::turn::Duty;
use crate::change_step::{ChangeStep, Repeat, Replacement};
use crate::changes::refs::renewable::{conflicts_since, lacks_answer_for, next_move};
use crate::changes::versions::clearance::why_stale;
use crate::error::Result;
use crate::list::Bounded;
use crate::note::Note;
use crate::session::Session;

/// For how many lost proposals a response tries the merge. Each costs some milliseconds.
pub(crate) const MERGES_TRIED: usize = 4;

/// How many places of conflicts a lost proposal names.
const PLACES_SHOWN: usize = 12;

/// A proposal that is rejected, stale or superseded.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct LostProposal {
    /// The id.
    pub id: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// The ref that it should have moved, or `charter`.
    pub subject: Subject,
    /// The title.
    pub title: String,
    /// Why it cannot be decided: superseded, rejected or stale.
    pub state: ProposalState,
    /// What was decided instead. `None` unless the proposal is superseded.
    pub winner: Option<Winner>,
    /// Members whose latest review rejects it.
    pub rejections: BTreeSet<MemberName>,
    /// Who rejects the proposal or reports a check that cannot pass, and the start of the latest
    /// reason. For a change that the forge would merge, or of a former member, also why it is stale. Empty otherwise.
    pub reason: String,
    /// The files that conflict with the value that the ref will have. Empty unless the next step is
    /// to merge both.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub conflicts: Vec<String>,
    /// The lines that a later decision has changed too. Absent unless lines conflict in a file that the
    /// charter merges line by line.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub conflicting_lines: Option<Bounded<ConflictingLines>>,
    /// The requirement that asks for a cited answer, if the proposal cites none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lacks_answer_for: Option<MemberName>,
    /// How to propose it again. `None` for a charter, whose file only its author has, and while
    /// the change waits for its turn to resolve a conflict.
    #[serde(skip)]
    pub repeat: Option<Repeat>,
}

/// Lines of a file as its author proposed it. For removed lines, the line that follows them.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ConflictingLines {
    /// The file.
    pub path: String,
    /// The first line, counted from 1.
    pub first: usize,
    /// The last line.
    pub last: usize,
}

impl LostProposal {
    /// What its author must fix, as words that follow "the proposal". `None` if nothing is known.
    pub(crate) fn obstacle(&self) -> Option<String> {
        match &self.lacks_answer_for {
            Some(name) => Some(format!(
                "must cite an answer for {name} (add --because QUESTION)"
            )),
            None => Some(format!("conflicts in {}", self.conflict_places()?)),
        }
    }

    /// The same as `Self::obstacle`, and names the other change if its view knows that.
    pub fn obstacle_in(&self, view: &ProposalView) -> Option<String> {
        match &view.status.lost_to {
            Some(conflict) => Some(conflict.words()),
            None => self.obstacle(),
        }
    }

    /// The files and lines that conflict, quoted and in a row. `None` if none is known.
    fn conflict_places(&self) -> Option<String> {
        let lines = self.conflicting_lines.clone().unwrap_or_default();
        let mut places = Vec::new();
        for ConflictingLines { path, first, last } in &lines.shown {
            let file = quote::path_in_sentence(path);
            places.push(if first == last {
                format!("{file}:{first}")
            } else {
                format!("{file}:{first}-{last}")
            });
        }
        for path in &self.conflicts {
            if !lines.shown.iter().any(|place| place.path == *path) {
                places.push(quote::path_in_sentence(path));
            }
        }
        if lines.more > 0 {
            places.push(format!("and {} more conflicts", lines.more));
        }
        if places.is_empty() {
            None
        } else {
            Some(places.join(", "))
        }
    }

    /// Says why it must be proposed again although nothing is wrong with it, as `Self::obstacle` does.
    pub fn why_overtaken(&self) -> String {
        match &self.winner {
            Some(Winner {
                change_id,
                title,
                proposer,
                ..
            }) if self.state != ProposalState::Stale => {
                let id = change_id.short();
                let title = Untrusted(title).quoted();
                format!("must be proposed again, because {id} {title} by {proposer} went first")
            }
            _ => format!(
                "must be proposed again, because {:#} has moved on",
                self.subject
            ),
        }
    }

    /// Returns whether it conflicts, and waits for its turn.
    pub fn waits_for_turn(&self) -> bool {
        self.repeat.is_none() && self.subject.ref_name().is_some()
    }

    /// What its author can do about it.
    pub(crate) fn next(&self) -> ChangeStep {
        match &self.repeat {
            Some(repeat) => ChangeStep::Repeat(repeat.clone()),
            None if self.waits_for_turn() => ChangeStep::ProposeAndWait,
            None => ChangeStep::Withdraw(self.change_id),
        }
    }
}

/// A proposal that was decided in place of another one.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Winner {
    /// The id.
    pub id: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// The title.
    pub title: String,
    /// Who made it.
    pub proposer: MemberName,
}

/// Explains each of these changes, and tries the merges of the first few.
pub(crate) fn explain_lost(
    session: &Session,
    views: Bounded<ProposalView>,
) -> Bounded<LostProposal> {
    let Bounded { shown, more } = views;
    let numbered = shown.iter().enumerate();
    let lost = numbered.map(|(index, view)| lost_proposal(session, view, index < MERGES_TRIED));
    let shown = lost.collect();
    Bounded { shown, more }
}

/// Explains a change that waits for its author. `tries_merge` looks for conflicts in the merge
/// that would be the next step.
pub(crate) fn lost_proposal(
    session: &Session,
    view: &ProposalView,
    tries_merge: bool,
) -> LostProposal {
    let tally = &session.loaded.tally;
    // A forge proposal has a slot of its own, and so no rival.
    let proposal = tally.proposal(view.id).filter(|it| !it.is_for_forge());
    let slot = proposal.map(|proposal| &proposal.slot);
    let decided = slot.and_then(|slot| tally.decided_in(slot).into_iter().next());
    let winner = decided.and_then(|id| tally.proposal(id)).map(|won| Winner {
        id: won.id,
        change_id: session.change_id(won.id),
        title: tally.content(won).title().to_owned(),
        proposer: won.author.clone(),
    });
    // Members would object to the same commit again, whatever else became of it.
    let needs_revision = view.status.is_due(&Duty::Revise);
    let repeat = tally.ref_change(view.id).map(|change| Repeat {
        proposal: view.change_id,
        with: match change.to {
            _ if needs_revision => Replacement::revision_of(change),
            None => Replacement::Delete,
            Some(to) if change.rewrite => Replacement::Rewrite(to),
            Some(to) => Replacement::Merged(to),
        },
    });
    let mut lost = LostProposal {
        id: view.id,
        change_id: view.change_id,
        subject: view.subject.clone(),
        title: view.title.clone(),
        state: view.state,
        winner,
        repeat,
        reason: if needs_revision {
            session.objection(view.id)
        } else if view.status.has_lost_author {
            format!(
                "made with the key of {}; read it before you propose it again",
                view.proposer
            )
        } else if view.status.is_for_forge && view.state == ProposalState::Stale {
            why_stale(tally, view.id)
        } else {
            String::new()
        },
        conflicts: Vec::new(),
        conflicting_lines: None,
        lacks_answer_for: lacks_answer_for(session, view.id).cloned(),
        rejections: view.rejections.clone(),
    };
    if view.status.waits_for_turn() {
        lost.repeat = None;
    }
    if let Some(lines) = conflicting_lines(session, view.id)
        && !builds_on_last_decision(session, view)
    {
        lost.conflicting_lines = Some(lines);
    }
    if tries_merge {
        find_conflicts(session, &mut lost);
    }
    lost
}

/// Returns what else the author of a lost change should know. Empty for other members.
pub(crate) fn notes_on_setback(session: &Session, change: &ProposalView) -> Result<Vec<Note>> {
    if session.member()?.as_ref() != Some(&change.proposer) || session.is_author_of_panel() {
        return Ok(Vec::new());
    }
    if change.status.standing.closed_by().is_some() {
        return Ok(Vec::new());
    }
    if let Some(choice) = note_on_choice(session, change, Some(&change.proposer)) {
        return Ok(vec![choice]);
    }
    let mut notes = Vec::from_iter(change.status.lost_to.as_ref().and_then(|it| it.advice()));
    if change.state == ProposalState::Rejected
        && change.to.is_some()
        && holds_first_versions(&session.loaded.tally)
    {
        notes.push(format!(
            "The server keeps a rejected commit until you replace its change, or run: git quorum \
             withdraw {}",
            change.change_id.short()
        ));
    }
    if change.status.blocker() == Some(Blocker::Objection)
        && !change.status.is_for_forge
        && change.to.is_some()
        && session.charter()?.1.policy().history != History::Linear
    {
        let words = "If you commit a fix on top, the rejected commit lands with it. To remove \
                     a secret, use `git commit --amend`.";
        notes.push(words.to_owned());
    }
    Ok(notes.into_iter().map(Note::ToDo).collect())
}

fn conflicting_lines(session: &Session, id: EntryId) -> Option<Bounded<ConflictingLines>> {
    let mut places = Vec::new();
    for file in conflicts_since(session, id)? {
        for piece in file.pieces {
            places.push(ConflictingLines {
                path: String::from_utf8_lossy(&file.path).into_owned(),
                first: piece.lines.start,
                last: piece.lines.start.max(piece.lines.end.saturating_sub(1)),
            });
        }
    }
    if places.is_empty() {
        None
    } else {
        Some(Bounded::first(places, PLACES_SHOWN))
    }
}

/// Tries the merge that would be the next step. If files conflict, the author has to merge by
/// hand. Commits that are not here count as free of conflicts.
fn find_conflicts(session: &Session, lost: &mut LostProposal) {
    let tally = &session.loaded.tally;
    let Some(Repeat {
        proposal,
        with: Replacement::Merged(commit),
    }) = lost.repeat
    else {
        return;
    };
    let Some(name) = lost.subject.ref_name() else {
        return;
    };
    // If Git fails here, the advice stays as it is. Following it reports the cause.
    let value = session.ref_value(name.as_str()).unwrap_or_default();
    let Some(onto) = next_move(tally, name, value).and_then(|next| next.from) else {
        return;
    };
    let conflicts = session
        .repo
        .merge_conflicts(onto, commit)
        .unwrap_or_default();
    if !conflicts.is_empty() {
        let place = session.repo.workplace(commit);
        let with = Replacement::MergedByHand { place, onto };
        lost.repeat = Some(Repeat { proposal, with });
        lost.conflicts = conflicts;
    }
}
