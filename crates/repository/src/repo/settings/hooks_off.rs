//! Turns hooks off, whether they are files or settings (`ledger-spec/clone.md`, section 5).
//!
//! `core.hooksPath` only chooses the files. Git 2.54 must be told the name of each hook in the
//! settings. Later versions also have a switch for each event, which covers hooks whose names are not
//! known here, such as those of a submodule.

use std::collections::BTreeSet;
use std::path::Path;

use super::hooks::HOOKS_PATH;
use crate::repo::{Repo, RepoError};

/// The hooks that Git runs, except those whose mere presence changes what Git does.
pub const HOOK_EVENTS: [&str; 25] = [
    "applypatch-msg",
    "commit-msg",
    "p4-changelist",
    "p4-post-changelist",
    "p4-pre-submit",
    "p4-prepare-changelist",
    "post-applypatch",
    "post-checkout",
    "post-commit",
    "post-index-change",
    "post-merge",
    "post-receive",
    "post-rewrite",
    "post-update",
    "pre-applypatch",
    "pre-auto-gc",
    "pre-commit",
    "pre-merge-commit",
    "pre-push",
    "pre-rebase",
    "pre-receive",
    "prepare-commit-msg",
    "reference-transaction",
    "sendemail-validate",
    "update",
];

impl Repo {
    /// Returns the settings with which Git runs no hook at all.
    pub(in crate::repo) fn no_hooks(&self) -> Result<Vec<(String, String)>, RepoError> {
        self.only_hook(Path::new("/dev/null"), None)
    }

    /// Returns the settings with which Git runs no hook but the file for `event` in a directory.
    pub fn only_hook(
        &self,
        directory: &Path,
        event: Option<&str>,
    ) -> Result<Vec<(String, String)>, RepoError> {
        let mut settings = vec![
            (HOOKS_PATH.to_owned(), directory.display().to_string()),
            ("core.fsmonitor".to_owned(), "false".to_owned()),
        ];
        for name in self.hook_switches(event)? {
            settings.push((format!("hook.{name}.enabled"), "false".to_owned()));
        }
        Ok(settings)
    }

    /// Returns the names for `hook.NAME.enabled` that turn off all hooks in the settings. The switch
    /// of an event may also stop its file, so that of `kept_event` is left out.
    pub(super) fn hook_switches(
        &self,
        kept_event: Option<&str>,
    ) -> Result<BTreeSet<String>, RepoError> {
        let mut names = BTreeSet::from(HOOK_EVENTS.map(str::to_owned));
        for (key, _) in self.settings()?.iter() {
            if let Some(rest) = key.strip_prefix("hook.")
                && let Some(name) = rest.strip_suffix(".event")
            {
                names.insert(name.to_owned());
            }
        }
        names.retain(|name| Some(name.as_str()) != kept_event);
        Ok(names)
    }
}
