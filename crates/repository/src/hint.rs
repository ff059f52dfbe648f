//! Advice on what to do next, and the rule that chooses among the hints of several layers.

/// What to do next.
///
/// Every layer offers its hint, and [`Hint::or`] chooses. Only `cli/output.rs` prints one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hint {
    /// The advice in words. Each line is complete without the others.
    pub text: String,
    /// The line for a shell, where one command is the next step.
    pub command: Option<String>,
    /// What the command deletes or drops, as a sentence. Show it wherever `text` is left out.
    pub warning: Option<String>,
    /// How Git is called to repeat the user's own command, if that is the next step. Only the
    /// command line knows the arguments, so it fills in `command`.
    pub repeats_with: Option<String>,
    pub rank: Rank,
}

/// How much the source of a hint knows about the situation, from the least to the most.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rank {
    /// It knows only the kind of failure.
    Usual,
    /// It knows the cause in a file, a key or Git, but not what the user wanted.
    Cause,
    /// It knows what the user wanted.
    Action,
    /// It knows that nothing else works until this is done, as with a damaged repository.
    Obstacle,
}

impl Hint {
    /// Advice without a single command.
    pub fn words(text: impl Into<String>) -> Self {
        Self {
            text: text.into(),
            command: None,
            warning: None,
            repeats_with: None,
            rank: Rank::Action,
        }
    }

    /// A command that needs no further words.
    pub fn command(command: impl Into<String>) -> Self {
        let command = command.into();
        Self::both(command.clone(), command)
    }

    pub fn both(text: impl Into<String>, command: impl Into<String>) -> Self {
        Self {
            command: Some(command.into()),
            ..Self::words(text)
        }
    }

    /// Words that lead to a command. Further lines of the words follow the command.
    pub fn after(words: &str, command: impl Into<String>) -> Self {
        let command = command.into();
        match words.split_once('\n') {
            Some((first, rest)) => Self::both(format!("{first}: {command}\n{rest}"), command),
            None if words.is_empty() => Self::command(command),
            None => Self::both(format!("{words}: {command}"), command),
        }
    }

    /// Words that lead to a command which deletes evidence or commits. `loss` begins with a verb.
    pub fn destructive(words: &str, loss: &str, command: impl Into<String>) -> Self {
        Self::after(&format!("{words}, which {loss}"), command).warning_of(Some(loss))
    }

    /// The same advice for a command that destroys the work of others. It is only in the words, and
    /// so never the next step, which agents run unread.
    pub fn last_resort(words: &str, loss: &str, command: impl Into<String>) -> Self {
        Self::words(Self::destructive(words, loss, command).text)
    }

    /// Words after which the user repeats her command. `git` is that program with its options.
    pub fn repeating(text: impl Into<String>, git: impl Into<String>) -> Self {
        Self {
            repeats_with: Some(git.into()),
            ..Self::words(text)
        }
    }

    /// The same hint with a warning, if its command has a `loss`.
    pub fn warning_of(self, loss: Option<&str>) -> Self {
        let warning = loss.map(|loss| format!("The command {loss}."));
        Self { warning, ..self }
    }

    /// The same hint with its command in another form, also where the words end with it.
    pub fn map_command(self, convert: impl FnOnce(&str) -> String) -> Self {
        let Some(old) = &self.command else {
            return self;
        };
        let new = convert(old);
        Self {
            text: match self.text.strip_suffix(old) {
                Some(words) => format!("{words}{new}"),
                None => self.text,
            },
            command: Some(new),
            ..self
        }
    }

    pub fn ranked(self, rank: Rank) -> Self {
        Self { rank, ..self }
    }

    /// Chooses the next step. The higher rank wins. Among equals the later hint wins, because it
    /// comes from a layer that is closer to the user.
    pub fn or(self, later: impl Into<Option<Self>>) -> Self {
        match later.into() {
            Some(later) if later.rank >= self.rank => later,
            _ => self,
        }
    }
}

impl From<String> for Hint {
    fn from(text: String) -> Self {
        Self::words(text)
    }
}

impl From<&str> for Hint {
    fn from(text: &str) -> Self {
        Self::words(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hint_that_knows_most_wins_in_any_order_and_the_later_one_among_equals() {
        let cause = Hint::words("free space").ranked(Rank::Cause);
        let action = Hint::command("git quorum sync");
        assert_eq!(cause.clone().or(action.clone()), action);
        assert_eq!(action.clone().or(cause), action);
        assert_eq!(action.clone().or(None), action);
        assert_eq!(action.or(Hint::words("wait")), Hint::words("wait"));
    }
}
