//! The forges that run a hook of ours: how to recognise each one, and where it looks for the hook.

use std::path::Path;

use schemars::JsonSchema;
use serde::Serialize;

use super::script;

/// A program that hosts repositories and owns their hooks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Forge {
    /// Gitea.
    Gitea,
    /// Forgejo.
    Forgejo,
    /// GitLab.
    GitLab,
    /// Gogs.
    Gogs,
}

impl Forge {
    /// All forges.
    pub const ALL: &[Self] = &[Self::Gitea, Self::Forgejo, Self::GitLab, Self::Gogs];

    /// Returns the name in lower case.
    pub fn name(self) -> &'static str {
        match self {
            Self::Gitea => "gitea",
            Self::Forgejo => "forgejo",
            Self::GitLab => "gitlab",
            Self::Gogs => "gogs",
        }
    }

    /// Returns the forge of this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|forge| forge.name() == name)
    }

    /// Recognises a forge by its traces in a git directory. A Forgejo that keeps its hooks in one
    /// directory for all repositories leaves none.
    pub fn of(git_dir: &Path) -> Option<Self> {
        let own_hook = script::start_of(&git_dir.join("hooks/pre-receive"));
        if git_dir.join("hooks/pre-receive.d/gitea").exists() {
            Some(Self::Gitea)
        } else if git_dir
            .iter()
            .any(|part| part == "@hashed" || part == "@cluster")
        {
            Some(Self::GitLab)
        } else if String::from_utf8_lossy(&own_hook).contains("gogs\" hook --config=") {
            Some(Self::Gogs)
        } else {
            None
        }
    }

    /// Returns the path of our hook below the git directory.
    pub(super) fn hook(self) -> &'static str {
        match self {
            Self::Gitea | Self::Forgejo => "hooks/pre-receive.d/git-quorum",
            Self::GitLab => "custom_hooks/pre-receive.d/git-quorum",
            Self::Gogs => "custom_hooks/pre-receive",
        }
    }

    /// Whether every version of the forge lets Git run the hooks in the repository's own directory.
    pub(crate) fn uses_own_hooks(self) -> bool {
        matches!(self, Self::Gitea | Self::Gogs)
    }
}
