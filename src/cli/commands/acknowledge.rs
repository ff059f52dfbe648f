//! `git quorum acknowledge`: accepts commits that came in without a decision.

use git_quorum_core::charter::PathPattern;
use git_quorum_repository::wording::{counted, with_and};
use git_quorum_team::changes::reading::change_view::Extent;
use git_quorum_team::charter::workflow::parse_paths;
use git_quorum_team::evidence::acknowledge::{
    AcknowledgeGaps, Acknowledged, Scope, acknowledge, preview,
};
use git_quorum_team::evidence::acknowledge_move;
use git_quorum_team::evidence::records::DoubtKind;
use git_quorum_team::evidence::unapproved_move::{
    AcknowledgeMove, AcknowledgedMove, DoubtedDecision,
};
use git_quorum_team::evidence::wording::{doubts, phrases};
use git_quorum_team::{Code, WriteOptions, Writer, configured_owner};

use crate::cli::reply::{never, reply};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::parse_text;
use crate::cli::{CommandResult, Failure, texts};

/// Accept commits that reached a protected ref without an approval.
///
/// `git quorum verify` fails until such a commit is accepted or undone. It never counts as approved:
/// `git quorum audit` lists it for ever, with your reason. Without -m, the command only shows what
/// you would accept, with its patch and its rejections, and prints the command that signs exactly
/// that.
///
/// In pull-request mode, such a commit is a gap. Only a member that holds `override` can sign.
/// Without --as, the owner of this clone signs.
///
/// In direct mode, use it for a ref that was moved before its first decision. Name the value to which
/// it was moved, or `absent`. As many members must sign as must approve a change, with the holders
/// of each requirement that the move touches. For any later move, use `git quorum propose
/// --ratify`.
///
/// The same members can accept a decision whose commits differ from what was approved, or can no
/// longer be compared with it. Name its id, as `verify` prints it. The patch then has the differing
/// lines. Accepting removes none of them, so first revert those that must not stay.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("what").required(true).multiple(true).args(["commits", "all", "paths", "starting_point"]))]
pub(crate) struct AcknowledgeArgs {
    /// A commit, a range OLDER..NEWER, which leaves out OLDER, or the id of a decision.
    #[arg(value_name = "COMMIT|RANGE", conflicts_with_all = ["all", "paths"])]
    commits: Vec<String>,
    /// Accept all gaps that are open now, or the move of a ref in direct mode.
    #[arg(long, conflicts_with_all = ["paths", "starting_point"])]
    all: bool,
    /// Sign a standing rule: accept every later gap that changes only these paths, whoever pushes
    /// it. Write patterns as in .gitignore. Repeat for each.
    #[arg(
        long = "path",
        value_name = "PATTERN",
        conflicts_with = "starting_point"
    )]
    paths: Vec<String>,
    /// Let the standing rule begin after this commit [default: the present value of the branch].
    #[arg(long, value_name = "COMMIT", requires = "paths", conflicts_with_all = ["commits", "all", "starting_point"])]
    since: Option<String>,
    /// End the standing rule with exactly these paths. Its gaps so far stay accepted.
    #[arg(long, requires = "paths", conflicts_with_all = ["commits", "all", "starting_point", "since"])]
    end: bool,
    /// After a force-push: accept the whole history up to the forge's present value, and the loss of
    /// what the branch had before. If you name a commit, it must be that value.
    #[arg(long)]
    starting_point: bool,
    /// The ref [default: the only one in pull-request mode, or else the only one that was moved].
    #[arg(long = "ref", value_name = "REF")]
    name: Option<String>,
    /// Why you accept it. Without a reason, nothing is signed.
    #[arg(short = 'm', long = "message", value_name = "TEXT", value_parser = parse_text)]
    reason: Option<String>,
    /// Show the whole patch, and all commits and texts uncut.
    #[arg(long, conflicts_with = "reason")]
    full: bool,
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum acknowledge --all",
        "List the open gaps, and sign nothing.",
    ),
    (
        "git quorum acknowledge 4e1c9a7 -m 'Hotfix for the outage.'",
        "Accept one commit.",
    ),
    (
        "git quorum acknowledge 9b20",
        "Read how the decision 9b20 differs from what was approved.",
    ),
    (
        "git quorum acknowledge --path /CHANGELOG.md -m 'The release bot writes it.'",
        "Accept all later pushes that change only this file.",
    ),
    (
        "git quorum acknowledge --starting-point -m 'Removed a leaked secret.'",
        "Accept a force-push.",
    ),
];

pub(crate) const DATA: Data = Data::either::<Acknowledged, AcknowledgedMove>();

const NO_REASON: &str = "Nothing was signed, because no reason was given.";

pub(crate) fn run(args: AcknowledgeArgs) -> CommandResult {
    let request = AcknowledgeGaps {
        scope: scope(&args)?,
        name: args.name,
    };
    let extent = Extent::full_if(args.full);
    let context = shell::context();
    let session = shell::open_session(&context)?;
    let mut options = WriteOptions::from(args.write);
    let reason = args.reason.filter(|text| !text.trim().is_empty());
    if let Some(request) = as_move(&request)
        && acknowledge_move::is_direct(&session, &request)?
    {
        let Some(reason) = reason else {
            let answer = acknowledge_move::preview(session, &options, &request, extent)?;
            return reply(answer, |it| move_text(it, extent), |_| NO_REASON.to_owned());
        };
        let options = session.as_approver(&context, options)?;
        let mut writer = Writer::open(session, &context, &options)?;
        let answer = acknowledge_move::acknowledge(&mut writer, &request, &reason)?;
        return reply(answer, |it| move_text(it, extent), never);
    }
    let Some(reason) = reason else {
        let answer = preview(session, &options, &request, extent)?;
        return reply(answer, |it| text_of(it, extent), |_| NO_REASON.to_owned());
    };
    if options.member.is_none() {
        options.member = configured_owner(&session.repo)?.map(|owner| owner.to_string());
    }
    let options = session.as_approver(&context, options)?;
    let mut writer = Writer::open(session, &context, &options)?;
    reply(
        acknowledge(&mut writer, &request, &reason)?,
        |it| text_of(it, extent),
        never,
    )
}

/// Returns `None` for a request that only a branch in pull-request mode can have.
fn as_move(request: &AcknowledgeGaps) -> Option<AcknowledgeMove> {
    let value = match &request.scope {
        Scope::OpenGaps => None,
        Scope::Commits(typed) if typed.len() == 1 => typed.first().cloned(),
        _ => return None,
    };
    let name = request.name.clone();
    Some(AcknowledgeMove { name, value })
}

fn move_text(view: &AcknowledgedMove, extent: Extent) -> Text {
    let (headline, details) = match &view.decision {
        Some(decision) => describe_decision(view, decision),
        None => describe_first_move(view),
    };
    let mut lines = vec![headline];
    lines.extend(details.iter().map(|it| format!("  {it}")));
    let signers = match view.accepted_by.as_slice() {
        [] => "nobody".to_owned(),
        names => with_and(names),
    };
    if view.is_accepted {
        lines.push(format!("accepted by {signers}"));
    } else {
        lines.push(format!(
            "still open: signed by {signers}, and it needs {}",
            view.needed
        ));
        lines.extend(
            view.unmet
                .iter()
                .map(|it| format!("  it also needs the holders of the requirement {it}")),
        );
    }
    let mut text = Text::lines(lines.into_iter().map(Text::from));
    if let Some(material) = &view.view {
        text.append(texts::shown::move_text(&view.name, material, extent));
    }
    text
}

fn describe_first_move(view: &AcknowledgedMove) -> (String, Vec<String>) {
    let place = view.to.map_or("deleted".to_owned(), |it| {
        format!("moved to {}", it.short())
    });
    let headline = format!("{} was {place} without a decision", view.name.short());
    (headline, phrases::content_lines(&view.content))
}

fn describe_decision(view: &AcknowledgedMove, decision: &DoubtedDecision) -> (String, Vec<String>) {
    let headline = format!(
        "decision {} on {} {}",
        decision.id.short(),
        view.name.short(),
        decision.doubt.words()
    );
    let mut details = vec![format!("decided by {}", with_and(&decision.voters))];
    match decision.doubt {
        DoubtKind::Mismatch => details.push(doubts::differing(&view.content)),
        _ => details.extend(phrases::content_lines(&view.content)),
    }
    (headline, details)
}

fn scope(args: &AcknowledgeArgs) -> Result<Scope, Failure> {
    let mut paths: Vec<PathPattern> = parse_paths(&args.paths)?;
    paths.sort_by(|one, other| one.as_str().cmp(other.as_str()));
    paths.dedup();
    Ok(if args.starting_point {
        if args.commits.len() > 1 {
            let failure = Failure::of_code(Code::Usage, "A starting point is one commit.");
            return Err(failure.hint("name only the present value of the branch, or nothing"));
        }
        Scope::StartingPoint(args.commits.first().cloned())
    } else if args.all {
        Scope::OpenGaps
    } else if args.end {
        Scope::EndOfRule(paths)
    } else if paths.is_empty() {
        Scope::Commits(args.commits.clone())
    } else {
        Scope::StandingRule {
            paths,
            since: args.since.clone(),
        }
    })
}

fn text_of(view: &Acknowledged, extent: Extent) -> Text {
    let branch = view.name.short();
    if view.ranges.is_empty() {
        return Text::from(format!("{branch}: there is nothing new to accept"));
    }
    let verb = if view.entries.is_empty() {
        "you would accept"
    } else {
        "you have accepted"
    };
    let mut lines = Vec::new();
    for range in &view.ranges {
        let mut line = format!("{branch}: {verb} {}", phrases::range(range));
        if range.to.is_some() && !range.paths.is_empty() {
            line.push_str(", which ends the standing rule");
        }
        lines.push(Text::from(line));
    }
    if !view.lost.shown.is_empty() {
        lines.push(Text::from(format!("  {}", phrases::lost(&view.lost))));
    }
    lines.extend(Text::left_out(view.gaps.more, "earlier gaps"));
    for gap in &view.gaps.shown {
        let mut text = format!("  {}", texts::merges::gap_sentence(gap));
        for line in texts::merges::gap_details(gap) {
            text.push_str(&format!("\n      {line}"));
        }
        lines.push(Text::from(text));
    }
    if view.still_open > 0 {
        let gaps = counted(view.still_open, "gap");
        lines.push(Text::from(format!("still open: {gaps}")));
    }
    let mut text = Text::lines(lines);
    for material in &view.views {
        text.append(texts::shown::move_text(&view.name, material, extent));
    }
    text
}
