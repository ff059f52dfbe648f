//! The copy of the ledger on the forge: the offer to publish it, and recovery from it after the
//! panel's machine is lost.

use std::collections::BTreeMap;

use git_quorum_core::charter::Charter;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LedgerRefs;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::with_commas;
use git_quorum_team::session::pinned_ledger;
use git_quorum_team::session::project::{LEDGER_FILE, named_ledger};
use git_quorum_team::session::published::{Geneses, LEDGERS_NAMED, landed_ref};
use git_quorum_team::setup::settings::remember;
use git_quorum_team::{Code, Error, Note, Result, parse_name};
use toml_edit::value;

use crate::start::detect::forge_remote;
use crate::start::document::Document;
use crate::start::locate::Situation;
use crate::start::names::OWNER;
use crate::start::owners::further_owners;
use crate::start::request::{Site, require_yes};

/// Asks the person whether a new panel publishes its ledger, or says that it has no other copy.
pub(crate) fn offer(site: &Site<'_>, document: &mut Document, asked: Option<bool>) -> Result<()> {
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
pub(crate) fn fetch(site: &Site<'_>) -> Result<bool> {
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
    let mut published = BTreeMap::new();
    for id in geneses.ids() {
        let refs = LedgerRefs::of(id);
        if listed.keys().any(|name| name.starts_with(refs.prefix())) {
            published.insert(id, geneses.before(id));
        }
    }
    let Some(ledger) = ledger_to_continue(&published, pinned, named)? else {
        return Ok(false);
    };
    site.require_owner("replace the ledger")?;
    let fetched = geneses.fetch(repo, &remote, ledger)?;
    if let Some(why) = fetched.notes.iter().find_map(|it| it.why_not_fetched()) {
        let message = format!("A part of the forge's ledger could not be fetched: {why}");
        let next = Hint::repeating("run the command again", "git");
        let obstacle = fetched.notes.iter().find_map(|it| it.file_obstacle());
        return Err(Error::new(Code::ExchangeIncomplete, message)
            .with_obstacle(obstacle)
            .hint(next));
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
pub(crate) fn note_on_owners(charter: &Charter) -> Option<Note> {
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
pub(crate) fn require_commit(repo: &Repo, commit: Oid) -> Result<()> {
    if repo.objects()?.contains(commit)? {
        return Ok(());
    }
    let message = format!(
        "The old ledger has decided commit {commit}, which is not here. A successor must start there."
    );
    let next = "fetch that commit from a clone that has it, and repeat this";
    Err(Error::new(Code::Incomplete, message).hint(next))
}

/// Adds the next steps to the error of a first `start` that finds a ledger on the forge. With
/// `--again`, this error means that `start` has found no ledger that it may continue.
pub(crate) fn with_ways_on(error: Error, again: bool) -> Error {
    let own = if again {
        "if it is your lost panel's, name it, and repeat this: git quorum join --genesis ID"
    } else {
        "if its panel's machine is lost, the owner continues it: git quorum start --again"
    };
    let ways = format!("to take part in it: git quorum join --genesis ID\n{own}");
    error.hint(ways)
}

/// Chooses among the `published` ledgers, each with the one that it claims to continue. Returns
/// `None` if the forge lacks the ledger that the clone has pinned or the project names.
///
/// Any writer can push a ledger, with the owner's public key in its charter. So the forge's refs
/// alone never choose one, even if it is the only one.
fn ledger_to_continue(
    published: &BTreeMap<EntryId, Option<EntryId>>,
    pinned: Option<EntryId>,
    named: Option<EntryId>,
) -> Result<Option<EntryId>> {
    match pinned.or(named) {
        None if published.is_empty() => Ok(None),
        Some(ledger) if !published.contains_key(&ledger) => Ok(None),
        // The file may be outdated if another ledger continues the one that it names.
        Some(ledger) if pinned.is_some() || !published.values().any(|it| *it == Some(ledger)) => {
            Ok(Some(ledger))
        }
        _ => Err(owner_must_choose(published)),
    }
}

fn owner_must_choose(published: &BTreeMap<EntryId, Option<EntryId>>) -> Error {
    let described = published.iter().map(|(id, before)| match before {
        Some(before) => format!("{id} (after {})", before.short()),
        None => id.to_string(),
    });
    let ledgers = quote::first_few(described, LEDGERS_NAMED);
    let error = if published.len() == 1 {
        let message = format!(
            "The forge has the ledger {ledgers}, but {LEDGER_FILE} does not name it, and any \
             writer can push a ledger. So nothing was changed."
        );
        Error::new(Code::NotConfirmed, message)
    } else {
        let message = format!(
            "The forge has several ledgers, so nothing says which one to continue: {ledgers}."
        );
        Error::new(Code::SeveralLedgers, message)
    };
    // The command has no id, because an agent would run it as it is.
    let next = "find the id that your panel had last in your own records, name it, and then repeat \
                this: git quorum join --genesis ID";
    error.hint(next)
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: EntryId = EntryId::new([1; 32]);
    const OTHER: EntryId = EntryId::new([2; 32]);

    fn chosen(
        published: &[(EntryId, Option<EntryId>)],
        pinned: Option<EntryId>,
        named: Option<EntryId>,
    ) -> std::result::Result<Option<EntryId>, Code> {
        let published = published.iter().copied().collect();
        ledger_to_continue(&published, pinned, named).map_err(|error| error.code)
    }

    #[test]
    fn the_only_ledger_on_the_forge_is_continued_only_once_the_owner_has_named_it() {
        let forge = [(OTHER, None)];
        assert_eq!(chosen(&forge, None, None), Err(Code::NotConfirmed));
        assert_eq!(chosen(&forge, Some(OTHER), None), Ok(Some(OTHER)));
        assert_eq!(chosen(&[], None, None), Ok(None));
    }

    #[test]
    fn the_named_ledger_is_continued_beside_an_unrelated_one() {
        let forge = [(OWN, None), (OTHER, None)];
        assert_eq!(chosen(&forge, None, Some(OWN)), Ok(Some(OWN)));
        assert_eq!(chosen(&forge, None, None), Err(Code::SeveralLedgers));
    }

    #[test]
    fn a_claimed_successor_is_never_followed() {
        let claimed = (OTHER, Some(OWN));
        assert_eq!(chosen(&[claimed], None, Some(OWN)), Ok(None));
        assert_eq!(chosen(&[claimed], Some(OWN), None), Ok(None));
        let forge = [(OWN, None), claimed];
        assert_eq!(chosen(&forge, None, Some(OWN)), Err(Code::SeveralLedgers));
        assert_eq!(chosen(&forge, Some(OWN), Some(OTHER)), Ok(Some(OWN)));
    }
}
