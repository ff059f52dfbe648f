//! The real [`Connection`]: Git and HTTP.

use std::cell::RefCell;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_forge::Forge;
use git_quorum_repository::repo::{RefPush, Repo};
use git_quorum_repository::store::lazily_despite_damage;
use git_quorum_team::session::Session;
use git_quorum_team::{Context, Error, Result};

use super::condition::ForgeResult;
use super::connection::{Commits, Connection, Listing};
use super::driver::DriverSettings;
use super::follow::follow_forge;
use super::intake::{Findings, Intake};
use super::publication::{Offer, Updates};
use super::remote::ForgeRemote;
use crate::service::state::Rival;

/// The connection of one thread.
pub(super) struct Network {
    settings: DriverSettings,
    remote: ForgeRemote,
    /// The panel's clone, and its remote with the gate.
    clone: Repo,
    home: Option<String>,
    context: Context,
    pub stop: Arc<AtomicBool>,
    /// `None` until the token is read.
    api: RefCell<Option<Arc<dyn Forge>>>,
    /// The last comparison that found nothing to push. Refs can differ for good, as after a refused
    /// commit, and would otherwise be fetched and judged at each poll.
    settled: RefCell<Option<(Offer, Listing)>>,
    /// What the gate did not take at the last poll.
    refusals: RefCell<Vec<String>>,
}

impl Network {
    pub(crate) fn new(
        settings: &DriverSettings,
        clone: &Repo,
        home: Option<String>,
        context: &Context,
    ) -> Result<Self> {
        Ok(Self {
            settings: settings.clone(),
            remote: ForgeRemote::new(&clone.polling(), &settings.mirror)?,
            clone: clone.clone(),
            home,
            context: context.clone(),
            stop: Arc::default(),
            api: RefCell::default(),
            settled: RefCell::default(),
            refusals: RefCell::default(),
        })
    }

    /// Returns whether only the panel's clone lacks an entry. A rival stops the panel for good, so
    /// a damaged clone must not pass for one.
    fn is_at_home(&self, rival: &Rival, home: &str) -> Result<bool> {
        let mut session = Session::open(self.clone.clone(), &self.context)?;
        session.fetch(home)?;
        Ok(session.loaded.tally.dag().find(rival.entry).is_some())
    }

    /// Gives the gate the branches in a listing. Returns whether one of them has moved.
    fn follow_branches(&self, listed: &Listing) -> Result<bool> {
        let requests = self.settings.requests.as_ref();
        let Some(copy) = requests.and_then(|it| it.copy.as_ref()) else {
            return Ok(false);
        };
        let mut has_moved = false;
        for (name, value) in listed {
            if name.starts_with("refs/heads/")
                && let Ok(branch) = name.parse::<RefName>()
                && self.clone.open_other(copy)?.read(name)? != Some(*value)
            {
                if !self.clone.objects()?.contains(*value)? {
                    let fetched = self.fetch(std::slice::from_ref(name));
                    fetched.map_err(|it| it.error("fetch from the forge"))?;
                }
                follow_forge(&self.clone, copy, &branch, *value)?;
                has_moved = true;
            }
        }
        Ok(has_moved)
    }
}

impl Connection for Network {
    fn api(&self) -> Result<Arc<dyn Forge + '_>> {
        if let Some(api) = self.api.borrow().clone() {
            return Ok(api);
        }
        let Some(settings) = &self.settings.requests else {
            return Err(Error::internal(
                "Direct mode has asked for the forge's API.",
            ));
        };
        let api: Arc<dyn Forge> = settings.connect(self.clone.environment())?.into();
        self.api.replace(Some(api.clone()));
        Ok(api)
    }

    fn forget_token(&self) {
        self.api.take();
    }

    fn list(&self, patterns: &[&str]) -> ForgeResult<Listing> {
        self.remote.list_matching(patterns)
    }

    fn fetch(&self, names: &[String]) -> ForgeResult<()> {
        self.remote.fetch_refs(names)
    }

    fn push(&self, updates: &[RefPush]) -> ForgeResult<()> {
        self.remote.push(updates)
    }

    fn push_lfs_files(&self, branch: &RefName, old: Option<Oid>, new: Oid) -> ForgeResult<()> {
        self.remote.push_lfs_files(branch, old, new)
    }

    fn commits(&self) -> ForgeResult<Box<dyn Commits + '_>> {
        Ok(Box::new(self.remote.repo.objects()?))
    }

    fn updates(&self, offer: &Offer, listed: &Listing) -> ForgeResult<Updates> {
        let compared = Some((offer.clone(), listed.clone()));
        if *self.settled.borrow() == compared {
            return Ok(Updates::default());
        }
        let updates = lazily_despite_damage(|| offer.updates(&self.remote, listed))?;
        if updates.refs.is_empty() && !updates.is_partial {
            self.settled.replace(compared);
        }
        Ok(updates)
    }

    fn take_lanes(&self, listed: &Listing) -> Result<Findings> {
        let Some(home) = &self.home else {
            return Err(Error::internal("The relay has no gate."));
        };
        // First, because a branch that is older than the ledger looks rewritten.
        let followed = self.follow_branches(listed);
        let mut findings = lazily_despite_damage(|| {
            let session = Session::open(self.clone.clone(), &self.context)?;
            Intake::new(session, &self.remote, home, listed)?.run(&self.settings.members)
        })?;
        match followed {
            Ok(has_moved) => findings.has_relayed |= has_moved,
            // The lanes had to go on all the same. They may hold the charter that cures this.
            Err(error) => {
                findings.must_repeat = true;
                findings.refusals.push(error.message);
            }
        }
        if let Some(rival) = &findings.rival
            && self.is_at_home(rival, home)?
        {
            findings.rival = None;
        }
        // A forge moves the refs of a push one by one, so a lane can show before its commits.
        let earlier = self.refusals.replace(findings.refusals.clone());
        findings.must_repeat |= findings.refusals != earlier;
        findings.refusals.retain(|it| earlier.contains(it));
        Ok(findings)
    }

    fn sleep(&self, pause: Duration) {
        self.context.clock.sleep(pause);
    }

    fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }
}
