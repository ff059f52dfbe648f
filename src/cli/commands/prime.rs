//! `git quorum prime`: what an agent must know, and what is due. Does no network.

use git_quorum_core::charter::{Charter, MemberName};
use git_quorum_repository::quote;
use git_quorum_repository::wording::describe_approvals;
use git_quorum_team::approver::{approvers, only_proposes};
use git_quorum_team::changes::agenda::next::{TASKS_SHOWN, next, outvotable_among};
use git_quorum_team::changes::forge::branches::{ForgeBranchView, forge_branches};
use git_quorum_team::changes::standing::value::Stage;
use git_quorum_team::setup::install::configured_remote;
use git_quorum_team::{Answer, Bounded, Code, Exit, Session, hints};
use schemars::JsonSchema;
use serde::Serialize;

use super::next::{self, Listed};
use crate::cli::reply::{never, reply};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, Failure, shell, texts};

const GUIDE: &str = include_str!("prime.txt");

const STACKS: &str = "\nOthers review it at once, and it lands after the change below it.";

/// The guide for a member that only proposes.
const AUTHOR_GUIDE: &str = include_str!("prime_author.txt");

/// The guide for a person who approves, and neither votes nor tests.
const APPROVER_GUIDE: &str = "\
You approve the changes of this repository. An agent must not do that for you.
Read what waits with `git quorum review`, or list it with `git quorum next`.
Answer with `git quorum approve ID` or `git quorum reject ID -m WHY`.
Propose your own branch with `git quorum propose --wait`.
";

/// The guide for a voter whose approvals do not count.
const BOX_GUIDE: &str = "\
This member only tests, votes and lands, and its watcher does all that by itself. Do not work here.
Start it with `git quorum team watch --background`. `git quorum doctor` says whether it works.
";

/// The line of the guide for a charter that knows comments.
const COMMENT: &str = concat!(
    "  git quorum comment ID -m TEXT",
    "      ask or reply, without a verdict\n"
);

/// What the guide adds if the charter has a check.
const CHECKS: &str = "
Checks: the watchers run them, which can take minutes. Run one yourself only if `next` tells you to:
  git quorum check ID --name NAME
";

/// What the guide adds under a charter with objections.
const OBJECTIONS: &str = "
One rejection stops a change here. Reject only for a fault that you can name; approving ends your objection.
If approve shows another's objection, check it. Right: reject too. Wrong:
  git quorum approve ID --overrule MEMBER -m WHY
";

/// What both guides add if a change can wait for a person.
const PEOPLE: &str = "\
If only people are missing, tell your user once. Unless the wait says to end your turn, keep one
long wait running (--timeout 3600), in the background if you can.
";

/// What both guides add if a forge merges a protected branch.
const PULL_REQUESTS: &str = "\
The panel opens a pull request for your change, and merges it after CI. '#17' works as an ID.
";

/// The line that leads an agent to this command.
pub(crate) const AGENTS_LINE: &str =
    "Changes here need approval: run `git quorum prime` first, and follow it.";

/// How many protected refs are named.
const REFS_SHOWN: usize = 3;

/// Print what an agent must know to work here, and what is due.
///
/// The output has fewer than 1,000 tokens, and fewer than 300 for a member that only proposes. Name
/// this command in AGENTS.md. It reads only this clone.
#[derive(Debug, clap::Args)]
pub(crate) struct PrimeArgs {
    /// The member [default: quorum.member of this clone].
    #[arg(
        long,
        visible_alias = "as",
        value_name = "NAME",
        env = "GIT_QUORUM_MEMBER"
    )]
    member: Option<String>,
}

/// What an agent must know.
#[derive(Debug, Serialize, JsonSchema)]
struct Primer {
    /// How to propose, review, answer and land.
    guide: String,
    /// The member. `None` if this clone has none.
    member: Option<MemberName>,
    /// The patterns of the protected refs.
    protected: Bounded<String>,
    /// How many members make a quorum.
    quorum: usize,
    /// Whose approvals a change needs, in words. Absent if it needs those of a quorum.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    approvals: Option<String>,
    /// What waits for the member. `None` if it only proposes.
    due: Option<Listed>,
    /// The branches that a forge merges. Absent if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    forge_branches: Vec<ForgeBranchView>,
}

pub(crate) const EXAMPLES: Examples = &[("git quorum prime", "The first command of an agent.")];

pub(crate) const DATA: Data = Data::of::<Primer>();

pub(crate) fn run(args: PrimeArgs) -> CommandResult {
    let session = shell::open_session_to_read()?;
    let (_, charter) = session.charter()?;
    let mut agenda = None;
    if args.member.is_some() || session.member()?.is_some() {
        agenda = Some(next(&session, args.member.as_deref(), TASKS_SHOWN)?.view);
    }
    let member = agenda.as_ref().map(|agenda| agenda.member.clone());
    let (mut guide, step) = match &member {
        Some(member) if only_proposes(charter, member) => {
            // The tasks of this member may be those of other agents, on other branches.
            agenda = None;
            (AUTHOR_GUIDE.replace("{STATUSES}\n", &statuses()), None)
        }
        Some(member) if approvers(charter).contains(&member) => (APPROVER_GUIDE.to_owned(), None),
        Some(member) if charter.votes(member) && !charter.may_approve(member) => {
            (BOX_GUIDE.to_owned(), None)
        }
        Some(_) => (full_guide(charter), Some(hints::await_tasks(None))),
        None => (full_guide(charter), Some(hints::join())),
    };
    let people = approvers(charter);
    if !people.is_empty() && member.as_ref().is_none_or(|it| !people.contains(&it)) {
        guide.push_str(PEOPLE);
    }
    if !charter.forge().branches.is_empty() {
        guide.push_str(PULL_REQUESTS);
    }
    let mut due = None;
    if let Some(agenda) = agenda {
        let outvotable = outvotable_among(&session, &agenda.tasks.shown)?;
        let listed = due.insert(Listed::of(agenda, &outvotable));
        listed.is_synced = step.is_some();
    }
    let protected = charter.protected().iter().map(ToString::to_string);
    let threshold = charter.approval_of_changes();
    let primer = Primer {
        guide: guide.replace("origin/main", &start_point(&session)?),
        member,
        protected: Bounded::first(protected.collect(), REFS_SHOWN),
        quorum: charter.threshold().q,
        approvals: threshold.rule().map(|_| describe_approvals(threshold)),
        due,
        forge_branches: forge_branches(&session)?,
    };
    let notes = session.daily_notes(primer.member.as_ref());
    reply(Answer::yes(primer).next(step).notes(notes), text, never)
}

/// Lists the exit statuses of `propose --wait`, a line for each piece of advice.
fn statuses() -> String {
    let mut lines = Vec::new();
    for stage in Stage::ALL {
        let exit = stage.code().map_or(Exit::Done, Code::exit);
        let advice = match stage {
            Stage::Landed => "landed: done",
            Stage::Outdated => "conflict: resolve it, run again",
            // A closing is an objection too, and so the last line has the last word.
            Stage::Objection | Stage::FailedCheck | Stage::Ended => {
                "objection or failed tests: fix it, commit, run again"
            }
            Stage::Pending => "pending: answer any comment, run again; do not merge",
            Stage::NeedsPerson => "needs a person: stop, tell your user",
        };
        lines.push(format!("  status {}, {advice}\n", exit.number()));
    }
    lines.dedup();
    lines.concat()
}

/// Returns the guide, with what this charter gives.
fn full_guide(charter: &Charter) -> String {
    let comment = if charter.version().has_comments {
        COMMENT
    } else {
        ""
    };
    let approved = if charter.approval_of_changes().is_quorum() {
        "a quorum of members approves"
    } else {
        "a change has its approvals"
    };
    let stacks = if charter.version().has_stacks && charter.rules().carry_over {
        STACKS
    } else {
        ""
    };
    let mut guide = GUIDE
        .replace("{APPROVED}", approved)
        .replace("{STACKS}", stacks)
        .replace("{LANDING}", what_a_landing_does(charter))
        .replace("{COMMENT}\n", comment);
    if !charter.rules().checks.is_empty() {
        guide += CHECKS;
    }
    if charter.policy().objections {
        guide += OBJECTIONS;
    }
    guide
}

/// Says what becomes of a change when another one lands first.
fn what_a_landing_does(charter: &Charter) -> &'static str {
    if !charter.rules().carry_over {
        "If another change lands first, yours must be proposed again"
    } else if charter.workflow().lines.is_empty() {
        "If others land first, yours keeps its ID and approvals unless they change the same file"
    } else {
        "If others land first, yours keeps its ID and approvals unless they change the same or\n\
         adjacent lines, or a file whose lines are not merged"
    }
}

/// The branch at which a topic starts, as a word of a command.
fn start_point(session: &Session) -> Result<String, Failure> {
    let (_, charter) = session.charter()?;
    let patterns = charter.protected().iter();
    let branches: Vec<_> = patterns
        .filter_map(|pattern| pattern.as_str().strip_prefix("refs/heads/"))
        .filter(|branch| !branch.ends_with('*'))
        .collect();
    let branch = match branches.as_slice() {
        [one] => one,
        _ if branches.contains(&"main") => "main",
        _ => "BRANCH",
    };
    if !session.repo.has_remotes()? {
        return Ok(quote::shell_word(branch));
    }
    let remote = configured_remote(&session.repo, None)?.unwrap_or("origin".to_owned());
    Ok(quote::shell_word(&format!("{remote}/{branch}")))
}

fn text(primer: &Primer) -> Text {
    let who = match &primer.member {
        Some(member) => format!("You are {member}"),
        None => "This clone has no member".to_owned(),
    };
    let more = if primer.protected.more > 0 {
        ", …"
    } else {
        ""
    };
    let rule = match &primer.approvals {
        Some(approvals) => format!("A change needs {approvals}"),
        None => format!("Quorum: {}", primer.quorum),
    };
    let head = format!(
        "{}\n{who}. {rule}. Protected: {}{more}",
        primer.guide,
        primer.protected.shown.join(", ")
    );
    let due = primer.due.iter().map(|due| next::text(due, next::ROOM));
    let troubles = texts::request::troubles(&primer.forge_branches);
    Text::lines(std::iter::once(Text::from(head)).chain(troubles).chain(due))
}
