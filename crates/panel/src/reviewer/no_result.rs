//! Why a reviewer program gave no verdict, and what follows from that.

use git_quorum_repository::repo::RepoError;
use git_quorum_team::Error;
use git_quorum_team::reviewer_answer::Malformed;

/// How many characters of a program's message stand in the status of its reviewer.
const MESSAGE_CHARS: usize = 300;

/// The result of a step of a review.
pub(crate) type RunResult<T> = Result<T, NoResult>;

/// What to do about a run without a verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reaction {
    /// Another run may succeed.
    RetrySoon,
    /// The same, and the error was one of its provider or of the network.
    RetryProvider,
    /// No run of this reviewer succeeds until its quota is back.
    WaitForQuota,
    /// No run of this reviewer succeeds until somebody logs in or fixes its settings.
    TellPerson(Lack),
    /// No program can read this change.
    LeaveToPerson,
}

/// What a reviewer lacks, and only a person can provide.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lack {
    /// A login, or credit.
    Login,
    /// A program that starts.
    Program,
    /// A version of the program that has all safeguards of its preset.
    Version,
    /// A model that its provider and its program know.
    Model,
}

/// A run without a verdict.
#[derive(Debug, Clone)]
pub(crate) struct NoResult {
    pub reaction: Reaction,
    /// The cause in our own words. The ledger may keep it, so it names nothing of this machine.
    pub cause: String,
    /// What the program or the system said. Untrusted, and never for the ledger.
    pub detail: String,
    /// What the owner can do about it.
    pub advice: Option<String>,
    /// The tokens that the run has used, as the program reports them.
    pub usage: Option<serde_json::Value>,
}

impl NoResult {
    pub(crate) fn new(reaction: Reaction, cause: impl Into<String>) -> Self {
        Self {
            reaction,
            cause: cause.into(),
            detail: String::new(),
            advice: None,
            usage: None,
        }
    }

    pub(crate) fn retry(cause: impl Into<String>) -> Self {
        Self::new(Reaction::RetrySoon, cause)
    }

    pub(crate) fn login() -> Self {
        Self::new(
            Reaction::TellPerson(Lack::Login),
            "it needs a login or credit",
        )
    }

    pub(crate) fn cannot_start() -> Self {
        Self::new(Reaction::TellPerson(Lack::Program), "it cannot start")
    }

    pub(crate) fn unknown_model() -> Self {
        let cause = "its model is unknown or retired, or needs a newer program";
        Self::new(Reaction::TellPerson(Lack::Model), cause)
    }

    pub(crate) fn lacks(&self, lack: Lack) -> bool {
        self.reaction == Reaction::TellPerson(lack)
    }

    pub(crate) fn too_large(what: impl std::fmt::Display) -> Self {
        let cause = format!("the change is too large for a program: {what}");
        Self::new(Reaction::LeaveToPerson, cause)
    }

    /// Returns what the program or the system said, on one line. `None` if it said nothing.
    pub(crate) fn message(&self) -> Option<String> {
        let words = Vec::from_iter(self.detail.split_whitespace());
        (!words.is_empty()).then(|| shortened(&words.join(" "), MESSAGE_CHARS))
    }

    pub(crate) fn with_detail(self, detail: impl Into<String>) -> Self {
        let detail = detail.into();
        Self { detail, ..self }
    }
}

/// Keeps at most `most` characters of a text, from both ends. Python prints an error after its stack,
/// and Node before it.
pub(super) fn shortened(text: &str, most: usize) -> String {
    let count = text.chars().count();
    if count <= most {
        return text.to_owned();
    }
    let start = String::from_iter(text.chars().take(most / 2));
    let end = String::from_iter(text.chars().skip(count - most / 2));
    format!("{start} […] {end}")
}

impl std::fmt::Display for NoResult {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.cause)?;
        if !self.detail.trim().is_empty() {
            write!(f, "\n{}", self.detail.trim())?;
        }
        match &self.advice {
            Some(advice) => write!(f, "\n{advice}"),
            None => Ok(()),
        }
    }
}

impl From<Malformed> for NoResult {
    fn from(malformed: Malformed) -> Self {
        Self::retry(malformed.cause).with_detail(malformed.detail)
    }
}

impl From<Error> for NoResult {
    fn from(error: Error) -> Self {
        Self::retry("its files could not be prepared").with_detail(error.message)
    }
}

impl From<RepoError> for NoResult {
    fn from(error: RepoError) -> Self {
        match error {
            RepoError::TooLarge { what, .. } => Self::too_large(what),
            other => Error::from(other).into(),
        }
    }
}
