//! Changes of what a charter says about the forge: the branches that it merges, and the members'
//! accounts (`ledger-spec/pull-requests.md`, section 2).

use git_quorum_core::charter::{
    AccountId, Charter, Forge, ForgeAccount, ForgeBranch, MemberName, RefName, RefPattern,
};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Acknowledge;
use git_quorum_repository::quote::shell_word;

use super::file::broken_rule;
use crate::error::{Error, Result};
use crate::hints;
use crate::{Code, Note};

/// One change of the forge branches or accounts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ForgeEdit {
    /// Puts a protected branch into pull-request mode, or gives it another `start`.
    ListBranch { name: RefName, start: Oid },
    /// Returns a branch to direct mode.
    RemoveBranch(RefName),
    /// Replaces all accounts of a member.
    SetAccounts {
        member: MemberName,
        accounts: Vec<AccountId>,
    },
}

/// Returns the charter after these changes. Raises its format version only if the result lists a
/// branch or an account. A running ledger must be upgraded first, by a charter of its own.
pub fn with_forge_edits(charter: Charter, edits: &[ForgeEdit]) -> Result<Charter> {
    let mut forge = charter.forge().clone();
    for edit in edits {
        edit.apply(&mut forge)?;
    }
    with_forge(charter, forge)
}

/// Returns the charter with these branches and accounts, which may come in any order.
pub(super) fn with_forge(charter: Charter, mut forge: Forge) -> Result<Charter> {
    forge.branches.sort_by(|a, b| a.name.cmp(&b.name));
    forge.accounts.sort_by(|a, b| a.account.cmp(&b.account));
    if forge == *charter.forge() {
        return Ok(charter);
    }
    charter
        .with_forge(forge)
        .map_err(|error| broken_rule(&error))
}

impl ForgeEdit {
    pub(super) fn apply(&self, forge: &mut Forge) -> Result<()> {
        match self {
            Self::ListBranch { name, start } => {
                forge.branches.retain(|branch| branch.name != *name);
                forge.branches.push(ForgeBranch {
                    name: name.clone(),
                    start: *start,
                });
            }
            Self::RemoveBranch(name) => {
                if forge.branch(name).is_none() {
                    let message = format!("The charter in force has {name} in direct mode.");
                    return Err(Error::new(Code::NotFound, message).hint(hints::show_charter()));
                }
                forge.branches.retain(|branch| branch.name != *name);
            }
            Self::SetAccounts { member, accounts } => {
                forge.accounts.retain(|listed| listed.member != *member);
                for account in accounts {
                    add_account(forge, member, account)?;
                }
            }
        }
        Ok(())
    }
}

fn add_account(forge: &mut Forge, member: &MemberName, account: &AccountId) -> Result<()> {
    match forge.member_with(account) {
        None => forge.accounts.push(ForgeAccount {
            account: account.clone(),
            member: member.clone(),
        }),
        Some(listed) if listed == member => {}
        Some(other) => {
            let message = format!(
                "The account {account} belongs to {other}, so it cannot belong to {member} too."
            );
            let hint = "list the account for one member only";
            return Err(Error::new(Code::BadCharter, message).hint(hint));
        }
    }
    Ok(())
}

/// Warns if a ledger for pull requests protects a new branch in direct mode.
pub(super) fn unreviewed_branches(added: &[RefPattern], next: &Charter) -> Option<Note> {
    let forge = next.forge();
    if forge.branches.is_empty() {
        return None;
    }
    let is_listed = |it: &RefPattern| it.exact().is_some_and(|name| forge.branch(&name).is_some());
    let pattern = added
        .iter()
        .find(|it| it.as_str().starts_with("refs/heads/") && !is_listed(it))?;
    Some(Note::ToDo(format!(
        "No panel will review the pull requests for {pattern}. For that, the owner runs instead: \
         git quorum start --protect BRANCH"
    )))
}

/// Returns a note for each standing rule that ends because its member is no owner under `next`.
pub(super) fn ending_rules(tally: &Tally, next: &Charter) -> Vec<Note> {
    let mut texts = Vec::new();
    for period in tally.periods() {
        for rule in tally.acknowledgements(&period) {
            if rule.statement.is_standing_rule()
                && !next.may_override(rule.member)
                && !tally.has_rule_ended(&period, rule)
            {
                texts.push(describe_ending(rule.member, rule.statement));
            }
        }
    }
    texts.sort();
    texts.dedup();
    texts.into_iter().map(Note::ToDo).collect()
}

/// The range must come first, because it keeps its authority only if the proposal knows it.
fn describe_ending(owner: &MemberName, rule: &Acknowledge) -> String {
    let words: Vec<_> = rule
        .paths
        .iter()
        .map(|it| shell_word(it.as_str()))
        .collect();
    let paths = words.join(" --path ");
    let branch = shell_word(rule.name.as_str());
    format!(
        "A standing rule of {owner} ends with this charter, and the gaps that it covers open again. \
         To keep them closed, an owner replaces it by a range before the charter is proposed: \
         git quorum acknowledge --end --ref {branch} --path {paths}"
    )
}
