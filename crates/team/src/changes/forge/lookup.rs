//! Finds a proposal by the number or the address of its pull request, and the requests of tasks.

use git_quorum_core::consensus::{Proposal, Tally};
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote;
use git_quorum_repository::wording::with_commas;

use super::request::is_web_address;
use crate::changes::versions::clearance::forge_state;
use crate::changes::versions::proposal_state::ProposalState;
use crate::session::Session;
use crate::{Code, Error, Result, hints};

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

/// Returns the newest proposal of the request that `#17` or an address names. Returns `None` if
/// the text is neither, or if no forge merges a branch of this ledger.
pub(crate) fn proposal_of_request(session: &Session, typed: &str) -> Result<Option<EntryId>> {
    let tally = &session.loaded.tally;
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
        return Err(Error::new(Code::NotFound, message).hint(hints::sync()));
    };
    Ok(Some(newest.id))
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
    let next = "name one of them by its id";
    Err(Error::new(Code::Ambiguous, message).hint(next))
}

#[cfg(test)]
mod tests {
    use super::*;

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
