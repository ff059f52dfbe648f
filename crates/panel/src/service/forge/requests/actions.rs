//! Carries out the writes to the forge that the reconciler has planned.
//!
//! A write that fails may still have happened. So whatever it concerns is read again before the
//! reconciler can plan it a second time.

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;
use git_quorum_forge::{
    CheckState, Error, MergeMethod, MergeOutcome, NewRequest, Result, UpdateOutcome,
};

use super::marker::{Marker, Purpose};
use super::reader::{Poll, Reader};
use super::reconciler::{Action, PageWrite};
use super::settings::STATUS;
use super::view::{ForgeView, LABEL, Refusal, SeenCi};
use crate::service::forge::schedule::Urgency;

/// The writes of one visit.
pub(super) struct Writes<'a> {
    poll: &'a Poll<'a>,
    reader: &'a mut Reader,
    /// The maintainers' logins as the reconciler knew them.
    planned_logins: BTreeMap<String, Option<String>>,
    has_merged: bool,
}

impl<'a> Writes<'a> {
    pub(crate) fn new(poll: &'a Poll<'a>, reader: &'a mut Reader) -> Self {
        Self {
            poll,
            planned_logins: reader.view.logins.clone(),
            reader,
            has_merged: false,
        }
    }

    /// Returns whether an action must wait for the next visit.
    pub(crate) fn must_wait(&self, action: &Action) -> bool {
        self.has_merged && matches!(action, Action::Merge { .. })
    }

    /// Calls the API for an action. The branch of [`Action::Open`] must be on the forge.
    pub(crate) fn perform(&mut self, action: &Action) -> Result<()> {
        let forge = self.poll.forge;
        match action {
            Action::SetStatus(commit, status) | Action::LinkStatus(commit, status) => {
                self.reader.forget_ci(*commit);
                forge.post_status(&commit.to_string(), status)
            }
            Action::ReplaceGreen(commit, status) => {
                self.reader.forget_ci(*commit);
                let mut shown = forge.statuses(&commit.to_string())?.into_iter();
                if shown.any(|it| it.context == STATUS && it.state == CheckState::Success) {
                    forge.post_status(&commit.to_string(), status)?;
                }
                Ok(())
            }
            Action::Write(number, write) => {
                self.reader.forget_conversation(*number);
                if !self.confirm_post(*number, &write.new_markers())? {
                    return Ok(());
                }
                match write {
                    PageWrite::Comment(body) => forge.post_comment(*number, body),
                    PageWrite::Review(review) => forge.post_review(*number, review),
                    PageWrite::Edit(post, body) => forge.edit_post(post, body),
                    PageWrite::Resolve {
                        thread,
                        is_resolved,
                    } => forge.resolve_thread(thread, *is_resolved),
                }
            }
            Action::RemoveLabel(number) => {
                forge.remove_label(*number, LABEL)?;
                self.reader.read_request(forge, *number)
            }
            Action::Open(_, request) => self.open(request),
            Action::Close(number) => {
                forge.close_request(*number)?;
                self.reader.read_request(forge, *number)
            }
            Action::DeleteBranch(branch) => forge.delete_branch(branch),
            Action::Update(number, head) => {
                match forge.update_branch(*number, &head.to_string())? {
                    UpdateOutcome::Accepted | UpdateOutcome::HeadMoved => {}
                    UpdateOutcome::Refused { message } => self.refuse(*number, message),
                }
                self.reader.read_request(forge, *number)
            }
            Action::Merge {
                number,
                head,
                method,
                ..
            } => self.merge(*number, *head, *method),
        }
    }

    /// Treats a failed merge or update as refused, so that the page says why, and the next request
    /// gets its turn. A spent budget comes back without anybody's help.
    pub(crate) fn note_failure(&mut self, action: &Action, error: &Error) {
        if let Action::Merge { number, .. } | Action::Update(number, _) = action
            && *error != Error::BudgetSpent
        {
            self.refuse(*number, error.to_string());
        }
    }

    /// Reads what may have changed since a post was planned, because it will notify people and
    /// cannot be taken back. Returns whether it is still right.
    fn confirm_post(&mut self, number: u64, markers: &[Marker]) -> Result<bool> {
        let has = |purpose| markers.iter().any(|it| it.purpose == purpose);
        if has(Purpose::Summary) {
            // A summary mentions nobody, so an edit can correct its logins.
            self.reader.forget_logins();
        }
        if has(Purpose::Call) {
            self.reader.read_logins(self.poll)?;
            if self.reader.view.logins != self.planned_logins {
                return Ok(false);
            }
        }
        let machines = self.reader.machines();
        if machines.is_empty() || !markers.iter().any(Marker::is_for_all_machines) {
            return Ok(true);
        }
        // A slow speaker may have been replaced meanwhile, or its predecessor may have caught up.
        let posts = self.poll.forge.posts(number)?;
        let is_posted = posts
            .iter()
            .filter(|it| machines.contains(&it.author.id))
            .flat_map(|it| Marker::all_in(&it.body))
            .any(|old| markers.iter().any(|new| new.repeats(&old)));
        Ok(!is_posted)
    }

    fn open(&mut self, new: &NewRequest) -> Result<()> {
        let request = match self.poll.forge.existing_request(new)? {
            Some(request) => request,
            None => self.poll.forge.open_request(new)?,
        };
        self.reader.update(request)
    }

    fn merge(&mut self, number: u64, head: Oid, method: MergeMethod) -> Result<()> {
        // The merge pins the head, but neither the target nor the result of CI.
        if !self.reader.confirm(self.poll, number, head)? {
            return Ok(());
        }
        // Until the forge answers, it may have merged.
        self.has_merged = true;
        match self.poll.forge.merge(number, &head.to_string(), method)? {
            MergeOutcome::Merged { .. } => {
                return self.reader.read_request(self.poll.forge, number);
            }
            MergeOutcome::HeadMoved => self.reader.read_request(self.poll.forge, number)?,
            MergeOutcome::Behind => {
                if let Some(seen) = self.reader.view.requests.get_mut(&number) {
                    seen.refusal = Some(Refusal::Behind);
                }
            }
            MergeOutcome::Refused { message } => {
                self.refuse(number, message);
                // Somebody may have turned the method off.
                self.reader.view.merge_methods = self.poll.forge.repository()?.merge_methods;
            }
        }
        self.has_merged = false;
        Ok(())
    }

    fn refuse(&mut self, number: u64, message: String) {
        if let Some(seen) = self.reader.view.requests.get_mut(&number) {
            let since = match seen.refusal {
                Some(Refusal::Because { since, .. }) => since,
                _ => self.poll.now,
            };
            seen.refusal = Some(Refusal::Because { message, since });
        }
    }
}

impl PageWrite {
    /// Returns the markers of the posts that the write adds.
    fn new_markers(&self) -> Vec<Marker> {
        match self {
            Self::Comment(body) => Marker::all_in(body).collect(),
            Self::Review(review) => {
                let at_lines = review.comments.iter().map(|it| it.body.as_str());
                at_lines
                    .chain([review.body.as_str()])
                    .flat_map(Marker::all_in)
                    .collect()
            }
            Self::Edit(..) | Self::Resolve { .. } => Vec::new(),
        }
    }
}

impl Action {
    /// Returns whether the action needs a push, which the branch of a new request does.
    pub(super) fn pushes(&self) -> bool {
        matches!(self, Self::Open(..))
    }

    /// A revocation does not wait for the forge, so no other write may delay the red status.
    pub(super) fn urgency(&self, view: &ForgeView) -> Urgency {
        match self {
            Self::ReplaceGreen(..) => Urgency::Urgent,
            Self::SetStatus(head, status)
                if status.state != CheckState::Success
                    && view.ci.get(head).is_some_and(SeenCi::is_green) =>
            {
                Urgency::Urgent
            }
            Self::Write(..) | Self::LinkStatus(..) => Urgency::Low,
            _ => Urgency::Ordinary,
        }
    }

    /// Says what the action does, for an error.
    pub(super) fn describe(&self) -> String {
        match self {
            Self::SetStatus(commit, _)
            | Self::LinkStatus(commit, _)
            | Self::ReplaceGreen(commit, _) => {
                format!("set the status of {}", commit.short())
            }
            Self::Write(number, PageWrite::Resolve { .. }) => {
                format!("resolve a thread of #{number}")
            }
            Self::Write(number, _) => format!("post on #{number}"),
            Self::RemoveLabel(number) => format!("remove the label from #{number}"),
            Self::Open(commit, _) => format!("open a pull request for {}", commit.short()),
            Self::Close(number) => format!("close #{number}"),
            Self::DeleteBranch(branch) => format!("delete the branch {branch}"),
            Self::Update(number, _) => format!("update the branch of #{number}"),
            Self::Merge { number, .. } => format!("merge #{number}"),
        }
    }
}
