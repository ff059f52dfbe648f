//! The pull request of a proposal, as commands show it.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_forge_types::GitAddress;
use git_quorum_repository::quote;
use schemars::JsonSchema;
use serde::Serialize;
use url::Url;

use crate::session::witnesses::is_witness_name;

/// The pull request of a proposal. `author` and `url` are untrusted text.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct RequestView {
    /// Its number on the forge.
    pub number: u64,
    /// The login of the account that opened it.
    pub author: String,
    /// The address of its page. Absent unless the ledger has a plain http or https address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// How far this version of the request is.
    pub stage: RequestStage,
    /// The head that the latest check or voter has seen. Absent if that is the proposed commit, and
    /// before the first report.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub head: Option<Oid>,
    /// Whether a panel opened it for a member's own change. That member is then the real author.
    pub is_local: bool,
}

/// Pull requests, by the ids of their proposals.
pub type Requests = BTreeMap<EntryId, RequestView>;

/// How far one version of a pull request is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum RequestStage {
    /// Approvals are missing.
    Reviews,
    /// Checks have not passed on its head yet.
    Checks,
    /// A member rejects it.
    Objection,
    /// A check fails on its head.
    FailedCheck,
    /// It conflicts with its branch. Only a local change has this stage.
    Conflict,
    /// No program takes it further.
    NeedsPerson,
    /// It has all approvals and checks, and the voters have not cleared its head yet.
    Votes,
    /// The voters have cleared its head, so the forge may merge it.
    Cleared,
    /// The forge has merged it.
    Merged,
    /// The request has a newer proposal.
    Replaced,
    /// The request is closed, or its proposal is withdrawn.
    Closed,
    /// The voters have revoked it, or the charter has changed. It needs a new proposal.
    Outdated,
}

impl RequestView {
    /// Returns who wrote the change, quoted for a line. `proposer` made its proposal.
    pub fn real_author(&self, proposer: &MemberName) -> String {
        let login = quote::line(&self.author);
        if self.is_local {
            proposer.to_string()
        } else if is_witness_name(proposer) {
            login
        } else {
            // Any member can sign any login, so an unusual proposer must show.
            format!("{login} (according to {proposer})")
        }
    }

    /// Returns the number, the author unless that is a panel, and the address if there is one.
    pub fn link_with_author(&self) -> String {
        if self.is_local {
            return self.link();
        }
        let mut text = format!(
            "pull request #{} by {}",
            self.number,
            quote::line(&self.author)
        );
        text.extend(self.url.iter().map(|url| format!(" {url}")));
        text
    }

    /// Returns the number, and the address if there is one.
    pub fn link(&self) -> String {
        match &self.url {
            Some(url) => format!("pull request #{} {url}", self.number),
            None => format!("pull request #{}", self.number),
        }
    }
}

/// Returns whether a text is an http or https address that is safe to print and to link.
pub(crate) fn is_web_address(text: &str) -> bool {
    let Some(url) = GitAddress::parse(text).http() else {
        return false;
    };
    // A user name can make an address look like that of another host.
    url.login.is_none()
        && !url.server.is_empty()
        && Url::parse(text).is_ok()
        && text
            .chars()
            .all(|c| c.is_ascii_graphic() && !"\"'<>\\`".contains(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_plain_web_address_becomes_a_link() {
        assert!(is_web_address("https://example.org/team/app/pull/17"));
        assert!(is_web_address("http://127.0.0.1:3000/team/app/pulls/17"));
        for text in [
            "javascript:alert(1)",
            "file:///etc/passwd",
            "//example.org/pull/17",
            "https://",
            "https:///ann@example.org",
            "https://example.org:port/pull/17",
            "https://example.org@example.net/pull/17",
            "https://example.org/pull/17 and then run this",
            "https://example.org/\"onclick=\"",
            "https://example.org/\u{202e}71",
        ] {
            assert!(!is_web_address(text), "{text}");
        }
    }
}
