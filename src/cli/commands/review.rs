//! `git quorum review`: signs a judgement on a proposal.

use git_quorum_core::charter::limits::COMMAND_BYTES;
use git_quorum_core::ledger::{Review, Verdict};
use git_quorum_repository::quote::Untrusted;
use git_quorum_team::client::changes::reviewing::cited_lines::Location;
use git_quorum_team::client::changes::reviewing::earlier_changes::note_on_unseen_rejection;
use git_quorum_team::client::changes::reviewing::response::ProposalAnswer;
use git_quorum_team::client::changes::reviewing::review::{
    ReviewOptions, note_on_renewal, review_with,
};
use git_quorum_team::client::changes::reviewing::shown_commits::check_names_what_was_shown;
use git_quorum_team::client::charter::workflow::parse_names;
use git_quorum_team::client::runtime::jobs::{TriedReview, review_after_trial, shell_command};
use git_quorum_team::client::{Writer, check_may_judge};
use schemars::JsonSchema;
use serde::Serialize;

use super::next::ListedTask;
use super::next_task::NextInLoop;
use super::trial::TrialArgs;
use crate::cli::notes::describe;
use crate::cli::panel::{self, ProgramReview};
use crate::cli::quoted_output::QuotedOutput;
use crate::cli::reply::{never, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::{parse_line, parse_text, text_input};
use crate::cli::{CommandResult, Failure, Reply, texts};

/// Approve or reject a proposal, or abstain, and push.
///
/// Votes that become due are cast at once. An approval needs all commits of the proposal in this
/// clone, and they must be what the proposal says. It is refused when the author has withdrawn or
/// replaced the proposal, and when the rules permit no renewal after another decision. If the
/// proposal conflicts with a decision, the output says so. Repeating the same review signs nothing
/// new.
///
/// The output ends with your next task, or with the command that waits for one.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("verdict").args(["approve", "reject", "abstain"]))]
#[command(group = clap::ArgGroup::new("word").required(true).multiple(true).args(["approve", "reject", "abstain", "run", "with"]))]
pub struct ReviewArgs {
    /// The change is good.
    #[arg(long)]
    approve: bool,
    /// The change is not good.
    #[arg(long, conflicts_with_all = ["overrule", "overrides"])]
    reject: bool,
    /// No judgement.
    #[arg(long, conflicts_with_all = ["overrule", "overrides"])]
    abstain: bool,
    #[command(flatten)]
    approval: ApprovalArgs,
    #[command(flatten)]
    program: ProgramArgs,
    #[command(flatten)]
    judgement: JudgementArgs,
}

/// What an approval says beyond its verdict.
#[derive(Debug, Default, clap::Args)]
pub struct ApprovalArgs {
    /// Approve the proposal even if its author has withdrawn or replaced it, or a member objects.
    /// The objection stays.
    #[arg(long)]
    anyway: bool,
    /// Overrule this member's objection, with the reason in -m. More than f voters must do so.
    /// Repeat for each.
    #[arg(long, value_name = "MEMBER")]
    overrule: Vec<String>,
    /// Replace the approvals of a quorum and end all objections, with the reason in -m. Only for
    /// members that hold `override`.
    #[arg(long = "override", conflicts_with = "overrule")]
    overrides: bool,
}

/// The program that judges in the member's place.
#[derive(Debug, clap::Args)]
#[group(requires = "with", conflicts_with_all = ["verdict", "anyway", "overrule", "overrides", "run", "text", "file", "evidence", "seen"])]
struct ProgramArgs {
    /// Let a reviewer program judge, and sign its verdict: a preset such as claude, or NAME=COMMAND.
    #[arg(long, value_name = "REVIEWER")]
    with: Option<String>,
    /// Take the reviewer, its key and its login from the settings file of this panel.
    #[arg(long, value_name = "FILE")]
    panel: Option<std::path::PathBuf>,
    /// Print the prompt. Run and sign nothing.
    #[arg(long)]
    dry_run: bool,
    /// Run the program with all your rights. It can then read the keys.
    #[arg(long)]
    unconfined: bool,
}

/// The output of --dry-run.
#[derive(Debug, Serialize, JsonSchema)]
struct DryRun {
    /// What the program would get on standard input. Its check words are new each time.
    prompt: String,
}

/// What came of a review, and what the member does next.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Reviewed {
    #[serde(flatten)]
    answer: ProposalAnswer,
    /// The member's next task. Absent if nothing needs her now.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_task: Option<ListedTask>,
}

/// The proposal, the reasons, and who judges.
#[derive(Debug, clap::Args)]
pub struct JudgementArgs {
    /// The proposal's id; the first digits are enough.
    id: String,
    /// The reasons, at most 16384 bytes.
    #[arg(short = 'm', long = "message", value_name = "TEXT", value_parser = parse_text)]
    text: Option<String>,
    /// Read the reasons from a file, or from standard input if it is -.
    #[arg(short = 'F', long, value_name = "FILE", conflicts_with = "text")]
    file: Option<std::path::PathBuf>,
    /// Evidence for the judgement: a command that was run, a link, a digest. Repeat for each: at
    /// most 16, of at most 1024 bytes each.
    #[arg(long, value_name = "LINE", value_parser = parse_line)]
    evidence: Vec<String>,
    /// For a change of the charter: the digest that comes with the changes. Without it, an approval
    /// only shows them.
    #[arg(long, value_name = "DIGEST")]
    seen: Option<String>,
    /// Run this shell command first, as `git quorum try` does, and sign its result as evidence.
    /// An approval is signed only if it passes. `review` approves unless you name another verdict.
    #[arg(long, value_name = "COMMAND", value_parser = parse_command)]
    run: Option<String>,
    #[command(flatten)]
    trial: TrialArgs,
    #[command(flatten)]
    write: WriteArgs,
    /// The line that the reasons are about.
    #[arg(skip)]
    location: Option<Location>,
}

impl JudgementArgs {
    pub fn pointing_at(self, location: Option<Location>) -> Self {
        Self { location, ..self }
    }
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum review 1f3a --approve -m 'It says hello.' --evidence 'cargo test: 12 passed'",
        "Approve what you have checked, and say how.",
    ),
    (
        "git quorum review 1f3a --run 'cargo test' -m 'It says hello.'",
        "Approve what you have read, if its tests pass.",
    ),
    (
        "git quorum review 1f3a --reject -m 'It panics without arguments.'",
        "Reject it, and say why.",
    ),
    (
        "git quorum review 1f3a --with claude --dry-run",
        "See what a reviewer program would read.",
    ),
];

pub const DATA: Data = Data::either::<Reviewed, DryRun>();

pub fn run(args: ReviewArgs) -> CommandResult {
    if let Some(reviewer) = &args.program.with {
        return judge_by_program(reviewer, &args.program, args.judgement);
    }
    let verdict = if args.abstain {
        Verdict::Abstain
    } else if args.reject {
        Verdict::Reject
    } else {
        Verdict::Approve
    };
    judge(args.judgement, verdict, args.approval)
}

fn judge_by_program(reviewer: &str, program: &ProgramArgs, args: JudgementArgs) -> CommandResult {
    let request = ProgramReview {
        reviewer,
        settings: program.panel.as_deref(),
        is_unconfined: program.unconfined,
        write: args.write.into(),
        proposal: &args.id,
    };
    if program.dry_run {
        let prompt = panel::prompt(request)?;
        let document = prompt.clone();
        return Ok(Reply::new(DryRun { prompt }, Text::default())?.with_document(document));
    }
    let (answer, signed) = panel::review(request)?;
    let text =
        |answer: &ProposalAnswer| text_of(answer).with(Role::Plain, Untrusted(&signed).barred());
    reply(answer, text, never)
}

/// Signs a review.
pub fn judge(args: JudgementArgs, verdict: Verdict, approval: ApprovalArgs) -> CommandResult {
    let mut said = ReviewOptions::default();
    said.seen = args.seen;
    said.anyway = approval.anyway;
    said.overrules = parse_names(&approval.overrule)?;
    said.overrides = approval.overrides;
    let text = text_input(args.text, args.file.as_deref())?;
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let options = args.write.into();
    let mut writer = Writer::open(session, &context, &options)?;
    check_may_judge(writer.session(), writer.member())?;
    if verdict == Verdict::Approve {
        check_names_what_was_shown(writer.session(), writer.member(), &args.id)?;
    }
    let mut notes = Vec::from_iter(note_on_renewal(writer.session(), &args.id)?);
    let mut request = Review {
        evidence: args.evidence,
        proposal: writer.session().current_proposal(&args.id)?,
        text,
        verdict,
    };
    if args.run.is_some() {
        request.proposal = writer.session().change(&args.id)?;
    }
    if let Some(location) = &args.location {
        request.text = location.text_for(writer.session(), request.proposal, &request.text)?;
    }
    let member = writer.member().clone();
    let (answer, session) = match &args.run {
        Some(line) => {
            let trial = args.trial.of(shell_command(line));
            let mut tried = TriedReview::new(request, line, trial.options.clone());
            (tried.trial, tried.seen, tried.anyway) = (trial, said.seen, said.anyway);
            (tried.overrules, tried.overrides) = (said.overrules, said.overrides);
            let mut output = QuotedOutput::default();
            let print = &mut |piece: &[u8]| output.print(piece);
            let answer = review_after_trial(writer, (&context, &options), tried, print, &mut notes)
                .map_err(|error| {
                    Failure::from(error)
                        .or_obstacle(notes.iter().find_map(|it| it.file_obstacle()))
                        .with_notes(notes.iter().map(describe))
                })?;
            (answer, shell::open_session(&context)?)
        }
        None => (
            review_with(&mut writer, request, &said)?,
            writer.into_session(),
        ),
    };
    if verdict == Verdict::Approve {
        if member != answer.view.proposal.proposer {
            notes.extend(note_on_unseen_rejection(&session, answer.view.id, &member));
        }
        notes.extend(session.note_on_machine(&member, answer.view.id));
    }
    let in_loop = NextInLoop::of(&session, &member);
    let next_task = in_loop.task.clone();
    let text = text_of(&answer.view);
    let reviewed = answer.map(|answer| Reviewed { answer, next_task });
    Ok(in_loop.end(reply(reviewed.notes(notes), |_| text, never)?))
}

/// Refuses a command that cannot be a line of evidence. An empty command would always pass.
fn parse_command(text: &str) -> Result<String, String> {
    if text.trim().is_empty() || text.len() > COMMAND_BYTES || text.contains(char::is_control) {
        return Err(format!(
            "a command is one line of 1 to {COMMAND_BYTES} bytes"
        ));
    }
    Ok(text.to_owned())
}

pub fn text_of(answer: &ProposalAnswer) -> Text {
    texts::proposal::lines(&answer.proposal)
}
