//! The command line: one file for each command. Arguments become requests to the client, and its
//! responses become text or JSON. Does not know the rules of deciding.

mod approver_keys;
mod branch_trial;
mod clean;
#[cfg(test)]
mod command_lines;
mod commands;
mod confining;
mod dashed_values;
mod design_news;
mod environment;
mod error_hints;
mod feedback;
mod forge_ci;
mod help;
mod hook_repair;
mod logging;
mod notes;
mod other_ledger;
mod output;
mod pager;
mod panel;
mod panel_health;
mod people;
mod presentation;
mod progress;
mod quoted_output;
mod recovery;
mod remark_args;
mod reply;
mod report;
mod repository_advice;
mod reservation;
mod review_page;
mod run_options;
mod sandbox;
mod shell;
mod signing_terminal;
mod style;
mod table;
mod terminal;
mod text_input;
mod texts;
mod usage;
#[cfg(feature = "panel")]
mod web;

use std::cell::Cell;
use std::ffi::OsString;
use std::io::Write as _;
use std::process::ExitCode;

use clap::{Args as _, FromArgMatches as _, Parser as _};
pub use clean::clean;
use commands::{Cli, Command, Global, HookArgs, command_line, wait_for_clone};
use git_quorum_repository::store::despite_damage;
use git_quorum_repository::{confine, interrupt};
use git_quorum_team::Code;
pub use git_quorum_team::Exit;
pub use output::{CommandResult, Failure, Reply};
use table::Commands as _;

/// Parses a command line that begins with the name of a command. Builds the parser of that command
/// only, which is faster. Returns `None` for errors and help, which need the whole parser.
fn parse_known_command(args: &[OsString]) -> Option<Cli> {
    let name = args.get(1)?;
    let known = Command::TABLE.iter().find(|row| name == row.name)?;
    let command = (known.add_args)(clap::Command::new(known.name));
    let program = Global::augment_args(clap::Command::new("git-quorum")).subcommand(command);
    let mut matches = program.try_get_matches_from(args).ok()?;
    Cli::from_arg_matches_mut(&mut matches).ok()
}

fn parse(args: &[OsString]) -> Result<Cli, clap::Error> {
    // Git waits for hooks, and building the whole command line takes longer than starting a process.
    if let Some(hook) = HookArgs::of_script(args) {
        let (global, command) = (Global::default(), Command::Hook(hook));
        return Ok(Cli { global, command });
    }
    if let Some(cli) = parse_known_command(args) {
        return Ok(cli);
    }
    // The texts of the help are only put together where one of them is shown.
    if let Ok(cli) = Cli::try_parse_from(args) {
        return Ok(cli);
    }
    let mut command = command_line();
    let matches = command.try_get_matches_from_mut(dashed_values::attach(args))?;
    Cli::from_arg_matches(&matches).map_err(|error| error.format(&mut command))
}

/// Chooses colours and progress. A hook shows neither, because it writes to whoever pushes.
fn prepare_terminal(cli: &Cli) {
    shell::set_json(cli.global.json);
    style::choose(if cli.global.json {
        style::When::Never
    } else {
        cli.global.color
    });
    match cli.command {
        Command::Hook(_) => style::choose(style::When::Never),
        _ => progress::allow(),
    }
}

/// Runs the command that the arguments name, and returns the exit status.
pub fn main(args: impl IntoIterator<Item = OsString>) -> ExitCode {
    let args: Vec<_> = args.into_iter().collect();
    // This comes first: the helper must have one thread, and each job waits for it.
    if let Some(result) = confine::run_as_helper(&args) {
        return ExitCode::from(result.unwrap_or_else(|error| {
            // The exit status reports the failure too.
            let _ = writeln!(std::io::stderr(), "error: {}", clean(&error.to_string()));
            confine::NOT_STARTED
        }));
    }
    style::choose(style::asked_for(&args));
    match parse(&args) {
        Ok(cli) => {
            interrupt::handle_signals();
            prepare_terminal(&cli);
            logging::start(cli.global.verbose);
            let (name, json) = (cli.command.json_name(), cli.global.json);
            if let Some(directory) = &cli.global.directory
                && cli.command.is_detached_watcher()
            {
                wait_for_clone(directory);
            }
            let moved = match &cli.global.directory {
                Some(folder) => std::env::set_current_dir(folder),
                None => Ok(()),
            };
            let answer = match moved {
                Ok(()) => run(cli.command, &args),
                Err(error) => {
                    let message = format!("cannot work in the directory of -C: {error}");
                    Err(Failure::of_code(Code::NoFolder, message))
                }
            };
            // After a signal, exit without output: an error of interrupted work would confuse.
            interrupt::end_if_asked();
            output::render(name, answer, json)
        }
        Err(error) if error.use_stderr() && args.iter().any(|a| a == "--json") => {
            let message = usage::with_short_help(&error.render().to_string());
            let failure = Failure::of_code(Code::Usage, message.trim_end());
            output::render("", Err(failure), true)
        }
        // clap formats help, version and errors for people. Its status for errors is 2.
        Err(error) => {
            let status = error.exit_code() as u8;
            match usage::print(error) {
                Ok(()) => ExitCode::from(status),
                Err(_) => ExitCode::from(Exit::Failed as u8),
            }
        }
    }
}

/// Runs a command. Runs it a second time if the snapshot of the ledger was damaged.
///
/// That is safe, because every command can be killed at any moment and run again. A hook reads its
/// input only once, so it repeats its work itself.
fn run(command: Command, args: &[OsString]) -> CommandResult {
    if matches!(command, Command::Hook(_)) {
        return command.run();
    }
    recovery::arrange_for(&command);
    if let Command::Status(_)
    | Command::Next(_)
    | Command::Sync(_)
    | Command::Propose(_)
    | Command::Stop(_) = command
    {
        panel::finish_moves();
    }
    let news = design_news::scope_of(&command);
    let parsed = Cell::new(Some(command));
    let answer = despite_damage(|| match parsed.take() {
        Some(command) => command.run(),
        None => match parse(args) {
            Ok(cli) => cli.command.run(),
            Err(error) => Err(Failure::of_code(Code::Usage, error.to_string())),
        },
    });
    let mut answer = answer
        .map_err(repository_advice::explain_broken_hooks)
        .map_err(repository_advice::explain_damage)
        .map_err(sandbox::with_advice);
    repository_advice::complete_next_step(&mut answer, args);
    // Text has got this note when the repository was opened.
    if shell::is_json()
        && let Some(repo) = shell::opened_repo()
        && let Some(note) = other_ledger::note(repo, &shell::context())
    {
        answer = output::with_first_note(answer, note);
    }
    match news {
        Some(scope) => design_news::add(answer, scope),
        None => answer,
    }
}
