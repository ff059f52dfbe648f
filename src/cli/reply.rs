//! Turns responses of the client into what the process prints: text and JSON from the same view.

use git_quorum_repository::hint::Hint;
use git_quorum_repository::repo::{RefError, RepoError, git_output_behind};
use git_quorum_repository::signer::SignerError;
use git_quorum_team::{Answer, Code, Error, Note, Outcome};
use serde::Serialize;

use super::error_hints;
use super::style::Text;
use super::{CommandResult, Failure, Reply, notes};

/// Prints a response of the client. `text` is the view for people. `refusal` says why the result is
/// negative, in a sentence or in a line for each reason. Both quote what others wrote.
pub(crate) fn reply<V: Serialize, T: Into<Text>>(
    answer: Answer<V>,
    text: impl FnOnce(&V) -> T,
    refusal: impl FnOnce(&V) -> String,
) -> CommandResult {
    let next = answer.next.clone();
    let notes = answer.notes.iter().map(notes::describe);
    let text: Text = text(&answer.view).into();
    match answer.outcome {
        Outcome::Yes => Ok(Reply::new(&answer.view, text)?
            .with_notes(notes)
            .with_next(next)),
        Outcome::No(code) => {
            let failure = Failure::of_code(code, refusal(&answer.view))
                .in_own_lines()
                .or_obstacle(answer.notes.iter().find_map(Note::file_obstacle))
                .data(&answer.view);
            Err(failure.with_text(text).with_notes(notes).with_next(next))
        }
    }
}

/// Offers the next step that a command knows beyond its action, whatever the outcome is.
pub(crate) fn with_hint(result: CommandResult, hint: Option<Hint>) -> CommandResult {
    match result {
        Ok(reply) => Ok(reply.with_next(hint)),
        Err(failure) => Err(failure.with_next(hint)),
    }
}

/// Adds a note if this program is a debug build, which must not guard a real repository.
pub(crate) fn warn_of_debug_build(result: CommandResult) -> CommandResult {
    if !cfg!(debug_assertions) {
        return result;
    }
    let note =
        "This program is a debug build, which obeys switches for tests. For a real repository, \
                use the one from `cargo install --locked --path .`, and install the hooks with it."
            .to_owned();
    match result {
        Ok(reply) => Ok(reply.with_notes([note])),
        Err(failure) => Err(failure.with_notes([note])),
    }
}

/// The `refusal` argument of [`reply`] for commands whose outcome is always `Yes`.
pub(crate) fn never<V>(_: &V) -> String {
    String::new()
}

/// The `refusal` argument for commands whose outcome is `No` only after an incomplete sync.
pub(crate) fn incomplete<V>(_: &V) -> String {
    "Some entries or refs could not be synced with the remote. Everything else was done.".to_owned()
}

/// Converts errors of lower layers through the client's [`Error`], which gives code and message.
macro_rules! described_by_the_client {
    ($($error:ty),*) => {$(
        impl From<$error> for Failure {
            fn from(error: $error) -> Self {
                Error::from(error).into()
            }
        }
    )*};
}

described_by_the_client!(RepoError, RefError, SignerError);

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let hint = error_hints::after(&error);
        let mut failure = Failure::of_code(error.code, &error.message)
            .with_next(Some(hint))
            .or_obstacle(error.file_obstacle());
        failure.retry = error.retry();
        failure.is_http_forbidden = git_output_behind(&error).is_some_and(|it| it.contains("403"));
        if error.code == Code::NotSeen {
            // The message lists changes of a charter, whose names have no line breaks.
            failure = failure.in_own_lines();
        }
        match error.details {
            Some(details) => failure.data(details),
            None => failure,
        }
    }
}
