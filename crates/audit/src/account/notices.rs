//! The notices in which members say what their remote showed, and what they accept. Ledgers hold the
//! names of the fields, so these cannot change.

use std::collections::BTreeMap;

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::consensus::{Discount, Tally};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{Comment, Entry, Statement};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::notice_kind::NoticeKind;

/// Where the refs stood that a charter begins or ceases to protect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Start {
    pub charter: EntryId,
    /// They stand for the refs that did not fit. Empty if all did.
    pub digests: Vec<String>,
    pub refs: BTreeMap<RefName, Oid>,
}

/// A value of a protected ref that nothing explained.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Sighting {
    /// The last decision about the ref, or else its root.
    pub after: EntryId,
    #[serde(rename = "ref")]
    pub name: RefName,
    pub value: Option<Oid>,
}

/// A member accepts the move of a ref from its start (`ledger-spec/accounts.md`, section 7).
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AcceptedMove {
    /// The root of the ref.
    pub after: EntryId,
    /// The start. `None` if the ref was absent, or if the member knows no start.
    pub from: Option<Oid>,
    pub reason: String,
    #[serde(rename = "ref")]
    pub name: RefName,
    pub to: Option<Oid>,
}

impl AcceptedMove {
    /// Returns the notice as a comment on a charter.
    pub fn on(&self, proposal: EntryId) -> Statement {
        notice(NoticeKind::AcceptsMove, self, proposal)
    }

    /// Returns the notices of a ledger, sorted by member and then by their order in its lane.
    pub(crate) fn signed_in(tally: &Tally) -> Vec<(&Entry, Self)> {
        notices_of_kind(tally, NoticeKind::AcceptsMove)
    }
}

/// A member accepts a decision that differs from its commits, or that cannot be compared with them
/// (`ledger-spec/comparison.md`, section 3).
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AcceptedDecision {
    pub decision: EntryId,
    pub reason: String,
}

impl AcceptedDecision {
    /// Returns the notice as a comment on a charter.
    pub fn on(&self, proposal: EntryId) -> Statement {
        notice(NoticeKind::AcceptsDecision, self, proposal)
    }

    /// Returns the notices of a ledger, sorted by member and then by their order in its lane.
    pub(crate) fn signed_in(tally: &Tally) -> Vec<(&Entry, Self)> {
        notices_of_kind(tally, NoticeKind::AcceptsDecision)
    }
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Seen {
    Start(Start),
    Sighting(Sighting),
}

/// What a member says only once.
#[derive(PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Topic<'a> {
    Start(EntryId),
    Sighting(EntryId, &'a RefName),
}

impl Seen {
    /// Returns `None` for an ordinary comment or a malformed notice.
    pub fn parse(text: &str) -> Option<Self> {
        let start = parse(NoticeKind::Start, text).map(Self::Start);
        start.or_else(|| parse(NoticeKind::Sighting, text).map(Self::Sighting))
    }

    pub fn is_in(statement: &Statement) -> bool {
        matches!(statement, Statement::Comment(it) if Self::parse(&it.text).is_some())
    }

    /// Returns the notice as a comment on a charter.
    pub fn on(&self, proposal: EntryId) -> Statement {
        match self {
            Self::Start(start) => notice(NoticeKind::Start, start, proposal),
            Self::Sighting(sighting) => notice(NoticeKind::Sighting, sighting, proposal),
        }
    }

    pub fn topic(&self) -> Topic<'_> {
        match self {
            Self::Start(start) => Topic::Start(start.charter),
            Self::Sighting(sighting) => Topic::Sighting(sighting.after, &sighting.name),
        }
    }

    /// Returns the notices of a ledger, sorted by member and then by their order in its lane.
    pub fn signed_in(tally: &Tally) -> Vec<(&Entry, Self)> {
        comments_on_charters(tally)
            .into_iter()
            .filter_map(|(entry, it)| Some((entry, Self::parse(&it.text)?)))
            .collect()
    }
}

/// Returns whether a statement is one of the notices of this module.
pub fn is_for_accounts(statement: &Statement) -> bool {
    matches!(statement, Statement::Comment(it)
        if NoticeKind::of(&it.text).is_some_and(NoticeKind::is_for_accounts))
}

fn notices_of_kind<T: DeserializeOwned>(tally: &Tally, kind: NoticeKind) -> Vec<(&Entry, T)> {
    let comments = comments_on_charters(tally).into_iter();
    comments
        .filter_map(|(entry, it)| Some((entry, parse(kind, &it.text)?)))
        .collect()
}

/// Returns `None` for another comment or a malformed notice.
fn parse<T: DeserializeOwned>(kind: NoticeKind, text: &str) -> Option<T> {
    serde_json::from_str(text.strip_prefix(kind.label())?).ok()
}

fn notice(kind: NoticeKind, content: &impl Serialize, proposal: EntryId) -> Statement {
    // The server chooses the names of refs, and an entry must not contain every character.
    let mut text = kind.label().to_owned();
    for unit in json!(content).to_string().encode_utf16() {
        match u8::try_from(unit) {
            Ok(byte @ b' '..=b'~') => text.push(char::from(byte)),
            _ => text += &format!("\\u{unit:04x}"),
        }
    }
    Statement::Comment(Comment { proposal, text })
}

fn comments_on_charters(tally: &Tally) -> Vec<(&Entry, &Comment)> {
    let dag = tally.dag();
    let charters = dag.lineage(tally.charter_in_force());
    let mut comments = Vec::from_iter(charters.flat_map(|(id, _)| tally.comments(id)));
    // A genesis is no proposal, so no rule counts a comment on it.
    for found in tally.discounted() {
        let entry = dag.entry(found.place.entry);
        if matches!(found.discount, Discount::UnknownProposal(_))
            && let Some(Statement::Comment(comment)) = entry.statements.get(found.place.statement)
            && comment.proposal == dag.ledger()
        {
            comments.push((entry, comment));
        }
    }
    comments.sort_by_key(|&(entry, comment)| (&entry.member, entry.seq, entry.id, &comment.text));
    comments
}

/// Returns whether the signers are more than f voters, or enough holders of the approval rule,
/// under the `first` charter or a later one.
pub(super) fn include_honest_member(
    tally: &Tally,
    first: EntryId,
    signers: &[&MemberName],
) -> bool {
    let dag = tally.dag();
    let Some(first) = dag.charter(first) else {
        return false;
    };
    dag.lineage(tally.charter_in_force()).any(|(_, node)| {
        let threshold = node.charter.approval_of_changes();
        node.depth >= first.depth && threshold.has_honest_member(signers)
    })
}

/// Returns whether an honest voter knew an entry when it precommitted a decision.
pub(super) fn came_before(tally: &Tally, entry: &Entry, decision: EntryId) -> bool {
    let dag = tally.dag();
    let Some((index, decision)) = dag.find(entry.id).zip(tally.decision(decision)) else {
        return false;
    };
    let votes = decision.precommits.values().filter_map(|it| dag.find(*it));
    let knowing = votes.filter(|vote| dag.reaches(index, *vote)).count();
    dag.charter(decision.charter)
        .is_some_and(|it| knowing > it.charter.threshold().f)
}
