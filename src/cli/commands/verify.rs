//! `git quorum verify`: checks from scratch that protected refs hold what was decided.

use std::time::Duration;

use crate::audit::{Backing, RefAudit};
use crate::cli::reply::reply;
use crate::cli::style::{Role, Text};
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell, texts};
use crate::client::SHOWN;
use crate::client::evidence::merges::branch::BranchView;
use crate::client::evidence::verify::{
    AuditedDecision, VerifiedWithMerges, Verify, require_evidence, verify_with_merges,
};
use crate::client::evidence::verify_wait::verify_waiting;
use crate::client::session::published::{Refresh, fetch_published};
use crate::client::session::service::has_service;
use crate::id::EntryId;
use crate::quote;
use crate::wording::{override_clause, with_commas};

/// Verify that protected refs hold what was decided.
///
/// Recomputes every decision from the entries. Uses no cache. In a clone of `git quorum start`, it
/// first fetches from the panel and the forge, and says so if that fails. Elsewhere it uses the
/// network only with --wait, or with --genesis in a plain clone: it then fetches that ledger, and
/// those that it continues.
/// In pull-request mode, --genesis also fetches in a clone that has joined as an observer.
///
/// A branch of this clone may be behind what the remote showed: that is not a violation. It may
/// have commits that have not landed. They are a violation only if you name the branch. origin/main
/// means only the value that the remote has. A value that `git fetch` brought since the last
/// `git quorum sync` is a violation if no known decision backs it.
///
/// A move without a decision stays listed after a later decision has ratified or undone it. It is
/// then not a violation.
///
/// For a branch in pull-request mode, it verifies the forge's value, as this clone has fetched it
/// last, and recomputes each merge from the trees. A commit that no clearance explains is a gap.
///
/// Exit status 7: a value that no decision backs; a ref that was moved back; a broken agreement; a
/// decision whose commits differ from the decided ones, or are missing although the ref has its
/// value; a missing entry; a gap that no owner has acknowledged; a rewritten branch; or UNPINNED.
#[derive(Debug, clap::Args)]
pub struct VerifyArgs {
    /// Protected refs, as main or origin/main [default: all that exist here, and all that the remotes
    /// showed last].
    refs: Vec<String>,
    /// Verify this commit as the value of the one ref named.
    #[arg(long, value_name = "COMMIT", requires = "refs")]
    at: Option<String>,
    /// Require a decision behind every value. Use it in a required check: a server that hides lanes
    /// looks like a ledger without decisions.
    #[arg(long)]
    backed: bool,
    /// The ledger id, if this clone has not pinned it. A plain clone fetches that ledger.
    #[arg(long, value_name = "ID")]
    genesis: Option<String>,
    /// List all values, decisions and faults, not only fifty of each.
    #[arg(long)]
    all: bool,
    /// Fetch first. While a branch in pull-request mode does not pass, fetch and verify again for up
    /// to this many seconds. A fresh merge is a gap until its receipt arrives.
    #[arg(long, value_name = "SECONDS")]
    wait: Option<u64>,
}

pub const EXAMPLES: Examples = &[
    ("git quorum verify", "Everything that this clone knows."),
    (
        "git quorum verify --backed main --at HEAD --genesis ID",
        "As a required check: HEAD must be what a decision says main is.",
    ),
    (
        "git quorum verify main --at HEAD --wait 120 --genesis ID",
        "In CI after a merge on the forge: wait up to two minutes for its receipt.",
    ),
];

pub const DATA: Data = Data::of::<VerifiedWithMerges>();

pub fn run(args: VerifyArgs) -> CommandResult {
    let request = Verify {
        refs: args.refs,
        at: args.at,
        all_backed: args.backed,
        genesis: args.genesis,
        limit: if args.all { usize::MAX } else { SHOWN },
    };
    let context = shell::context();
    let repo = shell::open_repo()?;
    let fetched = if args.wait.is_some() && has_service(&repo) {
        // The wait fetches the same, and only its last notes are true.
        Refresh::default()
    } else {
        fetch_published(&repo, request.genesis.as_deref())?
    };
    let mut answer = match args.wait.map(Duration::from_secs) {
        Some(wait) => verify_waiting(repo.clone(), &context, &request, wait)?,
        None => verify_with_merges(repo.clone(), &context, &request)?,
    };
    if args.wait.is_none() && answer.view.forge_branches.iter().any(|it| !it.passes) {
        answer.next = fetched.sync_first(&repo, answer.next.take())?;
    }
    let violations = &answer.view.verified.violations.shown;
    require_evidence(fetched.failure.as_deref(), violations)?;
    reply(answer.notes(fetched.notes), verified_text, refusal)
}

/// Why the result is negative.
fn refusal(view: &VerifiedWithMerges) -> String {
    let found = &view.verified;
    let violations = &found.violations;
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
    lines.join("\n")
}

fn verified_text(view: &VerifiedWithMerges) -> Text {
    let found = &view.verified;
    let mut lines = Vec::new();
    // The first line of a positive result. A negative one must not look like it.
    if found.violations.shown.is_empty() && found.pinned {
        lines.push(format!(
            "ledger {}: {} entries, every signature checked",
            found.ledger, found.entries
        ));
    }
    lines.extend(found.refs.shown.iter().map(ref_line));
    if found.refs.more > 0 {
        lines.push(format!(
            "  {} more values, checked too: git quorum verify --all",
            found.refs.more
        ));
    }
    if found.decisions.more > 0 {
        lines.push(format!(
            "  {} more decisions, checked too: git quorum verify --all",
            found.decisions.more
        ));
    }
    lines.extend(found.decisions.shown.iter().map(decision_line));
    let mut lines: Vec<_> = lines.into_iter().map(Text::from).collect();
    lines.extend(view.forge_branches.iter().flat_map(branch_lines));
    if found.unexplained.more > 0 {
        let more = found.unexplained.more;
        lines.push(Text::from(format!(
            "{more} earlier moves without a decision: git quorum verify --all"
        )));
    }
    lines.extend(found.unexplained.shown.iter().map(texts::bypass::finding));
    for violation in &found.violations.shown {
        if let (Some(name), Some(place), Some(content)) =
            (&violation.name, &violation.place, &violation.content)
        {
            let (place, content) = (quote::line(place), texts::bypass::content(content));
            lines.push(Text::from(format!(
                "undecided in {name} ({place}):{content}"
            )));
        }
    }
    lines.extend(texts::fault::lines(&found.faults));
    let earlier = texts::earlier::lines(&view.earlier_ledgers);
    lines.extend(earlier.into_iter().map(Text::from));
    Text::lines(lines)
}

/// The result of a forge branch, and its open gaps.
fn branch_lines(branch: &BranchView) -> Vec<Text> {
    let is_clean = branch.counts.gaps == 0 && branch.rewrite.is_none();
    let end = if is_clean { "." } else { ": git quorum audit" };
    let role = if branch.passes {
        Role::Plain
    } else {
        Role::Bad
    };
    let mut lines = vec![Text::of(role, texts::merges::summary(branch) + end)];
    let details = texts::merges::details(branch).into_iter();
    for line in details.chain(texts::merges::exceptions(branch)) {
        lines.push(Text::from(format!("  {line}")));
    }
    lines.extend(Text::left_out(branch.open_gaps.more, "earlier open gaps"));
    for gap in &branch.open_gaps.shown {
        lines.push(texts::merges::gap(gap, "  "));
    }
    lines
}

/// A value of a protected ref, and the decision behind it.
pub(super) fn ref_line(audit: &RefAudit) -> String {
    let value = audit.value.map_or("absent".to_owned(), |oid| oid.short());
    let found = match audit.backing {
        Backing::Backed => {
            let by = audit
                .decision
                .map_or(String::new(), |id: EntryId| id.short());
            format!(
                "backed by decision {by} ({} of {})",
                audit.landed, audit.decided
            )
        }
        Backing::NothingDecided => {
            "nothing decided about it yet, so nothing vouches for it".to_owned()
        }
        Backing::NothingLanded => format!("none of {} decisions has landed", audit.decided),
        Backing::NotBacked => "NOT BACKED by any decision".to_owned(),
        Backing::Older => "older than the decided value, which contains it".to_owned(),
        Backing::AgreementBroken => "AGREEMENT BROKEN".to_owned(),
    };
    let set_back = audit.set_back_from.map_or(String::new(), |id| {
        format!(", MOVED BACK from decision {}", id.short())
    });
    format!(
        "{} ({}) is {value}: {found}{set_back}",
        audit.name, audit.place
    )
}

fn decision_line(decision: &AuditedDecision) -> String {
    let unchecked = decision.unchecked.as_ref().map_or(String::new(), |why| {
        format!("; not compared with its commits: {}", quote::line(why))
    });
    let merges = texts::decision_record::merge_lines(&decision.merges);
    let renewed = decision
        .renewed_by
        .as_ref()
        .map_or(String::new(), |member| format!(", renewed by {member}"));
    let overridden = override_clause(&decision.overridden_by);
    format!(
        "  decision {} {:#}: {} (proposed by {}{renewed}, round {}, agreed by {}){overridden}{unchecked}{merges}",
        decision.proposal.short(),
        decision.subject,
        decision.title,
        decision.proposer,
        decision.round,
        with_commas(decision.precommits.keys())
    )
}
