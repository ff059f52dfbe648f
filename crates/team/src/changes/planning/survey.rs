//! Reads what the planner must know about a branch: its commits, and their traces of changes.

use std::cell::OnceCell;
use std::collections::BTreeSet;

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Carried, Objects};

use super::branch_change::{BRANCHES, Head};
use super::change_commits::{ChangeCommits, StandIns, changes_to_plan};
use super::compared::Compared;
use super::implied_ref::implied_ref;
use super::own_commits::{commits_made_here, has_proposed_first, is_by_another};
use super::plan::{Change, Health, Role, Situation, Title, Top, Traces};
use super::propose_request::{Propose, Target};
use crate::changes::discussion::former_members::has_lost_its_author;
use crate::changes::standing::blocker::Blocker;
use crate::changes::standing::origins::Origins;
use crate::changes::standing::proposal::ProposalView;
use crate::changes::standing::stopped::is_stopped;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::versions::stacks::withdrawn_below;
use crate::changes::workspace::commits::{changes_below, last_commit_in, rebased_commits};
use crate::changes::workspace::same_work::{Likeness, Work};
use crate::changes::workspace::stack_files::{BranchRecord, Lower, StackFiles, Stage};
use crate::session::ref_choice::choose_ref;
use crate::{Result, Session};

/// A branch that a member proposes.
pub(crate) struct Survey<'a> {
    pub session: &'a Session,
    pub member: &'a MemberName,
    pub head: &'a Head,
    pub request: &'a Propose,
    pub record: Option<BranchRecord>,
    /// The commits that no protected branch has, children before their parents.
    pub commits: Vec<Oid>,
    /// The changes that were proposed from this branch, by the ids that they have now.
    pub proposed_here: Vec<EntryId>,
    /// The last of them, by the id in its record.
    pub last_change: Option<EntryId>,
    /// The branch of which the author proposes only the lower part.
    whole: Option<Head>,
    made_here: OnceCell<Vec<Work>>,
}

/// What a survey has found.
pub(crate) struct Findings {
    pub situation: Situation,
    /// The commits that the positions of the planner stand for.
    pub commits: Vec<Oid>,
    /// A foreign change to which the branch adds nothing but merges.
    pub only_foreign: Option<EntryId>,
}

impl Findings {
    /// Returns whether commits of the branch repeat edits of a change.
    pub(crate) fn overlaps(&self, id: EntryId) -> bool {
        let mut changes = self.situation.changes.iter();
        changes.any(|it| it.id == id && !it.traces.kin.is_empty())
    }
}

/// An undecided or gone change, before it is compared with the branch.
struct Candidate {
    role: Role,
    commits: ChangeCommits,
}

impl<'a> Survey<'a> {
    pub(crate) fn new(
        session: &'a Session,
        member: &'a MemberName,
        head: &'a Head,
        request: &'a Propose,
    ) -> Result<Self> {
        let landed = Vec::from_iter(session.protected_branches()?.into_values());
        let record = head.record(session)?;
        let whole = head.whole(session)?;
        let mut records = Vec::from_iter(record.clone());
        if let Some(whole) = &whole {
            records.extend(whole.record(session)?);
        }
        Ok(Self {
            session,
            member,
            head,
            request,
            record,
            proposed_here: changes_of(session, &records)?,
            last_change: records.first().map(|it| it.change),
            whole,
            commits: session.repo.commits_between(&landed, head.tip)?,
            made_here: OnceCell::new(),
        })
    }

    fn objects(&self) -> &'a Objects {
        self.session.loaded.objects()
    }

    /// Returns the last commit of the branch, even if the author proposes only its lower part.
    pub(crate) fn whole_tip(&self) -> Oid {
        self.whole.as_ref().unwrap_or(self.head).tip
    }

    /// Returns the commits of the branch at which a decided change ends.
    pub(super) fn decided_commits(&self, stand_ins: &StandIns) -> BTreeSet<Oid> {
        let commits = self.commits.iter().copied();
        BTreeSet::from_iter(commits.filter(|it| stand_ins.is_decided(self.session, *it)))
    }

    /// Returns the change that was last proposed from here, or its revision.
    pub(crate) fn recorded_change(&self) -> Option<ProposalView> {
        // A restored clone may lack the change of a record.
        self.session.change_view(self.record.as_ref()?.change).ok()
    }

    /// Returns whether the branch has not moved since it was last proposed.
    pub(crate) fn is_proposed_as_it_is(&self) -> bool {
        self.record
            .as_ref()
            .is_some_and(|it| it.tip == self.head.tip)
    }

    pub(crate) fn ref_name(&self) -> Result<RefName> {
        match &self.request.onto {
            Some(onto) => choose_ref(self.session, Some(onto)),
            None => implied_ref(self.session, &Target::Commit(self.head.tip.to_string())),
        }
    }

    pub(crate) fn title_for(&self, view: &ProposalView) -> Title {
        match &self.request.title {
            None => Title::NotGiven,
            Some(title) if *title == view.title || self.given_title(view) == Some(title) => {
                Title::Same
            }
            Some(_) => Title::New,
        }
    }

    /// Returns the title that the author gave a change. One of a single commit has its subject instead.
    pub(crate) fn given_title(&self, view: &ProposalView) -> Option<&String> {
        let record = self.record.as_ref()?;
        record
            .title
            .as_ref()
            .filter(|_| record.change == view.change_id)
    }

    /// Returns whether the tip stands for a change because its author has caught up.
    pub(crate) fn has_caught_up(&self, view: &ProposalView) -> Result<bool> {
        let copies = rebased_commits(self.session, view.change_id)?;
        Ok(copies.contains(&self.head.tip))
    }

    /// Compares the branch with all undecided changes.
    pub(crate) fn read(&self, top: Top) -> Result<Findings> {
        let stand_ins = StandIns::read(self.session)?;
        let candidates = self.candidates(top, &stand_ins)?;
        let mut bases = self.decided_commits(&stand_ins);
        let mut foreign = None;
        for Candidate { role, commits } in &candidates {
            for &end in commits.ends.iter().filter(|it| self.commits.contains(it)) {
                if *role == Role::Foreign && !self.is_her_commit(commits.id, end)? {
                    bases.insert(end);
                    foreign = Some(commits.id);
                }
            }
        }
        for candidate in candidates.iter().filter(|it| it.role == Role::Foreign) {
            bases.extend(self.replaced_ends(candidate.commits.id)?);
        }
        let mut commits = self.commits_above(bases)?;
        let mut is_merge = Vec::new();
        for &commit in &commits {
            is_merge.push(self.objects().parents(commit)?.len() > 1);
        }
        let only_foreign = foreign.filter(|_| !is_merge.contains(&false));
        if commits.is_empty() {
            commits.push(self.head.tip);
            is_merge.push(false);
        }
        let mut changes = Vec::new();
        if !candidates.is_empty() {
            let branch = Compared::read(self.objects(), &commits)?;
            for candidate in &candidates {
                changes.extend(self.compare(candidate, &candidates, &branch, top)?);
            }
        }
        Ok(Findings {
            situation: Situation {
                is_merge,
                changes,
                top,
                is_detached: self.head.is_detached(),
                ..Situation::default()
            },
            commits,
            only_foreign,
        })
    }

    /// Returns the commits at which the branch has earlier versions of a foreign change. The rules for
    /// abandoned commits decide about those.
    fn replaced_ends(&self, id: EntryId) -> Result<Vec<Oid>> {
        let loaded = &self.session.loaded;
        let mut ends = Vec::new();
        for old in replaced_changes(&loaded.tally, id) {
            let changes = loaded.tally.ref_change(old).into_iter();
            for end in changes.flat_map(|it| loaded.last_commits(it)) {
                if self.commits.contains(&end) && !self.is_her_commit(old, end)? {
                    ends.push(end);
                }
            }
        }
        Ok(ends)
    }

    /// Returns the commits that are neither these nor their ancestors, the oldest first.
    pub(super) fn commits_above(&self, mut bases: BTreeSet<Oid>) -> Result<Vec<Oid>> {
        let mut above = Vec::new();
        for &commit in &self.commits {
            if bases.contains(&commit) {
                bases.extend(self.objects().parents(commit)?);
            } else {
                above.push(commit);
            }
        }
        above.reverse();
        Ok(above)
    }

    /// Returns the changes of the branch's stack from the bottom up, and then all other undecided ones.
    fn candidates(&self, top: Top, stand_ins: &StandIns) -> Result<Vec<Candidate>> {
        let session = self.session;
        let tally = &session.loaded.tally;
        let named = match top {
            Top::Replaces(id) => Some(id),
            _ => None,
        };
        let recorded = self.recorded_change();
        let current = named.or(recorded.as_ref().map(|it| it.change_id));
        let mut stack = Vec::new();
        let recorded_ids = self.record.iter().map(|it| it.change);
        for id in recorded_ids
            .chain(recorded.as_ref().map(|it| it.change_id))
            .chain(named)
        {
            stack.extend(changes_below(session, id)?.into_iter().rev());
        }
        let earlier = self.earlier_changes()?;
        let mut undecided = changes_to_plan(session, self.member)?;
        let origins = Origins::of(session)?;
        let mut roles = Vec::<(EntryId, Role)>::new();
        for id in stack.iter().copied().chain(undecided.clone()) {
            let is_undecided = undecided.remove(&id);
            let role = if roles.iter().any(|it| it.0 == id) {
                continue;
            } else if !is_undecided {
                match self.role_if_gone(id, current)? {
                    Some(role) => role,
                    None => continue,
                }
            } else if named == Some(id) {
                Role::Current
            } else if is_by_another(tally, id, self.member) || origins.is_elsewhere(id) {
                Role::Foreign
            } else if current == Some(id) {
                Role::Current
            } else if stack.contains(&id) {
                Role::Below
            } else if earlier.contains(&id) {
                Role::Earlier
            } else {
                Role::Loose
            };
            roles.push((id, role));
        }
        let mut name = None;
        if self.request.onto.is_some() {
            name = Some(self.ref_name()?);
        }
        let mut candidates = Vec::new();
        for (id, role) in roles {
            if !has_lost_its_author(tally, id)
                && let Some(mut commits) = ChangeCommits::read(session, id, stand_ins)?
                && name.as_ref().is_none_or(|it| *it == commits.name)
            {
                let record = self.record.as_ref().filter(|it| it.change == id);
                commits.ends.extend(record.map(|it| it.tip));
                candidates.push(Candidate { role, commits });
            }
        }
        Ok(candidates)
    }

    /// Returns the other changes that were proposed from here, by the ids that they have now.
    fn earlier_changes(&self) -> Result<Vec<EntryId>> {
        let files = StackFiles::of(self.session);
        let mut ids = Vec::new();
        for &id in self.record.iter().flat_map(|it| &it.earlier) {
            ids.push(files.present_id(id)?);
        }
        Ok(ids)
    }

    /// Returns `None` for a decided change, and for the current one, which she may take up again.
    fn role_if_gone(&self, id: EntryId, current: Option<EntryId>) -> Result<Option<Role>> {
        let session = self.session;
        let tally = &session.loaded.tally;
        let revision = match StackFiles::of(session).get(id)?.map(|it| it.stage) {
            _ if current == Some(id) => return Ok(None),
            Some(Stage::Replaced(new)) => Some(new),
            Some(Stage::Withdrawn) => None,
            None if tally.is_withdrawn(id) && !tally.was_decided(id) => session.successor(id),
            _ => return Ok(None),
        };
        let view = revision.map(|it| session.change_view(it)).transpose()?;
        let revision = view.map(|it| it.change_id);
        Ok(Some(Role::Gone { revision }))
    }

    /// Returns `None` if the change has nothing to do with the branch.
    fn compare(
        &self,
        candidate: &Candidate,
        all: &[Candidate],
        branch: &Compared<'_>,
        top: Top,
    ) -> Result<Option<Change>> {
        let Candidate { role, commits } = candidate;
        let id = commits.id;
        let is_here = role.is_own() && self.proposed_here.contains(&id);
        let weakest = match role {
            // The lower part of a branch has no record of its own.
            Role::Loose if is_here && self.whole.is_some() => Likeness::Probable,
            _ => weakest_likeness(*role),
        };
        let mut traces = branch.traces_of(commits, weakest)?;
        if role.is_own() && traces.end.is_none() {
            // A protected branch can have its commits without their edits.
            let is_swallowed = role.is_in_stack() && self.has_in_history(commits)?;
            if self.is_beneath(commits) || (is_swallowed && *role != Role::Current) {
                return Ok(None);
            }
            traces.has_common_file = is_swallowed;
            // Unchanged copies of all its commits leave nothing to search for.
            if !traces.has_copies() {
                branch.add_holders(&mut traces, &spans_of(candidate, all), role.is_in_stack())?;
                if is_here && self.may_be_committed_anew(candidate)? {
                    let title = self.session.change_view(id)?.title;
                    traces.kin = branch.kin_of(commits, &title, self.request.title.as_deref())?;
                }
            }
        }
        if *role == Role::Foreign {
            if self.is_beneath(commits)
                || self.commits.is_empty()
                || !self.replaced_ends(id)?.is_empty()
            {
                return Ok(None);
            }
            self.forget_her_commits(&mut traces, commits, branch)?;
        }
        let has_traces = traces.end.is_some()
            || !traces.holders.is_empty()
            || !traces.kin.is_empty()
            || traces.alike.iter().any(|it| !it.is_empty());
        if !has_traces && !matches!(role, Role::Current | Role::Below | Role::Earlier) {
            return Ok(None);
        }
        let mut change = Change {
            id,
            role: *role,
            lower: commits.lower,
            is_on_other_branch: false,
            title: Title::NotGiven,
            traces,
            health: Health::default(),
        };
        if let Role::Gone { .. } = role {
            return Ok(Some(change));
        }
        let view = self.session.change_view(id)?;
        if !view.is_under_way() && !view.state.is_lost() {
            return Ok(None);
        }
        if *role == Role::Foreign {
            let is_for_this_ref = commits.name == self.ref_name()?;
            return Ok(is_for_this_ref.then_some(change));
        }
        if *role != Role::Current {
            change.is_on_other_branch = self.is_on_other_branch(commits)?;
            // A repetition has taken its place, or the branch has only a copy of it.
            let is_copy = change.is_on_other_branch && change.traces.end.is_none();
            if view.status.replaced_by.is_some() || (is_copy && *role != Role::Below) {
                return Ok(None);
            }
        }
        change.title = self.title_for(&view);
        if change.title == Title::New && *role == Role::Current && top != Top::Revises {
            for alike in &mut change.traces.alike {
                alike.retain(|it| it.1 > Likeness::Probable);
            }
        }
        change.health = self.health_of(&view)?;
        if change.health.cannot_land
            && let Some(span) = commits.span
        {
            change.traces.has_common_file |= branch.has_common_file(span)?;
        }
        Ok(Some(change))
    }

    /// Returns whether commits without a header of a change of this branch may be that change. They
    /// are other work if she has left it for a new task, or if another branch keeps it.
    fn may_be_committed_anew(&self, candidate: &Candidate) -> Result<bool> {
        let Candidate { role, commits } = candidate;
        let is_last = match &self.whole {
            Some(whole) => {
                let has_it = last_commit_in(self.session, commits.id, whole.tip)?.is_some();
                !has_it && whole.unsettled_change(self.session)? == Some(commits.id)
            }
            None => role.is_in_stack(),
        };
        let is_named_by_branch = *role == Role::Current && !self.head.is_detached();
        Ok(is_last && (is_named_by_branch || !self.is_on_other_branch(commits)?))
    }

    /// Returns whether the branch has a change below the commits that are planned.
    fn is_beneath(&self, commits: &ChangeCommits) -> bool {
        commits.ends.iter().any(|it| self.commits.contains(it))
    }

    pub(super) fn has_in_history(&self, commits: &ChangeCommits) -> Result<bool> {
        for &end in &commits.ends {
            if self.session.has_ancestor(self.head.tip, end)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn health_of(&self, view: &ProposalView) -> Result<Health> {
        let session = self.session;
        let status = &view.status;
        let is_stuck = match &status.stack {
            None => view.status.is_outdated(),
            // While a change below it is stuck, nothing says whether these can be outvoted.
            Some(stack) if stack.is_public => {
                stack.obstacle.is_some() && !view.rejections.is_empty()
            }
            Some(_) => {
                let record = StackFiles::of(session).get(view.id)?;
                record.is_some_and(|it| matches!(it.stage, Stage::Failed(_)))
            }
        };
        Ok(Health {
            cannot_land: is_stuck || status.waits_for_author() || is_stopped(session, view),
            is_criticised: !view.rejections.is_empty()
                || matches!(
                    status.blocker(),
                    Some(Blocker::Objection | Blocker::FailedCheck)
                ),
            has_lost_lower: withdrawn_below(&session.loaded.tally, view.change_id).is_some(),
            is_caught_up: self.has_caught_up(view)?,
            needs_new_proposal: false,
            is_retitled: false,
            needs_turn: status.needs_turn(),
        })
    }

    fn is_on_other_branch(&self, commits: &ChangeCommits) -> Result<bool> {
        let session = self.session;
        let mut branches = session.repo.list(&[BRANCHES])?;
        branches.remove(self.head.name());
        for (name, &tip) in &branches {
            if session.covers(name)? {
                continue;
            }
            // A commit that the request names by its id belongs to the branch that has it.
            if !self.head.is_branch_or_head() && session.has_ancestor(tip, self.head.tip)? {
                continue;
            }
            let record = StackFiles::of(session).branch(name)?;
            if record.is_some_and(|it| it.change == commits.id) {
                return Ok(true);
            }
            for &end in &commits.ends {
                if session.has_ancestor(tip, end)? {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Anybody can propose her commits, or copies of them. They remain hers.
    fn forget_her_commits(
        &self,
        traces: &mut Traces,
        theirs: &ChangeCommits,
        branch: &Compared<'_>,
    ) -> Result<()> {
        for (alike, &commit) in traces.alike.iter_mut().zip(&theirs.own) {
            let Some(work) = alike.first().and_then(|it| branch.work_at(it.0)) else {
                continue;
            };
            if self.has_made(work)? || self.is_her_commit(theirs.id, commit)? {
                alike.clear();
            }
        }
        Ok(())
    }

    fn is_her_commit(&self, id: EntryId, commit: Oid) -> Result<bool> {
        if !is_by_another(&self.session.loaded.tally, id, self.member) {
            return Ok(false);
        }
        Ok(self.made_here()?.iter().any(|it| it.commit == commit)
            || has_proposed_first(self.session, self.member, &Lower { id, commit })?)
    }

    /// Returns whether this working tree has made a commit, or the original of it.
    fn has_made(&self, work: &Work) -> Result<bool> {
        for made in self.made_here()? {
            if made.likeness(self.objects(), work)? >= Some(Likeness::Certain) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn made_here(&self) -> Result<&[Work]> {
        if let Some(works) = self.made_here.get() {
            return Ok(works);
        }
        let mut works = Vec::new();
        for commit in commits_made_here(self.session)? {
            works.push(Work::of(self.objects(), commit)?);
        }
        Ok(self.made_here.get_or_init(|| works))
    }
}

/// Returns the changes that records name, and their revisions.
fn changes_of(session: &Session, records: &[BranchRecord]) -> Result<Vec<EntryId>> {
    let files = StackFiles::of(session);
    let mut ids = Vec::new();
    for record in records {
        for &id in record.earlier.iter().chain([&record.change]) {
            let id = files.present_id(id)?;
            ids.push(session.successor(id).map_or(id, |it| session.change_id(it)));
        }
    }
    Ok(ids)
}

/// Only the records of the branch make up for a subject that has changed.
fn weakest_likeness(role: Role) -> Likeness {
    match role {
        Role::Current | Role::Below => Likeness::Probable,
        // She has edited a withdrawn commit because she still wants it.
        Role::Gone { revision: None } => Likeness::Unchanged,
        _ => Likeness::Certain,
    }
}

/// Returns the edits of a change, and then those together with each change of the stack above it,
/// which may have overwritten some.
fn spans_of(candidate: &Candidate, all: &[Candidate]) -> Vec<Carried> {
    let Some(own) = candidate.commits.span else {
        return Vec::new();
    };
    let mut spans = vec![own];
    let mut lower = candidate.commits.id;
    for upper in all.iter().filter(|it| it.role.is_in_stack()) {
        if upper.commits.lower == Some(lower)
            && let Some(span) = upper.commits.span
        {
            lower = upper.commits.id;
            spans.push(Carried { to: span.to, ..own });
        }
    }
    spans
}
