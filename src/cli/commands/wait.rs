//! `git quorum wait`: syncs until a proposal is settled.

use std::time::Duration;

use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_team::changes::agenda::feedback::Feedback;
use git_quorum_team::runtime::wait::{Wait, Waited, wait};
use git_quorum_team::{Session, parse_name};

use super::next::outage_line;
use super::sync::waiting_text;
use crate::cli::feedback::{self, WithFeedback};
use crate::cli::reply::reply;
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, progress, texts};

/// Wait until a proposal is settled.
///
/// A proposal is settled when it is decided, contained, rejected, withdrawn, stale or superseded.
/// Meanwhile the command casts the votes that are due; a clone without a member only watches. If
/// the remote is unreachable, it keeps trying. Exit status 0: it is decided, or its ref has
/// everything that it would bring. 6: it will not be decided, or not in time. Your own change also
/// ends the wait if a required reviewer rejects it, or if a reviewer program rejects it or leaves it
/// to the owner. The id may be that of a stacked change. After `start`, a conflict ends the wait only
/// when its turn has come. For your own change, the output has the comments that you have not answered.
///
/// If a forge merges the branch, the wait goes on until the merge, and ends earlier on an objection,
/// a failed check or a conflict. With '#17', it follows each new version of that pull request.
#[derive(Debug, clap::Args)]
pub(crate) struct WaitArgs {
    /// The proposal's id; the first digits are enough.
    id: String,
    /// Give up after this many seconds.
    #[arg(long, value_name = "S")]
    timeout: Option<u64>,
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum wait 1f3a --timeout 600",
    "Wait ten minutes at most, and vote meanwhile.",
)];

pub(crate) const DATA: Data = Data::of::<WithFeedback<Waited>>();

pub(crate) fn run(args: WaitArgs) -> CommandResult {
    let context = shell::context();
    let request = Wait {
        proposal: args.id,
        timeout: args.timeout.map(Duration::from_secs),
    };
    let repo = shell::open_repo()?;
    let options = args.write.into();
    let answer = wait(&repo, &context, &options, &request, show_progress)?;
    let session = Session::open(repo.clone(), &context)?;
    let member = match options.member.as_deref() {
        Some(name) => Some(parse_name(name)?),
        None => session.member()?,
    };
    let feedback = match &member {
        Some(member) => Feedback::on(&session, member, &[answer.view.id])?,
        None => Feedback::default(),
    };
    let whole = answer.map(|view| WithFeedback {
        view,
        feedback: feedback.clone(),
    });
    let result = reply(whole, waited_text, |it| not_decided(&it.view));
    feedback::delivering(result, feedback, &repo)
}

fn show_progress(waited: &Waited) {
    match &waited.outage {
        Some(outage) => progress::say(&outage_line(outage)),
        None => progress::say(&waiting_line(waited)),
    }
}

fn waiting_line(waited: &Waited) -> String {
    let proposal = &waited.proposal;
    if let Some(stack) = &proposal.status.stack {
        let (id, lower) = (proposal.id.short(), stack.waits_for.short());
        return format!("Waiting for {lower}, which {id} is built on");
    }
    if let (Some(request), Some(words)) = (
        &proposal.status.request,
        texts::proposal::waits_for(proposal),
    ) {
        return format!("Waiting for {}: it {words}", request.link());
    }
    if let Some(words) =
        texts::request::waits_for(proposal).or_else(|| texts::conflict_queue::place(proposal))
    {
        return format!("Waiting for {}: it {words}", proposal.change_id.short());
    }
    format!(
        "Waiting for {}: it {}{}",
        waited.proposal.change_id.short(),
        texts::proposal::needs(proposal),
        objection(waited)
    )
}

/// Who is against the proposal, and why, as the end of a line.
fn objection(waited: &Waited) -> String {
    if waited.objection.is_empty() {
        return String::new();
    }
    format!(" (objection by {})", Untrusted(&waited.objection).quoted())
}

fn waited_text(whole: &WithFeedback<Waited>) -> Text {
    let waited = &whole.view;
    let waiting = waited.waiting.iter().map(waiting_text).map(Text::from);
    let outage = waited.outage.iter().map(outage_line).map(Text::from);
    let proposal = std::iter::once(texts::proposal::lines(&waited.proposal));
    let messages = feedback::lines(&whole.feedback);
    Text::lines(proposal.chain(messages).chain(waiting).chain(outage))
}

fn not_decided(waited: &Waited) -> String {
    let (id, proposal) = (waited.proposal.change_id.short(), &waited.proposal);
    let objection = objection(waited);
    if let Some(stack) = &proposal.status.stack {
        return match &stack.obstacle {
            Some(why) => format!("{id} is stacked, and cannot go on: {}.", quote::line(why)),
            None => format!(
                "{id} is stacked, and waits for {}{objection}.",
                stack.waits_for.short()
            ),
        };
    }
    if proposal.status.waits_for_turn() {
        return format!(
            "Proposal {id} is in the conflict queue: {}.",
            texts::conflict_queue::DO_NOT_MERGE
        );
    }
    if let Some(lost) = &waited.lost
        && let Some(obstacle) = lost.obstacle_in(proposal)
    {
        if proposal.status.is_for_forge {
            return format!("Proposal {id} is not merged{objection}. It {obstacle}.");
        }
        return format!("Proposal {id} cannot land{objection}. It {obstacle}.");
    }
    if proposal.status.standing.needs_person().is_some() {
        return format!("Proposal {id} needs the owner{objection}.");
    }
    if proposal.is_under_way()
        && proposal.status.is_for_forge
        && let Some(words) = texts::proposal::waits_for(proposal)
    {
        return format!("Proposal {id} is not merged{objection}. It {words}.");
    }
    if !proposal.state.is_open() {
        return format!("Proposal {id} is {}{objection}.", proposal.state);
    }
    format!(
        "Proposal {id} is not decided yet{objection}. It {}.",
        texts::proposal::needs(proposal)
    )
}
