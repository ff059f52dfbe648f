//! `git quorum team new`: makes a ledger, and sets up the members on this machine.

use std::path::PathBuf;

use schemars::JsonSchema;
use serde::Serialize;

use super::member_args::Members;
use super::test_advice::advice_on_tests;
use crate::analysis::absences::{describe_absences, describe_machines, may_be_away};
use crate::charter::{Charter, MemberName, RefName, Threshold};
use crate::cli::commands::install;
use crate::cli::commands::policy_args::PolicyArgs;
use crate::cli::output::NextLine;
use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, shell};
use crate::client::approver::{approvers, is_approver};
use crate::client::charter::file::parse_pattern;
use crate::client::charter::policy::parse_kind;
use crate::client::charter::warnings::open_points;
use crate::client::charter::workflow::parse_paths;
use crate::client::runtime::jobs::describe_exposure;
use crate::client::session::own_key::OwnKey;
use crate::client::setup::team::{NewTeam, Team, TeamOptions, new_team_with};
use crate::client::{Code, Note, Result, Session};
use crate::hint::{Hint, Rank};
use crate::quote;
use crate::repo::Repo;
use crate::wording::{counted, with_and, with_or};

/// Create a team: its ledger, its hooks, and keys for the members on this machine.
///
/// A member that you give as NAME=KEY works elsewhere, and gets that line from
/// `git quorum join --as NAME --request`. If you give only one name without a key, this clone
/// belongs to that member. Otherwise each member on this machine gets a worktree. New keys go to
/// the directory of the sign state, and have no passphrase.
///
/// Members vote after the last approval, so a quorum of their watchers must be running then. For
/// people who are not always online, use --approver beside four voters that are.
///
/// With --check, two changes of one file keep their approvals if their lines merge and the tests
/// pass. That leaves out the files that steer CI, agents and reviews, such as CODEOWNERS.
/// --lines-except adds exceptions, and '**' turns merging off. With --lines or --lists, only those
/// paths are merged.
///
/// Then protect the branch, and keep `git quorum team watch` running. On your own server, run
/// `git --git-dir=. quorum install --server` in the bare repository. On a hosted forge, let only a
/// landing account push, which runs `git quorum watch --land`. A team in worktrees also works without
/// a server.
///
/// After a failure, run the same command again: it keeps what exists. To restore a deleted
/// worktree, name only its member.
#[derive(Debug, clap::Args)]
pub struct NewArgs {
    /// The members: NAME, or NAME=KEY with a public key or its file. With four, one may be faulty.
    #[arg(value_name = "NAME", required = true)]
    names: Vec<String>,
    /// What the members are, for the audit: human or agent.
    #[arg(long, value_name = "KIND", default_value = "agent", value_parser = ["human", "agent"], hide_possible_values = true)]
    kind: String,
    /// A member that is a person, in a team that also has agents. Repeat for each.
    #[arg(long, value_name = "NAME", conflicts_with = "kind")]
    human: Vec<String>,
    /// A person who approves, but neither votes nor tests, and so needs no watcher: NAME or NAME=KEY.
    /// Each change then needs one approver, and her own proposal counts. Repeat for each.
    #[arg(long, value_name = "NAME")]
    approver: Vec<String>,
    /// Create clones instead of worktrees, for containers.
    #[arg(long)]
    clones: bool,
    /// Put each member into DIR/NAME [default: CLONE-NAME, beside this clone].
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// A branch to protect, or a pattern such as 'refs/tags/*'. Repeat for each. The default
    /// branch is protected unless you name a branch.
    #[arg(long, value_name = "BRANCH")]
    protect: Vec<String>,
    /// Require a check `tests` with this shell command. Members run it for each other.
    #[arg(long, value_name = "COMMAND")]
    check: Option<String>,
    /// Merge lines only in these paths, as in .gitignore. Repeat for each.
    #[arg(long, value_name = "PATTERN", requires = "check")]
    lines: Vec<String>,
    #[command(flatten)]
    policy: PolicyArgs,
}

pub const EXAMPLES: Examples = &[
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
        "git quorum team new alice bob carol dave --check 'make test' --history linear \\\n    --objections --lines /src/ --lists CHANGELOG.md",
        "One commit for each change, one rejection stops it, and changelog entries merge.",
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

pub const DATA: Data = Data::of::<MadeTeam>();

pub fn run(args: NewArgs) -> CommandResult {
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
    make_team(args).map_err(blame_arguments)
}

fn make_team(args: NewArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let context = shell::context();
    let mut members = Members::parse(&args.names)?;
    let approvers = members.include(&args.approver)?;
    members.find_own(OwnKey::requested(&repo)?.map(|it| it.public));
    let humans = members.named(&args.human)?;
    let request = NewTeam {
        names: members.here,
        protect: None,
        check: args.check,
        lines: parse_paths(&args.lines)?,
        parent: args.dir.as_deref().map(shell::absolute).transpose()?,
        clones: args.clones,
        nonce: shell::new_nonce()?,
    };
    let options = TeamOptions {
        elsewhere: members.elsewhere,
        kind: parse_kind(&args.kind),
        humans,
        approvers,
        protect: args
            .protect
            .iter()
            .map(|it| parse_pattern(it))
            .collect::<Result<_>>()?,
        policy: args.policy.edits()?,
        has_defaults: true,
        program: Some(install::this_program()?),
    };
    let made = new_team_with(&repo, &context, &request, &options)?;
    let session = Session::open(repo, &context)?;
    let (_, charter) = session.charter()?;
    let mut answer = made.map(|team| MadeTeam {
        elsewhere: options.elsewhere.into_iter().map(|it| it.name).collect(),
        may_be_away: may_be_away(charter),
        team,
    });
    answer.notes.extend(
        caveats(&answer.view.team, &session)?
            .into_iter()
            .map(Note::ToDo),
    );
    let steps = steps(
        &answer.view,
        charter,
        &session.repo,
        answer.notes.contains(&Note::NeedsGate),
    );
    if !shell::is_json() {
        // The text lists the next steps itself, and the help has the optional rules.
        answer
            .notes
            .retain(|note| !matches!(note, Note::NeedsGate | Note::NoPolicy | Note::NoLines(_)));
    }
    let reply = reply(answer, |made| text(&made.team, charter, &steps), never)?;
    Ok(reply.showing_next(NextLine::InText))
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
fn caveats(team: &Team, session: &Session) -> Result<Vec<String>> {
    let mut caveats = Vec::from_iter(advice_on_tests(team, session)?);
    caveats.extend(open_points(session.charter()?.1));
    if team.checks {
        caveats.push(describe_exposure(&session.repo, None)?);
    }
    if team.founded.pushed_to.is_none() {
        let caveat = "There is no server. The hooks of this repository stop accidents, but not a \
                      determined user. To add a server later, make it with `git clone --bare`.";
        caveats.push(caveat.to_owned());
    }
    Ok(caveats)
}

fn text(team: &Team, charter: &Charter, steps: &[String]) -> String {
    let protected = charter.protected().iter();
    let refs = with_and(protected.map(|it| RefName::shorten(it.as_str())));
    let tests = if team.checks {
        ", and must pass the tests"
    } else {
        ""
    };
    let Threshold { n, q, .. } = charter.threshold();
    let people = approvers(charter);
    let needed = if people.is_empty() {
        counted(n, "member")
    } else {
        format!("{} and of {}", counted(n, "voter"), with_or(people))
    };
    let mut lines = vec![
        format!(
            "The team is ready. A change to {refs} needs the approval of {q} of {needed}{tests}."
        ),
        describe_absences(charter),
        format!("ledger {}", team.founded.ledger),
        format!("keys in {}", quote::path(&team.keys)),
    ];
    if team.hooks {
        lines.push("hooks installed in this clone".to_owned());
    }
    lines.push(describe_machines(charter));
    lines.push("To put the team to work:".to_owned());
    for (number, step) in (1..).zip(steps) {
        lines.push(format!("  {number}. {step}"));
    }
    lines.join("\n")
}

/// Names the two ways to protect a branch.
fn protection(team: &Team) -> String {
    let ledger = team.founded.ledger;
    [
        "Make the server refuse other changes. On your own server, run in its repository:",
        "  git --git-dir=. quorum install --server",
        "On a hosted forge, let only one landing account push to protected branches, and add",
        "--no-land to each `team watch`. Run in that account's clone:",
        &format!("  git quorum watch --land --genesis {ledger} --background"),
    ]
    .join("\n     ")
}

fn steps(made: &MadeTeam, charter: &Charter, repo: &Repo, needs_gate: bool) -> Vec<String> {
    let mut steps = Vec::new();
    if needs_gate {
        steps.push(protection(&made.team));
    }
    let ledger = made.team.founded.ledger;
    let (people, voters): (Vec<_>, Vec<_>) = made
        .elsewhere
        .iter()
        .partition(|it| is_approver(charter, it));
    if !voters.is_empty() {
        let confine = if made.team.checks { " --confine" } else { "" };
        steps.push(format!(
            "Send this command to {}:\n       git quorum team watch --genesis {ledger}{confine} --background",
            with_and(voters)
        ));
    }
    if !people.is_empty() {
        steps.push(format!(
            "Approvers need no watcher. Send this command to {}:\n       git quorum join --genesis {ledger}",
            with_and(people)
        ));
    }
    let mut watch =
        "Keep `git quorum team watch` running here. It lands approved changes".to_owned();
    if let [own] = made.team.members.as_slice()
        && own.folder == repo.work_dir()
    {
        if !is_approver(charter, &own.name) {
            steps.push(watch + ".");
        }
        steps.push(format!(
            "You are {} in this clone. Commit on a branch, and run: git quorum propose --wait",
            own.name
        ));
        return steps;
    }
    let checks = if made.team.checks { " --checks" } else { "" };
    watch += ", by running:";
    let members = made.team.members.iter();
    for member in members.filter(|it| !is_approver(charter, &it.name)) {
        let directory = quote::shell_path(&member.folder);
        watch += &format!("\n       git -C {directory} quorum watch --land{checks}");
    }
    steps.push(watch);
    steps.push(
        "Each member works in its own directory, where `git quorum prime` says what to do."
            .to_owned(),
    );
    steps
}
