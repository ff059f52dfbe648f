//! `git quorum propose`: proposes a value of a protected ref.

use std::ops::ControlFlow;
use std::time::{Duration, Instant};

use git_quorum_core::charter::RefName;
use git_quorum_repository::hint::{Hint, Rank};
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::counted;
use git_quorum_team::agent_program::Agent;
use git_quorum_team::changes::planning::branch_change::{Head, pin_target, stopped_halfway};
use git_quorum_team::changes::planning::proposal_step::waits_for_others;
use git_quorum_team::changes::proposing::outside_request::propose_request;
use git_quorum_team::changes::proposing::owners_override::OwnersOverride;
use git_quorum_team::changes::proposing::plan_view::{LeftBehind, PlanView};
use git_quorum_team::changes::proposing::propose::{Propose, Proposed, Target, submit};
use git_quorum_team::changes::proposing::propose_branch::{
    NewCommits, plan_branch, propose_branch,
};
use git_quorum_team::changes::standing::blocker::Blocker;
use git_quorum_team::changes::standing::origins::Origins;
use git_quorum_team::changes::standing::pending::record_owed;
use git_quorum_team::changes::standing::proposal::ProposalView;
use git_quorum_team::changes::standing::value::Stage;
use git_quorum_team::delivery::mailbox::is_reachable;
use git_quorum_team::runtime::propose_wait::{
    Awaited, DEFAULT_TIMEOUT, ProposeWait, propose_and_wait,
};
use git_quorum_team::session::author::with_proposer;
use git_quorum_team::{Answer, Code, Context, Error, Note, Outcome, Session, WriteOptions, hints};
use schemars::JsonSchema;
use serde::Serialize;

use crate::cli::output::note_if_possible;
use crate::cli::panel::{self, Panel};
use crate::cli::panel_health::WithPanel;
use crate::cli::reply::{never, reply, with_hint};
use crate::cli::shell::{self, WriteArgs};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::{parse_line, parse_text, text_input};
use crate::cli::{CommandResult, feedback, presentation, progress, reservation, texts};

/// How many changed files the output names.
const FILES_NAMED: usize = 3;

/// How long `--wait` waits before it explains why nothing happens.
const EXPLAIN_AFTER: Duration = Duration::from_secs(10);

/// The option with which a wait outlasts a person's absence.
const LONG_WAIT: &str = "--timeout 3600";

/// Propose a commit for a protected branch.
///
/// The command signs the proposal, approves it, and pushes it. Undecided commits of another member
/// become part of your change only with --keep-commits or --revive. It then signs no approval or
/// override unless you have approved them. Read the change with `show`, and approve it then. --wait
/// returns at once for that (9).
///
/// If the branch has moved and Git merges cleanly, the command builds that merge; the working tree
/// stays as it is. A conflict has exit status 4. So do an amended commit that has landed, work on
/// top of a withdrawn or replaced change, and a merge that would bring another protected branch
/// along. Repeating the command creates no second proposal. Nor does a clean rebase, which keeps
/// your approvals.
///
/// Under linear history, your commits are squashed into one, on top of the protected branch. Their
/// messages become the description. A merge of another protected branch keeps its commits. At a
/// merge of other history, choose --keep-commits or --squash. A tag or a new branch starts at a
/// commit that has landed.
///
/// The command uploads no commit that adds a token, a private key or another credential of a known
/// format, in a file or in its message. The same holds for a new file such as `.env`.
///
/// A commit that is built on an open proposal is stacked, and lands after that one. From format 5 on,
/// it is public at once, so members review all changes of a stack together. In earlier formats,
/// nothing is signed until the lower change is decided.
///
/// The command plans the whole branch. It revises each change that you have amended, rebased, split or
/// folded, and names each one that the branch no longer has. --dry-run prints that plan.
///
/// New commits on top are a new change. They revise the top change instead if that has a rejection or
/// a failed check and you repeat its title, or if it cannot land and you give no title. --replaces and
/// --new say which you mean. One entry withdraws the old proposal and makes the new one.
///
/// With --wait, the command returns when the change has landed (exit status 0). It returns earlier
/// if a member objects or a check fails (6), the time is over (8), or the change needs the owner
/// (9). If you run it again, it waits for the same change, or replaces it if the branch has new
/// commits. After the landing, a clean branch moves to the landed commit.
///
/// After `start`, changes of the same lines take turns. Yours is pending (8) until its turn comes,
/// and only then are you told to resolve a conflict (4). Do not merge before that.
///
/// If a forge merges the branch, your commits become one commit on top of their merge base. Once it is
/// approved, the panel opens a pull request, waits for CI, and merges it. Such a change cannot be
/// stacked, and --rewrite, --delete, --ratify and --keep-commits do not apply.
#[derive(Debug, clap::Args)]
pub(crate) struct ProposeArgs {
    /// The commit to propose.
    #[arg(default_value = "HEAD")]
    commit: String,
    /// Propose this pull request of an outsider, with its author and title. You do not approve it by
    /// that, and its code runs only after the approval. Run it again to take over new commits.
    #[arg(long, value_name = "N", conflicts_with_all = ["commit", "delete", "rewrite", "merge", "overrides", "new"])]
    request: Option<u64>,
    /// With --request: the file with a token that reads a private repository [default: the token of gh].
    #[arg(long, value_name = "FILE", requires = "request")]
    token_file: Option<std::path::PathBuf>,
    /// The protected ref [default: that of the replaced proposal, the protected branch that the
    /// commit was made on, or the only one].
    #[arg(long, value_name = "REF")]
    onto: Option<String>,
    /// Withdraw this proposal of yours and propose the commit in its place; the first digits of
    /// its id are enough. Implies --merge, unless that proposal rewrites history.
    #[arg(long, value_name = "ID")]
    replaces: Option<String>,
    /// Make the commits at the top of the branch a new change, and leave its last change as it is.
    #[arg(long, conflicts_with = "replaces")]
    new: bool,
    /// Print what would become of each change of the branch. Signs nothing, and runs no hook.
    #[arg(long, conflicts_with_all = ["wait", "rewrite", "delete", "overrides"])]
    dry_run: bool,
    /// A title for reviewers: one line, at most 200 bytes
    /// [default: the title of the replaced change, or the subject of a commit]. Under linear history it
    /// becomes the subject, but a single commit keeps its own after `start` or with --keep-commits.
    #[arg(short = 'm', long, value_name = "TITLE", value_parser = parse_line)]
    title: Option<String>,
    /// Wait until the change has landed, or needs you or the owner.
    #[arg(long, conflicts_with = "local")]
    wait: bool,
    /// With --wait: return after this many seconds [default: 90].
    #[arg(long, value_name = "S", requires = "wait")]
    timeout: Option<u64>,
    /// With --wait: run the failed checks once more, if you think that a test is flaky. This works
    /// once for a change, and the evidence shows it.
    #[arg(long, requires = "wait")]
    retry: bool,
    /// A description for reviewers, at most 16384 bytes [default with --replaces: the old one].
    #[arg(long, value_name = "TEXT", value_parser = parse_text)]
    description: Option<String>,
    /// Read the description from a file, or from standard input if it is -.
    #[arg(short = 'F', long, value_name = "FILE", conflicts_with = "description")]
    file: Option<std::path::PathBuf>,
    /// Merge the ref's value into the commit first, even where that needs your consent. Fails on a
    /// conflict.
    #[arg(long, conflicts_with_all = ["rewrite", "delete"])]
    merge: bool,
    /// Propose a commit that does not contain the ref's value.
    #[arg(long, conflicts_with = "delete")]
    rewrite: bool,
    /// Propose the commits as they are, and now: do not make one commit of them, and do not wait for
    /// an open proposal among them. Also lets a tag or a new branch start at a commit that has not
    /// landed.
    #[arg(long, conflicts_with = "delete")]
    keep_commits: bool,
    /// Under linear history, make one commit also of the history that the branch has merged.
    #[arg(long, conflicts_with_all = ["keep_commits", "rewrite", "delete"])]
    squash: bool,
    /// Upload the commits although they add something that looks like a credential, such as a key
    /// for tests. Reviewers get a warning.
    #[arg(long, conflicts_with = "delete")]
    allow_credentials: bool,
    /// Also propose the commits of a change that was closed, withdrawn, replaced or dropped by a
    /// rewrite.
    #[arg(long, conflicts_with_all = ["rewrite", "delete"])]
    revive: bool,
    /// Propose to delete the ref.
    #[arg(long)]
    delete: bool,
    /// A question whose decided answer the proposal rests on: its short name, or the first digits
    /// of its id. Repeat for each.
    #[arg(long, value_name = "QUESTION")]
    because: Vec<String>,
    /// Accept that the ref was moved without a decision. Reviewers see that move.
    #[arg(long)]
    ratify: bool,
    /// Propose conflict markers, a link that leaves the repository, or a submodule that other clones
    /// cannot fetch. Reviewers are warned of it, and a panel leaves it to its owner.
    #[arg(long)]
    ask_owner: bool,
    /// Do not approve the proposal at once.
    #[arg(long)]
    no_approve: bool,
    /// Approve with an override, in place of a quorum. Its reason is the description. Without one, -m
    /// gives the reason, and the change keeps its title. In a clone with an owner, she signs the override.
    #[arg(long = "override", conflicts_with = "no_approve")]
    overrides: bool,
    #[command(flatten)]
    write: WriteArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum propose",
        "Propose HEAD for the only protected branch, under the subject of its commit.",
    ),
    (
        "git quorum propose --wait -m 'Say hello'",
        "Propose HEAD, and wait for the result. Run it again after a fix.",
    ),
    (
        "git quorum propose topic --onto main --merge -m 'Take in topic'",
        "Propose topic, merged with what main is.",
    ),
    (
        "git quorum propose --replaces 1f3a",
        "Propose HEAD in place of your proposal 1f3a, after a review.",
    ),
    (
        "git quorum propose --request 7",
        "Propose an outsider's pull request.",
    ),
    (
        "git quorum propose --dry-run",
        "Show which changes of your branch would be kept, revised or new.",
    ),
    (
        "git quorum propose v1.0 --onto refs/tags/v1.0 -m 'Release 1.0' -F notes.md",
        "Propose a protected tag, described in a file.",
    ),
    (
        "git quorum propose --delete --onto old -m 'Drop old'",
        "Propose that a protected branch be deleted.",
    ),
];

/// What was proposed, and what became of the other changes of the branch.
#[derive(Debug, Serialize, JsonSchema)]
struct ProposedBranch {
    #[serde(flatten)]
    proposed: Proposed,
    #[serde(flatten)]
    plan: PlanView,
}

pub(crate) const DATA: Data = Data::Schema(|generator| {
    let signed = generator.subschema_for::<ProposedBranch>();
    let awaited = generator.subschema_for::<WithPanel<Awaited>>();
    let planned = generator.subschema_for::<PlanView>();
    schemars::json_schema!({"anyOf": [signed, awaited, planned]})
});

pub(crate) fn run(args: ProposeArgs) -> CommandResult {
    let has_text = args.description.is_some() || args.file.is_some();
    let text = text_input(args.description, args.file.as_deref())?;
    let target = if args.delete {
        Target::Delete
    } else if args.merge {
        Target::Merge(args.commit)
    } else if args.rewrite {
        Target::Rewrite(args.commit)
    } else {
        Target::Commit(args.commit)
    };
    let (context, write) = (shell::context(), args.write.into());
    let mut owner = None;
    if args.overrides {
        owner = OwnersOverride::open(&shell::open_repo()?, &context, &write)?;
    }
    // The table of changes would otherwise show her reason in place of the title.
    let (title, reason) = match args.title {
        Some(words) if args.overrides && !has_text => (None, Some(words)),
        title => (title, None),
    };
    let mut request = Propose {
        onto: args.onto,
        target,
        replaces: args.replaces,
        title,
        reason,
        text: has_text.then_some(text),
        because: args.because,
        ratify: args.ratify,
        approve: !args.no_approve,
        keep_commits: args.keep_commits,
        squashes: args.squash,
        allows_credentials: args.allow_credentials,
        revives: args.revive,
        overrides: args.overrides && owner.is_none(),
        asks_owner: args.ask_owner || owner.is_some(),
        joins_queue: args.wait && !args.overrides,
        merges_if_moved: true,
        is_new: args.new,
    };
    if let Some(number) = args.request {
        take_request(
            &shell::open_session(&context)?,
            number,
            args.token_file.as_deref(),
            &mut request,
        )?;
    }
    if args.wait {
        let repo = shell::open_repo()?;
        let order = ProposeWait {
            request,
            asks_for_retry: args.retry,
            timeout: args.timeout.map_or(DEFAULT_TIMEOUT, Duration::from_secs),
        };
        return run_and_wait(&repo, &order, (&context, &write), owner);
    }
    let repo = pin_target(&shell::open_repo()?, &request.target)?;
    let head = Head::of_target(&repo, &request.target)?;
    // Only a conflict counts here, so that `git rebase --exec` can propose each commit of a stack.
    if repo.is_at_conflict()? && head == Head::read(&repo, "HEAD")? {
        return Err(stopped_halfway().into());
    }
    let session = Session::open(repo, &context)?;
    if args.dry_run
        && let Some(head) = &head
    {
        let (plan, _) = with_proposer(session, &context, &write, |writer| {
            plan_branch(writer, &context, head, &request, NewCommits::Stack)
        })?;
        return print_plan(plan);
    }
    let (submitted, mut writer) = with_proposer(session, &context, &write, |writer| match &head {
        Some(head) => propose_branch(writer, &context, head, &request, NewCommits::Stack),
        None => submit(writer, &context, &request),
    })?;
    if let Some(owner) = owner {
        owner.sign(submitted.id, request.reason_of_override())?;
        writer.workspace_mut().session.reload()?;
    }
    let plan = submitted.plan.clone();
    let mut answer = submitted.answer(&writer)?;
    let session = writer.session();
    answer.view.proposal = Origins::of(session)?.label(answer.view.proposal);
    record_owed(session, &*context.clock, [&answer.view.proposal]);
    // If every voter only waited for her own change, nobody would review.
    if waits_for_others(session, &answer.view.proposal, writer.member())
        && session.charter()?.1.votes(writer.member())
    {
        answer.next = Some(hints::await_tasks(None));
    }
    let line =
        landed_commit_text(session, &answer.view).unwrap_or_else(|| commit_text(&answer.view));
    let text = |it: &ProposedBranch| {
        let lower = it.plan.touched_lines().into_iter().map(Text::from);
        Text::lines(lower.chain([text_with(&it.proposed, &line)]))
    };
    reply(
        answer.map(|proposed| ProposedBranch { proposed, plan }),
        text,
        never,
    )
}

/// Turns a proposal into that of an outsider's pull request.
fn take_request(
    session: &Session,
    number: u64,
    token_file: Option<&std::path::Path>,
    proposal: &mut Propose,
) -> Result<(), Error> {
    let Some(remote) = session.repo.ledger_remote()? else {
        let message = "This clone has no remote from which to fetch a pull request.";
        return Err(Error::new(Code::NoRemote, message).hint("add the forge as its remote"));
    };
    let details = match reservation::request_details(session, &remote, number, token_file) {
        Ok(details) => Some(details),
        Err(error) if token_file.is_some() => return Err(error),
        // Git alone is enough on any forge, and for a private repository without a token.
        Err(_) => None,
    };
    propose_request(session, &remote, number, details, proposal)
}

fn print_plan(plan: PlanView) -> CommandResult {
    let warnings = Vec::from_iter(plan.left_behind.iter().map(LeftBehind::warning));
    let answer = Answer::yes(plan).notes(warnings.into_iter().map(Note::ToDo));
    let text = |it: &PlanView| Text::lines(it.levels.iter().map(|level| Text::from(level.line())));
    reply(answer, text, never)
}

fn run_and_wait(
    repo: &Repo,
    order: &ProposeWait,
    writing: (&Context, &WriteOptions),
    owner: Option<OwnersOverride>,
) -> CommandResult {
    let presentation = presentation::of(repo)?;
    let mut must_explain = !shell::is_json();
    let mut must_explain_landing = must_explain;
    let mut must_tell_rejection = !shell::is_json();
    let started = Instant::now();
    let warn = |warning: &str| note_if_possible(warning.to_owned());
    let mut answer = propose_and_wait(repo, writing, order, owner, warn, |so_far, not_landed| {
        if let Some(why) = not_landed
            && must_explain_landing
        {
            must_explain_landing = false;
            must_explain = false;
            presentation.explain_wait(format!("The landing fails, and is tried again: {why}"));
        }
        let panel = panel::of_clone(repo);
        let is_reading = panel
            .as_ref()
            .is_some_and(|it| it.is_reading(&so_far.proposal));
        if so_far.may_get_findings && !is_reading {
            return ControlFlow::Break(());
        }
        let summary = texts::progress::summary(so_far, panel.as_deref());
        if must_tell_rejection && so_far.outvotable.is_some() {
            must_tell_rejection = false;
            must_explain = false;
            note_if_possible(summary.clone());
        }
        if must_explain && so_far.stage == Stage::Pending && started.elapsed() >= EXPLAIN_AFTER {
            must_explain = false;
            let advice = advice_on_waiting(&so_far.proposal);
            presentation.explain_wait(format!("{summary}\nStill waiting. {advice}"));
        }
        progress::say(&summary);
        let vital = presentation.vital_panel(panel.as_deref());
        if vital.is_some_and(|it| it.cannot_run() || it.is_frozen()) {
            return ControlFlow::Break(());
        }
        ControlFlow::Continue(())
    })?;
    let delivery = panel::await_delivery(repo, &answer.view.progress);
    let panel = panel::of_clone(repo);
    let mut repair = None;
    if let Some(panel) = presentation.vital_panel(panel.as_deref())
        && answer.view.progress.stage == Stage::Pending
    {
        repair = blame_panel(&mut answer, panel);
    }
    if panel.is_none() && answer.view.progress.stage == Stage::Pending {
        let session = Session::open(repo.clone(), writing.0)?;
        answer.notes.extend(session.note_on_panel_elsewhere()?);
    }
    // Only the panel knows which checks fail on a protected branch itself.
    let notes = panel.as_deref().map_or_else(Vec::new, Panel::red_checks);
    let feedback = answer.view.feedback.clone();
    if answer.view.progress.stage == Stage::Pending {
        repair = repair.or(feedback::reply_step(&feedback));
        if answer.view.progress.awaits_only_people {
            match &writing.0.coding_agent {
                Some(agent) => {
                    answer.next = Some(step_while_people_decide(repo, agent, answer.next.as_ref()));
                }
                // A script may follow the step, and must not hang for an hour.
                None => answer.notes.push(Note::ToDo(format!(
                    "Only a person is missing, which can take hours. To wait that long, add {LONG_WAIT}."
                ))),
            }
        }
    }
    let result = reply(
        WithPanel::answer(answer, panel),
        |it| texts::progress::awaited(&it.view, it.panel.as_deref(), delivery),
        |it| {
            let stopped = it.view.stopped_above.as_ref().unwrap_or(&it.view.progress);
            texts::progress::summary(stopped, it.panel.as_deref())
        },
    );
    let result =
        with_hint(result, repair).map_err(|failure| failure.with_notes(notes).shown_as_result());
    feedback::delivering(result, feedback, repo)
}

/// Returns what an agent does in place of the `usual` step, which would call its model for each wait.
fn step_while_people_decide(repo: &Repo, agent: &Agent, usual: Option<&Hint>) -> Hint {
    if is_reachable(repo, agent) {
        return Hint::words(
            "only a person is missing, so do other work or end your turn. You are told when this change \
             needs you",
        );
    }
    let words =
        "tell your user that this change waits for a person, and then keep one long wait running";
    match usual.and_then(|hint| hint.command.as_ref()) {
        Some(command) => Hint::after(words, format!("{command} {LONG_WAIT}")),
        None => Hint::words(format!("{words}: the same command, with {LONG_WAIT}")),
    }
}

fn advice_on_waiting(change: &ProposalView) -> &'static str {
    match change.status.blocker() {
        Some(Blocker::Reviews) => {
            "If nothing happens, ask the members to review it (`git quorum review`)."
        }
        Some(Blocker::Checks) => {
            "If nothing happens, ask the testers to keep `git quorum team watch` running. If one \
             is away, the next one takes over, by default after a minute."
        }
        _ => "If nothing happens, ask the voters to keep `git quorum team watch` running.",
    }
}

/// A change is not pending if its panel does not run, or fails and works on nothing. Waiting again
/// would not help. Returns what does.
fn blame_panel(answer: &mut Answer<Awaited>, panel: &dyn Panel) -> Option<Hint> {
    let (reason, next) = panel.stall()?;
    let progress = &mut answer.view.progress;
    (progress.stage, progress.reason) = (Stage::NeedsPerson, Some(reason));
    answer.outcome = Outcome::No(Code::NeedsPerson);
    Some(next.ranked(Rank::Obstacle))
}

/// The proposed commit and what it changes. The author then sees at once if the wrong commit was
/// checked out.
fn commit_text(proposed: &Proposed) -> String {
    let Some(commit) = proposed.proposal.to else {
        return String::new();
    };
    let files = &proposed.files;
    let count = files.shown.len() + files.more;
    let names = quote::first_few(files.shown.iter().map(quote::path), FILES_NAMED);
    let names = match count {
        0 => String::new(),
        _ => format!(": {names}"),
    };
    let files = counted(count, "file");
    format!("\n    commit {} changes {files}{names}", commit.short())
}

/// The line for a tag or a new branch at a commit that has landed, whose files are no news.
fn landed_commit_text(session: &Session, proposed: &Proposed) -> Option<String> {
    let commit = session.loaded.named_commit(proposed.id)?.commit;
    let name = proposed.proposal.subject.ref_name()?;
    let objects = session.loaded.objects();
    // The proposal is made, so refs and commits that cannot be read only cost this line.
    let (branch, _) = session
        .protected_branches()
        .ok()?
        .into_iter()
        .find(|(branch, value)| {
            branch != name && objects.is_ancestor(commit, *value).unwrap_or(false)
        })?;
    let verb = if name.as_str().starts_with("refs/tags/") {
        "tags"
    } else {
        "starts at"
    };
    Some(format!(
        "\n    {verb} commit {}, which has landed on {}",
        commit.short(),
        quote::line(RefName::shorten(branch.as_str()))
    ))
}

/// A proposal that was made, as text.
pub(crate) fn proposed_text(proposed: &Proposed) -> Text {
    text_with(proposed, &commit_text(proposed))
}

fn text_with(proposed: &Proposed, commit_line: &str) -> Text {
    let first = if proposed.proposal.status.stack.is_some() {
        "stacked"
    } else if proposed.existing {
        "proposed before"
    } else {
        "proposed"
    };
    let old = proposed.replaces.as_ref();
    let replaced = old.map_or(String::new(), |old| format!(" in place of {}", old.short()));
    let mut proposal = texts::proposal::lines(&proposed.proposal);
    proposal.push_str(commit_line);
    proposal.push_str(&texts::patch::indented(&proposed.changes));
    Text::lines([Text::from(format!("{first}{replaced}")), proposal])
}
