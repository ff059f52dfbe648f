//! What a panel saw on the forge after a merge (`ledger-spec/records.md`, section 1).

use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::{Entry, Statement, limits};

use crate::changes::messages::notice_format::{Notice, Observation, json_of};

/// The most bytes of JSON in a comment.
const BYTES: usize = limits::TEXT_BYTES / 2;

impl Observation {
    /// Returns the observations on a proposal, whoever has signed them.
    pub fn all_on(tally: &Tally, proposal: EntryId) -> impl Iterator<Item = (&Entry, Self)> {
        let comments = tally.comments(proposal).into_iter();
        comments.filter_map(|(entry, comment)| match Notice::parse(&comment.text)? {
            Notice::SawMerge(observation) => Some((entry, *observation)),
            _ => None,
        })
    }

    /// Returns the comment, with as many reviews as fit.
    pub fn on(mut self, proposal: EntryId) -> Statement {
        if let Some(reviews) = &mut self.reviews {
            // A flood of approvals must not push out a request for changes.
            reviews.sort_by_key(|it| it.approves);
        }
        while json_of(&self).len() > BYTES
            && let Some(reviews) = &mut self.reviews
            && !reviews.is_empty()
        {
            self.omitted += reviews.drain(reviews.len() / 2..).count();
        }
        Notice::SawMerge(Box::new(self)).on(proposal)
    }
}

#[cfg(test)]
mod tests {
    use git_quorum_forge_types::Account;

    use super::*;
    use crate::changes::messages::notice_format::ObservedReview;

    #[test]
    fn a_thousand_approvals_fit_into_a_comment_and_hide_no_request_for_changes() {
        let commit = "1".repeat(40).parse().unwrap();
        let reviews = (0..=1000).map(|number| ObservedReview {
            by: Account::default(),
            approves: number < 1000,
            is_on_head: true,
        });
        let observation = Observation {
            number: 1,
            url: String::new(),
            author: Account::default(),
            branch: None,
            head: commit,
            commit,
            merged_by: None,
            reviews: Some(reviews.collect()),
            omitted: 0,
        };
        let Statement::Comment(comment) = observation.on(EntryId::new([1; 32])) else {
            panic!("it is no comment");
        };
        assert!(comment.text.len() <= limits::TEXT_BYTES);
        let Some(Notice::SawMerge(read)) = Notice::parse(&comment.text) else {
            panic!("it is no observation");
        };
        let reviews = read.reviews.unwrap();
        assert!(!reviews[0].approves);
        assert_eq!(reviews.len() + read.omitted, 1001);
    }
}
