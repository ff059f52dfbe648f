//! `git quorum init`: creates a ledger with its first charter.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use git_quorum_core::charter::{Charter, Member, MemberKind, Policy, Version};
use git_quorum_repository::analysis::absences::describe_absences;
use git_quorum_repository::quote;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::{counted, quorum_size, with_commas};
use git_quorum_team::charter::file::{
    CharterFile, RulesInput, assemble, in_version, parse_pattern,
};
use git_quorum_team::charter::first_check::{note_on_lines, with_policy_edits, with_tests};
use git_quorum_team::charter::policy::note_on_lists;
use git_quorum_team::charter::policy::parse_kind;
use git_quorum_team::charter::warnings::open_points;
use git_quorum_team::charter::workflow::parse_paths;
use git_quorum_team::setup::init::{Founded, Init, init};
use git_quorum_team::setup::successor::inherit;
use git_quorum_team::setup::switch_ledger::found_successor;
use git_quorum_team::{Code, Note, Result, Session, parse_name, pasted_key};

use super::man;
use super::policy_args::PolicyArgs;
use crate::cli::presentation::KEEP_WATCHING;
use crate::cli::reply::{never, reply};
use crate::cli::table::{Data, Examples};
use crate::cli::text_input::parse_text;
use crate::cli::{CommandResult, Failure, people, shell};

/// Create a ledger in this repository and push it.
///
/// `git quorum team new` does this for you, and needs fewer options.
///
/// With n voting members, f = floor((n-1)/3) may be faulty, and q = floor((n+f)/2)+1 make a quorum.
#[derive(Debug, clap::Args)]
pub(crate) struct InitArgs {
    /// A member: NAME=KEY.pub[,kind=human|agent|ci][,vote=no][,role=ROLE]...[,domain=DOMAIN].
    /// Repeat for each. Names match [a-z0-9][a-z0-9-]{0,31}.
    #[arg(
        long = "member",
        value_name = "NAME=KEY.pub[,...]",
        required_unless_present = "charter",
        conflicts_with = "charter"
    )]
    members: Vec<String>,
    /// The kind of each member whose --member names none: human, agent or ci [default: a terminal
    /// asks who is human, and the others are agents].
    #[arg(long, value_name = "KIND", conflicts_with = "charter", value_parser = ["human", "agent", "ci"], hide_possible_values = true)]
    kind: Option<String>,
    /// A ref to protect: refs/heads/main, or a prefix that ends in a star, such as
    /// refs/heads/release/*. Repeat for each.
    #[arg(
        long,
        value_name = "REF",
        required_unless_present = "charter",
        conflicts_with = "charter"
    )]
    protect: Vec<String>,
    /// A quorum that is larger than the smallest safe one.
    #[arg(long, value_name = "Q", conflicts_with = "charter")]
    quorum: Option<usize>,
    /// Do not count a proposer's approval of its own proposal.
    #[arg(long, conflicts_with = "charter")]
    no_own_approval: bool,
    /// Require new approvals of a proposal after each other decision about its ref.
    #[arg(long, conflicts_with = "charter")]
    no_carry_over: bool,
    /// Allow one fault domain to hold more votes than may fail together.
    #[arg(long, conflicts_with = "charter")]
    allow_concentrated_domains: bool,
    /// Require a check `tests` with this shell command. Members run it for each other with
    /// `git quorum team watch`.
    #[arg(long, value_name = "COMMAND", conflicts_with = "charter")]
    check: Option<String>,
    /// Paths whose changes keep their approvals when lines are merged and the tests pass, as in
    /// .gitignore. Repeat for each.
    #[arg(long, value_name = "PATTERN", requires = "check", conflicts_with_all = ["charter", "no_carry_over"])]
    lines: Vec<String>,
    #[command(flatten)]
    policy: PolicyArgs,
    /// Read the first charter from a TOML file, instead of the options above.
    #[arg(long, value_name = "FILE.toml")]
    charter: Option<PathBuf>,
    /// The format version [default: 2, or 3 with --history linear, --lines-except, --lists,
    /// --objections or --override]. Choose 1 while a member or the server has a program that knows
    /// no other. `git quorum charter upgrade` raises it later.
    #[arg(long, value_name = "VERSION", value_parser = parse_version)]
    format: Option<Version>,
    /// Continue the pinned ledger, because too few of its members are left to decide anything. WHY
    /// is the reason. Nobody follows the new ledger before `git quorum switch-ledger`. Without
    /// --charter and --format, it keeps what --history, --lists, --lines-except, --objections and
    /// --override say in the old charter, and its branches in pull-request mode. After a ledger of
    /// format 5 it also keeps that format, the approval rules, the requirements, the checks and the
    /// protected refs.
    #[arg(long, value_name = "WHY", value_parser = parse_text)]
    succeeds: Option<String>,
    /// The member that creates the ledger.
    #[arg(long = "as", value_name = "NAME", env = "GIT_QUORUM_MEMBER")]
    founder: String,
    /// Its private key file, or with --agent its public key file.
    #[arg(long, value_name = "FILE", env = "GIT_QUORUM_KEY")]
    key: PathBuf,
    /// Sign with the ssh-agent at SSH_AUTH_SOCK.
    #[arg(long)]
    agent: bool,
    /// The remote to push the genesis entry to [default: quorum.remote, or origin, or the only
    /// one].
    #[arg(long, value_name = "NAME", conflicts_with = "local")]
    remote: Option<String>,
    /// Do not push.
    #[arg(long)]
    local: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum init --as alice --key alice --protect main --kind human \\\n    --member alice=alice.pub --member bob=bob.pub \\\n    --member carol=carol.pub --member dave=dave.pub",
        "Four people, of whom one may be faulty, protect main.",
    ),
    (
        "git quorum init ... --member alice=alice.pub --history linear --objections --override alice",
        "One commit for each change. One rejection stops a change, and alice has the last word.",
    ),
    (
        "git quorum init --as alice --key alice --charter first.toml",
        "The same from a file; `git quorum charter show --toml` shows the form.",
    ),
    (
        "git quorum init ... --member ci=ci.pub,kind=ci,vote=no --member eve=eve.pub,role=security,domain=team-b",
        "A member that does not vote, and one with a role and a fault domain.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Founded>();

pub(crate) fn run(args: InitArgs) -> CommandResult {
    let repo = shell::open_repo()?;
    let charter = whole_charter(&repo, &args)?;
    let mut advice = Vec::new();
    if args.check.is_some() {
        advice.extend(note_on_lists(&parse_paths(&args.lines)?, &charter));
        advice.extend(note_on_lines(&repo, &charter)?);
    }
    if args.charter.is_none() && args.format.is_none() && *charter.policy() == Policy::default() {
        advice.push(Note::NoPolicy);
    }
    advice.push(Note::ToDo(describe_absences(&charter)));
    advice.extend(open_points(&charter).into_iter().map(Note::ToDo));
    let request = Init {
        charter,
        founder: parse_name(&args.founder)?,
        key: shell::absolute(&args.key)?,
        agent: args.agent,
        remote: args.remote,
        local: args.local,
        nonce: shell::new_nonce()?,
    };
    match &args.succeeds {
        Some(why) => {
            let founded = found_successor(&repo, &shell::context(), &request, why)?;
            reply(founded.notes(advice), text, never)
        }
        None => {
            advice.push(Note::ToDo(KEEP_WATCHING.to_owned()));
            let founded = init(&repo, &shell::context(), &request)?;
            Ok(reply(founded.notes(advice), text_for_members, never)?.with_notes(man::advice()))
        }
    }
}

/// The first charter with its check and its policy, in its format version.
fn whole_charter(repo: &Repo, args: &InitArgs) -> std::result::Result<Charter, Failure> {
    let edits = args.policy.edits()?;
    if args.charter.is_some() && !edits.is_empty() {
        let message = "--charter reads the whole charter from a file, so options cannot add to it.";
        let hint =
            "write history, lines_except, lists, objections and override under [rules] in the file";
        return Err(Failure::of_code(Code::Usage, message).hint(hint));
    }
    let mut charter = first_charter(args)?;
    if !charter.version().has_policy || args.format > Some(charter.version()) {
        charter = in_version(charter, args.format.unwrap_or(Version::LATEST))?;
    }
    if let Some(command) = &args.check {
        charter = with_tests(&charter, command, parse_paths(&args.lines)?)?;
    }
    // If the old ledger cannot be opened, creating its successor reports why.
    if args.succeeds.is_some()
        && args.charter.is_none()
        && args.format.is_none()
        && let Ok(session) = Session::open(repo.clone(), &shell::context())
        && let Ok((_, old)) = session.charter()
    {
        charter = inherit(old, charter)?;
    }
    charter = with_policy_edits(charter, &edits)?;
    if let Some(asked) = args.format
        && asked < charter.version()
    {
        let lacking = if !charter.trust().is_empty() {
            "trusted paths"
        } else if charter.version().has_approval {
            "rules for approvals"
        } else if charter.version().has_forge {
            "forge branches or accounts"
        } else {
            "linear history, lines_except, lists, objections or override"
        };
        let message = format!("Format version {} has no {lacking}.", asked.number);
        return Err(
            Failure::of_code(Code::BadCharter, message).hint("leave out --format, or these rules")
        );
    }
    Ok(charter)
}

pub(super) fn parse_version(text: &str) -> std::result::Result<Version, String> {
    let version = text.parse().ok().and_then(Version::of);
    version.ok_or_else(|| {
        format!(
            "this program knows the versions 1 to {}",
            Version::HIGHEST.number
        )
    })
}

fn first_charter(args: &InitArgs) -> std::result::Result<Charter, Failure> {
    if let Some(path) = &args.charter {
        let directory = path.parent().unwrap_or(Path::new("."));
        let file = CharterFile::read(path)?;
        if file.follows.is_some() {
            let message = format!(
                "{} follows another charter, but a new ledger begins with its first one.",
                path.display()
            );
            return Err(Failure::of_code(Code::BadCharter, message)
                .hint("delete the line `follows` in the file"));
        }
        return Ok(file.charter(directory, |_| Vec::new())?);
    }
    let protect = args
        .protect
        .iter()
        .map(|p| parse_pattern(p))
        .collect::<Result<Vec<_>>>()?;
    let members = members(args)?;
    let rules = RulesInput {
        quorum: args.quorum,
        own_approval_counts: !args.no_own_approval,
        allow_concentrated_domains: args.allow_concentrated_domains,
        carry_over: !args.no_carry_over,
        ..RulesInput::default()
    };
    Ok(assemble(members, protect, Vec::new(), rules)?)
}

/// The members of the options. Those without a kind get the one of --kind, or a terminal asks.
fn members(args: &InitArgs) -> std::result::Result<Vec<Member>, Failure> {
    let mut members = Vec::new();
    let mut of_no_kind = Vec::new();
    for text in &args.members {
        let member = parse_member(text)?;
        if !text.contains(",kind=") {
            of_no_kind.push(member.name.clone());
        }
        members.push(member);
    }
    let kind = args.kind.as_deref().and_then(parse_kind);
    let people = match kind {
        Some(_) => BTreeSet::new(),
        None => people::ask(&of_no_kind),
    };
    for member in &mut members {
        if people.contains(&member.name) {
            member.kind = MemberKind::Human;
        } else if let Some(kind) = kind
            && of_no_kind.contains(&member.name)
        {
            member.kind = kind;
        }
    }
    Ok(members)
}

const KINDS: &str = "a kind is human, agent or ci";

/// Parses `NAME=KEY.pub[,kind=K][,vote=no][,role=R]...[,domain=D]`.
fn parse_member(text: &str) -> std::result::Result<Member, Failure> {
    let bad = |why: &str| Failure::of_code(Code::BadMember, format!("--member {text:?}: {why}."));
    let Some((name, rest)) = text.split_once('=') else {
        return Err(bad("it must begin with NAME=KEY.pub"));
    };
    let name = parse_name(name)?;
    let mut parts = rest.split(',');
    let key = pasted_key(parts.next().unwrap_or_default())?;
    let mut member = Member {
        domain: name.clone(),
        key,
        kind: MemberKind::Agent,
        name,
        roles: Vec::new(),
        vote: true,
    };
    for part in parts {
        match part.split_once('=') {
            Some(("vote", "no")) => member.vote = false,
            Some(("vote", "yes")) => member.vote = true,
            Some(("kind", kind)) => member.kind = parse_kind(kind).ok_or_else(|| bad(KINDS))?,
            Some(("role", role)) => member.roles.push(parse_name(role)?),
            Some(("domain", domain)) => member.domain = parse_name(domain)?,
            _ => {
                let why = format!("{part:?} is none of kind=K, vote=no, role=R and domain=D");
                return Err(bad(&why));
            }
        }
    }
    Ok(member)
}

fn text(founded: &Founded) -> String {
    let pushed = match &founded.pushed_to {
        Some(remote) => format!("pushed to {}", quote::line(remote)),
        None => "not pushed".to_owned(),
    };
    format!(
        "ledger {}\n{}: up to {} may be faulty, {}\nprotects {}\n{pushed}",
        founded.ledger,
        counted(founded.n, "voting member"),
        founded.f,
        quorum_size(founded.q),
        with_commas(founded.protect.iter().map(|p| p.as_str())),
    )
}

/// The output, and who runs the command that follows it.
fn text_for_members(founded: &Founded) -> String {
    let who = match founded.pushed_to {
        Some(_) => "each other member joins in a clone of its own:",
        None => "`git quorum sync` pushes it; then each other member joins in a clone of its own:",
    };
    format!("{}\n{who}", text(founded))
}
