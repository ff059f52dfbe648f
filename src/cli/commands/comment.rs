//! `git quorum comment`: says something about a proposal, without a verdict.

use std::path::PathBuf;

use git_quorum_repository::quote::Untrusted;
use git_quorum_team::approver::only_proposes;
use git_quorum_team::changes::discussion::remark::Place;
use git_quorum_team::changes::planning::proposal_step::waits_for_others;
use git_quorum_team::changes::planning::shared_key::check_speaks_for;
use git_quorum_team::changes::reviewing::comment::comment;
use git_quorum_team::changes::reviewing::remark_check::{CheckedRemark, check_remarks};
use git_quorum_team::changes::reviewing::response::ProposalAnswer;
use git_quorum_team::changes::reviewing::review_request::ReviewRequest;
use git_quorum_team::changes::standing::turn::Duty;
use git_quorum_team::{Writer, hints};
use schemars::JsonSchema;
use serde::Serialize;

use super::next_task::NextInLoop;
use crate::cli::CommandResult;
use crate::cli::remark_args::{RemarkArgs, check_text_at, echo};
use crate::cli::reply::{never, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::{parse_text, text_input};

/// Comment on a proposal without a verdict, and push.
///
/// The comment ends the author's wait, and `git quorum next` shows it to her. A comment of the author
/// goes to those who reviewed or commented. Needs a ledger of format version 2.
///
/// In the clone of one person and her agents, a comment on a terminal is hers, and takes her passphrase.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("words").required(true).multiple(true).args(["text", "file", "remark", "remarks", "reply", "done"]))]
pub(crate) struct CommentArgs {
    /// The proposal's id; the first digits are enough.
    id: String,
    /// The comment, at most 16384 bytes.
    #[arg(short = 'm', long = "message", value_name = "TEXT", value_parser = parse_text)]
    text: Option<String>,
    /// Read the comment from a file, or from standard input if it is -.
    #[arg(short = 'F', long, value_name = "FILE", conflicts_with = "text")]
    file: Option<PathBuf>,
    /// Point the comment at a place, which is written as for --remark.
    #[arg(long, value_name = "FILE:LINE")]
    at: Option<Place>,
    #[command(flatten)]
    remarks: RemarkArgs,
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum comment 1f3a -m 'Why not a map?'",
        "Ask the author before you judge.",
    ),
    (
        "git quorum comment 1f3a --at src/main.rs:12 -m 'Can this be empty?'",
        "The same about one line.",
    ),
    (
        "git quorum comment 1f3a --remarks notes.txt",
        "Send all your remarks at once.",
    ),
    (
        "git quorum comment 1f3a --reply 9c41d07be2a6 'The caller checks that.'",
        "Answer a remark.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Commented>();

/// What came of a comment.
#[derive(Debug, Serialize, JsonSchema)]
struct Commented {
    #[serde(flatten)]
    answer: ProposalAnswer,
    /// The remarks, with the lines at which they point. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<CheckedRemark>,
}

pub(crate) fn run(args: CommentArgs) -> CommandResult {
    let typed = args.remarks.read(args.file.as_ref())?;
    let mut text = text_input(args.text, args.file.as_deref())?;
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let mut options = args.write.into();
    if shell::is_her_terminal() {
        options = session.as_approver(&context, options)?;
    }
    let mut writer = Writer::open(session, &context, &options)?;
    let proposal = writer.session().change(&args.id)?;
    check_speaks_for(&writer, proposal, "comment")?;
    let mut remarks = check_remarks(writer.session(), proposal, &typed)?;
    if let Some(place) = args.at {
        let words = std::mem::take(&mut text);
        remarks.extend(check_text_at(writer.session(), proposal, place, words)?);
    }
    let request = ReviewRequest {
        remarks: remarks.clone(),
        replies: args.remarks.replies(),
        ..ReviewRequest::new(proposal, text)
    };
    let mut answer = comment(&mut writer, request)?;
    let session = writer.session();
    let member = writer.member();
    let mut in_loop = NextInLoop::default();
    let proposal = &answer.view.proposal;
    let waits = waits_for_others(session, proposal, member);
    let is_own = proposal.proposer == *member;
    if waits && is_own && only_proposes(session.charter()?.1, member) {
        answer.next = Some(hints::propose_and_wait());
    } else if waits
        || proposal
            .status
            .duties_of(member)
            .any(|it| *it == Duty::Review)
    {
        // Whoever has asked the author waits for the reply, and does not read the change again.
        in_loop = NextInLoop::of(session, member);
    }
    let commented = answer.map(|answer| Commented { answer, remarks });
    Ok(in_loop.end(reply(commented, commented_text, never)?))
}

fn commented_text(commented: &Commented) -> Text {
    let proposal = &commented.answer.proposal;
    let title = Untrusted(&proposal.title).quoted();
    let mut text = Text::from(format!(
        "commented on {} {title}",
        proposal.change_id.short()
    ));
    text.append(echo(&commented.remarks));
    text
}
