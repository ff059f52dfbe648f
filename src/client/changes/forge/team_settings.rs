//! Which version of the team's settings applies (`ledger-spec/team-settings.md`).

use crate::client::changes::notice_format::{Notice, TeamSettings};
use crate::consensus::Tally;
use crate::id::EntryId;
use crate::ledger::Entry;

impl TeamSettings {
    pub fn in_force(tally: &Tally) -> Option<Self> {
        Self::under(tally, tally.charter_in_force())
    }

    /// Returns the settings that apply while this charter is in force.
    pub fn under(tally: &Tally, charter: EntryId) -> Option<Self> {
        notices_of_owners(tally, charter).find_map(|notices| {
            let versions = notices
                .into_iter()
                .filter_map(|(entry, notice)| match notice {
                    Notice::TeamSettings(settings) => Some((settings, entry.id)),
                    _ => None,
                });
            Some(versions.max_by_key(|(it, id)| (it.version, *id))?.0)
        })
    }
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
