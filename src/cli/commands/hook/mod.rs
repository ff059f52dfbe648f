//! `git quorum hook NAME`: what the scripts in `hooks/` and Claude Code's settings call.

mod claude;
mod clone;
mod server;

use std::ffi::OsString;

use git_quorum_team::Code;

use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure};

/// Called by Git's hooks; not for people.
#[derive(Debug, clap::Args)]
pub(crate) struct HookArgs {
    /// The hook that Git is running.
    #[arg(value_name = "NAME")]
    name: String,
    /// The arguments that Git gave it.
    #[arg(
        value_name = "ARG",
        trailing_var_arg = true,
        allow_hyphen_values = true
    )]
    args: Vec<OsString>,
}

impl HookArgs {
    /// Reads the arguments in the form in which the scripts of `hooks/` give them. Returns `None`
    /// for any other form.
    pub(crate) fn of_script(args: &[OsString]) -> Option<Self> {
        let (_, [hook, name, args @ ..]) = args.split_first()? else {
            return None;
        };
        let name = name.to_str()?;
        if hook != "hook" || name.starts_with('-') {
            return None;
        }
        Some(Self {
            name: name.to_owned(),
            args: args.to_vec(),
        })
    }
}

pub(crate) const EXAMPLES: Examples = &[];

pub(crate) const DATA: Data = Data::Unspecified;

pub(crate) fn run(args: HookArgs) -> CommandResult {
    match args.name.as_str() {
        "pre-receive" => server::pre_receive(&args.args),
        "proc-receive" => server::proc_receive(),
        "pre-receive-alone" => server::pre_receive_alone(&args.args),
        "forge-transaction" => server::forge_transaction(&args.args),
        "shadow" => server::shadow(&args.args),
        "reference-transaction" => clone::reference_transaction(&args.args),
        "pre-merge-commit" => clone::pre_merge_commit(),
        "pre-push" => clone::pre_push(&args.args),
        "claude" => claude::wait(&args.args),
        name => Err(Failure::of_code(
            Code::UnknownHook,
            format!("{name} is not a hook of git-quorum"),
        )),
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use super::*;
    use crate::cli::{Cli, Command};

    #[test]
    fn the_arguments_of_scripts_mean_what_they_mean_on_the_command_line() {
        for line in [
            "hook proc-receive",
            "hook pre-receive 71",
            "hook pre-push origin ../server.git",
            "hook pre-push origin -C --json",
        ] {
            let args = ["git-quorum"].into_iter().chain(line.split(' '));
            let args: Vec<_> = args.map(OsString::from).collect();
            let read = HookArgs::of_script(&args).unwrap();
            let Command::Hook(expected) = Cli::try_parse_from(&args).unwrap().command else {
                panic!("{line} is not a hook");
            };
            assert_eq!((read.name, read.args), (expected.name, expected.args));
        }
        for line in ["hook", "hook --help", "status hook x"] {
            let args = ["git-quorum"].into_iter().chain(line.split(' '));
            let args: Vec<_> = args.map(OsString::from).collect();
            assert!(HookArgs::of_script(&args).is_none(), "{line}");
        }
    }
}
