//! `git quorum charter`: shows charters, and proposes the next one.

mod add_member;
mod diff;
mod edit;
mod edit_args;
mod history;
mod import;
mod propose;
mod protect;
mod remove_member;
mod require;
mod require_check;
mod role;
mod rotate;
mod set;
mod show;
mod trust;
mod unprotect;
mod unrequire;
mod upgrade;

use crate::cli::CommandResult;
use crate::cli::table::{Commands as _, Data, Examples, command_table};

/// Show the charter in force, or propose the next one.
#[derive(Debug, clap::Args)]
pub(crate) struct CharterArgs {
    #[command(subcommand)]
    command: CharterCommand,
}

command_table! {
    enum CharterCommand;

    Show(show::ShowCharterArgs) "show";
    History(history::HistoryArgs) "history";
    Diff(diff::DiffArgs) "diff";
    Propose(propose::ProposeCharterArgs) "propose";
    Edit(edit::EditCharterArgs) "edit";
    Import(import::ImportCharterArgs) "import";
    AddMember(add_member::AddMemberArgs) "add-member";
    RemoveMember(remove_member::RemoveMemberArgs) "remove-member";
    Rotate(rotate::RotateArgs) "rotate";
    Role(role::RoleArgs) "role";
    Protect(protect::ProtectArgs) "protect";
    Unprotect(unprotect::UnprotectArgs) "unprotect";
    Require(require::RequireArgs) "require";
    RequireCheck(require_check::RequireCheckArgs) "require-check";
    Unrequire(unrequire::UnrequireArgs) "unrequire";
    Trust(trust::TrustArgs) "trust";
    Set(set::SetArgs) "set";
    Upgrade(upgrade::UpgradeArgs) "upgrade";
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum charter show",
        "See who decides, and what is protected.",
    ),
    (
        "git quorum charter show --toml > next.toml",
        "Save the charter as a file to edit.",
    ),
    (
        "git quorum charter propose --file next.toml -m 'Add frank'",
        "Propose the edited file.",
    ),
];

pub(crate) const DATA: Data = Data::Subcommands(CharterCommand::TABLE);

pub(crate) fn run(args: CharterArgs) -> CommandResult {
    args.command.run()
}
