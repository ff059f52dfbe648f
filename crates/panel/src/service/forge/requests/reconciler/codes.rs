//! The codes that bind a maintainer's command to what she has read (`ledger-spec/request-page.md`,
//! "One version"). All machines derive the same ones from the same entries.

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::MemberName;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_core::ledger::Verdict;
use git_quorum_team::changes::versions::request_versions::{
    SignedReview, equal_proposals, reviews_of_version,
};
use git_quorum_team::session::witnesses::Witnesses;

use super::input::Input;

/// How many hexadecimal digits a code has.
const DIGITS: usize = 8;

/// The same with several machines. A liar can search for a proposal with the code of an old
/// command.
const DIGITS_FOR_MACHINES: usize = 16;

/// How many different rejections of a version by one member change the code.
const REJECTIONS: usize = 2;

/// A code for `accept` and `dismiss`.
pub(super) struct FindingsCode<'a> {
    pub text: String,
    /// The members that have rejected the version after the page showed this code.
    pub later_objectors: BTreeSet<&'a MemberName>,
    /// Whether it also covers the machines that have only rejected earlier versions.
    pub covers_earlier: bool,
}

/// Returns the codes that the page may have shown for `waive`, that of this proposal first.
pub(super) fn for_waiver(input: &Input<'_>, id: EntryId, head: Oid) -> Vec<String> {
    sources(input, id)
        .into_iter()
        .map(|it| code_of(input, &format!("{} {head}", first_proposal(input, it))))
        .collect()
}

/// Returns every code that the page may have shown for a version, those of this proposal first.
pub(super) fn for_findings<'a>(input: &Input<'a>, id: EntryId) -> Vec<FindingsCode<'a>> {
    let rejections = counted_rejections(input, id);
    let mut codes = Vec::new();
    for source in sources(input, id) {
        let mut covered = first_proposal(input, source).to_string();
        let mut later = rejections.clone();
        codes.extend(pair_of_codes(input, &covered, &later));
        for SignedReview { entry, review } in counted_rejections(input, source) {
            covered += &format!("\n{} {}", entry.member, Digest::of(review.text.as_bytes()));
            later.retain(|it| it.entry.member != entry.member || it.review.text != review.text);
            codes.extend(pair_of_codes(input, &covered, &later));
        }
    }
    codes
}

fn pair_of_codes<'a>(
    input: &Input<'_>,
    covered: &str,
    later: &[SignedReview<'a>],
) -> [FindingsCode<'a>; 2] {
    [("", false), ("\nearlier", true)].map(|(suffix, covers_earlier)| FindingsCode {
        text: code_of(input, &format!("{covered}{suffix}")),
        later_objectors: later.iter().map(|it| &it.entry.member).collect(),
        covers_earlier,
    })
}

/// Returns a proposal, and then the last one of its version by each other present or past machine.
fn sources(input: &Input<'_>, id: EntryId) -> Vec<EntryId> {
    let tally = input.tally;
    let mut copies = tally.proposals_of_same_request(id);
    copies.retain(|it| {
        input.proposer_of(*it) != input.proposer_of(id)
            && (input.is_own(*it) || input.is_by_peer(*it))
            && tally.is_same_change(*it, id)
    });
    copies.sort_by_cached_key(|it| tally.dag().find(*it));
    let last = BTreeMap::from_iter(copies.into_iter().map(|it| (input.proposer_of(it), it)));
    std::iter::once(id).chain(last.into_values()).collect()
}

/// A rejection keeps its place when it is retracted or signed again, and when its machine is
/// removed. So the codes stay valid.
fn counted_rejections<'a>(input: &Input<'a>, id: EntryId) -> Vec<SignedReview<'a>> {
    let mut counted: Vec<SignedReview<'_>> = Vec::new();
    for signed in reviews_of_version(input.tally, id) {
        if signed.review.verdict != Verdict::Reject {
            continue;
        }
        let member = &signed.entry.member;
        let own = Vec::from_iter(counted.iter().filter(|it| it.entry.member == *member));
        let machines = Witnesses::under(input.tally, signed.entry.charter).machines;
        if (input.answers_to_maintainers(member) || machines.iter().any(|it| it.has_member(member)))
            && own.len() < REJECTIONS
            && own.iter().all(|it| it.review.text != signed.review.text)
        {
            counted.push(signed);
        }
    }
    counted.sort_by_key(|it| (it.entry.time, &it.entry.member));
    counted
}

fn first_proposal(input: &Input<'_>, id: EntryId) -> EntryId {
    equal_proposals(input.tally, id)
        .first()
        .copied()
        .unwrap_or(id)
}

fn code_of(input: &Input<'_>, text: &str) -> String {
    let mut code = Digest::of(text.as_bytes()).to_string();
    let digits = if input.has_peers() {
        DIGITS_FOR_MACHINES
    } else {
        DIGITS
    };
    code.truncate(digits);
    code
}
