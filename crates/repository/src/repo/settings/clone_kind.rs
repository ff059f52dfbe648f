//! The kind of a clone, which is resolved whenever its settings are read.
//!
//! At most twelve functions may branch on it, and ADR 0053 lists them.

use std::collections::BTreeSet;

use crate::repo::text::means_on;

/// The setting in which `start` names the ledger of the user's panel.
pub const PANEL_KEY: &str = "quorum.panel";

/// The setting that names the remote to sync with.
pub const REMOTE_KEY: &str = "quorum.remote";

/// Returns the setting that puts a remote among `CloneKind::marked_remotes`.
pub fn service_key(remote: &str) -> String {
    format!("remote.{remote}.quorumService")
}

/// How a clone was set up.
#[derive(Debug, Default)]
pub struct CloneKind {
    pub keeper: Keeper,
    /// The remotes that `start` has marked as the user's service. A panel that was moved by hand
    /// keeps its mark without being the keeper.
    pub marked_remotes: BTreeSet<String>,
}

/// Who keeps the ledger of a clone going.
#[derive(Debug, Default)]
pub enum Keeper {
    /// Its members, wherever they run.
    #[default]
    Team,
    /// The panel that `start` has set up for this clone.
    Panel {
        /// The remote of the panel's service. `None` until `start` has connected the clone.
        remote: Option<String>,
    },
}

impl CloneKind {
    /// Resolves the kind from all settings, in Git's order and spelling.
    pub(super) fn of(settings: &[(String, Vec<u8>)]) -> Self {
        let value = |key: &str| {
            let (_, last) = settings.iter().rfind(|(name, _)| name == key)?;
            std::str::from_utf8(last).ok()
        };
        let mut kind = Self::default();
        if settings.iter().any(|(name, _)| name == PANEL_KEY) {
            let remote = value(REMOTE_KEY).map(str::to_owned);
            kind.keeper = Keeper::Panel { remote };
        }
        for (key, _) in settings {
            if let Some(rest) = key.strip_prefix("remote.")
                && let Some(remote) = rest.strip_suffix(".quorumservice")
                && value(key).is_some_and(means_on)
                && value(&format!("remote.{remote}.url")).is_some()
            {
                kind.marked_remotes.insert(remote.to_owned());
            }
        }
        kind
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn the_kind_is_resolved_once_and_again_after_each_change_of_the_settings() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("here");
        let copy = repo.clone();
        assert!(matches!(repo.kind().unwrap().keeper, Keeper::Team));
        assert!(Arc::ptr_eq(&repo.kind().unwrap(), &copy.kind().unwrap()));

        repo.set_config(PANEL_KEY, "any").unwrap();
        assert!(matches!(
            copy.kind().unwrap().keeper,
            Keeper::Panel { remote: None }
        ));

        repo.set_config(&service_key("Own.one"), "true").unwrap();
        assert!(copy.kind().unwrap().marked_remotes.is_empty());
        repo.set_config("remote.Own.one.url", "../there").unwrap();
        repo.unset_config(PANEL_KEY).unwrap();
        assert!(matches!(copy.kind().unwrap().keeper, Keeper::Team));
        assert!(copy.kind().unwrap().marked_remotes.contains("Own.one"));

        repo.add_config(&service_key("Own.one"), "Off").unwrap();
        assert!(copy.kind().unwrap().marked_remotes.is_empty());
    }

    #[test]
    fn settings_that_cannot_be_read_are_not_taken_for_those_of_a_team() {
        let sandbox = Sandbox::new();
        let repo = sandbox.with_worktree("here");
        repo.edit_config(|text| [text, b"[unfinished\n"].concat())
            .unwrap();
        assert!(repo.kind().is_err());
    }

    #[test]
    fn a_panel_counts_whatever_its_setting_contains() {
        let kind = CloneKind::of(&[(PANEL_KEY.to_owned(), vec![0xff])]);
        assert!(matches!(kind.keeper, Keeper::Panel { .. }));
    }
}
