//! `git quorum pause`: switches the program of a reviewer off, or on again.

use git_quorum_panel::service::pause::{Pauses, set_paused};
use git_quorum_repository::wording::with_commas;
use git_quorum_team::{WriteOptions, Writer, configured_owner, parse_name};

use crate::cli::CommandResult;
use crate::cli::reply::{never, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::table::{Data, Examples};

/// Pause a reviewer program, or resume it.
///
/// The program of a paused reviewer does not run, and no change waits for it. A change lands if the
/// others are a quorum. Otherwise it goes to the owner. Objections that the reviewer has signed stay.
///
/// Only a member that holds `override` can do this, or in a team with a model, a person who approves
/// its charter. Without --as, the owner or the approver of this clone signs.
#[derive(Debug, clap::Args)]
pub(crate) struct PauseArgs {
    /// The reviewer.
    name: String,
    /// End the pause.
    #[arg(long)]
    resume: bool,
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum pause codex", "Go on without codex."),
    ("git quorum pause codex --resume", "Let it review again."),
];

pub(crate) const DATA: Data = Data::of::<Pauses>();

pub(crate) fn run(args: PauseArgs) -> CommandResult {
    let reviewer = parse_name(&args.name)?;
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let mut options = WriteOptions::from(args.write);
    if options.member.is_none() {
        options.member = configured_owner(&session.repo)?.map(|owner| owner.to_string());
    }
    let options = session.as_approver(&context, options)?;
    let mut writer = Writer::open(session, &context, &options)?;
    let answer = set_paused(&mut writer, &reviewer, !args.resume)?;
    reply(answer, text_of, never)
}

fn text_of(pauses: &Pauses) -> String {
    if pauses.paused.is_empty() {
        return "no reviewer is paused".to_owned();
    }
    format!("paused: {}", with_commas(&pauses.paused))
}
