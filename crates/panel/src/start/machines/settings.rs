//! `machines settings`: changes what all machines share.

use std::path::PathBuf;
use std::time::Duration;

use git_quorum_core::charter::PathPattern;
use git_quorum_team::charter::forge::ForgeEdit;
use git_quorum_team::detection::links::cover_targets;
use git_quorum_team::{Answer, Note, Result, Session};
use toml_edit::{Table, value};

use super::amendment::{Amendment, Team, open_ledger, require_machines, team_document};
use super::joining;
use crate::start::document::{Document, PULL_REQUESTS};
use crate::start::forge::branches::BranchChange;
use crate::start::forge::connection::Connection;
use crate::start::forge::{ci, maintainers, request_table};
use crate::start::guarded_paths;
use crate::start::main_branch::main_branch;
use crate::start::request::{BranchOptions, RequestOptions, Site, Start};

/// A change of the team's settings. What it leaves out stays as it is. Times are in seconds.
#[derive(Debug, Default)]
pub struct SettingsChange {
    pub branches: BranchOptions,
    pub requests: RequestOptions,
    pub wait_for_reviewer: Option<u32>,
    pub ci_timeout: Option<u32>,
    pub require_run: bool,
    pub reviews_per_day: Option<u32>,
    pub guard_binaries: Option<bool>,
    pub merge_method: Option<String>,
    pub writers: Option<Vec<String>>,
    /// The token with which logins and branches are looked up.
    pub token_file: Option<PathBuf>,
    /// How long to wait if the change needs a new charter.
    pub timeout: Duration,
}

pub fn change_settings(site: &Site<'_>, change: &SettingsChange) -> Result<Answer<Team>> {
    let session = open_ledger(site)?;
    require_machines(session.charter()?.1)?;
    let mut settings = team_document(site, &session)?;
    let had_no_maintainers = settings.maintainers().is_empty();
    let request = Start {
        branches: change.branches.clone(),
        requests: change.requests.clone(),
        token_file: change.token_file.clone(),
        ..Start::default()
    };
    let mut forge = None;
    if request.token_file.is_some()
        || !request.branches.is_empty()
        || request.requests.need_lookup(&settings.maintainers())
    {
        forge = Some(joining::connect(site, &request, &session)?);
    }
    apply_requests(site, &request, forge.as_ref(), &mut settings)?;
    change.apply_values(&mut settings)?;
    let mut amendment = Amendment::of(settings);
    if amendment.settings.maintainers().is_empty() != had_no_maintainers {
        divide_paths(site, &session, &mut amendment)?;
    }
    let mut branches = BranchChange::default();
    if let Some(forge) = &forge {
        branches = BranchChange::plan(&session, &change.branches, forge, false)?;
        amendment
            .edits
            .extend(branches.edits(session.charter()?.1)?);
        amendment.forge_edits.extend(branches.forge_edits());
    }
    let answer = amendment.carry_out(site, session, change.timeout)?;
    branches.hold_green_statuses()?;
    Ok(answer.notes(branches.lines().into_iter().map(Note::Install)))
}

/// Applies the options that `start` has too.
fn apply_requests(
    site: &Site<'_>,
    request: &Start,
    forge: Option<&Connection>,
    settings: &mut Document,
) -> Result<()> {
    let survey = forge.map(|it| it.ci.clone()).unwrap_or_default();
    if let Some(choice) = ci::choose(site, Some(settings), request, &survey)? {
        choice.store(settings)?;
    }
    if !request.requests.maintainers.is_empty() {
        site.tell(maintainers::TRUST);
    }
    maintainers::edit(settings, &request.requests, forge)?;
    request_table::set_options(settings, &request.requests)
}

impl SettingsChange {
    fn apply_values(&self, settings: &mut Document) -> Result<()> {
        let top = settings.table(&[])?;
        set_number(top, "wait_for_reviewer", self.wait_for_reviewer);
        set_number(top, "reviews_per_day", self.reviews_per_day);
        if let Some(guards) = self.guard_binaries {
            top.insert("guard_binaries", value(guards));
        }
        let requests = settings.table(&[PULL_REQUESTS])?;
        set_number(requests, "ci_timeout", self.ci_timeout);
        if self.require_run {
            requests.insert("require_run", value(true));
        }
        if let Some(method) = &self.merge_method {
            requests.insert("merge_method", value(method));
        }
        if let Some(writers) = &self.writers {
            settings.set_list(PULL_REQUESTS, "writers", writers)?;
        }
        Ok(())
    }
}

pub(super) fn set_number(table: &mut Table, name: &str, number: Option<u32>) {
    if let Some(number) = number {
        table.insert(name, value(i64::from(number)));
    }
}

/// Adds the edits that give paths to the first maintainer, or take them back from the last one.
fn divide_paths(site: &Site<'_>, session: &Session, amendment: &mut Amendment) -> Result<()> {
    let charter = session.charter()?.1;
    let tip = session.ref_value(&main_branch(site, session, None)?)?;
    let follow_links = |paths: &mut Vec<PathPattern>| match tip {
        Some(commit) => cover_targets(session.loaded.objects(), commit, paths),
        None => Ok(()),
    };
    let has_maintainers = !amendment.settings.maintainers().is_empty();
    guarded_paths::add_edits(
        charter,
        has_maintainers,
        &follow_links,
        &mut amendment.edits,
    )?;
    // The edit that gives a member a role drops its accounts.
    for member in charter.members() {
        let own = charter
            .forge()
            .accounts
            .iter()
            .filter(|it| it.member == member.name);
        amendment.forge_edits.push(ForgeEdit::SetAccounts {
            member: member.name.clone(),
            accounts: own.map(|it| it.account.clone()).collect(),
        });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::service::state::PanelHome;

    #[test]
    fn only_require_run_ends_the_warning_about_skipped_ci_and_later_changes_keep_it() {
        let text = "[pull_requests]\nawait_ci = 'workflows'\n";
        let mut settings = Document::parse(Some(text), &PanelHome("panel".into())).unwrap();
        for (require_run, is_warned) in [(false, true), (true, false), (false, false)] {
            let change = SettingsChange {
                require_run,
                ..SettingsChange::default()
            };
            change.apply_values(&mut settings).unwrap();
            let warnings = ci::warnings(&ci::CiChoice::of(&settings), &ci::CiSurvey::default());
            assert_eq!(
                warnings.iter().any(|it| it.check == "forge-ci-skipped"),
                is_warned
            );
        }
    }
}
