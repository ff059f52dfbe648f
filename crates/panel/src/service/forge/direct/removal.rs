//! Decides whether a push could bring back commits that somebody removed from the forge, as after a
//! leaked secret (`ledger-spec/steps.md`, "Removed commits"). Knows no repository and no network.

use git_quorum_core::id::Oid;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::service::forge::condition::MirrorCondition;

/// What the mirror remembers of the forge's branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ForgeMemory {
    /// The mirror has never seen the branch.
    Empty,
    /// The branch held this commit, which need not have landed.
    Held(Oid),
    /// The same under an earlier address, which may lead to the same forge.
    HeldElsewhere(Oid),
    /// The memory was damaged, deleted, or restored from a backup.
    Lost,
}

/// What the forge shows.
#[derive(Debug, Clone)]
pub(crate) enum BranchView {
    /// The forge could not be read, for this reason.
    Away(MirrorCondition),
    NoBranch,
    Branch(ForgeTip),
}

/// The commit of the forge's branch, compared with what has landed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ForgeTip {
    pub commit: Oid,
    /// Whether it has commits that have not landed.
    pub is_ahead: bool,
    /// Whether it lacks landed commits that the panel may have pushed.
    pub is_behind: bool,
    /// Whether it lacks landed commits that the remembered commit has.
    pub has_shrunk: bool,
}

/// What the mirror may do.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Course {
    /// Push what the forge lacks, if anything.
    Push,
    /// Merge this foreign commit first.
    Merge(Oid),
    /// Push nothing.
    Wait(MirrorCondition),
}

/// Returns what the mirror may do, and what it remembers from now on.
pub(crate) fn course(memory: ForgeMemory, view: BranchView) -> (Course, ForgeMemory) {
    let wait = |condition| (Course::Wait(condition), memory);
    let tip = match (view, memory) {
        (BranchView::Branch(tip), _) => tip,
        (BranchView::Away(why), _) => return wait(why),
        (BranchView::NoBranch, ForgeMemory::Held(_)) => return wait(MirrorCondition::Deleted),
        (BranchView::NoBranch, ForgeMemory::Lost) => {
            return wait(MirrorCondition::Forgotten { forge: None });
        }
        (BranchView::NoBranch, _) => return (Course::Push, memory),
    };
    let forge = tip.commit;
    let is_in_doubt = memory == ForgeMemory::Lost && tip.is_behind;
    // A new forge may be an older copy, from which nobody has removed anything.
    if tip.has_shrunk && !tip.is_ahead && matches!(memory, ForgeMemory::HeldElsewhere(_)) {
        return wait(MirrorCondition::Forgotten { forge: Some(forge) });
    }
    match (tip.is_ahead, is_in_doubt) {
        _ if tip.has_shrunk => wait(MirrorCondition::Rewritten { forge }),
        (false, true) => wait(MirrorCondition::Forgotten { forge: Some(forge) }),
        (true, true) => (Course::Merge(forge), memory),
        (true, false) => (Course::Merge(forge), ForgeMemory::Held(forge)),
        (false, false) => (Course::Push, ForgeMemory::Held(forge)),
    }
}

#[cfg(test)]
mod tests {
    use super::ForgeMemory::{Empty, Held, HeldElsewhere, Lost};
    use super::*;

    fn commit(number: u8) -> Oid {
        Oid::new([number; 20])
    }

    /// Returns a forge that is at commit 1 and lacks landed commits.
    fn behind() -> ForgeTip {
        ForgeTip {
            commit: commit(1),
            is_ahead: false,
            is_behind: true,
            has_shrunk: false,
        }
    }

    #[test]
    fn a_forge_that_is_away_gets_nothing_and_changes_no_memory() {
        let words = String::new();
        let why = MirrorCondition::Unreachable { words, code: None };
        for memory in [Empty, Held(commit(2)), HeldElsewhere(commit(2)), Lost] {
            let found = course(memory, BranchView::Away(why.clone()));
            assert_eq!(found, (Course::Wait(why.clone()), memory));
        }
    }

    #[test]
    fn a_forge_that_only_lags_gets_a_push() {
        for memory in [Empty, Held(commit(1)), HeldElsewhere(commit(1))] {
            let found = course(memory, BranchView::Branch(behind()));
            assert_eq!(found, (Course::Push, Held(commit(1))));
        }
    }

    #[test]
    fn a_forge_that_has_lost_commits_gets_neither_a_push_nor_a_merge() {
        let forge = commit(1);
        let rewritten = MirrorCondition::Rewritten { forge };
        let unknown = MirrorCondition::Forgotten { forge: Some(forge) };
        for (memory, if_behind) in [
            (Held(commit(2)), &rewritten),
            (HeldElsewhere(commit(2)), &unknown),
        ] {
            for (is_ahead, condition) in [(false, if_behind), (true, &rewritten)] {
                let wait = Course::Wait(condition.clone());
                let tip = ForgeTip {
                    is_ahead,
                    has_shrunk: true,
                    ..behind()
                };
                let found = course(memory, BranchView::Branch(tip));
                assert_eq!(found, (wait.clone(), memory));
            }
        }
    }

    #[test]
    fn only_a_new_forge_gets_a_branch_that_it_lacks() {
        let of = |memory| course(memory, BranchView::NoBranch).0;
        assert_eq!(of(Empty), Course::Push);
        assert_eq!(of(HeldElsewhere(commit(1))), Course::Push);
        assert_eq!(of(Held(commit(1))), Course::Wait(MirrorCondition::Deleted));
        let forgotten = MirrorCondition::Forgotten { forge: None };
        assert_eq!(of(Lost), Course::Wait(forgotten));
    }

    #[test]
    fn a_lost_memory_returns_only_when_the_forge_has_all_that_it_may_have_got() {
        let of = |is_ahead, is_behind| {
            let tip = ForgeTip {
                is_ahead,
                is_behind,
                ..behind()
            };
            course(Lost, BranchView::Branch(tip))
        };
        let (forge, merge) = (Some(commit(1)), Course::Merge(commit(1)));
        let wait = Course::Wait(MirrorCondition::Forgotten { forge });
        assert_eq!(of(false, true), (wait, Lost));
        assert_eq!(of(true, true), (merge.clone(), Lost));
        assert_eq!(of(true, false), (merge, Held(commit(1))));
        assert_eq!(of(false, false), (Course::Push, Held(commit(1))));
    }
}
