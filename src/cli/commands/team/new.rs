//! `git quorum team new`: makes a ledger, and sets up the members on this machine.

use std::path::PathBuf;

use git_quorum_core::charter::Version;
use git_quorum_core::charter::{CiNames, MemberName};
use git_quorum_repository::analysis::absences::may_be_away;
use git_quorum_repository::hint::{Hint, Rank};
use git_quorum_repository::repo::Repo;
use git_quorum_team::branch_trial::find_tests;
use git_quorum_team::charter::approvals::Approvals;
use git_quorum_team::charter::file::parse_pattern;
use git_quorum_team::charter::policy::parse_kind;
use git_quorum_team::charter::warnings::open_points;
use git_quorum_team::charter::workflow::parse_paths;
use git_quorum_team::runtime::jobs::Protection;
use git_quorum_team::session::own_key::OwnKey;
use git_quorum_team::session::settings_record::{RecordUpdate, TestSettings, update_record};
use git_quorum_team::setup::team::{
    Layout, NewTeam, StartingPoint, Team, check_new_team, new_team,
};
use git_quorum_team::{Answer, Code, Context, Note, Result, Session};
use schemars::JsonSchema;
use serde::Serialize;

use super::ci::CiSetup;
use super::first_tests::{self, Readiness};
use super::instructions::{steps, summary};
use super::left_out::LeftOut;
use super::member_args::Members;
use super::one_person::{self, AGENT, BOX, NewlyMade};
use super::test_advice::advice_on_tests;
use super::{models, plan, protection};
use crate::cli::approver_keys::{ApproverKeys, PassphraseArgs};
use crate::cli::commands::ci_args::CiArgs;
use crate::cli::commands::init::parse_version;
use crate::cli::commands::install;
use crate::cli::commands::policy_args::PolicyArgs;
use crate::cli::commands::watch::earlier_options;
use crate::cli::output::NextLine;
use crate::cli::reply::{never, reply};
use crate::cli::reservation::{self, Reserve};
use crate::cli::run_options::{ReadArgs, host};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, panel, shell};

/// Create a team: its ledger, its hooks, and keys for the members on this machine.
///
/// Without names, it sets up you, your coding agents and a box that tests and lands, all in this
/// clone. It finds and tries the tests, shows its plan, and starts the watcher in the background.
///
/// A member that you give as NAME=KEY works elsewhere, and gets that line from
/// `git quorum join --as NAME --request`. If all members but one work elsewhere, this clone
/// belongs to that one. Otherwise each member on this machine gets a worktree. New keys go to
/// the directory of the sign state. On a terminal, it asks for a passphrase for an approver's key.
///
/// By default, a quorum of the voters must approve each change. With --approvals N, it needs N
/// approvers, or N voters if there are no approvers. The author's own approval counts only if the
/// team has exactly N approvers. Approvers then also decide about the rules. So the voters only test
/// and vote, and one machine can do that alone. With --approvals N or --approver, one rejection
/// stops a change.
///
/// Each change lands as one commit, so what a fix removes never lands. Squashing drops the
/// signatures of commits. With --history merges, commits land as they are.
///
/// Members vote after the last approval, so a quorum of their watchers must be running then. People
/// who are not always online should be approvers.
///
/// With --check or --ci, two changes of one file keep their approvals if their lines merge and the tests
/// pass. That leaves out the files that steer CI, agents and reviews, such as CODEOWNERS.
/// --lines-except adds exceptions, and '**' turns merging off. With --lines or --lists, only those
/// paths are merged.
///
/// Then protect the branch, and keep `git quorum team watch` running. On your own server, run
/// `git --git-dir=. quorum install --server` in the bare repository. On a hosted forge, let only one
/// account push, which runs a watcher. A team in worktrees also works without
/// a server.
///
/// After a failure, run the same command again: it keeps what exists. To restore a deleted
/// worktree, name only its member.
#[derive(Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("tests").args(["check", "workflows", "statuses"]).multiple(true))]
pub(crate) struct NewArgs {
    /// The members: NAME, or NAME=KEY with a public key or its file. With four, one may be faulty.
    #[arg(value_name = "NAME")]
    names: Vec<String>,
    /// What the members are, for the audit: human or agent.
    #[arg(long, value_name = "KIND", default_value = "agent", value_parser = ["human", "agent"], hide_possible_values = true)]
    kind: String,
    /// A member that is a person, in a team that also has agents. Repeat for each.
    #[arg(long, value_name = "NAME", conflicts_with = "kind")]
    human: Vec<String>,
    /// A person who approves, but neither votes nor tests, and so needs no watcher: NAME or NAME=KEY.
    /// Without --approvals, each change needs one approver beside the quorum, and her own proposal
    /// counts. Repeat for each.
    #[arg(long, value_name = "NAME")]
    approver: Vec<String>,
    /// A member who only proposes and comments, such as a coding agent: NAME or NAME=KEY. Repeat for
    /// each.
    #[arg(long, value_name = "NAME")]
    author: Vec<String>,
    /// A model that reads each change after its tests, and before the members do: a preset (claude,
    /// codex, copilot, gemini, llm, opencode), NAME=PRESET, NAME=PRESET:MODEL or NAME=COMMAND. It has
    /// no vote, and the watcher of this clone runs it. Repeat for each.
    #[arg(long, value_name = "REVIEWER")]
    reviewer: Vec<String>,
    /// How many approvals a change needs [default: quorum].
    #[arg(long, value_name = "N|quorum")]
    approvals: Option<Approvals>,
    /// The format version of the ledger. Version 0.11.0 of the program needs 5, and those before 0.9.0
    /// need 3, which has neither --approvals nor public stacks [default: 6].
    #[arg(long, value_name = "VERSION", value_parser = parse_version)]
    format: Option<Version>,
    /// Create clones instead of worktrees, for containers.
    #[arg(long, requires = "names")]
    clones: bool,
    /// Put each member into DIR/NAME [default: CLONE-NAME, beside this clone].
    #[arg(long, value_name = "DIR", requires = "names")]
    dir: Option<PathBuf>,
    /// A branch to protect, or a pattern such as 'refs/tags/*'. Repeat for each. The default
    /// branch is protected unless you name a branch.
    #[arg(long, value_name = "BRANCH")]
    protect: Vec<String>,
    /// Require a check `tests` with this shell command. Members run it for each other. Without this
    /// option and --ci, a terminal offers the command that is found in the project.
    #[arg(long, value_name = "COMMAND", conflicts_with = "ci")]
    check: Option<String>,
    /// Do not try that command on the protected branch first.
    #[arg(long)]
    no_trial: bool,
    #[command(flatten)]
    read: ReadArgs,
    /// Test approved changes without confinement, so that their code can read the keys. This sets
    /// quorum.unconfined. On a machine that cannot confine, it answers the question about that.
    #[arg(long)]
    unconfined: bool,
    #[command(flatten)]
    ci: CiArgs,
    /// Let GitHub or Gitea refuse each push but the landings of the box, as `team reserve` does. On a
    /// terminal, a team without names is asked that anyway.
    #[arg(long, conflicts_with = "names")]
    reserve: bool,
    /// The file with your token for the forge. With --ci it reads the CI: it stays there, and
    /// quorum.ciTokenFile names it. Otherwise it only reserves the branch, and is not kept.
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// Merge lines only in these paths, as in .gitignore. Repeat for each.
    #[arg(long, value_name = "PATTERN", requires = "tests")]
    lines: Vec<String>,
    #[command(flatten)]
    policy: PolicyArgs,
    /// Without names: agree to the plan in advance.
    #[arg(long, conflicts_with = "names")]
    yes: bool,
    #[command(flatten)]
    passphrase: PassphraseArgs,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum team new",
        "You approve what your agents propose in this clone and its worktrees.",
    ),
    (
        "git quorum team new --reviewer claude",
        "The same, and Claude Code reads each change before you do.",
    ),
    (
        "git quorum team new box --approver ann=ann.pub --approver ben=ben.pub \\\n    --author coder=coder.pub --approvals 1 --check 'make test'",
        "The tests must pass, and one other person must approve. This machine tests and votes.",
    ),
    (
        "git quorum team new box --approver ann=ann.pub --approver ben=ben.pub \\\n    --approvals 1 --ci ci.yml --token-file ~/forge-token",
        "The same people, and the forge runs its workflow ci.yml as the tests.",
    ),
    (
        "git quorum team new alice bob=bob.pub carol=carol.pub dave=dave.pub --kind human",
        "You are alice, and the others keep their own keys.",
    ),
    (
        "git quorum team new alice bob carol dave --check 'make test'",
        "Four agents that test each other's changes.",
    ),
    (
        "git quorum team new alice bob carol dave --approver erin=erin.pub --approver frank=frank.pub",
        "Four agents vote, and each change also needs Erin or Frank.",
    ),
    (
        "git quorum team new alice bob carol dave --check 'make test' --objections \\\n    --lines /src/ --lists CHANGELOG.md",
        "One rejection stops a change, and changelog entries merge.",
    ),
    (
        "git quorum team new alice bob carol dave --clones --dir ../team",
        "A clone for each container.",
    ),
];

/// A team that is ready to work.
#[derive(Serialize, JsonSchema)]
struct MadeTeam {
    #[serde(flatten)]
    team: Team,
    /// The members that were given with a public key. The charter limits their number.
    elsewhere: Vec<MemberName>,
    /// How many members may be away. `None` if some cannot land a change even with all present.
    may_be_away: Option<usize>,
}

pub(crate) const DATA: Data = Data::of::<MadeTeam>();

pub(crate) fn run(mut args: NewArgs) -> CommandResult {
    // `charter set` takes a value there, and here it would become a member.
    if args.policy.objections
        && args
            .names
            .iter()
            .any(|name| name == "true" || name == "false")
    {
        let message =
            "--objections takes no value here, so `true` or `false` would become a member.";
        return Err(Failure::of_code(Code::Usage, message)
            .hint("leave out `true`, or `--objections false`"));
    }
    let repo = shell::open_repo()?;
    let layout = match (args.names.is_empty(), args.clones) {
        (true, _) => Layout::OneClone,
        (false, true) => Layout::Clones,
        (false, false) => Layout::Worktrees,
    };
    if layout == Layout::OneClone {
        one_person::check_can_ask(args.yes)?;
        add_one_person(&repo, &mut args)?;
    }
    check_format(&args)?;
    make_team(repo, &args, layout).map_err(blame_arguments)
}

/// Fills in the members of a team without names.
fn add_one_person(repo: &Repo, args: &mut NewArgs) -> std::result::Result<(), Failure> {
    if args.approver.len() > 1
        || args.author.len() > 1
        || args.approver.iter().any(|it| it.contains('='))
    {
        let message =
            "Without names, a team has one approver and one author, both on this machine.";
        let hint = "name the member that tests, as in: git quorum team new box --approver NAME=KEY --approvals 1";
        return Err(Failure::of_code(Code::Usage, message).hint(hint));
    }
    args.names.push(BOX.to_owned());
    if args.approver.is_empty() {
        args.approver.push(one_person::her_name(repo)?);
    }
    if args.author.is_empty() {
        args.author.push(AGENT.to_owned());
    }
    args.approvals = args.approvals.or(Some(Approvals::Count(1)));
    Ok(())
}

/// Refuses a format version that cannot hold the team, before any key is made.
fn check_format(args: &NewArgs) -> std::result::Result<(), Failure> {
    let (message, hint) = match args.format {
        Some(format) if !format.has_policy => (
            "A team needs format version 3 or a later one.",
            "write --format 3, or leave it out",
        ),
        Some(format)
            if !format.has_approval && matches!(args.approvals, Some(Approvals::Count(_))) =>
        {
            (
                "--approvals needs format version 5.",
                "leave out --format or --approvals",
            )
        }
        _ => return Ok(()),
    };
    Err(Failure::of_code(Code::Usage, message).hint(hint))
}

fn make_team(repo: Repo, args: &NewArgs, layout: Layout) -> CommandResult {
    let keys = ApproverKeys::new(&args.passphrase);
    let context = keys.context();
    let mut request = request_of(&repo, args, layout, &keys)?;
    let prepared = prepare(&repo, &context, args, &mut request)?;
    let mut made = new_team(&repo, &context, &request)?;
    if layout == Layout::OneClone {
        made.notes.retain(one_person::is_news);
    }
    made.notes.extend(keys.notes());
    protection::record(&repo, &made.view, &prepared.protection)?;
    let session = Session::open(repo, &context)?;
    let (_, charter) = session.charter()?;
    if let Readiness::Red(text) = &prepared.readiness {
        made.notes.push(Note::ToDo(text.clone()));
    }
    made.notes.extend(prepared.left_out.note().map(Note::ToDo));
    if let Some(ci) = &prepared.ci {
        let notes = ci.save(&session.repo, &made.view)?;
        made.notes.extend(notes.into_iter().map(Note::ToDo));
    }
    let unpushed = plan::unpushed_commits(&session.repo, &prepared.start)?;
    made.notes.extend(unpushed.map(Note::ToDo));
    made.notes
        .extend(record_settings(&session, &context, args, &keys)?);
    if charter.has_local_checks() {
        protection::announce_tester(&session)?;
    }
    let mut answer = made.map(|team| MadeTeam {
        elsewhere: request.elsewhere.into_iter().map(|it| it.name).collect(),
        may_be_away: may_be_away(charter),
        team,
    });
    let text = match (layout, request.approvers.as_slice()) {
        (Layout::OneClone, [approver]) => {
            let (is_reserved, notes) = offer_reservation(&session, &context, args);
            answer = answer.notes(notes.into_iter().map(Note::ToDo));
            let newly_made = NewlyMade {
                is_reserved,
                session: &session,
                team: &answer.view.team,
                approver,
                start: &prepared.start,
                readiness: &prepared.readiness,
                protection: &prepared.protection,
            };
            let at_work = newly_made.put_to_work(&context)?;
            answer = answer
                .notes(at_work.notes)
                .next(Hint::command("git quorum review"));
            at_work.view
        }
        _ => describe(&mut answer, &session, &prepared)?,
    };
    Ok(reply(answer, |_| text, never)?.showing_next(NextLine::InText))
}

/// Reserves the branch if she wants that. Returns whether it has, and the notes. The team works without it.
fn offer_reservation(session: &Session, context: &Context, args: &NewArgs) -> (bool, Vec<String>) {
    let request = Reserve {
        token_file: args.token_file.clone(),
        is_confirmed: args.reserve && args.yes,
        ..Reserve::default()
    };
    let outcome = if args.reserve {
        reservation::reserve(session, context, &request).map(Some)
    } else if args.yes {
        // Scripts must not change a forge's settings unasked.
        Ok(None)
    } else {
        reservation::offer(session, context, &request)
    };
    match outcome {
        Ok(Some(reserved)) => (true, reserved.warnings),
        Ok(None) => (false, Vec::new()),
        Err(error) => {
            let way_on = error
                .offered_hint()
                .map_or(String::new(), |hint| format!(" To go on, {}.", hint.text));
            (
                false,
                vec![format!(
                    "The branch is not reserved. {}{way_on}",
                    error.message
                )],
            )
        }
    }
}

/// Puts the settings with which the tests were tried into the record. Returns the notes.
fn record_settings(
    session: &Session,
    context: &Context,
    args: &NewArgs,
    keys: &ApproverKeys,
) -> Result<Vec<Note>> {
    let update = RecordUpdate {
        given: TestSettings::from_iter(args.read.settings()?),
        earlier: earlier_options(&session.repo),
        replaces_watcher: false,
        accepts_git_settings: args.unconfined
            || (args.token_file.is_some() && args.ci.names().is_some()),
        // A repeated run has made no key, and an agent may have set anything since the first one.
        is_agreed: keys.has_new_passphrase(),
    };
    Ok(update_record(session, context, &update)?.notes)
}

/// Returns the request without its tests.
fn request_of(
    repo: &Repo,
    args: &NewArgs,
    layout: Layout,
    keys: &ApproverKeys,
) -> std::result::Result<NewTeam, Failure> {
    let mut members = Members::parse(&args.names)?;
    let approvers = members.include(&args.approver)?;
    let authors = members.include(&args.author)?;
    if let Some(both) = authors.iter().find(|it| approvers.contains(it)) {
        let message = format!("{both} is named with --approver and with --author.");
        let hint = "leave out --author: an approver can propose changes too";
        return Err(Failure::of_code(Code::Usage, message).hint(hint));
    }
    members.find_own(OwnKey::requested(repo)?.map(|it| it.public));
    let patterns = args.protect.iter().map(|it| parse_pattern(it));
    Ok(NewTeam {
        humans: members.named(&args.human)?,
        names: members.here,
        check: None,
        lines: parse_paths(&args.lines)?,
        parent: args.dir.as_deref().map(shell::absolute).transpose()?,
        layout,
        found_lists: Vec::new(),
        nonce: shell::new_nonce()?,
        elsewhere: members.elsewhere,
        kind: parse_kind(&args.kind),
        approvers,
        authors,
        models: Vec::new(),
        approvals: args.approvals,
        format: args.format,
        protect: patterns.collect::<Result<_>>()?,
        policy: args.policy.edits()?,
        program: Some(install::this_program()?),
        passphrases: Some(Box::new(keys.clone())),
    })
}

/// What is known about a team before anything is created.
struct Prepared {
    start: StartingPoint,
    protection: Protection,
    readiness: Readiness,
    ci: Option<CiSetup>,
    /// Empty if the plan has named it.
    left_out: LeftOut,
}

/// Adds the tests to a request, tries them, and asks all questions.
fn prepare(
    repo: &Repo,
    context: &Context,
    args: &NewArgs,
    request: &mut NewTeam,
) -> std::result::Result<Prepared, Failure> {
    let is_one_person = request.layout == Layout::OneClone;
    let ci_names = args.ci.names();
    request.check = args.check.clone().or(ci_names.as_ref().map(CiNames::run));
    // No refusal may come after minutes of tests.
    let mut reviewers = args.reviewer.clone();
    if !reviewers.is_empty() {
        panel::require()?;
    }
    models::check_names(&reviewers, request)?;
    let start = check_new_team(repo, context, request)?;
    let earlier_models = models::of_earlier_run(repo, &reviewers)?;
    if request.check.is_none() && is_one_person {
        request.check = find_tests(repo, start.commit, &host(false)?)?;
    } else if request.check.is_none() && first_tests::may_offer(repo)? {
        request.check = first_tests::offer(repo, &start)?;
    }
    let command = if ci_names.is_none() {
        request.check.as_deref()
    } else {
        None
    };
    let has_voter_here = request.names.iter().any(|it| request.votes(it));
    let is_by_quorum = !matches!(args.approvals, Some(Approvals::Count(_)));
    let needs_consent = command.is_some() && has_voter_here && !is_by_quorum;
    let protection = protection::choose(repo, args.unconfined, needs_consent)?;
    let mut ci = None;
    if let Some(names) = &ci_names {
        let token_file = args
            .token_file
            .as_deref()
            .map(shell::absolute)
            .transpose()?;
        ci = Some(CiSetup::examine(repo, names, start.commit, token_file)?);
    }
    args.read.record(repo)?;
    let readiness = match command {
        Some(_) if args.no_trial || !has_voter_here => Readiness::Untried,
        Some(line) => first_tests::try_out(repo, &start, line, &protection)?,
        None => Readiness::Ready,
    };
    let mut left_out = match ci_names {
        Some(_) => LeftOut::default(),
        None => LeftOut::by(repo, &start, command)?,
    };
    if is_one_person {
        request.found_lists = one_person::find_lists(repo, request, &start)?;
        if !args.yes {
            if reviewers.is_empty() && earlier_models.is_none() {
                reviewers.extend(panel::offer_model()?);
            }
            let left_out = std::mem::take(&mut left_out);
            plan::confirm(repo, request, &start, &left_out, &reviewers)?;
        }
    }
    if !reviewers.is_empty() {
        request.models = panel::set_up_models(&reviewers, args.unconfined)?;
    }
    if let Some(earlier) = earlier_models {
        request.models = earlier;
    }
    Ok(Prepared {
        start,
        protection,
        readiness,
        ci,
        left_out,
    })
}

/// Returns the text for a team with names, and adds its caveats to the notes.
fn describe(
    answer: &mut Answer<MadeTeam>,
    session: &Session,
    prepared: &Prepared,
) -> Result<String> {
    let (_, charter) = session.charter()?;
    let MadeTeam {
        team, elsewhere, ..
    } = &answer.view;
    let caveats = caveats(team, session, &prepared.protection)?;
    answer.notes.extend(caveats.into_iter().map(Note::ToDo));
    let needs_gate = answer.notes.contains(&Note::NeedsGate);
    let steps = steps(team, elsewhere, charter, &session.repo, needs_gate);
    if !shell::is_json() {
        // The text lists the next steps itself, and the help has the optional rules.
        answer
            .notes
            .retain(|note| !matches!(note, Note::NeedsGate | Note::NoLines(_)));
    }
    Ok(summary(team, charter, &prepared.readiness, &steps))
}

/// Replaces the usual advice for a bad charter, because there is no charter to show yet.
fn blame_arguments(failure: Failure) -> Failure {
    if failure.code != Code::BadCharter.as_str() {
        return failure;
    }
    let words = "correct that argument; to see what each one takes";
    let hint = Hint::after(words, "git quorum team new -h");
    failure.with_next(Some(hint.ranked(Rank::Usual)))
}

/// Says what the set-up does not protect.
fn caveats(team: &Team, session: &Session, protection: &Protection) -> Result<Vec<String>> {
    let mut caveats = Vec::from_iter(advice_on_tests(team, session)?);
    caveats.extend(open_points(session.charter()?.1));
    if session.charter()?.1.has_local_checks() {
        caveats.push(protection.describe());
    }
    if team.founded.pushed_to.is_none() {
        let caveat = "The hooks of this repository stop accidents, but not a determined user.";
        caveats.push(caveat.to_owned());
    }
    Ok(caveats)
}
