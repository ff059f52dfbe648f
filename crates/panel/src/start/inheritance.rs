//! Carries the rejections of pull requests into a new ledger (`ledger-spec/succession.md`, section 4).

use std::collections::BTreeSet;

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_and;
use git_quorum_team::changes::messages::notice_format::{InheritedRejection, Notice};
use git_quorum_team::changes::versions::inherited::last_without_history;
use git_quorum_team::excerpt::{REASON, start_of};
use git_quorum_team::{Result, Session, Writer};

use super::forge::access::forge_error;
use super::forge::connection::Connection;
use super::owner::Owner;
use super::request::Site;
use crate::service::forge::{load_lanes, unknown_lanes};
use crate::start::standing_rejections::standing_rejections;

/// What a new ledger must know about the requests that are older than itself.
#[derive(Default)]
pub(super) struct Inheritance {
    /// The numbers of the open requests.
    open: BTreeSet<u64>,
    rejections: BTreeSet<InheritedRejection>,
    /// The highest number of a request whose reviews may be lost.
    last_without_history: Option<u64>,
}

impl Inheritance {
    /// Returns the inheritance if the old ledger is gone.
    pub(crate) fn without_ledger(forge: &Connection) -> Result<Self> {
        let listed = forge.api.open_requests();
        let requests = listed.map_err(|it| forge_error("list the open pull requests", &it))?;
        let open = BTreeSet::from_iter(requests.iter().map(|it| it.number));
        Ok(Self {
            last_without_history: open.last().copied(),
            open,
            rejections: BTreeSet::new(),
        })
    }

    /// Reads the old ledger, with the entries that only the forge has. An owner or another machine
    /// may have rejected a request while this panel was down.
    pub(crate) fn of_ledger(site: &Site<'_>, forge: &Connection, old: EntryId) -> Result<Self> {
        let mut inheritance = Self::without_ledger(forge)?;
        let mut session = site.home_session(old)?;
        let mut lanes = forge
            .remote
            .list(&format!("{}*", session.loaded.refs.prefix()))?;
        let is_published = !lanes.is_empty();
        let unknown = unknown_lanes(&session.loaded, &lanes);
        if !unknown.is_empty() {
            lanes.retain(|name, _| unknown.contains(name));
            forge.remote.fetch_objects(&unknown)?;
            let tips = Vec::from_iter(lanes.values().map(Oid::to_string));
            site.repo.copy_into(&session.repo, &tips)?;
            load_lanes(&mut session.loaded, &lanes)?;
        }
        let tally = &session.loaded.tally;
        inheritance.rejections =
            standing_rejections(tally, session.charter()?.1, &inheritance.open);
        // The copy in a clone can be of any age.
        if is_published || site.home.panel(old).repository().exists() {
            inheritance.last_without_history = last_without_history(tally);
        }
        Ok(inheritance)
    }

    /// Says what follows for the open requests, in a line each.
    pub(crate) fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for rejection in self
            .rejections
            .iter()
            .filter(|it| self.open.contains(&it.request))
        {
            let end = if rejection.by_owner {
                "an owner approves it"
            } else {
                "the findings are fixed, or a person ends them"
            };
            lines.push(format!(
                "#{} stays rejected until {end}. {} wrote: {}",
                rejection.request,
                rejection.member,
                quote::line(&start_of(rejection.text.trim(), REASON))
            ));
        }
        let held = Vec::from_iter(
            self.open
                .iter()
                .filter(|it| Some(**it) <= self.last_without_history),
        );
        if !held.is_empty() {
            lines.push(format!(
                "Earlier reviews may be lost, so the panel will not merge {} without an owner's approval.",
                with_and(held.iter().map(|it| format!("#{it}")))
            ));
        }
        lines
    }

    /// Signs the notices in the panel's clone of the new ledger. Call it before that panel can run.
    pub(crate) fn sign(&self, site: &Site<'_>, clone: &Repo, owner: &Owner) -> Result<()> {
        let mut notices = Vec::from_iter(self.rejections.iter().cloned().map(Notice::Inherits));
        notices.extend(self.last_without_history.map(Notice::LacksHistory));
        let session = Session::open(clone.clone(), site.context)?;
        if notices.is_empty() && session.noted()?.is_empty() {
            return Ok(());
        }
        let genesis = session.ledger();
        let mut writer = Writer::open(session, site.context, &owner.options())?;
        for notice in notices {
            writer.append_uncounted(notice.on(genesis))?;
        }
        // The owner may never write here again, so her start cannot wait for another entry.
        for seen in writer.session().unsigned(writer.member())? {
            writer.append_uncounted(seen.on(genesis))?;
        }
        writer.finish(&[]).map(drop)
    }
}
