//! What members said about the other proposals that bear on a change: rejections, and the discussion
//! around them.

use git_quorum_audit::judgements::causal_rank;
use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, Verdict};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::Serialize;

use super::show::of_last_entries;
use super::unchecked::Unchecked;
use crate::changes::discussion::earlier_rejections::{EarlierRejection, Link, RejectionSearch};
use crate::changes::discussion::shown_rejections::ShownRejections;
use crate::changes::versions::notices::standing_comments;
use crate::changes::versions::replacements::replaced_changes;
use crate::changes::versions::request_versions::{
    SignedReview, rejections_of_version, reviews_of_version,
};
use crate::excerpt::{REASON, start_of};
use crate::list::Bounded;
use crate::session::Session;
use crate::{Code, Error, Result};

/// Another proposal whose discussion a reviewer should know.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct EarlierChange {
    /// The id of its first version.
    pub change_id: EntryId,
    /// Its title.
    pub title: String,
    /// Its author.
    pub proposer: MemberName,
    /// The ref that it was for.
    #[serde(rename = "ref")]
    pub name: RefName,
    /// What ties it to the change that is shown.
    pub link: Link,
    /// Whether its rejections apply to that change. Otherwise the two are only similar.
    pub applies: bool,
    /// The rejections that members hold. Empty for an earlier version that nobody rejects.
    pub rejections: Vec<RejectionView>,
    /// The last of its comments and other reviews, the earliest first.
    pub discussion: Bounded<SignedText>,
}

/// The rejection of another proposal.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct RejectionView {
    /// The reasons.
    #[serde(flatten)]
    pub reasons: SignedText,
    /// The later version that the same member has approved. Absent if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub approved_later: Option<EntryId>,
    /// Whether the member has rejected a proposal of her own, which anybody can do to a copy of
    /// another's change. Absent if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub by_author: bool,
}

/// What a member wrote.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SignedText {
    /// The entry that holds it.
    pub entry: EntryId,
    /// Who wrote it.
    pub member: MemberName,
    /// The time that the member claims.
    pub time: String,
    /// The verdict of a review. Absent for a comment.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verdict: Option<Verdict>,
    /// The text.
    pub text: String,
    /// A number that is larger than that of any text which its writer knew.
    #[serde(skip)]
    pub position: u64,
}

impl SignedText {
    fn of_review(tally: &Tally, signed: SignedReview<'_>) -> Self {
        Self {
            verdict: Some(signed.review.verdict),
            ..Self::new(tally, signed.entry, &signed.review.text)
        }
    }

    fn new(tally: &Tally, entry: &Entry, text: &str) -> Self {
        Self {
            entry: entry.id,
            member: entry.member.clone(),
            time: rfc3339(entry.time),
            verdict: None,
            text: text.to_owned(),
            position: causal_rank(tally, entry.id),
        }
    }
}

/// Returns the rejected changes that bear on a change, and its earlier versions with a discussion.
/// Similar changes come last. `limit` never cuts a rejection that applies, unless it is its author's.
pub(super) fn earlier_changes(
    session: &Session,
    id: EntryId,
    limit: usize,
    unchecked: &mut Unchecked,
) -> Bounded<EarlierChange> {
    let tally = &session.loaded.tally;
    let first = tally.first_version(id);
    let mut search = RejectionSearch::new(tally, session.loaded.objects());
    let rejections = search.all(id);
    unchecked.or_empty("whether it repeats a rejected change", search.finish());
    let mut changes = rejected_changes(tally, &rejections, Some(first));
    for old in replaced_changes(tally, first) {
        if changes.iter().all(|it| it.change_id != old)
            && let Some(change) = EarlierChange::of(tally, old, Link::Replaced)
            && !change.discussion.shown.is_empty()
        {
            changes.push(change);
        }
    }
    // Otherwise an author could push a rejection out of the view with rejected copies of her own.
    let must_be_shown =
        |it: &EarlierChange| it.applies && it.rejections.iter().any(|it| !it.by_author);
    changes.sort_by_key(|it| (!it.applies, !must_be_shown(it)));
    let needed = changes.iter().filter(|it| must_be_shown(it)).count();
    Bounded::first(changes, limit.max(needed))
}

/// Groups rejections by their changes. `shown` is the change on which they bear, if there is one.
pub(super) fn rejected_changes(
    tally: &Tally,
    rejections: &[EarlierRejection<'_>],
    shown: Option<EntryId>,
) -> Vec<EarlierChange> {
    let mut changes = Vec::new();
    for group in rejections.chunk_by(|a, b| a.change_id == b.change_id) {
        if let Some(one) = group.first()
            && let Some(mut change) = EarlierChange::of(tally, one.change_id, one.link)
        {
            change.applies = one.applies;
            for rejection in group {
                change.rejections.push(RejectionView {
                    reasons: SignedText::of_review(tally, rejection.signed),
                    approved_later: shown.and_then(|it| approved_later(tally, rejection, it)),
                    by_author: rejection.is_by_author(tally),
                });
            }
            changes.push(change);
        }
    }
    changes
}

impl EarlierChange {
    /// Returns a change with its discussion, and without the rejections that members hold.
    fn of(tally: &Tally, change_id: EntryId, link: Link) -> Option<Self> {
        let change = tally.ref_change(change_id)?;
        let held = rejections_of_version(tally, change_id);
        let mut discussion = Vec::new();
        for signed in reviews_of_version(tally, change_id) {
            let is_held = held.iter().any(|it| it.entry.id == signed.entry.id);
            if !is_held && !signed.review.text.trim().is_empty() {
                discussion.push(SignedText::of_review(tally, signed));
            }
        }
        for (entry, comment) in standing_comments(tally, change_id) {
            discussion.push(SignedText::new(tally, entry, &comment.text));
        }
        discussion.sort_by_key(|it| it.position);
        Some(Self {
            change_id,
            title: change.title.clone(),
            proposer: tally.proposal(change_id)?.author.clone(),
            name: change.name.clone(),
            link,
            applies: true,
            rejections: Vec::new(),
            discussion: of_last_entries(discussion, |it| it.entry),
        })
    }
}

/// Returns a version after the rejected one, up to `first`, that the same member has approved.
fn approved_later(
    tally: &Tally,
    rejection: &EarlierRejection<'_>,
    first: EntryId,
) -> Option<EntryId> {
    let member = &rejection.signed.entry.member;
    let mut later = Vec::from_iter(replaced_changes(tally, first));
    let position = later.iter().position(|it| *it == rejection.change_id);
    later.truncate(position.unwrap_or(0));
    later.push(first);
    later
        .into_iter()
        .find(|it| tally.opinion(member, *it) == Some(Verdict::Approve))
}

/// Fails if a member is about to approve a change, and was not shown a rejection that applies to it.
pub fn check_rejections_were_shown(
    session: &Session,
    id: EntryId,
    member: &MemberName,
) -> Result<()> {
    let tally = &session.loaded.tally;
    if tally
        .proposal(tally.first_version(id))
        .is_some_and(|it| it.proposer == *member)
    {
        return Ok(());
    }
    let shown = ShownRejections::to(member, &session.repo).with(tally, id);
    let rejections = RejectionSearch::new(tally, session.loaded.objects()).applying(id);
    let Some(unseen) = rejections.into_iter().find(|it| {
        let is_answer = it.link == Link::Replaced && it.signed.entry.member == *member;
        let is_settled = approved_later(tally, it, tally.first_version(id)).is_some();
        !is_answer && !is_settled && !shown.contains(&it.signed.entry.id)
    }) else {
        return Ok(());
    };
    let message = format!(
        "Nothing was signed, because you have not seen that {} rejected {}, which applies to this \
         change. The rejection begins:\n{}",
        unseen.signed.entry.member,
        unseen.change_id.short(),
        Untrusted(&start_of(&unseen.signed.review.text, REASON)).last_field()
    );
    let show = format!("git quorum show {}", session.change_id(id).short());
    Err(Error::new(Code::NotSeen, message)
        .hint(Hint::after("read it, and then approve again", show)))
}
