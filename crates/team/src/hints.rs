//! The hints that several places give. A hint with one use stands where it is given.

use std::path::Path;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{Digest, EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::{shell_path, shell_word};
use git_quorum_repository::repo::fast_forward_arguments;
use git_quorum_repository::store::BoundField;

pub(crate) const PROPOSE_AND_WAIT: &str = "git quorum propose --wait";

pub fn sync() -> Hint {
    Hint::command("git quorum sync")
}

pub(crate) fn sync_and_fetch() -> Hint {
    Hint::command("git quorum sync; git fetch")
}

pub fn overview() -> Hint {
    Hint::command("git quorum status")
}

pub fn status(id: EntryId) -> Hint {
    Hint::command(format!("git quorum status {}", id.short()))
}

pub fn show(id: EntryId) -> Hint {
    Hint::command(format!("git quorum show {}", id.short()))
}

pub fn why(id: EntryId) -> Hint {
    Hint::command(format!("git quorum why {}", id.short()))
}

pub fn propose_and_wait() -> Hint {
    Hint::command(PROPOSE_AND_WAIT)
}

pub fn fix_and_propose() -> Hint {
    Hint::after("fix it, commit, and run", PROPOSE_AND_WAIT)
}

pub fn withdraw(id: EntryId) -> Hint {
    Hint::command(format!("git quorum withdraw {}", id.short()))
}

pub(crate) fn read_patch(id: EntryId) -> Hint {
    Hint::command(format!("git quorum diff {}", id.short()))
}

pub(crate) fn read_whole_patch(proposal: EntryId, since: Option<EntryId>) -> Hint {
    let mut command = format!("git quorum diff {} --full", proposal.short());
    if let Some(since) = since {
        command += &format!(" --since {}", since.short());
    }
    Hint::after("read all of it", command)
}

pub fn approve_charter(proposal: EntryId, seen: Digest) -> Hint {
    Hint::after(
        "if you agree with all of it",
        format!(
            "git quorum approve {} --seen {}",
            proposal.short(),
            seen.short()
        ),
    )
}

pub(crate) fn reject_false(proposal: EntryId, field: BoundField) -> Hint {
    Hint::command(format!(
        "git quorum review {} --reject -m '{field} is false'",
        proposal.short()
    ))
}

pub(crate) fn ask_owner(id: EntryId) -> Hint {
    Hint::words(format!(
        "ask the owner to judge it; `git quorum next` has her commands. To read it: git quorum show {}",
        id.short()
    ))
}

/// The command that starts the watchers of a clone.
pub(crate) const START_WATCHER: &str = "git quorum team watch --background";

pub fn land(id: Option<EntryId>) -> Hint {
    match id {
        Some(id) => Hint::command(format!("git quorum land {}", id.short())),
        None => Hint::command("git quorum land"),
    }
}

/// `seen` is the token of the tasks that were shown.
pub fn await_tasks(seen: Option<&str>) -> Hint {
    match seen {
        Some(seen) => Hint::command(format!("git quorum next --wait --since {seen}")),
        None => Hint::command("git quorum next --wait"),
    }
}

pub fn answer(id: EntryId) -> Hint {
    Hint::command(format!("git quorum answer {} ANSWER -m WHY", id.short()))
}

pub(crate) fn list_questions() -> Hint {
    Hint::command("git quorum questions")
}

pub(crate) fn propose_again(name: &RefName) -> Hint {
    let merge = if name.as_str().starts_with("refs/heads/") {
        " --merge"
    } else {
        ""
    };
    Hint::after(
        "check the change out, and propose it again from the value that the ref has now",
        format!(
            "git quorum propose --onto {}{merge} -m TITLE",
            shell_word(name.as_str())
        ),
    )
}

pub(crate) fn name_ref(name: &str) -> Hint {
    Hint::words(format!("name one: --onto {}", shell_word(name)))
}

pub(crate) fn more_digits() -> Hint {
    Hint::words("give more digits")
}

pub(crate) fn switch_back(to: &str, detach: bool) -> Hint {
    let option = if detach { "--detach " } else { "" };
    let command = format!("git switch {option}{}", shell_word(to));
    Hint::after("to go back", command)
}

/// Moves the branch that is checked out. `None` means that it was deleted.
pub(crate) fn fast_forward(to: Option<Oid>) -> Hint {
    match to {
        Some(to) => Hint::command(format!("git {}", fast_forward_arguments(to))),
        None => Hint::words("check out another branch first"),
    }
}

/// Moves the branch that another working tree has checked out.
pub(crate) fn fast_forward_in(worktree: &Path, to: Option<Oid>) -> Hint {
    // Somebody removed the working tree without telling Git, which keeps its branch for it.
    if matches!(worktree.try_exists(), Ok(false)) {
        return Hint::command("git worktree prune");
    }

    let worktree = shell_path(worktree);
    Hint::command(match to {
        Some(to) => format!("git -C {worktree} {}", fast_forward_arguments(to)),
        None => format!("git -C {worktree} switch --detach"),
    })
}

pub fn show_charter() -> Hint {
    Hint::command("git quorum charter show")
}

pub fn propose_upgrade() -> Hint {
    Hint::command("git quorum charter upgrade")
}

pub fn verify() -> Hint {
    Hint::command("git quorum verify")
}

pub(crate) fn list_faults() -> Hint {
    Hint::command("git quorum faults")
}

pub(crate) fn find_who_moved_it() -> Hint {
    Hint::words("find out who moved the ref past the gate")
}

pub(crate) fn distrust_file() -> Hint {
    Hint::words("do not trust any claim about this file")
}

pub(crate) fn verify_genesis(ledger: EntryId) -> Hint {
    Hint::after(
        "ask its creator for the id, then",
        format!("git quorum verify --genesis {ledger}"),
    )
}

pub fn join() -> Hint {
    Hint::both(
        "if you have no key file at hand, use `git quorum join --as NAME --request`, or \
             `--request --new-key` if you are a member",
        "git quorum join --as NAME --key FILE",
    )
}

pub(crate) fn join_genesis(ledger: EntryId) -> Hint {
    Hint::command(format!("git quorum join --genesis {ledger}"))
}

pub(crate) fn ask_founder() -> Hint {
    Hint::words(
        "ask the ledger's creator for its id, whether this is the right remote, and which version of git-quorum the team needs",
    )
}

pub(crate) fn unpin() -> Hint {
    Hint::both(
        "git config --unset quorum.ledger, if that is really meant",
        "git config --unset quorum.ledger",
    )
}

pub(crate) fn list_remotes() -> Hint {
    Hint::both("git remote -v lists those that exist", "git remote -v")
}

pub(crate) fn ask_operator() -> Hint {
    Hint::words("ask whoever runs the remote; this clone keeps what it saw before")
}

pub(crate) fn unshallow() -> Hint {
    Hint::command("git fetch --unshallow")
}

pub(crate) fn clone_again() -> Hint {
    Hint::words("clone it again, without --filter")
}

pub(crate) fn fsck() -> Hint {
    Hint::both(
        "git fsck shows what else is missing; clone again, or fetch it from where it still is",
        "git fsck",
    )
}

pub(crate) fn remove_stray_file(file: &Path) -> Hint {
    Hint::after(
        "another program put a file among the refs, and Git stops there; remove it",
        format!("rm {}", shell_path(file)),
    )
}

pub fn start_service() -> Hint {
    Hint::both(
        "`git quorum start` starts it; then run the same command again",
        "git quorum start",
    )
}

pub fn stop_service() -> Hint {
    Hint::after(
        "end it, and then run the same command again",
        "git quorum stop",
    )
}

pub fn owner_starts() -> Hint {
    Hint::after("the owner runs on her terminal", "git quorum start")
}
