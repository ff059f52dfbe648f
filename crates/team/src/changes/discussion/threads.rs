//! The remarks on a change and on its earlier versions, each with its replies.

use std::collections::BTreeSet;
use std::iter::once;

use git_quorum_audit::judgements::causal_rank;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Entry;
use git_quorum_core::ledger::limits::TEXT_BYTES;
use git_quorum_repository::quote::Untrusted;
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::Serialize;

use super::remark::Remark;
use super::thread_reply::{ThreadReply, thread_id};
use crate::changes::versions::replacements::{replaced_changes, revisions};
use crate::changes::versions::request_versions::{comments_of_version, reviews_of_version};
use crate::{Code, Error, Result, hints};

/// A remark with its replies. Its texts are untrusted.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct Thread {
    /// The id of the remark, which `--reply` and `--done` take.
    pub id: String,
    /// The version of the change that it is about.
    pub change_id: EntryId,
    /// The proposal to which its line numbers refer.
    pub proposal: EntryId,
    /// The entry that holds it.
    pub entry: EntryId,
    /// Who wrote it.
    pub member: MemberName,
    #[serde(flatten)]
    pub remark: Remark,
    /// The replies, the earliest first.
    pub replies: Vec<SignedReply>,
    /// Whether its member has marked it as done, and nobody has replied since.
    pub is_done: bool,
}

/// A reply to a remark.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct SignedReply {
    /// The entry that holds it.
    pub entry: EntryId,
    /// Who wrote it.
    pub member: MemberName,
    /// The time that the member claims.
    pub time: String,
    /// The words. They can be empty if it marks the remark as done.
    pub words: String,
    /// Whether it marks the remark as done.
    pub is_done: bool,
}

/// The text of a comment or a review.
struct Said<'a> {
    entry: &'a Entry,
    proposal: EntryId,
    text: &'a str,
}

/// Returns the threads of a change and of the changes that it replaces, the earliest first.
pub fn threads(tally: &Tally, change: EntryId) -> Vec<Thread> {
    let first = tally.first_version(change);
    let mut versions = Vec::from_iter(once(first).chain(replaced_changes(tally, first)));
    let texts = said_on(tally, &versions);
    let mut all = Vec::from_iter(texts.iter().filter_map(|it| begin(tally, it)));
    if all.is_empty() {
        return all;
    }
    // An author often revises first, and then replies on the revision.
    versions.extend(revisions(tally, first));
    for said in said_on(tally, &versions) {
        if let Some(reply) = ThreadReply::parse(said.text)
            && let Some(thread) = all.iter_mut().find(|it| it.id == reply.thread)
        {
            thread.is_done = reply.is_done && said.entry.member == thread.member;
            thread.replies.push(SignedReply {
                entry: said.entry.id,
                member: said.entry.member.clone(),
                time: rfc3339(said.entry.time),
                words: reply.words,
                is_done: thread.is_done,
            });
        }
    }
    all
}

fn begin(tally: &Tally, said: &Said<'_>) -> Option<Thread> {
    Some(Thread {
        remark: Remark::parse(said.text)?,
        id: thread_id(said.entry.id, said.text),
        change_id: tally.first_version(said.proposal),
        proposal: said.proposal,
        entry: said.entry.id,
        member: said.entry.member.clone(),
        replies: Vec::new(),
        is_done: false,
    })
}

/// Returns the comments and reviews of some changes in causal order, each once.
fn said_on<'a>(tally: &'a Tally, changes: &[EntryId]) -> Vec<Said<'a>> {
    let mut all = Vec::new();
    for &change in changes {
        for (entry, comment) in comments_of_version(tally, change) {
            all.push(Said {
                entry,
                proposal: comment.proposal,
                text: &comment.text,
            });
        }
        for signed in reviews_of_version(tally, change) {
            all.push(Said {
                entry: signed.entry,
                proposal: signed.review.proposal,
                text: &signed.review.text,
            });
        }
    }
    // Equal proposals of a pull request share their comments.
    let mut seen = BTreeSet::new();
    all.retain(|it| seen.insert((it.entry.id, it.text)));
    all.sort_by_cached_key(|it| (causal_rank(tally, it.entry.id), it.entry.id));
    all
}

/// Fails unless a member can sign these replies on a proposal.
pub fn check_replies(
    tally: &Tally,
    proposal: EntryId,
    member: &MemberName,
    replies: &[ThreadReply],
) -> Result<()> {
    if replies.is_empty() {
        return Ok(());
    }
    let known = threads(tally, proposal);
    for reply in replies {
        let id = Untrusted(&reply.thread).quoted();
        let problem = match known.iter().find(|it| it.id == reply.thread) {
            None => format!("The change has no remark {id}."),
            Some(thread) if reply.is_done && thread.member != *member => {
                format!("Only {} can mark the remark {id} as done.", thread.member)
            }
            Some(_) if !reply.is_done && reply.words.trim().is_empty() => {
                format!("The reply to {id} has no text.")
            }
            Some(_) if reply.signed_text().len() > TEXT_BYTES => {
                format!("The reply to {id} has more than {TEXT_BYTES} bytes.")
            }
            Some(_) => continue,
        };
        let error = Error::new(Code::BadInput, format!("{problem} Nothing was signed."));
        return Err(error.hint(hints::show(tally.first_version(proposal))));
    }
    Ok(())
}
