//! Explains a refused merge by the proposal that it would bring (spec, "Clones", section 2). Allows
//! nothing, so an object that cannot be read only means a less exact message.

use std::cmp::Reverse;

use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::State;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::repo::{Objects, Repo, fast_forward_arguments};

use super::keeper;
use crate::protected::{explain_state, rank};
use crate::refusal::{NextCommand, Refusal, RefusalCode};
use crate::scene::{Scene, status_command};

/// How many of the newest proposals are compared by their objects. Git holds a lock meanwhile.
const COMPARED: usize = 200;

/// What is merged into the checked-out branch.
pub(super) struct Merge {
    objects: Objects,
    branch: RefName,
    head: Oid,
    /// The tip of the other branch.
    other: Oid,
    /// The tree of the result, if it is known.
    tree: Option<Oid>,
}

/// A refusal that names the merged proposal.
pub(super) struct Recognized {
    refusal: Refusal,
    /// The command that moves the branch to the decision, once the merge is undone.
    fast_forward: Option<String>,
    /// Whether the result has exactly the files of a proposal, so that undoing it loses nothing.
    pub is_exact: bool,
}

impl Merge {
    /// Describes a merge that has no commit yet.
    pub(crate) fn before_commit(repo: &Repo, other: Oid) -> Option<Self> {
        Some(Self {
            objects: repo.objects().ok()?,
            branch: repo.head().ok()??.parse().ok()?,
            head: repo.resolve("HEAD").ok()??,
            other,
            tree: repo.merged_tree().unwrap_or_default(),
        })
    }

    /// Describes a fast-forward to `commit`, or the merge or squash that has made it. `None` unless
    /// it moves the checked-out branch `name` forward.
    pub(crate) fn ending_in(repo: &Repo, name: &str, commit: Oid) -> Option<Self> {
        let mut merge = Self::before_commit(repo, commit)?;
        if merge.branch.as_str() != name || !merge.contains(commit, merge.head) {
            return None;
        }
        merge.tree = merge.objects.tree_of(commit).ok();
        match merge.objects.parents(commit).ok()?[..] {
            [_, second] if repo.is_merging() => merge.other = second,
            [_] => merge.other = repo.squashed_commit().unwrap_or(commit),
            _ => {}
        }
        Some(merge)
    }

    /// Returns `None` if nobody has proposed what is merged.
    pub(crate) fn recognize(&self, scene: &Scene<'_>) -> Option<Recognized> {
        let tally = scene.tally;
        let mut proposals = Vec::from_iter(tally.proposals());
        proposals.retain(|it| it.slot.subject.ref_name() == Some(&self.branch));
        proposals.sort_by_key(|it| Reverse(it.height));
        let mut found = Vec::new();
        let mut is_exact = false;
        for (index, proposal) in proposals.iter().enumerate() {
            if let Some(commit) = tally.ref_change(proposal.id).and_then(|it| it.to)
                && (commit == self.other || (index < COMPARED && self.resembles(commit)))
            {
                is_exact |= self
                    .objects
                    .tree_of(commit)
                    .is_ok_and(|it| Some(it) == self.tree);
                let latest = tally.current_version(proposal.id);
                found.push((tally.state(latest)?, latest));
            }
        }
        let (state, id) = found.into_iter().min_by_key(|(state, _)| rank(*state))?;
        let mut recognized = Recognized {
            refusal: explain_state(scene, id, state),
            fast_forward: None,
            is_exact,
        };
        match state {
            State::Decided => self.explain_decision(scene, id, &mut recognized)?,
            State::Open | State::Approved if tally.objections(id).is_empty() => {
                // The merge is refused even if the settings cannot say who lands.
                let Ok(rules) = keeper::rules(self.objects.repo()) else {
                    return Some(recognized);
                };
                let lander = rules.lander();
                let (purpose, command) = match state {
                    State::Approved => ("wait for that", format!("git quorum wait {}", id.short())),
                    _ => ("see how far it is", status_command(id)),
                };
                let refusal = &mut recognized.refusal;
                refusal.help +=
                    &format!("\nit needs no merge, because {lander} lands it; to {purpose}");
                refusal.next = Some(NextCommand::Here(command));
            }
            _ => {}
        }
        Some(recognized)
    }

    /// Returns whether a proposed commit is a merge or a squash of the other branch.
    fn resembles(&self, proposed: Oid) -> bool {
        let (Ok(parents), Ok(tree)) = (
            self.objects.parents(proposed),
            self.objects.tree_of(proposed),
        ) else {
            return false;
        };
        if parents.get(1) == Some(&self.other) {
            return true;
        }
        let has_same_files = self.objects.tree_of(self.other).is_ok_and(|it| it == tree)
            || (self.tree == Some(tree) && !self.contains(self.head, proposed));
        // A revert has the files of an earlier proposal too, but builds on it.
        has_same_files && !self.contains(self.other, proposed)
    }

    fn explain_decision(
        &self,
        scene: &Scene<'_>,
        id: EntryId,
        found: &mut Recognized,
    ) -> Option<()> {
        let decided = scene.tally.ref_change(id)?.to?;
        let reason = format!(
            "{} is approved and decided, but as commit {}, and this would be another one",
            scene.titled(id),
            decided.short()
        );
        let help = if scene.has_landed(&self.branch, Some(self.head), id) {
            "the branch has this change already"
        } else {
            let mut command = format!("git {}", fast_forward_arguments(decided));
            if !self.objects.contains(decided).unwrap_or(false) {
                command.insert_str(0, "git quorum sync && ");
            }
            found.fast_forward = Some(command);
            "only a fast-forward gives the decided commit; `git quorum land` moves a server's branch"
        };
        found.refusal = Refusal::new(RefusalCode::NotDecided, reason, help);
        Some(())
    }

    fn contains(&self, commit: Oid, ancestor: Oid) -> bool {
        self.objects.is_ancestor(ancestor, commit).unwrap_or(false)
    }
}

impl Recognized {
    /// Returns the refusal, whose one command undoes the merge and goes on to the decision. `undo`
    /// adds the first part.
    pub(crate) fn after(self, undo: impl FnOnce(Refusal) -> Refusal) -> Refusal {
        let mut refusal = undo(self.refusal);
        if let (Some(NextCommand::Here(command)), Some(then)) =
            (&mut refusal.next, self.fast_forward)
        {
            *command += &format!(" && {then}");
        }
        refusal
    }
}
