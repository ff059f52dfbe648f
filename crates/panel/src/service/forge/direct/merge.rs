//! Brings foreign commits in: commits that reached the forge in another way than by a decision.
//!
//! The member of the mirror proposes a true merge, also where a fast-forward would do. A renewal of a
//! single commit is a cherry-pick, and the forge's branch would never become an ancestor.

use git_quorum_audit::account::MIRROR_MERGE;
use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Ident, MergeOutcome};
use git_quorum_team::changes::proposing::propose::{Propose, propose};
use git_quorum_team::changes::reviewing::review::withdraw;
use git_quorum_team::changes::signing::draft::expected_value;
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::changes::standing::status::ProposalState;
use git_quorum_team::changes::standing::turn::Duty;
use git_quorum_team::excerpt::{REASON, start_of};
use git_quorum_team::session::Session;
use git_quorum_team::{Context, Result, SHOWN, WriteOptions, Writer};

use super::landed::{LandedBranch, rewritten_values};
use crate::service::forge::condition::MirrorCondition;
use crate::service::forge::connection::Commits as _;

/// The member that proposes merges.
pub(crate) struct ForgeMerger<'a> {
    context: &'a Context,
    member: MemberName,
    options: WriteOptions,
    /// The last conflict, with the commit that had landed and that of the forge.
    conflict: Option<((Oid, Oid), MirrorCondition)>,
}

impl<'a> ForgeMerger<'a> {
    pub(crate) fn new(context: &'a Context, member: MemberName, options: WriteOptions) -> Self {
        Self {
            context,
            member,
            options,
            conflict: None,
        }
    }

    /// Takes the merge of the forge's commit a step further, and returns where it stands.
    pub(crate) fn advance(
        &mut self,
        session: &Session,
        landed: &LandedBranch,
        forge: Oid,
    ) -> Result<MirrorCondition> {
        if !session.repo.have_common_history(landed.commit, forge)? {
            return Ok(MirrorCondition::Unrelated { forge });
        }
        if restores_removed_commits(session, landed, forge)? {
            return Ok(MirrorCondition::RewriteDecided { forge });
        }
        if let Some(change) = merge_under_way(session, landed, forge)? {
            return Ok(MirrorCondition::Merging { forge, change });
        }
        let own = self.unfinished(session)?;
        if let Some(own) = &own
            && let Some(merged) = merged_by(session, own.change_id)
        {
            let change = own.change_id;
            if is_rejected(own) && merged == forge {
                return Ok(MirrorCondition::MergeRejected { forge, change });
            }
            // Later commits wait for the next merge. Otherwise a busy bot would restart the reviews.
            if goes_on(own) && session.loaded.objects().includes(forge, merged)? {
                return Ok(MirrorCondition::Merging { forge, change });
            }
        }
        match &self.conflict {
            Some((pair, conflict)) if *pair == (landed.commit, forge) => Ok(conflict.clone()),
            _ => self.propose(session, landed, forge, own.map(|it| it.change_id)),
        }
    }

    /// Withdraws a merge that has no more use.
    pub(crate) fn withdraw(&self, session: &Session) -> Result<()> {
        if let Some(own) = self
            .unfinished(session)?
            .filter(|it| !it.state.is_decided())
        {
            let reason = "The forge has no commits left to merge.";
            withdraw(&mut self.writer(session)?, own.id, reason)?;
        }
        Ok(())
    }

    /// Returns the member's last change, unless it has landed or is withdrawn.
    fn unfinished(&self, session: &Session) -> Result<Option<ProposalView>> {
        let tally = &session.loaded.tally;
        let own = tally.proposals_by(&self.member, 0).filter(|it| {
            let change = tally.ref_change(it.id);
            change.is_some_and(|change| !change.is_renewal_or_batch())
        });
        let Some(last) = own.last().filter(|it| !tally.is_withdrawn(it.id)) else {
            return Ok(None);
        };
        let view = session.view(session.latest_version(last.id))?;
        Ok(Some(view).filter(|it| it.state != ProposalState::Landed))
    }

    fn propose(
        &mut self,
        session: &Session,
        landed: &LandedBranch,
        forge: Oid,
        replaces: Option<EntryId>,
    ) -> Result<MirrorCondition> {
        let mut writer = self.writer(session)?;
        // The writer has synced, and `session` may lack a proposal of the step before.
        if let Some(change) = merge_under_way(writer.session(), landed, forge)? {
            return Ok(MirrorCondition::Merging { forge, change });
        }
        let (_, expected) = expected_value(&writer, &landed.branch)?;
        let onto = expected.unwrap_or(landed.commit);
        let commits = session.repo.commits_between(&[onto], forge)?;
        let title = match commits.len() {
            // A merge has just been decided.
            0 => return Ok(MirrorCondition::Pending),
            1 => "Merge 1 commit from the forge".to_owned(),
            count => format!("Merge {count} commits from the forge"),
        };
        let ident = Ident {
            name: self.member.to_string(),
            email: format!("{}@git-quorum.invalid", self.member),
            seconds: self.context.clock.entry_time(),
        };
        let message = format!("{title}\n");
        let merge = match session
            .repo
            .merge_except_lock_files(onto, forge, &message, &ident)?
        {
            MergeOutcome::Commit(merge) => merge,
            MergeOutcome::Conflict(mut paths) => {
                paths.truncate(SHOWN);
                let conflict = MirrorCondition::Conflict { forge, paths };
                self.conflict = Some(((landed.commit, forge), conflict.clone()));
                return Ok(conflict);
            }
        };
        let request = Propose {
            onto: Some(landed.branch.to_string()),
            replaces: replaces.map(|id| id.to_string()),
            text: Some(describe(session, &commits)?),
            approve: false,
            keep_commits: true,
            // The forge has these commits, whatever became of their proposals.
            revives: true,
            ..Propose::new(merge.to_string(), title)
        };
        let proposed = propose(&mut writer, self.context, &request)?;
        let change = proposed.view.proposal.change_id;
        Ok(MirrorCondition::Merging { forge, change })
    }

    fn writer(&self, session: &Session) -> Result<Writer> {
        let session = Session::open(session.repo.clone(), self.context)?;
        Writer::open(session, self.context, &self.options)
    }
}

/// Returns whether a merge would bring commits back that a decided rewrite has removed.
fn restores_removed_commits(session: &Session, landed: &LandedBranch, forge: Oid) -> Result<bool> {
    for old in rewritten_values(session, &landed.branch) {
        if session.loaded.objects().contains(old)?
            && session
                .loaded
                .objects()
                .restores(forge, old, landed.commit)?
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Returns a change of any member that brings the forge's commit, such as a merge by hand.
fn merge_under_way(
    session: &Session,
    landed: &LandedBranch,
    forge: Oid,
) -> Result<Option<EntryId>> {
    let objects = session.loaded.objects();
    for view in session.open_proposals(usize::MAX)?.shown {
        if let Some(to) = view.to
            && view.subject.ref_name() == Some(&landed.branch)
            && view.parts.is_empty()
            && goes_on(&view)
            && objects.contains(to)?
            && objects.is_ancestor(forge, to)?
        {
            return Ok(Some(view.change_id));
        }
    }
    Ok(None)
}

/// Returns the commit of the forge that a change merges. `None` if the merge is no longer here.
fn merged_by(session: &Session, change: EntryId) -> Option<Oid> {
    let merge = session.loaded.tally.ref_change(change)?.to?;
    session.loaded.objects().parents(merge).ok()?.pop()
}

fn is_rejected(view: &ProposalView) -> bool {
    match view.status.blocker() {
        Some(Blocker::Objection | Blocker::FailedCheck) => true,
        Some(Blocker::Person) => !view.rejections.is_empty(),
        _ => false,
    }
}

/// Returns whether a change can land without its author. Before format 3, only the author renews.
fn goes_on(view: &ProposalView) -> bool {
    let waits_for_author = view.status.due_from(&Duty::Renew).eq([&view.proposer]);
    view.state == ProposalState::Decided
        || (view.state.is_open() && !is_rejected(view) && !waits_for_author)
}

/// Returns the text of the proposal, which lists the newest commits.
fn describe(session: &Session, commits: &[Oid]) -> Result<String> {
    let mut text = format!("{MIRROR_MERGE}\n");
    for commit in commits.iter().take(SHOWN) {
        let head = session.loaded.objects().commit_head(*commit)?;
        let [author, title] =
            [head.author, head.title].map(|it| start_of(&quote::line(&it), REASON));
        text += &format!("\n{} {title} ({author})", commit.short());
    }
    Ok(text)
}
