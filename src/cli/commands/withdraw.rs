//! `git quorum withdraw`: withdraws a proposal, a question or a design decision.

use git_quorum_core::id::EntryId;
use git_quorum_repository::hint::Hint;
use git_quorum_team::changes::proposing::stacking::withdraw_stacked;
use git_quorum_team::changes::reviewing::response::ProposalAnswer;
use git_quorum_team::design::Design;
use git_quorum_team::hints;
use git_quorum_team::questions::ask::withdraw_question;
use git_quorum_team::questions::withdraw_design::{decision_to_withdraw, withdraw_or_repeal};
use git_quorum_team::{Code, Error, Result, Session, Writer};

use super::review::text_of;
use crate::cli::CommandResult;
use crate::cli::reply::{never, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::parse_text;

/// Withdraw a proposal or a question of yours.
///
/// Like a rejection, this is an opinion: other members may still decide the proposal, or answer the
/// question. Nobody is asked to answer a withdrawn question.
///
/// You can also withdraw a design decision. If it is in force, you must give a reason, and it holds
/// until reviewers have approved the withdrawal.
#[derive(Debug, clap::Args)]
pub(crate) struct WithdrawArgs {
    /// The id of the proposal or question; the first digits are enough. Or the short name of the
    /// question, or the topic of a design decision.
    id: String,
    /// Why you withdraw it. A proposal gets it as a comment, which needs format version 2.
    #[arg(short = 'm', long = "message", value_name = "TEXT", value_parser = parse_text)]
    reason: Option<String>,
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum withdraw 1f3a -m 'No longer needed.'",
        "Withdraw your proposal.",
    ),
    ("git quorum withdraw storage", "Withdraw your question."),
    (
        "git quorum withdraw cache -m 'Nothing is slow.'",
        "Withdraw the design decision on the topic cache.",
    ),
];

pub(crate) const DATA: Data = Data::of::<ProposalAnswer>();

pub(crate) fn run(args: WithdrawArgs) -> CommandResult {
    let reason = args.reason.unwrap_or_default();
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let mut writer = Writer::open(session, &context, &args.write.into())?;
    if let Some(answer) = withdraw_stacked(&writer, &args.id)? {
        return reply(answer, text_of, never);
    }
    let id = match writer.session().change(&args.id) {
        Ok(id) => id,
        Err(error) => {
            let question = question_instead(writer.session(), &args.id, error)?;
            let Some(id) = decision_to_withdraw(writer.session(), question, &reason)? else {
                let answer = withdraw_question(&mut writer, question, &reason)?;
                let text = |it: &ProposalAnswer| format!("withdrawn: {:#}", it.proposal.subject);
                return reply(answer, text, never);
            };
            id
        }
    };
    let answer = withdraw_or_repeal(&mut writer, id, &reason)?;
    reply(answer, text_of, never)
}

/// Finds the question or topic that `typed` names, given the error of the search for a proposal.
fn question_instead(session: &Session, typed: &str, no_proposal: Error) -> Result<EntryId> {
    match session.find_question(typed) {
        Ok(question) => Ok(question),
        Err(_) if no_proposal.code != Code::BadId => Err(no_proposal),
        Err(several) if several.code == Code::Ambiguous => Err(several),
        Err(_) => {
            let message =
                format!("{typed:?} is not an id, and no topic or question has this name.");
            let error = Error::new(Code::BadId, message);
            if Design::of(&session.loaded.tally).all().is_empty() {
                return Err(error.hint(hints::overview()));
            }
            Err(error.hint(Hint::after("see the topics", "git quorum decide")))
        }
    }
}
