//! Gets a charter of the owner decided by her panel.
//!
//! `start` casts the votes itself. The service may not be able to: its settings can name a program
//! that is gone.

use git_quorum_core::charter::{ProposedCharter, Version};
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::CharterProposal;
use git_quorum_team::changes::proposing::propose::Proposed;
use git_quorum_team::changes::reviewing::review::review;
use git_quorum_team::changes::reviewing::review_request::ReviewRequest;
use git_quorum_team::changes::signing::draft::approval;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::forge::ForgeEdit;
use git_quorum_team::charter::propose::{NextCharter, ProposeCharter, propose_charter, submit};
use git_quorum_team::charter::upgrade::{ProposeUpgrade, propose_upgrade};
use git_quorum_team::runtime::sync::sync;
use git_quorum_team::session::Session;
use git_quorum_team::{Answer, Code, Error, Participant, Result, WriteOptions, Writer};

use super::lost_entries::ensure_may_vote;
use super::owner::Owner;
use super::request::Site;
use crate::service::panel::context_of_panel;
use crate::service::state::PanelHome;

/// How many times each voter syncs at most, until a charter is decided.
const SYNCS: usize = 6;

pub(super) fn edited(edits: Vec<CharterEdit>, forge: &[ForgeEdit]) -> NextCharter {
    NextCharter::Edited {
        edit: CharterEdit::Several(edits),
        quorum: None,
        approvals: None,
        forge: forge.to_vec(),
    }
}

/// Changes the charter. Does nothing without edits.
pub(super) fn amend(
    site: &Site<'_>,
    (panel, owner): (&PanelHome, &Owner),
    edits: Vec<CharterEdit>,
    forge: &[ForgeEdit],
) -> Result<()> {
    if edits.is_empty() && forge.is_empty() {
        return Ok(());
    }
    let request = ProposeCharter {
        next: edited(edits, forge),
        title: "Change the panel".to_owned(),
        text: String::new(),
        approve: false,
    };
    decide(site, panel, owner, |writer| {
        propose_charter(writer, &request)
    })
}

/// Decides the charter of the genesis again, so that it has a proposal which takes comments.
pub(super) fn restate_first_charter(
    site: &Site<'_>,
    panel: &PanelHome,
    owner: &Owner,
) -> Result<()> {
    decide(site, panel, owner, |writer| {
        let (base, charter) = writer.session().charter()?;
        let proposal = CharterProposal {
            base,
            charter: ProposedCharter::Known(Box::new(charter.clone())),
            text: String::new(),
            title: "Put the maintainers on record".to_owned(),
        };
        submit(writer, proposal, Vec::new(), false)
    })
}

/// Upgrades the ledger until its charter can list a forge branch.
pub(super) fn upgrade(site: &Site<'_>, panel: &PanelHome, owner: &Owner) -> Result<()> {
    let request = ProposeUpgrade {
        text: String::new(),
        approve: false,
        // An untried panel has no gate that could confirm.
        confirmed: true,
    };
    while site.session_of(panel)?.charter()?.1.version() < Version::FOUR {
        decide(site, panel, owner, |writer| {
            propose_upgrade(writer, &request, Version::FOUR)
        })?;
    }
    Ok(())
}

/// Approves the proposal of a charter in place of the reviewers.
pub(super) fn override_charter(writer: &mut Writer, proposal: EntryId, why: &str) -> Result<()> {
    let node = writer.session().loaded.tally.dag().charter(proposal);
    let digest = node.map(|it| it.digest.to_string());
    let request = ReviewRequest {
        overrides: true,
        ..approval(proposal, why).into()
    };
    review(writer, request, digest.as_deref()).map(drop)
}

/// Proposes a charter as the owner, overrides, and casts the votes.
fn decide(
    site: &Site<'_>,
    panel: &PanelHome,
    owner: &Owner,
    propose: impl FnOnce(&mut Writer) -> Result<Answer<Proposed>>,
) -> Result<()> {
    ensure_may_vote(site, panel)?;
    let session = site.session_of(panel)?;
    let clone = session.repo.clone();
    let voters = Vec::from_iter(session.charter()?.1.voters().map(|it| it.name.clone()));
    let mut writer = Writer::open(session, site.context, &owner.options())?;
    let proposal = propose(&mut writer)?.view.proposal.id;
    override_charter(&mut writer, proposal, "The owner ran `git quorum start`.")?;
    drop(writer);

    let context = context_of_panel(site.context, &panel.0);
    let own = Vec::from_iter(voters.into_iter().filter(|name| panel.key(name).exists()));
    for name in own.iter().cycle().take(SYNCS * own.len()) {
        let session = Session::open(clone.clone(), &context)?;
        if session.loaded.tally.is_decided(proposal) {
            return Ok(());
        }
        let options = WriteOptions {
            member: Some(name.to_string()),
            key: Some(panel.key(name)),
            ..WriteOptions::default()
        };
        sync(&mut Participant::open(session, &context, &options)?)?;
    }
    let message = "The new charter is proposed, and not decided yet.";
    let next = "wait a minute, and repeat the command; after lost keys: git quorum start --again";
    Err(Error::new(Code::NotDecided, message).hint(next))
}
