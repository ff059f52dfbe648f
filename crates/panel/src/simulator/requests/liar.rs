//! What the faulty voter signs.

use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{
    Head, PullRequest, Receipt, RefProposal, Revoke, Statement, Tip, Verdict,
};

use super::world::{LIAR, World};
use crate::simulator::forge::site::account;
use crate::simulator::panel::review;

/// Returns the statement by which the entry of a proposal names a request.
pub(crate) fn request_statement(number: u64) -> Statement {
    Statement::from(PullRequest {
        account: account("author").id.parse().unwrap(),
        login: "author".to_owned(),
        number,
        proposal: None,
        url: "https://forge.example".to_owned(),
    })
}

impl World {
    /// Returns the proposal that an honest member would make for a request.
    pub(crate) fn copy_of(&mut self, number: u64) -> RefProposal {
        let (base, head) = self.site.change_of(number);
        self.proposal((base, self.site.git.tree(head)), "A copy")
    }

    /// Signs a proposal whose entry names a request, and has a receipt if there is one.
    pub(crate) fn liar_proposes(
        &mut self,
        number: u64,
        proposal: RefProposal,
        receipt: Option<Receipt>,
    ) -> EntryId {
        let mut entry = vec![proposal.into(), request_statement(number)];
        entry.extend(receipt.map(Statement::from));
        self.say(LIAR, entry).unwrap()
    }

    pub(crate) fn liar_reviews(&mut self, id: EntryId, verdict: Verdict) {
        self.say(LIAR, vec![review(id, verdict)]);
    }

    /// Signs a tip for a proposal with any head. Returns whether it counts.
    pub(crate) fn liar_tips(&mut self, id: EntryId, head: Oid) -> bool {
        let tip = Tip {
            commit: self.site.main,
            head: Some(Head {
                authors: Vec::new(),
                commit: head,
                tree: head,
            }),
            proposal: Some(id),
            name: self.period.name.clone(),
        };
        self.say(LIAR, vec![tip.into()]).is_some()
    }

    /// Revokes a proposal for every merge since the start.
    pub(crate) fn liar_revokes(&mut self, proposal: EntryId) {
        let revocation = Revoke {
            commit: self.period.start,
            proposal,
            text: String::new(),
            veto: false,
        };
        self.say(LIAR, vec![revocation.into()]);
    }

    /// Returns the claim that the last commit of the branch is the merge of a proposal.
    pub(crate) fn false_receipt(&self, proposal: EntryId) -> Option<Receipt> {
        let after = self.site.main;
        Some(Receipt {
            after,
            before: *self.site.git.commits[&after].parents.first()?,
            proposal,
        })
    }
}
