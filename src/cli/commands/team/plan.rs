//! The plan that `team new` shows to one person before it creates anything.

use git_quorum_core::charter::RefName;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::Repo;
use git_quorum_repository::wording::{counted, with_and};
use git_quorum_team::instructions::{claude_settings, preview};
use git_quorum_team::session::settings_record::TestSettings;
use git_quorum_team::setup::team::{NewTeam, StartingPoint};
use git_quorum_team::{Code, Error, Result};

use super::left_out::LeftOut;
use super::models::name_in;
use crate::cli::run_options::host;
use crate::cli::terminal;

/// Shows the plan, and fails unless she agrees.
pub(super) fn confirm(
    repo: &Repo,
    request: &NewTeam,
    start: &StartingPoint,
    left_out: &LeftOut,
    reviewers: &[String],
) -> Result<()> {
    let branch = quote::line(RefName::shorten(start.branch.as_str()));
    let mut lines = vec![format!(
        "The plan: your agents propose changes, you approve them as {}, and a watcher on this machine \
         tests them and lands them on {branch}.",
        with_and(&request.approvers)
    )];
    lines.push(match &request.check {
        Some(line) => format!("The tests are: {}", quote::line(line)),
        None => "No tests were found, so none are required. --check COMMAND names some.".to_owned(),
    });
    lines.extend(left_out.in_plan());
    for reviewer in reviewers {
        lines.push(format!(
            "{} reads each change before you do. Each version takes one run of it, and so does a trial now.",
            name_in(reviewer)
        ));
    }
    for setting in TestSettings::configured(repo)?.iter() {
        lines.push(format!("The tests keep your setting {setting}."));
    }
    for list in &request.found_lists {
        lines.push(format!(
            "If two changes add to {list} at one place, both additions stay."
        ));
    }
    if let Some(remote) = &start.remote {
        lines.push(format!(
            "Each proposed commit, review and comment is uploaded to {}, before it is approved. \
             Whoever can read that repository can read them.",
            quote::line(remote)
        ));
    }
    lines.extend(unpushed_commits(repo, start)?);
    lines.extend(on_tags(repo, request)?);
    lines.extend(on_agents(repo, start)?);
    terminal::tell(&lines.join("\n  "));
    if terminal::confirm("Go on?")? {
        return Ok(());
    }
    let hint = "`git quorum team new -h` lists the options that change the plan";
    Err(Error::new(Code::NotConfirmed, "Nothing was created.").hint(hint))
}

/// Names the commits that her own branch has beyond the team's start. `None` if it has none.
pub(super) fn unpushed_commits(repo: &Repo, start: &StartingPoint) -> Result<Option<String>> {
    let Some(own) = repo.read(start.branch.as_str())? else {
        return Ok(None);
    };
    let unpushed = repo.commits_between(&[start.commit], own)?;
    let Some(&latest) = unpushed.first() else {
        return Ok(None);
    };
    let title = repo.objects()?.commit_head(latest)?.title;
    let branch = quote::shell_word(RefName::shorten(start.branch.as_str()));
    Ok(Some(format!(
        "Your {branch} has {}, up to {} {}. Once the team exists, that work needs a proposal, and your \
         {branch} follows no landing until then: git quorum propose {branch}",
        counted(unpushed.len(), "unpushed commit"),
        latest.short(),
        Untrusted(&title).quoted()
    )))
}

fn on_tags(repo: &Repo, request: &NewTeam) -> Result<Option<String>> {
    let mut patterns = request.protect.iter();
    let protects_tags = patterns.any(|pattern| pattern.as_str().starts_with("refs/tags/"));
    if protects_tags || repo.list(&["refs/tags/"])?.is_empty() {
        return Ok(None);
    }
    let text = "The hooks refuse to push a tag of code that has not landed. To approve each tag, add \
                --protect 'refs/tags/*'.";
    Ok(Some(text.to_owned()))
}

/// Says what her agents are told, which of them will not hear it, and what their sandbox is allowed.
fn on_agents(repo: &Repo, start: &StartingPoint) -> Result<Vec<String>> {
    let (files, problems) = preview(repo, start.branch.as_str(), start.commit)?;
    let mut lines = Vec::new();
    if !files.is_empty() {
        lines.push(format!(
            "A first change adds one line to {}. You approve it now.",
            quote::paths(files)
        ));
    }
    for problem in problems {
        lines.push(format!("Some agents will not see that line: {problem}."));
    }
    if claude_settings::is_in_use(repo, &host(false)?) {
        lines.push(format!(
            "In {}, Claude Code's sandbox gets the directory of your agents' own state, and your \
             remote's host. A hook there wakes an agent when its change needs it.",
            claude_settings::SETTINGS
        ));
    }
    Ok(lines)
}
