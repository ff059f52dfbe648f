//! Finds the panel of a clone: by the id of its ledger, or by its forge, and never by a path.

use git_quorum_core::id::EntryId;
use git_quorum_repository::repo::{Keeper, PANEL_KEY, Repo};
use git_quorum_team::hints;
use git_quorum_team::session::settings::configured_member;
use git_quorum_team::session::{Session, pinned_ledger};
use git_quorum_team::{Code, Error, Result, parse_name};

use super::detect::forge_remote;
use super::document::Document;
use super::forge::address::{lasting, push_addresses};
use super::names::OWNER;
use super::request::Site;
use crate::service::state::{Home, Move, PanelHome, SignedSettings};
use crate::service::takeover::latest;

/// The setting that names the directory of an unfinished first run.
pub(super) const DRAFT_KEY: &str = "quorum.draft";

/// What a clone has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Situation {
    /// No ledger.
    New,
    /// A ledger whose home is a panel of this user.
    Own(EntryId),
    /// A ledger that `start` has created, whose panel is not on this machine.
    Lost(EntryId),
    /// A ledger whose home is elsewhere.
    Team(EntryId),
}

impl Situation {
    pub(crate) fn of(site: &Site<'_>) -> Result<Self> {
        let named = site.repo.config(PANEL_KEY)?.and_then(|id| id.parse().ok());
        let pinned = pinned_ledger(site.repo)?;
        for ledger in named.into_iter().chain(pinned) {
            let ledger = latest(site.home, ledger)?;
            if site.home.panel(ledger).repository().exists() {
                return Ok(Self::Own(ledger));
            }
        }
        let Some(ledger) = pinned else {
            return Ok(with_same_forge(site)?.map_or(Self::New, Self::Own));
        };
        let session = Session::open(site.repo.clone(), site.context)?;
        let has_owner = session.charter()?.1.may_override(&parse_name(OWNER)?);
        let has_left = Move::read(&site.home.panel(ledger))?.is_some();
        // Only a member who is no owner runs reviewers for a panel elsewhere.
        let is_team_member = match session.member()? {
            Some(member) => {
                !session.has_panel_elsewhere() || !session.charter()?.1.may_override(&member)
            }
            None => false,
        };
        if has_owner && (has_left || named.is_some() || !is_team_member) {
            return Ok(Self::Lost(ledger));
        }
        Ok(Self::Team(ledger))
    }
}

/// What ties a clone to a ledger whose panel is not on this machine.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Tie {
    /// `start` has connected it to the panel, which is gone.
    Connection,
    /// It has a member, who works through a remote.
    Member,
    /// Nothing, because the clone is new.
    Nothing,
}

impl Tie {
    pub(crate) fn of(repo: &Repo) -> Result<Self> {
        Ok(match repo.kind()?.keeper {
            Keeper::Panel { .. } => Self::Connection,
            Keeper::Team if configured_member(repo)?.is_some() => Self::Member,
            Keeper::Team => Self::Nothing,
        })
    }
}

/// Returns the panel that mirrors to this clone's forge. Two of them would fight over its branch.
fn with_same_forge(site: &Site<'_>) -> Result<Option<EntryId>> {
    let plain = |address: &str| {
        address
            .trim_end_matches('/')
            .trim_end_matches(".git")
            .to_owned()
    };
    // A clone without the usual branch can still be found by the address that it fetches from.
    let mut own = push_addresses(site.repo, None).unwrap_or_default();
    if let Some(forge) = forge_remote(site.repo)? {
        own.push(lasting(site.repo, &site.repo.fetch_address(&forge)?)?);
    }
    let is_own = |mirror: String| own.iter().any(|address| plain(address) == mirror);
    let mirror_of = |panel: &PanelHome| {
        // A panel without whole settings mirrors nothing.
        let signed = SignedSettings::read(&panel.settings()).ok()??;
        let document = Document::parse(Some(signed.text()), panel).ok()?;
        document.mirror().map(plain)
    };
    let mut panels = site.home.panels()?.into_iter();
    let found = panels.find(|panel| mirror_of(&panel.home).is_some_and(is_own));
    Ok(found.map(|panel| panel.ledger))
}

/// Returns the address of the service's dashboard. `None` if the service has no panel for this clone.
pub fn dashboard_of(repo: &Repo, home: &Home) -> Result<Option<String>> {
    if !pinned_ledger(repo)?.is_some_and(|ledger| home.panel(ledger).is_in_use()) {
        return Ok(None);
    }
    match home.address()? {
        Some(address) if home.is_served() => Ok(Some(address.dashboard())),
        _ => Err(Error::new(Code::ServiceDown, "The service is not running.")
            .hint(hints::start_service())),
    }
}
