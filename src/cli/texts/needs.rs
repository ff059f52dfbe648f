//! What needs the owner, with her commands.

use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_team::Bounded;
use git_quorum_team::changes::agenda::next::start_of;
use git_quorum_team::changes::attention::{Need, NeedKind};
use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::style::{Role, Text};

/// The longest title, in characters.
const TITLE_CHARS: usize = 60;

/// Something that needs the owner, and how she settles it.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct ListedNeed {
    #[serde(flatten)]
    need: Need,
    /// The command that settles it, and then the other choices.
    commands: Vec<String>,
    /// A warning for each of these commands that deletes evidence or commits. Absent if none does.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<CommandWarning>,
}

/// What a command deletes or drops.
#[derive(Debug, Clone, Serialize, JsonSchema)]
struct CommandWarning {
    /// The command, as `commands` has it.
    command: String,
    /// The warning, in a sentence.
    warning: String,
}

impl From<Need> for ListedNeed {
    fn from(need: Need) -> Self {
        let mut commands = Vec::new();
        let mut warnings = Vec::new();
        for hint in need.hints.clone() {
            let command = hint.command.unwrap_or(hint.text);
            if let Some(warning) = hint.warning {
                let command = command.clone();
                warnings.push(CommandWarning { command, warning });
            }
            commands.push(command);
        }
        Self {
            need,
            commands,
            warnings,
        }
    }
}

impl ListedNeed {
    pub(crate) fn is_notice(&self) -> bool {
        self.need.is_notice()
    }
}

pub(crate) fn lines(needs: &Bounded<ListedNeed>) -> Text {
    let mut lines = vec![if needs.shown.iter().all(ListedNeed::is_notice) {
        Text::from("notices for the owner:")
    } else {
        Text::of(Role::Pending, "for the owner, in her own terminal:")
    }];
    lines.extend(needs.shown.iter().map(need_lines));
    lines.extend(Text::left_out(needs.more, "more: git quorum next --all"));
    Text::lines(lines)
}

pub(crate) fn need_lines(ListedNeed { need, .. }: &ListedNeed) -> Text {
    let start = start_of(&need.title, TITLE_CHARS);
    // Only the title of a proposal is a member's.
    let quoted = Untrusted(&start).quoted();
    let title = quote::line(&start);
    let (role, what) = match need.kind {
        NeedKind::Takeover | NeedKind::Stopped | NeedKind::Failure => (Role::Bad, title),
        NeedKind::RedMain => (Role::Bad, format!("{title} is red")),
        NeedKind::Gaps => (Role::Bad, format!("look at {title}")),
        NeedKind::Login => (Role::Bad, format!("log {title} in")),
        NeedKind::Charter => (Role::Pending, format!("judge the charter {quoted}")),
        NeedKind::Approve => (Role::Pending, format!("approve {quoted}")),
        NeedKind::Override => (Role::Pending, format!("judge {quoted}")),
        NeedKind::Waive => (Role::Pending, format!("waive a check of {quoted}")),
        NeedKind::Unblock => (Role::Pending, format!("unblock {quoted}")),
        NeedKind::Mirror => (Role::Pending, format!("the mirror to {title} is stuck")),
        NeedKind::Merge => (Role::Plain, format!("look at {quoted}")),
        NeedKind::Replaced => (Role::Plain, format!("the design decision on {title}")),
        NeedKind::Unavailable => (Role::Plain, format!("{title} cannot review")),
        NeedKind::Budget => (Role::Pending, title),
        NeedKind::Busy => (Role::Plain, title),
        NeedKind::LoneObjector => (Role::Plain, format!("{title} objects alone")),
        NeedKind::Paused => (Role::Plain, format!("{title} is paused")),
    };
    let reason = quote::continued(&need.reason);
    let details = Untrusted(&need.details.join("\n")).barred();
    let mut text = Text::of(role, what).with(Role::Plain, format!(": {reason}{details}"));
    if let Some(request) = &need.request {
        text.push_str(&format!("\n  {}", request.link_with_author()));
    }
    for (index, hint) in need.hints.clone().into_iter().enumerate() {
        let command = match need.kind {
            // Without their words, these commands would mislead.
            NeedKind::Takeover | NeedKind::RedMain => hint.text,
            NeedKind::Mirror => hint.text.replace('\n', "\n  "),
            _ if hint.warning.is_some() || need.shows_words => hint.text,
            _ => hint.command.unwrap_or(hint.text),
        };
        let or = if index == 0 { "" } else { "or " };
        text = text.with(Role::Hint, format!("\n  {or}{command}"));
    }
    text
}

#[cfg(test)]
mod tests {

    use git_quorum_repository::hint::Hint;
    use git_quorum_team::hints;

    use super::*;

    #[test]
    fn a_program_gets_the_warning_with_the_command_that_it_is_about() {
        let deletion = Hint::destructive(
            "to remove it",
            "DELETES the commits that only that ref has",
            "git push origin --delete refs/heads/old",
        );
        let need = Need::of(NeedKind::Failure, "", "", vec![hints::sync(), deletion]);
        let listed = ListedNeed::from(need);
        let json = serde_json::to_value(&listed).unwrap();
        let expected = serde_json::json!([{
            "command": json["commands"][1],
            "warning": "The command DELETES the commits that only that ref has.",
        }]);
        assert_eq!(json["warnings"], expected);
    }
}
