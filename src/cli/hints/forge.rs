//! The hints for a forge that a panel cannot bring up to date.

use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use git_quorum_team::{ForgeAction, ForgeStep};

/// Returns the words and the command for a step. Ids are whole, because Git would take a short one
/// for a tag of that name.
pub(super) fn forge(step: &ForgeStep) -> Hint {
    let (url, branch) = (shell_word(&step.url), shell_word(step.branch.as_str()));
    let landed = step.landed;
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
    let (words, command) = match step.action {
        ForgeAction::Merge(commit) => return by_hand(commit.to_string()),
        ForgeAction::MergeUnrelated(commit) => {
            return by_hand(format!("--allow-unrelated-histories {commit}"));
        }
        ForgeAction::AllowBranch => return allow_branch(step.branch.short()),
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
