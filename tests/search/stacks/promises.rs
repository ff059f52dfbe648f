//! What must hold for each move of main. Reads commits and files, and knows no rule of the merge.

use std::collections::BTreeSet;

use git_quorum_core::id::{EntryId, Oid};

use super::project::{Project, Step};

/// The lines that one commit has more and fewer than another.
struct Difference {
    added: BTreeSet<String>,
    deleted: BTreeSet<String>,
}

impl Difference {
    fn between(project: &Project, from: Oid, to: Oid) -> Difference {
        let [before, after] = [from, to].map(|it| project.files(it));
        Difference {
            added: after.more_than(&before),
            deleted: before.more_than(&after),
        }
    }
}

/// Returns the first promise that a step has broken.
pub fn check(project: &Project) -> Result<(), String> {
    let of_step = |it: &Step| Difference::between(project, it.before, it.after);
    let differences = Vec::from_iter(project.steps.iter().map(of_step));
    for (index, step) in project.steps.iter().enumerate() {
        if let Some(id) = step.brings {
            check_order(project, id, &project.steps[..index])
                .and_then(|()| check_contents(project, id, step, &differences[index]))
                .and_then(|()| check_reverts(project, id, &differences[..=index]))
                .map_err(|why| format!("step {index}: {why}"))?;
        }
    }
    Ok(())
}

fn changes_below(project: &Project, id: EntryId) -> Vec<EntryId> {
    let lower = |it: &EntryId| project.changes[it].lower;
    std::iter::successors(lower(&id), lower).collect()
}

fn check_order(project: &Project, id: EntryId, earlier: &[Step]) -> Result<(), String> {
    let has_landed = |change| earlier.iter().any(|it| it.brings == Some(change));
    if has_landed(id) {
        return Err("a change lands twice".to_owned());
    }
    if !changes_below(project, id).into_iter().all(has_landed) {
        return Err("a change lands before one below it".to_owned());
    }
    Ok(())
}

/// Checks that a step has no line and no commit but those that the reviewer of its change saw.
fn check_contents(
    project: &Project,
    id: EntryId,
    step: &Step,
    made: &Difference,
) -> Result<(), String> {
    let change = &project.changes[&id];
    let approved = Difference::between(project, change.from, change.to);
    let mut unseen = made
        .added
        .difference(&approved.added)
        .chain(made.deleted.difference(&approved.deleted));
    if let Some(line) = unseen.next() {
        return Err(format!("nobody approved the edit of {line:?}"));
    }
    let own = project.commits_between(change.from, change.to);
    let new = project.commits_between(step.before, step.after);
    match new
        .iter()
        .find(|it| **it != step.after && !own.contains(it))
    {
        Some(commit) => Err(format!("nobody approved the commit {commit}")),
        None => Ok(()),
    }
}

/// Checks that the last step makes no edit whose opposite has landed since the approval. The reviewer
/// has seen what the changes below do.
fn check_reverts(project: &Project, id: EntryId, differences: &[Difference]) -> Result<(), String> {
    let (made, earlier) = differences.split_last().unwrap();
    let below = changes_below(project, id);
    let since = project.steps.iter().zip(earlier);
    for (step, other) in since.skip(project.changes[&id].approved_at) {
        let mut returning = made
            .added
            .intersection(&other.deleted)
            .chain(made.deleted.intersection(&other.added));
        if let Some(line) = returning.next()
            && !step.brings.is_some_and(|it| below.contains(&it))
        {
            return Err(format!("the reverted edit of {line:?} returns"));
        }
    }
    Ok(())
}
