//! The adapter for GitHub, including Enterprise Cloud and Enterprise Server.

mod activity;
pub(crate) mod api;
mod blocked;
mod check_runs;
mod graphql;
mod installation;
mod merge;
mod posts;
mod review;
mod rules;
mod threads;

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

pub use self::installation::Installation;
use crate::error::unless_missing;
use crate::http::{Client, Method, Response};
use crate::token_source::TokenSource;
use crate::wire::{commit_argument, segment, utc};
use crate::{
    Account, Address, Answer, App, Changes, Comment, Cursor, Error, Forge, Job, Labelling,
    MergeEvent, MergeMethod, MergeOutcome, Network, NewRequest, NewReview, Post, Push, PushRun,
    Repository, Request, Result, Review, Rules, Run, Status, Thread, UpdateOutcome, poll, text,
    wire, workflows,
};

/// The version of the API is fixed, so that a later one cannot remove a field that we read.
///
/// GitHub supports this one until 10 March 2028. The next one lacks `merge_commit_sha`.
pub(crate) const HEADERS: &[(&str, &str)] = &[
    ("accept", "application/vnd.github+json"),
    ("x-github-api-version", "2022-11-28"),
];

/// GitHub ends a filtered list of runs after this many.
const MAX_RUNS: u64 = 1000;

/// How many pages of closed requests are searched for merged ones.
const RECENT_PAGES: usize = 5;

/// One repository on GitHub.
pub(crate) struct GitHub {
    address: Address,
    client: Client,
    graphql: Client,
    /// `None` with a plain token.
    installation: Option<Arc<Installation>>,
}

impl GitHub {
    pub(crate) fn new(
        address: &Address,
        tokens: Arc<dyn TokenSource>,
        network: &Network,
    ) -> Result<Self> {
        let api = address.api.trim_end_matches('/');
        // Enterprise Server has `/api/v3` and `/api/graphql`.
        let graphql = api.strip_suffix("/v3").unwrap_or(api);
        Ok(Self {
            address: address.clone(),
            client: Client::new(api, Some(tokens.clone()), HEADERS, network)?,
            graphql: Client::new(graphql, Some(tokens), &[], network)?,
            installation: None,
        })
    }

    pub(crate) fn for_app(address: &Address, app: App, network: &Network) -> Result<Self> {
        let installation = Arc::new(Installation::new(address, app, network)?);
        Ok(Self {
            installation: Some(installation.clone()),
            ..Self::new(address, installation, network)?
        })
    }

    fn list_runs(&self, head: &str) -> Result<Vec<api::Run>> {
        let head = commit_argument(head)?;
        let path = format!("/actions/runs?head_sha={head}&exclude_pull_requests=true&per_page=100");
        let pages: Vec<api::Runs> = match self.get_pages(&path) {
            // If the repository is visible, this is a server without Actions.
            Err(Error::NotFound) => return self.get::<api::Repository>("").map(|_| Vec::new()),
            pages => pages?,
        };
        if pages.iter().any(|page| page.total_count > MAX_RUNS) {
            return Err(Error::TooLarge);
        }
        Ok(pages.into_iter().flat_map(|it| it.workflow_runs).collect())
    }

    /// The list is empty if the run has been deleted.
    fn list_jobs(&self, run: &Run) -> Result<Vec<api::Job>> {
        let path = format!("/actions/runs/{}/jobs?filter=latest&per_page=100", run.id);
        let pages: Vec<api::Jobs> = unless_missing(self.get_pages(&path))?.unwrap_or_default();
        Ok(pages.into_iter().flat_map(|page| page.jobs).collect())
    }

    /// Returns a path below the repository.
    fn path(&self, rest: &str) -> String {
        self.address.path() + rest
    }

    fn get<T: DeserializeOwned>(&self, rest: &str) -> Result<T> {
        self.client.get(&self.path(rest))?.json()
    }

    /// Reads all pages of a list that has no other parameters.
    fn get_all<T: DeserializeOwned>(&self, rest: &str) -> Result<Vec<T>> {
        self.client.get_all(&(self.path(rest) + "?per_page=100"))
    }

    /// Reads all pages of a list whose pages are objects.
    fn get_pages<T: DeserializeOwned>(&self, rest: &str) -> Result<Vec<T>> {
        let pages = self.client.pages(&self.path(rest));
        pages.map(|page| page?.json()).collect()
    }

    fn send(&self, method: Method, rest: &str, body: Value) -> Result<Response> {
        self.client.send(method, &self.path(rest), Some(&body))
    }

    fn pull(&self, number: u64) -> Result<api::Pull> {
        self.get(&format!("/pulls/{number}"))
    }

    /// Finds an account by its id. Returns `None` if it is gone.
    fn user(&self, account: &Account) -> Result<Option<api::User>> {
        let path = format!("/user/{}", segment(&account.id)?);
        let response = unless_missing(self.client.get(&path))?;
        response.map(|it| it.json()).transpose()
    }

    fn branch(&self, name: &str) -> Result<api::Branch> {
        self.get(&format!("/branches/{}", segment(name)?))
    }
}

impl Forge for GitHub {
    fn address(&self) -> &Address {
        &self.address
    }

    fn calls(&self) -> u64 {
        let renewals = self.installation.as_deref().map_or(0, Installation::calls);
        self.client.calls() + self.graphql.calls() + renewals
    }

    fn account(&self) -> Result<Account> {
        match &self.installation {
            Some(installation) => self.account_named(&installation.grant()?.login),
            None => Ok(api::account(Some(self.client.get("/user")?.json()?))),
        }
    }

    fn app_id(&self) -> Option<u64> {
        self.installation.as_deref().map(Installation::app_id)
    }

    fn repository(&self) -> Result<Repository> {
        let settings: api::Repository = self.get("")?;
        let may_push = match &self.installation {
            // The repository shows only the rights of collaborators, and an App is none.
            Some(installation) => installation.grant()?.may_write("contents"),
            None => settings
                .permissions
                .as_ref()
                .is_some_and(|rights| rights.push),
        };
        Ok(Repository {
            merge_methods: rules::merge_methods(self, &settings)?,
            url: settings.html_url,
            default_branch: settings.default_branch,
            allows_fast_forward: false,
            may_push,
        })
    }

    fn rules(&self, branch: &str) -> Result<Rules> {
        rules::read(self, branch)
    }

    fn required_apps(&self, branch: &str, context: &str) -> Result<Vec<u64>> {
        rules::required_apps(self, branch, context)
    }

    fn plan_has_rules(&self, branch: &str) -> Result<bool> {
        Ok(rules::rulesets_of_plan(self, branch)?.is_some())
    }

    fn settings_url(&self) -> String {
        self.address.web_url() + "/settings/rules"
    }

    fn tells_who_may_write(&self) -> Result<bool> {
        // An App cannot try the question on itself, but it always has the permission Metadata.
        Ok(self.installation.is_some() || self.may_write(&self.account()?)? != Answer::Unknown)
    }

    fn may_write(&self, account: &Account) -> Result<Answer> {
        if account.id == api::DELETED_ACCOUNT {
            return Ok(Answer::No);
        }
        let path = format!("/collaborators/{}/permission", segment(&account.login)?);
        match self.get::<api::Collaborator>(&path) {
            Ok(collaborator) => Ok(collaborator.may_write(account)),
            Err(Error::NotFound | Error::Forbidden { .. }) => Ok(Answer::Unknown),
            Err(error) => Err(error),
        }
    }

    fn missing_write_permissions(&self) -> Vec<&'static str> {
        let status = Status {
            context: "git-quorum".to_owned(),
            ..Status::default()
        };
        wire::forbidden([
            (
                "Commit statuses",
                self.post_status(&"0".repeat(40), &status),
            ),
            ("Pull requests", self.close_request(0)),
        ])
    }

    fn may_change_workflows(&self) -> Result<Answer> {
        if let Some(installation) = &self.installation {
            return Ok(installation.grant()?.may_write("workflows").into());
        }
        Ok(match self.client.get("/user")?.header("x-oauth-scopes") {
            // A fine-grained token has no scopes, and no call shows its permissions.
            None | Some("") => Answer::Unknown,
            Some(scopes) => scopes.split(',').any(|it| it.trim() == "workflow").into(),
        })
    }

    fn open_requests(&self) -> Result<Vec<Request>> {
        let path = self.path("/pulls?state=open&sort=created&direction=asc&per_page=100");
        let mut found: Vec<api::Pull> = self.client.get_all(&path)?;
        if found.len() >= 100 {
            // A request that closes between two pages moves another one to the page already read.
            found.extend(self.client.get_all(&path)?);
        }
        let requests = api::requests(found)?.into_iter();
        let unique: BTreeMap<_, _> = requests.map(|request| (request.number, request)).collect();
        Ok(unique.into_values().collect())
    }

    fn request(&self, number: u64) -> Result<Request> {
        self.pull(number)?.into_request()
    }

    fn changed_requests(&self, cursor: &Cursor) -> Result<Changes> {
        // Each entry repeats the whole repository twice, so a small page saves much traffic.
        let path = self.path("/pulls?state=all&sort=updated&direction=desc&per_page=30");
        poll::changes(&self.client, &path, cursor, |page| {
            api::requests(page.json()?)
        })
    }

    fn request_from(&self, branch: &str) -> Result<Option<Request>> {
        // After a rename or a transfer, GitHub promises only that the old name works in a path.
        let owner = self.get::<api::Repository>("")?.owner.login;
        let head = wire::encode(&format!("{owner}:{branch}"));
        let path = format!("/pulls?state=all&head={head}&sort=created&direction=asc&per_page=100");
        let requests = api::requests(self.client.get_all(&self.path(&path))?)?;
        // The filter also matches a fork that has the same owner.
        let is_ours = |request: &Request| !request.is_fork && request.branch == branch;
        Ok(requests.into_iter().find(is_ours))
    }

    fn merged_requests(&self, target: &str, limit: usize) -> Result<Vec<Request>> {
        let base = wire::encode(target);
        let path =
            format!("/pulls?state=closed&base={base}&sort=updated&direction=desc&per_page=100");
        let mut merged: Vec<api::Pull> = Vec::new();
        for page in self.client.pages(&self.path(&path)).take(RECENT_PAGES) {
            merged.extend(page?.json::<Vec<api::Pull>>()?);
            merged.retain(|pull| pull.merged_at.is_some());
            if merged.len() >= limit {
                break;
            }
        }
        merged.sort_by(|a, b| b.merged_at.cmp(&a.merged_at));
        merged.truncate(limit);
        api::requests(merged)
    }

    fn statuses(&self, commit: &str) -> Result<Vec<Status>> {
        let path = format!("/commits/{}/status?per_page=100", commit_argument(commit)?);
        let pages: Vec<api::Statuses> = self.get_pages(&path)?;
        let statuses = pages.into_iter().flat_map(|page| page.statuses);
        Ok(statuses.map(Status::from).collect())
    }

    fn status_history(&self, commit: &str) -> Result<Vec<(Account, Status)>> {
        let path = format!("/commits/{}/statuses", commit_argument(commit)?);
        let newest_first: Vec<api::Status> = self.get_all(&path)?;
        Ok(newest_first
            .into_iter()
            .rev()
            .map(|mut it| (api::account(it.creator.take()), it.into()))
            .collect())
    }

    fn post_status(&self, commit: &str, status: &Status) -> Result<()> {
        let body = json!({
            "context": status.context,
            "state": status.state.posted_as(),
            "description": text::status_description(&status.description),
            "target_url": status.url,
        });
        let path = format!("/statuses/{}", commit_argument(commit)?);
        self.send(Method::POST, &path, body)?;
        Ok(())
    }

    fn runs(&self, head: &str) -> Result<Vec<Run>> {
        let runs = self.list_runs(head)?.into_iter();
        Ok(runs
            .filter(api::Run::is_about_its_commit)
            .map(Run::from)
            .collect())
    }

    fn push_runs(&self, commit: &str) -> Result<Option<Vec<PushRun>>> {
        let runs = self.list_runs(commit)?.into_iter();
        Ok(Some(runs.filter_map(|it| it.of_push(commit)).collect()))
    }

    fn jobs(&self, run: &Run) -> Result<Vec<Job>> {
        Ok(self.list_jobs(run)?.into_iter().map(Job::from).collect())
    }

    fn disabled_workflows(&self) -> Result<Vec<String>> {
        let pages: Vec<workflows::Page> = self.get_pages("/actions/workflows?per_page=100")?;
        Ok(workflows::disabled_in(&pages))
    }

    fn check_runs(&self, commit: &str) -> Result<Option<Vec<Status>>> {
        check_runs::list(self, commit, check_runs::Apps::Outside)
    }

    fn job_log(&self, job: &Job, limit: usize) -> Result<Option<String>> {
        let path = self.path(&format!("/actions/jobs/{}/logs", job.id));
        unless_missing(self.client.tail(&path, limit))
    }

    fn reviews(&self, number: u64) -> Result<Vec<Review>> {
        let reviews: Vec<api::Review> = self.get_all(&format!("/pulls/{number}/reviews"))?;
        let submitted = reviews.into_iter().filter(api::Review::is_submitted);
        submitted.map(Review::try_from).collect()
    }

    fn post_review(&self, number: u64, review: &NewReview) -> Result<()> {
        review::post(self, number, review)
    }

    fn comments(&self, number: u64) -> Result<Vec<Comment>> {
        let comments: Vec<api::Comment> = self.get_all(&format!("/issues/{number}/comments"))?;
        Ok(comments.into_iter().map(Comment::from).collect())
    }

    fn post_comment(&self, number: u64, body: &str) -> Result<()> {
        let path = format!("/issues/{number}/comments");
        self.send(Method::POST, &path, json!({ "body": body }))?;
        Ok(())
    }

    fn posts(&self, number: u64) -> Result<Vec<Post>> {
        posts::list(self, number)
    }

    fn is_edited(&self, _number: u64, post: &Post) -> Result<bool> {
        posts::is_edited(self, post)
    }

    fn edit_post(&self, post: &Post, body: &str) -> Result<()> {
        posts::edit(self, post, body)
    }

    fn threads(&self, number: u64) -> Result<Option<Vec<Thread>>> {
        threads::list(self, number)
    }

    fn resolve_thread(&self, id: &str, is_resolved: bool) -> Result<()> {
        threads::resolve(self, id, is_resolved)
    }

    fn retargeted_at(&self, number: u64) -> Result<Option<String>> {
        let kinds = ["base_ref_changed", "automatic_base_change_succeeded"];
        let events = self.get_all::<api::Event>(&format!("/issues/{number}/events"))?;
        let last = events.iter().rfind(|it| kinds.contains(&it.event.as_str()));
        last.map(|it| utc(&it.created_at)).transpose()
    }

    fn pushes(&self, request: &Request) -> Result<Vec<Push>> {
        activity::pushes(self, request)
    }

    fn merge_event(&self, number: u64) -> Result<MergeEvent> {
        let pull = self.pull(number)?;
        Ok(MergeEvent {
            by: pull.merged_by.map(|user| api::account(Some(user))),
            at: pull.merged_at.as_deref().map(utc).transpose()?,
        })
    }

    fn account_named(&self, login: &str) -> Result<Account> {
        let path = format!("/users/{}", segment(login)?);
        let user: api::User = self.client.get(&path)?.json()?;
        if user.kind == "Organization" || user.login == api::GHOST {
            return Err(Error::NotFound);
        }
        Ok(api::account(Some(user)))
    }

    fn is_bot(&self, account: &Account) -> Result<bool> {
        if account.login.ends_with("[bot]") || account.login == "Copilot" {
            return Ok(true);
        }
        // Like Copilot, another app may appear under a name without the suffix.
        Ok(self.user(account)?.is_some_and(|it| it.kind == "Bot"))
    }

    fn present_login(&self, account: &Account) -> Result<Option<String>> {
        Ok(self.user(account)?.map(|it| it.login))
    }

    fn labelling(&self, number: u64, label: &str) -> Result<Option<Labelling>> {
        let mut labelling = None;
        for event in self.get_all::<api::Event>(&format!("/issues/{number}/events"))? {
            match event.event.as_str() {
                "labeled" if event.concerns(label) => labelling = Some(event.into_labelling()?),
                "unlabeled" if event.concerns(label) => labelling = None,
                // An ordinary push leaves no event.
                "head_ref_force_pushed" => {
                    if let Some(labelling) = &mut labelling {
                        labelling.is_pushed_since = Answer::Yes;
                    }
                }
                _ => {}
            }
        }
        Ok(labelling)
    }

    fn remove_label(&self, number: u64, label: &str) -> Result<()> {
        let path = self.path(&format!("/issues/{number}/labels/{}", segment(label)?));
        let Err(error) = self.client.send(Method::DELETE, &path, None) else {
            return Ok(());
        };
        // GitHub also answers 404 to a token that may not write.
        if error == Error::NotFound && !self.pull(number)?.has_label(label) {
            return Ok(());
        }
        Err(error)
    }

    fn open_request(&self, request: &NewRequest) -> Result<Request> {
        let body = json!({
            "title": request.title,
            "body": request.body,
            "head": request.branch,
            "base": request.target,
        });
        let pull: api::Pull = self.send(Method::POST, "/pulls", body)?.json()?;
        pull.into_request()
    }

    fn close_request(&self, number: u64) -> Result<()> {
        let path = format!("/pulls/{number}");
        self.send(Method::PATCH, &path, json!({ "state": "closed" }))?;
        Ok(())
    }

    fn update_branch(&self, number: u64, head: &str) -> Result<UpdateOutcome> {
        merge::update_branch(self, number, &commit_argument(head)?)
    }

    fn merge(&self, number: u64, head: &str, method: MergeMethod) -> Result<MergeOutcome> {
        merge::merge(self, number, &commit_argument(head)?, method)
    }

    fn delete_branch(&self, branch: &str) -> Result<()> {
        let path = self.path(&format!("/git/refs/heads/{}", wire::encode_branch(branch)?));
        let Err(error) = self.client.send(Method::DELETE, &path, None) else {
            return Ok(());
        };
        // These also report a protected branch, and a token that may not write.
        let may_be_gone = matches!(error, Error::NotFound | Error::Refused { status: 422, .. });
        if may_be_gone && unless_missing(self.branch(branch))?.is_none() {
            return Ok(());
        }
        Err(error)
    }
}
