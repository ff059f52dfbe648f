//! `git quorum review`: signs a judgement on a proposal.

use git_quorum_core::charter::limits::COMMAND_BYTES;
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::quote::Untrusted;
use git_quorum_team::changes::checks::unusual_passes::unusual_passes;
use git_quorum_team::changes::discussion::closing::closing_text;
use git_quorum_team::changes::discussion::remark::Place;
use git_quorum_team::changes::reading::earlier_changes::check_rejections_were_shown;
use git_quorum_team::changes::reading::shown_commits::check_names_what_was_shown;
use git_quorum_team::changes::reviewing::remark_check::{CheckedRemark, check_remarks};
use git_quorum_team::changes::reviewing::response::ProposalAnswer;
use git_quorum_team::changes::reviewing::review::note_on_renewal;
use git_quorum_team::changes::reviewing::review_request::ReviewRequest;
use git_quorum_team::changes::reviewing::whole_review::sign_reviews;
use git_quorum_team::changes::standing::pending::record_owed;
use git_quorum_team::charter::workflow::parse_names;
use git_quorum_team::runtime::jobs::{Confine, TriedReview, review_after_trial, shell_command};
use git_quorum_team::{Answer, Code, Error, Writer, check_may_judge};
use schemars::JsonSchema;
use serde::Serialize;

use super::next::ListedTask;
use super::next_task::NextInLoop;
use super::trial::{TrialArgs, say_if_no_review_is_needed};
use crate::cli::notes::{add_new, describe};
use crate::cli::output::note_if_possible;
use crate::cli::panel::{self, ProgramReview};
use crate::cli::quoted_output::QuotedOutput;
use crate::cli::remark_args::{RemarkArgs, check_text_at, echo};
use crate::cli::reply::{never, reply};
use crate::cli::review_page::{PageReview, review_in_page};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::{parse_line, parse_text, text_input};
use crate::cli::{CommandResult, Failure, Reply, texts};

/// Review changes in your browser, or sign a verdict and push.
///
/// Without a verdict, on a terminal, this opens the page of one change, or of all that wait for you.
/// You write remarks and verdicts there. The terminal then lists them, and signs only after you have
/// confirmed. In a working tree that is no approver's, it takes the only approver whose key is on
/// this machine, if that key has a passphrase.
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
#[command(group = clap::ArgGroup::new("word").requires("id").multiple(true).args(["approve", "reject", "abstain", "run", "with"]))]
pub(crate) struct ReviewArgs {
    /// The proposal's id; the first digits are enough.
    id: Option<String>,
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
    page: PageArgs,
    #[command(flatten)]
    program: ProgramArgs,
    #[command(flatten)]
    judgement: JudgementArgs,
}

/// How the page is served.
#[derive(Debug, clap::Args)]
#[group(conflicts_with = "word")]
struct PageArgs {
    /// Keep the page open, and let the browser notify you of each new change.
    #[arg(long)]
    wait: bool,
    /// The port of the page [default: the same as before, or a free one].
    #[arg(long, value_name = "N")]
    port: Option<u16>,
    /// Only print the address of the page.
    #[arg(long)]
    no_open: bool,
}

/// What an approval says beyond its verdict.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct ApprovalArgs {
    /// Approve the proposal even if its author has withdrawn or replaced it, a member objects, you
    /// have not seen a rejection, or it has a commit of yours. An objection stays.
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
    /// For a change of the charter: the digest that comes with the changes. Without it, an approval
    /// only shows them.
    #[arg(long, value_name = "DIGEST")]
    seen: Option<String>,
}

/// The program that judges in the member's place.
#[derive(Debug, clap::Args)]
#[group(requires = "with", conflicts_with_all = ["verdict", "anyway", "overrule", "overrides", "run", "text", "file", "evidence", "seen", "remark", "remarks", "reply", "done"])]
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
}

/// The output of --dry-run.
#[derive(Debug, Serialize, JsonSchema)]
struct DryRun {
    /// What the program would get on standard input. Its check words are new each time.
    prompt: String,
}

/// What came of a review, and what the member does next.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct Reviewed {
    #[serde(flatten)]
    answer: ProposalAnswer,
    /// The same for each further proposal that was named. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    others: Vec<ProposalAnswer>,
    /// The remarks, with the lines at which they point. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    remarks: Vec<CheckedRemark>,
    /// The member's next task. Absent if nothing needs her now.
    #[serde(skip_serializing_if = "Option::is_none")]
    next_task: Option<ListedTask>,
}

/// The reasons, the remarks, and who judges.
#[derive(Debug, clap::Args)]
pub(crate) struct JudgementArgs {
    /// The reasons, at most 16384 bytes.
    #[arg(short = 'm', long = "message", value_name = "TEXT", value_parser = parse_text)]
    text: Option<String>,
    /// Read the reasons from a file, or from standard input if it is -.
    #[arg(short = 'F', long, value_name = "FILE", conflicts_with = "text")]
    file: Option<std::path::PathBuf>,
    #[command(flatten)]
    remarks: RemarkArgs,
    /// Evidence for the judgement: a command that was run, a link, a digest. Repeat for each: at
    /// most 16, of at most 1024 bytes each.
    #[arg(long, value_name = "LINE", value_parser = parse_line)]
    evidence: Vec<String>,
    /// Run this shell command first, as `git quorum try` does, and sign its result as evidence.
    /// An approval is signed only if it passes. `review` approves unless you name another verdict.
    #[arg(long, value_name = "COMMAND", value_parser = parse_command)]
    run: Option<String>,
    #[command(flatten)]
    trial: TrialArgs,
    #[command(flatten)]
    write: WriteArgs,
    /// The place that the reasons are about.
    #[arg(skip)]
    place: Option<Place>,
    /// Whether a rejection says that the change is not wanted.
    #[arg(skip)]
    closes: bool,
}

impl JudgementArgs {
    pub(crate) fn pointing_at(self, place: Option<Place>) -> Self {
        Self { place, ..self }
    }

    pub(crate) fn closing(self, closes: bool) -> Self {
        Self { closes, ..self }
    }
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum review",
        "Read all that waits for you in your browser.",
    ),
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

pub(crate) const DATA: Data = Data::either::<Reviewed, DryRun>();

pub(crate) fn run(args: ReviewArgs) -> CommandResult {
    let has_verdict = args.approve || args.reject || args.abstain || args.judgement.run.is_some();
    let id = match args.id.clone() {
        Some(id) if has_verdict || args.program.with.is_some() => id,
        _ => return open_page(args),
    };
    if let Some(reviewer) = &args.program.with {
        return judge_by_program(reviewer, &id, &args.program, args.judgement);
    }
    let verdict = if args.abstain {
        Verdict::Abstain
    } else if args.reject {
        Verdict::Reject
    } else {
        Verdict::Approve
    };
    judge(&[id], args.judgement, verdict, args.approval)
}

fn open_page(args: ReviewArgs) -> CommandResult {
    let ReviewArgs {
        approval,
        judgement,
        ..
    } = &args;
    let has_words = judgement.text.is_some()
        || judgement.file.is_some()
        || approval.seen.is_some()
        || !judgement.evidence.is_empty()
        || judgement.remarks.are_given();
    let amends = approval.anyway || approval.overrides || !approval.overrule.is_empty();
    if has_words || amends || !shell::has_person() {
        let message = "A verdict is required: --approve, --reject, --abstain, --run or --with.";
        let hint = "add one; a person at a terminal can run `git quorum review` alone, to review in \
                    her browser";
        return Err(Failure::of_code(Code::Usage, message).hint(hint));
    }
    review_in_page(PageReview {
        proposal: args.id,
        waits: args.page.wait,
        port: args.page.port.unwrap_or(0),
        opens_browser: !args.page.no_open,
        write: args.judgement.write.into(),
    })
}

fn judge_by_program(
    reviewer: &str,
    id: &str,
    program: &ProgramArgs,
    args: JudgementArgs,
) -> CommandResult {
    let request = ProgramReview {
        reviewer,
        settings: program.panel.as_deref(),
        is_unconfined: args.trial.confine.choice() == Confine::Never,
        write: args.write.into(),
        proposal: id,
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

/// Signs one verdict for each of these proposals.
pub(crate) fn judge(
    ids: &[String],
    args: JudgementArgs,
    verdict: Verdict,
    approval: ApprovalArgs,
) -> CommandResult {
    let overrules = parse_names(&approval.overrule)?;
    let typed_remarks = args.remarks.read(args.file.as_ref())?;
    if ids.len() > 1 && (args.run.is_some() || args.remarks.are_given()) {
        let message = "Remarks and --run are about one change, and several were named.";
        let hint = "judge that change by itself, and then the others together";
        return Err(Failure::of_code(Code::Usage, message).hint(hint));
    }
    let text = text_input(args.text, args.file.as_deref())?;
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let options = session.as_approver(&context, args.write.into())?;
    let mut writer = Writer::open(session, &context, &options)?;
    let member = writer.member().clone();
    let session = writer.session();
    check_may_judge(session, &member)?;
    let mut notes = Vec::new();
    let mut reviews: Vec<ReviewRequest> = Vec::new();
    let mut remarks = Vec::new();
    for typed in ids {
        let proposal = match args.run {
            Some(_) => session.change(typed)?,
            None => session.current_proposal(typed)?,
        };
        if verdict == Verdict::Approve {
            check_names_what_was_shown(session, &member, typed)?;
            if !approval.anyway && !approval.overrides {
                check_rejections_were_shown(session, proposal, &member)?;
            }
            for warning in unusual_passes(&session.loaded.tally, proposal) {
                note_if_possible(warning);
            }
            say_if_no_review_is_needed(session, proposal, Some(&member))?;
        }
        notes.extend(note_on_renewal(session, typed)?);
        let mut review = ReviewRequest {
            verdict: Some(verdict),
            evidence: args.evidence.clone(),
            remarks: check_remarks(session, proposal, &typed_remarks)?,
            replies: args.remarks.replies(),
            anyway: approval.anyway,
            overrules: overrules.clone(),
            overrides: approval.overrides,
            ..ReviewRequest::new(proposal, text.clone())
        };
        if args.closes {
            review.summary = closing_text(&session.loaded.tally, proposal, &member, &text)?;
        }
        remarks.clone_from(&review.remarks);
        if let Some(place) = &args.place {
            for pointing in check_text_at(session, proposal, place.clone(), text.clone())? {
                review.summary.clone_from(&pointing.text);
                remarks.push(pointing);
            }
        }
        if reviews.iter().all(|it| it.proposal != proposal) {
            reviews.push(review);
        }
    }
    let (answers, session) = match (&args.run, reviews.as_slice()) {
        (Some(line), [only]) => {
            let trial = args
                .trial
                .of(session, shell_command(line), options.key.clone())?;
            let tried = TriedReview {
                review: only.clone(),
                line: line.clone(),
                trial,
                seen: approval.seen,
            };
            let mut output = QuotedOutput::default();
            let print = &mut |piece: &[u8]| output.print(piece);
            let answer = review_after_trial(writer, (&context, &options), tried, print, &mut notes)
                .map_err(|error| {
                    Failure::from(error)
                        .or_obstacle(notes.iter().find_map(|it| it.file_obstacle()))
                        .with_notes(notes.iter().map(describe))
                })?;
            (vec![answer], shell::open_session(&context)?)
        }
        _ => (
            sign_reviews(&mut writer, reviews, approval.seen.as_deref())?,
            writer.into_session(),
        ),
    };
    if verdict == Verdict::Approve {
        for answer in &answers {
            notes.extend(session.note_on_machine(&member, answer.view.id));
        }
        // She may run no other command until she wonders why a change has not landed.
        let approved = answers.iter().map(|it| &it.view.proposal);
        record_owed(&session, &*context.clock, approved);
    }
    let in_loop = NextInLoop::of(&session, &member);
    let reviewed = Reviewed::of(answers, remarks, in_loop.task.clone())?;
    Ok(in_loop.end(reply(reviewed.notes(notes), Reviewed::text, never)?))
}

impl Reviewed {
    /// Joins the answers about several proposals. The next step is that of the first one.
    fn of(
        answers: Vec<Answer<ProposalAnswer>>,
        remarks: Vec<CheckedRemark>,
        next_task: Option<ListedTask>,
    ) -> Result<Answer<Self>, Error> {
        let mut answers = answers.into_iter();
        let Some(first) = answers.next() else {
            return Err(Error::internal("No proposal was named."));
        };
        let mut joined = first.map(|answer| Self {
            answer,
            others: Vec::new(),
            remarks,
            next_task,
        });
        for other in answers {
            add_new(&mut joined.notes, other.notes);
            joined.view.others.push(other.view);
        }
        Ok(joined)
    }

    fn text(&self) -> Text {
        let all = std::iter::once(&self.answer).chain(&self.others);
        let mut text = Text::lines(all.map(text_of));
        text.append(echo(&self.remarks));
        text
    }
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

pub(crate) fn text_of(answer: &ProposalAnswer) -> Text {
    texts::proposal::lines(&answer.proposal)
}
