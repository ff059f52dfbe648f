//! Commits that a change would bring along from another protected branch.

use std::collections::BTreeSet;
use std::fmt;

use git_quorum_core::charter::RefName;
use git_quorum_core::id::Oid;
use git_quorum_repository::quote::{self, shell_word};
use git_quorum_repository::wording::counted;

use crate::{Code, Error, Result, Session};

/// The commits of a change that other protected branches have, and that its target lacks.
pub(crate) struct Borrowed {
    target: RefName,
    count: usize,
    /// The branch that has the most of them.
    source: RefName,
    source_value: Oid,
    /// How many of them that branch has.
    count_in_source: usize,
    /// How many commits of its own the change has.
    own: usize,
    /// How many of those are merges.
    own_merges: usize,
}

impl Borrowed {
    /// Looks at the commits that `tip` has and none of `old` does. `None` if all are new.
    pub(crate) fn find(
        session: &Session,
        target: &RefName,
        old: &[Oid],
        tip: Oid,
    ) -> Result<Option<Self>> {
        if !session.protects_several_branches()? {
            return Ok(None);
        }
        let mut others = session.protected_branches()?;
        others.remove(target);
        let commits_without = |values: &BTreeSet<Oid>| {
            let excluded = Vec::from_iter(old.iter().chain(values).copied());
            session.repo.commits_between(&excluded, tip)
        };
        let all = commits_without(&BTreeSet::new())?.len();
        let own = commits_without(&others.values().copied().collect())?;
        if own.len() == all {
            return Ok(None);
        }
        let mut own_merges = 0;
        for &commit in &own {
            own_merges += usize::from(session.loaded.objects().parents(commit)?.len() > 1);
        }
        let mut found = Vec::new();
        for (source, source_value) in others {
            found.push(Self {
                target: target.clone(),
                count: all - own.len(),
                source,
                source_value,
                count_in_source: all - commits_without(&BTreeSet::from([source_value]))?.len(),
                own: own.len(),
                own_merges,
            });
        }
        Ok(found.into_iter().max_by_key(|it| it.count_in_source))
    }

    pub(crate) fn has_own_commits(&self) -> bool {
        self.own > 0
    }

    /// Returns whether the change adds nothing but merges to the commits of protected branches.
    pub(crate) fn is_plain_merge(&self) -> bool {
        self.own == self.own_merges
    }

    /// Returns the error for an author who has not asked for these commits. `from` is the value of
    /// the target, and `consent` has the options with which she can ask.
    pub(crate) fn refusal(&self, from: Oid, tip: Oid, consent: &str) -> Error {
        let picked = if self.has_own_commits() {
            format!("--no-merges {}..{tip}", self.source_value)
        } else {
            tip.to_string()
        };
        let target = shell_word(self.target.short());
        let source = shell_word(self.source.short());
        let advice = format!(
            "to bring only your own work: git switch -c NAME {from} && git cherry-pick {picked} && \
             git quorum propose --onto {target}\n\
             if the change is meant for {source}, use --onto {source}; to bring all of it, add \
             {consent}"
        );
        Error::new(Code::NotDescendant, format!("{self} Nothing was proposed.")).hint(advice)
    }
}

impl fmt::Display for Borrowed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let others = if self.count_in_source < self.count {
            " and of other protected branches"
        } else {
            ""
        };
        write!(
            f,
            "The change brings {} of {}{others} that {} lacks.",
            counted(self.count, "commit"),
            quote::line(self.source.short()),
            quote::line(self.target.short())
        )
    }
}
