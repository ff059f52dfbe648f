//! Lists once what the witnesses of several machines have each reported.

use git_quorum_core::charter::MemberName;
use git_quorum_repository::wording::with_and;

use crate::session::witnesses::is_witness_name;

/// A statement that several witnesses can make.
pub trait Repeatable {
    fn signer(&self) -> &MemberName;

    /// Compares everything except who has signed, and when.
    fn says_the_same(&self, other: &Self) -> bool;
}

/// A statement, with the other witnesses that have made it too.
pub struct Repeated<'a, T> {
    pub first: &'a T,
    others: Vec<&'a MemberName>,
}

impl<'a, T: Repeatable> Repeated<'a, T> {
    pub fn once(first: &'a T) -> Self {
        let others = Vec::new();
        Self { first, others }
    }

    /// Joins the equal statements of witnesses. Those of each member stay in their order.
    pub fn all_in(statements: &'a [T]) -> Vec<Self> {
        let mut all: Vec<Self> = Vec::new();
        for statement in statements {
            let signer = statement.signer();
            let earlier = all
                .iter_mut()
                .rev()
                .take_while(|it| it.first.signer() != signer && !it.others.contains(&signer))
                .filter(|it| is_witness_name(it.first.signer()))
                .find(|it| it.first.says_the_same(statement));
            match earlier {
                Some(repeated) if is_witness_name(signer) => repeated.others.push(signer),
                _ => all.push(Self::once(statement)),
            }
        }
        all
    }

    /// Returns words that name the other witnesses. Empty if there are none.
    pub fn also(&self) -> String {
        if self.others.is_empty() {
            return String::new();
        }
        format!(" (also {})", with_and(&self.others))
    }
}
