//! How an entry names what a maintainer did on the forge (`ledger-spec/request-page.md`).
//!
//! The signer has seen the act on the forge. The maintainer herself has signed nothing.

use std::fmt;

use crate::audit::provenance::MAINTAINER;

/// How the line of a review begins that has a maintainer's reason.
pub(crate) const REASON: &str = "reason: ";

/// A maintainer's command or approval. Its texts are untrusted.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct MaintainerAct {
    pub login: String,
    /// The forge's permanent id of the account.
    pub account: String,
    pub source: Source,
}

/// The post that holds an act, with its id on the forge.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Source {
    Comment(u64),
    Review(u64),
}

impl MaintainerAct {
    /// Returns the acts that the evidence of a review or a report names.
    pub fn all_in(evidence: &[String]) -> Vec<Self> {
        let items = evidence.iter().filter_map(|it| it.strip_prefix(MAINTAINER));
        items.filter_map(Self::parse).collect()
    }

    /// Returns the act as an item of evidence.
    pub fn evidence(&self) -> String {
        format!("{MAINTAINER}{self}")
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
