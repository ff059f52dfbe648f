//! The hints for a forge that a panel cannot bring up to date.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;

/// What to do. Each commit is the one that the branch has on the forge.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ForgeAction {
    /// See whether the forge responds.
    Connect,
    /// Give the panel a login, and let it try again.
    LogIn,
    /// Let the panel push to the protected branch.
    AllowBranch,
    /// Let the panel push the refs of the ledger, or publish none.
    AllowLedger,
    /// Push what has landed, with her own rights.
    Push,
    /// Push what has landed in place of this commit.
    Overwrite(Oid),
    /// Propose to rewrite the branch to this commit.
    Follow(Oid),
    /// Merge this commit by hand, and propose the merge.
    Merge(Oid),
    /// The same for a commit that shares no history with the branch.
    MergeUnrelated(Oid),
    /// Propose a merge that has this commit in its history, and none of its changes.
    Undo(Oid),
}

/// Returns the words and the command for an action. Ids are whole, because Git would take a short one
/// for a tag of that name.
pub(super) fn hint(action: ForgeAction, url: &str, name: &RefName, landed: Oid) -> Hint {
    let url = shell_word(url);
    let branch = shell_word(name.as_str());
    // The sync brings the commit that has landed, and the decision that the hooks ask for.
    let push =
        |option: &str| format!("git quorum sync && git push {option}{url} {landed}:{branch}");
    let merge = |options: &str, title: &str| {
        format!(
            "git quorum sync && git fetch {url} {branch} && git switch -C forge-{} {landed} && \
             git merge --no-ff --no-edit {options} && {}",
            landed.short(),
            propose(title)
        )
    };
    let by_hand = |options: String| {
        let command = merge(&options, "Merge the forge");
        let then = propose("Merge the forge");
        let text = format!(
            "to merge by hand: {command}\nif files conflict, resolve them, commit, then: {then}"
        );
        Hint::both(text, command)
    };
    let (words, command) = match action {
        ForgeAction::Merge(commit) => return by_hand(commit.to_string()),
        ForgeAction::MergeUnrelated(commit) => {
            return by_hand(format!("--allow-unrelated-histories {commit}"));
        }
        ForgeAction::AllowBranch => return allow_branch(name.short()),
        ForgeAction::AllowLedger => (
            "allow the panel to push refs/quorum/ on the forge; or keep the only whole copy of the \
             ledger on this machine, which cuts off auditors, and members on other machines",
            "git quorum start --no-publish-ledger".to_owned(),
        ),
        ForgeAction::Connect => (
            "to see whether you reach the forge, while the panel keeps trying",
            format!("git ls-remote {url} {branch}"),
        ),
        ForgeAction::LogIn => (
            "correct [mirror] if you wrote the panel's settings; otherwise this tries the login again",
            "git quorum start".to_owned(),
        ),
        ForgeAction::Push => ("to push what has landed with your own rights", push("")),
        ForgeAction::Overwrite(commit) => {
            return Hint::destructive(
                "to replace what the forge has by what has landed",
                "DELETES the commits that only the forge has",
                push(&format!("--force-with-lease={branch}:{commit} ")),
            );
        }
        ForgeAction::Follow(commit) => {
            return Hint::destructive(
                "to rewrite the branch here to what the forge has",
                "DROPS the landed changes that the forge lacks, and needs the owner's approval",
                format!(
                    "git fetch {url} {branch} && git quorum propose {commit} --rewrite -m 'Follow the forge'"
                ),
            );
        }
        ForgeAction::Undo(commit) => (
            "to keep the commits in the history, and undo their changes",
            merge(&format!("-s ours {commit}"), "Undo commits of the forge"),
        ),
    };
    Hint::after(words, command)
}

/// The mode can change only while the forge has what has landed, so both ways begin alike.
fn allow_branch(branch: &str) -> Hint {
    let lines = [
        &format!(
            "the forge protects {branch}; add the panel's account to the allow list or bypass list \
             of that rule"
        ),
        "to give the panel another login: git quorum start --token-file FILE, or --deploy-key",
        "the panel keeps trying; to try at once: git quorum stop && git quorum start",
        "to use pull requests, once the forge has what has landed: git quorum start --pull-requests",
    ];
    Hint::words(lines.join("\n"))
}

fn propose(title: &str) -> String {
    format!("git quorum propose --keep-commits -m '{title}'")
}
