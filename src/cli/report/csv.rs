//! Tables with commas (RFC 4180): one row for each decision or other event, commit or reviewer.

use std::collections::{BTreeSet, HashMap, HashSet};

use git_quorum_audit::account::{CommitStatus, EarlierVerdict};
use git_quorum_audit::walk::CommitResult;
use git_quorum_core::charter::RefName;
use git_quorum_core::consensus::Subject;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::Verdict;
use git_quorum_repository::analysis::reviewers::Reviewer;
use git_quorum_repository::quote;
use git_quorum_repository::wording::{counted, kind_name, with_commas};
use git_quorum_team::SHOWN;
use git_quorum_team::evidence::account_view::ListedCommit;
use git_quorum_team::evidence::events::{Event, EventKind, Evidence, ProvenBypass};
use git_quorum_team::evidence::examination::Examination;
use git_quorum_team::evidence::facts::Signer;
use git_quorum_team::evidence::findings::index::FindingIndex;
use git_quorum_team::evidence::findings::model::AuditFinding;
use git_quorum_team::evidence::merges::commits::{GapView, RequestFact};
use git_quorum_team::evidence::records::record::{ChangeRecord, ForgeCommit};
use git_quorum_team::evidence::records::{ChangeException, KnownDefect};
use git_quorum_team::evidence::register::Audited;
use git_quorum_team::evidence::register::model::{ListedDecision, Question};
use git_quorum_team::evidence::wording::findings::summary;
use git_quorum_team::evidence::wording::labels::{label, verdict_label};
use git_quorum_team::evidence::wording::phrases;

use super::parts::commits::remarks;
use crate::cli::texts::decision_record::{
    check_marks, objection_words, override_words, overruling_words, signers,
};
use crate::cli::texts::{self, defects, records};

/// The names of the columns.
const COLUMNS: [&str; 30] = [
    "number",
    "decision",
    "subject",
    "title",
    "author",
    "author_kind",
    "author_domain",
    "proposed",
    "decided",
    "seconds",
    "from",
    "to",
    "commits",
    "landed",
    "charter",
    "quorum",
    "voters",
    "round",
    "approved_by",
    "rejected_by",
    "voted_by",
    "checks_passed",
    "problem",
    "exceptions",
    "batch",
    "taken_back_by",
    "renewed_by",
    "overrides",
    "overrulings",
    "objections",
];

/// The further columns of a ledger in which a forge has merged a branch.
const FORGE_COLUMNS: [&str; 7] = [
    "request",
    "request_author",
    "request_url",
    "commit",
    "result",
    "cause",
    "acknowledged",
];

/// Further columns of every ledger. They are empty in a row that is no merge.
const RECORD_COLUMNS: [&str; 8] = [
    "merged",
    "written_by",
    "merged_by",
    "approving_models",
    "approving_people",
    "ci",
    "merge_exceptions",
    "known_defects",
];

/// The last columns, which follow those of the verdict because earlier columns keep their places.
const SAMPLE_COLUMNS: [&str; 6] = [
    "approved_at",
    "description",
    "row_findings",
    "earlier_rejections",
    "required_approvers",
    "other_people",
];

/// The cells of a row, before and after those of the verdict.
struct Row {
    cells: Vec<Cell>,
    sample: [Cell; SAMPLE_COLUMNS.len()],
    /// The last cell of a table of decisions.
    kind: Option<&'static str>,
}

/// The first characters that make a spreadsheet compute a cell, also in their wide forms.
const FORMULA: [char; 8] = ['=', '+', '-', '@', '＝', '＋', '－', '＠'];

/// A cell: a number of this program, or a text that others may have written.
enum Cell {
    Number(i128),
    Text(String),
}

/// The table, with a head. Lines end as RFC 4180 has them. The decisions are followed by the events
/// that have no listed decision: bypasses, gaps, further merges, and changes of earlier ledgers. With
/// a sample, it has only the drawn decisions.
pub(crate) fn table(view: &Audited) -> String {
    let Audited {
        register,
        forge,
        examination,
        ..
    } = view;
    let mut all_records = examination.changes.records.iter();
    let has_forge = !forge.forge_branches.is_empty() || all_records.any(|it| it.forge.is_some());
    let mut names = Vec::from(COLUMNS);
    if has_forge {
        names.extend(FORGE_COLUMNS);
    }
    names.extend(RECORD_COLUMNS);
    let mut rows = Vec::new();
    let clearances = forge.clearances_by_proposal();
    let merges = forge.merges_by_clearance();
    let by_proposal = examination.changes.by_proposal();
    let findings = FindingIndex::of(&examination.findings);
    let listed = HashSet::from_iter(register.decisions.iter().map(|it| it.facts.proposal));
    let batches = HashSet::from_iter(register.decisions.iter().filter_map(ListedDecision::batch));
    let (kinds, others) = match_events(examination.events(), listed);
    let bypasses = others.iter().filter_map(Event::bypass);
    let after_bypass =
        HashSet::<_>::from_iter(bypasses.filter_map(|bypass| bypass.finding.proposal));
    for row in &register.decisions {
        let id = row.facts.proposal;
        if !register.is_in_sample(Some(id)) {
            continue;
        }
        let record = by_proposal.get(&id).copied();
        let mut all = Vec::from(cells(row, after_bypass.contains(&id)));
        if has_forge {
            let request = clearances.get(&id).and_then(|it| it.request.as_ref());
            let outcome = merges.get(&id).map(|it| (it.commit, it.result));
            all.extend(forge_cells(request, outcome, None));
        }
        all.extend(match record {
            Some(record) if record.gap().is_none() => record_cells(record),
            _ => RECORD_COLUMNS.map(|_| text(&"")),
        });
        let sample = [
            optional(row.facts.decision.as_ref().map(|it| &it.time)),
            text(&row.facts.text),
            in_words(findings.on_decision(id, record)),
            rejections(record.into_iter().flat_map(|it| &it.earlier_verdicts)),
            required_approvers(row, record),
            other_people(record.filter(|it| it.gap().is_none())),
        ];
        let kind = kinds
            .get(&id)
            .map_or(kind_without_event(row, &batches), |it| it.code());
        rows.push(Row {
            cells: all,
            sample,
            kind: Some(kind),
        });
    }
    for event in others {
        if !register.is_in_sample(event.record().and_then(|it| it.proposal)) {
            continue;
        }
        let record = match event.evidence {
            Evidence::Record(record) => record,
            Evidence::Bypass(bypass) => {
                rows.push(bypass_row(&names, event.name, bypass));
                continue;
            }
        };
        let (result, approved_at) = match &record.forge {
            Some(ForgeCommit::Gap(_)) => (Some(CommitResult::Gap), None),
            Some(ForgeCommit::Merge(merge)) => (Some(merge.result), record.decided.as_ref()),
            None => (None, record.decided.as_ref()),
        };
        let mut all = Vec::from(COLUMNS.map(|name| cell_without_decision(name, record)));
        if has_forge {
            let outcome = record.commit.zip(result);
            all.extend(forge_cells(record.request.as_ref(), outcome, record.gap()));
        }
        all.extend(record_cells(record));
        rows.push(Row {
            cells: all,
            sample: [
                optional(approved_at),
                text(&record.description),
                in_words(findings.on_commit(record.commit, &[&record.name])),
                rejections(&record.earlier_verdicts),
                optional(records::required_approvers(record)),
                other_people(Some(record)),
            ],
            kind: Some(event.kind.code()),
        });
    }
    with_verdict(&names, &["kind"], rows, examination)
}

/// Returns the kinds of the events that have the row of a `listed` decision, and the other events.
fn match_events(
    events: Vec<Event<'_>>,
    mut listed: HashSet<EntryId>,
) -> (HashMap<EntryId, EventKind>, Vec<Event<'_>>) {
    let mut kinds = HashMap::new();
    let mut others = Vec::new();
    for event in events {
        let record = event.record().filter(|it| it.gap().is_none());
        if let Some(id) = record.and_then(|it| it.proposal)
            && listed.remove(&id)
        {
            kinds.insert(id, event.kind);
        } else {
            others.push(event);
        }
    }
    (kinds, others)
}

fn kind_without_event(row: &ListedDecision, batches: &HashSet<EntryId>) -> &'static str {
    match row.facts.subject {
        Subject::Charter => "charter",
        Subject::Question(_) => "answer",
        Subject::Ref(_) if batches.contains(&row.facts.proposal) => "batch",
        Subject::Ref(_) => "decided",
    }
}

fn bypass_row(columns: &[&str], name: &RefName, bypass: ProvenBypass<'_>) -> Row {
    let cells = columns.iter().map(|column| match *column {
        "subject" => text(name),
        "title" => optional(bypass.head.map(|it| &it.title)),
        "to" | "commit" => text(&bypass.commit),
        "commits" => number(bypass.incident.commits.len()),
        "landed" => text(&true),
        "problem" => text(&summary(bypass.finding)),
        "exceptions" => text(&EventKind::Bypass.code()),
        "merged" => optional(bypass.head.map(|it| &it.time)),
        "written_by" | "merged_by" => text(&records::NOT_RECORDED),
        "approving_models" | "approving_people" => text(&"none"),
        _ => text(&""),
    });
    Row {
        cells: cells.collect(),
        sample: SAMPLE_COLUMNS.map(|column| match column {
            "row_findings" => in_words(vec![bypass.finding]),
            "other_people" => text(&"none"),
            _ => text(&""),
        }),
        kind: Some(EventKind::Bypass.code()),
    }
}

/// One row for each commit of each account, or for each one that a drawn decision has brought.
pub(crate) fn commits(commits: &[ListedCommit], view: &Audited) -> String {
    let examination = &view.examination;
    let names = [
        "ref",
        "commit",
        "status",
        "time",
        "git_author",
        "title",
        "change",
        "carried",
        "proposer",
        "approved_by",
        "remarks",
        "commit_findings",
    ];
    let findings = FindingIndex::of(&examination.findings);
    let sampled = commits.iter().filter(|it| {
        view.register
            .is_in_sample(it.change_id.and(it.row.cause.decision))
    });
    let by_proposal = examination.changes.by_proposal();
    let record_of = |listed: &ListedCommit| match listed.row.cause.decision {
        Some(id) if listed.status == CommitStatus::Approved => by_proposal.get(&id).copied(),
        _ => None,
    };
    let rows = sampled.map(|it| Row {
        kind: None,
        sample: [
            optional(it.approved_at.as_ref()),
            text(&it.description),
            in_words(findings.on_listed(it)),
            rejections(it.row.rejections.iter().chain(&it.earlier_verdicts)),
            optional(record_of(it).and_then(records::required_approvers)),
            other_people(record_of(it)),
        ],
        cells: vec![
            text(&it.name),
            text(&it.head.commit),
            text(&it.status.code()),
            text(&it.head.time),
            text(&it.head.author),
            text(&it.head.title),
            optional(it.change_id),
            text(&it.is_carried),
            optional(it.proposer.as_ref()),
            text(&with_commas(&it.approved_by)),
            text(&remarks(it).join("; ")),
            joined(
                findings
                    .on_listed(it)
                    .into_iter()
                    .map(|it| label(it).to_owned()),
            ),
        ],
    });
    with_verdict(&names, &[], rows, examination)
}

/// Writes a table with its last columns. Every row has the verdict and the labels of all findings,
/// so that no filter hides them. Only the first row spells the findings out.
fn with_verdict(
    names: &[&str],
    last_names: &[&str],
    rows: impl IntoIterator<Item = Row>,
    examination: &Examination,
) -> String {
    let findings = &examination.findings;
    let labels = Vec::from_iter(BTreeSet::from_iter(findings.iter().map(label))).join("; ");
    let mut all = Vec::from_iter(findings.iter().take(SHOWN).map(spelled));
    // Spreadsheets limit the length of a cell.
    if findings.len() > SHOWN {
        all.push(format!("{} findings in all: {labels}", findings.len()));
    }
    let mut first = Some(all.join("; "));
    let head = [names, &["verdict", "findings"], &SAMPLE_COLUMNS, last_names].concat();
    let mut lines = line(&Vec::from_iter(head.iter().map(text)));
    let verdict = verdict_label(examination.verdict());
    for Row {
        mut cells,
        sample,
        kind,
    } in rows
    {
        cells.push(text(&verdict));
        cells.push(Cell::Text(first.take().unwrap_or_else(|| labels.clone())));
        cells.extend(sample);
        cells.extend(kind.iter().map(text));
        lines += &line(&cells);
    }
    lines
}

/// A charter, an answer or a batch has no record.
fn required_approvers(row: &ListedDecision, record: Option<&ChangeRecord>) -> Cell {
    match (record, &row.facts.rule, &row.facts.decision) {
        (Some(record), ..) => optional(records::required_approvers(record)),
        (None, Some(rule), _) => text(&rule.text),
        (None, None, decision) => optional(
            decision
                .as_ref()
                .map(|it| format!("{} of {}", it.quorum, counted(it.voters, "voter"))),
        ),
    }
}

/// The cell is empty in a row that is no change of a ref.
fn other_people(record: Option<&ChangeRecord>) -> Cell {
    optional(record.map(|it| records::other_people(it).unwrap_or("none".to_owned())))
}

fn in_words(findings: Vec<&AuditFinding>) -> Cell {
    joined(findings.into_iter().map(spelled))
}

fn rejections<'a>(verdicts: impl IntoIterator<Item = &'a EarlierVerdict>) -> Cell {
    joined(verdicts.into_iter().map(phrases::earlier_verdict))
}

fn spelled(finding: &AuditFinding) -> String {
    let commit = finding
        .commits
        .first()
        .map(|it| format!(" ({})", it.short()));
    format!(
        "{}: {}{}",
        label(finding),
        summary(finding),
        commit.unwrap_or_default()
    )
}

/// Returns a cell of [`COLUMNS`] for a change whose decision has no row.
fn cell_without_decision(column: &str, record: &ChangeRecord) -> Cell {
    match column {
        "subject" => text(&record.name),
        "title" => text(&record.title),
        _ if record.forge.is_some() => text(&""),
        "decision" => optional(record.proposal),
        "author" => text(&record.author),
        "decided" => optional(record.decided.as_ref()),
        "to" => optional(record.commit),
        "landed" => text(&record.has_come_in()),
        "approved_by" => {
            let models = record.approvers.models.iter().map(|it| it.member.as_str());
            let people = record.approvers.people.iter().map(|it| it.name.as_str());
            text(&with_commas(BTreeSet::from_iter(models.chain(people))))
        }
        "rejected_by" => text(&with_commas(record.rejections.iter().map(|it| &it.member))),
        "problem" => optional(
            record
                .doubt
                .map(|it| format!("its decision {}", it.words())),
        ),
        "batch" => optional(record.decision.filter(|it| Some(*it) != record.proposal)),
        _ => text(&""),
    }
}

fn record_cells(record: &ChangeRecord) -> [Cell; RECORD_COLUMNS.len()] {
    let is_direct = record.forge.is_none();
    let is_proposed = record.proposal.is_some();
    let merger = match &record.merged_by {
        _ if !record.has_come_in() => "",
        Some(login) => login,
        None if is_direct => "the quorum",
        None => records::NOT_RECORDED,
    };
    let approvers = &record.approvers;
    [
        optional(record.has_come_in().then_some(&record.time)),
        text(&records::authors(record)),
        text(&merger),
        list(approvers.models.iter().map(records::model), is_proposed),
        list(
            approvers.people.iter().map(records::person),
            is_direct || record.has_forge_reviews,
        ),
        list(records::checks(record), is_proposed),
        joined(record.exceptions.iter().map(|it| exception(record, it))),
        joined(record.known_defects.iter().map(defect)),
    ]
}

/// An empty list means "none" only if the ledger would have recorded its items.
fn list(items: impl IntoIterator<Item = String>, is_recorded: bool) -> Cell {
    match with_commas(items).as_str() {
        "" if is_recorded => text(&"none"),
        "" => text(&records::NOT_RECORDED),
        all => text(&all),
    }
}

fn exception(record: &ChangeRecord, exception: &ChangeException) -> String {
    format!(
        "{}: {} {}",
        exception.kind.label(),
        defects::with_reason(&exception.text, &exception.reason),
        records::responsibility(record, exception)
    )
}

fn defect(defect: &KnownDefect) -> String {
    format!(
        "{}: {} — finding {} of change {}: {}",
        defects::place(defect),
        defect.finding.what,
        defect.id,
        defect.change_id.short(),
        defects::standing(defect)
    )
}

fn forge_cells(
    request: Option<&RequestFact>,
    outcome: Option<(Oid, CommitResult)>,
    gap: Option<&GapView>,
) -> [Cell; FORGE_COLUMNS.len()] {
    let acknowledged = gap.and_then(|it| it.acknowledged.as_ref());
    [
        request.map_or(text(&""), |it| Cell::Number(it.number.into())),
        optional(request.map(|it| &it.author)),
        optional(request.and_then(|it| it.url.as_ref())),
        optional(outcome.map(|(commit, _)| commit)),
        optional(outcome.map(|(_, result)| result.code())),
        optional(gap.map(|it| texts::merges::cause(it.cause, 1))),
        optional(acknowledged.map(phrases::acknowledgement)),
    ]
}

/// The measures of the reviewers, with a head.
pub(crate) fn reviewers(reviewers: &[Reviewer]) -> String {
    let mut table = String::new();
    for reviewer in reviewers {
        let (names, cells): (Vec<_>, Vec<_>) = measures(reviewer).into_iter().unzip();
        if table.is_empty() {
            table += &line(&Vec::from_iter(names.iter().map(text)));
        }
        table += &line(&cells);
    }
    table
}

fn measures(reviewer: &Reviewer) -> [(&'static str, Cell); 15] {
    let seconds = reviewer.seconds.map(|seconds| Cell::Number(seconds.into()));
    [
        ("member", text(&reviewer.member)),
        ("approvals", number(reviewer.approvals)),
        ("rejections", number(reviewer.rejections)),
        ("seconds", seconds.unwrap_or(text(&""))),
        ("lines", reviewer.lines.map_or(text(&""), number)),
        ("characters", reviewer.characters.map_or(text(&""), number)),
        ("same_text", number(reviewer.same_text)),
        ("with_evidence", number(reviewer.with_evidence)),
        ("found", number(reviewer.found)),
        ("missed", number(reviewer.missed)),
        ("own_faulty", number(reviewer.own_faulty)),
        ("reverted", number(reviewer.reverted)),
        ("rejected_later", number(reviewer.rejected_later)),
        ("spot_checks", number(reviewer.spot_checks)),
        ("signs", Cell::Text(reviewer.signs.join("; "))),
    ]
}

fn line(cells: &[Cell]) -> String {
    let cells: Vec<_> = cells.iter().map(written).collect();
    cells.join(",") + "\r\n"
}

/// A cell in quotation marks. An apostrophe keeps a spreadsheet from computing it.
fn written(cell: &Cell) -> String {
    let text = match cell {
        Cell::Number(number) => return number.to_string(),
        Cell::Text(text) => quote::line(text),
    };
    // Some spreadsheets also compute what follows a tab or a line break. No cell has line breaks.
    let is_formula = text.starts_with('\t') || text.trim_start().starts_with(FORMULA);
    let guard = if is_formula { "'" } else { "" };
    format!("\"{guard}{}\"", text.replace('"', "\"\""))
}

/// A bypass has its exception on its own row, and not on that of the next decision.
fn cells(row: &ListedDecision, follows_bypass: bool) -> [Cell; COLUMNS.len()] {
    let facts = &row.facts;
    let decision = facts.decision.as_ref();
    let Signer { name, kind, domain } = &facts.proposer;
    let rejecting = facts
        .reviews
        .iter()
        .filter(|review| review.verdict == Verdict::Reject);
    let passed = facts
        .checks
        .iter()
        .filter(|check| check.passed)
        .map(|check| {
            format!(
                "{} by {}{}",
                check.name,
                check.member.name,
                check_marks(check)
            )
        });
    let exceptions = row
        .exceptions
        .iter()
        .filter(|question| !follows_bypass || **question != Question::UnexplainedStart)
        .map(|question| question.code());
    [
        number(row.number),
        text(&facts.proposal),
        text(&facts.subject),
        text(&facts.title),
        text(name),
        optional(kind.map(kind_name)),
        optional(domain.as_ref()),
        text(&facts.proposed),
        optional(decision.map(|d| &d.time)),
        Cell::Number(decision.map_or(0, |d| i128::from(d.seconds))),
        optional(facts.from),
        optional(facts.to),
        number(row.commits),
        optional(row.landed),
        optional(decision.map(|d| d.charter)),
        number(decision.map_or(0, |d| d.quorum)),
        number(decision.map_or(0, |d| d.voters)),
        Cell::Number(decision.map_or(0, |d| i128::from(d.round.number()))),
        Cell::Text(signers(row.approvers())),
        Cell::Text(signers(rejecting.map(|review| &review.member))),
        Cell::Text(decision.map_or(String::new(), |d| {
            signers(d.votes.iter().map(|vote| &vote.member))
        })),
        Cell::Text(with_commas(passed)),
        Cell::Text(row.problem.clone().unwrap_or_default()),
        Cell::Text(with_commas(exceptions)),
        optional(row.batch()),
        Cell::Text(signers(facts.taken_back_by())),
        optional(facts.renewed_by.as_ref()),
        joined(facts.overrides.iter().map(override_words)),
        joined(facts.overrulings.iter().map(overruling_words)),
        joined(facts.objections.iter().map(objection_words)),
    ]
}

fn text(text: &impl ToString) -> Cell {
    Cell::Text(text.to_string())
}

fn joined(texts: impl Iterator<Item = String>) -> Cell {
    Cell::Text(Vec::from_iter(texts).join("; "))
}

fn number(number: usize) -> Cell {
    Cell::Number(number as i128)
}

/// A text cell, which is empty for `None`.
fn optional(value: Option<impl ToString>) -> Cell {
    Cell::Text(value.map_or(String::new(), |value| value.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_spreadsheet_shows_each_cell_as_text_and_computes_none() {
        let shown = |text: &str| written(&Cell::Text(text.to_owned()));
        for text in ["=1+1", "+1", "-1", "@SUM(A1)", " =1", "\t=1", "\t1", "＝1"] {
            assert_eq!(shown(text), format!("\"'{text}\""));
        }
        assert_eq!(shown("a \"b\", c\nd"), "\"a \"\"b\"\", c\\nd\"");
        assert_eq!(shown("\r=1"), "\"\\u{d}=1\"");
        assert_eq!(written(&Cell::Number(-3)), "-3");
        assert_eq!(line(&[Cell::Number(1), Cell::Number(2)]), "1,2\r\n");
    }
}
