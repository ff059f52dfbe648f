//! Finds entries on the forge that a panel's own keys have signed elsewhere
//! (`ledger-spec/steps.md`, "Rival panels").

use std::collections::BTreeMap;

use git_quorum_core::charter::{MemberName, PublicKey};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Dag;
use git_quorum_repository::store::Loaded;
use git_quorum_team::Result;

use crate::service::state::Rival;

/// Below how many commits of rubbish the panel still looks for an entry.
pub(super) const SEARCHED_COMMITS: usize = 100;

/// Returns the lanes in a listing of the forge whose values the ledger lacks.
pub(crate) fn unknown_lanes(loaded: &Loaded, listed: &BTreeMap<String, Oid>) -> Vec<String> {
    let mut names = Vec::new();
    for (name, value) in listed {
        if loaded.refs.owner(name).is_some() && loaded.tally.dag().find_oid(*value).is_none() {
            names.push(name.clone());
        }
    }
    names
}

/// Adds the entries of the listed lanes to a ledger in memory, and returns the first new one that
/// has the key of one of the members `own`. The caller has fetched the [`unknown_lanes`].
///
/// All lanes are read, because a colleague's entry can have such an entry as its ancestor.
pub(crate) fn find_rival(
    loaded: &mut Loaded,
    listed: &BTreeMap<String, Oid>,
    own: &[MemberName],
) -> Result<Option<Rival>> {
    let known = loaded.tally.dag().entries().len();
    let in_force = loaded.tally.charter_in_force();
    load_lanes(loaded, listed)?;
    let dag = loaded.tally.dag();
    for (_, entry) in dag.entries().skip(known) {
        // A member can propose a charter from before the name was added, with another key for it.
        if own.contains(&entry.member)
            && key_of(dag, entry.charter, &entry.member) == key_of(dag, in_force, &entry.member)
        {
            return Ok(Some(Rival {
                member: entry.member.clone(),
                entry: entry.id,
            }));
        }
    }
    Ok(None)
}

/// Adds the well-formed entries of the listed lanes to a ledger in memory.
pub(crate) fn load_lanes(loaded: &mut Loaded, listed: &BTreeMap<String, Oid>) -> Result<()> {
    for (name, value) in listed {
        if loaded.refs.owner(name).is_some() {
            load_below_rubbish(loaded, *value)?;
        }
    }
    Ok(())
}

pub(super) fn key_of(dag: &Dag, charter: EntryId, member: &MemberName) -> Option<PublicKey> {
    Some(dag.charter(charter)?.charter.member(member)?.key)
}

/// Adds the last well-formed entry among the first parents of a commit. A reader stops at rubbish,
/// so one commit on top of a lane would otherwise hide it.
fn load_below_rubbish(loaded: &mut Loaded, mut commit: Oid) -> Result<()> {
    for _ in 0..SEARCHED_COMMITS {
        // A lane that was not fetched must not be remembered as malformed.
        if !loaded.objects().contains(commit)? || loaded.load_entry(commit)?.is_ok() {
            break;
        }
        // Other objects than commits have no parents.
        let parents = loaded.objects().parents(commit).unwrap_or_default();
        match parents.first() {
            Some(first) => commit = *first,
            None => break,
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use git_quorum_core::ledger::LedgerRefs;
    use git_quorum_core::ledger::testing::{SignedLine, signed_line};
    use git_quorum_repository::repo::testing::Sandbox;
    use git_quorum_repository::repo::{RefEdit, Repo};
    use git_quorum_repository::store::{Trust, load};

    use super::*;

    /// The clone of a panel whose member `a` has signed two entries.
    struct Panel {
        sandbox: Sandbox,
        repo: Repo,
    }

    impl Panel {
        fn new() -> Self {
            let sandbox = Sandbox::new();
            let repo = sandbox.bare("clone");
            let panel = Self { sandbox, repo };
            let line = panel.line(2, None);
            let refs = LedgerRefs::of(line.ledger);
            let edits = [
                RefEdit::create(refs.genesis(), line.genesis),
                RefEdit::create(refs.lane(&line.member), line.tip),
            ];
            panel.repo.transaction(&edits).unwrap();
            panel
        }

        fn line(&self, entries: u64, forged: Option<u64>) -> SignedLine {
            let objects = self.repo.objects().unwrap();
            signed_line(entries, forged, |raw| objects.write_commit(raw).unwrap())
        }

        fn rubbish_on(&self, parents: &[Oid]) -> Oid {
            let files = [("file", "rubbish")];
            self.sandbox.commit_text(&self.repo, parents, &files)
        }

        /// Returns whether a panel with the member `own` takes a value of a lane for a rival's.
        fn finds(&self, own: &str, lane: &str, value: Oid) -> bool {
            let ledger = self.line(0, None).ledger;
            let mut loaded = load(&self.repo, ledger, Trust::Nothing).unwrap();
            let listed = BTreeMap::from([(loaded.refs.lane(&lane.parse().unwrap()), value)]);
            let found = find_rival(&mut loaded, &listed, &[own.parse().unwrap()]);
            found.unwrap().is_some()
        }
    }

    #[test]
    fn an_unknown_entry_of_an_own_key_is_found_below_rubbish_and_in_any_lane() {
        let panel = Panel::new();
        let ahead = panel.line(3, None).tip;
        assert!(panel.finds("a", "a", ahead));
        assert!(panel.finds("a", "a", panel.rubbish_on(&[ahead])));
        assert!(panel.finds("a", "a", panel.line(4, Some(4)).tip));
        assert!(panel.finds("a", "colleague", ahead));
    }

    #[test]
    fn nothing_that_a_writer_can_make_without_the_key_is_a_rival() {
        let panel = Panel::new();
        let own = panel.line(2, None).tip;
        let replayed = panel.line(1, None).tip;
        let forged = panel.line(3, Some(3)).tip;
        let missing = Oid::new([9; 20]);
        let rubbish = [panel.rubbish_on(&[]), panel.rubbish_on(&[own])];
        for value in [own, replayed, forged, missing].into_iter().chain(rubbish) {
            assert!(!panel.finds("a", "a", value), "{value}");
        }
    }

    #[test]
    fn a_new_entry_of_another_member_is_no_rival() {
        let panel = Panel::new();
        assert!(!panel.finds("b", "a", panel.line(3, None).tip));
    }
}
