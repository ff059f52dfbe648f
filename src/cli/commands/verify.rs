//! `git quorum verify`: checks from scratch that protected refs hold what was decided.

use std::time::Duration;

use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::wording::{counted, override_clause, trust_clause};
use git_quorum_team::SHOWN;
use git_quorum_team::evidence::audited_decision::AuditedDecision;
use git_quorum_team::evidence::derivation::Detail;
use git_quorum_team::evidence::examination::AuditVerdict;
use git_quorum_team::evidence::findings::kind::FindingKind;
use git_quorum_team::evidence::json::verify::Verified;
use git_quorum_team::evidence::verification::Verify;
use git_quorum_team::evidence::verify::verify;
use git_quorum_team::evidence::wording::findings::summary;
use git_quorum_team::evidence::wording::handovers::earlier_ledger;

use crate::cli::reply::reply;
use crate::cli::report::document::{Block, Section, Severity};
use crate::cli::report::parts::{attention, changes, details, verdict};
use crate::cli::report::terminal;
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, other_ledger, shell, texts};

/// Check that everything on the protected refs has the required approvals.
///
/// Fetches the ledger and the protected refs, and recomputes every decision from the entries. Uses no
/// cache. If the fetch fails, the result is marked as stale, and the exit status is 1 unless a
/// violation is proven.
///
/// A branch of this clone may be behind what the remote showed: that is not a violation. It may
/// have commits that have not landed. They are a violation only if you name the branch. origin/main
/// means only the value that the remote has. With --offline, a value that `git fetch` brought since
/// the last `git quorum sync` fails if no known decision backs it.
///
/// A move without a decision stays listed after the members have accepted or undone it. It is then
/// an exception, which fails only --strict. So is a move before a ref's first decision, once that
/// decision exists, if the only evidence is a commit's date or the word of too few members. A note,
/// such as a new member, fails nothing.
///
/// For a branch in pull-request mode, it verifies the forge's value, and recomputes each merge from
/// the trees. A commit that no clearance explains is a gap.
///
/// Exit status 7: a value that no decision backs; a ref without decisions that has left its start;
/// an open bypass that a handover or the members' starts prove; a ref that was moved back; a broken agreement; a
/// decision whose commits differ from the decided ones, or are missing although the ref has its
/// value; a missing entry; a gap that no owner has acknowledged; a rewritten branch; or UNPINNED.
#[derive(Debug, clap::Args)]
pub(crate) struct VerifyArgs {
    /// Protected refs, as main or origin/main [default: all that exist here, and all that the remotes
    /// showed last]. HEAD alone verifies that commit as the value of the protected branch.
    refs: Vec<String>,
    /// Verify this commit as the value of the one ref named.
    #[arg(long, value_name = "COMMIT", requires = "refs")]
    at: Option<String>,
    /// Require a decision behind every value. Use it in a required check: a server that hides lanes
    /// looks like a ledger without decisions.
    #[arg(long)]
    backed: bool,
    /// Also fail for every exception, for a bypass that was accepted or undone, and for anything
    /// unknown.
    #[arg(long)]
    strict: bool,
    /// Leave out the changes and the settled findings from before this date or entry.
    #[arg(long, visible_alias = "since", value_name = "DATE|ID")]
    from: Option<String>,
    /// The ledger id. With it, the command works in a plain clone.
    #[arg(long, value_name = "ID")]
    genesis: Option<String>,
    /// List every change, value and decision. In JSON, lift the limit of fifty of each.
    #[arg(long)]
    all: bool,
    /// While the fetch fails, or a branch in pull-request mode does not pass, try again for up
    /// to this many seconds. A fresh merge is a gap until its receipt arrives.
    #[arg(long, value_name = "SECONDS")]
    wait: Option<u64>,
    /// Do not fetch first: verify what this clone has.
    #[arg(long, conflicts_with = "wait")]
    offline: bool,
}

pub(crate) const EXAMPLES: Examples = &[
    (
        "git quorum verify",
        "All protected refs, as the remote has them now.",
    ),
    (
        "git quorum verify --backed main --at HEAD --genesis ID",
        "As a required check: HEAD must be what a decision says main is.",
    ),
    (
        "git quorum verify main --at HEAD --wait 120 --genesis ID",
        "In CI after a merge on the forge: wait up to two minutes for its receipt.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Verified>();

pub(crate) fn run(args: VerifyArgs) -> CommandResult {
    let context = shell::context();
    let repo = shell::open_repo()?;
    other_ledger::refuse(&repo, &context)?;
    let request = Verify {
        refs: args.refs,
        at: args.at,
        all_backed: args.backed,
        genesis: args.genesis,
        limit: if args.all { usize::MAX } else { SHOWN },
        wait: args.wait.map(Duration::from_secs),
        is_strict: args.strict,
        from: args.from,
        detail: if args.all || shell::is_json() {
            Detail::Counts
        } else {
            Detail::Findings
        },
        is_offline: args.offline,
    };
    let answer = verify(repo, &context, &request)?;
    let least = if args.all || args.strict {
        Severity::Exception
    } else {
        Severity::Unknown
    };
    let text = verified_text(&answer.view, least, args.all);
    reply(answer, |_| text, refusal)
}

/// Why the result is negative.
fn refusal(verified: &Verified) -> String {
    let found = &verified.examination;
    let violations = &verified.violations;
    if let Some(stale) = found.failed_fetch()
        && found.verdict() != AuditVerdict::Failed
    {
        return summary(stale);
    }
    if violations.shown.is_empty() && found.is_pinned {
        let count = found
            .findings
            .iter()
            .filter(|it| it.fails_strictly())
            .count();
        return format!(
            "The refs pass, but --strict does not accept {}.",
            counted(count, "finding")
        );
    }
    if violations.shown.is_empty() {
        return format!(
            "Everything is consistent with ledger {}, but no setting says that this is the right one.",
            found.ledger
        );
    }
    let mut lines: Vec<_> = violations
        .shown
        .iter()
        .map(|v| quote::line(&v.text))
        .collect();
    if violations.more > 0 {
        lines.push(format!("… and {} more violations", violations.more));
    }
    if found.has(FindingKind::NotSynced) {
        lines.push("This copy of the ledger may be old.".to_owned());
    }
    lines.join("\n")
}

/// Lists the findings that are at least as serious as `least`.
fn verified_text(verified: &Verified, least: Severity, all: bool) -> Text {
    let found = &verified.examination;
    let limit = if all { usize::MAX } else { SHOWN };
    let mut verdict = verdict::of(found, limit);
    let passing = found.earlier.iter().filter(|it| it.passes());
    verdict.details.extend(passing.map(earlier_ledger));
    if found
        .findings
        .iter()
        .any(|it| least < it.severity && it.severity < Severity::Note)
    {
        verdict
            .details
            .push("To see all that needs attention, add --all.".to_owned());
    }
    verdict.details.extend(verdict::not_checked(found));

    let mut sections = Vec::from_iter(attention::section(&found.findings, least, limit));
    if all {
        sections.extend(changes::on_each_ref(found, &[], limit));
        let values = Block::Lines(details::values(found));
        let decisions = verified
            .decisions
            .shown
            .iter()
            .map(|it| decision_line(it).into());
        sections.extend(Section::of(
            "Ledger",
            vec![values, Block::Verbatim(Text::lines(decisions))],
        ));
    }
    Text::lines(
        [terminal::verdict(&verdict)]
            .into_iter()
            .chain(sections.iter().map(terminal::section)),
    )
}

/// Names no voters, because a member's tool also votes for a change that the member has rejected.
fn decision_line(decision: &AuditedDecision) -> String {
    let unchecked = decision.unchecked.as_ref().map_or(String::new(), |why| {
        format!("; not compared with its commits: {}", quote::line(why))
    });
    let merges = texts::decision_record::merge_lines(&decision.merges);
    let renewed = decision
        .renewed_by
        .as_ref()
        .map_or(String::new(), |member| format!(", renewed by {member}"));
    let overridden = override_clause(&decision.overridden_by) + &trust_clause(decision.trusted);
    format!(
        "  decision {} {:#}: {} (proposed by {}{renewed}, round {}){overridden}{unchecked}{merges}",
        decision.proposal.short(),
        decision.subject,
        Untrusted(&decision.title).last_field(),
        decision.proposer,
        decision.round,
    )
}
