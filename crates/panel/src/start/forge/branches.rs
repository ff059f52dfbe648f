//! Adds and removes the further branches of a panel in pull-request mode
//! (`ledger-spec/pull-requests.md`, section 13).

use std::collections::{BTreeMap, BTreeSet};

use git_quorum_core::charter::{Charter, RefName};
use git_quorum_core::id::Oid;
use git_quorum_forge::Forge;
use git_quorum_repository::quote::shell_word;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::file::parse_pattern;
use git_quorum_team::charter::forge::ForgeEdit;
use git_quorum_team::{Result, Session};

use super::access::Access;
use super::advice::Advice;
use super::connection::{Connection, parse_branch};
use super::mode::{check_landed, check_passes, hold_green_statuses};
use super::status_source::StatusSource;
use crate::service::forge::requests::STATUS;
use crate::service::state::PanelHome;
use crate::start::request::{BranchOptions, Site, usage};

/// What a charter lacks of `--protect` and `--unprotect`. The default changes nothing.
#[derive(Default)]
pub(crate) struct BranchChange<'a> {
    forge: Option<&'a Connection>,
    /// Each with the commit after which its verification begins.
    added: BTreeMap<RefName, Oid>,
    removed: BTreeSet<RefName>,
}

impl<'a> BranchChange<'a> {
    /// Fails unless the forge and the ledger agree on the branches that change.
    pub(crate) fn plan(
        session: &Session,
        options: &BranchOptions,
        forge: &'a Connection,
        is_untried: bool,
    ) -> Result<Self> {
        let tally = &session.loaded.tally;
        let mut change = Self {
            forge: Some(forge),
            ..Self::default()
        };
        for typed in &options.unprotect {
            let name = parse_branch(typed)?;
            check_removable(session.charter()?.1, &name, forge)?;
            if !is_untried
                && let Some(period) = tally.period(&name)
                && let Some(tip) = forge.remote.fetch_if_present(&name)?
            {
                check_passes(session, &period, tip)?;
            }
            change.removed.insert(name);
        }
        for (name, &tip) in &forge.further {
            if tally.period(name).is_none() {
                check_landed(session, name.as_str(), tip)?;
                change.added.insert(name.clone(), tip);
            }
        }
        if is_untried {
            change.start_again(session, forge)?;
        }
        Ok(change)
    }

    /// An untried panel has guarded nothing, so the merges since must not count as gaps.
    fn start_again(&mut self, session: &Session, forge: &Connection) -> Result<()> {
        for period in session.loaded.tally.periods() {
            if period.name != forge.remote.branch
                && !self.removed.contains(&period.name)
                && let Some(tip) = forge.remote.fetch_if_present(&period.name)?
                && tip != period.start
            {
                self.added.insert(period.name, tip);
            }
        }
        Ok(())
    }

    /// Fails if a panel that returns to direct mode would keep a further branch.
    pub(crate) fn check_none_stays(&self, charter: &Charter, main: &str) -> Result<()> {
        let listed = charter.forge().branches.iter().map(|it| &it.name);
        let mut names = listed.chain(self.added.keys());
        let Some(name) = names.find(|it| it.as_str() != main && !self.removed.contains(it)) else {
            return Ok(());
        };
        let short = name.short();
        let message = format!("In direct mode a panel has one branch, so {short} cannot stay.");
        Err(usage(
            message,
            &format!("add --unprotect {}", shell_word(short)),
        ))
    }

    pub(crate) fn edits(&self, charter: &Charter) -> Result<Vec<CharterEdit>> {
        let mut edits = Vec::new();
        for name in self.added.keys().filter(|it| !charter.protects(it)) {
            edits.push(CharterEdit::Protect(parse_pattern(name.as_str())?));
        }
        for name in &self.removed {
            edits.push(CharterEdit::Unprotect(parse_pattern(name.as_str())?));
        }
        Ok(edits)
    }

    pub(crate) fn forge_edits(&self) -> Vec<ForgeEdit> {
        let added = self.added.clone().into_iter();
        added
            .map(|(name, start)| ForgeEdit::ListBranch { name, start })
            .collect()
    }

    /// Describes the change for the owner.
    pub(crate) fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (name, start) in &self.added {
            lines.push(format!(
                "Requests for {} get reviews, and verification begins after {}.",
                name.short(),
                start.short()
            ));
        }
        for name in &self.removed {
            lines.push(format!(
                "Requests for {} get no more reviews. If the forge requires the status \
                 \"{STATUS}\" there, remove that rule.",
                name.short()
            ));
        }
        lines
    }

    /// Takes back the green statuses of the removed branches, once the charter is decided.
    pub(crate) fn hold_green_statuses(&self) -> Result<()> {
        let Some(forge) = self.forge else {
            return Ok(());
        };
        self.removed
            .iter()
            .try_for_each(|name| hold_green_statuses(forge, name))
    }

    /// Gives the panel's repository the added branches.
    pub(crate) fn copy_into(&self, site: &Site<'_>, panel: &PanelHome) -> Result<()> {
        for (name, start) in &self.added {
            let bare = site.open(&panel.repository())?;
            site.repo.copy_into(&bare, &[format!("+{start}:{name}")])?;
        }
        Ok(())
    }
}

fn check_removable(charter: &Charter, name: &RefName, forge: &Connection) -> Result<()> {
    let short = name.short();
    if *name == forge.remote.branch {
        let message = format!("{short} is the panel's main branch, so it stays protected.");
        Err(usage(
            message,
            "to remove the whole panel: git quorum stop --remove",
        ))
    } else if forge.further.contains_key(name) {
        Err(usage(
            format!("Both --protect and --unprotect name {short}."),
            "leave one out",
        ))
    } else if !charter.protects(name) {
        Err(usage(
            format!("{short} is not protected."),
            "see what is: git quorum charter show",
        ))
    } else {
        Ok(())
    }
}

/// Fails if a run without a forge's pull requests names further branches.
pub(crate) fn refuse_several(options: &BranchOptions) -> Result<()> {
    if options.protect.len() > 1 || !options.unprotect.is_empty() {
        let message = "A panel has several branches only in pull-request mode.";
        return Err(usage(message, "add --pull-requests, or name one branch"));
    }
    Ok(())
}

/// Returns what is amiss in the forge's rules for the further branches.
pub(crate) fn advice(api: &dyn Forge, charter: &Charter, main: &RefName) -> Vec<Advice> {
    let mut all = Vec::new();
    for branch in charter
        .forge()
        .branches
        .iter()
        .filter(|it| it.name != *main)
    {
        let short = branch.name.short();
        let access = Access::try_reads(api, short, None);
        if access.requires_status() == Some(false) && !access.plan_lacks_rules {
            all.push(Advice {
                check: "forge-branch-rules",
                problem: format!("requests for {short} can be merged without a review"),
                cure: format!(
                    "require the status \"{STATUS}\" there: {}",
                    access.rules_url
                ),
            });
        }
        if let Some(mut advice) = StatusSource::advice(&access) {
            advice.problem = format!("for {short}, {}", advice.problem);
            all.push(advice);
        }
    }
    all
}
