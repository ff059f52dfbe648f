//! `git quorum answer`: proposes the answer to a question.

use git_quorum_repository::quote::Untrusted;
use git_quorum_team::Writer;
use git_quorum_team::changes::proposing::propose::Proposed;
use git_quorum_team::questions::ask::{AnswerPlan, ProposeAnswer, plan_answer, propose_answer};

use super::propose::proposed_text;
use crate::cli::CommandResult;
use crate::cli::reply::{never, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::{parse_line, parse_text};
use crate::cli::texts::question::ids;

/// Propose the answer to a question, approve it, and push.
///
/// Others review it like any proposal. A later answer supersedes the one before, and both are kept.
/// Reviewer programs never judge an answer, so in a clone of `git quorum start` it needs the owner.
#[derive(Debug, clap::Args)]
pub(crate) struct AnswerArgs {
    /// The short name of the question, or the first digits of its id.
    question: String,
    /// The answer: one line, at most 200 bytes.
    #[arg(value_parser = parse_line)]
    answer: String,
    /// The reasons, at most 16384 bytes.
    #[arg(short = 'm', long = "message", value_name = "WHY", value_parser = parse_text)]
    text: String,
    /// Do not approve the answer at once.
    #[arg(long)]
    no_approve: bool,
    /// Show what the answer would change, and sign nothing.
    #[arg(long)]
    dry_run: bool,
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum answer storage SQLite -m 'We need to search.'",
    "Propose an answer. Others review it.",
)];

pub(crate) const DATA: Data = Data::either::<Proposed, AnswerPlan>();

pub(crate) fn run(args: AnswerArgs) -> CommandResult {
    let request = ProposeAnswer {
        question: args.question,
        answer: args.answer,
        text: args.text,
        approve: !args.no_approve,
    };
    let context = shell::context();
    let session = shell::open_session(&context)?;
    if args.dry_run {
        return reply(plan_answer(&session, &request)?, answer_plan_text, never);
    }
    let mut writer = Writer::open(session, &context, &args.write.into())?;
    reply(propose_answer(&mut writer, &request)?, proposed_text, never)
}

fn answer_plan_text(plan: &AnswerPlan) -> String {
    let mut text = format!(
        "nothing was signed; {} members would have to approve this answer to: {}",
        plan.q,
        Untrusted(&plan.title).last_field()
    );
    if let Some(old) = plan.supersedes {
        text.push_str(&format!("\n    it would supersede {}", old.short()));
    }
    let outdated = ids(&plan.outdated);
    if !outdated.is_empty() {
        text.push_str(&format!(
            "\n    these proposals rest on the old answer: {outdated}"
        ));
    }
    text
}
