//! `git quorum land`: moves protected refs to what was decided.

use git_quorum_team::Participant;
use git_quorum_team::changes::landing::land::{LandAnswer, Landed, Stuck, land};

use crate::cli::CommandResult;
use crate::cli::reply::{incomplete, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::table::{Data, Examples};
use crate::cli::texts::question::ids;

/// Move protected refs to the decided commits.
///
/// Moves refs on the remote, or in this repository with --local. Without an id, every ref moves as
/// far as decisions lead.
///
/// Landing needs no signature. A clone without a member, such as that of a merge bot, can do it if
/// the server lets it push. A member also casts the votes that are due.
#[derive(Debug, clap::Args)]
pub(crate) struct LandArgs {
    /// The decided proposal to land; the first digits are enough.
    id: Option<String>,
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum land",
        "Move every protected ref as far as decisions say.",
    ),
    (
        "git quorum land 1f3a",
        "Land this decision, and those before it.",
    ),
    (
        "git quorum land --local",
        "Move the refs of this repository, as on the server itself.",
    ),
];

pub(crate) const DATA: Data = Data::of::<LandAnswer>();

pub(crate) fn run(args: LandArgs) -> CommandResult {
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let mut participant = Participant::open(session, &context, &args.write.into())?;
    let answer = land(&mut participant, args.id.as_deref())?;
    reply(answer, text, refusal)
}

fn text(answer: &LandAnswer) -> String {
    if answer.landed.is_empty() && answer.stuck.is_empty() {
        return "nothing to land".to_owned();
    }
    Vec::from_iter(answer.landed.iter().map(line)).join("\n")
}

fn line(landed: &Landed) -> String {
    let value = landed.to.map_or("deleted".to_owned(), |oid| oid.short());
    let decisions = ids(&landed.change_ids);
    format!("{} is now {value}: {decisions}", landed.name)
}

/// Why not everything that is decided could land.
fn refusal(answer: &LandAnswer) -> String {
    if answer.stuck.is_empty() {
        return incomplete(answer);
    }
    let reasons: Vec<_> = answer.stuck.iter().map(why_stuck).collect();
    reasons.join("\n")
}

fn why_stuck(stuck: &Stuck) -> String {
    let name = &stuck.name;
    if !stuck.rivals.is_empty() {
        return format!("{name} has two decisions for one slot, so neither can land.");
    }
    let value = stuck
        .value
        .map_or("absent".to_owned(), |oid| format!("at {}", oid.short()));
    format!("{name} is {value}, and no decision starts there. So none can move it.")
}
