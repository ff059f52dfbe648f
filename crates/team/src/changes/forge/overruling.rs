//! Why voters have overruled another machine (`ledger-spec/machines.md`, section 4).

use std::collections::BTreeMap;

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Entry;

use crate::changes::messages::notice_format::{Notice, OverrulingReason};
use crate::changes::messages::relayed::RelayedAct;
use crate::session::machines::Machine;

impl OverrulingReason {
    /// Returns the reasons that more than f voters give on a proposal, at most one for an objector.
    pub fn believed_on(tally: &Tally, id: EntryId) -> Vec<Self> {
        Self::believed_among(tally, id, |_| true)
    }

    /// Returns the reason that covers a rejection. No command covers one that came after it.
    pub(crate) fn covering(tally: &Tally, id: EntryId, rejection: &Entry) -> Option<Self> {
        let dag = tally.dag();
        let rejected = dag.find(rejection.id)?;
        let knows = |entry: &Entry| {
            dag.find(entry.id)
                .is_some_and(|it| dag.reaches(rejected, it))
        };
        Self::believed_among(tally, id, knows)
            .into_iter()
            .find(|it| it.ruling.member == rejection.member)
    }

    fn believed_among(tally: &Tally, id: EntryId, counts: impl Fn(&Entry) -> bool) -> Vec<Self> {
        let Some(node) = tally
            .proposal(id)
            .and_then(|it| tally.dag().charter(it.charter))
        else {
            return Vec::new();
        };
        let machines = Machine::all_in(&node.charter);
        let mut comments = tally.comments(id);
        comments.sort_by_key(|(entry, _)| (entry.seq, entry.id));
        let mut last_words = BTreeMap::new();
        for (entry, comment) in comments {
            if machines.iter().any(|it| *it.voter == entry.member)
                && let Some(Notice::Overrules(reason)) = Notice::parse(&comment.text)
                && reason.ruling.act != RelayedAct::Approved
                && counts(entry)
            {
                last_words.insert((reason.ruling.member.clone(), &entry.member), reason);
            }
        }
        let f = node.charter.threshold().f;
        let mut believed = Vec::from_iter(last_words.values().cloned());
        believed.retain(|reason| last_words.values().filter(|it| *it == reason).count() > f);
        believed.dedup_by(|a, b| a.ruling.member == b.ruling.member);
        believed
    }
}
