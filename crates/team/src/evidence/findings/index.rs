//! Looks up the findings that belong to one row of a table.

use std::collections::{BTreeSet, HashMap};

use git_quorum_audit::account::Fate;
use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};

use super::model::AuditFinding;
use crate::evidence::account_view::ListedCommit;
use crate::evidence::records::record::ChangeRecord;

/// The findings of a report, by the change or the commit that they are about.
pub struct FindingIndex<'a> {
    by_proposal: HashMap<EntryId, Vec<&'a AuditFinding>>,
    by_commit: HashMap<Oid, Vec<&'a AuditFinding>>,
}

impl<'a> FindingIndex<'a> {
    pub fn of(findings: &'a [AuditFinding]) -> Self {
        let mut index = Self {
            by_proposal: HashMap::new(),
            by_commit: HashMap::new(),
        };
        for finding in findings {
            if let Some(id) = finding.proposal {
                index.by_proposal.entry(id).or_default().push(finding);
            }
            for commit in &finding.commits {
                index.by_commit.entry(*commit).or_default().push(finding);
            }
        }
        index
    }

    /// Returns the findings about a commit on one of these refs.
    pub fn on_commit(&self, commit: Option<Oid>, names: &[&RefName]) -> Vec<&'a AuditFinding> {
        let all = commit.and_then(|it| self.by_commit.get(&it));
        let mut found = all.cloned().unwrap_or_default();
        found.retain(|it| it.name.as_ref().is_some_and(|name| names.contains(&name)));
        found
    }

    /// Includes the findings on the ref from which the commit inherits.
    pub fn on_listed(&self, listed: &ListedCommit) -> Vec<&'a AuditFinding> {
        let ListedCommit { name, row, .. } = listed;
        self.on_commit(Some(row.commit), &[name, row.cause.origin(name)])
    }

    /// Includes the rejected changes that a decision has brought in.
    pub fn on_decision(&self, id: EntryId, record: Option<&ChangeRecord>) -> Vec<&'a AuditFinding> {
        let verdicts = record.into_iter().flat_map(|it| &it.earlier_verdicts);
        let brought = verdicts.filter(|it| matches!(it.fate, Fate::Unanswered | Fate::Duplicate));
        let ids = BTreeSet::from_iter(brought.map(|it| it.change_id).chain([id]));
        let found = ids.iter().filter_map(|it| self.by_proposal.get(it));
        found.flatten().copied().collect()
    }
}
