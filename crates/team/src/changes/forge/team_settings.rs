//! Which version of the team's settings applies (`ledger-spec/team-settings.md`).

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, EntryIndex};

use crate::changes::messages::notice_format::{Notice, TeamSettings};

/// Settings that qualify, and their entry.
pub struct SignedVersion<'a> {
    pub settings: TeamSettings,
    pub entry: &'a Entry,
    index: EntryIndex,
}

impl TeamSettings {
    pub fn in_force(tally: &Tally) -> Option<Self> {
        Self::under(tally, tally.charter_in_force())
    }

    /// Returns the settings that apply while this charter is in force.
    pub fn under(tally: &Tally, charter: EntryId) -> Option<Self> {
        Some(versions(tally, charter).next()?.settings)
    }

    /// Returns the last settings of each owner, if others that did not know them have won.
    pub fn lost(tally: &Tally) -> Vec<SignedVersion<'_>> {
        let mut ranked = Vec::from_iter(versions(tally, tally.charter_in_force()));
        let mut lost = Vec::new();
        while let Some(version) = ranked.pop() {
            let is_last = ranked
                .iter()
                .all(|it| it.entry.member != version.entry.member);
            let is_overtaken = ranked
                .iter()
                .any(|it| !tally.dag().reaches(version.index, it.index));
            let is_repeated = ranked
                .iter()
                .any(|it| it.settings.text == version.settings.text);
            if is_last && is_overtaken && !is_repeated {
                lost.push(version);
            }
        }
        lost
    }
}

/// Returns the settings that qualify under a charter, the winner first.
fn versions(tally: &Tally, charter: EntryId) -> impl Iterator<Item = SignedVersion<'_>> {
    notices_of_owners(tally, charter).flat_map(move |notices| {
        let mut versions = Vec::new();
        for (entry, notice) in notices {
            if let Notice::TeamSettings(settings) = notice
                && let Some(index) = tally.dag().find(entry.id)
            {
                versions.push(SignedVersion {
                    settings,
                    entry,
                    index,
                });
            }
        }
        versions.sort_by_key(|it| (it.settings.version, it.entry.id));
        versions.into_iter().rev()
    })
}

/// Returns the notices that qualify on a charter, and then on each one before it.
pub(crate) fn notices_of_owners(
    tally: &Tally,
    charter: EntryId,
) -> impl Iterator<Item = Vec<(&Entry, Notice<'_>)>> {
    let dag = tally.dag();
    let present = dag.charter(charter);
    let mut successor = None;
    dag.lineage(charter).map(move |(id, node)| {
        let mut notices = Vec::new();
        for (entry, comment) in tally.comments(id) {
            let is_inherited = || {
                let both = dag.find(entry.id).zip(successor);
                both.is_some_and(|(comment, successor)| dag.reaches(comment, successor))
            };
            if node.charter.is_owner(&entry.member)
                && (present.is_some_and(|it| it.charter.is_owner(&entry.member)) || is_inherited())
                && let Some(notice) = Notice::parse(&comment.text)
            {
                notices.push((entry, notice));
            }
        }
        successor = dag.find(id);
        notices
    })
}
