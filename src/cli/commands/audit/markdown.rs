//! Writes the audit report as Markdown, for issues, wikis and pull requests.

use super::reviewers;
use super::text::{approved_by, author, count_words, delay_words, programs};
use crate::cli::clean::clean;
use crate::cli::commands::verify;
use crate::cli::texts::{self, records};
use crate::client::evidence::audit::report::{DecisionRow, Report};
use crate::client::evidence::audit::table::MergeTable;
use crate::client::evidence::earlier::EarlierLedger;
use crate::client::evidence::merges::branch::BranchView;
use crate::client::evidence::merges::report::{ClearanceView, ForgeReport};
use crate::client::evidence::records::record::ChangeRecord;
use crate::wording::with_commas;

/// The characters that have a meaning in Markdown or HTML.
const SPECIAL: [char; 14] = [
    '\\', '`', '*', '_', '[', ']', '<', '>', '|', '~', '&', '#', '!', '@',
];

/// Returns the report as a Markdown page.
pub fn page(
    report: &Report,
    forge: &ForgeReport,
    table: &MergeTable,
    earlier: &[EarlierLedger],
) -> String {
    let mut page = Page::default();
    page.line("# Audit report");
    page.line(&format!("Ledger `{}`.", report.ledger));
    page.heading("Population");
    page.line(&escaped(&count_words(&report.population)));
    page.items(report.population.values.iter().map(verify::ref_line));
    page.items(report.population.unexplained.iter().map(|moved| {
        let mut parts = vec![texts::bypass::outcome(moved)];
        parts.extend(texts::bypass::content_lines(&moved.content));
        format!("moved without a decision: {}", parts.join("; "))
    }));
    page.items(records::signers(table).into_iter());
    for (heading, is_missing) in [("Violations", false), ("Missing evidence", true)] {
        let mut found = Vec::from_iter(&report.violations);
        found.retain(|it| it.is_missing_evidence() == is_missing);
        if !found.is_empty() {
            page.heading(heading);
            page.items(found.iter().map(|it| it.text.clone()));
        }
    }
    if !earlier.is_empty() {
        page.heading("Earlier ledgers");
        page.items(texts::earlier::lines(earlier).into_iter());
    }
    if !report.faults.is_empty() {
        page.heading("Faults of members");
        page.items(report.faults.iter().map(|fault| fault.text.clone()));
    }
    for branch in &forge.forge_branches {
        add_branch(&mut page, branch);
    }
    add_merges(&mut page, table);
    page.heading("Exceptions");
    let exceptions = report.exceptions.iter().map(|exception| {
        let ids: Vec<_> = exception.decisions.iter().map(|id| id.short()).collect();
        let count = exception.decisions.len().to_string();
        [exception.text.to_owned(), count, ids.join(" ")]
    });
    page.table(["Decisions that were", "Count", "Which"], exceptions);
    page.heading("Not decided");
    let undecided = report.undecided.iter().map(|proposal| {
        [
            proposal.proposal.short(),
            proposal.state.to_string(),
            proposal.subject.to_string(),
            proposal.title.clone(),
            table.author_of(proposal).to_owned(),
        ]
    });
    page.table(["Id", "State", "About", "Title", "Author"], undecided);
    page.heading("Who approved whom");
    let matrix = table.approvals.iter().map(|pair| {
        [
            pair.approver.clone(),
            pair.author.clone(),
            pair.approved.to_string(),
            pair.silent.to_string(),
        ]
    });
    page.table(["Approver", "Author", "Approved", "Without a word"], matrix);
    if let Some(all) = &report.reviewers {
        page.heading("Reviewers");
        page.table(reviewers::HEAD, all.iter().map(reviewers::cells));
        page.items(all.iter().flat_map(reviewers::signs));
        page.line(reviewers::LEGEND);
    }
    page.heading("Charters");
    let charters = report.charters.iter().map(|period| {
        [
            period.charter.short(),
            period.since.clone(),
            format!("{} of {}", period.quorum, period.voters),
            with_commas(period.members.iter().map(|member| &member.name)),
            period.news().join("; "),
        ]
    });
    page.table(["Id", "Since", "Quorum", "Members", "Changes"], charters);
    page.heading("Decisions");
    let clearances = forge.clearances_by_proposal();
    page.table(
        [
            "No.",
            "Id",
            "Decided",
            "About",
            "Title",
            "Author",
            "Approved by",
        ],
        report
            .decisions
            .iter()
            .map(|row| decision(row, clearances.get(&row.dossier.proposal).copied())),
    );
    for row in &report.decisions {
        let merges = row.merges().iter().map(texts::decision_record::merge_words);
        let all = texts::decision_record::exception_words(&row.dossier)
            .into_iter()
            .chain(merges);
        page.items(all.map(|words| format!("No. {}: {words}", row.number)));
    }
    if let Some(delays) = &report.delays {
        page.line(&escaped(&delay_words(delays)));
    }
    if let Some(sample) = &report.sample {
        page.heading("Sample");
        let (count, of) = (sample.drawn.len(), sample.of);
        let seed = escaped(&sample.seed);
        page.line(&format!(
            "{count} of {of} decisions, sampled with the seed {seed}."
        ));
        let rows = report.decisions.iter();
        for row in rows.filter(|row| sample.drawn.contains(&row.dossier.proposal)) {
            let text = texts::decision_record::lines(&row.dossier).plain();
            // Lines with four spaces in front are plain text. No text in them can end the block.
            let lines = text.lines().map(|line| format!("    {}\n", clean(line)));
            page.line(lines.collect::<String>().trim_end_matches('\n'));
        }
    }
    page.heading("What this report cannot show");
    page.items(report.not_shown.iter().map(|limit| (*limit).to_owned()));
    page.0
}

/// Adds one period of a forge branch.
fn add_branch(page: &mut Page, branch: &BranchView) {
    page.heading(&format!(
        "Pull requests for {}",
        escaped(branch.name.short())
    ));
    page.line(&escaped(&(texts::merges::summary(branch) + ".")));
    let details = texts::merges::scope(branch).into_iter();
    page.items(details.chain(texts::merges::exceptions(branch)));
}

fn add_merges(page: &mut Page, table: &MergeTable) {
    let [author, merger, models, people, checks] = records::COLUMNS;
    let head = [
        "Date",
        "Commit",
        "Change",
        author,
        merger,
        models,
        people,
        checks,
        "Result",
        "Exceptions",
    ];
    for (name, found) in table.by_ref() {
        page.heading(&format!("Merges into {}", escaped(name)));
        page.table(head, found.into_iter().map(merge));
    }
    let defects = table.known_defects();
    if !defects.is_empty() {
        page.heading("Known defects");
        page.items(defects.iter().map(|(_, it)| records::defect(it, " — ")));
    }
}

fn merge(record: &ChangeRecord) -> [String; 10] {
    let [author, merger, models, people, checks] = records::cells(record);
    let mut change = vec![records::title(record)];
    change.extend(record.request.as_ref().and_then(|it| it.url.clone()));
    [
        records::date(record).to_owned(),
        records::commit(record),
        change.join(" "),
        author,
        merger,
        models,
        people,
        checks,
        [vec![records::result(record)], records::gap_details(record)]
            .concat()
            .join("; "),
        Vec::from_iter(records::exceptions(record)).join("; "),
    ]
}

fn decision(row: &DecisionRow, clearance: Option<&ClearanceView>) -> [String; 7] {
    let dossier = &row.dossier;
    let decision = dossier.decision.as_ref();
    [
        row.number.to_string(),
        dossier.proposal.short(),
        decision.map_or(String::new(), |decision| decision.time.clone()),
        dossier.subject.to_string(),
        dossier.title.clone(),
        author(row, clearance),
        [vec![approved_by(row)], programs(row)].concat().join("; "),
    ]
}

/// The text of the page so far. An empty line follows each part.
#[derive(Default)]
struct Page(String);

impl Page {
    /// Adds Markdown as it is.
    fn line(&mut self, markdown: &str) {
        self.0.push_str(markdown);
        self.0.push_str("\n\n");
    }

    fn heading(&mut self, text: &str) {
        self.line(&format!("## {text}"));
    }

    /// Adds a list of texts. Adds nothing if there are none.
    fn items(&mut self, texts: impl Iterator<Item = String>) {
        let items: String = texts
            .map(|text| format!("- {}\n", escaped(&text)))
            .collect();
        if !items.is_empty() {
            self.line(items.trim_end());
        }
    }

    /// Adds a table of texts.
    fn table<const N: usize>(&mut self, head: [&str; N], rows: impl Iterator<Item = [String; N]>) {
        let rows: String = rows
            .map(|row| format!("| {} |\n", row.map(|cell| escaped(&cell)).join(" | ")))
            .collect();
        if rows.is_empty() {
            self.line("None.");
            return;
        }
        let rule = head.map(|_| "---").join(" | ");
        let head = head.join(" | ");
        self.line(&format!("| {head} |\n| {rule} |\n{}", rows.trim_end()));
    }
}

/// Escapes a text, so that Markdown shows it unchanged and in one line.
fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    for c in clean(text).chars() {
        match c {
            '\n' | '\t' => safe.push(' '),
            c if SPECIAL.contains(&c) => safe.extend(['\\', c]),
            c => safe.push(c),
        }
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_by_members_cannot_leave_its_cell_or_become_markup() {
        let hostile = "a|b\n# c <script>[x](y) `d` \u{202e}";
        let safe = escaped(hostile);
        let expected = r"a\|b \# c \<script\>\[x\](y) \`d\` \\u{202e}";
        assert_eq!(safe, expected);
    }
}
