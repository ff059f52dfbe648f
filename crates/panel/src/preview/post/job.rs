//! What a job of GitHub Actions, Gitea or Forgejo knows about its pull request.

use std::ffi::OsStr;
use std::fs::File;
use std::io::Write as _;
use std::path::Path;

use git_quorum_core::id::Oid;
use git_quorum_forge::{Address, Kind, Request, RequestState, Token};
use git_quorum_repository::quote;
use git_quorum_repository::reader::read_bytes;
use git_quorum_repository::repo::Repo;
use git_quorum_team::host::Host;
use git_quorum_team::{Code, Error, Result};
use serde::Deserialize;

/// The largest event that GitHub sends, in bytes.
const EVENT_BYTES: usize = 25 << 20;

/// How the runner's variables begin. They hold its tokens, and name files that steer later steps.
const RUNNER_PREFIXES: [&str; 5] = ["ACTIONS_", "FORGEJO_", "GITEA_", "GITHUB_", "INPUT_"];

/// A job that a pull request has started.
pub(super) struct Job {
    pub address: Address,
    pub token: Token,
    pub request: EventRequest,
}

#[derive(Deserialize)]
struct Event {
    pull_request: EventRequest,
}

/// The request as it was when the job was created.
#[derive(Deserialize)]
pub(super) struct EventRequest {
    pub number: u64,
    pub head: Branch,
    pub base: Branch,
}

#[derive(Deserialize)]
pub(super) struct Branch {
    #[serde(rename = "ref")]
    pub name: String,
    #[serde(rename = "sha")]
    pub commit: Oid,
}

impl Job {
    pub(crate) fn of(host: &Host) -> Result<Self> {
        // Other events, such as `pull_request_target`, would give secrets to a stranger's request.
        let event = variable(host, "GITHUB_EVENT_NAME")?;
        if event != "pull_request" {
            let name = quote::line(event);
            return Err(unusable(&format!("the event {name} has started this job")));
        }
        let token = Token::new(variable(host, "GITHUB_TOKEN")?);
        Ok(Self {
            token: token.map_err(|_| unusable("GITHUB_TOKEN does not hold a token"))?,
            address: address(host)?,
            request: read_event(Path::new(variable(host, "GITHUB_EVENT_PATH")?))?,
        })
    }

    /// Returns the newest known value of the request's target, which has the rules for the review.
    ///
    /// The event's value can be old. So can the copy of a runner that keeps its clone, and the
    /// branch of a fork is whatever its owner likes.
    pub(crate) fn target_in(&self, repo: &Repo) -> Result<Oid> {
        let Branch { name, commit } = &self.request.base;
        if !repo.objects()?.contains(*commit)? {
            let message = format!(
                "This checkout lacks {}, the commit of {} with the rules for the review.",
                commit.short(),
                quote::line(name)
            );
            let next = "check out the repository that the request targets, with `fetch-depth: 0`";
            return Err(Error::new(Code::NotFound, message).hint(next));
        }
        if repo
            .config("remote.origin.url")?
            .is_some_and(|it| self.is_own_repository(&it))
            && let Some(copy) = repo.read(&format!("refs/remotes/origin/{name}"))?
            && repo.merge_bases(copy, *commit)?.contains(commit)
        {
            return Ok(copy);
        }
        Ok(*commit)
    }

    fn is_own_repository(&self, url: &str) -> bool {
        let path = url.trim_end_matches('/').trim_end_matches(".git");
        let names = [&self.address.repository, &self.address.owner];
        path.rsplit(['/', ':'])
            .zip(names)
            .all(|(part, name)| part.eq_ignore_ascii_case(name))
    }
}

impl EventRequest {
    /// Fails if a review of this version would say nothing about the request as it is now.
    pub(crate) fn require_current(&self, now: &Request) -> Result<()> {
        let (why, next) = if now.state != RequestState::Open {
            ("is no longer open", "to have it reviewed, open it again")
        } else if now.head != self.head.commit.to_string() {
            ("has a newer head", "see the job for that head")
        } else if now.target != self.base.name {
            ("has another target branch", "push to start a new job")
        } else {
            return Ok(());
        };
        let message = format!("This job is out of date, because the request {why}.");
        Err(Error::new(Code::NoResult, message).hint(next))
    }
}

/// Returns the host for the reviewers, which need nothing of the runner.
pub(super) fn without_runner(host: &Host) -> Host {
    let mut host = host.clone();
    host.environment.retain(|(name, _)| {
        let name = name.to_string_lossy();
        !RUNNER_PREFIXES.iter().any(|it| name.starts_with(it))
    });
    host
}

/// Adds Markdown to the job's summary, if the runner keeps one.
pub(super) fn append_summary(host: &Host, text: &str) -> Result<()> {
    let Ok(path) = variable(host, "GITHUB_STEP_SUMMARY") else {
        return Ok(());
    };
    let opened = File::options().create(true).append(true).open(path);
    let written = opened.and_then(|mut file| writeln!(file, "{text}"));
    written.map_err(|error| Error::file(Path::new(path), error))
}

fn address(host: &Host) -> Result<Address> {
    let api = variable(host, "GITHUB_API_URL")?.trim_end_matches('/');
    let Some((owner, repository)) = variable(host, "GITHUB_REPOSITORY")?.split_once('/') else {
        return Err(unusable(
            "GITHUB_REPOSITORY does not have the form OWNER/NAME",
        ));
    };
    Ok(Address {
        kind: if api.ends_with("/api/v1") {
            Kind::Gitea
        } else {
            Kind::GitHub
        },
        api: api.to_owned(),
        owner: owner.to_owned(),
        repository: repository.to_owned(),
    })
}

fn read_event(path: &Path) -> Result<EventRequest> {
    let bytes = read_bytes(path, EVENT_BYTES).map_err(|it| Error::input(it, Code::Usage))?;
    match serde_json::from_slice::<Event>(&bytes) {
        Ok(event) => Ok(event.pull_request),
        Err(error) => Err(unusable(&format!(
            "{} describes none: {error}",
            quote::path(path)
        ))),
    }
}

fn variable<'a>(host: &'a Host, name: &str) -> Result<&'a str> {
    match host.variable(name).and_then(OsStr::to_str) {
        None | Some("") => Err(unusable(&format!("{name} is not set"))),
        Some(value) => Ok(value),
    }
}

fn unusable(why: &str) -> Error {
    let message = format!("--post needs a CI job for a pull request, but {why}.");
    let next = "run it in a workflow with `on: pull_request`, and set GITHUB_TOKEN for the step";
    Error::new(Code::Usage, message).hint(next)
}
