//! What takes a change further. The right advice depends on who asks, and on where the author has her
//! change. So this crate chooses and adjusts a [`ChangeStep`], and callers get its [`Hint`].

use git_quorum_core::charter::{MemberName, RefName};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::RefProposal;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::Workplace;

use crate::hints::{self, PROPOSE_AND_WAIT};

/// Who acts next on a change, and how.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ChangeStep {
    /// The member that asks casts the votes that are due.
    Sync,
    /// She lands this decision, or all decisions.
    Land(Option<EntryId>),
    /// She reads the proposal, to judge it then.
    Review(EntryId),
    /// She runs a check. `has_command` says whether the charter names its command.
    Check {
        proposal: EntryId,
        name: MemberName,
        has_command: bool,
    },
    /// She can only look at the state of this other change.
    Status(EntryId),
    OthersReview(EntryId),
    OthersCheck(EntryId),
    OthersSync(EntryId),
    AuthorRevises {
        proposal: EntryId,
        author: MemberName,
    },
    /// The author proposes her branch, or goes on waiting for its change.
    ProposeAndWait,
    FixAndPropose,
    /// She brings the current branch on top of a commit, and proposes it again.
    CatchUp {
        onto: Oid,
        /// The last commit of the branch to leave behind. `None` means a merge, which keeps all.
        after: Option<Oid>,
    },
    /// She resolves a conflict of a commit that is not proposed yet.
    MergeByHand {
        place: Workplace,
        onto: Oid,
        /// The ref, if `propose` would not find it by itself.
        name: Option<RefName>,
    },
    /// She moves the commits from `after` to `commit` on top of `onto`.
    Rebase {
        commit: Oid,
        place: Workplace,
        after: Oid,
        onto: Oid,
        replaces: Option<EntryId>,
    },
    Repeat(Repeat),
    Withdraw(EntryId),
    /// Advice that needs no adjusting.
    Other(Hint),
}

/// A proposal to make in place of one that is rejected, stale or superseded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Repeat {
    pub(crate) proposal: EntryId,
    pub(crate) with: Replacement,
}

/// What the new proposal has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Replacement {
    /// This commit, merged with the value that the ref will have.
    Merged(Oid),
    /// The old commit, which the author merges with `onto` herself.
    MergedByHand {
        place: Workplace,
        onto: Oid,
    },
    /// This commit, whatever it contains.
    Rewrite(Oid),
    Delete,
    /// A commit that the author has yet to make.
    Revised,
    RevisedRewrite,
}

impl ChangeStep {
    pub(crate) fn words(text: impl Into<String>) -> Self {
        Self::Other(Hint::words(text))
    }

    pub(crate) fn after(words: &str, command: impl Into<String>) -> Self {
        Self::Other(Hint::after(words, command))
    }

    /// Returns the step for an author who stays on her branch, and repeats `propose --wait`.
    pub(crate) fn on_own_branch(self) -> Self {
        match self {
            Self::MergeByHand { onto, .. }
            | Self::Repeat(Repeat {
                with: Replacement::MergedByHand { onto, .. },
                ..
            }) => Self::CatchUp { onto, after: None },
            Self::Rebase { onto, after, .. } => Self::CatchUp {
                onto,
                after: Some(after),
            },
            Self::Repeat(Repeat {
                with: Replacement::Revised,
                ..
            }) => Self::FixAndPropose,
            Self::Repeat(Repeat {
                with: Replacement::Merged(_),
                ..
            })
            | Self::OthersReview(_)
            | Self::OthersCheck(_)
            | Self::OthersSync(_) => Self::ProposeAndWait,
            other => other,
        }
    }

    pub(crate) fn hint(&self) -> Hint {
        match self {
            Self::Sync => hints::sync(),
            Self::Land(id) => hints::land(*id),
            // Agents run the command that they are shown. So this is no approval.
            Self::Review(id) => hints::show(*id),
            Self::Check {
                proposal,
                name,
                has_command,
            } => {
                let command = if *has_command { "" } else { " -- COMMAND" };
                let id = proposal.short();
                Hint::command(format!("git quorum check {id} --name {name}{command}"))
            }
            Self::Status(id) => hints::status(*id),
            Self::OthersReview(id) => Hint::both(
                format!(
                    "other members look at it and judge it: git quorum show {}",
                    id.short()
                ),
                wait_for(id),
            ),
            Self::OthersCheck(id) => Hint::after("to wait for its checks", wait_for(id)),
            Self::OthersSync(id) => Hint::both(
                "the members that are missing run: git quorum sync",
                wait_for(id),
            ),
            Self::AuthorRevises { proposal, author } => Hint::after(
                &format!("{author} has to revise it; to wait for that"),
                wait_for(proposal),
            ),
            Self::ProposeAndWait => hints::propose_and_wait(),
            Self::FixAndPropose => hints::fix_and_propose(),
            Self::CatchUp { onto, after } => catch_up(*onto, *after),
            Self::MergeByHand { place, onto, name } => {
                let command = merge_command(place, *onto);
                let mut text =
                    format!("{command}\nresolve the conflicts, commit, then: git quorum propose");
                if let Some(name) = name {
                    text += &format!(" --onto {}", shell_word(name.as_str()));
                }
                Hint::both(text, command)
            }
            Self::Rebase {
                place,
                after,
                onto,
                replaces,
                ..
            } => rebase(place.rebase(*onto, *after), *replaces),
            Self::Repeat(repeat) => {
                let withdraw = hints::withdraw(repeat.proposal).text;
                let text = format!("{}; or give it up: {withdraw}", repeat.advice());
                Hint::both(text, repeat.command()).warning_of(repeat.with.loss())
            }
            Self::Withdraw(id) => hints::withdraw(*id),
            Self::Other(hint) => hint.clone(),
        }
    }
}

impl Repeat {
    /// Returns the command, with what the author does before or after it.
    pub fn advice(&self) -> String {
        let command = self.command();
        let advice = match self.with {
            // Without a new commit, the command proposes whatever is checked out.
            Replacement::Revised | Replacement::RevisedRewrite => {
                format!("commit the revision, then: {command}")
            }
            Replacement::MergedByHand { .. } => format!(
                "{command}; resolve the conflicts and commit, then: git quorum propose --replaces {}",
                self.proposal.short()
            ),
            _ => command,
        };
        match self.with.loss() {
            Some(loss) => format!("this {loss}; {advice}"),
            None => advice,
        }
    }

    fn command(&self) -> String {
        let id = self.proposal.short();
        match &self.with {
            Replacement::Merged(to) => {
                format!("git quorum propose {} --merge --replaces {id}", to.short())
            }
            Replacement::MergedByHand { place, onto } => merge_command(place, *onto),
            Replacement::Rewrite(to) => format!(
                "git quorum propose {} --rewrite --replaces {id}",
                to.short()
            ),
            Replacement::Delete => format!("git quorum propose --delete --replaces {id}"),
            Replacement::Revised => format!("git quorum propose --replaces {id}"),
            Replacement::RevisedRewrite => format!("git quorum propose --replaces {id} --rewrite"),
        }
    }
}

impl Replacement {
    pub(crate) fn revision_of(change: &RefProposal) -> Self {
        if change.rewrite {
            Self::RevisedRewrite
        } else {
            Self::Revised
        }
    }

    /// Returns what is lost if the new proposal is decided. More may have landed since the first.
    fn loss(&self) -> Option<&'static str> {
        match self {
            Self::Rewrite(_) | Self::RevisedRewrite => {
                Some("DROPS the landed commits that yours lacks")
            }
            Self::Delete => Some("DELETES the ref, with all that has landed on it"),
            Self::Merged(_) | Self::MergedByHand { .. } | Self::Revised => None,
        }
    }
}

fn catch_up(onto: Oid, after: Option<Oid>) -> Hint {
    let (command, end) = match after {
        Some(after) => (
            format!("git rebase --onto {onto} {after}"),
            "finish the rebase",
        ),
        // Without `--no-ff`, the setting `merge.ff = only` would refuse the merge.
        None => (format!("git merge --no-ff {onto}"), "commit"),
    };
    let then = format!("resolve any conflicts, {end}, and run: {PROPOSE_AND_WAIT}");
    Hint::both(format!("{command}; {then}"), command)
}

fn rebase(command: String, replaces: Option<EntryId>) -> Hint {
    let Some(old) = replaces else {
        let then = "resolve any conflicts, then: git quorum propose";
        return Hint::both(format!("{command}; {then}"), command);
    };
    // Lists of tasks show the command alone, and the rebase alone would not end the task.
    let then = format!("git quorum propose --replaces {}", old.short());
    Hint::both(
        format!("{command}; resolve any conflicts, then: {then}"),
        format!("{command} && {then}"),
    )
}

/// Merges a commit with the value that a ref will have, in the working tree.
fn merge_command(place: &Workplace, onto: Oid) -> String {
    format!("{} && git merge --no-ff {onto}", place.switch())
}

fn wait_for(proposal: &EntryId) -> String {
    format!("git quorum wait {}", proposal.short())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_proposal_has_a_warning_if_it_deletes_or_drops_something() {
        let commit = Oid::new([8; 20]);
        for with in [
            Replacement::Merged(commit),
            Replacement::Rewrite(commit),
            Replacement::Delete,
            Replacement::Revised,
            Replacement::RevisedRewrite,
        ] {
            let proposal = EntryId::new([7; 32]);
            let hint = ChangeStep::Repeat(Repeat { proposal, with }).hint();
            let command = hint.command.as_deref().unwrap();
            let is_destructive = command.contains("--rewrite") || command.contains("--delete");
            assert_eq!(hint.warning.is_some(), is_destructive, "{hint:?}");
            let is_told = hint.text.contains("DROPS") || hint.text.contains("DELETES");
            assert_eq!(is_told, is_destructive, "{hint:?}");
        }
    }
}
