//! Parses and writes the lines that tools put into the evidence of reviews and check reports.
//!
//! No rule reads these lines. The line that names a head belongs to a rule, so the core has it
//! ([`git_quorum_core::consensus::head_evidence`]).

use std::fmt;

use git_quorum_core::id::{Digest, EntryId, Oid};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const SHA256: &str = "sha256:";
const COMMAND_NOT_RUN: &str = "the command of the charter did not run";

/// A well-formed line of evidence. Its texts are untrusted.
///
/// Names stay texts, because an audit shows the signer's claim even if a name is invalid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EvidenceLine<'a> {
    /// The name and the version of the reviewer program.
    Program(&'a str),
    /// The model that the program used.
    Model(&'a str),
    /// The reviewer in whose place the program has read.
    StandIn(&'a str),
    /// The digest of the prompt.
    Prompt(Digest),
    /// The digest of the program's response.
    Answer(Digest),
    /// Another reviewer of the panel that gave no result, with the cause.
    NotReadBy(ListItem<'a>),
    /// A file whose lines the program did not get, with the reason.
    NotRead(ListItem<'a>),
    /// The members whose keys the signer's panel holds.
    Panel(Vec<&'a str>),
    /// The act that the signer passes on.
    Maintainer(MaintainerAct),
    /// A command that the reviewer ran. A [`TrialOutcome`] follows it.
    Command(&'a str),
    /// The names of the forge's runs and statuses that have passed, as a list for people.
    CiPassed(&'a str),
    /// The same for those that were skipped.
    CiSkipped(&'a str),
    /// The check `ci` passes although nothing ran.
    NoCi(NoCi),
    /// A check passes although the command of the charter did not run.
    ByHand,
    /// The report repeats the one on this version, and nothing ran.
    Remembered(EntryId),
    /// The short ids of the failed changes that their authors have tried again.
    Retried(Vec<&'a str>),
    /// The program and the digest of the runner through which the command of a check ran.
    Runner(&'a str),
    /// The names of the variables that a member gave to one run, as a list for people.
    Variables(&'a str),
}

/// What a line of evidence claims to be. A malformed line keeps its kind.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EvidenceKind {
    Program,
    Model,
    StandIn,
    Prompt,
    Answer,
    NotReadBy,
    NotRead,
    Panel,
    Maintainer,
    Command,
    CiPassed,
    CiSkipped,
    NoCi,
    ByHand,
    Remembered,
    Retried,
    Runner,
    Variables,
}

impl EvidenceKind {
    const ALL: [Self; 18] = [
        Self::Program,
        Self::Model,
        Self::StandIn,
        Self::Prompt,
        Self::Answer,
        Self::NotReadBy,
        Self::NotRead,
        Self::Panel,
        Self::Maintainer,
        Self::Command,
        Self::CiPassed,
        Self::CiSkipped,
        Self::NoCi,
        Self::ByHand,
        Self::Remembered,
        Self::Retried,
        Self::Runner,
        Self::Variables,
    ];

    /// Returns the words with which the line begins. Ledgers hold them, so they cannot change.
    fn label(self) -> &'static str {
        match self {
            Self::Program => "program: ",
            Self::Model => "model: ",
            Self::StandIn => "stand-in for: ",
            Self::Prompt => "prompt: ",
            Self::Answer => "answer: ",
            Self::NotReadBy => "not read by: ",
            Self::NotRead => "not read: ",
            Self::Panel => "panel: ",
            Self::Maintainer => "maintainer: ",
            Self::Command => "$ ",
            Self::CiPassed => "CI passed: ",
            Self::CiSkipped => "CI skipped: ",
            Self::NoCi => "no CI ran: ",
            Self::ByHand => "by hand: ",
            Self::Remembered => "remembered from: ",
            Self::Retried => "retried by the author: ",
            Self::Runner => "runner: ",
            Self::Variables => "variables: ",
        }
    }

    /// Returns the kind whose label begins a line, even if the rest is malformed.
    pub fn of(text: &str) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|kind| text.starts_with(kind.label()))
    }

    /// Returns whether the evidence has a line of this kind, well-formed or not.
    pub fn occurs_in(self, evidence: &[String]) -> bool {
        evidence.iter().any(|line| Self::of(line) == Some(self))
    }
}

impl<'a> EvidenceLine<'a> {
    /// Returns the well-formed lines in their order. Skips free text and malformed lines.
    pub fn all_in(evidence: &'a [String]) -> impl Iterator<Item = Self> {
        evidence.iter().filter_map(|line| Self::parse(line))
    }

    fn parse(text: &'a str) -> Option<Self> {
        let kind = EvidenceKind::of(text)?;
        let rest = text.strip_prefix(kind.label())?;
        Some(match kind {
            EvidenceKind::Program => Self::Program(rest),
            EvidenceKind::Model => Self::Model(rest),
            EvidenceKind::StandIn => Self::StandIn(rest),
            EvidenceKind::Prompt => Self::Prompt(rest.strip_prefix(SHA256)?.parse().ok()?),
            EvidenceKind::Answer => Self::Answer(rest.strip_prefix(SHA256)?.parse().ok()?),
            EvidenceKind::NotReadBy => Self::NotReadBy(ListItem::parse(rest)),
            EvidenceKind::NotRead => Self::NotRead(ListItem::parse(rest)),
            EvidenceKind::Panel => Self::Panel(rest.split(' ').collect()),
            EvidenceKind::Maintainer => Self::Maintainer(MaintainerAct::parse(rest)?),
            EvidenceKind::Command => Self::Command(rest),
            EvidenceKind::CiPassed => Self::CiPassed(rest),
            EvidenceKind::CiSkipped => Self::CiSkipped(rest),
            EvidenceKind::NoCi => Self::NoCi(NoCi::ALL.into_iter().find(|it| it.reason() == rest)?),
            EvidenceKind::ByHand if rest == COMMAND_NOT_RUN => Self::ByHand,
            EvidenceKind::ByHand => return None,
            EvidenceKind::Remembered => Self::Remembered(rest.parse().ok()?),
            EvidenceKind::Retried => Self::Retried(rest.split(", ").collect()),
            EvidenceKind::Runner => Self::Runner(rest),
            EvidenceKind::Variables => Self::Variables(rest),
        })
    }

    /// Returns the line as a ledger holds it. The caller must keep it within the ledger's limits.
    pub fn text(&self) -> String {
        let rest = match self {
            Self::Program(text)
            | Self::Model(text)
            | Self::StandIn(text)
            | Self::Command(text)
            | Self::Runner(text)
            | Self::Variables(text)
            | Self::CiPassed(text)
            | Self::CiSkipped(text) => (*text).to_owned(),
            Self::Prompt(digest) | Self::Answer(digest) => format!("{SHA256}{digest}"),
            Self::NotReadBy(item) | Self::NotRead(item) => item.to_string(),
            Self::Panel(names) => names.join(" "),
            Self::Maintainer(act) => act.to_string(),
            Self::NoCi(why) => why.reason().to_owned(),
            Self::ByHand => COMMAND_NOT_RUN.to_owned(),
            Self::Remembered(version) => version.to_string(),
            Self::Retried(ids) => ids.join(", "),
        };
        format!("{}{rest}", self.kind().label())
    }

    fn kind(&self) -> EvidenceKind {
        match self {
            Self::Program(_) => EvidenceKind::Program,
            Self::Model(_) => EvidenceKind::Model,
            Self::StandIn(_) => EvidenceKind::StandIn,
            Self::Prompt(_) => EvidenceKind::Prompt,
            Self::Answer(_) => EvidenceKind::Answer,
            Self::NotReadBy(_) => EvidenceKind::NotReadBy,
            Self::NotRead(_) => EvidenceKind::NotRead,
            Self::Panel(_) => EvidenceKind::Panel,
            Self::Maintainer(_) => EvidenceKind::Maintainer,
            Self::Command(_) => EvidenceKind::Command,
            Self::CiPassed(_) => EvidenceKind::CiPassed,
            Self::CiSkipped(_) => EvidenceKind::CiSkipped,
            Self::NoCi(_) => EvidenceKind::NoCi,
            Self::ByHand => EvidenceKind::ByHand,
            Self::Remembered(_) => EvidenceKind::Remembered,
            Self::Retried(_) => EvidenceKind::Retried,
            Self::Runner(_) => EvidenceKind::Runner,
            Self::Variables(_) => EvidenceKind::Variables,
        }
    }
}

/// One line of a list that may be too long for the evidence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ListItem<'a> {
    Named(&'a str),
    /// The number of items that did not fit.
    More(usize),
}

impl<'a> ListItem<'a> {
    fn parse(text: &'a str) -> Self {
        // Other spellings of a number, such as "007", are shown as they were signed.
        if let Some((digits, _)) = text.split_once(' ')
            && let Ok(count) = digits.parse()
            && Self::More(count).to_string() == text
        {
            return Self::More(count);
        }
        Self::Named(text)
    }
}

impl fmt::Display for ListItem<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Named(text) => f.write_str(text),
            Self::More(count) => write!(f, "{count} more"),
        }
    }
}

/// A maintainer's command or approval (`ledger-spec/request-page.md`). Its texts are untrusted.
///
/// The signer has seen the act on the forge. The maintainer herself has signed nothing.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct MaintainerAct {
    pub login: String,
    /// The forge's permanent id of the account.
    pub account: String,
    pub source: Source,
}

/// The post that holds an act, with its id on the forge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    Comment(u64),
    Review(u64),
}

impl MaintainerAct {
    /// Returns the acts that the evidence of a review or a report names.
    pub fn all_in(evidence: &[String]) -> Vec<Self> {
        EvidenceLine::all_in(evidence)
            .filter_map(|line| match line {
                EvidenceLine::Maintainer(act) => Some(act),
                _ => None,
            })
            .collect()
    }

    fn parse(text: &str) -> Option<Self> {
        let (login, details) = text.strip_suffix(')')?.rsplit_once(" (account ")?;
        let (account, post) = details.split_once(", ")?;
        let source = match post.split_once(' ')? {
            ("comment", id) => Source::Comment(id.parse().ok()?),
            ("review", id) => Source::Review(id.parse().ok()?),
            _ => return None,
        };
        Some(Self {
            login: login.to_owned(),
            account: account.to_owned(),
            source,
        })
    }
}

impl fmt::Display for MaintainerAct {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} (account {}, ", self.login, self.account)?;
        match self.source {
            Source::Comment(id) => write!(f, "comment {id})"),
            Source::Review(id) => write!(f, "review {id})"),
        }
    }
}

/// Why a head needs no run of the forge's CI.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum NoCi {
    /// The path filters of the workflows exclude the change.
    Filtered,
    /// The project has shown no CI for requests so far.
    NoneSoFar,
    /// The owner has chosen to await none.
    NotAwaited,
}

impl NoCi {
    const ALL: [Self; 3] = [Self::Filtered, Self::NoneSoFar, Self::NotAwaited];

    /// Reads the evidence of a report. Returns `None` if it does not say that nothing ran.
    pub fn of(evidence: &[String]) -> Option<Self> {
        Self::ALL
            .into_iter()
            .find(|why| evidence.contains(&EvidenceLine::NoCi(*why).text()))
    }

    /// Completes "No CI ran, because". Ledgers hold these words, so they cannot change.
    pub fn reason(self) -> &'static str {
        match self {
            Self::Filtered => "path filters exclude this change",
            Self::NoneSoFar => "the project has shown no CI for requests",
            Self::NotAwaited => "the owner awaits none",
        }
    }
}

/// The line that says how a reviewer's command ended. It has no label, and only people read it.
pub struct TrialOutcome<'a> {
    /// How the command failed, in a sentence. `None` if it passed.
    pub failure: Option<&'a str>,
    pub log: Digest,
    /// Whether files of earlier trials could be in the directory.
    pub reused: bool,
    pub merged_with: Option<Oid>,
    pub lacks_files: bool,
}

impl fmt::Display for TrialOutcome<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ending = self.failure.unwrap_or("Exit status 0.");
        let state = if self.reused { "reused" } else { "clean" };
        write!(f, "{ending} Output {SHA256}{} ({state} folder", self.log)?;
        if let Some(value) = self.merged_with {
            write!(f, ", merged with {value}")?;
        }
        if self.lacks_files {
            f.write_str(", with files missing")?;
        }
        f.write_str(")")
    }
}

#[cfg(test)]
mod tests;
