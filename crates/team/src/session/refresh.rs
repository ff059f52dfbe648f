//! Brings a clone up to date before a command judges its protected refs.
//!
//! Without a fetch, a bypass on the remote would go unnoticed. `git pull` is not enough: it fetches a
//! landing without its evidence, which would look like a violation.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{LaneRef, LedgerRefs};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::store::find_ledgers;

use super::published::{Geneses, LEDGERS_NAMED, not_published};
use super::settings::configured_member;
use super::{Session, check_whole, choose_remote, find_id, pinned_ledger};
use crate::{Code, Context, Error, Note, Result};

/// The result of a fetch before an audit.
#[derive(Debug, Clone, Default)]
pub struct Refresh {
    pub notes: Vec<Note>,
    /// Why the whole fetch has failed, or that the remote has lost the ledger.
    pub(crate) error: Option<String>,
    /// Whether the ledger was fetched.
    pub has_fetched: bool,
    /// Whether the remote has lost the ledger, so that its branches came without their entries.
    pub is_ledger_lost: bool,
}

impl Refresh {
    /// Fetches the ledger and the protected refs, unless the caller is offline or the repository has
    /// no remote. `asked` is the ledger that an auditor names.
    pub(crate) fn before_audit(
        repo: &Repo,
        context: &Context,
        asked: Option<&str>,
        is_offline: bool,
    ) -> Result<Self> {
        if is_offline {
            return Ok(Self::default());
        }
        check_whole(repo)?;
        match asked {
            Some(_) => fetch_published(repo, context, asked),
            None => fetch_own_ledger(repo, context),
        }
    }

    /// The same for a command that writes evidence, which must not be stale unless the caller says so.
    pub(crate) fn before_evidence(
        repo: &Repo,
        context: &Context,
        is_offline: bool,
    ) -> Result<Self> {
        let fetched = Self::before_audit(repo, context, None, is_offline)?;
        match fetched.failure() {
            Some(why) => {
                let message = format!("The fetch has failed, so nothing was written: {why}");
                Err(Error::new(Code::ExchangeIncomplete, message).hint(after_failed_fetch()))
            }
            None => Ok(fetched),
        }
    }

    fn failed(error: &Error) -> Self {
        Self {
            error: Some(quote::line(&error.message)),
            ..Self::default()
        }
    }

    /// Returns why the clone has only an earlier copy of the ledger or of a branch. One ref that the
    /// fetch has left out is enough, because that ref may show a bypass.
    pub fn failure(&self) -> Option<String> {
        let left_out = self.notes.iter().find_map(Note::why_not_fetched);
        self.error.clone().or(left_out.map(quote::line))
    }

    /// Puts a sync before the advice on a forge branch that does not pass, unless the ledger was
    /// just fetched. `git pull` fetches a merge without its receipt, which looks like a gap.
    pub(crate) fn sync_first(&self, repo: &Repo, next: Hint) -> Result<Hint> {
        if next.command.is_some() || self.has_fetched || !repo.has_remotes()? {
            return Ok(next);
        }
        Ok(Hint::words(format!(
            "first run `git quorum sync`, because this clone may lack the newest entries; after \
             that, {}",
            next.text
        )))
    }
}

pub(crate) fn after_failed_fetch() -> Hint {
    Hint::words("try again when the remote answers, or add --offline to judge what this clone has")
}

/// Fetches the ledger that an auditor names. A clone of `start` always fetches its panel's ledger.
pub fn fetch_published(repo: &Repo, context: &Context, asked: Option<&str>) -> Result<Refresh> {
    if super::backend::of(repo)?.has_panel() && pinned_ledger(repo)?.is_some() {
        return fetch_own_ledger(repo, context);
    }
    fetch_for_auditor(repo, asked)
}

/// Fetches the ledger that this clone follows, and then the protected branches from a panel's forge.
fn fetch_own_ledger(repo: &Repo, context: &Context) -> Result<Refresh> {
    let remote = match remote_for_audit(repo) {
        Ok(Some(remote)) => remote,
        Ok(None) => return Ok(Refresh::default()),
        Err(error) => return Ok(Refresh::failed(&error)),
    };
    // The command opens the ledger again, and reports a failure with its hint.
    let Ok(mut session) = Session::open(repo.clone(), context) else {
        return Ok(Refresh::default());
    };
    if is_server(repo, session.ledger())? {
        return Ok(Refresh::default());
    }
    session.notes.clear();
    // A branch that is older than the ledger would look rewritten.
    let of_ledger = session.peer(&remote)?.fetch(&mut session, &remote);
    let mut fetched = session.fetch_from_forge()?;
    match of_ledger {
        Ok(_) => fetched.has_fetched = true,
        Err(error) => fetched.error = Refresh::failed(&error).error,
    }
    fetched.notes.splice(..0, session.notes);
    Ok(fetched)
}

/// Fetches the ledger that an auditor names.
///
/// Uses no network on a server, or in a clone that pins another ledger. A failed fetch is an
/// error only if no earlier one has brought the ledger.
fn fetch_for_auditor(repo: &Repo, asked: Option<&str>) -> Result<Refresh> {
    let Some(asked) = asked else {
        return Ok(Refresh::default());
    };
    let pin = pinned_ledger(repo)?;
    if pin.is_some() && find_id(asked, "ledger", pin.into_iter()).is_err() {
        return Ok(Refresh::default());
    }
    check_whole(repo)?;
    let Ok(ledger) = find_id(asked, "ledger", find_ledgers(repo)?.into_iter()) else {
        return fetch_named(repo, asked);
    };
    if is_server(repo, ledger)? {
        return Ok(Refresh::default());
    }
    Ok(fetch_named(repo, asked).unwrap_or_else(|error| Refresh::failed(&error)))
}

/// Returns whether members push their lanes to this repository, so that its own refs count.
fn is_server(repo: &Repo, ledger: EntryId) -> Result<bool> {
    if !repo.is_bare() || configured_member(repo)?.is_some() {
        return Ok(false);
    }
    let refs = LedgerRefs::of(ledger);
    let mut names = repo.list(&[refs.prefix()])?.into_keys();
    Ok(names.any(|name| matches!(refs.read(&name), Some(LaneRef::Lane(_)))))
}

/// Returns `None` if the repository has no remote.
fn remote_for_audit(repo: &Repo) -> Result<Option<String>> {
    // The usual hint offers `--remote`, which `verify` and `audit` lack.
    choose_remote(repo, None).map_err(|error| match error.code {
        Code::NoRemote => error.hint(Hint::after(
            "name the remote that has the ledger",
            "git config quorum.remote NAME",
        )),
        _ => error,
    })
}

fn fetch_named(repo: &Repo, asked: &str) -> Result<Refresh> {
    let Some(remote) = &remote_for_audit(repo)? else {
        return Ok(Refresh::default());
    };
    let geneses = Geneses::find(repo, Some(remote))?;
    let ledger = match find_id(asked, "ledger", geneses.ids()) {
        Err(error) if error.code == Code::NotFound => {
            return Err(not_published(remote, asked, &geneses));
        }
        found => found?,
    };
    let mut notes = geneses.fetch(repo, remote, ledger)?.notes;
    let is_lost = geneses.0.get(&ledger).is_some_and(|it| !it.is_on_remote);
    let successors = geneses.successors(ledger);
    if !successors.is_empty() {
        notes.push(Note::ToDo(format!(
            "Another ledger claims to continue this one: {}. Any one writer can create such a \
             ledger, so give its id to --genesis only if the present owners and voters confirm it.",
            quote::first_few(successors.iter().map(EntryId::to_string), LEDGERS_NAMED)
        )));
    }
    Ok(Refresh {
        notes,
        error: is_lost.then(|| format!("{} no longer has it.", quote::line(remote))),
        has_fetched: !is_lost,
        is_ledger_lost: is_lost,
    })
}

impl Session {
    /// Fetches the protected branches from the forge, in a clone of `start` that has one.
    fn fetch_from_forge(&self) -> Result<Refresh> {
        let mut fetched = Refresh::default();
        let Some(forge) = self.forge_remote()? else {
            return Ok(fetched);
        };
        for (name, of_panel) in self.protected_branches()? {
            let value = match self.fetch_branch(&forge, &name) {
                Ok(found) => found.value,
                Err(error) => return Ok(Refresh::failed(&error)),
            };
            // In direct mode, `notes_on_forge` compares the two.
            if value != Some(of_panel) && self.loaded.tally.period(&name).is_some() {
                fetched.notes.push(Note::ToDo(format!(
                    "{} is {} on the forge, but the panel was last seen with {}, so this result \
                     can change. To wait for a new receipt: git quorum verify --wait 120",
                    name.short(),
                    short(value),
                    of_panel.short()
                )));
            }
        }
        Ok(fetched)
    }
}

fn short(value: Option<Oid>) -> String {
    value.map_or("absent".to_owned(), |it| it.short())
}
