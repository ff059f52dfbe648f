//! The copy of the ledger on the forge: the offer to publish it, and recovery from it after the
//! panel's machine is lost.

use toml_edit::value;

use super::detect::forge_remote;
use super::document::Document;
use super::locate::Situation;
use super::names::OWNER;
use super::owners::further_owners;
use super::request::{Site, require_yes};
use crate::charter::Charter;
use crate::client::session::pinned_ledger;
use crate::client::session::project::named_ledger;
use crate::client::session::published::{Geneses, LEDGERS_NAMED, landed_ref};
use crate::client::setup::settings::remember;
use crate::client::{Code, Error, NextStep, Note, Result, parse_name};
use crate::id::{EntryId, Oid};
use crate::ledger::LedgerRefs;
use crate::quote;
use crate::repo::Repo;
use crate::wording::with_commas;

/// Asks the person whether a new panel publishes its ledger, or says that it has no other copy.
pub(super) fn offer(site: &Site<'_>, document: &mut Document, asked: Option<bool>) -> Result<()> {
    let Some(person) = site.person else {
        return Ok(());
    };
    if document.publishes_ledger() {
        return Ok(());
    }
    let only_copy = "The only copy of the ledger is on this machine.";
    if document.mirror().is_none() {
        person.tell(only_copy);
        return Ok(());
    }
    if asked.is_none() {
        let lines = [
            "On the forge, the ledger outlives this machine, and auditors can verify it.",
            "Its readers then see all findings, and the commits that reviewers have approved.",
        ];
        let typed = person.ask(&lines.map(str::to_owned), "Publish the ledger? [y/N] ")?;
        if require_yes(&typed).is_ok() {
            let mirror = document.table(&["mirror"])?;
            mirror.insert("publish_ledger", value(true));
            return Ok(());
        }
    }
    person.tell(&format!(
        "{only_copy} To publish it: git quorum start --publish-ledger"
    ));
    Ok(())
}

/// Brings the forge's copy of a ledger into a clone whose panel is not on this machine, and pins
/// it. Returns whether the forge has such a copy.
pub(super) fn fetch(site: &Site<'_>) -> Result<bool> {
    let repo = site.repo;
    let pinned = match Situation::of(site)? {
        Situation::Own(_) | Situation::Team(_) => return Ok(false),
        _ => pinned_ledger(repo)?,
    };
    let Some(remote) = forge_remote(repo)? else {
        return Ok(false);
    };
    let named = named_ledger(repo)?;
    let listed = match repo.ls_remote(&remote, &["refs/quorum/*"]) {
        Ok(listed) if listed.is_empty() => return Ok(false),
        Ok(listed) => listed,
        // A first ledger would silently drop the history of the one that the project names.
        Err(error) if pinned.is_none() && named.is_some() => return Err(error.into()),
        Err(error) => {
            // The forge may be lost too. The clone's own copy then has to do.
            let why = Error::from(error).message;
            site.tell(&format!("The forge was not asked for the ledger: {why}"));
            return Ok(false);
        }
    };
    let geneses = Geneses::find(repo, Some(&remote))?;
    let ledger = match (pinned, named) {
        (Some(ledger), _) => ledger,
        // A ledger that only claims to continue the named one may be any writer's.
        (None, Some(ledger)) if !geneses.0.contains_key(&ledger) => return Ok(false),
        (None, Some(ledger)) if geneses.successors(ledger).is_empty() => ledger,
        (None, _) if geneses.0.is_empty() => return Ok(false),
        (None, _) => only_ledger(&geneses)?,
    };
    let prefix = LedgerRefs::of(ledger).prefix().to_owned();
    if !geneses.0.contains_key(&ledger) || !listed.keys().any(|it| it.starts_with(&prefix)) {
        return Ok(false);
    }
    site.require_owner("replace the ledger")?;
    let fetched = geneses.fetch(repo, &remote, ledger)?;
    if let Some(why) = fetched.notes.iter().find_map(|it| it.why_not_fetched()) {
        let message = format!("A part of the forge's ledger could not be fetched: {why}");
        let next = NextStep::Do("run the command again".to_owned());
        return Err(Error::new(Code::ExchangeIncomplete, message).next(next));
    }
    let owner = parse_name(OWNER)?;
    let charter = fetched.ledgers.first().and_then(|it| it.charter());
    if !charter.is_some_and(|it| it.may_override(&owner)) {
        // It is a team's ledger, which `init --succeeds` continues.
        return Ok(false);
    }
    if listed.contains_key(&landed_ref(ledger)) {
        repo.fetch(&remote, &[landed_ref(ledger)])?;
    }
    remember(repo, ledger, None)?;
    Ok(true)
}

/// Names the owners that a successor of the forge's copy has beside the first. `None` if it has none.
pub(super) fn note_on_owners(charter: &Charter) -> Option<Note> {
    let owners = further_owners(charter);
    if owners.is_empty() {
        return None;
    }
    let keys = with_commas(owners.iter().map(|(name, key)| format!("{name} ({key})")));
    Some(Note::Install(format!(
        "The old ledger came from the forge, where any writer can put one. So check the further \
         owners: {keys}. To remove one: git quorum charter remove-member NAME"
    )))
}

/// Fails if a successor cannot start at the last decided commit, because this repository lacks it.
pub(super) fn require_commit(repo: &Repo, commit: Oid) -> Result<()> {
    if repo.objects()?.contains(commit)? {
        return Ok(());
    }
    let message = format!(
        "The old ledger has decided commit {commit}, which is not here. A successor must start there."
    );
    let next = "fetch that commit from a clone that has it, and repeat this";
    Err(Error::new(Code::Incomplete, message).next(NextStep::Do(next.to_owned())))
}

/// Adds the ways on to the error of a first `start` that finds a ledger on the forge.
pub(super) fn with_ways_on(error: Error) -> Error {
    let ways = "to take part in it: git quorum join --genesis ID\n\
                if its panel's machine is lost, the owner continues it: git quorum start --again";
    error.next(NextStep::Do(ways.to_owned()))
}

/// Fails if the forge has several ledgers. Any writer can push one, also one that claims to continue
/// another, so only the owner can choose.
fn only_ledger(geneses: &Geneses) -> Result<EntryId> {
    if let [only] = Vec::from_iter(geneses.ids()).as_slice() {
        return Ok(*only);
    }
    let described = geneses.ids().map(|id| match geneses.before(id) {
        Some(before) => format!("{id} (after {})", before.short()),
        None => id.to_string(),
    });
    let message = format!(
        "The forge has several ledgers, so nothing says which one to continue: {}.",
        quote::first_few(described, LEDGERS_NAMED)
    );
    let next = "choose the one that your panel had last, and then repeat this: \
                git quorum join --genesis ID";
    Err(Error::new(Code::SeveralLedgers, message).next(NextStep::Do(next.to_owned())))
}
