//! The forge branches and accounts of a charter, in words.

use git_quorum_core::charter::{Forge, ForgeAccount, ForgeBranch};

/// Returns everything that a charter says about the forge, one fact a line.
pub fn describe_forge(forge: &Forge) -> Vec<String> {
    let branches = forge.branches.iter().map(describe_branch);
    let accounts = forge.accounts.iter().map(describe_account);
    branches.chain(accounts).collect()
}

/// Returns the changes of mode, and then the changes of accounts.
pub(super) fn forge_changes(before: &Forge, after: &Forge) -> Vec<String> {
    let mut changes = Vec::new();
    for branch in &after.branches {
        match before.branch(&branch.name) {
            None => changes.push(format!("PULL-REQUEST MODE: {}", describe_branch(branch))),
            Some(old) if old.start != branch.start => changes.push(format!(
                "RESTARTS the verification of {} after {} instead of {}",
                branch.name, branch.start, old.start
            )),
            Some(_) => {}
        }
    }
    for branch in &before.branches {
        if after.branch(&branch.name).is_none() {
            changes.push(format!("the forge NO LONGER merges {}", branch.name));
        }
    }
    for listed in &before.accounts {
        if !after.accounts.contains(listed) {
            changes.push(format!("NO LONGER: {}", describe_account(listed)));
        }
    }
    for listed in &after.accounts {
        if !before.accounts.contains(listed) {
            changes.push(describe_account(listed));
        }
    }
    changes
}

fn describe_branch(ForgeBranch { name, start }: &ForgeBranch) -> String {
    format!("the forge merges {name}, and verification begins after {start}")
}

fn describe_account(ForgeAccount { account, member }: &ForgeAccount) -> String {
    format!("{member} uses the forge account {account}")
}
