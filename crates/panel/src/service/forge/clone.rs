//! The real [`PanelClone`]: a session on the panel's clone, and the files in its directory.

use std::path::{Path, PathBuf};

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Period;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::store::{ForgeDraft, request_proposal};
use git_quorum_team::logs::{MaskedLog, store_log};
use git_quorum_team::runtime::events::{Event, EventKind};
use git_quorum_team::session::Session;
use git_quorum_team::session::ref_choice::choose_ref;
use git_quorum_team::{Context, Result, WriteOptions};

use super::condition::MirrorCondition;
use super::connection::Commits;
use super::direct::landed::LandedBranch;
use super::direct::merge::ForgeMerger;
use super::direct::mirror::MirrorClone;
use super::direct::state::MirrorState;
use super::driver::{DriverSettings, PanelClone};
use super::follow::follow_forge;
use super::publication::{Publication, Publisher};
use super::requests::history::{Branch, Memo};
use super::requests::reconciler::{History, NewProposal};
use super::requests::tracker::RequestClone;
use crate::service::state::StateFile;

/// The setting of the panel's clone which shows that its mirror has had a memory.
const HAS_RUN_KEY: &str = "quorum.mirrored";

/// What lasts from one step to the next.
pub(crate) struct CloneState<'a> {
    pub(super) settings: DriverSettings,
    pub(super) context: &'a Context,
    /// The directory of the panel.
    directory: PathBuf,
    merger: ForgeMerger<'a>,
    publisher: Publisher,
    memo: Memo,
    /// Whether the clone is known to have [`HAS_RUN_KEY`].
    is_marked: bool,
}

/// The clone during one step.
pub(super) struct OpenClone<'s, 'a> {
    pub state: &'s mut CloneState<'a>,
    pub session: &'s Session,
    /// Gets each new condition of the mirror, with the owner's next step.
    pub announce: &'s mut dyn FnMut(Event, Option<Hint>),
}

impl<'a> CloneState<'a> {
    /// `options` say how the member of the mirror writes.
    pub(crate) fn new(
        settings: DriverSettings,
        directory: &Path,
        context: &'a Context,
        options: WriteOptions,
    ) -> Self {
        Self {
            merger: ForgeMerger::new(context, settings.mirror.member.clone(), options),
            settings,
            context,
            directory: directory.to_owned(),
            publisher: Publisher::default(),
            memo: Memo::default(),
            is_marked: false,
        }
    }
}

impl PanelClone for OpenClone<'_, '_> {
    fn branch(&self) -> Result<RefName> {
        choose_ref(self.session, self.state.settings.mirror.branch.as_deref())
    }

    fn publication(&mut self) -> Result<&Publication> {
        // In direct mode, a missing entry could decide a rewrite, after which less is published.
        if !self.session.is_fetch_incomplete()
            || self.session.loaded.tally.period(&self.branch()?).is_some()
        {
            self.state.publisher.update(self.session)?;
        }
        Ok(self.state.publisher.publication())
    }
}

impl MirrorClone for OpenClone<'_, '_> {
    fn commits(&self) -> &dyn Commits {
        self.session.loaded.objects()
    }

    fn landed(&self) -> Result<LandedBranch> {
        LandedBranch::read(self.session, self.branch()?)
    }

    fn has_news(&self, known: &LandedBranch) -> Result<bool> {
        let session = self.session;
        let is_unchanged = session.loaded.tally.dag().entries().len() == known.entries
            && session.ref_value(known.branch.as_str())? == Some(known.commit);
        // Without all entries, nobody can say whether the value of the branch is decided.
        Ok(!is_unchanged && !session.is_fetch_incomplete())
    }

    fn stored_state(&self) -> Result<Option<MirrorState>> {
        MirrorState::stored(&self.state.directory)
    }

    fn has_had_state(&self) -> Result<bool> {
        Ok(self.session.repo.local_config(HAS_RUN_KEY)?.is_some()
            || StateFile::MIRROR.path(&self.state.directory).exists()
            || self.session.succession()?.is_some())
    }

    fn store_state(&mut self, state: &MirrorState) -> Result<()> {
        state.write(&self.state.directory)?;
        let repo = &self.session.repo;
        if !self.state.is_marked && repo.local_config(HAS_RUN_KEY)?.is_none() {
            repo.set_config(HAS_RUN_KEY, "true")?;
        }
        self.state.is_marked = true;
        Ok(())
    }

    fn announce(&mut self, state: &MirrorState) {
        let reason = state.describe();
        let event = match state.condition {
            // A push that is due is no news.
            MirrorCondition::Pending => return,
            MirrorCondition::Current => Event::of_remote(EventKind::Mirrored, reason),
            MirrorCondition::Merging { change, .. } => {
                Event::of_proposal(self.session, change, EventKind::Diverged, reason)
            }
            MirrorCondition::MergeRejected { change, .. } => {
                Event::of_proposal(self.session, change, EventKind::Unmirrored, reason)
            }
            _ => Event::of_remote(EventKind::Unmirrored, reason),
        };
        (self.announce)(event, state.next_step());
    }

    fn advance_merge(&mut self, landed: &LandedBranch, forge: Oid) -> Result<MirrorCondition> {
        self.state.merger.advance(self.session, landed, forge)
    }

    fn withdraw_merge(&mut self) -> Result<()> {
        self.state.merger.withdraw(self.session)
    }
}

impl RequestClone for OpenClone<'_, '_> {
    fn store_log(&self, log: &MaskedLog) {
        store_log(&self.session.repo, log);
    }

    fn follow(&mut self, branch: &RefName, value: Oid) -> Result<()> {
        if let Some(settings) = &self.state.settings.requests
            && let Some(copy) = &settings.copy
            && self.session.ref_value(branch.as_str())? != Some(value)
        {
            follow_forge(&self.session.repo, copy, branch, value)?;
        }
        Ok(())
    }

    fn histories<'s>(&'s mut self, branches: &[(&'s Period, Oid)]) -> Result<Vec<impl History>> {
        Branch::walk_all(self.session, branches, &mut self.state.memo)
    }

    fn proposal(&mut self, new: &NewProposal) -> Result<RefProposal> {
        let loaded = &self.session.loaded;
        let charter = self.session.charter()?.1;
        let draft = ForgeDraft::new(&new.period, charter, new.from, &new.title, &new.text);
        Ok(request_proposal(
            &loaded.tally,
            loaded.objects(),
            draft,
            new.tree,
        )?)
    }
}
