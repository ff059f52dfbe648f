//! Offers pull-request mode to a new panel whose branch refuses direct pushes.

use std::sync::mpsc;
use std::time::Duration;

use git_quorum_core::charter::RefName;
use git_quorum_forge::{self as api, Address, Answer, Kind};
use git_quorum_forge_ci::access::Gh;
use git_quorum_repository::repo::Environment;
use git_quorum_team::{Note, Result};

use super::address::push_addresses;
use super::token::{Credential, find_gh};
use crate::service::forge::MirrorState;
use crate::start::detect;
use crate::start::request::{Site, Start, require_yes};

/// How long `start` waits for the forge's answer.
const TIME_LIMIT: Duration = Duration::from_secs(10);

/// Where the token for the question comes from. A forge shows its rules only to a token.
enum Source {
    File(Credential),
    Gh(Gh),
}

/// Lets the person choose pull-request mode if the branch requires it. Without a person, returns a
/// hint instead.
pub(crate) fn offer(site: &Site<'_>, request: &mut Start) -> Result<Option<Note>> {
    if request.pull_requests.is_some() || request.mirror == Some(false) || !site.has_owner() {
        return Ok(None);
    }
    let Some(branch) = branch_that_requires_requests(site, request) else {
        return Ok(None);
    };
    let found =
        format!("The forge requires pull requests for {branch}, and may refuse the mirror.");
    let Some(person) = site.person else {
        return Ok(Some(Note::Install(format!(
            "{found} To review pull requests instead: {} --pull-requests",
            site.command_line
        ))));
    };
    let typed = person.ask(&[found], "Review pull requests instead? [y/N] ")?;
    if require_yes(&typed).is_ok() {
        request.pull_requests = Some(true);
    }
    Ok(None)
}

/// Returns `None` also if anything fails. The later steps of `start` report their own failures.
fn branch_that_requires_requests(site: &Site<'_>, request: &Start) -> Option<String> {
    if request.token_file.is_none() && site.person.is_none() {
        return None;
    }
    let (pattern, _) = detect::branch(site.repo, request.protect.as_deref()).ok()?;
    let branch = RefName::shorten(pattern.as_str()).to_owned();
    let addresses = push_addresses(site.repo, Some(pattern.as_str())).ok()?;
    let written = addresses.into_iter().next()?;
    let url = site.repo.resolve_ssh_alias(&written).unwrap_or(written);
    Address::parse(&url, Kind::GitHub).ok()?;
    let source = match &request.token_file {
        Some(file) => Source::File(Credential::read(file).ok()?),
        None => Source::Gh(find_gh(site, &url)?),
    };
    let git = site.repo.environment().clone();
    // The thread may outlast the limit. It only reads, and ends with the process.
    let (sender, receiver) = mpsc::channel();
    std::thread::spawn(move || {
        let is_required = ask_forge(&url, source, &branch, &git) == Some(Answer::Yes);
        sender.send(is_required.then_some(branch))
    });
    receiver.recv_timeout(TIME_LIMIT).ok()?
}

fn ask_forge(url: &str, source: Source, branch: &str, git: &Environment) -> Option<Answer> {
    let credential = match source {
        Source::File(credential) => credential,
        Source::Gh(gh) => Credential::of_gh(&gh)?,
    };
    let forge = credential.connect(&api::detect(url).ok()?, git).ok()?;
    Some(forge.rules(branch).ok()?.requires_requests)
}

/// Returns a hint if the forge has refused the mirror's push because it protects the branch.
pub(crate) fn after_refusal(state: &MirrorState) -> Option<Note> {
    if !state.condition.is_protection() {
        return None;
    }
    let hint = "If the branch requires pull requests, the owner can let the panel review those: \
                git quorum start --pull-requests";
    Some(Note::Install(hint.to_owned()))
}
