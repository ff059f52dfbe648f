//! Parses what a charter file says about the forge: `[[forge_branches]]`, and members' `accounts`.

use std::fmt::Display;

use git_quorum_core::charter::{Charter, Forge, ForgeBranch, MemberName, RefName};
use git_quorum_core::id::Oid;
use serde::{Deserialize, Serialize};

use super::builder::parse_pattern;
use crate::charter::forge::ForgeEdit;
use crate::charter::typo::Mistake;
use crate::code::Code;
use crate::error::Error;

/// A branch that the forge merges, as people write it.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct BranchTable {
    #[serde(rename = "ref")]
    name: String,
    start: String,
}

impl BranchTable {
    /// Lists the branch in `forge`. `charter` says which refs are protected.
    pub(super) fn add_to(&self, forge: &mut Forge, charter: &Charter) -> Result<(), Mistake> {
        let pattern = parse_pattern(&self.name).map_err(Mistake::at("ref"))?;
        let Ok(name) = pattern.as_str().parse::<RefName>() else {
            let what = format!("{pattern} is a pattern, and each branch needs a start of its own");
            return Err(mistake("ref", what, "name one branch"));
        };
        if !charter.protects(&name) {
            let what = format!("{name} is not protected, so the forge cannot merge it");
            return Err(mistake("ref", what, "add it to `protect`"));
        }
        if forge.branch(&name).is_some() {
            let what = format!("{name} is listed twice");
            return Err(mistake("ref", what, "list the branch once"));
        }
        let Ok(start) = self.start.parse::<Oid>() else {
            let what = format!("The start of {name} is not the full id of a commit");
            let remedy = "write the id that `git rev-parse` prints for the forge's branch";
            return Err(mistake("start", what, remedy));
        };
        forge.branches.push(ForgeBranch { name, start });
        Ok(())
    }
}

/// Lists a member's accounts in `forge`.
pub(super) fn add_accounts(
    forge: &mut Forge,
    member: &MemberName,
    texts: &[String],
) -> Result<(), Mistake> {
    let parsed: Result<_, _> = texts.iter().map(|text| text.parse()).collect();
    let remedy = "write the forge's permanent id of the account, and not its login";
    let edit = ForgeEdit::SetAccounts {
        member: member.clone(),
        accounts: parsed.map_err(|error| mistake("accounts", error, remedy))?,
    };
    edit.apply(forge).map_err(Mistake::at("accounts"))
}

fn mistake(key: &'static str, what: impl Display, remedy: &str) -> Mistake {
    let error = Error::new(Code::BadCharter, format!("{what}.")).hint(remedy);
    Mistake { key, error }
}
