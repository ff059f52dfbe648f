//! Reads the drafts of releases up to 0.10, which saved each review as a whole.

use git_quorum_core::id::EntryId;
use git_quorum_team::changes::discussion::remark::Remark;
use serde::Deserialize;

use super::draft::{Choice, Content, Edit};

#[derive(Deserialize)]
pub(super) struct WholeDraft {
    version: EntryId,
    choice: Option<Choice>,
    summary: String,
    remarks: Vec<DraftRemark>,
}

#[derive(Deserialize)]
struct DraftRemark {
    #[serde(flatten)]
    remark: Remark,
    #[serde(default)]
    source: String,
}

impl WholeDraft {
    /// Returns its items. They get the same ids each time, because the file changes only with an edit.
    pub(super) fn into_edits(self, change: EntryId) -> Vec<Edit> {
        let mut items = Vec::new();
        if let Some(choice) = self.choice {
            let verdict = Content::Verdict {
                choice,
                hidden: String::new(),
                decisions: Vec::new(),
            };
            items.push(("verdict".to_owned(), verdict));
        }
        if !self.summary.is_empty() {
            let words = self.summary;
            items.push(("summary".to_owned(), Content::Summary { words }));
        }
        for (index, DraftRemark { remark, source }) in self.remarks.into_iter().enumerate() {
            items.push((format!("{index:04}"), Content::Remark { remark, source }));
        }
        Vec::from_iter(items.into_iter().map(|(name, content)| Edit {
            id: format!("{name}-{change}"),
            time: 0,
            change,
            version: self.version,
            content: Some(content),
        }))
    }
}
