//! The commands. Each has a file or a directory here, and a row in the table below.

mod acknowledge;
mod allowed_signers;
mod answer;
mod approve;
mod ask;
mod attest;
mod audit;
mod certificate;
mod charter;
mod check;
mod check_certificate;
mod check_proof;
mod checkout;
mod checkpoint;
mod ci_args;
mod comment;
mod compare;
mod completions;
mod decide;
mod demo;
mod diff;
mod doctor;
mod export;
mod faults;
mod flow;
mod hook;
mod incentives;
mod init;
mod install;
mod join;
mod keygen;
mod land;
mod log;
mod man;
mod next;
mod next_of_change;
mod next_task;
mod policy_args;
mod prime;
mod propose;
mod questions;
mod queue;
mod reject;
pub(super) mod review;
mod schema;
mod show;
mod spot_checks;
mod status;
mod stop;
mod switch_ledger;
mod sync;
mod team;
mod trial;
mod uninstall;
mod verify;
mod wait;
mod watch;
mod why;
mod withdraw;

use std::path::PathBuf;

use clap::{CommandFactory as _, Parser};

use super::panel::commands::{dashboard, machines, pause, preview, serve, start};
use super::table::{Commands as _, command_table};
use super::{help, style};
pub(crate) use hook::HookArgs;
#[cfg(feature = "panel")]
pub(super) use watch::start_team_watcher;
pub(super) use watch::wait_for_clone;

impl Command {
    /// Returns whether this is the watcher that `--background` has started.
    pub(super) fn is_detached_watcher(&self) -> bool {
        match self {
            Self::Watch(args) => args.options.detached,
            Self::Team(args) => args.is_detached_watcher(),
            _ => false,
        }
    }
}

// The help lists the commands of a group in this order.
command_table! {
    pub(crate) enum Command;

    Team(team::TeamArgs) "team" in Start;
    Join(join::JoinArgs) "join" in Start;
    Install(install::InstallArgs) "install" in Start;
    Propose(propose::ProposeArgs) "propose" in Start;
    Next(next::NextArgs) "next" in Start;
    Show(show::ShowArgs) "show" in Start;
    Approve(approve::ApproveArgs) "approve" in Start;
    Reject(reject::RejectArgs) "reject" in Start;
    Why(why::WhyArgs) "why" in Start;

    Sync(sync::SyncArgs) "sync" in Work;
    Review(review::ReviewArgs) "review" in Work;
    Try(trial::TryArgs) "try" in Work;
    Comment(comment::CommentArgs) "comment" in Work;
    Check(check::CheckArgs) "check" in Work;
    Withdraw(withdraw::WithdrawArgs) "withdraw" in Work;
    Land(land::LandArgs) "land" in Work;
    Wait(wait::WaitArgs) "wait" in Work;
    Watch(watch::WatchArgs) "watch" in Work;
    Prime(prime::PrimeArgs) "prime" in Work;

    Status(status::StatusArgs) "status" in Look;
    Queue(queue::QueueArgs) "queue" in Look;
    Diff(diff::DiffArgs) "diff" in Look;
    Checkout(checkout::CheckoutArgs) "checkout" in Look;
    Log(log::LogArgs) "log" in Look;
    Flow(flow::FlowArgs) "flow" in Look;

    Decide(decide::DecideArgs) "decide" in Questions;
    Ask(ask::AskArgs) "ask" in Questions;
    Answer(answer::AnswerArgs) "answer" in Questions;
    Questions(questions::QuestionsArgs) "questions" as "decisions" in Questions;

    Verify(verify::VerifyArgs) "verify" in Trust;
    Acknowledge(acknowledge::AcknowledgeArgs) "acknowledge" in Trust;
    Compare(compare::CompareArgs) "compare" in Trust;
    Checkpoint(checkpoint::CheckpointArgs) "checkpoint" in Trust;
    Faults(faults::FaultsArgs) "faults" in Trust;
    CheckProof(check_proof::CheckProofArgs) "check-proof" in Trust;
    SpotChecks(spot_checks::SpotChecksArgs) "spot-checks" in Trust;
    Incentives(incentives::IncentivesArgs) "incentives" in Trust;

    Audit(audit::AuditArgs) "audit" in Evidence;
    Export(export::ExportArgs) "export" in Evidence;
    Attest(attest::AttestArgs) "attest" in Evidence;
    Certificate(certificate::CertificateArgs) "certificate" in Evidence;
    CheckCertificate(check_certificate::CheckCertificateArgs) "check-certificate" in Evidence;
    AllowedSigners(allowed_signers::AllowedSignersArgs) "allowed-signers" in Evidence;

    Keygen(keygen::KeygenArgs) "keygen" in SetUp;
    Init(init::InitArgs) "init" in SetUp;
    Charter(charter::CharterArgs) "charter" in SetUp;
    Doctor(doctor::DoctorArgs) "doctor" in SetUp;
    Uninstall(uninstall::UninstallArgs) "uninstall" in SetUp;
    SwitchLedger(switch_ledger::SwitchLedgerArgs) "switch-ledger" as "succeed" in SetUp;

    Preview(preview::PreviewArgs) "preview" in Panels;
    Start(start::StartArgs) "start" in Panels;
    Dashboard(dashboard::DashboardArgs) "dashboard" in Panels;
    Stop(stop::StopArgs) "stop" in Panels;
    Pause(pause::PauseArgs) "pause" in Panels;
    Serve(serve::ServeArgs) "serve" in Panels;
    Machines(machines::MachinesArgs) "machines" in Panels;

    Demo(demo::DemoArgs) "demo" in Tools;
    Man(man::ManArgs) "man" in Tools, with(command_line(), Command::TABLE);
    Completions(completions::CompletionsArgs) "completions" in Tools, with(&command_line());
    Schema(schema::SchemaArgs) "schema" in Tools, with(Command::TABLE);

    /// Run a hook. Only Git's hooks call this command.
    #[command(hide = true)]
    Hook(hook::HookArgs) "hook";
}

/// Let a change into a protected branch only when a quorum has signed for it.
///
/// Members sign proposals, reviews and votes into a ledger, on refs under refs/quorum/. They
/// reach Byzantine-fault-tolerant agreement, and anyone with a clone can verify it offline. A gate on the
/// server refuses every update of a protected ref that no decision backs.
#[derive(Debug, Parser)]
#[command(name = "git-quorum", bin_name = "git quorum", version, propagate_version = true, styles = style::HELP)]
pub(crate) struct Cli {
    #[command(flatten)]
    pub global: Global,
    #[command(subcommand)]
    pub command: Command,
}

/// Where `--help` lists the options of every command.
const HEADING: &str = "Options of every command";

/// Options of every command.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct Global {
    /// Print one JSON envelope to standard output.
    #[arg(long, global = true, help_heading = HEADING)]
    pub json: bool,
    /// Run as if started in this directory.
    #[arg(short = 'C', global = true, value_name = "DIR", help_heading = HEADING)]
    pub directory: Option<PathBuf>,
    /// When to use colours: auto, always or never.
    #[arg(
        long,
        global = true,
        value_name = "WHEN",
        default_value = "auto",
        hide_possible_values = true,
        hide_default_value = true,
        help_heading = HEADING
    )]
    pub color: style::When,
    /// Log to standard error; -vv logs more.
    #[arg(short, long, global = true, action = clap::ArgAction::Count, help_heading = HEADING)]
    pub verbose: u8,
}

/// The command line with its complete help.
pub(crate) fn command_line() -> clap::Command {
    help::complete(Cli::command(), Command::TABLE).mut_subcommands(accept_as)
}

/// Gives `--as` to the commands whose result is the same for every member. So a person or a script can
/// add it to any command.
fn accept_as(command: clap::Command) -> clap::Command {
    if command.has_subcommands() {
        return command.mut_subcommands(accept_as);
    }
    let has_it = command
        .get_arguments()
        .filter_map(clap::Arg::get_long_and_visible_aliases)
        .any(|names| names.contains(&"as"));
    if has_it {
        return command;
    }
    command.arg(
        clap::Arg::new("as")
            .long("as")
            .value_name("NAME")
            .hide(true),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::{command_lines, parse, table};

    #[test]
    fn the_help_shows_every_command_in_a_group() {
        for row in Command::TABLE {
            assert_eq!(row.group.is_none(), row.name == "hook", "{}", row.name);
        }
    }

    #[test]
    #[ignore = "takes long"]
    fn the_program_accepts_every_example() {
        let all = table::walk(Command::TABLE);
        let examples = all.iter().flat_map(|command| command.row.examples);
        for (line, _) in examples.chain(help::EXAMPLES) {
            if line.starts_with("git quorum") || line.starts_with("git --git-dir") {
                command_lines::assert_accepted(line);
            }
        }
    }

    fn parsed(line: &str) -> Command {
        let words = ["git-quorum"].into_iter().chain(line.split(' '));
        parse(&words.map(Into::into).collect::<Vec<_>>())
            .unwrap()
            .command
    }

    #[test]
    fn a_renamed_command_keeps_its_name_in_json() {
        assert_eq!(parsed("questions --all").json_name(), "decisions");
        assert_eq!(parsed("switch-ledger 1f3a").json_name(), "succeed");
    }
}
