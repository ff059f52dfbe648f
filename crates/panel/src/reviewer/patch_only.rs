//! Finds out whether a reviewer reads only the patch, and none of the project's files.

use git_quorum_core::charter::MemberName;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::settings::ReviewerSettings;

/// Why a reviewer reads only the patch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum PatchOnly {
    /// Its preset or its own settings say so.
    Settings,
    /// It needs a shell to read files, and this kernel cannot keep a shell from sockets.
    Kernel,
}

impl PatchOnly {
    /// Returns `None` if the reviewer reads files, or if its settings leave that open.
    pub fn of(settings: &ReviewerSettings, allows_shell: bool) -> Option<Self> {
        if settings.own_files.is_some() || settings.reads_files == Some(false) {
            return Some(Self::Settings);
        }
        if allows_shell {
            return None;
        }
        let mut restricted = settings.clone();
        restricted.remove_shell();
        (restricted.reads_files == Some(false)).then_some(Self::Kernel)
    }

    /// Returns a sentence without a full stop.
    pub fn describe(self, reviewer: &MemberName) -> String {
        let reason = match self {
            Self::Settings => "it is not set up to read files",
            Self::Kernel => "it reads files with a shell, which is safe only on Linux 7.1 or later",
        };
        format!("{reviewer} reads only the patch, because {reason}")
    }

    pub fn hint(self) -> &'static str {
        match self {
            Self::Settings => "include a reviewer that reads files, such as claude",
            Self::Kernel => {
                "update Linux, or include a reviewer that needs no shell, such as claude"
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_preset_and_the_kernel_decide_who_reads_only_the_patch() {
        for (preset, allows_shell, expected) in [
            ("claude", false, None),
            ("codex", true, None),
            ("codex", false, Some(PatchOnly::Kernel)),
            ("gemini", true, Some(PatchOnly::Settings)),
            ("llm", false, Some(PatchOnly::Settings)),
        ] {
            let settings = ReviewerSettings::default().with_preset(preset).unwrap();
            assert_eq!(PatchOnly::of(&settings, allows_shell), expected, "{preset}");
        }
        assert_eq!(PatchOnly::of(&ReviewerSettings::default(), false), None);
    }
}
