//! `preview --post`: reviews the pull request of a CI job, and keeps one comment on it
//! (`ledger-spec/request-page.md`, "Advice from a job").

mod comment;
mod job;
#[cfg(test)]
mod tests;

use git_quorum_core::id::Digest;
use git_quorum_forge::{
    Account, Error as ApiError, Forge, Network, Post, PostKind, Request, connect_through,
};
use git_quorum_repository::repo::Repo;
use git_quorum_team::host::Host;
use git_quorum_team::{Code, Error, Result};

use super::reviewers::name_in;
use super::selection::Selection;
use super::view::{Fate, Previewed};
use crate::service::forge::requests::{layout, markdown};
use git_quorum_forge_ci::access::code_of_api_error;
use job::Job;

/// The pull request that a job reviews.
pub struct Posting<'a> {
    host: &'a Host,
    job: Job,
    forge: Box<dyn Forge>,
    request: Request,
    /// The hidden last line of the comment.
    marker: String,
}

impl<'a> Posting<'a> {
    /// Finds the request. Fails if the job is out of date. The job's summary gets each failure.
    pub fn begin(host: &'a Host, reviewers: &[String]) -> Result<Self> {
        let posting = Self::connect(host, reviewers);
        if let Err(error) = &posting {
            job::append_summary(host, &comment::not_posted(error))?;
        }
        posting
    }

    fn connect(host: &'a Host, reviewers: &[String]) -> Result<Self> {
        let job = Job::of(host)?;
        let network = Network::from_variables(|name| host.variable(name).map(Into::into));
        let forge = connect_through(&job.address, job.token.clone(), &network).map_err(unread)?;
        let request = forge.request(job.request.number).map_err(unread)?;
        job.request.require_current(&request)?;
        Ok(Self {
            host,
            job,
            forge,
            request,
            marker: marker(reviewers),
        })
    }

    pub fn host_of_reviewers(&self) -> Host {
        job::without_runner(self.host)
    }

    pub fn selection(&self, repo: &Repo) -> Result<Selection> {
        let target = self.job.target_in(repo)?;
        Selection::of_request(repo, &self.request, target, self.job.request.head.commit)
    }

    /// Writes the comment and the job's summary. A failure replaces an earlier result too.
    pub fn finish(&self, result: &Result<Previewed>) -> Result<()> {
        let head = self.job.request.head.commit;
        let view = match result {
            // A cancelled job has usually made way for a newer one.
            Ok(view) if view.interrupted => return Ok(()),
            Ok(view) => view,
            Err(error) => return self.publish(&comment::failed(head, error), Fate::Undecided),
        };
        let [change] = view.changes.as_slice() else {
            return Err(Error::internal("A request must be exactly one change."));
        };
        let kind = self.job.address.kind;
        let text = comment::reviewed(change, head, |finding| {
            layout::link(kind, &self.request, &self.request.head, finding)
        });
        self.publish(&text, change.outcome)
    }

    fn publish(&self, text: &str, fate: Fate) -> Result<()> {
        let posted = self.write_comment(&format!("{text}\n\n{}", self.marker));
        let summary = match &posted {
            Ok(()) => text.to_owned(),
            Err(error) if fate == Fate::Landed => comment::not_posted(error),
            Err(error) => format!("{}\n\n{text}", comment::not_posted(error)),
        };
        job::append_summary(self.host, &summary)?;
        posted
    }

    fn write_comment(&self, body: &str) -> Result<()> {
        let number = self.request.number;
        let account = match self.forge.account() {
            Ok(account) => Some(account),
            // GitHub does not tell a job or an App its own account.
            Err(ApiError::Forbidden { .. }) => None,
            Err(error) => return Err(unread(error)),
        };
        let mut posts = self.forge.posts(number).map_err(unread)?;
        posts.retain(|it| is_own(it, account.as_ref(), &self.marker));
        // No forge has a conditional edit, so this is the last call before the write.
        let now = self.forge.request(number).map_err(unread)?;
        self.job.request.require_current(&now)?;
        if posts.is_empty() {
            return self.forge.post_comment(number, body).map_err(unwritten);
        }
        // Two simultaneous jobs can each have posted a first comment. Neither may go stale.
        for post in &posts {
            if !markdown::is_shown(&post.body, body) {
                self.forge.edit_post(post, body).map_err(unwritten)?;
            }
        }
        Ok(())
    }
}

/// Jobs with other reviewers keep comments of their own, so an approval hides no objection.
fn marker(reviewers: &[String]) -> String {
    let mut names = Vec::from_iter(reviewers.iter().map(|it| name_in(it)));
    names.sort_unstable();
    let key = Digest::of(names.join(" ").as_bytes()).to_string();
    format!("<!-- git-quorum preview {key:.8} -->")
}

/// A person who copies the marker must not get the result into a comment that she can edit.
fn is_own(post: &Post, account: Option<&Account>, marker: &str) -> bool {
    let is_by_job = match account {
        Some(account) => post.author.id == account.id,
        None => post.author.login.ends_with("[bot]"),
    };
    is_by_job
        && post.kind == PostKind::Comment
        && post.body.trim_end().lines().last() == Some(marker)
}

fn unread(error: ApiError) -> Error {
    api_failure("read", &error)
}

fn unwritten(error: ApiError) -> Error {
    api_failure("comment on", &error)
}

fn api_failure(verb: &str, error: &ApiError) -> Error {
    let code = code_of_api_error(error);
    let next = match code {
        Code::AccessDenied | Code::NoRemoteRepository => {
            "give the job the permission `pull-requests: write`, which a job for a fork never gets"
        }
        Code::Usage => "correct the runner's settings",
        _ => "run the job again",
    };
    let message = format!("The job cannot {verb} the request: {error}.");
    Error::new(code, message).hint(next)
}
