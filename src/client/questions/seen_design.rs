//! Which design decisions a working tree was shown. All agents of a panel's clone are one member, so
//! the ledger cannot tell that.

use std::collections::BTreeSet;
use std::path::PathBuf;

use super::design_list::DesignDecisionView;
use crate::client::design::{Design, DesignDecision, is_topic};
use crate::client::file::replace;
use crate::client::{Bounded, Error, Result, Session, has_service};
use crate::id::EntryId;
use crate::repo::Repo;

/// The file in the git directory of a working tree. It has one id in each line.
const FILE: &str = "quorum-design-seen";

/// The design decisions that were in force or pending when a working tree was shown them.
pub(crate) struct SeenDesign {
    path: PathBuf,
    ids: BTreeSet<EntryId>,
}

/// What a working tree has not been told yet.
#[derive(Default)]
pub(crate) struct DesignNews {
    /// Those that it knows, and that were rejected, replaced or withdrawn since.
    pub ended: Bounded<DesignDecisionView>,
    /// Those that it does not know.
    pub arrived: Bounded<DesignDecisionView>,
}

impl SeenDesign {
    /// Reads the file. A damaged line only makes a design decision show again.
    pub fn read(repo: &Repo) -> Result<Self> {
        let path = repo.worktree_git_dir().join(FILE);
        let bytes = match std::fs::read(&path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => Vec::new(),
            read => read.map_err(|error| Error::file(&path, error))?,
        };
        let text = String::from_utf8_lossy(&bytes);
        let ids = text.lines().filter_map(|it| it.parse().ok()).collect();
        Ok(Self { path, ids })
    }

    pub fn is_empty(&self) -> bool {
        self.ids.is_empty()
    }

    /// Returns the design decisions in force or pending that the working tree was not shown.
    pub(super) fn unseen<'a>(&self, design: &Design<'a>) -> Vec<DesignDecision<'a>> {
        let unseen = design.current().filter(|it| !self.ids.contains(&it.id()));
        unseen.copied().collect()
    }

    /// Adds these to the file.
    pub(super) fn mark(&mut self, shown: &[DesignDecision<'_>]) -> Result<()> {
        if shown.is_empty() {
            return Ok(());
        }
        self.ids.extend(shown.iter().map(DesignDecision::id));
        self.save()
    }

    /// Keeps the working tree from being told of the end of one. The next write saves that.
    pub(super) fn forget(&mut self, id: EntryId) {
        self.ids.remove(&id);
    }

    fn save(&self) -> Result<()> {
        let lines = String::from_iter(self.ids.iter().map(|id| format!("{id}\n")));
        replace(&self.path, lines.as_bytes())
    }

    /// Returns the news, and marks them as shown. Without `wants_arrivals`, the only new design
    /// decisions among them are the replacements of known ones.
    pub fn take_news(mut self, session: &Session, wants_arrivals: bool) -> Result<DesignNews> {
        let design = Design::of(&session.loaded.tally);
        let mut ended = design.all().to_vec();
        ended.retain(|it| !it.state.is_current() && self.ids.contains(&it.id()));
        // A team that never runs `decide` reads its answers with `questions`.
        let uses_decide =
            has_service(&session.repo) || design.all().iter().any(|it| is_topic(it.question));
        let mut arrived = self.unseen(&design);
        if !(wants_arrivals && uses_decide) {
            arrived.retain(|new| ended.iter().any(|old| old.replaced_by == Some(new.id())));
        }
        if ended.is_empty() && arrived.is_empty() {
            return Ok(DesignNews::default());
        }
        for old in &ended {
            self.forget(old.id());
        }
        self.ids.extend(arrived.iter().map(DesignDecision::id));
        if let Err(error) = self.save() {
            // The next command repeats the news, which is better than none.
            tracing::warn!(%error, "the design decisions were not marked as shown");
        }
        Ok(DesignNews {
            ended: session.design_excerpt(&ended),
            arrived: session.design_excerpt(&arrived),
        })
    }
}
