//! Keeps a project and its ledger together. It refuses a second panel for a project that names a
//! ledger, and it brings the name into a branch that is already protected.

use std::time::{Duration, Instant};

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_gate::clone::POLL_HEADER;
use git_quorum_repository::repo::Repo;
use git_quorum_team::changes::proposing::propose::{Propose, propose};
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::instructions::{self, Guidance};
use git_quorum_team::session::Session;
use git_quorum_team::session::project::{LEDGER_FILE, Naming, WAYS_IN};
use git_quorum_team::{Code, Error, Note, Result, Writer};

use super::detect::{self, forge_remote};
use super::forge::connection::Connection;
use super::forge::own_request::{self, OwnRequest};
use super::locate::Situation;
use super::names::REMOTE;
use super::owner::Owner;
use super::request::{Site, Start};

/// How long `start` waits for the tests of its commit. The panel goes on afterwards.
const LANDING_TIME: Duration = Duration::from_secs(120);
const LANDING_POLL: Duration = Duration::from_millis(300);

/// Fails if the project names a ledger, because two panels would fight over its branch.
///
/// `--again` goes on without that ledger's history. A person confirms that, and otherwise the
/// returned note says so.
pub(super) fn check_named_ledger(site: &Site<'_>, request: &Start) -> Result<Option<Note>> {
    // A later step explains a missing branch, or takes it from the forge.
    let Ok((branch, own)) = detect::branch(site.repo, request.protect.as_deref()) else {
        return Ok(None);
    };
    let commit = newest_commit(site.repo, branch.as_str(), own)?;
    let ledger = match Naming::of(&site.repo.objects()?, commit)? {
        Naming::Ledger(ledger) => ledger,
        Naming::Unreadable if !request.again => return Err(unreadable_name(commit)),
        Naming::Absent | Naming::Declined | Naming::Unreadable => return Ok(None),
    };
    if request.again {
        let warning = format!(
            "{LEDGER_FILE} names the ledger {}, but neither this clone nor the forge has it. The \
             new ledger does not continue it, and has NONE of its decisions. To keep them, use \
             --again in a clone that has the old ledger instead.",
            ledger.short()
        );
        if site.person.is_none() {
            return Ok(Some(Note::Install(warning)));
        }
        site.confirm(&[warning])?;
        return Ok(None);
    }
    let message = format!(
        "Another panel already protects this project: {LEDGER_FILE} names its ledger {}. A second \
         one would fight with it over {}, so nothing was created.",
        ledger.short(),
        RefName::shorten(branch.as_str())
    );
    let next = format!(
        "{WAYS_IN}\nif that panel is gone for good, or this is a fork: git quorum start --again"
    );
    Err(Error::new(Code::LedgerExists, message).hint(next))
}

fn unreadable_name(commit: Oid) -> Error {
    let message = format!(
        "{LEDGER_FILE} has no readable ledger id in the commit {}. Another panel may protect this \
         project, so nothing was created.",
        commit.short()
    );
    let next = "repair the file: it must be plain UTF-8, with the id on a line of its own\n\
                if the project has no panel, commit the file's removal, and run: git quorum start";
    Error::new(Code::LedgerExists, message).hint(next)
}

/// Returns the forge's value of a branch, unless the clone's `own` value contains it. The clone
/// may be older than the panel.
fn newest_commit(repo: &Repo, branch: &str, own: Oid) -> Result<Oid> {
    let Some(remote) = forge_remote(repo)? else {
        return Ok(own);
    };
    // A forge that is away must not stop `start`. Its trial of the mirror reports that.
    let listed = repo.ls_remote(&remote, &[branch]).unwrap_or_default();
    let Some(&tip) = listed.get(branch) else {
        return Ok(own);
    };
    if !repo.objects()?.contains(tip)? {
        repo.fetch(&remote, &[branch.to_owned()])?;
    }
    let is_current = repo.objects()?.is_ancestor(tip, own)?;
    Ok(if is_current { own } else { tip })
}

/// Brings the ledger's name and the line for agents up to date on a branch that a panel protects.
/// Returns the pull request that does so. A failure is only a note, because the panel works without
/// both.
///
/// `is_agreed` says that the owner has just confirmed a new ledger.
pub(super) fn catch_up(
    site: &Site<'_>,
    guidance: Guidance<'_>,
    (forge, is_agreed): (Option<&Connection>, bool),
    notes: &mut Vec<Note>,
) -> Option<OwnRequest> {
    let result = match is_due(site, guidance) {
        Ok(true) if guidance.has_requests => open_request(site, guidance, forge, notes),
        Ok(true) => land_commit(site, guidance, is_agreed, notes).map(|()| None),
        Ok(false) => Ok(None),
        Err(error) => Err(error),
    };
    result.unwrap_or_else(|error| {
        notes.push(Note::Install(format!(
            "{LEDGER_FILE} or the line for agents is out of date. {} The owner's next `git quorum \
             start` tries again.",
            error.message
        )));
        None
    })
}

/// Returns whether the branch is out of date, and no open change corrects that.
fn is_due(site: &Site<'_>, guidance: Guidance<'_>) -> Result<bool> {
    let session = site.session_of(&site.home.panel(guidance.ledger))?;
    let objects = session.loaded.objects();
    if !guidance.is_missing_in(objects, tip_of(&session, guidance)?)? {
        return Ok(false);
    }
    let open = session.open_proposals(usize::MAX)?.shown;
    for commit in open.iter().filter_map(|change| change.to) {
        if objects.contains(commit)? && !guidance.is_missing_in(objects, commit)? {
            return Ok(false);
        }
    }
    Ok(true)
}

fn tip_of(session: &Session, guidance: Guidance<'_>) -> Result<Oid> {
    let tip = session.ref_value(guidance.branch)?;
    tip.ok_or_else(|| Error::new(Code::NotFound, "The panel has no such branch yet."))
}

fn open_request(
    site: &Site<'_>,
    guidance: Guidance<'_>,
    forge: Option<&Connection>,
    notes: &mut Vec<Note>,
) -> Result<Option<OwnRequest>> {
    if let Some(forge) = forge {
        return own_request::open(site, forge, guidance.ledger, notes);
    }
    let request = Start {
        pull_requests: Some(true),
        ..Start::default()
    };
    match Connection::if_needed(site, &request, Situation::Own(guidance.ledger))? {
        Some(forge) => own_request::open(site, &forge, guidance.ledger, notes),
        None => Ok(None),
    }
}

/// Proposes the commit with the owner's override, so that no review is paid for. The tests run.
fn land_commit(
    site: &Site<'_>,
    guidance: Guidance<'_>,
    is_agreed: bool,
    notes: &mut Vec<Note>,
) -> Result<()> {
    let short = RefName::shorten(guidance.branch);
    if !is_agreed {
        site.confirm(&[format!(
            "One commit on {short} updates {LEDGER_FILE} and the line for agents. That file keeps \
             other clones from starting a second panel."
        )])?;
    }
    let panel = site.home.panel(guidance.ledger);
    let session = site.session_of(&panel)?;
    let owner = Owner::unlock(site, &panel, session.charter()?.1)?;
    let parent = tip_of(&session, guidance)?;
    session.repo.copy_into(site.repo, &[parent.to_string()])?;
    let (commit, instructed) = instructions::commit(site.repo, guidance, parent)?;
    site.repo.copy_into(&session.repo, &[commit.to_string()])?;
    let request = Propose {
        onto: Some(guidance.branch.to_owned()),
        keep_commits: true,
        overrides: true,
        ..Propose::new(commit.to_string(), instructed.subject)
    };
    let mut writer = Writer::open(session, site.context, &owner.options())?;
    let change = propose(&mut writer, site.context, &request)?.view.id;
    drop(writer);
    notes.extend(instructed.notes);
    // That push went by the repository's path, which the service does not notice.
    site.repo
        .ask_service(REMOTE, &format!("{POLL_HEADER}: now"))?;

    site.tell("The panel tests and lands that commit.");
    if !await_landing(site, guidance, change)? {
        notes.push(Note::Install(format!(
            "The change that updates {LEDGER_FILE} has not landed yet: git quorum status {}",
            change.short()
        )));
        return Ok(());
    }
    // The clone's hook lets its branch move only to a decision that the clone knows.
    let mut own = Session::open(site.repo.clone(), site.context)?;
    own.fetch(REMOTE)?;
    notes.extend(own.follow_landings()?);
    Ok(())
}

/// Waits until the branch has the change. Returns `false` if the tests fail or take long.
fn await_landing(site: &Site<'_>, guidance: Guidance<'_>, change: EntryId) -> Result<bool> {
    let began = Instant::now();
    while began.elapsed() < LANDING_TIME {
        let session = site.session_of(&site.home.panel(guidance.ledger))?;
        let tip = tip_of(&session, guidance)?;
        if !guidance.is_missing_in(session.loaded.objects(), tip)? {
            return Ok(true);
        }
        let view = session.view(session.latest_version(change))?;
        if view.status.blocker() == Some(Blocker::FailedCheck) {
            break;
        }
        std::thread::sleep(LANDING_POLL);
    }
    Ok(false)
}
