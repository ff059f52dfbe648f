//! `git quorum audit`: the report for auditors, in several formats. Each format is made from the
//! same data.

use git_quorum_team::evidence::examination::AuditVerdict;
use git_quorum_team::evidence::export::{CharterRecord, Document};
use git_quorum_team::evidence::json::audit::Report;
use git_quorum_team::evidence::json::decision_row::DecisionRow;
use git_quorum_team::evidence::register::{Audit, Audited, audit};
use git_quorum_team::evidence::wording::findings::summary;
use git_quorum_team::evidence::wording::labels::verdict_label;
use git_quorum_team::{Error, Note, SHOWN};
use serde::Serialize;

use crate::cli::clean::clean_json;
use crate::cli::reply::reply;
use crate::cli::report::document;
use crate::cli::report::{csv, html, markdown, parts, terminal};
use crate::cli::style::Text;
use crate::cli::table::{Data, Examples};
use crate::cli::{CommandResult, other_ledger, shell};

/// The format of the report.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Format {
    /// For reading in a terminal. Long lists are cut.
    Text,
    /// The report as one JSON object.
    Json,
    /// One row for each decision and each bypass (RFC 4180).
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
/// It fetches first and checks every signature again, like `git quorum verify`. A violation is a part
/// of the report, and does not change the exit status. If the fetch fails, the report is marked as
/// stale, and the exit status is 1.
///
/// A date begins and ends in UTC, by the times that members claim. An id means a position in the
/// history of entries, which nobody can fake.
#[derive(Debug, clap::Args)]
pub(crate) struct AuditArgs {
    /// The start of the period: a date such as 2026-01-31, or the id of an entry.
    #[arg(long, visible_alias = "since", value_name = "DATE|ID")]
    from: Option<String>,
    /// The end of the period, inclusive.
    #[arg(long, visible_alias = "until", value_name = "DATE|ID")]
    to: Option<String>,
    /// Only decisions about this protected ref.
    #[arg(long = "ref", value_name = "REF")]
    name: Option<String>,
    /// The format: text for a terminal, json, csv with a row for each decision and each bypass, md, or html as one
    /// file that needs neither a network nor a script.
    #[arg(
        long,
        value_name = "FORMAT",
        default_value = "text",
        hide_possible_values = true
    )]
    format: Format,
    /// Sample this many decisions at random, and show each with its reviews and votes. A csv then
    /// has only their rows.
    #[arg(long, value_name = "N", requires = "seed")]
    sample: Option<usize>,
    /// The seed of the sample. The same seed gives the same decisions.
    #[arg(long, value_name = "S", requires = "sample")]
    seed: Option<String>,
    /// Measure each member as a reviewer: how soon it approves, with what words, and what it missed.
    /// Text and csv then show only this.
    #[arg(long)]
    reviewers: bool,
    /// List every commit of each ref that is or was protected, with its status: approved, bypass,
    /// unprotected, unknown, or before the ledger.
    #[arg(long, conflicts_with = "reviewers")]
    commits: bool,
    /// The ledger id. With it, the command works in a plain clone.
    #[arg(long, value_name = "ID")]
    genesis: Option<String>,
    /// Report on an earlier ledger that this one continues, up to the handover.
    #[arg(long, value_name = "ID")]
    earlier: Option<String>,
    /// Cut no list, and add every review and vote. In HTML, unfold these details for printing.
    #[arg(long)]
    all: bool,
    /// Do not fetch first: report on what this clone has.
    #[arg(long)]
    offline: bool,
}

pub(crate) const EXAMPLES: Examples = &[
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
        "git quorum audit --commits --format csv",
        "One row for each commit, to compare with `git log`.",
    ),
    (
        "git quorum audit --reviewers",
        "Who reviews with care, and who approves unread.",
    ),
];

pub(crate) const DATA: Data = Data::of::<Report>();

pub(crate) fn run(args: AuditArgs) -> CommandResult {
    let context = shell::context();
    let repo = shell::open_repo()?;
    other_ledger::refuse(&repo, &context)?;
    let request = Audit {
        from: args.from,
        to: args.to,
        name: args.name,
        sample: args.sample.zip(args.seed),
        certificates: args.format == Format::Html,
        is_offline: args.offline,
        commits: args.commits,
        genesis: args.genesis,
        earlier: args.earlier,
        reviewers: args.reviewers,
    };

    let mut answer = audit(repo, &context, &request)?;
    let view = &answer.view;
    let mut document = file(args.format, view, args.all);
    let text = match args.format {
        Format::Text if args.reviewers => terminal::page(&parts::only_reviewers(view)),
        Format::Text => terminal::page(&contents(view, SHOWN, args.all)),
        _ => Text::default(),
    };
    let verdict = view.examination.verdict();
    let why_stale = view.examination.failed_fetch().map(summary);
    let has_no_row = document
        .as_ref()
        .is_some_and(|it| it.lines().nth(1).is_none());
    if args.format == Format::Csv
        && (has_no_row || args.reviewers)
        && verdict != AuditVerdict::Verified
    {
        answer.notes.push(Note::ToDo(format!(
            "This table has no row for the verdict, which is \"{}\". See: git quorum audit --commits",
            verdict_label(verdict)
        )));
    }
    let answer = answer.map(Report::from);
    if args.format == Format::Json {
        document = Some(json_text(&answer.view)?);
    }
    match (
        reply(answer, |_| text, |_| why_stale.unwrap_or_default()),
        document,
    ) {
        (Ok(reply), Some(document)) => Ok(reply.with_document(document)),
        (Err(failure), Some(document)) => Err(failure.with_document(document)),
        (result, None) => result,
    }
}

/// Returns the report for text and Markdown. `all` lifts the limit, and adds the details.
fn contents(view: &Audited, limit: usize, all: bool) -> document::Document {
    if all {
        parts::detailed(view)
    } else {
        parts::audit(view, limit)
    }
}

/// The report as files for people who do not have git-quorum.
pub(crate) fn documents(
    view: &Audited,
    charters: &[CharterRecord],
) -> Result<Vec<Document>, Error> {
    let Audited {
        register, forge, ..
    } = view;
    let mut documents = vec![
        named(
            "report.html",
            html::page(&parts::self_contained(view), false),
        ),
        named("decisions.csv", csv::table(view)),
        named("charters.json", json_text(&charters)?),
    ];
    if !forge.forge_branches.is_empty() {
        documents.push(named("merges.json", json_text(forge)?));
    }
    for row in &register.decisions {
        let name = format!("decisions/{}.json", row.facts.proposal);
        documents.push(named(&name, json_text(&DecisionRow::of(row.clone()))?));
    }
    Ok(documents)
}

fn named(name: &str, text: String) -> Document {
    Document {
        name: name.to_owned(),
        text,
    }
}

/// The report as a file. `None` for text and JSON.
fn file(format: Format, view: &Audited, all: bool) -> Option<String> {
    let examination = &view.examination;
    Some(match format {
        Format::Text | Format::Json => return None,
        Format::Csv => match (&view.register.reviewers, &examination.commits) {
            (Some(reviewers), _) => csv::reviewers(reviewers),
            (None, Some(commits)) => csv::commits(commits, view),
            (None, None) => csv::table(view),
        },
        Format::Md => markdown::page(&contents(view, usize::MAX, all)),
        Format::Html => html::page(&parts::self_contained(view), all),
    })
}

/// Returns JSON in several lines, clean for a terminal. Its texts contain no line ends.
fn json_text(data: &impl Serialize) -> Result<String, Error> {
    let json =
        serde_json::to_string_pretty(data).map_err(|error| Error::internal(error.to_string()))?;
    let lines = json.lines().map(|line| clean_json(line) + "\n");
    Ok(lines.collect())
}
