//! What we know about the programs of coding agents (`docs/guides/reaching-agents.md`).

use git_quorum_core::id::EntryId;
use serde::{Deserialize, Serialize};

/// The names of files that agent programs obey, beside those that begin with a dot.
pub const OBEYED: [&str; 12] = [
    "agent.md",
    "agents.md",
    "agents.override.md",
    "claude.md",
    "claude.local.md",
    "crush.json",
    "crush.md",
    "gemini.md",
    "opencode.json",
    "opencode.jsonc",
    "qwen.md",
    "warp.md",
];

/// The word of a command that stands for the id of a conversation.
pub(crate) const CONVERSATION: &str = "{conversation}";

/// The word of a command that stands for the [`sentence`].
pub(crate) const MESSAGE: &str = "{message}";

/// The longest id of a conversation, in bytes.
const ID_BYTES: usize = 128;

/// A program that runs a coding agent.
#[derive(Debug, PartialEq, Eq)]
pub struct AgentProgram {
    /// Its name in ledgers and options.
    pub name: &'static str,
    /// The variables that it gives to its commands.
    pub variables: &'static [&'static str],
    /// The one among them that has the id of the conversation.
    id_variable: Option<&'static str>,
    /// `None` if we cannot tell whether a conversation is open, and so neither tell nor start it.
    pub(crate) channel: Option<Channel>,
}

/// How a watcher finds an open conversation, and sends it a message.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Channel {
    /// The program runs our hook after each turn, and wakes its agent when that hook fails.
    Hook {
        /// A variable that is `1` in an interactive conversation. Any other would wait for the hook.
        attended: &'static str,
        /// The command that prints the ids of all open conversations in a JSON array.
        list: &'static [&'static str],
    },
    /// The program has a command that queues a message. That also succeeds for a closed conversation.
    Queue {
        send: &'static [&'static str],
        /// The variable that names the program's directory, and its default below the home.
        home: [&'static str; 2],
        /// Where in that directory an open conversation locks the file `ID.lock`.
        locks: &'static str,
    },
}

pub const AGENT_PROGRAMS: &[AgentProgram] = &[
    AgentProgram {
        name: "claude",
        variables: &["CLAUDECODE", "CLAUDE_CODE_SESSION_ID"],
        id_variable: Some("CLAUDE_CODE_SESSION_ID"),
        channel: Some(Channel::Hook {
            attended: "CLAUDE_CODE_SESSION_ATTENDED",
            list: &["claude", "agents", "--json"],
        }),
    },
    AgentProgram {
        name: "codex",
        variables: &["CODEX_SANDBOX", "CODEX_SESSION_ID", "CODEX_THREAD_ID"],
        // The other id follows subagents, whose threads end before their changes do.
        id_variable: Some("CODEX_SESSION_ID"),
        channel: Some(Channel::Queue {
            send: &[
                "codex",
                "queue",
                "--thread",
                CONVERSATION,
                "--message",
                MESSAGE,
            ],
            home: ["CODEX_HOME", ".codex"],
            locks: "thread-writer-locks",
        }),
    },
    AgentProgram::unreachable("copilot", &["COPILOT_AGENT_SESSION_ID"]),
    AgentProgram::unreachable("cursor", &["CURSOR_AGENT", "CURSOR_CONVERSATION_ID"]),
    AgentProgram::unreachable("gemini", &["GEMINI_CLI"]),
    AgentProgram::unreachable("opencode", &["OPENCODE_SESSION_ID"]),
];

impl AgentProgram {
    const fn unreachable(name: &'static str, variables: &'static [&'static str]) -> Self {
        Self {
            name,
            variables,
            id_variable: None,
            channel: None,
        }
    }

    /// Returns the program of this name, if a watcher can reach its conversations.
    pub(crate) fn reachable(name: &str) -> Option<&'static Self> {
        let mut programs = AGENT_PROGRAMS.iter();
        programs.find(|program| program.name == name && program.channel.is_some())
    }
}

/// The agent that has started this process.
#[derive(Debug, Clone)]
pub struct Agent {
    pub(crate) program: &'static AgentProgram,
    /// `None` if no watcher could reach it.
    pub conversation: Option<Conversation>,
    /// Whether its program says that the conversation goes on after this turn, or says nothing.
    pub is_attended: bool,
}

impl Agent {
    /// Returns `None` unless the variables are those of exactly one program. An agent that another one
    /// has started inherits its variables, and a guess would tell the wrong one.
    pub fn of_process(variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let mut programs = AGENT_PROGRAMS.iter().filter(|program| {
            let mut names = program.variables.iter();
            names.any(|name| variable(name).is_some())
        });
        let (Some(program), None) = (programs.next(), programs.next()) else {
            return None;
        };
        let id = program.id_variable.and_then(&variable);
        Some(Self {
            program,
            conversation: id.and_then(|id| format!("{}:{id}", program.name).try_into().ok()),
            is_attended: match program.channel {
                Some(Channel::Hook { attended, .. }) => variable(attended).as_deref() == Some("1"),
                _ => true,
            },
        })
    }
}

/// A conversation with an agent, written `PROGRAM:ID`. The id is untrusted, but it can pass for no
/// option and no path.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Conversation {
    pub(crate) program: &'static AgentProgram,
    pub(crate) id: String,
}

impl TryFrom<String> for Conversation {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let (name, id) = text.split_once(':').ok_or("no program is named")?;
        let program = AgentProgram::reachable(name).ok_or("the program is unknown")?;
        let is_plain = id.len() <= ID_BYTES
            && id.starts_with(|first: char| first.is_ascii_alphanumeric())
            && id
                .bytes()
                .all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
        if !is_plain {
            return Err("the id is malformed");
        }
        let id = id.to_owned();
        Ok(Self { program, id })
    }
}

impl std::fmt::Display for Conversation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}:{}", self.program.name, self.id)
    }
}

impl From<Conversation> for String {
    fn from(conversation: Conversation) -> Self {
        conversation.to_string()
    }
}

/// Returns all that an agent is told. Only the id varies, so nobody's words reach a command line.
pub fn sentence(change: EntryId) -> String {
    let id = change.short();
    format!("Your change {id} needs you. Run `git quorum next {id}`, and do what it says.")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn agent_with(variables: &[(&str, &str)]) -> Option<Agent> {
        Agent::of_process(|wanted| {
            let (_, value) = variables.iter().find(|(name, _)| *name == wanted)?;
            Some((*value).to_owned())
        })
    }

    #[test]
    fn an_id_that_could_be_an_option_or_a_path_names_no_conversation() {
        let long = "a".repeat(ID_BYTES + 1);
        for id in ["--yolo", "../up", "a b", "a\n", "", "é", &long] {
            let agent = agent_with(&[("CODEX_SESSION_ID", id)]).unwrap();
            assert_eq!(agent.conversation, None, "{id}");
        }
        let agent = agent_with(&[("CODEX_SESSION_ID", "01a2-b")]).unwrap();
        assert_eq!(agent.conversation.unwrap().to_string(), "codex:01a2-b");
    }

    #[test]
    fn the_variables_of_two_programs_name_no_agent() {
        assert!(agent_with(&[("CLAUDECODE", "1"), ("CODEX_SESSION_ID", "a")]).is_none());
        assert!(agent_with(&[]).is_none());
    }
}
