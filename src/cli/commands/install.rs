//! `git quorum install`: puts the hooks of a clone or the gate of a server into a repository.

use std::path::PathBuf;

use super::man;
use super::prime::AGENTS_LINE;
use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, shell};
use crate::client::setup::install::{Install, Installed, install, install_gate};
use crate::client::{Code, has_service};
use crate::id::EntryId;
use crate::install::{Forge, GateForm, InstalledClone, InstalledServer, Manner, ServerOptions};
use crate::quote;
use crate::wording::with_commas;

/// Install hooks in this repository, beside the hooks that exist.
///
/// In a clone, Git then refuses to move a protected ref without a decision, and `git fetch` brings
/// lanes. On a server (--server, in a bare repository), the gate judges every push: protected refs
/// move by decision only, and lanes only forward. On a forge, the gate runs beside the forge's hooks.
///
/// Run it again at any time, and whenever the program or the repository has moved. `git quorum
/// uninstall` removes the hooks.
#[derive(Debug, clap::Args)]
pub struct InstallArgs {
    /// Install the server's gate, in a bare repository.
    #[arg(long)]
    server: bool,
    /// With --server: the ledger to pin, by its full id (64 hexadecimal digits). Default: the one
    /// that is here.
    #[arg(long, value_name = "ID", requires = "server")]
    genesis: Option<EntryId>,
    /// With --server: move protected refs automatically in the push that decides them.
    #[arg(long, requires = "server")]
    auto_land: bool,
    /// With --server: the forge that owns the repository: gitea, forgejo, gitlab or gogs. Default:
    /// the one whose files are here. Always name forgejo, which may leave none.
    #[arg(long, value_name = "NAME", requires = "server", value_parser = parse_forge)]
    forge: Option<Forge>,
    /// With --forge: write the hooks below this directory, as for `gitaly hooks set`.
    #[arg(long, value_name = "DIR", requires = "forge")]
    into: Option<PathBuf>,
    /// With --server: refuse nothing, and record what the gate would refuse.
    #[arg(long, requires = "server")]
    shadow: bool,
    /// In a clone: the remote to fetch lanes from. Default: quorum.remote, or origin, or the only
    /// one.
    #[arg(long, value_name = "NAME", conflicts_with = "server")]
    remote: Option<String>,
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum install",
        "Install the hooks in this clone, and make `git fetch` fetch the lanes.",
    ),
    (
        "git quorum install --server --auto-land",
        "Install the gate in this bare repository.",
    ),
    (
        "git quorum install --server --shadow",
        "Try the gate: `git quorum doctor` lists what it would have refused.",
    ),
];

pub const DATA: Data = Data::of::<Installed>();

pub fn run(args: InstallArgs) -> CommandResult {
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
    // `start` has set up the help, and has written its own line for agents.
    if args.server || has_service(&repo) {
        return reply(answer, render, never);
    }
    let line = format!("For agents, add this line to AGENTS.md:\n  {AGENTS_LINE}\n");
    let reply = reply(answer, |it| render(it) + &line, never)?;
    Ok(reply.with_notes(man::advice()))
}

fn parse_forge(name: &str) -> Result<Forge, String> {
    Forge::named(&name.to_lowercase()).ok_or_else(|| {
        format!(
            "the gate runs on {}; other hosts need a landing account: git quorum watch --land",
            with_commas(Forge::ALL.iter().map(|forge| forge.name()))
        )
    })
}

/// The path of the running program, without symbolic links.
pub(super) fn this_program() -> Result<PathBuf, Failure> {
    let program = std::env::current_exe().and_then(|path| path.canonicalize());
    program.map_err(|error| {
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
    let how = match installed.manner {
        Manner::Config => "Git takes them from its settings",
        Manner::Files => "they are in the hooks directory",
        Manner::Folder => "core.hooksPath leads to them, and they call the earlier hooks",
    };
    let head = format!(
        "The hooks are in place in {}: ledger {}; {how}.\n",
        quote::path(&installed.repository),
        installed.ledger
    );
    let fetch = match &installed.fetches {
        Some(remote) => format!("Lanes come from {} with git fetch.\n", quote::line(remote)),
        None => String::new(),
    };
    let tail = "They keep you from mistakes; what others may do is up to the server's gate.\n";
    format!("{head}{}{fetch}{tail}", change_lines(&installed.changes))
}

fn server_text(installed: &InstalledServer) -> String {
    let (place, ledger) = (quote::path(&installed.repository), installed.ledger);
    let changes = change_lines(&installed.changes);
    if installed.shadow {
        return format!(
            "The gate is in shadow mode in {place}: ledger {ledger}.\n{changes}It refuses nothing.\n"
        );
    }
    let landing = if installed.auto_land {
        "decided refs move by themselves"
    } else {
        "decided refs are pushed"
    };
    format!(
        "The gate is in place in {place}: ledger {ledger}, {landing}.\n{changes}\
         Whoever can write the repository's files or settings gets past it: \
         give people git push alone.\n"
    )
}

/// What was changed, one line for each change.
pub fn change_lines(changes: &[String]) -> String {
    if changes.is_empty() {
        return "Nothing had to change.\n".to_owned();
    }
    let lines = changes
        .iter()
        .map(|change| format!("  {}\n", quote::line(change)));
    lines.collect()
}
