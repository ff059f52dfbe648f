//! Private stacked changes: what they wait for, and what their authors must do if they cannot go on.
//!
//! Where the rules permit no stacked proposal, a change waits outside the ledger. Its view has the
//! form of a proposal's, so that commands and programs treat both alike.

use std::collections::BTreeSet;

use git_quorum_core::charter::{History, MemberName};
use git_quorum_core::consensus::{Need, Subject};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::RepoError;

use super::stack_files::{StackFiles, Stacked, Stage};
use crate::change_step::ChangeStep;
use crate::changes::landing::renewable::next_move;
use crate::changes::state::former_members::has_lost_its_author;
use crate::changes::state::open_steps::OpenSteps;
use crate::changes::state::proposal::ProposalView;
use crate::changes::state::status::{Blocker, Duty, ProposalState, StackStatus, Status, Turn};
use crate::error::{Error, Result};
use crate::hints;
use crate::session::{Session, find_id};
use crate::{Bounded, Code};

/// How many changes of a stack are followed. Only damaged records form a circle.
const DEPTH: usize = 1024;

/// How far the change below a stacked one is.
pub(super) enum Below {
    /// It is open or stacked, and has this id now.
    Open(EntryId),
    /// The ref has it, or will have it.
    Decided(EntryId),
    /// It will not land. `with` replaces it.
    Gone {
        id: EntryId,
        state: ProposalState,
        with: Option<EntryId>,
    },
}

impl Session {
    /// Returns the record of the stacked change whose id begins with these digits.
    pub(super) fn find_record(&self, typed: &str) -> Result<Option<Stacked>> {
        let files = StackFiles::of(self);
        match find_id(typed, "stacked change", files.ids()?.into_iter()) {
            Ok(id) => files.get(id),
            Err(error) if error.code == Code::Ambiguous => Err(error),
            Err(_) => Ok(None),
        }
    }

    /// The same, unless the digits name a proposal, or a stacked change that has become one.
    pub(super) fn find_stacked(&self, typed: &str) -> Result<Option<Stacked>> {
        match self.proposal(typed) {
            Err(error) if error.code == Code::NotFound => self.find_record(typed),
            _ => Ok(None),
        }
    }

    /// Returns the proposal that a stacked change has become. `error` says that no proposal has
    /// these digits.
    pub(crate) fn proposal_of_stacked(&self, typed: &str, error: Error) -> Result<EntryId> {
        if error.code != Code::NotFound {
            return Err(error);
        }
        let Some(record) = self.find_record(typed)? else {
            return Err(error);
        };
        match record.stage {
            Stage::Proposed(id) if self.loaded.tally.proposal(id).is_some() => Ok(id),
            Stage::Proposed(_) => Err(error),
            _ => {
                let id = record.id();
                let message = format!("{} is stacked, and has not been proposed.", id.short());
                Err(Error::new(Code::NotFound, message).hint(hints::status(id)))
            }
        }
    }

    /// Returns the view of the stacked change with these digits. `None` if it has become a proposal.
    pub fn stacked(&self, typed: &str) -> Result<Option<ProposalView>> {
        let record = self.find_stacked(typed)?;
        record.map(|it| self.stacked_view(&it)).transpose()
    }

    /// Returns the stacked changes of this clone that wait, lower ones first. With `author`, only
    /// those of that member.
    pub(crate) fn stacked_changes(&self, author: Option<&MemberName>) -> Result<Vec<ProposalView>> {
        let mut found = Vec::new();
        for record in StackFiles::of(self).waiting()? {
            if author.is_none_or(|author| *author == record.member) {
                let mut lower = self.changes_below(record.lower.id)?;
                lower.reverse();
                lower.push(record.id());
                found.push((lower, self.stacked_view(&record)?));
            }
        }
        found.sort_by(|a, b| a.0.cmp(&b.0));
        Ok(found.into_iter().map(|(_, view)| view).collect())
    }

    /// Returns a change, and those that it waits for. The last one does not wait.
    pub(crate) fn changes_below(&self, id: EntryId) -> Result<Vec<EntryId>> {
        let (files, mut ids, mut last) = (StackFiles::of(self), vec![id], id);
        while ids.len() < DEPTH
            && let Some(record) = files.get(last)?
        {
            last = match record.stage {
                Stage::Waiting => record.lower.id,
                Stage::Proposed(id) => id,
                Stage::Failed(_) | Stage::Replaced(_) | Stage::Withdrawn | Stage::Contained => {
                    break;
                }
            };
            ids.push(last);
        }
        ids.extend(self.loaded.tally.undecided_below(last));
        Ok(ids)
    }

    /// Fails if a change that is built on `lower` would wait for one that it `replaces`.
    pub(super) fn check_not_below(&self, replaces: &[EntryId], lower: EntryId) -> Result<()> {
        let below = self.changes_below(lower)?;
        let Some(old) = replaces.iter().find(|old| below.contains(old)) else {
            return Ok(());
        };
        let old = old.short();
        let upper = lower.short();
        let message = format!(
            "The commit is built on {upper}, which waits for {old}. So it cannot replace {old}."
        );
        let advice = format!(
            "move the revision below {upper} with git rebase -i, then: git quorum propose COMMIT \
             --replaces {old}; or add --keep-commits to propose everything as one change"
        );
        Err(Error::new(Code::BadInput, message).hint(advice))
    }

    /// Returns whether a commit has another one in its history. Servers drop the commits of withdrawn
    /// changes, and a faulty member can propose any object. Neither has ancestors here.
    pub(super) fn has_ancestor(&self, commit: Oid, ancestor: Oid) -> Result<bool> {
        match self.loaded.objects().is_ancestor(ancestor, commit) {
            Err(RepoError::Missing(_) | RepoError::Shallow(_) | RepoError::Malformed { .. }) => {
                Ok(false)
            }
            found => Ok(found?),
        }
    }

    /// Returns how far the lower change is. Follows a replacement that has the same commit.
    pub(super) fn below(&self, record: &Stacked) -> Result<Below> {
        let (files, mut id) = (StackFiles::of(self), record.lower.id);
        for _ in 0..DEPTH {
            let (state, with) = if self.loaded.tally.proposal(id).is_some() {
                let view = self.view(self.latest_version(id))?;
                if view.status.waits_for_turn() {
                    return Ok(Below::Open(id));
                }
                let waiting = files.waiting()?;
                let mut replacements = waiting.iter().filter(|it| {
                    it.intent.withdraws.map(|old| self.change_id(old)) == Some(view.change_id)
                });
                let with = view.status.replaced_by;
                (view.state, with.or(replacements.next().map(Stacked::id)))
            } else {
                match files.get(id)?.map(|lower| lower.stage) {
                    Some(Stage::Waiting | Stage::Failed(_)) => return Ok(Below::Open(id)),
                    Some(Stage::Proposed(proposal)) => {
                        id = proposal;
                        continue;
                    }
                    Some(Stage::Contained) => return Ok(Below::Decided(id)),
                    Some(Stage::Replaced(new)) => (ProposalState::Withdrawn, Some(new)),
                    Some(Stage::Withdrawn) | None => (ProposalState::Withdrawn, None),
                }
            };
            if state.is_open() {
                return Ok(Below::Open(id));
            }
            if state.is_decided()
                || (state == ProposalState::Contained && self.brings_nothing_of_lower(record)?)
            {
                return Ok(Below::Decided(id));
            }
            match with {
                Some(new) if self.commits_of(new)?.contains(&record.lower.commit) => id = new,
                _ => return Ok(Below::Gone { id, state, with }),
            }
        }
        Err(Error::internal("Stacked changes wait for each other."))
    }

    /// Returns whether a stacked change would bring no commit of a lower change whose edits the ref
    /// has from elsewhere. Nobody has decided the history of that change.
    fn brings_nothing_of_lower(&self, record: &Stacked) -> Result<bool> {
        if self.charter()?.1.policy().history == History::Linear {
            return Ok(true);
        }
        let name = &record.intent.name;
        let next = next_move(&self.loaded.tally, name, self.ref_value(name.as_str())?);
        match next.and_then(|it| it.from) {
            Some(value) => Ok(self
                .loaded
                .objects()
                .is_ancestor(record.lower.commit, value)?),
            None => Ok(false),
        }
    }

    /// Returns the commits that stand for a change in an author's history, the best one first.
    pub(crate) fn commits_of(&self, id: EntryId) -> Result<Vec<Oid>> {
        self.commits_among(id, &StackFiles::of(self).sources()?)
    }

    /// The same with [`StackFiles::sources`] at hand, for a caller that asks about many changes.
    pub(super) fn commits_among(&self, id: EntryId, sources: &[(Oid, Oid)]) -> Result<Vec<Oid>> {
        let files = StackFiles::of(self);
        let Some(change) = self.loaded.tally.ref_change(self.change_id(id)) else {
            return Ok(Vec::from_iter(files.get(id)?.map(|it| it.commit)));
        };
        let mut commits = Vec::new();
        for &(made, source) in sources {
            if change.to == Some(made) && self.loaded.objects().contains(source)? {
                commits.push(source);
            }
        }
        // A replacement also stands for the commits of earlier attempts, which have other files.
        let tree = |commit: Option<Oid>| self.loaded.objects().tree_of(commit?).ok();
        commits.sort_by_cached_key(|commit| tree(Some(*commit)) != tree(change.to));
        commits.extend(self.loaded.last_commits(change));
        commits.extend(self.rebased_commits(id)?);
        Ok(commits)
    }

    pub(super) fn stacked_view(&self, record: &Stacked) -> Result<ProposalView> {
        let mut status = Status::of(ProposalState::Withdrawn);
        if let Stage::Replaced(new) = record.stage {
            status.replaced_by = Some(new);
        } else if record.stage == Stage::Contained {
            status.state = ProposalState::Contained;
        } else if record.is_waiting() {
            let stack = self.stack_status(record)?;
            status.state = ProposalState::Stacked;
            status.blocker = Some(Blocker::Stack);
            if stack.obstacle.is_some() {
                let (member, duty) = (record.member.clone(), Duty::ProposeAgain);
                status.turns.push(Turn { member, duty });
            }
            status.stack = Some(stack);
        }
        Ok(ProposalView {
            id: record.id(),
            change_id: record.id(),
            subject: Subject::Ref(record.intent.name.clone()),
            title: record.intent.title.clone(),
            proposer: record.member.clone(),
            branch: None,
            state: status.state,
            status,
            from: Some(record.lower.commit),
            to: Some(record.commit),
            renews: None,
            parts: Vec::new(),
            batch: None,
            accepts: None,
            quorum: self.charter()?.1.threshold().q,
            approvals: BTreeSet::new(),
            rejections: BTreeSet::new(),
            failures: Vec::new(),
            conditions: Vec::new(),
            needs: Need::Nothing.name(),
            missing: BTreeSet::new(),
            rivals: Bounded::default(),
            rival_changes: Bounded::default(),
            open_steps: OpenSteps::default(),
        })
    }

    /// Returns what a stacked change waits for. It cannot go on if one below it cannot.
    fn stack_status(&self, record: &Stacked) -> Result<StackStatus> {
        let mut status = self.status_on_lower(record)?;
        if status.obstacle.is_some() {
            return Ok(status);
        }
        let files = StackFiles::of(self);
        for id in self.changes_below(status.waits_for)?.into_iter().rev() {
            if let Some(lower) = files.get(id)?
                && lower.is_waiting()
            {
                if let Some(why) = self.status_on_lower(&lower)?.obstacle {
                    status.obstacle = Some(format!("{} below it must go first: {why}", id.short()));
                    status.step = ChangeStep::Status(id);
                    status.is_stuck_below = true;
                }
                break;
            }
        }
        Ok(status)
    }

    /// Looks only at the change directly below.
    fn status_on_lower(&self, record: &Stacked) -> Result<StackStatus> {
        let (own, name) = (record.id(), &record.intent.name);
        let after = match &record.stage {
            Stage::Failed(failure) => failure.rebase_after,
            _ => None,
        };
        let rebase = |onto| ChangeStep::Rebase {
            commit: record.commit,
            place: self.repo.workplace(record.commit),
            after: after.unwrap_or(record.lower.commit),
            onto,
            replaces: Some(own),
        };
        let (waits_for, obstacle, step) = match (self.below(record)?, &record.stage) {
            (Below::Open(id), _) => (id, None, ChangeStep::OthersSync(own)),
            (Below::Decided(id), Stage::Failed(failure)) => {
                let own = own.short();
                let words = format!("to try again\nto give it up: git quorum withdraw {own}");
                let command = format!(
                    "git quorum propose {} --merge --replaces {own}",
                    record.commit
                );
                let step = failure
                    .conflicts_with
                    .map_or_else(|| ChangeStep::after(&words, &command), rebase);
                let why = failure.message.trim_end_matches('.').to_owned();
                (id, Some(why), step)
            }
            (Below::Decided(id), _) => (id, None, ChangeStep::Sync),
            (Below::Gone { id, state, with }, _) => {
                let short = id.short();
                let revision = with.map(|new| self.change_view(new)).transpose()?;
                let (last, state) = revision
                    .as_ref()
                    .map_or((id, state), |it| (it.id, it.state));
                let (why, onto) = match revision {
                    _ if state == ProposalState::Withdrawn => (
                        format!("{short} was withdrawn"),
                        self.ref_value(name.as_str())?,
                    ),
                    _ if has_lost_its_author(&self.loaded.tally, last) => (
                        format!("{short} is closed, because its author has left"),
                        self.ref_value(name.as_str())?,
                    ),
                    Some(new) if new.is_under_way() || new.is_done() => (
                        format!("{short} was replaced by {}", new.change_id.short()),
                        self.commits_of(new.change_id)?.first().copied(),
                    ),
                    _ if state == ProposalState::Contained => (
                        format!("another change has brought the edits of {short}"),
                        self.ref_value(name.as_str())?,
                    ),
                    _ => {
                        let short = self.change_id(last).short();
                        (format!("{short} is {state}, and needs a revision"), None)
                    }
                };
                (id, Some(why), onto.map_or(ChangeStep::Status(id), rebase))
            }
        };
        Ok(StackStatus {
            waits_for,
            obstacle,
            is_public: false,
            step,
            is_stuck_below: false,
            gone: None,
        })
    }
}
