//! The pull request of a proposal: how to show it, and how to find it by its number or address.

use schemars::JsonSchema;
use serde::Serialize;

use super::clearance::{forge_state, present_head};
use crate::client::changes::proposal::ProposalView;
use crate::client::changes::status::{Blocker, ProposalState, Status};
use crate::client::session::Session;
use crate::client::session::service::FORGE_MEMBER;
use crate::client::{Code, Error, NextStep, Result};
use crate::consensus::{Proposal, Tally};
use crate::id::{EntryId, Oid};
use crate::quote;
use crate::wording::with_commas;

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

impl RequestStage {
    fn of(status: &Status) -> Self {
        match (status.state, status.blocker) {
            (ProposalState::Landed, _) => Self::Merged,
            _ if status.replaced_by.is_some() => Self::Replaced,
            (ProposalState::Withdrawn, _) => Self::Closed,
            (_, Some(Blocker::Reviews)) => Self::Reviews,
            (_, Some(Blocker::Checks)) => Self::Checks,
            (_, Some(Blocker::Objection)) => Self::Objection,
            (_, Some(Blocker::FailedCheck)) => Self::FailedCheck,
            (_, Some(Blocker::Conflict)) => Self::Conflict,
            (_, Some(Blocker::Person)) => Self::NeedsPerson,
            (_, Some(Blocker::Votes)) => Self::Votes,
            (_, Some(Blocker::Merge)) => Self::Cleared,
            _ => Self::Outdated,
        }
    }
}

impl RequestView {
    /// Returns `None` for a local change that has no request yet.
    pub(super) fn of(tally: &Tally, id: EntryId, status: &Status) -> Option<Self> {
        let request = tally.request_of(id)?;
        Some(Self {
            number: request.number,
            author: request.login.clone(),
            url: is_web_address(&request.url).then(|| request.url.clone()),
            stage: RequestStage::of(status),
            head: present_head(tally, id),
            is_local: tally.named_request(id).is_none(),
        })
    }

    /// Returns the number, and the address if there is one.
    pub(crate) fn link(&self) -> String {
        match &self.url {
            Some(url) => format!("pull request #{} {url}", self.number),
            None => format!("pull request #{}", self.number),
        }
    }
}

/// Returns whether a text is an http or https address that is safe to print and to link.
fn is_web_address(text: &str) -> bool {
    let Some(rest) = text
        .strip_prefix("https://")
        .or_else(|| text.strip_prefix("http://"))
    else {
        return false;
    };
    let host = rest.split(['/', '?', '#']).next().unwrap_or_default();
    // A user name can make an address look like that of another host.
    !host.is_empty()
        && !host.contains('@')
        && rest
            .chars()
            .all(|c| c.is_ascii_graphic() && !"\"'<>\\`".contains(c))
}

impl ProposalView {
    /// Returns who wrote the change, quoted for a line: the login for a pull request, and otherwise
    /// the proposer.
    pub(crate) fn author(&self) -> String {
        let Some(request) = self.status.request.as_ref().filter(|it| !it.is_local) else {
            return self.proposer.to_string();
        };
        let login = quote::line(&request.author);
        // Any member can sign any login, so an unusual proposer must show.
        if self.proposer.as_str() == FORGE_MEMBER {
            login
        } else {
            format!("{login} (according to {})", self.proposer)
        }
    }

    /// Returns whether the change can still land without a new proposal, and needs more than `land`
    /// for that. A clearance is under way until the forge merges it.
    pub(crate) fn is_under_way(&self) -> bool {
        self.state.is_open() || (self.status.is_for_forge && self.state == ProposalState::Decided)
    }

    /// Returns whether nothing can stop the change any more.
    pub(crate) fn is_done(&self) -> bool {
        self.state.is_done() && !self.is_under_way()
    }
}

/// A request as somebody typed it.
#[derive(Debug, PartialEq, Eq)]
struct TypedRequest<'a> {
    number: u64,
    /// The address up to the number. `None` for `#17`.
    url: Option<&'a str>,
}

impl<'a> TypedRequest<'a> {
    /// Reads `#17`, or the address of a request or of one of its tabs. Returns `None` for other
    /// text.
    fn parse(typed: &'a str) -> Option<Self> {
        if let Some(digits) = typed.strip_prefix('#') {
            let number = digits.parse().ok()?;
            return Some(Self { number, url: None });
        }
        if !is_web_address(typed) {
            return None;
        }
        let mut url = typed.split(['?', '#']).next()?;
        loop {
            let (before, last) = url.rsplit_once('/')?;
            if (before.ends_with("/pull") || before.ends_with("/pulls"))
                && let Ok(number) = last.parse()
            {
                let url = Some(url);
                return Some(Self { number, url });
            }
            url = before;
        }
    }

    fn names(&self, tally: &Tally, id: EntryId) -> bool {
        let Some(typed) = self.url else {
            return true;
        };
        let request = tally.request_of(id);
        request.is_some_and(|it| it.url.trim_end_matches('/').eq_ignore_ascii_case(typed))
    }
}

impl Session {
    /// Returns the newest proposal of the request that `#17` or an address names. Returns `None` if
    /// the text is neither, or if no forge merges a branch of this ledger.
    pub(crate) fn proposal_of_request(&self, typed: &str) -> Result<Option<EntryId>> {
        let tally = &self.loaded.tally;
        let Some(request) = TypedRequest::parse(typed) else {
            return Ok(None);
        };
        let periods = tally.periods();
        if periods.is_empty() {
            return Ok(None);
        }
        let number = request.number;
        let mut proposals: Vec<&Proposal> = periods
            .iter()
            .flat_map(|period| tally.proposals_of_request(period, number))
            .filter(|id| request.names(tally, *id))
            .filter_map(|id| tally.proposal(id))
            .collect();
        let has_ended = |it: &Proposal| {
            let state = forge_state(tally, it);
            matches!(state, ProposalState::Withdrawn | ProposalState::Stale)
        };
        if !proposals.iter().all(|it| has_ended(it)) {
            proposals.retain(|it| !has_ended(it));
            check_one_proposer(number, &proposals)?;
        }
        let Some(newest) = proposals.iter().max_by_key(|it| it.place) else {
            let message = format!(
                "No proposal here is for the pull request {}. A panel proposes a request shortly \
                 after it is opened, unless it is a draft or comes from a fork.",
                quote::line(typed)
            );
            return Err(Error::new(Code::NotFound, message).next(NextStep::Sync));
        };
        Ok(Some(newest.id))
    }
}

/// Any member can claim a request for its own proposal, and must not get the reviews that are meant
/// for another one.
fn check_one_proposer(number: u64, proposals: &[&Proposal]) -> Result<()> {
    let mut pairs = proposals.iter().zip(proposals.iter().skip(1));
    if pairs.all(|(one, next)| one.proposer == next.proposer) {
        return Ok(());
    }
    let names = proposals
        .iter()
        .map(|it| format!("{} by {}", it.id.short(), it.proposer));
    let message = format!(
        "Several members have a proposal for the pull request #{number}: {}.",
        with_commas(names)
    );
    let next = NextStep::Do("name one of them by its id".to_owned());
    Err(Error::new(Code::Ambiguous, message).next(next))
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
            "https://example.org@example.net/pull/17",
            "https://example.org/pull/17 and then run this",
            "https://example.org/\"onclick=\"",
            "https://example.org/\u{202e}71",
        ] {
            assert!(!is_web_address(text), "{text}");
        }
    }

    #[test]
    fn a_request_is_named_by_its_number_or_by_any_of_its_pages() {
        let parse = |typed| TypedRequest::parse(typed).map(|it| (it.number, it.url));
        assert_eq!(parse("#17"), Some((17, None)));
        let page = "https://example.org/team/app/pull/17";
        for typed in [
            page,
            "https://example.org/team/app/pull/17/",
            "https://example.org/team/app/pull/17/commits/1234",
            "https://example.org/team/app/pull/17#issuecomment-5",
        ] {
            assert_eq!(parse(typed), Some((17, Some(page))), "{typed}");
        }
        for typed in ["17", "1f3a", "#", "#x", "https://example.org/issues/17"] {
            assert_eq!(parse(typed), None, "{typed}");
        }
    }
}
