//! What needs attention: the findings, each with the details of its change.

use git_quorum_team::Bounded;
use git_quorum_team::evidence::findings::model::AuditFinding;
use git_quorum_team::evidence::records::checks::AuthorsPass;
use git_quorum_team::evidence::wording::findings;
use git_quorum_team::evidence::wording::labels::label;

use crate::cli::report::document::{Block, Cell, Item, Link, Section, Severity};
use crate::cli::texts::{defects, records};

/// Lists the first `limit` findings that are at least as serious as `least`.
pub(crate) fn section(findings: &[AuditFinding], least: Severity, limit: usize) -> Option<Section> {
    let listed = findings.iter().filter(|it| it.severity <= least);
    let Bounded { shown, more } = Bounded::first(listed.collect(), limit).map(item);
    Section::of(
        "What needs attention",
        vec![Block::Items(shown), Block::left_out(more)],
    )
}

fn item(finding: &AuditFinding) -> Item {
    let mut details = Vec::new();
    if let Some(record) = finding.record() {
        details = records::irregularities(record, &record.known_defects, Some(label(finding)));
        details.extend(defects::lines(&record.known_defects));
        if record.authors_pass == Some(AuthorsPass::Irregular) {
            details.push(
                "its author counted as a tester of its batch, without a run of the charter's \
                 command or with too few other testers"
                    .to_owned(),
            );
        }
    }
    details.extend(findings::details(finding));
    Item {
        severity: finding.severity,
        label: label(finding),
        subject: Cell {
            text: findings::summary(finding),
            link: finding.proposal.map(Link::Decision),
        },
        details,
    }
}
