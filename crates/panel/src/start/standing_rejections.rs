//! The rejections that a ledger passes on to its successor (`ledger-spec/succession.md`, section 4).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{ForgeStatement, Place, Statement, Verdict, limits};
use git_quorum_repository::quote;

use git_quorum_team::changes::discussion::finding_state::{FindingState, findings_of};
use git_quorum_team::changes::discussion::findings::{Finding, latest_reviews};
use git_quorum_team::changes::messages::notice_format::InheritedRejection;
use git_quorum_team::changes::versions::clearance::merge_of;
use git_quorum_team::changes::versions::inherited;
use git_quorum_team::changes::versions::request_versions::carried_rejections;
use git_quorum_team::excerpt::{REASON, clipped, start_of};

/// How an inherited finding begins. The new reviewers sign it, although they have not found it.
const INHERITED: &str = "(from the earlier ledger) ";

/// The longest text, in bytes. The rest of a comment is for the label and the line of JSON.
const TEXT_BYTES: usize = limits::TEXT_BYTES - 512;

/// Returns the reviewers' rejections of the `open` requests, and the owners' rejections of all that
/// are not merged. A closed request can come back.
pub(crate) fn standing_rejections(
    tally: &Tally,
    charter: &Charter,
    open: &BTreeSet<u64>,
) -> BTreeSet<InheritedRejection> {
    let requests = requests_in(tally);
    let mut standing = BTreeSet::new();
    for request in requests.values() {
        let is_open = open.contains(&request.number);
        if is_open || !request.is_merged() {
            standing.extend(request.rejections_by_owners());
        }
        if is_open && !request.is_cleared() {
            standing.extend(request.rejections_by_reviewers(charter));
        }
    }
    for (place, rejection) in inherited::rejections(tally) {
        // The request is older than this ledger, so it belongs to none of its local changes.
        let request = requests.get(&(rejection.request, Link::Named));
        let stands = if rejection.by_owner {
            request.is_none_or(|it| tally.owners_answers(it.last, place).is_empty())
        } else {
            open.contains(&rejection.request) && request.is_none_or(|it| !it.is_cleared())
        };
        if stands {
            standing.insert(rejection);
        }
    }
    standing
}

/// How a proposal belongs to a request. Anybody can bind a local change to one, so its clearance
/// must not end the rejections of the proposals that name the request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Link {
    Named,
    Bound,
}

/// The newest proposals that have the same link to one request.
struct Request<'a> {
    tally: &'a Tally,
    number: u64,
    last: EntryId,
    /// The tally passes an objection on only among the proposals of one machine.
    last_by_proposer: BTreeMap<&'a MemberName, EntryId>,
}

fn requests_in(tally: &Tally) -> BTreeMap<(u64, Link), Request<'_>> {
    let mut proposals = Vec::from_iter(tally.proposals());
    proposals.sort_by_key(|it| it.place);
    let mut requests = BTreeMap::new();
    for proposal in proposals {
        let Some(number) = tally.request_of(proposal.id).map(|it| it.number) else {
            continue;
        };
        let link = match tally.named_request(proposal.id) {
            Some(_) => Link::Named,
            None => Link::Bound,
        };
        let request = requests.entry((number, link)).or_insert_with(|| Request {
            tally,
            number,
            last: proposal.id,
            last_by_proposer: BTreeMap::new(),
        });
        request.last = proposal.id;
        request
            .last_by_proposer
            .insert(&proposal.proposer, proposal.id);
    }
    requests
}

impl Request<'_> {
    fn is_merged(&self) -> bool {
        self.last_by_proposer
            .values()
            .any(|id| merge_of(self.tally, *id).is_some())
    }

    fn is_cleared(&self) -> bool {
        self.tally.is_decided(self.last) && self.tally.is_reviewed(self.last)
    }

    fn rejections_by_owners(&self) -> impl Iterator<Item = InheritedRejection> {
        inherited::unanswered_by_owners(self.tally, self.last)
            .into_iter()
            .filter_map(|place| self.owners_rejection_at(place))
    }

    fn owners_rejection_at(&self, place: Place) -> Option<InheritedRejection> {
        let entry = self.tally.dag().entry(place.entry);
        let (proposal, text) = match entry.statements.get(place.statement)? {
            Statement::Review(review) => (review.proposal, &review.text),
            Statement::Forge(ForgeStatement::Revoke(veto)) => (veto.proposal, &veto.text),
            _ => return None,
        };
        Some(InheritedRejection {
            request: self.number,
            member: entry.member.clone(),
            by_owner: true,
            change: self.tally.ref_change(proposal)?.change,
            text: clipped(text.clone(), TEXT_BYTES),
        })
    }

    fn rejections_by_reviewers(&self, charter: &Charter) -> Vec<InheritedRejection> {
        let tally = self.tally;
        let mut rejected = BTreeSet::new();
        for &id in self.last_by_proposer.values() {
            for objection in tally.objections(id) {
                rejected.insert((objection.member, objection.rejected));
            }
            for carried in carried_rejections(tally, id) {
                rejected.insert((carried.entry.member.clone(), id));
            }
        }
        let mut rejections = Vec::new();
        for (member, proposal) in rejected {
            if !charter.may_override(&member)
                && tally.opinion(&member, self.last) != Some(Verdict::Approve)
                && let Some(change) = tally.ref_change(proposal)
                && let Some(text) = open_findings(tally, charter, &member, proposal)
            {
                rejections.push(InheritedRejection {
                    request: self.number,
                    member,
                    by_owner: false,
                    change: change.change,
                    text: clipped(text, TEXT_BYTES),
                });
            }
        }
        rejections
    }
}

/// Returns a line for each open blocking finding of a rejection. `None` if all of them have ended.
fn open_findings(
    tally: &Tally,
    charter: &Charter,
    member: &MemberName,
    proposal: EntryId,
) -> Option<String> {
    let mut blocking = findings_of(tally, charter, proposal);
    blocking.retain(|it| it.member == *member && it.finding.blocking);
    if blocking.is_empty() {
        return Some(line_for(reason_as_finding(tally, member, proposal)));
    }
    blocking.retain(|it| it.state == FindingState::Open);
    if blocking.is_empty() {
        return None;
    }
    Some(
        blocking
            .into_iter()
            .map(|it| line_for(it.finding))
            .collect(),
    )
}

/// A person can reject in plain words.
fn reason_as_finding(tally: &Tally, member: &MemberName, proposal: EntryId) -> Finding {
    let reviews = latest_reviews(tally, proposal);
    let own = reviews.iter().find(|(by, _)| by == member);
    let reason = own.map_or("", |(_, review)| review.text.as_str());
    Finding {
        blocking: true,
        file: String::new(),
        line: None,
        what: format!(
            "{member} has rejected it. {}",
            quote::line(&start_of(reason, REASON))
        ),
    }
}

fn line_for(mut finding: Finding) -> String {
    if !finding.what.starts_with(INHERITED) {
        finding.what.insert_str(0, INHERITED);
    }
    format!("{finding}\n")
}
