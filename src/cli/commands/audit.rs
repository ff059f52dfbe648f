//! `git quorum audit`: the report for auditors, in several formats. Each format is made from the
//! same data.

use serde::Serialize;

use crate::cli::clean::clean_json;
use crate::cli::reply::{never, reply};
use crate::cli::report::document;
use crate::cli::report::{csv, html, markdown, parts, terminal};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, shell};
use crate::client::evidence::audit::report::Report;
use crate::client::evidence::audit::{Audit, ReportWithMerges, Scope, audit_with_merges};
use crate::client::evidence::export::{CharterRecord, Document};
use crate::client::evidence::freshness::Freshness;
use crate::client::evidence::verify::require_evidence;
use crate::client::session::published::fetch_published;
use crate::client::{Error, NextStep, SHOWN};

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

/// Report who approved each change, and what needs attention.
///
/// The report has five parts: the verdict, what needs attention, all changes (also the rejected
/// ones), who had authority, and what it cannot prove.
///
/// It checks every signature again, like `git quorum verify`. A violation is a part of the report,
/// and does not change the exit status.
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
    /// The ledger id. The command fetches that ledger first, so it works in a plain clone.
    #[arg(long, value_name = "ID")]
    genesis: Option<String>,
    /// Report on an earlier ledger that this one continues, up to the handover.
    #[arg(long, value_name = "ID")]
    earlier: Option<String>,
    /// Cut no list, and add every review and vote. In HTML, unfold these details for printing.
    #[arg(long)]
    all: bool,
}

pub const EXAMPLES: Examples = &[
    (
        "git quorum audit --from 2026-01-01 --to 2026-03-31",
        "The changes of one quarter.",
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
    if fetched.has_fetched {
        answer.view.freshness = Freshness::default();
    }
    let view = &answer.view;
    if view.forge.next_step().is_some() {
        answer.next = fetched.sync_first(&repo, answer.next.take())?;
    } else if view
        .report
        .violations
        .iter()
        .any(|it| view.freshness.may_explain(it))
    {
        answer.next = Some(NextStep::Sync);
    }
    require_evidence(fetched.failure.as_deref(), &answer.view.report.violations)?;
    let document = file(args.format, &answer.view, args.all)?;
    let text = |view: &ReportWithMerges| match args.format {
        Format::Text if args.reviewers => terminal::page(&parts::only_reviewers(view)),
        Format::Text => terminal::page(&contents(view, SHOWN, args.all)),
        _ => Text::default(),
    };
    let reply = reply(answer.notes(fetched.notes), text, never)?;
    Ok(match document {
        Some(document) => reply.with_document(document),
        None => reply,
    })
}

/// Returns the report for text and Markdown. `all` lifts the limit, and adds the details.
fn contents(view: &ReportWithMerges, limit: usize, all: bool) -> document::Document {
    if !all {
        return parts::audit(view, limit);
    }
    let mut contents = parts::audit(view, usize::MAX);
    contents.sections.extend(parts::details::tables(view));
    contents
        .sections
        .extend(parts::details::approvals_and_decisions(view));
    contents
}

/// Returns a report as one HTML page. A [`Report`] has no records of changes, so the page lists the
/// decisions in their place.
pub fn html_page(report: &Report) -> String {
    html::page(&ReportWithMerges::without_records(report.clone()), true)
}

/// The report as files for people who do not have git-quorum.
pub fn documents(
    view: &ReportWithMerges,
    charters: &[CharterRecord],
) -> Result<Vec<Document>, Error> {
    let ReportWithMerges {
        report,
        forge,
        table,
        ..
    } = view;
    let mut documents = vec![
        named("report.html", html::page(view, false)),
        named("decisions.csv", csv::table(report, forge, table)),
        named("charters.json", json_text(&charters)?),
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
fn file(format: Format, view: &ReportWithMerges, all: bool) -> Result<Option<String>, Error> {
    let ReportWithMerges {
        report,
        forge,
        table,
        ..
    } = view;
    Ok(match format {
        Format::Text => None,
        Format::Json => Some(json_text(view)?),
        Format::Csv => Some(match &report.reviewers {
            Some(reviewers) => csv::reviewers(reviewers),
            None => csv::table(report, forge, table),
        }),
        Format::Md => Some(markdown::page(&contents(view, usize::MAX, all))),
        Format::Html => Some(html::page(view, all)),
    })
}

/// Returns JSON in several lines, clean for a terminal. Its texts contain no line ends.
fn json_text(data: &impl Serialize) -> Result<String, Error> {
    let json =
        serde_json::to_string_pretty(data).map_err(|error| Error::internal(error.to_string()))?;
    let lines = json.lines().map(|line| clean_json(line) + "\n");
    Ok(lines.collect())
}
