//! The state of the mock, and its answers in the form of Gitea's API.
//!
//! A function that returns `None` makes the response a 404.

mod discussion;
mod feed;
pub mod github;

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::hash::{BuildHasher as _, RandomState};
use std::time::SystemTime;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use git_quorum_forge::testing::User;
use git2::Oid;
use serde_json::{Value, json};

use self::discussion::Discussion;
use self::feed::Feed;
use super::http::{Request, Response};
use super::repository::Repository;

pub struct Api {
    pub repository: Repository,
    site: String,
    /// One item for each token.
    users: Vec<User>,
    expired_tokens: Vec<String>,
    /// How the paths end at which a token of the App will expire.
    pub expiries: Vec<&'static str>,
    /// The statuses that each protected branch requires.
    protected: BTreeMap<String, Vec<String>>,
    pulls: BTreeMap<usize, Pull>,
    /// The statuses of each commit, the newest first.
    statuses: BTreeMap<String, Vec<Value>>,
    discussion: Discussion,
    feed: Feed,
}

struct Pull {
    number: usize,
    author: User,
    title: String,
    description: Value,
    branch: String,
    target: String,
    head: Oid,
    state: State,
    updated: SystemTime,
    merged_by: Option<User>,
    timeline: Vec<Value>,
}

#[derive(Clone, Copy, PartialEq)]
enum State {
    Open,
    Closed,
    Merged { commit: Oid, at: SystemTime },
}

/// A call of the API.
struct Call<'a> {
    user: &'a User,
    request: &'a Request,
    /// Null if the request has no body.
    body: Value,
}

impl Api {
    pub fn new(site: String, repository: Repository) -> Self {
        Self {
            repository,
            site,
            users: Vec::new(),
            expired_tokens: Vec::new(),
            expiries: Vec::new(),
            protected: BTreeMap::new(),
            pulls: BTreeMap::new(),
            statuses: BTreeMap::new(),
            discussion: Discussion::default(),
            feed: Feed::default(),
        }
    }

    pub fn log_in(&mut self, name: &str) -> User {
        let known = self.users.iter().position(|it| it.name == name);
        let id = known.unwrap_or(self.users.len()) + 1;
        // It is random, because other local users can reach the port.
        let token = format!("{:040x}", RandomState::new().hash_one(name));
        let user = User::of_mock(&self.site, name, &id.to_string(), &token);
        self.users.push(user.clone());
        user
    }

    pub fn holder_of(&self, token: &str) -> Option<User> {
        if self.expired_tokens.iter().any(|it| it == token) {
            return None;
        }
        self.users.iter().find(|it| it.token == token).cloned()
    }

    pub fn expire_token_if_due(&mut self, request: &Request) {
        let path = request.url.path();
        if request.method == "POST"
            && let Some(due) = self.expiries.iter().position(|it| path.ends_with(it))
            && let Some(user) = request.token().and_then(|it| self.holder_of(&it))
            && user.name == github::APP
        {
            self.expiries.remove(due);
            self.expired_tokens.push(user.token);
        }
    }

    /// Moves the head of each open request to its branch, or closes it if the branch is gone.
    pub fn follow_branches(&mut self) {
        let pusher = |branch: &str, tip| {
            let login = self.repository.pusher(branch, tip);
            json!(login.and_then(|it| account_named(&self.users, &it)))
        };
        self.feed.follow(self.repository.tips(), pusher);
        for pull in self.pulls.values_mut().filter(|it| it.is_open()) {
            match self.repository.tip(&pull.branch) {
                Some(tip) if tip == pull.head => continue,
                Some(tip) => {
                    let is_forced = !self.repository.descends_from(tip, pull.head);
                    pull.add_push(pusher(&pull.branch, tip), tip, is_forced);
                    self.repository.set_ref(&pull.head_ref(), tip);
                }
                None => pull.state = State::Closed,
            }
            pull.updated = SystemTime::now();
        }
    }

    /// Answers a call of a path below `/api/v1`.
    pub fn respond(&mut self, user: &User, path: &str, request: &Request) -> Response {
        let call = Call::new(user, request);
        let response = match &Vec::from_iter(path.split('/').skip(1))[..] {
            ["user"] => Some(Response::json(&account(user))),
            ["users", login] => account_named(&self.users, login)
                .as_ref()
                .map(Response::json),
            ["repos", "ann", "app", rest @ ..] if request.method == "GET" => self.read(rest, &call),
            ["repos", "ann", "app", rest @ ..] => self.write(rest, &call),
            _ => None,
        };
        response.unwrap_or_else(|| Response::error(404, "not found"))
    }

    fn read(&self, path: &[&str], call: &Call) -> Option<Response> {
        let answer = match path {
            [] => json!({
                "html_url": format!("{}/ann/app", self.site),
                "default_branch": "main",
                "permissions": {"push": true},
                "default_merge_style": "merge",
                "allow_merge_commits": true,
                "allow_squash_merge": true,
            }),
            ["actions", "runs"] => json!({"total_count": 0, "workflow_runs": []}),
            ["activities", "feeds"] => return Some(call.page(&self.feed.entries, Value::clone)),
            ["branch_protections", _] => json!({"block_on_outdated_branch": false}),
            ["branches", name @ ..] => self.describe_branch(&name.join("/"))?,
            ["collaborators", name, "permission"] => self.permission_of(name)?,
            ["commits", commit, "statuses"] | ["statuses", commit] => {
                return Some(call.page(self.statuses_of(commit), Value::clone));
            }
            // A test asks only to choose between POST and PUT, and here POST replaces a file too.
            ["contents", ..] => return None,
            ["git", "refs", "pull", number, "head"] => {
                let pull = self.pull(number)?;
                json!([{"ref": pull.head_ref(), "object": {"sha": pull.head.to_string()}}])
            }
            ["issues", "comments", id] => self.comment(id)?,
            ["issues", number, "comments"] => self.comments(number, None)?,
            ["issues", number, "timeline"] => json!(self.pull(number)?.timeline),
            ["pulls"] => return Some(call.page(&self.listed(call), |it| self.describe(it))),
            ["pulls", number] => self.describe(self.pull(number)?),
            ["pulls", number, "reviews"] => {
                return Some(call.page(&self.reviews(number)?, Value::clone));
            }
            ["pulls", number, "reviews", id, "comments"] => {
                self.comments(number, Some(id.parse().ok()?))?
            }
            _ => return Some(call.unknown()),
        };
        Some(Response::json(&answer))
    }

    fn write(&mut self, path: &[&str], call: &Call) -> Option<Response> {
        match (call.request.method.as_str(), path) {
            ("POST", ["branch_protections"]) => {
                let required = serde_json::from_value(call.body["status_check_contexts"].clone());
                self.protected
                    .insert(call.text("rule_name").to_owned(), required.unwrap());
                self.repository.protect(self.protected.keys());
            }
            ("DELETE", ["branch_protections", branch]) => {
                self.protected.remove(*branch)?;
                self.repository.protect(self.protected.keys());
            }
            ("DELETE", ["branches", name @ ..]) => {
                self.repository.delete_branch(&name.join("/"))?
            }
            ("PUT", ["collaborators", _]) if call.text("permission") == "write" => {}
            ("POST", ["contents", file @ ..]) => return self.commit(&file.join("/"), call),
            ("PATCH", ["issues", "comments", id]) => return self.edit_comment(id, call),
            ("DELETE", ["issues", "comments", id]) => self.delete_comment(id)?,
            ("POST", ["issues", number, "comments"]) => return self.add_comment(number, call),
            ("DELETE", ["issues", _, "labels", _]) => return None,
            ("POST", ["pulls"]) => return self.open(call),
            ("PATCH", ["pulls", number]) => self.touch(number)?.edit(call),
            ("POST", ["pulls", number, "merge"]) => return self.merge(number, call),
            ("POST", ["pulls", number, "reviews"]) => return self.add_review(number, call),
            ("POST", ["pulls", number, "reviews", id, "dismissals"]) => {
                self.dismiss_review(number, id)?
            }
            ("POST", ["statuses", commit]) => self.add_status(commit, call),
            _ => return Some(call.unknown()),
        }
        Some(Response::json(&json!({})))
    }

    fn pull(&self, number: &str) -> Option<&Pull> {
        self.pulls.get(&number.parse().ok()?)
    }

    /// Returns a request to change it, and makes it the most recently updated one.
    fn touch(&mut self, number: &str) -> Option<&mut Pull> {
        let pull = self.pulls.get_mut(&number.parse().ok()?)?;
        pull.updated = SystemTime::now();
        Some(pull)
    }

    fn page_of(&self, number: impl Display) -> String {
        format!("{}/ann/app/pulls/{number}", self.site)
    }

    fn permission_of(&self, login: &str) -> Option<Value> {
        Some(json!({"permission": "write", "user": account_named(&self.users, login)?}))
    }

    fn statuses_of(&self, commit: &str) -> &[Value] {
        self.statuses.get(commit).map_or(&[], Vec::as_slice)
    }

    fn describe_branch(&self, name: &str) -> Option<Value> {
        let required = self.protected.get(name);
        Some(json!({
            "commit": {"id": self.repository.tip(name)?.to_string()},
            "protected": required.is_some(),
            "user_can_push": required.is_none(),
            "enable_status_check": required.is_some(),
            "status_check_contexts": required,
            "effective_branch_protection_name": name,
        }))
    }

    fn describe(&self, pull: &Pull) -> Value {
        let base = self.repository.tip(&pull.target).unwrap();
        let mut answer = json!({
            "number": pull.number,
            "html_url": self.page_of(pull.number),
            "title": pull.title,
            "body": pull.description,
            "user": account(&pull.author),
            "state": if pull.is_open() { "open" } else { "closed" },
            "draft": pull.title.starts_with("WIP:"),
            "merged": false,
            "merged_by": pull.merged_by.as_ref().map(account),
            "merge_base": self.repository.merge_base(base, pull.head).to_string(),
            "mergeable": pull.is_open() && self.repository.merged_tree(base, pull.head).is_some(),
            "base": {"label": pull.target, "sha": base.to_string(), "repo_id": 1},
            "head": {"label": pull.branch, "sha": pull.head.to_string(), "repo_id": 1},
            "updated_at": timestamp(pull.updated),
        });
        if let State::Merged { commit, at } = pull.state {
            answer["merged"] = true.into();
            answer["merged_at"] = timestamp(at).into();
            answer["merge_commit_sha"] = commit.to_string().into();
        }
        answer
    }

    /// Knows both Gitea's and GitHub's names for each order.
    fn listed(&self, call: &Call) -> Vec<&Pull> {
        let mut pulls = Vec::from_iter(self.pulls.values());
        match call.request.parameter("state").as_deref() {
            Some("all") => {}
            Some("closed") => pulls.retain(|it| !it.is_open()),
            _ => pulls.retain(|it| it.is_open()),
        }
        match call.request.parameter("sort").as_deref() {
            Some("oldest" | "created") => {}
            Some("recentupdate" | "updated") => pulls.sort_by_key(|it| Reverse(it.updated)),
            _ => pulls.reverse(),
        }
        pulls
    }

    fn add_status(&mut self, commit: &str, call: &Call) {
        let statuses = self.statuses.entry(commit.to_owned()).or_default();
        let status = json!({
            "id": statuses.len() + 1,
            "context": call.text("context"),
            "status": call.text("state"),
            "description": call.text("description"),
            "target_url": call.body["target_url"].as_str().unwrap_or_default(),
        });
        statuses.insert(0, status);
    }

    fn commit(&self, file: &str, call: &Call) -> Option<Response> {
        let branch = call.text("new_branch");
        if self.protected.contains_key(branch) {
            return Some(Response::error(403, "The branch is protected"));
        }
        let repository = &self.repository;
        let parent = repository.tip(call.text("branch"))?;
        let content = BASE64_STANDARD.decode(call.text("content")).unwrap();
        let tree = repository.with_file(repository.tree_of(parent), file, &content);
        let commit = repository.commit(
            &call.user.name,
            branch,
            &[parent],
            tree,
            call.text("message"),
        );
        let answer = json!({"commit": {"sha": commit.to_string()}});
        Some(Response::json(&answer))
    }

    fn open(&mut self, call: &Call) -> Option<Response> {
        let mut pull = Pull {
            number: self.pulls.len() + 1,
            author: call.user.clone(),
            title: call.text("title").to_owned(),
            description: call.body["body"].clone(),
            branch: call.text("head").to_owned(),
            target: call.text("base").to_owned(),
            head: self.repository.tip(call.text("head"))?,
            state: State::Open,
            updated: SystemTime::now(),
            merged_by: None,
            timeline: Vec::new(),
        };
        let is_same =
            |it: &Pull| it.is_open() && it.branch == pull.branch && it.target == pull.target;
        if self.pulls.values().any(is_same) {
            return Some(Response::error(409, "pull request already exists"));
        }
        self.repository.set_ref(&pull.head_ref(), pull.head);
        pull.add_push(account(call.user), pull.head, false);
        let answer = self.describe(&pull);
        self.pulls.insert(pull.number, pull);
        Some(Response::json(&answer))
    }

    fn merge(&mut self, number: &str, call: &Call) -> Option<Response> {
        let pull = self.pull(number).filter(|it| it.is_open())?;
        let pinned = call.body["head_commit_id"].as_str();
        if pinned.is_some_and(|it| it != pull.head.to_string()) {
            return Some(Response::error(409, "head out of date"));
        }
        if !self.has_required_statuses(pull) {
            let refusal = "Not all required status checks successful";
            return Some(Response::error(405, refusal));
        }
        let base = self.repository.tip(&pull.target)?;
        let parents = match call.text("Do") {
            "squash" => vec![base],
            "merge" => vec![base, pull.head],
            _ => return Some(call.unknown()),
        };
        let Some(tree) = self.repository.merged_tree(base, pull.head) else {
            return Some(Response::error(409, "merge conflict"));
        };
        let title = format!("{} (#{number})", pull.title);
        let commit = self
            .repository
            .commit(&call.user.name, &pull.target, &parents, tree, &title);
        let merged = self.touch(number)?;
        merged.merged_by = Some(call.user.clone());
        merged.state = State::Merged {
            commit,
            at: SystemTime::now(),
        };
        Some(Response::json(&json!({})))
    }

    fn has_required_statuses(&self, pull: &Pull) -> bool {
        let Some(required) = self.protected.get(&pull.target) else {
            return true;
        };
        let statuses = self.statuses_of(&pull.head.to_string());
        required.iter().all(|context| {
            let newest = statuses.iter().find(|it| it["context"] == *context);
            newest.is_some_and(|it| it["status"] == "success")
        })
    }
}

impl Pull {
    fn is_open(&self) -> bool {
        self.state == State::Open
    }

    fn head_ref(&self) -> String {
        format!("refs/pull/{}/head", self.number)
    }

    fn edit(&mut self, call: &Call) {
        self.state = match (self.state, call.body["state"].as_str()) {
            (State::Open, Some("closed")) => State::Closed,
            (State::Closed, Some("open")) => State::Open,
            (state, _) => state,
        };
        if let Some(target) = call.body["base"].as_str() {
            self.target = target.to_owned();
        }
    }

    /// Moves the head. As on Gitea, a force-push erases the earlier pushes from the timeline.
    fn add_push(&mut self, pusher: Value, head: Oid, is_forced: bool) {
        let last = self.timeline.last().and_then(|it| it["id"].as_u64());
        let mut commits = vec![head.to_string()];
        if is_forced {
            self.timeline.clear();
            commits.insert(0, self.head.to_string());
        }
        self.head = head;
        self.timeline.push(json!({
            "id": last.unwrap_or_default() + 1,
            "type": "pull_push",
            "user": pusher,
            "body": json!({"is_force_push": is_forced, "commit_ids": commits}).to_string(),
            "created_at": now(),
        }));
    }
}

impl<'a> Call<'a> {
    fn new(user: &'a User, request: &'a Request) -> Self {
        Self {
            user,
            request,
            body: serde_json::from_slice(&request.body).unwrap_or_default(),
        }
    }

    fn text(&self, field: &str) -> &str {
        self.body[field].as_str().expect(field)
    }

    /// Returns the page of a list that the call asks for.
    fn page<T>(&self, all: &[T], describe: impl Fn(&T) -> Value) -> Response {
        let number = |name, default: usize| {
            let given = self.request.parameter(name);
            given.map_or(default, |it| it.parse().unwrap())
        };
        let page = all.chunks(number("limit", 30)).nth(number("page", 1) - 1);
        let items = page.unwrap_or_default().iter().map(describe).collect();
        Response::json(&items).with("x-total-count", all.len())
    }

    fn unknown(&self) -> Response {
        let Request { method, url, .. } = self.request;
        let message = format!("The mock does not know {method} {}.", url.path());
        // The panel would only try again, so a failing test shows the cause here.
        eprintln!("{message}");
        Response::error(501, &message)
    }
}

fn account(user: &User) -> Value {
    json!({"id": user.id.parse::<u64>().unwrap(), "login": user.name})
}

fn account_named(users: &[User], login: &str) -> Option<Value> {
    users
        .iter()
        .find(|it| it.name.eq_ignore_ascii_case(login))
        .map(account)
}

fn now() -> String {
    timestamp(SystemTime::now())
}

fn timestamp(time: SystemTime) -> String {
    humantime::format_rfc3339_seconds(time).to_string()
}
