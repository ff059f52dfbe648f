//! The type of a hint.

/// What to do next.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Hint {
    /// The advice in words. Each line is complete without the others.
    pub text: String,
    /// The exact command, where one command is the next step.
    pub command: Option<String>,
    /// What the command deletes or drops, as a sentence. Show it wherever `text` is left out.
    pub warning: Option<String>,
}

impl Hint {
    /// A command that needs no further words.
    pub fn command(command: impl Into<String>) -> Self {
        let command = command.into();
        Self {
            text: command.clone(),
            command: Some(command),
            warning: None,
        }
    }

    /// Advice without a single command.
    pub fn words(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            command: None,
            warning: None,
        }
    }

    pub(super) fn both(text: impl Into<String>, command: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            command: Some(command.into()),
            warning: None,
        }
    }

    /// Words that lead to a command.
    pub(super) fn after(words: &str, command: impl Into<String>) -> Self {
        let command = command.into();
        Self::both(format!("{words}: {command}"), command)
    }

    /// Words that lead to a command which deletes evidence or commits. `loss` begins with a verb.
    pub(super) fn destructive(words: &str, loss: &str, command: impl Into<String>) -> Self {
        Self::after(&format!("{words}, which {loss}"), command).warning_of(Some(loss))
    }

    /// The same hint with a warning, if its command has a `loss`.
    pub(super) fn warning_of(self, loss: Option<&str>) -> Self {
        let warning = loss.map(|loss| format!("The command {loss}."));
        Self { warning, ..self }
    }

    /// Advice of the modules below, which know no hints. A command in it comes last, after a colon.
    pub(super) fn remedy(text: &str) -> Self {
        let programs = ["git ", "ssh-add ", "ssh-keygen ", "chmod "];
        let starts = programs
            .iter()
            .filter_map(|name| text.find(&format!(": {name}")));
        // The first start counts: a path in the command can look like another command.
        match starts.min().and_then(|at| text.get(at + 2..)) {
            Some(command) => Self::both(text, command),
            None => Self::words(text),
        }
    }
}
