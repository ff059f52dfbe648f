//! `git quorum install`: puts the hooks of a clone or the gate of a server into a repository.

use std::path::PathBuf;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::EntryId;
use git_quorum_gate::install::{Forge, GateForm, InstalledClone, InstalledServer, ServerOptions};
use git_quorum_repository::quote;
use git_quorum_repository::wording::{with_and, with_commas};
use git_quorum_team::Code;
use git_quorum_team::setup::install::{Install, Installed, install, install_gate};

use super::prime::AGENTS_LINE;
use crate::cli::reply::{never, reply, warn_of_debug_build};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, presentation, shell};

/// Install hooks that refuse what was not approved.
///
/// On a server (--server, in a bare repository), these hooks are the gate: only a quorum can move a
/// protected ref, and nobody can remove entries from the ledger. In a clone, they catch mistakes
/// such as a commit on a protected branch, and `git fetch` also fetches the ledger. Your own hooks,
/// and those of a forge, keep running.
///
/// Run it again at any time, and whenever the program or the repository has moved. `git quorum
/// uninstall` removes the hooks.
#[derive(Debug, clap::Args)]
pub(crate) struct InstallArgs {
    /// Install the server's gate, in a bare repository.
    #[arg(long)]
    server: bool,
    /// With --server: the ledger to trust, by its full id (64 hexadecimal digits). Default: the one
    /// that is here.
    #[arg(long, value_name = "ID", requires = "server")]
    genesis: Option<EntryId>,
    /// With --server: move protected refs automatically in the push that decides them.
    #[arg(long, requires = "server")]
    auto_land: bool,
    /// With --server: the forge that owns the repository: gitea, forgejo, gitlab or gogs. Default:
    /// the one whose files are here. Always name forgejo, because it may keep no files in the
    /// repository.
    #[arg(long, value_name = "NAME", requires = "server", value_parser = parse_forge)]
    forge: Option<Forge>,
    /// With --forge: write the hooks below this directory, as for `gitaly hooks set`.
    #[arg(long, value_name = "DIR", requires = "forge")]
    into: Option<PathBuf>,
    /// With --server: refuse nothing, and record what the gate would refuse.
    #[arg(long, requires = "server")]
    shadow: bool,
    /// In a clone: the remote to fetch the ledger from. Default: quorum.remote, or origin, or the only
    /// one.
    #[arg(long, value_name = "NAME", conflicts_with = "server")]
    remote: Option<String>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum install",
        "Install the hooks in this clone, and make `git fetch` fetch the ledger.",
    ),
    (
        "git --git-dir=. quorum install --server --auto-land",
        "Install the gate in this bare repository.",
    ),
    (
        "git --git-dir=. quorum install --server --shadow",
        "Try the gate: `git quorum doctor` lists what it would have refused.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Installed>();

pub(crate) fn run(args: InstallArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let program = this_program()?;
    let render = if args.into.is_some() {
        files_text
    } else {
        text
    };
    let answer = if args.server {
        let options = ServerOptions {
            program,
            ledger: args.genesis,
            auto_land: args.auto_land,
        };
        let form = GateForm {
            forge: args.forge,
            shadow: args.shadow,
            into: args.into,
        };
        install_gate(&repo, &options, &form)?
    } else {
        let remote = args.remote;
        install(&repo, &Install::Clone { program, remote })?
    };
    if args.server {
        return warn_of_debug_build(reply(answer, render, never));
    }
    let line = presentation::of(&repo)?.instruct_agents(AGENTS_LINE);
    reply(answer, |it| render(it) + &line, never)
}

fn parse_forge(name: &str) -> Result<Forge, String> {
    Forge::named(&name.to_lowercase()).ok_or_else(|| {
        format!(
            "the gate runs on {}; other hosts need a landing account: git quorum watch --land",
            with_commas(Forge::ALL.iter().map(|forge| forge.name()))
        )
    })
}

/// The path by which hooks call this program.
pub(super) fn this_program() -> Result<PathBuf, Failure> {
    crate::cli::environment::program().map_err(|error| {
        let message = format!("The path of this program is not known: {error}.");
        Failure::of_code(Code::NoProgram, message)
    })
}

fn text(installed: &Installed) -> String {
    match installed {
        Installed::Clone(installed) => clone_text(installed),
        Installed::Server(installed) => server_text(installed),
    }
}

/// The output for `--into`.
fn files_text(installed: &Installed) -> String {
    let Installed::Server(gate) = installed else {
        return text(installed);
    };
    format!(
        "The hooks for ledger {} are written. The forge does not run them yet.\n{}",
        gate.ledger,
        change_lines(&gate.changes)
    )
}

fn clone_text(installed: &InstalledClone) -> String {
    let protected = with_and(installed.protected.iter().map(|it| RefName::shorten(it)));
    format!(
        "The hooks are in place in {}: Git now refuses unapproved commits on {}.\n{}\
         These hooks only catch mistakes. It takes the server's gate to stop a push that skips them.\n",
        quote::path(&installed.repository),
        quote::line(&protected),
        change_lines(&installed.changes)
    )
}

fn server_text(installed: &InstalledServer) -> String {
    let place = quote::path(&installed.repository);
    let details = format!(
        "{}It trusts ledger {}.",
        change_lines(&installed.changes),
        installed.ledger
    );
    if installed.shadow {
        return format!(
            "The gate is in shadow mode in {place}: it only records what it would refuse.\n{details}\n"
        );
    }
    let effect = if installed.founded {
        "a protected branch moves only to what was decided"
    } else {
        "it protects nothing until a member pushes the ledger"
    };
    let landing = if installed.auto_land {
        "automatically"
    } else {
        "when a watcher or `git quorum land` pushes them"
    };
    format!(
        "The gate is in place in {place}: {effect}.\n{details}\n\
         Approved changes land {landing}.\n\
         Anyone who can write to this repository's files can get past the gate, so allow only pushes.\n"
    )
}

/// What was changed, one line for each change.
pub(crate) fn change_lines(changes: &[String]) -> String {
    if changes.is_empty() {
        return "Nothing had to change.\n".to_owned();
    }
    let lines = changes
        .iter()
        .map(|change| format!("  {}\n", quote::line(change)));
    lines.collect()
}
