//! Mutations: rules that a test switches off, to show why each rule is needed. They exist in debug
//! builds only. In a release build every rule holds, and nothing can switch one off. Knows nothing
//! of how rules are checked.
//!
//! A mutation is active on the thread that activates it, until its guard is dropped. Verdicts are
//! stored when they are computed. So activate the mutation first, and build the ledger afterwards.

/// A rule of `ledger-spec/deciding.md` that a test can switch off.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Mutation {
    /// The least safe quorum. Without this rule, a quorum is one member smaller.
    Quorum,
    /// The quorum grows with n. Without this rule, 2f + 1 members are a quorum for every n.
    QuorumOfAll,
    /// Section 2: renewals and batches meet conditions.
    Carrying,
    /// Rule 1: a prevote needs approvals.
    Approvals,
    /// Rule 2: a precommit needs q prevotes.
    PrevoteQuorum,
    /// Rule 3: precommits count together only if they are of one round.
    PrecommitsOfOneRound,
    /// Rule 4: a member does not vote in a round below one that it has voted in.
    MonotoneRounds,
    /// Rule 4: a member votes for one proposal only in each round and phase.
    OneVoteARound,
    /// Rule 4: a precommit locks its author.
    Lock,
    /// Rule 4: only prevotes of a round above the lock's round release the lock.
    UnlockByLater,
    /// Rule 4: q prevotes release a lock. Without this rule, q - 1 are enough.
    UnlockByQuorum,
    /// Rule 4: the prevotes that release a lock are of one round. Without this rule, they may be of
    /// any rounds from the lock's round on.
    UnlockByOneRound,
    /// Rule 5a: a member enters a round only after q votes of the round before.
    Entering,
    /// Rule 6: a precommit of a charter change ends its author's other votes under that charter.
    Freeze,
    /// Rule 6: decisions and prevote quorums under earlier charters bind votes under later ones.
    HandOver,
    /// Rule 5c: members wait for the leader of a round and follow it.
    Guide,
    /// Rule 5c: members wait for the leader twice as long as the leader itself waits.
    TwoPatiences,
    /// Rule 5e: a member relays a decision that others lack.
    RelayingDecisions,
    /// Rule 5e: a member relays votes that let it go on and that others may lack.
    RelayingVotes,
    /// Section 5, "The last word": a tool votes only for what standing approvals back.
    StandingApprovals,
    /// Section 5, "The last word": the second retraction is final.
    SecondTakingBack,
    /// Version 2: a change cites an answer where a requirement asks for one.
    CitedAnswer,
    /// Version 2: checks pass on a batch itself. Without this rule, passes on its parts are enough.
    ChecksOnBatches,
    /// Version 2: `not_author` holds for whoever proposed the same change before.
    EarlierAuthors,
    /// Version 2: a merge looks at each decision since. Without this rule, it looks at the last one.
    EachDecisionSince,
    /// The author of a renewal is the proposer of its first version. Without this rule, the member
    /// that renews is.
    AuthorOfVersions,
    /// Only the author's withdrawal retracts approvals.
    AuthorsWithdrawal,
    /// An override counts only if its member also holds `override` under the vote's charter.
    OverrideUnderBoth,
    /// An override is retracted like an approval.
    StandingOverride,
    /// A proposal with an objection is not backed.
    Objections,
    /// A prevote quorum ends all doubt.
    PastDoubt,
    /// A tool relays a rejection that keeps it from voting.
    RelayingObjections,
    /// After its fifth rejection of a change, a member cannot end its objection.
    FinalObjection,
    /// An objection passes to the same change, and to a replacement.
    PassingObjections,
    /// Overrulings end an objection.
    Overruling,
    /// It takes more than f overrulings. Without this rule, one is enough.
    OverrulingByMany,
    /// Overrulings from the author's fault domain do not count.
    OverrulingByOthers,
    /// An overruling must know a rejection.
    OverrulingKnows,
    /// An overruled member cannot object again.
    OverruledForGood,
    /// A holder of `override` cannot be overruled.
    OverridersObjection,
    /// A line that a change keeps occurs in a merged file as often as in the latest one.
    MovedLines,
    /// An insertion into a list shares no line with the insertions since.
    NewListLines,
    /// Section 6: the agreement statement names its round.
    RoundInStatement,
    /// Rule 2: a precommit carries its author's agreement signature. Tests that need only speed
    /// switch this rule off.
    AgreementSignature,
}

/// A rule of format version 5 or later that a test can switch off. [`Mutation`] cannot grow, because
/// programs may list its variants.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum LaterMutation {
    /// An approval rule takes the place of the quorum. Without this rule, q voters are enough too.
    ApprovalRule,
    /// A carried approval counts only if its member held the approval rule when it approved.
    RuleUnderBoth,
    /// A stacked proposal is renewed or carried only after a decision that brings its lower change.
    LowerChangeFirst,
    /// No other change may have edited a stacked proposal's pieces before its lower change landed.
    EditsOfOthers,
    /// A pattern of `trusted` matches only whole paths, in its own case.
    StrictTrust,
    /// A pattern of `except` also covers folded paths.
    FoldedExceptions,
    /// A proposal is exempt only under a charter that trusts the paths which its own charter trusts.
    SameTrust,
    /// A trusted change is one commit, whose only parent is `from`.
    OneTrustedCommit,
    /// A trusted change has a changed file.
    TrustedFile,
    /// Only a move of an existing branch can be a trusted change, or exempt.
    TrustedBranch,
    /// Only a proposal that starts from the value of its base can be exempt.
    TrustedBase,
    /// A first version that is renewed or carried must name the approval rule if it needs it.
    HiddenRule,
    /// A voter compares an exempt proposal with its objects.
    ComparingExempt,
}

impl Mutation {
    fn bit(self) -> u64 {
        1 << self as u32
    }

    /// Returns whether a test has switched the rule off on this thread.
    pub(crate) fn is_active(self) -> bool {
        is_active(self.bit())
    }
}

impl LaterMutation {
    fn bit(self) -> u64 {
        1 << (u64::BITS - 1 - self as u32)
    }

    /// Returns whether a test has switched the rule off on this thread.
    pub fn is_active(self) -> bool {
        is_active(self.bit())
    }
}

#[cfg(debug_assertions)]
fn is_active(bit: u64) -> bool {
    switch::ACTIVE.get() & bit != 0
}

/// A release build has no mutations.
#[cfg(not(debug_assertions))]
const fn is_active(_bit: u64) -> bool {
    false
}

/// Returns the quorum to use if the least safe one is `least`. The result differs from `least` only
/// while a test switches a rule off.
#[inline(always)]
pub(crate) fn quorum(least: usize, f: usize) -> usize {
    if Mutation::QuorumOfAll.is_active() {
        2 * f + 1
    } else if Mutation::Quorum.is_active() {
        least.saturating_sub(1)
    } else {
        least
    }
}

#[cfg(debug_assertions)]
pub use switch::ActiveMutation;

#[cfg(debug_assertions)]
mod switch {
    use std::cell::Cell;
    use std::marker::PhantomData;

    use super::{LaterMutation, Mutation};

    thread_local! {
        /// One bit for each active mutation.
        pub(super) static ACTIVE: Cell<u64> = const { Cell::new(0) };
    }

    /// Keeps a mutation active on its thread until it is dropped.
    #[must_use = "the rule holds again as soon as this is dropped"]
    #[derive(Debug)]
    pub struct ActiveMutation {
        before: u64,
        of_this_thread: PhantomData<*const ()>,
    }

    impl Mutation {
        /// Switches the rule off on this thread, until the guard is dropped.
        pub fn activate(self) -> ActiveMutation {
            activate(self.bit())
        }
    }

    impl LaterMutation {
        /// Switches the rule off on this thread, until the guard is dropped.
        pub fn activate(self) -> ActiveMutation {
            activate(self.bit())
        }
    }

    fn activate(bit: u64) -> ActiveMutation {
        let before = ACTIVE.get();
        ACTIVE.set(before | bit);
        ActiveMutation {
            before,
            of_this_thread: PhantomData,
        }
    }

    impl Drop for ActiveMutation {
        fn drop(&mut self) {
            ACTIVE.set(self.before);
        }
    }
}

#[cfg(all(test, debug_assertions))]
mod tests {
    use super::Mutation;
    use crate::charter::Threshold;

    #[test]
    fn a_mutation_is_active_on_one_thread_until_its_guard_is_dropped() {
        let lock = Mutation::Lock.activate();
        {
            let _entering = Mutation::Entering.activate();
            assert!(Mutation::Lock.is_active() && Mutation::Entering.is_active());
            assert!(!Mutation::Guide.is_active());
            let elsewhere = std::thread::spawn(|| Mutation::Lock.is_active());
            assert!(!elsewhere.join().unwrap());
        }
        assert!(Mutation::Lock.is_active() && !Mutation::Entering.is_active());
        drop(lock);
        assert!(!Mutation::Lock.is_active());
    }

    #[test]
    fn quorum_mutations_make_quorums_smaller() {
        let q = |n| Threshold::of(n).q;
        let lower = Mutation::Quorum.activate();
        assert_eq!([4, 5, 7].map(q), [2, 3, 4]);
        drop(lower);
        let _of_all = Mutation::QuorumOfAll.activate();
        assert_eq!([4, 5, 6, 7, 8].map(q), [3, 3, 3, 5, 5]);
    }
}
