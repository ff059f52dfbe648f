//! What a panel saw on the forge after a merge (`ledger-spec/records.md`, section 1).

use git_quorum_forge::Account;
use serde::{Deserialize, Serialize};

use crate::client::changes::notices::Notice;
use crate::consensus::Tally;
use crate::id::{EntryId, Oid};
use crate::ledger::{Entry, Statement, limits};

/// The most bytes of JSON in a comment.
const BYTES: usize = limits::TEXT_BYTES / 2;

/// A merged request. Its texts are untrusted, and ledgers hold the names of its fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Observation {
    pub number: u64,
    pub url: String,
    pub author: Account,
    pub head: Oid,
    /// The commit that the merge left on the branch.
    pub commit: Oid,
    /// `None` if the forge did not tell.
    pub merged_by: Option<Account>,
    /// `None` if they could not be read.
    pub reviews: Option<Vec<ObservedReview>>,
    /// How many reviews did not fit into the comment.
    pub omitted: usize,
}

/// A person's last verdict on a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ObservedReview {
    pub by: Account,
    /// If not, it requests changes.
    pub approves: bool,
    /// Whether it is about the merged head.
    pub is_on_head: bool,
}

impl Observation {
    /// Returns the observations on a proposal, whoever has signed them.
    pub fn all_on(tally: &Tally, proposal: EntryId) -> impl Iterator<Item = (&Entry, Self)> {
        let comments = tally.comments(proposal).into_iter();
        comments.filter_map(|(entry, comment)| Some((entry, Self::parse(&comment.text)?)))
    }

    /// Returns the comment, with as many reviews as fit.
    pub fn on(mut self, proposal: EntryId) -> Statement {
        if let Some(reviews) = &mut self.reviews {
            // A flood of approvals must not push out a request for changes.
            reviews.sort_by_key(|it| it.approves);
        }
        loop {
            let json = serde_json::json!(self).to_string();
            match &mut self.reviews {
                Some(reviews) if json.len() > BYTES && !reviews.is_empty() => {
                    self.omitted += reviews.drain(reviews.len() / 2..).count();
                }
                _ => return Notice::SawMerge(&json).on(proposal),
            }
        }
    }

    fn parse(text: &str) -> Option<Self> {
        match Notice::parse(text)? {
            Notice::SawMerge(json) => serde_json::from_str(json).ok(),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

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
        let read = Observation::parse(&comment.text).unwrap();
        let reviews = read.reviews.unwrap();
        assert!(!reviews[0].approves);
        assert_eq!(reviews.len() + read.omitted, 1001);
    }
}
