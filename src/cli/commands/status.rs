//! `git quorum status`: the state of the ledger here, or of one proposal.

use std::num::NonZeroUsize;

use git_quorum_core::charter::RefName;
use git_quorum_repository::hint::Rank;
use git_quorum_repository::quote::shell_path;
use git_quorum_repository::store::charter_in_force;
use git_quorum_repository::wording::{counted, describe_threshold};
use git_quorum_team::changes::agenda::standing_out::{StandsOut, standing_out};
use git_quorum_team::changes::forge::branches::{ForgeBranchView, forge_branches};
use git_quorum_team::changes::forge::roster::MachineRoster;
use git_quorum_team::changes::standing::dormant::dormant_count;
use git_quorum_team::changes::standing::pending::{Knowledge, Owed, Waits};
use git_quorum_team::changes::workspace::spent_worktrees::spent_worktrees;
use git_quorum_team::overview::{Overview, ProposalStatus, SubjectView, change_status, overview};
use git_quorum_team::parse_name;
use git_quorum_team::session::settings_record::note_on_unconfirmed;
use git_quorum_team::{Answer, Bounded, Result, SHOWN, Session};
use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::panel::{self, Panel};
use crate::cli::panel_health::{self, WithPanel};
use crate::cli::reply::{never, reply};
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::texts::needs::{self, ListedNeed};
use crate::cli::{CommandResult, presentation, shell, texts};

/// Show protected refs and open proposals, or one proposal.
///
/// Fetches only for an id that it does not know; `git quorum sync` always fetches.
///
/// On its way, a proposal is open (it needs
/// approvals), approved (votes are under way), decided, and landed (the ref holds it). It can be
/// queued (it waits for its turn), or stacked (it waits for the change that it is built
/// on). It can be rejected, withdrawn, replaced, or stale (its ref has moved on). If another change
/// was decided first, it conflicts, is superseded, or is contained (the ref has all of it). A
/// change stays listed until it lands, or its author replaces or withdraws it. If it is rejected or
/// conflicts, only --all lists it once its branch has had more than 256 further decisions.
///
/// If a forge merges the branch, each change has its pull request. It is cleared when the forge may
/// merge it. Commits that reached such a branch without a clearance are reported too.
///
/// The last lines say what is pending from each member, once this clone has seen it wait a minute.
/// A voter is called silent if a sync has found its vote or its landing overdue.
/// If you run a panel for the clone, its health follows. In a clone of `git quorum start`, the
/// command fetches from the panel first, and each change has its branch and one line.
#[derive(Debug, clap::Args)]
pub(crate) struct StatusArgs {
    /// A proposal's id; the first digits are enough. Or '#17', or the address of a pull request.
    id: Option<String>,
    /// List all open proposals, refs and statements that do not count, not only fifty of each. Also
    /// show the details: the charter, its warnings, and the numbers of entries and decisions.
    #[arg(long, conflicts_with = "id")]
    all: bool,
    /// List only your own proposals: open, rejected, stale and superseded ones.
    #[arg(long, conflicts_with = "id")]
    mine: bool,
    /// The member whose view is shown [default: quorum.member of this clone].
    #[arg(long = "as", value_name = "NAME")]
    member: Option<String>,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum status",
        "The ledger, its protected refs, and what is open.",
    ),
    (
        "git quorum status 1f3a",
        "The progress of one proposal, and whom it is waiting on.",
    ),
    ("git quorum status --mine", "What became of your proposals."),
    ("git quorum status --json", "The same for a program."),
];

/// A view, and what its proposals are waiting on.
#[derive(Debug, Serialize, JsonSchema)]
struct WithPending<V> {
    #[serde(flatten)]
    view: V,
    /// What is pending from whom, the longest wait first.
    owed: Bounded<Owed>,
    /// The branches that a forge merges. Absent if there are none, and for one proposal.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    forge_branches: Vec<ForgeBranchView>,
    /// The machines that share the votes. Absent unless there are several.
    #[serde(skip_serializing_if = "Option::is_none")]
    machines: Option<MachineRoster>,
    /// The members of a team that behave unlike the others. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    stands_out: Vec<StandsOut>,
    /// What `start --again` has replaced. Absent a week later.
    #[serde(skip_serializing_if = "Option::is_none")]
    takeover: Option<ListedNeed>,
}

/// The state of the ledger, and what its lists leave out.
#[derive(Debug, Serialize, JsonSchema)]
struct WithDormant {
    #[serde(flatten)]
    overview: Overview,
    /// How many undecided changes are too old to be listed. Absent if there are none, and with --all.
    #[serde(skip_serializing_if = "Option::is_none")]
    dormant: Option<NonZeroUsize>,
}

pub(crate) const DATA: Data =
    Data::either::<WithPanel<WithPending<WithDormant>>, WithPanel<WithPending<ProposalStatus>>>();

pub(crate) fn run(args: StatusArgs) -> CommandResult {
    let context = shell::context();
    let mut session = shell::open_session_to_read()?;
    let panel = panel::of_clone(&session.repo);
    panel_health::catch_up_from_forge(&mut session, panel.as_deref())?;
    let presentation = presentation::of(&session.repo)?;
    presentation.catch_up(&mut session, panel.as_deref(), args.id.as_deref())?;
    session.reader = args.member.as_deref().map(parse_name).transpose()?;
    if let Some(typed) = args.id {
        let answer = change_status(&session, &typed)?;
        let waits = Waits::record(
            &session,
            &*context.clock,
            [&answer.view.proposal],
            Knowledge::Cached,
        );
        let lines = with_pending(proposal_status_text(&answer.view), &waits, args.all);
        return reply_with_panel(&session, panel, answer, &waits, Vec::new(), lines, args.all);
    }
    let limit = if args.all { usize::MAX } else { SHOWN };
    let mut answer = overview(&session, limit, args.mine)?;
    let open = &answer.view.proposals.shown;
    let waits = Waits::record(&session, &*context.clock, open, Knowledge::Cached);
    let branches = forge_branches(&session)?;
    presentation.drop_old_warnings(&mut answer.notes, args.all || shell::is_json());
    // A record that cannot be read must not hide the state of the ledger, and the watcher reports it.
    if let Ok(note) = note_on_unconfirmed(&session, &context) {
        answer.notes.extend(note);
    }
    let plain = presentation.plain_status(&session, &answer.view, panel.as_deref())?;
    let mut lines = if let Some(lines) = plain {
        lines
    } else if args.mine {
        with_pending(proposals_text(&session, &answer.view)?, &waits, args.all)
    } else {
        with_pending(
            overview_text(&session, &answer.view, &branches, args.all)?,
            &waits,
            args.all,
        )
    };
    let dormant = if args.all {
        None
    } else {
        let member = if args.mine { session.member()? } else { None };
        NonZeroUsize::new(dormant_count(&session, member.as_ref()))
    };
    lines.extend(dormant.map(texts::proposal::dormant));
    lines.extend(texts::request::branch_lines(&branches));
    if !args.mine && !shell::is_json() {
        lines.extend(offer_to_remove_worktrees(&session));
    }
    if panel.is_none() && has_no_vote(&session)? {
        lines.push(Text::from(
            "this is what your last sync found; to fetch what is new: git quorum sync",
        ));
    }
    let answer = answer.map(|overview| WithDormant { overview, dormant });
    reply_with_panel(&session, panel, answer, &waits, branches, lines, args.all)
}

/// Returns a line with one command that removes the worktrees of landed changes, if there are any.
fn offer_to_remove_worktrees(session: &Session) -> Option<Text> {
    // A worktree that cannot be read must not hide the state of the ledger.
    let trees = spent_worktrees(session).ok()?;
    if trees.is_empty() {
        return None;
    }
    // Git looks for edits again, in case an agent has gone on meanwhile.
    let removals = trees
        .iter()
        .map(|top| format!("git worktree remove {}", shell_path(top)));
    Some(Text::from(format!(
        "to remove {} whose work has landed: {}",
        counted(trees.len(), "clean worktree"),
        Vec::from_iter(removals).join(" && ")
    )))
}

/// Returns whether this clone's member has no vote, and so no watcher that fetches for her.
fn has_no_vote(session: &Session) -> Result<bool> {
    let Some(member) = session.member()? else {
        return Ok(false);
    };
    Ok(charter_in_force(&session.loaded.tally).is_some_and(|it| !it.votes(&member)))
}

/// Adds who keeps changes waiting. Without `all`, a wait is worth a line only after a minute.
fn with_pending(text: Text, waits: &Waits, all: bool) -> Vec<Text> {
    let listed = waits.0.iter().filter(|it| all || it.is_long());
    let Bounded { shown, more } = Bounded::first(listed.collect(), SHOWN);
    let mut lines = vec![text];
    lines.extend(shown.iter().map(|it| Text::from(it.to_string())));
    lines.extend(Text::left_out(more, "more"));
    lines
}

fn reply_with_panel<V: Serialize>(
    session: &Session,
    panel: Option<Box<dyn Panel>>,
    mut found: Answer<V>,
    waits: &Waits,
    forge_branches: Vec<ForgeBranchView>,
    text: Vec<Text>,
    all: bool,
) -> CommandResult {
    let takeover = panel::takeover(session)?.map(ListedNeed::from);
    let mut lines = Vec::from_iter(takeover.as_ref().map(needs::need_lines));
    lines.extend(text);
    let machines = panel::roster(session)?;
    // The members of a panel have different jobs, so comparing them says nothing.
    let stands_out = if panel.is_some() || session.has_panel_elsewhere() {
        Vec::new()
    } else {
        standing_out(&session.loaded.tally)
    };
    lines.extend(stands_out.iter().map(texts::standing_out::line));
    if let Some(roster) = &machines {
        lines.push(texts::machines::lines(roster, shell::now()));
    }
    if panel.is_none() {
        found.notes.extend(waits.notes_on_silence(session));
    }
    let mut repair = None;
    if let Some(panel) = &panel {
        lines.push(panel.status_lines(all));
        found.notes.extend(panel.note_on_update());
        // No step on a change works until then.
        if found.next.is_some()
            && let Some((_, step)) = panel.obstacle()
        {
            repair = Some(step.ranked(Rank::Obstacle));
        }
    }
    let answer = found.map(|view| WithPending {
        view,
        owed: waits.owed(),
        forge_branches,
        machines,
        stands_out,
        takeover,
    });
    let answer = WithPanel::answer(answer, panel);
    Ok(reply(answer, |_| Text::lines(lines), never)?.with_next(repair))
}

fn proposal_status_text(status: &ProposalStatus) -> Text {
    let mut text = texts::proposal::lines(&status.proposal);
    text.push_str(&texts::proposal::conditions(&status.proposal.conditions));
    text.push_str(&texts::proposal::votes(status.id, &status.rounds));
    text
}

/// Open proposals, and the reader's rejected, stale and superseded ones.
fn proposals_text(session: &Session, view: &Overview) -> Result<Text> {
    let mut lines = Vec::new();
    if view.proposals.shown.is_empty() {
        lines.push(Text::from("no open proposal"));
    }
    let mut stacked = Vec::from_iter(&view.stacked);
    for list in [&view.proposals, &view.waiting_for_authors] {
        lines.extend(texts::proposal::with_stacks(list, &mut stacked));
    }
    lines.extend(stacked.into_iter().map(texts::proposal::lines));
    lines.extend(texts::proposal::lost(session, &view.lost)?);
    Ok(Text::lines(lines))
}

fn overview_text(
    session: &Session,
    view: &Overview,
    branches: &[ForgeBranchView],
    all: bool,
) -> Result<Text> {
    let pinned = if view.pinned { "" } else { "  UNPINNED" };
    let mut lines = vec![Text::from(format!("ledger {}", view.ledger)).with(Role::Bad, pinned)];
    if all {
        let threshold = describe_threshold(view.n, view.f, view.q);
        lines.push(format!("charter {}: {threshold}", view.charter.short()).into());
        lines.push(counted(view.entries, "entry").into());
    }
    for subject in &view.subjects.shown {
        let branch = branches.iter().find(|it| it.name == subject.name);
        lines.push(Text::from(subject_line(subject, branch, all)));
    }
    lines.extend(Text::left_out(
        view.subjects.more,
        "more refs: git quorum status --all",
    ));
    lines.push(proposals_text(session, view)?);
    lines.extend(texts::question::unanswered(view.questions).map(Text::from));
    lines.extend(texts::fault::lines(&view.faults));
    for fork in &view.forks {
        let line = format!("the lane of {} is forked: {} tips", fork.member, fork.tips);
        lines.push(Text::of(Role::Bad, line));
    }
    Ok(Text::lines(lines))
}

fn subject_line(subject: &SubjectView, branch: Option<&ForgeBranchView>, all: bool) -> String {
    let name = RefName::shorten(subject.name.as_str());
    let mut line = match subject.value {
        Some(value) => format!("{name} is at {}", value.short()),
        None => format!("{name} does not exist"),
    };
    if let Some(branch) = branch {
        line.push_str(": the forge merges pull requests");
        return match branch.counts.backed + branch.counts.merged_differently {
            0 => line,
            merges => format!("{line}, {merges} verified so far"),
        };
    }
    let decided = subject.decided.shown.len() + subject.decided.more;
    let changes = counted(subject.landed_changes, "change");
    if decided > subject.landed || (all && decided > 0) {
        let decisions = counted(decided, "decision");
        line.push_str(&format!(": {} of {decisions} landed", subject.landed));
        if subject.landed_changes != subject.landed {
            line.push_str(&format!(", with {changes}"));
        }
    } else if subject.landed_changes > 0 {
        line.push_str(&format!(": {changes} landed"));
    }
    if !subject.rivals.is_empty() {
        line.push_str("; AGREEMENT IS BROKEN: two decisions for one slot");
    }
    line
}
