//! What the task of a simulated panel reaches.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use git_quorum_core::charter::{MemberName, RefName, wildcard};
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{LaneRef, LedgerRefs};
use git_quorum_forge::Forge;
use git_quorum_repository::repo::{Expect, RefPush, RepoError};

use super::api::Api;
use crate::service::forge::condition::{ForgeResult, MirrorCondition};
use crate::service::forge::connection::{Commits, Connection, Listing};
use crate::service::forge::intake::Findings;
use crate::service::forge::publication::{Offer, Selection, Updates};
use crate::simulator::panel::{Ledger, MAIN, millis};

/// The ref that the relay deletes if it finds it.
pub(crate) const RUBBISH: &str = "rubbish";

/// How the name of a ref ends that has a commit without its link.
pub(crate) const UNLINKED: &str = "-unlinked";

pub(crate) struct ModelConnection<'a> {
    pub api: Arc<Api<'a>>,
    /// The member after which the panel is named.
    pub panel: MemberName,
    pub ledger: RefCell<&'a mut Ledger>,
    pub fetched: RefCell<&'a mut BTreeSet<Oid>>,
}

fn update(name: &str, new: Option<Oid>) -> RefPush {
    RefPush {
        name: name.to_owned(),
        old: Expect::Any,
        new,
        rewrite: false,
    }
}

impl Connection for ModelConnection<'_> {
    fn api(&self) -> git_quorum_team::Result<Arc<dyn Forge + '_>> {
        Ok(self.api.clone())
    }

    fn forget_token(&self) {}

    fn list(&self, patterns: &[&str]) -> ForgeResult<Listing> {
        let mut site = self.api.site();
        if let Some(condition) = &site.git_outage {
            return Err(condition.clone());
        }
        site.listings += 1;
        if patterns.contains(&MAIN) {
            site.pass_call();
        }
        let mut refs = site.ledger_refs.clone();
        refs.insert(MAIN.to_owned(), site.main);
        for (name, value) in &site.branches {
            refs.insert(format!("refs/heads/{name}"), *value);
        }
        refs.retain(|name, _| {
            patterns
                .iter()
                .any(|it| wildcard(it.as_bytes(), name.as_bytes(), |c| *c == b'*', u8::eq))
        });
        Ok(refs)
    }

    fn fetch(&self, names: &[String]) -> ForgeResult<()> {
        let site = self.api.site();
        for name in names {
            let commit = match name.strip_prefix("refs/pull/") {
                Some(rest) => site.head(rest.trim_end_matches("/head").parse().unwrap()),
                None => site.value_of(RefName::shorten(name)),
            };
            self.fetched.borrow_mut().insert(commit);
        }
        Ok(())
    }

    /// Like a `pre-receive` hook, the forge refuses a whole push for one of its refs.
    fn push(&self, updates: &[RefPush]) -> ForgeResult<()> {
        let mut site = self.api.site();
        let now = site.now;
        site.pushes.push(now);
        if updates.iter().any(|it| (site.refuses)(&site.git, it)) {
            let words = "a rule forbids this".to_owned();
            return Err(MirrorCondition::Refused { words });
        }
        for RefPush { name, new, .. } in updates {
            let Some(value) = *new else {
                site.ledger_refs.remove(name);
                continue;
            };
            if name == MAIN {
                assert!(site.git.includes(value, site.main)?, "a forced push");
                site.main = value;
            } else if let Some(branch) = name.strip_prefix("refs/heads/") {
                site.branches.insert(branch.to_owned(), value);
            } else {
                site.ledger_refs.insert(name.clone(), value);
                site.entries
                    .insert(self.panel.clone(), self.ledger.borrow().entries.clone());
            }
        }
        Ok(())
    }

    fn push_lfs_files(&self, _: &RefName, _: Option<Oid>, _: Oid) -> ForgeResult<()> {
        Ok(())
    }

    fn commits(&self) -> ForgeResult<Box<dyn Commits + '_>> {
        Ok(Box::new(self))
    }

    fn updates(&self, offer: &Offer, listed: &Listing) -> ForgeResult<Updates> {
        let ledger = self.ledger.borrow();
        let dag = ledger.tally.dag();
        let names = LedgerRefs::of(dag.ledger());
        let mut updates = Updates::default();
        for (name, ours) in offer.publication.0.iter().flat_map(|it| &it.refs) {
            match (names.read(name), listed.get(name)) {
                (_, Some(theirs)) if theirs == ours => continue,
                (Some(LaneRef::Proposal(id)), _) if !offer.selection.allows(id) => continue,
                (Some(LaneRef::Proposal(id)), _) if offer.selection == Selection::Unlinked(id) => {
                    let own = format!("{name}{UNLINKED}");
                    if !listed.contains_key(&own) {
                        updates.proposals.insert(id);
                        updates.refs.push(update(&own, Some(*ours)));
                    }
                    continue;
                }
                (Some(LaneRef::Proposal(id)), _) => {
                    updates.proposals.insert(id);
                }
                // The member is ahead on the forge.
                (Some(LaneRef::Lane(_)), Some(theirs))
                    if dag
                        .find_oid(*theirs)
                        .is_none_or(|it| Some(it) > dag.find_oid(*ours)) =>
                {
                    continue;
                }
                _ => {}
            }
            updates.refs.push(update(name, Some(*ours)));
        }
        Ok(updates)
    }

    fn take_lanes(&self, listed: &Listing) -> git_quorum_team::Result<Findings> {
        let mut ledger = self.ledger.borrow_mut();
        let known = ledger.len();
        for (panel, entries) in &self.api.site().entries {
            if *panel != self.panel {
                ledger.take_entries(entries);
            }
        }
        let rubbish = listed.keys().filter(|name| name.ends_with(RUBBISH));
        Ok(Findings {
            has_open_change: ledger.tally.unfinished().next().is_some(),
            has_relayed: ledger.len() > known,
            deletions: rubbish.map(|name| update(name, None)).collect(),
            ..Findings::default()
        })
    }

    fn sleep(&self, pause: Duration) {
        self.api.site().now += millis(pause);
    }

    fn is_stopped(&self) -> bool {
        false
    }
}

impl Commits for &ModelConnection<'_> {
    fn has(&self, commit: Oid) -> Result<bool, RepoError> {
        Ok(self.fetched.borrow().contains(&commit))
    }

    fn first_parent(&self, commit: Oid) -> Result<Option<Oid>, RepoError> {
        self.api.site().git.first_parent(commit)
    }

    fn includes(&self, commit: Oid, other: Oid) -> Result<bool, RepoError> {
        self.api.site().git.includes(commit, other)
    }

    fn restores(&self, commit: Oid, old: Oid, new: Oid) -> Result<bool, RepoError> {
        self.api.site().git.restores(commit, old, new)
    }
}
