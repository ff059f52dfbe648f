//! `git quorum next`: what waits for one member. In her own clone, also what needs the owner.

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::num::NonZeroUsize;
use std::time::Duration;

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_repository::analysis::absences::describe_absences;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::counted;
use git_quorum_team::changes::agenda::feedback::Feedback;
use git_quorum_team::changes::agenda::next::{
    Agenda, TASKS_SHOWN, next, outvotable_among, start_of,
};
use git_quorum_team::changes::agenda::one_change::ChangeTask;
use git_quorum_team::changes::agenda::task::{Task, TaskKind};
use git_quorum_team::changes::attention::needs_in_ledger;
use git_quorum_team::changes::discussion::charter_difference::charter_difference;
use git_quorum_team::changes::discussion::spot_checks::Drawn;
use git_quorum_team::changes::forge::branches::{ForgeBranchView, forge_branches};
use git_quorum_team::changes::standing::dormant::dormant_count;
use git_quorum_team::changes::standing::lists::changes_with_agents;
use git_quorum_team::changes::standing::outvotable::Outvotable;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::excerpt::start_with_quotations;
use git_quorum_team::runtime::inbox::{AwaitTasks, InboxState, News, Outage, await_news};
use git_quorum_team::session::watch_mark::{Mark, is_watching};
use git_quorum_team::{Answer, Bounded, Session, WriteOptions, configured_owner, hints};
use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::output::NextLine;
use crate::cli::panel::{self, Panel};
use crate::cli::panel_health::{self, WithPanel};
use crate::cli::reply::{never, reply};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::texts::needs::{self, ListedNeed};
use crate::cli::{CommandResult, Failure, feedback, shell, texts};

/// How many characters the lines of the tasks may have. With the other lines, the whole output has
/// at most 500, beside the findings or the charter of its first task.
pub(crate) const ROOM: usize = 400;

/// The longest title in a line, in characters, unless a terminal has room for more.
const TITLE_CHARS: usize = 30;

/// How many characters the line about a landing has beside its title.
const LANDED_CHARS: usize = 40;

/// The longest reason in a line, in characters.
const REASON_CHARS: usize = 60;

/// The longest reason why a change must be proposed again, in characters.
const CONFLICT_CHARS: usize = 300;

/// How many of her own changes a member without tasks is told of.
const OWN_SHOWN: usize = 2;

/// How many new tasks a wait lists.
const NEW_TASKS_SHOWN: usize = 6;

/// Show what is waiting on you, or wait until something is.
///
/// Each task comes with its command: reviews, checks, questions, comments, and your own changes
/// that were rejected or conflict. Without --wait, the command also lists votes and landings. It
/// then only reads this clone, but on a terminal it fetches first, unless your watcher does that.
///
/// With --wait it syncs, votes, renews and lands, until something new needs your judgement, or your
/// last open change ends. It names your changes that have landed since the last wait. If the remote
/// is unreachable, it keeps trying. It holds back the review of a change that conflicts with an
/// approved one, for at most ten round timeouts. While your watcher works in the same clone, it
/// leaves the syncing and voting to that watcher, and also the landing if the watcher lands.
///
/// In the clone of one person and her agents, a terminal gets her tasks before those of the worktree.
/// In a clone with a panel of its own, the command fetches from the panel first. It also lists what
/// needs the owner.
///
/// With an ID, it says what that change needs from its author, and in which worktree. That works
/// anywhere in the clone.
#[derive(Debug, clap::Args)]
pub(crate) struct NextArgs {
    /// One change; the first digits of its id are enough.
    #[arg(conflicts_with_all = ["wait", "all", "dismiss"])]
    id: Option<String>,
    /// The member [default: quorum.member of this clone].
    #[arg(
        long,
        visible_alias = "as",
        value_name = "NAME",
        env = "GIT_QUORUM_MEMBER"
    )]
    member: Option<String>,
    /// List everything, not only the first few.
    #[arg(long)]
    all: bool,
    /// Hide the owner's notices that need no decision, also on the dashboard.
    #[arg(long, conflicts_with = "wait")]
    dismiss: bool,
    /// Do what needs no judgement, and return when something needs yours.
    #[arg(long)]
    wait: bool,
    /// With --wait: skip the tasks already shown. SEEN is the token at the end of the earlier
    /// output.
    #[arg(long, value_name = "SEEN", requires = "wait")]
    since: Option<String>,
    /// With --wait: return after this many seconds, with exit status 0.
    #[arg(long, value_name = "S", default_value_t = 100, requires = "wait")]
    timeout: u64,
    /// With --wait: the member's key file [default: quorum.key of this clone].
    #[arg(long, value_name = "FILE", env = "GIT_QUORUM_KEY")]
    key: Option<std::ffi::OsString>,
    /// With --wait: sign with the ssh-agent at SSH_AUTH_SOCK.
    #[arg(long, requires = "wait")]
    agent: bool,
}

/// What waits for a member, with each next step as a command line.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct Listed {
    /// The member.
    member: MemberName,
    /// What the member can do now, in the order in which to do it.
    tasks: Bounded<ListedTask>,
    /// How many open proposals wait for other members only.
    waiting: usize,
    /// How many undecided changes of the member are too old to be tasks. Absent if there are none,
    /// with --wait, and in `prime`.
    #[serde(skip_serializing_if = "Option::is_none")]
    dormant: Option<NonZeroUsize>,
    /// The member's changes that wait for the change that they are built on. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    stacked: Vec<ListedStack>,
    /// The latest changes that have landed by their trusted paths, and on which this approver has given no
    /// verdict. They are no tasks. Absent if there are none, with --wait, and in `prime`.
    #[serde(skip_serializing_if = "Option::is_none")]
    unread: Option<Bounded<Drawn>>,
    /// The member's open changes, and whom each waits for. Absent if there are none, beside tasks,
    /// and in `prime`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    own: Vec<OpenChange>,
    /// The changes of others whose agents were told or started. Absent if there are none, with --wait,
    /// and in `prime`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    with_agents: Vec<OpenChange>,
    /// What needs the owner, the most urgent first. Absent unless this is her clone.
    #[serde(skip_serializing_if = "Option::is_none")]
    for_owner: Option<Bounded<ListedNeed>>,
    /// The branches that a forge merges. Absent if there are none, with --wait, and in `prime`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    forge_branches: Vec<ForgeBranchView>,
    /// How the wait ended. Absent without --wait.
    #[serde(flatten)]
    state: Option<InboxState>,
    /// What became of changes meanwhile. Absent without --wait.
    #[serde(flatten)]
    news: Option<News>,
    #[serde(flatten)]
    feedback: Feedback,
    /// Whether this command, a watcher or the next step fetches, so that nobody is told to.
    #[serde(skip)]
    pub is_synced: bool,
    /// What waits for the author of this working tree, if its approver reads on her terminal.
    #[serde(skip)]
    of_worktree: Option<Box<Listed>>,
}

/// A change that waits for another one.
#[derive(Debug, Clone, Serialize, JsonSchema)]
struct ListedStack {
    /// The stacked change.
    id: EntryId,
    /// The change that it is built on.
    waits_for: EntryId,
}

/// An open change.
#[derive(Debug, Clone, Serialize, JsonSchema)]
struct OpenChange {
    /// The id of its first version.
    change_id: EntryId,
    /// What it waits for, and from whom, in the words of `status`.
    waits_for: String,
}

impl OpenChange {
    fn of(view: &ProposalView) -> Option<Self> {
        Some(Self {
            change_id: view.change_id,
            waits_for: texts::proposal::waits_for(view)?,
        })
    }
}

/// Something that a member can do now, and how.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub(crate) struct ListedTask {
    #[serde(flatten)]
    task: Task,
    /// One line for a shell. Words in capitals are yours to fill in.
    command: String,
    /// The command in a sentence, with what you do before or after it. Absent if it needs no words.
    #[serde(skip_serializing_if = "Option::is_none")]
    advice: Option<String>,
    /// What the command deletes or drops. Absent if it does neither.
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
    /// Present if the task is to revise, but you may also wait, because others can outvote the rejection.
    #[serde(skip_serializing_if = "Option::is_none")]
    outvotable: Option<Outvotable>,
    /// What a proposed charter changes. Absent for other tasks, for long changes, and with --wait.
    #[serde(skip_serializing_if = "Option::is_none")]
    charter: Option<CharterToReview>,
}

/// A proposed charter.
#[derive(Debug, Clone, Serialize, JsonSchema)]
struct CharterToReview {
    /// All that it changes, and how many members may be away afterwards.
    changes: Vec<String>,
    /// The command that approves exactly these changes.
    approval: String,
}

impl Listed {
    pub(crate) fn of(agenda: Agenda, outvotable: &BTreeMap<EntryId, Outvotable>) -> Self {
        let stacked = agenda.stacked.iter().filter_map(|change| {
            let (id, waits_for) = (change.id, change.status.stack.as_ref()?.waits_for);
            Some(ListedStack { id, waits_for })
        });
        Self {
            member: agenda.member,
            tasks: agenda.tasks.map(|task| with_command(task, outvotable)),
            waiting: agenda.waiting,
            stacked: stacked.collect(),
            unread: agenda.unread,
            dormant: None,
            own: Vec::new(),
            with_agents: Vec::new(),
            for_owner: None,
            forge_branches: Vec::new(),
            state: None,
            news: None,
            feedback: Feedback::default(),
            is_synced: false,
            of_worktree: None,
        }
    }

    /// Adds what the member's own changes wait for, so that she needs no `status` to learn that.
    fn add_own(&mut self, open: &[ProposalView]) {
        for view in open {
            if view.proposer == self.member && view.parts.is_empty() {
                self.own.extend(OpenChange::of(view));
            }
        }
    }

    /// Says what her first changes wait for.
    fn own_text(&self) -> impl Iterator<Item = String> {
        let shown = self.own.iter().take(OWN_SHOWN);
        shown.map(|it| format!("your {} {}", it.change_id.short(), it.waits_for))
    }

    /// Adds the changes of each charter to review, if they are short enough to show in full.
    fn add_charters(&mut self, tally: &Tally) {
        for listed in &mut self.tasks.shown {
            let proposal = listed.task.proposal;
            let (TaskKind::Review, Some(node)) = (listed.task.kind, tally.dag().charter(proposal))
            else {
                continue;
            };
            let mut changes = charter_difference(tally, proposal);
            changes.push(describe_absences(&node.charter));
            let step = hints::approve_charter(proposal, node.digest);
            if changes.concat().len() <= ROOM
                && let Some(approval) = step.command
            {
                listed.charter = Some(CharterToReview { changes, approval });
            }
        }
    }

    /// Adds what needs the owner, and drops the tasks that would say the same again.
    fn add_needs(
        &mut self,
        session: &Session,
        owner: &MemberName,
        panel: Option<&dyn Panel>,
        limit: usize,
    ) -> Result<(), Failure> {
        let open = session.open_proposals(usize::MAX)?.shown;
        let mut needs = Vec::from_iter(panel::takeover(session)?);
        needs.extend(panel_health::conflicts_with_others(session, panel)?);
        needs.extend(match panel {
            Some(panel) => panel.needs(session, &open)?,
            None => needs_in_ledger(session, &open)?,
        });
        let member = &self.member;
        let is_covered = |listed: &ListedTask| listed.task.is_covered_by(&needs, session, member);
        self.tasks.shown.retain(|listed| !is_covered(listed));
        if *member == *owner && self.tasks.shown.is_empty() {
            self.tasks.more = 0;
        }
        let listed = needs.into_iter().map(ListedNeed::from);
        self.for_owner = Some(Bounded::first(listed.collect(), limit));
        Ok(())
    }
}

pub(crate) fn with_command(task: Task, outvotable: &BTreeMap<EntryId, Outvotable>) -> ListedTask {
    let instructions = task.instructions();
    let outvotable = match task.kind {
        TaskKind::Revise => outvotable.get(&task.proposal).cloned(),
        _ => None,
    };
    ListedTask {
        task,
        advice: instructions.advice,
        command: instructions.command,
        warning: instructions
            .warning
            .or(outvotable.as_ref().map(Outvotable::choice)),
        outvotable,
        charter: None,
    }
}

pub(crate) const EXAMPLES: Examples = &[
    ("git quorum next", "What you can do now."),
    (
        "git quorum next --wait",
        "Vote and land, until something needs your judgement.",
    ),
    (
        "git quorum next 1f3a",
        "What that change needs from its author.",
    ),
    (
        "git quorum next --member bob --all",
        "Everything that waits for bob.",
    ),
];

pub(crate) const DATA: Data = Data::either::<WithPanel<Listed>, ChangeTask>();

pub(crate) fn run(args: NextArgs) -> CommandResult {
    if let Some(id) = &args.id {
        return super::next_of_change::run(id);
    }
    if args.wait {
        return wait(args);
    }
    let mut session = shell::open_session_to_read()?;
    let owner = configured_owner(&session.repo)?;
    let mut panel = panel::of_clone(&session.repo);
    let is_elsewhere = panel_health::catch_up_from_forge(&mut session, panel.as_deref())?;
    let is_on_terminal = std::io::stdout().is_terminal();
    let has_watcher = session
        .member()?
        .is_some_and(|it| is_watching(&session.repo, &it, Mark::Exchanges));
    if !is_elsewhere && (owner.is_some() || (is_on_terminal && !has_watcher)) {
        panel_health::catch_up(&mut session, panel.as_deref())?;
    }
    if args.dismiss
        && let Some(panel) = &mut panel
    {
        panel.dismiss_notices(&session)?;
    }
    let limit = if args.all { usize::MAX } else { TASKS_SHOWN };
    // An agent pays for each character, and a person does not.
    let room = if args.all || is_on_terminal {
        usize::MAX
    } else {
        ROOM
    };
    let mut person = None;
    let member = match (args.member, &owner) {
        // The clone on a server has no member of its own.
        (None, Some(owner)) if session.member()?.is_none() => Some(owner.to_string()),
        (None, _) => {
            person = shell::person_at_terminal(&session)?;
            person.as_ref().map(MemberName::to_string)
        }
        (asked, _) => asked,
    };
    let mut answer = list(&session, member.as_deref(), limit)?;
    answer.view.is_synced = is_on_terminal;
    if person.is_some() {
        answer.view.of_worktree = Some(Box::new(list(&session, None, limit)?.view));
    }
    if let Some(owner) = owner {
        answer
            .view
            .add_needs(&session, &owner, panel.as_deref(), limit)?;
    }
    let answer = WithPanel::answer(answer, panel);
    // People see the command beside each task.
    Ok(reply(answer, |it| text_with_panel(it, room), never)?.showing_next(NextLine::InText))
}

/// Returns what waits for a member, or else for the member of this working tree.
fn list(session: &Session, member: Option<&str>, limit: usize) -> Result<Answer<Listed>, Failure> {
    let found = next(session, member, limit)?;
    let outvotable = outvotable_among(session, &found.view.tasks.shown)?;
    let mut answer = found.map(|agenda| Listed::of(agenda, &outvotable));
    let listed = &mut answer.view;
    if listed.tasks.shown.is_empty() && listed.waiting > 0 {
        listed.add_own(&session.open_proposals(usize::MAX)?.shown);
    }
    for view in changes_with_agents(session)? {
        if view.proposer != listed.member {
            listed.with_agents.extend(OpenChange::of(&view));
        }
    }
    listed.add_charters(&session.loaded.tally);
    listed.dormant = NonZeroUsize::new(dormant_count(session, Some(&listed.member)));
    listed.forge_branches = forge_branches(session)?;
    Ok(answer)
}

/// Adds what the panel works on. The owner's needs say what is wrong with it.
fn text_with_panel(listed: &WithPanel<Listed>, room: usize) -> Text {
    let mut lines = vec![text_with_needs(&listed.view, room)];
    for change in &listed.view.with_agents {
        lines.push(Text::from(format!(
            "{} {}",
            change.change_id.short(),
            change.waits_for
        )));
    }
    if let Some(author) = &listed.view.of_worktree
        && !author.tasks.shown.is_empty()
    {
        lines.push(Text::from(format!(
            "for {} in this worktree:",
            author.member
        )));
        lines.push(text(author, room));
    }
    lines.extend(listed.view.dormant.map(texts::proposal::dormant));
    if let Some(panel) = &listed.panel {
        lines.extend(panel.work_lines(listed.view.for_owner.is_some()));
    }
    Text::lines(lines)
}

fn text_with_needs(listed: &Listed, room: usize) -> Text {
    let Some(needs) = &listed.for_owner else {
        let troubles = texts::request::troubles(&listed.forge_branches);
        let unread = listed.unread.iter().map(unread_text);
        return Text::lines(
            std::iter::once(text(listed, room))
                .chain(unread)
                .chain(troubles),
        );
    };
    let mut lines = Vec::new();
    if !listed.tasks.shown.is_empty() || !listed.stacked.is_empty() {
        lines.push(text(listed, room));
    }
    if lines.is_empty() && needs.shown.iter().all(ListedNeed::is_notice) {
        let others = waiting_text(listed.waiting).map_or(String::new(), |it| format!("; {it}"));
        lines.push(Text::from(format!("nothing needs you{others}")));
    }
    if !needs.shown.is_empty() {
        lines.push(needs::lines(needs));
    }
    Text::lines(lines)
}

fn wait(args: NextArgs) -> CommandResult {
    let request = AwaitTasks {
        since: args.since.unwrap_or_default().parse()?,
        timeout: Duration::from_secs(args.timeout),
        limit: if args.all {
            usize::MAX
        } else {
            NEW_TASKS_SHOWN
        },
    };
    let options = WriteOptions {
        member: args.member,
        key: args.key.map(Into::into),
        agent: args.agent,
        ..WriteOptions::default()
    };
    let repo = shell::open_repo()?;
    let waited = await_news(&repo, &shell::context(), &options, &request)?;
    let found = waited.answer;
    let mut listed = Listed {
        state: Some(found.view.state),
        news: Some(waited.news),
        feedback: waited.feedback.clone(),
        ..Listed::of(found.view.agenda, &waited.outvotable)
    };
    if listed.tasks.shown.is_empty() {
        listed.add_own(&waited.open);
    }
    let mut text = String::new();
    for message in feedback::lines(&listed.feedback) {
        text += &format!("{}\n", message.plain());
    }
    text += &inbox_text(&listed);
    let mut next_line = NextLine::Command;
    if !listed.tasks.shown.is_empty() {
        text.push_str("\ndo that first, and then wait for further tasks");
    } else if let Some(step) = &found.next {
        // An idle member gets this output again and again, so it has one line.
        text.push_str(&format!("; next: {}", step.text));
        next_line = NextLine::InText;
    }
    let answer = Answer::yes(listed).next(found.next).notes(found.notes);
    let result = reply(answer, |_| Text::from(text), never)?.showing_next(next_line);
    feedback::delivering(Ok(result), waited.feedback, &repo)
}

/// What landed and what failed, the new tasks, and a line about all others.
fn inbox_text(listed: &Listed) -> String {
    let mut lines = Vec::new();
    let mut rest = Vec::new();
    let no_news = News::default();
    let news = listed.news.as_ref().unwrap_or(&no_news);
    for change in &news.landed {
        let title = quoted_title(&change.title, title_chars(LANDED_CHARS));
        lines.push(format!(
            "your change {} {title} has landed",
            change.change_id.short()
        ));
    }
    if let Some(state) = &listed.state {
        lines.extend(state.outage.iter().map(outage_line));
        if let Some(reason) = &state.not_landed {
            lines.push(format!("could not land: {}", quote::continued(reason)));
        }
        let shown_before = state
            .still_due
            .saturating_sub(usize::from(news.is_landing_left));
        if shown_before > 0 {
            let earlier = counted(shown_before, "earlier task");
            rest.push(format!(
                "{earlier} still due, which `git quorum next` lists"
            ));
        }
    }
    for mut shown in listed.tasks.shown.iter().cloned() {
        let findings = &mut shown.task.findings;
        findings.retain(|it| !listed.feedback.has_finding(it));
        lines.push(line(&shown, usize::MAX));
    }
    if listed.tasks.shown.is_empty() {
        let what = if rest.is_empty() { "due" } else { "new" };
        rest.insert(0, format!("nothing {what}"));
        if news.own_open > 0 {
            rest.push(format!(
                "{} of yours still open",
                counted(news.own_open, "change")
            ));
        } else if !news.landed.is_empty() {
            rest.push("none of your changes is open".to_owned());
        }
        rest.extend(listed.own_text());
        rest.extend(waiting_text(listed.waiting.saturating_sub(news.own_open)));
        if news.is_landing_left {
            rest.push("a decided change has yet to land".to_owned());
        }
        if news.was_idle {
            rest.push("the team was idle".to_owned());
        } else if news.own_open == 0 && !news.landed.is_empty() {
            // Agents took the landing of their own work for the end of their loop.
            rest.push("others may still need your reviews".to_owned());
        }
    } else if listed.tasks.more > 0 {
        rest.insert(0, format!("… and {} more", listed.tasks.more));
    }
    if !rest.is_empty() {
        lines.push(rest.join("; "));
    }
    lines.join("\n")
}

/// Since when syncs fail, and why.
pub(crate) fn outage_line(Outage { since, reason }: &Outage) -> String {
    format!("no sync since {since}: {}", quote::continued(reason))
}

fn waiting_text(waiting: usize) -> Option<String> {
    match waiting {
        0 => None,
        1 => Some("1 proposal waits for others".to_owned()),
        more => Some(format!("{more} proposals wait for others")),
    }
}

fn unread_text(unread: &Bounded<Drawn>) -> Text {
    let mut lines = vec![Text::from(
        "landed without you, to read when you like (approve one to clear it):",
    )];
    for change in &unread.shown {
        let title = quoted_title(&change.title, TITLE_CHARS);
        lines.push(Text::from(format!(
            "  {title}: git quorum show {}",
            change.change_id.short()
        )));
    }
    lines.extend(Text::left_out(unread.more, "more: git quorum next --all"));
    Text::lines(lines)
}

/// The tasks that fit in `room` characters, how many more there are, and how much waits for others.
pub(crate) fn text(listed: &Listed, room: usize) -> Text {
    const STACKED_SHOWN: usize = 2;
    if listed.stacked.is_empty() {
        return tasks_text(listed, room);
    }
    let pairs = listed
        .stacked
        .iter()
        .map(|it| format!("{} waits for {}", it.id.short(), it.waits_for.short()));
    let line = format!("stacked: {}", quote::first_few(pairs, STACKED_SHOWN));
    Text::lines([
        tasks_text(listed, room.saturating_sub(line.len())),
        Text::from(line),
    ])
}

fn tasks_text(listed: &Listed, room: usize) -> Text {
    let waiting = waiting_text(listed.waiting);
    let tasks = &listed.tasks;
    if tasks.shown.is_empty() {
        let others = waiting.map_or(String::new(), |waiting| format!("; {waiting}"));
        let mut line = format!("nothing waits for {} here{others}", listed.member);
        for own in listed.own_text() {
            line += &format!("; {own}");
        }
        if !listed.is_synced {
            line += "; to fetch what is new: git quorum sync";
        }
        return Text::from(line);
    }
    let mut used = 0_usize;
    let mut lines = Vec::new();
    for task in &tasks.shown {
        let shown = line(task, REASON_CHARS);
        used = used.saturating_add(shown.chars().count() + 1);
        // The first task is shown even if it does not fit.
        if used > room && !lines.is_empty() {
            break;
        }
        lines.push(Text::from(shown));
    }
    let more = tasks.shown.len() - lines.len() + tasks.more;
    lines.extend(Text::left_out(more, "more: git quorum next --all"));
    if let Some(waiting) = waiting {
        lines.push(Text::from(waiting));
    }
    Text::lines(lines)
}

/// The start of a title in quotation marks, which it cannot close.
fn quoted_title(title: &str, longest: usize) -> String {
    Untrusted(&start_of(title, longest)).quoted()
}

/// Returns how long a title may be in a line that has so many other characters.
fn title_chars(others: usize) -> usize {
    let width = shell::terminal_width().unwrap_or(0);
    width.saturating_sub(others).max(TITLE_CHARS)
}

/// A task in one line: what, why, and the command. Its findings or its charter follow.
fn line(listed: &ListedTask, longest_reason: usize) -> String {
    format!(
        "{}: {}{}",
        summary(listed, longest_reason),
        advice(listed),
        details(listed)
    )
}

/// What a task is, and why it is due.
pub(crate) fn summary(listed: &ListedTask, longest_reason: usize) -> String {
    let untitled = summary_with(listed, longest_reason, "\"\"".to_owned());
    let others = format!("{untitled}: {}", advice(listed)).chars().count();
    let title = quoted_title(&listed.task.title, title_chars(others));
    summary_with(listed, longest_reason, title)
}

fn summary_with(listed: &ListedTask, longest_reason: usize, mut title: String) -> String {
    let task = &listed.task;
    let mut author = task.proposer.to_string();
    if let Some(request) = &listed.task.request {
        title = format!("#{} {title}", request.number);
        author = request.real_author(&task.proposer);
    } else if let Some(branch) = &task.branch {
        author = format!("branch {} ({author})", quote::line(branch));
    }
    let what = match task.kind {
        TaskKind::Unblock => format!("unblock {title}"),
        TaskKind::Review => format!("review {title} by {author}"),
        TaskKind::Check => format!("check {title}"),
        TaskKind::Answer => format!("answer {title}"),
        TaskKind::Revise if listed.outvotable.is_some() => format!("{title} has a rejection"),
        TaskKind::Revise => format!("fix {title}"),
        TaskKind::ProposeAgain => format!("propose {title} again"),
        TaskKind::Propose => format!("propose the stacked {title}"),
        TaskKind::Vote => format!("send your automatic vote on {title}"),
        TaskKind::Land => format!("land {title}"),
        TaskKind::SpotCheck => format!("spot-check the decided {title} by {author}"),
        TaskKind::Comment => format!("read a comment on {title}"),
        TaskKind::Question => format!("read the question {title} by {author}"),
    };
    // The findings follow in full, so their start would only repeat them.
    let reason = if task.reason.is_empty() || !task.findings.is_empty() {
        String::new()
    } else {
        format!(" ({})", reason_text(task, longest_reason))
    };
    what + &reason
}

fn reason_text(task: &Task, longest: usize) -> String {
    if matches!(task.kind, TaskKind::ProposeAgain | TaskKind::Unblock) {
        // This reason quotes what it cites. The file and the line of a conflict come last.
        return start_with_quotations(&task.reason, longest.max(CONFLICT_CHARS));
    }
    // A member's words follow her name and a colon, so they always get quotation marks.
    Untrusted(&start_of(&task.reason, longest)).last_field()
}

/// The command of a task, with what the member does before or after it.
pub(crate) fn advice(listed: &ListedTask) -> String {
    if let Some(outvotable) = &listed.outvotable {
        return outvotable.choice();
    }
    let words = listed.advice.as_ref().unwrap_or(&listed.command);
    words.replace('\n', "\n  ")
}

/// The lines below a task.
pub(crate) fn details(listed: &ListedTask) -> String {
    let mut text = String::new();
    if let Some(CharterToReview { changes, approval }) = &listed.charter {
        text += &texts::patch::indented(changes);
        text += &format!("\n  if you agree with all of it: {approval}");
    }
    for signed in &listed.task.findings {
        text += &Untrusted(&format!("{}, {}", signed.member, signed.finding)).barred();
        match (signed.finding.line, &signed.source) {
            (Some(line), Some(source)) => text += &texts::patch::cited_line(line, false, source),
            (None, Some(source)) => text += &texts::patch::removed_line(source),
            (_, None) => {}
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listed(count: usize, waiting: usize) -> Listed {
        let title = "A title that is as long as a title may be ".repeat(4);
        let author = "a-member-with-a-name-of-32-bytes".parse().unwrap();
        let task = |number| {
            let mut task = Task::to_review(EntryId::new([number; 32]), &title, &author);
            task.reason = "a reason that goes on and on ".repeat(9);
            task
        };
        let tasks = (0..count).map(|number| task(u8::try_from(number).unwrap()));
        Listed::of(
            Agenda {
                untested: Default::default(),
                member: "bob".parse().unwrap(),
                tasks: Bounded::first(tasks.collect(), TASKS_SHOWN),
                waiting,
                stacked: Vec::new(),
                unread: None,
            },
            &BTreeMap::new(),
        )
    }

    #[test]
    fn the_answer_has_at_most_500_characters() {
        let listed = listed(10, 100);
        let text = text(&listed, ROOM).plain();
        assert!(text.chars().count() < 500, "{text}");
        assert!(text.contains("more: git quorum next --all"), "{text}");
        assert!(text.ends_with("100 proposals wait for others"), "{text}");
    }

    #[test]
    fn an_answer_without_tasks_has_one_line() {
        let text = |waiting| text(&listed(0, waiting), ROOM).plain();
        assert_eq!(
            text(0),
            "nothing waits for bob here; to fetch what is new: git quorum sync"
        );
        assert_eq!(
            text(2),
            "nothing waits for bob here; 2 proposals wait for others; to fetch what is \
             new: git quorum sync"
        );
    }
}
