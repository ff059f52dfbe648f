//! The proposal that a new one replaces, and what the new one takes over from it.

use std::collections::BTreeSet;

use git_quorum_core::charter::History;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::RefProposal;

use crate::changes::discussion::former_members::is_inherited;
use crate::changes::landing::renew::vote_and_renew;
use crate::changes::planning::branch::Branch;
use crate::changes::planning::propose_request::{Propose, Target};
use crate::changes::planning::squash::Squash;
use crate::changes::signing::draft::Wanted;
use crate::changes::standing::proposal::ProposalState;
use crate::changes::versions::clearance::{forge_state, is_final};
use crate::changes::workspace::commits::rebased_commits;
use crate::changes::workspace::stack_files::Intent;
use crate::masking::mask_suspected;
use crate::session::ref_choice::choose_ref;
use crate::{Code, Error, Result, Session, Writer, hints};

/// A proposal that is to be replaced.
pub(super) struct Replaced {
    pub id: EntryId,
    pub change: RefProposal,
    is_withdrawn: bool,
    /// Whether only a new proposal can revive it: a stale forge proposal, or one under a former name.
    is_stale: bool,
}

impl Replaced {
    /// What a replacement takes over.
    pub(crate) fn intent(&self, session: &Session) -> Result<Intent> {
        // An objection passes to the proposal whose entry withdraws the objected one.
        let withdraws = !self.is_withdrawn || session.charter()?.1.policy().objections;
        // If the old commits are gone, the old text stays.
        let is_described = !self.has_text_of_commits(session).unwrap_or(false);
        Ok(Intent {
            name: self.change.name.clone(),
            title: self.change.title.clone(),
            description: is_described.then(|| self.change.text.clone()),
            because: self.change.because.clone(),
            approve: false,
            overrides: false,
            reason: None,
            withdraws: withdraws.then_some(self.id),
            revises: BTreeSet::from([session.change_id(self.id)]),
            revives: false,
            squashes: false,
            allows_credentials: false,
        })
    }

    fn is_linear(&self, session: &Session) -> bool {
        let tally = &session.loaded.tally;
        let dag = tally.dag();
        let first = tally.proposal(tally.first_version(self.id));
        let node = first.and_then(|it| dag.charter(dag.entry(it.place.entry).charter));
        tally.is_for_forge(self.id)
            || node.is_some_and(|node| node.charter.policy().history == History::Linear)
    }

    /// Whether its author asked to keep the commits, under linear history.
    pub(crate) fn kept_commits(&self, session: &Session) -> bool {
        let first = session.loaded.tally.ref_change(session.change_id(self.id));
        let Some((Some(from), Some(to))) = first.map(|it| (it.from, it.to)) else {
            return false;
        };
        let parents = session.loaded.objects().parents(to);
        self.is_linear(session) && !self.change.rewrite && parents.is_ok_and(|it| it != [from])
    }

    /// Whether its text came from the messages of its commits. Then so does that of a revision.
    fn has_text_of_commits(&self, session: &Session) -> Result<bool> {
        let first = session.loaded.tally.ref_change(session.change_id(self.id));
        let (Some(from), true) = (first.and_then(|it| it.from), self.is_linear(session)) else {
            return Ok(false);
        };
        let Some(&tip) = session.commits_of(self.id)?.first() else {
            return Ok(false);
        };
        let mut branch = Branch::read(session, &self.change.name, (from, tip), true)?;
        branch.drop_lower(session, self.id, from)?;
        let text = Squash::of(session, &branch, from)?.text(&self.change.title, None);
        // Release 0.8.0 masked a member's text by the guess too.
        Ok(mask_suspected(&text) == mask_suspected(&self.change.text))
    }
}

/// The member's own proposal whose id begins with these digits, if another one can replace it.
pub(super) fn find_replaced(writer: &Writer, typed: &str) -> Result<Replaced> {
    let session = writer.session();
    let tally = &session.loaded.tally;
    let id = session.proposal(typed)?;
    let short = session.change_id(id).short();
    let author = tally.proposal(id).map(|proposal| &proposal.author);
    if let Some(author) = author
        && author != writer.member()
        && !is_inherited(writer, id)
    {
        let message = format!("Proposal {short} is by {author}, so only {author} can replace it.");
        return Err(Error::new(Code::WouldNotCount, message).hint(hints::show(id)));
    }
    if is_final(tally, id) {
        let message = format!("Proposal {short} is decided, so nothing can replace it.");
        return Err(
            Error::new(Code::AlreadyDecided, message).hint(hints::status(session.change_id(id)))
        );
    }
    let change = tally.ref_change(id).cloned().ok_or_else(|| {
        let message = format!("Proposal {short} changes no ref, so no commit replaces it.");
        Error::new(Code::BadInput, message).hint(hints::withdraw(id))
    })?;
    Ok(Replaced {
        id,
        change,
        is_withdrawn: tally.is_withdrawn(id),
        is_stale: is_inherited(writer, id)
            || tally.proposal(id).is_some_and(|it| {
                it.is_for_forge() && forge_state(tally, it) == ProposalState::Stale
            }),
    })
}

/// Handles a request that would replace a proposal by an identical one. Makes the renewals that are
/// due, and returns the latest version if it is queued, decided, or an open renewal. Returns `None`
/// otherwise, and if the request asks for something else.
///
/// Why: a withdrawal counts for all versions. Their approvals would be lost for nothing.
pub(super) fn continuing_version(
    writer: &mut Writer,
    replaced: &Replaced,
    request: &Propose,
) -> Result<Option<EntryId>> {
    if replaced.is_withdrawn
        || writer.session().loaded.tally.is_for_forge(replaced.id)
        || !asks_for_the_same(writer.session(), replaced, request)?
    {
        return Ok(None);
    }
    vote_and_renew(writer)?;
    let session = writer.session();
    let tally = &session.loaded.tally;
    let latest = session.loaded.current_version(replaced.id);
    let is_renewed = latest != tally.first_version(replaced.id);
    let state = session.view(latest)?.state;
    let is_pending = state == ProposalState::Queued || (is_renewed && state.is_open());
    if is_pending || state.is_decided() {
        Ok(Some(latest))
    } else {
        Ok(None)
    }
}

/// Whether a request proposes the commit of a proposal again, in the same words.
fn asks_for_the_same(session: &Session, replaced: &Replaced, request: &Propose) -> Result<bool> {
    let (Target::Commit(revision) | Target::Merge(revision)) = &request.target else {
        return Ok(false);
    };
    let old = &replaced.change;
    if request.onto.is_some() && choose_ref(session, request.onto.as_deref())? != old.name {
        return Ok(false);
    }
    let has_new_title = request.title.as_ref().is_some_and(|new| *new != old.title);
    let has_new_text = request.text.as_ref().is_some_and(|new| *new != old.text);
    if has_new_title || has_new_text || !request.because.is_empty() {
        return Ok(false);
    }
    let tally = &session.loaded.tally;
    let Some(commit) = session.repo.resolve(revision)? else {
        return Ok(false);
    };
    let is_of_commit = |known: &RefProposal| {
        known.to == Some(commit) || session.loaded.authors_commit(known) == Some(commit)
    };
    let mut versions = tally.versions(replaced.id);
    Ok(
        versions.any(|id| tally.ref_change(id).is_some_and(is_of_commit))
            || (replaced.is_linear(session)
                && session.commits_of(replaced.id)?.contains(&commit)
                && !rebased_commits(session, replaced.id)?.contains(&commit)),
    )
}

/// Refuses to replace a proposal by the same one: its reviews would be lost for nothing.
pub(super) fn check_differs(replaced: &Replaced, wanted: &Wanted) -> Result<()> {
    if replaced.is_withdrawn || replaced.is_stale || !wanted.is_proposed_by(&replaced.change) {
        return Ok(());
    }
    let message = format!("Proposal {} proposes exactly this.", replaced.id.short());
    Err(Error::new(Code::NothingToPropose, message))
}
