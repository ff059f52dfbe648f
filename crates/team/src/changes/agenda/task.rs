//! One thing that a member can do now, with its command.

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::store::is_ledger_of_start;
use git_quorum_repository::wording::with_and;
use schemars::JsonSchema;
use serde::Serialize;

use crate::change_step::ChangeStep;
use crate::changes::attention::{Need, NeedKind};
use crate::changes::discussion::findings::SignedFinding;
use crate::changes::forge::request::RequestView;
use crate::changes::standing::proposal::ProposalView;
use crate::hints;
use crate::session::Session;

/// Something that a member can do now.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Task {
    /// What to do.
    pub kind: TaskKind,
    /// The proposal, or the question.
    pub proposal: EntryId,
    /// The id of its first version. Renewals keep it.
    pub change_id: EntryId,
    /// Its title.
    pub title: String,
    /// Who made it.
    pub proposer: MemberName,
    /// The branch that its author has named. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub branch: Option<String>,
    /// Why it is due, in a few words. Empty if the kind says everything.
    pub reason: String,
    /// What reviewers found, if the task is to revise.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub findings: Vec<SignedFinding>,
    /// The pull request of the proposal. Absent if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<RequestView>,
    /// The next step.
    #[serde(skip)]
    pub(crate) step: ChangeStep,
    /// What `reason` is about, as ids and kinds. Only a task about an own change has them.
    #[serde(skip)]
    pub(crate) grounds: Vec<String>,
    /// The entry with the comment, if the task is to read one, or to run a check because of one.
    #[serde(skip)]
    pub comment: Option<EntryId>,
}

/// A kind of task. The order is the one in which to do them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum TaskKind {
    /// Remove what holds changes up, such as a stopped watcher, or find an agent for a change.
    Unblock,
    /// Judge the proposal.
    Review,
    /// Run a check on the proposal, and report the result.
    Check,
    /// Propose the answer to a question.
    Answer,
    /// Fix the member's own proposal, which was rejected or failed a check.
    Revise,
    /// Propose the member's own work again, because a rival was decided or the ref has moved on.
    ProposeAgain,
    /// Cast the votes that are due.
    Vote,
    /// Move the ref to the decision.
    Land,
    /// Read a comment, and reply if it asks for that.
    Comment,
    /// Read a question that has no answer.
    Question,
    /// Look at a decided change that was sampled at random, and that the member has not reviewed.
    SpotCheck,
    /// Propose a stacked change whose lower change is decided. Any sync does that.
    Propose,
}

impl TaskKind {
    /// Returns the heading under which a page shows such a task.
    pub fn label(self) -> &'static str {
        match self {
            Self::Unblock => "Held up",
            Self::Review => "Your review",
            Self::Check => "Your check",
            Self::Answer => "Your answer",
            Self::Revise | Self::ProposeAgain => "Your revision",
            Self::Vote | Self::Propose => "Your sync",
            Self::Land => "Your landing",
            Self::Comment => "New comment",
            Self::Question => "Open question",
            Self::SpotCheck => "Your spot check",
        }
    }
}

/// How a list shows what to do about a task.
pub struct Instructions {
    /// One line for a shell.
    pub command: String,
    /// The command in a sentence. `None` if it needs no words.
    pub advice: Option<String>,
    /// What the command deletes or drops.
    pub warning: Option<String>,
}

impl Task {
    /// Returns the task to review a first version.
    pub fn to_review(id: EntryId, title: &str, by: &MemberName) -> Self {
        Self::new(TaskKind::Review, id, title, by, ChangeStep::Review(id))
    }

    /// Returns whether the list of this member leaves the task out, because these needs of the owner
    /// say the same. The owner of a panel has only needs.
    pub fn is_covered_by(&self, needs: &[Need], session: &Session, member: &MemberName) -> bool {
        let is_owner = session
            .loaded
            .charter()
            .is_some_and(|own| own.is_owner(member));
        if is_owner && is_ledger_of_start(&session.loaded.tally) {
            return true;
        }
        let mut own = needs
            .iter()
            .filter(|need| need.change_id == Some(self.change_id));
        own.any(|need| match need.kind {
            // An author can still revise such a change.
            NeedKind::Waive => is_owner && self.kind == TaskKind::Check,
            NeedKind::Unblock => self.kind == TaskKind::Unblock,
            _ => true,
        })
    }

    /// Returns what to do about the task.
    pub fn hint(&self) -> Hint {
        self.step.hint()
    }

    /// Returns the hint in the form for lists, where each task has a command.
    pub fn instructions(&self) -> Instructions {
        let hint = self.hint();
        let show = hints::show(self.change_id).text;
        let (command, words) = match (&self.step, hint.command) {
            (_, None) => (show, hint.text),
            // Only its author can say that she has given a proposal up.
            (ChangeStep::Withdraw(_), Some(withdraw)) => {
                let words =
                    format!("repeat the command that made it, and close the old one: {withdraw}");
                (show, words)
            }
            (ChangeStep::Repeat(repeat), Some(command)) => (command, repeat.advice()),
            (ChangeStep::CatchUp { .. } | ChangeStep::Other(_), Some(command)) => {
                (command, hint.text)
            }
            (_, Some(command)) => (command.clone(), command),
        };
        Instructions {
            advice: Some(words).filter(|it| *it != command),
            command,
            warning: hint.warning,
        }
    }

    /// Returns a task about a first version or a question, without a reason.
    pub(super) fn new(
        kind: TaskKind,
        id: EntryId,
        title: &str,
        by: &MemberName,
        step: ChangeStep,
    ) -> Self {
        Self {
            kind,
            proposal: id,
            change_id: id,
            title: title.to_owned(),
            proposer: by.clone(),
            branch: None,
            reason: String::new(),
            findings: Vec::new(),
            request: None,
            step,
            grounds: Vec::new(),
            comment: None,
        }
    }

    pub(super) fn of(
        kind: TaskKind,
        view: &ProposalView,
        mut reason: String,
        step: ChangeStep,
    ) -> Self {
        // The title of a batch only counts its parts.
        if !view.parts.is_empty() {
            let parts = with_and(view.parts.iter().map(|part| part.short()));
            let separator = if reason.is_empty() { "" } else { "; " };
            reason = format!("a batch of {parts}{separator}{reason}");
        }
        Self {
            proposal: view.id,
            request: view.status.request.clone(),
            branch: view.branch.clone(),
            reason,
            ..Self::new(kind, view.change_id, &view.title, &view.proposer, step)
        }
    }
}
