//! Which version of the team's settings applies (`ledger-spec/team-settings.md`).

use crate::client::changes::notice_format::{Notice, TeamSettings};
use crate::consensus::Tally;
use crate::id::EntryId;

impl TeamSettings {
    pub fn in_force(tally: &Tally) -> Option<Self> {
        Self::under(tally, tally.charter_in_force())
    }

    /// Returns the settings that apply while this charter is in force.
    pub fn under(tally: &Tally, charter: EntryId) -> Option<Self> {
        let dag = tally.dag();
        let present = &dag.charter(charter)?.charter;
        let mut successor = None;
        for (id, node) in dag.lineage(charter) {
            let mut versions = Vec::new();
            for (entry, comment) in tally.comments(id) {
                let is_inherited = || {
                    let both = dag.find(entry.id).zip(successor);
                    both.is_some_and(|(comment, successor)| dag.reaches(comment, successor))
                };
                if node.charter.is_owner(&entry.member)
                    && (present.is_owner(&entry.member) || is_inherited())
                    && let Some(Notice::TeamSettings(settings)) = Notice::parse(&comment.text)
                {
                    versions.push((settings, entry.id));
                }
            }
            let latest = versions
                .into_iter()
                .max_by_key(|(it, id)| (it.version, *id));
            if let Some((settings, _)) = latest {
                return Some(settings);
            }
            successor = dag.find(id);
        }
        None
    }
}
