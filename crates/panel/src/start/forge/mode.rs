//! Moves the main branch of an existing panel into or out of pull-request mode
//! (`ledger-spec/pull-requests.md`, section 13).

use git_quorum_audit::walk::walk;
use git_quorum_core::charter::{Charter, RefName};
use git_quorum_core::consensus::Period;
use git_quorum_core::id::Oid;
use git_quorum_forge::{self as api, CheckState, Forge, Status};
use git_quorum_repository::hint::Hint;
use git_quorum_team::charter::forge::ForgeEdit;
use git_quorum_team::hints;
use git_quorum_team::session::Session;
use git_quorum_team::{Code, Error, Note, Result};

use super::access::forge_error;
use super::connection::Connection;
use crate::service::forge::requests::STATUS;
use crate::service::panel::Report;
use crate::service::state::PanelHome;
use crate::start::document::Document;
use crate::start::request::{Site, usage};

/// A change of the period of the panel's branch.
pub(crate) struct ModeChange<'a> {
    forge: &'a Connection,
    /// The full name of the branch so far. The forge may have renamed it.
    old_branch: String,
    ending: Option<Period>,
    /// Whether a period begins at the forge's present value.
    begins: bool,
}

impl<'a> ModeChange<'a> {
    /// Returns the change that the settings ask for, or `None` if the charter fits them. Fails
    /// unless the forge and the ledger agree.
    pub(crate) fn plan(
        site: &Site<'_>,
        (panel, session): (&PanelHome, &Session),
        (old_branch, branch): (&str, &str),
        (document, forge): (&Document, &'a Connection),
    ) -> Result<Option<Self>> {
        if forge.remote.branch.as_str() != branch {
            let message = format!("The panel guards {branch}, not {}.", forge.remote.branch);
            return Err(usage(message, "name that branch with --protect"));
        }
        let mut periods = session.loaded.tally.periods().into_iter();
        let present = periods.find(|it| it.name.as_str() == old_branch);
        let is_wanted = document.has_pull_requests();
        let is_taken_over =
            old_branch != branch && session.loaded.tally.period(&forge.remote.branch).is_some();
        let fits = match &present {
            // A further branch that becomes the main one keeps its start, and so its gaps.
            _ if is_wanted && is_taken_over => true,
            None => !is_wanted,
            // An untried panel has guarded nothing, so the merges since must not count as gaps.
            Some(period) if panel.is_untried() && period.start != forge.tip => false,
            Some(_) => is_wanted && old_branch == branch,
        };
        if fits {
            return Ok(None);
        }
        let change = Self {
            forge,
            old_branch: old_branch.to_owned(),
            ending: present,
            begins: is_wanted,
        };
        change.check(site, panel, forge.tip)?;
        Ok(Some(change))
    }

    pub(crate) fn begins_period(&self) -> bool {
        self.begins
    }

    /// Describes the change for the owner.
    pub(crate) fn lines(&self, charter: &Charter) -> Vec<String> {
        let branch = self.forge.remote.branch.short();
        if !self.begins {
            return vec![format!(
                "The panel lands changes on {branch} itself, and reviews no more pull requests."
            )];
        }
        let mut lines = Vec::new();
        if !charter.version().has_forge {
            let line = "The ledger gets format version 4 for good. Older programs cannot read it.";
            lines.push(line.to_owned());
        }
        lines.push(format!(
            "The forge merges {branch}, and verification begins after {}. Propose open changes again.",
            self.forge.tip.short()
        ));
        lines
    }

    /// Returns `None` if the charter loses the branch anyway, because it has another name.
    pub(crate) fn edit(&self) -> Option<ForgeEdit> {
        let name = self.forge.remote.branch.clone();
        if self.begins {
            let start = self.forge.tip;
            return Some(ForgeEdit::ListBranch { name, start });
        }
        (name.as_str() == self.old_branch).then_some(ForgeEdit::RemoveBranch(name))
    }

    /// Takes back the green statuses of a period that ends, and checks again, because the owner may
    /// have taken her time.
    pub(crate) fn prepare(&self, site: &Site<'_>, panel: &PanelHome) -> Result<()> {
        if self.ending.is_some() && !panel.is_untried() {
            hold_green_statuses(self.forge, &self.forge.remote.branch)?;
        }
        let result = self.check_again(site, panel);
        if result.is_err() {
            // The panel reads its statuses when it opens, and turns them green again.
            Report::request(&panel.0)?;
        }
        result
    }

    fn check_again(&self, site: &Site<'_>, panel: &PanelHome) -> Result<()> {
        let tip = self.forge.remote.fetch(&self.forge.remote.branch)?;
        if tip != self.forge.tip {
            let branch = self.forge.remote.branch.short();
            let message = format!("{branch} has just moved on the forge, so its mode stays.");
            let next = Hint::repeating("run the command again", "git");
            return Err(Error::new(Code::RefMoved, message).hint(next));
        }
        self.check(site, panel, tip)
    }

    /// Gives the panel's repository the value at which the new period begins.
    pub(crate) fn follow_forge(&self, site: &Site<'_>, panel: &PanelHome) -> Result<()> {
        if self.begins {
            let refspec = format!("+{}:{}", self.forge.tip, self.forge.remote.branch);
            let bare = site.open(&panel.repository())?;
            site.repo.copy_into(&bare, &[refspec])?;
        }
        Ok(())
    }

    /// Fails unless the ledger agrees with a forge whose branch is at `tip`.
    fn check(&self, site: &Site<'_>, panel: &PanelHome, tip: Oid) -> Result<()> {
        if panel.is_untried() {
            return Ok(());
        }
        let session = site.session_of(panel)?;
        match &self.ending {
            Some(period) => check_passes(&session, period, tip),
            None => check_landed(&session, &self.old_branch, tip),
        }
    }
}

/// Fails if the ledger has decided another value of a branch than the forge's.
pub(super) fn check_landed(session: &Session, branch: &str, tip: Oid) -> Result<()> {
    let mut decisions = session.loaded.tally.last_decisions().into_iter();
    match decisions.find(|it| it.name.as_str() == branch) {
        Some(last) if last.value != Some(tip) => {
            let message = format!(
                "The forge has {} at {}, which is not the value that was decided last. So its \
                 mode stays.",
                RefName::shorten(branch),
                tip.short()
            );
            let next = "wait until the mirror is up to date, or see what stops it: \
                        git quorum next";
            Err(Error::new(Code::NotLanded, message).hint(next))
        }
        _ => Ok(()),
    }
}

/// Fails unless the panel has seen the forge's value, and the branch passes there.
pub(super) fn check_passes(session: &Session, period: &Period, tip: Oid) -> Result<()> {
    let branch = period.name.short();
    if session.ref_value(period.name.as_str())? != Some(tip) {
        let message = format!("The panel has not seen the last commits of {branch} on the forge.");
        let next = "run `git quorum start` to start the service, wait a minute, and repeat this";
        return Err(Error::new(Code::NotFetched, message).hint(next));
    }
    let loaded = &session.loaded;
    let walked = walk(&loaded.tally, loaded.objects(), period, Some(tip))?;
    if !walked.summary().passes() {
        let message = format!(
            "{branch} has an open gap or was rewritten, and this change would hide that. The \
             owner must acknowledge it first."
        );
        return Err(Error::new(Code::VerificationFailed, message).hint(hints::verify()));
    }
    Ok(())
}

/// Sets each green status of an open request to pending, because its clearance ends.
pub(crate) fn hold_green_statuses(forge: &Connection, branch: &RefName) -> Result<()> {
    hold(&*forge.api, branch.short())
        .map_err(|error| forge_error("take back the green statuses", &error))
}

fn hold(api: &dyn Forge, branch: &str) -> api::Result<()> {
    let pending = Status {
        context: STATUS.to_owned(),
        state: CheckState::Pending,
        description: "The owner has changed how this branch is protected.".to_owned(),
        url: None,
    };
    let is_green = |it: &Status| it.context == STATUS && it.state == CheckState::Success;
    for request in api.open_requests()? {
        if request.target == branch && api.statuses(&request.head)?.iter().any(is_green) {
            api.post_status(&request.head, &pending)?;
        }
    }
    Ok(())
}

/// Refuses an edit of the settings that changes the mode. Returns a note if the signed settings and
/// the charter differ, as after an interrupted run.
pub(crate) fn check_same_mode(
    charter: &Charter,
    document: &Document,
    is_edited: bool,
) -> Result<Option<Note>> {
    let is_listed = !charter.forge().branches.is_empty();
    let message = match (is_listed, document.has_pull_requests()) {
        (true, false) => "The charter lets the forge merge, and the settings lack [pull_requests].",
        (false, true) => "The settings have [pull_requests], and the charter is in direct mode.",
        _ => return Ok(None),
    };
    let next = "run `git quorum start` with --pull-requests or --no-pull-requests";
    if is_edited {
        return Err(usage(message, next));
    }
    Ok(Some(Note::Install(format!(
        "{message} To choose a mode, {next}."
    ))))
}
