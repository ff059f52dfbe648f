//! `git quorum audit`: the report for auditors, in several formats. Each format is made from the
//! same data.

mod csv;
mod html;
mod markdown;
mod reviewers;
mod text;

pub use html::page_without_merges as html_page;
pub use text::period_text;

use serde::Serialize;

use crate::cli::clean::clean_json;
use crate::cli::reply::{never, reply};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};
use crate::client::Error;
use crate::client::evidence::audit::table::MergeTable;
use crate::client::evidence::audit::{Audit, ReportWithMerges, Scope, audit_with_merges};
use crate::client::evidence::export::{Document, Evidence};
use crate::client::evidence::merges::report::ForgeReport;
use crate::client::evidence::verify::require_evidence;
use crate::client::session::published::fetch_published;

/// The format of the report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    /// For reading in a terminal. Long lists are cut.
    Text,
    /// The report as one JSON object.
    Json,
    /// One row for each decision (RFC 4180).
    Csv,
    /// Markdown.
    Md,
    /// One HTML file that needs neither a network nor a script.
    Html,
}

/// Report every decision of a period, and what is unusual about it.
///
/// The report counts the decisions of the ledger and shows that it left none out. It lists
/// merges and exceptions first, then who approves whom, the charters, and the decisions. The end
/// says what the report cannot show.
///
/// It checks every signature again, like `git quorum verify`. A violation is a part of the report,
/// and does not change the exit status.
///
/// Its table of merges says who wrote, approved and merged each change, how its CI ended, and who is
/// responsible for each exception. It lists known defects, and every gap, also after an owner has
/// acknowledged it.
///
/// A date begins and ends in UTC, by the times that members claim. An id means a position in the
/// history of entries, which nobody can fake.
#[derive(Debug, clap::Args)]
pub struct AuditArgs {
    /// The start of the period: a date such as 2026-01-31, or the id of an entry.
    #[arg(long, value_name = "DATE|ID")]
    from: Option<String>,
    /// The end of the period, inclusive.
    #[arg(long, value_name = "DATE|ID")]
    to: Option<String>,
    /// Only decisions about this protected ref.
    #[arg(long = "ref", value_name = "REF")]
    name: Option<String>,
    /// The format: text for a terminal, json, csv with a row for each decision, md, or html as one
    /// file that needs neither a network nor a script.
    #[arg(
        long,
        value_name = "FORMAT",
        default_value = "text",
        hide_possible_values = true
    )]
    format: Format,
    /// Sample this many decisions at random, and show each with its reviews and votes.
    #[arg(long, value_name = "N", requires = "seed")]
    sample: Option<usize>,
    /// The seed of the sample. The same seed gives the same decisions.
    #[arg(long, value_name = "S", requires = "sample")]
    seed: Option<String>,
    /// Measure each member as a reviewer: how soon it approves, with what words, and what it missed.
    /// Text and csv then show only this.
    #[arg(long)]
    reviewers: bool,
    /// The ledger id, if this clone has not pinned it. A plain clone fetches that ledger.
    #[arg(long, value_name = "ID")]
    genesis: Option<String>,
    /// Report on an earlier ledger that this one continues, up to the handover.
    #[arg(long, value_name = "ID")]
    earlier: Option<String>,
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum audit --from 2026-01-01 --to 2026-03-31",
        "What was decided in a quarter, the exceptions first.",
    ),
    (
        "git quorum audit --format html > audit.html",
        "Everything as one file for a browser or a printer.",
    ),
    (
        "git quorum audit --genesis ID --format html > audit.html",
        "The same in a plain clone of a forge on which the ledger is published.",
    ),
    (
        "git quorum audit --sample 25 --seed 4711",
        "25 random decisions, each with its reviews and votes.",
    ),
    (
        "git quorum audit --reviewers",
        "Who reviews with care, and who approves unread.",
    ),
];

pub const DATA: Data = Data::of::<ReportWithMerges>();

pub fn run(args: AuditArgs) -> CommandResult {
    let request = Audit {
        from: args.from,
        to: args.to,
        name: args.name,
        sample: args.sample.zip(args.seed),
        certificates: args.format == Format::Html,
    };
    let context = shell::context();
    let repo = shell::open_repo()?;
    let scope = Scope {
        genesis: args.genesis,
        earlier: args.earlier,
        reviewers: args.reviewers,
    };
    let fetched = fetch_published(&repo, scope.genesis.as_deref())?;
    let mut answer = audit_with_merges(repo.clone(), &context, &request, &scope)?;
    if answer.view.forge.next_step().is_some() {
        answer.next = fetched.sync_first(&repo, answer.next.take())?;
    }
    require_evidence(fetched.failure.as_deref(), &answer.view.report.violations)?;
    let document = document(args.format, &answer.view)?;
    let reply = reply(answer.notes(fetched.notes), terminal_text, never)?;
    Ok(match document {
        Some(document) => reply.with_document(document),
        None => reply,
    })
}

fn terminal_text(view: &ReportWithMerges) -> Text {
    let report = &view.report;
    let Some(all) = &report.reviewers else {
        return text::report_text(report, &view.forge, &view.table, &view.earlier_ledgers);
    };
    let mut lines = text::findings(report);
    lines.push(reviewers::text(all));
    Text::lines(lines)
}

/// The report as files for people who do not have git-quorum.
pub fn documents(
    evidence: &Evidence,
    forge: &ForgeReport,
    table: &MergeTable,
) -> Result<Vec<Document>, Error> {
    let report = &evidence.report;
    let mut documents = vec![
        named("report.html", html::page(report, forge, table, &[])),
        named("decisions.csv", csv::table(report, forge, table)),
        named("charters.json", json_text(&evidence.charters)?),
    ];
    if !forge.forge_branches.is_empty() {
        documents.push(named("merges.json", json_text(forge)?));
    }
    for row in &report.decisions {
        let name = format!("decisions/{}.json", row.dossier.proposal);
        documents.push(named(&name, json_text(row)?));
    }
    Ok(documents)
}

fn named(name: &str, text: String) -> Document {
    Document {
        name: name.to_owned(),
        text,
    }
}

/// The report as a file. `None` for text, which the terminal shows.
fn document(format: Format, view: &ReportWithMerges) -> Result<Option<String>, Error> {
    let ReportWithMerges {
        report,
        forge,
        table,
        earlier_ledgers,
    } = view;
    Ok(match format {
        Format::Text => None,
        Format::Json => Some(json_text(view)?),
        Format::Csv => Some(match &report.reviewers {
            Some(reviewers) => csv::reviewers(reviewers),
            None => csv::table(report, forge, table),
        }),
        Format::Md => Some(markdown::page(report, forge, table, earlier_ledgers)),
        Format::Html => Some(html::page(report, forge, table, earlier_ledgers)),
    })
}

/// Returns JSON in several lines, clean for a terminal. Its texts contain no line ends.
fn json_text(data: &impl Serialize) -> Result<String, Error> {
    let json =
        serde_json::to_string_pretty(data).map_err(|error| Error::internal(error.to_string()))?;
    let lines = json.lines().map(|line| clean_json(line) + "\n");
    Ok(lines.collect())
}
