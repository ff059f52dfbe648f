//! What `propose` has done, and what its author should hear about that.

use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use schemars::JsonSchema;
use serde::Serialize;

use super::plan_view::{LeftBehind, PlanView};
use crate::answer::Answer;
use crate::changes::planning::proposal_step::next_hint;
use crate::changes::reading::change_view::facts_for_author;
use crate::changes::reading::merged::shown_paths;
use crate::changes::reading::show::paths;
use crate::changes::signing::others_work::note_on_withheld_approval;
use crate::changes::standing::conflicts::conflicts_with_open_changes;
use crate::changes::standing::proposal::ProposalView;
use crate::error::Result;
use crate::session::Session;
use crate::session::machines::Machine;
use crate::session::writer::Writer;
use crate::{Bounded, Note};

/// What was proposed.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Proposed {
    /// The proposal. Only this clone knows the id of a stacked change that is not public.
    pub id: EntryId,
    /// Whether the member had proposed the same before.
    pub existing: bool,
    /// The proposal that was withdrawn in its favour. Absent if it replaces none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub replaces: Option<EntryId>,
    /// What a proposed charter changes, in words. Empty for proposals of refs.
    pub changes: Vec<String>,
    /// The paths that the proposal adds, removes or changes. Empty for a charter.
    pub files: Bounded<String>,
    /// Entries that were appended, in order.
    pub entries: Vec<EntryId>,
    /// The proposal as it is now.
    pub proposal: ProposalView,
}

impl Proposed {
    /// Without a `step`, the answer has the member's usual one.
    pub(crate) fn answer(
        writer: &Writer,
        id: EntryId,
        existing: bool,
        step: Option<Hint>,
    ) -> Result<Answer<Self>> {
        let proposal = writer.session().view(id)?;
        let files = paths(writer.session(), proposal.from, proposal.to);
        Ok(Self::of(writer, proposal, files, existing, step))
    }

    fn of(
        writer: &Writer,
        proposal: ProposalView,
        files: Bounded<String>,
        existing: bool,
        step: Option<Hint>,
    ) -> Answer<Self> {
        let session = writer.session();
        let member = Some(writer.member());
        let next = step.or_else(|| next_hint(session, &proposal, member));
        let view = Self {
            id: proposal.id,
            existing,
            replaces: None,
            changes: Vec::new(),
            files,
            entries: writer.appended().to_vec(),
            proposal,
        };
        Answer::yes(view)
            .next(next)
            .notes(session.daily_notes(member))
    }

    /// The same for a change that may be stacked.
    fn of_change(writer: &Writer, id: EntryId, existing: bool) -> Result<Answer<Self>> {
        let session = writer.session();
        let Some(proposal) = session.stacked(&id.to_string())? else {
            let objections = session.loaded.tally.objections(id).into_iter();
            let passed = objections.filter(|it| it.rejected != session.change_id(id));
            let notes = passed.map(|it| Note::ObjectionPassed {
                member: it.member,
                rejected: it.rejected,
            });
            return Ok(Self::answer(writer, id, existing, None)?.notes(notes));
        };
        let objects = session.loaded.objects();
        let paths = objects.changed_paths(proposal.from, proposal.to)?;
        let files = shown_paths(&paths);
        Ok(Self::of(writer, proposal, files, existing, None))
    }
}

/// A change that `propose` has signed or stacked, or has found as it is.
pub struct Submitted {
    pub id: EntryId,
    /// Whether the member had asked for the same before.
    pub(super) existing: bool,
    /// Whether she has only caught up with the protected branch since.
    pub(super) is_caught_up: bool,
    pub(super) replaces: Option<EntryId>,
    pub(super) notes: Vec<Note>,
    /// What she should hear about the changes around this one.
    pub(super) remarks: Vec<String>,
    /// The changes that the same run has signed below it, each after the one that it replaces.
    pub(super) lower_revisions: Vec<(EntryId, EntryId)>,
    /// What became of the other changes of the branch.
    pub plan: PlanView,
}

impl Submitted {
    pub(super) fn as_before(id: EntryId) -> Self {
        Self {
            id,
            existing: true,
            is_caught_up: false,
            replaces: None,
            notes: Vec::new(),
            remarks: Vec::new(),
            lower_revisions: Vec::new(),
            plan: PlanView::default(),
        }
    }

    /// Returns what the author should hear while she can still replace the change.
    pub(crate) fn warnings(&self, session: &Session) -> Vec<String> {
        // The change is signed by now, so a warning that cannot be made must not fail the command.
        self.read_warnings(session).unwrap_or_else(|error| {
            vec![format!(
                "The change could not be inspected: {}",
                error.message
            )]
        })
    }

    fn read_warnings(&self, session: &Session) -> Result<Vec<String>> {
        let view = match session.stacked(&self.id.to_string())? {
            Some(view) => view,
            None => session.view_without_rivals(self.id)?,
        };
        let mut warnings = session.warnings(&view)?;
        warnings.extend(note_on_withheld_approval(session, view.change_id));
        warnings.extend(self.plan.left_behind.iter().map(LeftBehind::warning));
        warnings.extend(self.remarks.iter().cloned());
        if self.is_caught_up {
            warnings.push(format!(
                "Your branch has the same commits as {0} on a newer base, so that change stays and \
                 keeps its approvals. To replace it anyway, add --replaces {0}.",
                view.change_id.short()
            ));
        }
        if !self.existing {
            warnings.extend(conflicts_with_open_changes(session, &view)?);
            warnings.extend(facts_for_author(session, &view)?);
        }
        Ok(warnings)
    }

    pub fn answer(self, writer: &Writer) -> Result<Answer<Proposed>> {
        let warnings = self.warnings(writer.session());
        let mut answer = Proposed::of_change(writer, self.id, self.existing)?;
        answer.view.replaces = self.replaces;
        Ok(answer
            .notes(self.notes)
            .notes(warnings.into_iter().map(Note::ToDo))
            .notes(note_on_machines(writer.session())?))
    }
}

/// A single panel keeps a change private until its reviewers have approved it.
fn note_on_machines(session: &Session) -> Result<Option<Note>> {
    if Machine::all_in(session.charter()?.1).is_empty() {
        return Ok(None);
    }
    let text = "The commit is published on the forge before the reviews, because the other \
                machines read it there.";
    Ok(Some(Note::ToDo(text.to_owned())))
}
