//! What people do with a repository on the test server.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use super::{User, eventually};
use crate::{Address, Forge, Kind, Token};

/// A repository on the test server.
#[derive(Clone, Debug)]
pub struct Project {
    /// The user who owns and administers the repository.
    pub owner: User,
    /// The name.
    pub name: String,
}

impl Project {
    /// Returns the URL for Git, without credentials.
    pub fn url(&self) -> String {
        format!("{}/{}/{}.git", self.owner.site, self.owner.name, self.name)
    }

    /// Returns the URL for Git, with the credentials of `user`.
    pub fn clone_url(&self, user: &User) -> String {
        let login = format!("://{}:{}@", user.name, user.token);
        self.url().replacen("://", &login, 1)
    }

    /// Returns the address of the API.
    pub fn address(&self) -> Address {
        Address::parse(&self.url(), Kind::Gitea).expect("an address")
    }

    /// Returns the adapter, with the token of `user`.
    pub fn connect(&self, user: &User) -> Box<dyn Forge> {
        let token = Token::new(&user.token).expect("a token");
        crate::connect(&self.address(), token).expect("an adapter")
    }

    /// Returns the path for [`User::api`] of something in the repository, such as `/pulls/1`.
    pub fn path(&self, rest: &str) -> String {
        format!("/repos/{}/{}{rest}", self.owner.name, self.name)
    }

    /// Gives a user the permission `read`, `write` or `admin`.
    pub fn add_collaborator(&self, user: &User, permission: &str) {
        let path = self.path(&format!("/collaborators/{}", user.name));
        self.owner
            .api("PUT", &path, json!({"permission": permission}));
    }

    /// Transfers the repository to a new organization. [`Project::owner`] then has the name of the
    /// organization, and still the token of the user who administers it.
    pub fn move_to_organization(&mut self) {
        let name = format!("team-of-{}", self.name);
        self.owner.api("POST", "/orgs", json!({"username": name}));
        self.owner
            .api("POST", &self.path("/transfer"), json!({"new_owner": name}));
        self.owner.name = name;
    }

    /// Gives users the permission `read` or `write` through a new team of the organization.
    pub fn add_team(&self, users: &[&User], permission: &str) {
        let units =
            json!({"repo.code": permission, "repo.issues": permission, "repo.pulls": permission});
        let team =
            json!({"name": permission, "includes_all_repositories": true, "units_map": units});
        let path = format!("/orgs/{}/teams", self.owner.name);
        let created = self.owner.api("POST", &path, team);
        for user in users {
            let path = format!("/teams/{}/members/{}", created["id"], user.name);
            self.owner.api("PUT", &path, Value::Null);
        }
    }

    /// Forks the repository for a user who may read it.
    pub fn fork(&self, user: &User) -> Project {
        user.api("POST", &self.path("/forks"), json!({}));
        Project {
            owner: user.clone(),
            name: self.name.clone(),
        }
    }

    /// Refuses direct pushes to a branch, and requires the given statuses for a merge.
    pub fn protect(&self, branch: &str, statuses: &[&str]) {
        let rule = json!({
            "rule_name": branch,
            "enable_status_check": !statuses.is_empty(),
            "status_check_contexts": statuses,
        });
        self.owner
            .api("POST", &self.path("/branch_protections"), rule);
    }

    /// Lets a protected branch accept only heads that contain it.
    pub fn require_up_to_date(&self, branch: &str) {
        let path = self.path(&format!("/branch_protections/{branch}"));
        self.owner
            .api("PATCH", &path, json!({"block_on_outdated_branch": true}));
    }

    /// Removes the protection of a branch.
    pub fn unprotect(&self, branch: &str) {
        let path = self.path(&format!("/branch_protections/{branch}"));
        self.owner.api("DELETE", &path, Value::Null);
    }

    /// Returns the commit of a branch. `None` if the branch does not exist.
    pub fn tip(&self, branch: &str) -> Option<String> {
        let path = self.path(&format!("/branches/{branch}"));
        match self.owner.try_api("GET", &path, Value::Null) {
            (404, _) => None,
            (_, answer) => Some(text(&answer["commit"]["id"])),
        }
    }

    /// Commits a file and returns the commit. A new branch begins at `main`.
    pub fn commit(&self, user: &User, branch: &str, file: &str, content: &str) -> String {
        let from = self.tip(branch).map_or("main", |_| branch);
        let path = self.path(&format!("/contents/{file}"));
        let (status, old) = user.try_api("GET", &format!("{path}?ref={from}"), Value::Null);
        let body = json!({
            "branch": from,
            "new_branch": branch,
            "message": format!("Write {file}"),
            "content": BASE64_STANDARD.encode(content),
            "sha": old["sha"],
        });
        let method = if status == 200 { "PUT" } else { "POST" };
        text(&user.api(method, &path, body)["commit"]["sha"])
    }

    /// Opens a request and returns its number. The branch of a fork is `USER:BRANCH`.
    ///
    /// A title that begins with `WIP:` makes a draft.
    pub fn open(&self, user: &User, branch: &str, target: &str, title: &str) -> u64 {
        let body = json!({"head": branch, "base": target, "title": title});
        let request = user.api("POST", &self.path("/pulls"), body);
        request["number"].as_u64().expect("a number")
    }

    /// Presses the merge button, and returns the target's new commit or Gitea's refusal.
    ///
    /// `method` is `merge`, `squash`, `rebase`, `rebase-merge` or `fast-forward-only`.
    pub fn try_merge(&self, user: &User, number: u64, method: &str) -> Result<String, String> {
        let path = self.path(&format!("/pulls/{number}"));
        let merge = format!("{path}/merge");
        // Gitea also answers like this for a conflict, so the wait cannot last.
        let mut attempts = 0;
        let (status, answer) = eventually("Gitea's check for conflicts", || {
            let (status, answer) = user.try_api("POST", &merge, json!({"Do": method}));
            attempts += 1;
            let is_checking = answer["message"] == "Please try again later" && attempts < 300;
            (!is_checking).then_some((status, answer))
        });
        if status != 200 {
            return Err(format!("{status} {answer}"));
        }
        Ok(text(
            &user.api("GET", &path, Value::Null)["merge_commit_sha"],
        ))
    }

    /// Like [`Project::try_merge`], for a merge that must succeed.
    #[track_caller]
    pub fn merge(&self, user: &User, number: u64, method: &str) -> String {
        self.try_merge(user, number, method).expect("a merge")
    }

    /// Changes fields of a request, such as `title` or `body`.
    pub fn edit(&self, user: &User, number: u64, fields: Value) {
        user.api("PATCH", &self.path(&format!("/pulls/{number}")), fields);
    }

    /// Closes a request.
    pub fn close(&self, user: &User, number: u64) {
        self.edit(user, number, json!({"state": "closed"}));
    }

    /// Opens a closed request again.
    pub fn reopen(&self, user: &User, number: u64) {
        self.edit(user, number, json!({"state": "open"}));
    }

    /// Gives a request another target.
    pub fn retarget(&self, user: &User, number: u64, target: &str) {
        self.edit(user, number, json!({"base": target}));
    }

    /// Adds a label to a request. Creates the label if necessary.
    pub fn label(&self, user: &User, number: u64, label: &str) {
        let path = self.path("/labels");
        let labels = self.owner.api("GET", &path, Value::Null);
        let mut labels = labels.as_array().into_iter().flatten();
        if !labels.any(|known| known["name"] == label) {
            self.owner
                .api("POST", &path, json!({"name": label, "color": "#00aa00"}));
        }
        let path = self.path(&format!("/issues/{number}/labels"));
        user.api("POST", &path, json!({"labels": [label]}));
    }

    /// Comments on a request, and returns the id of the comment.
    pub fn comment(&self, user: &User, number: u64, body: &str) -> u64 {
        let path = self.path(&format!("/issues/{number}/comments"));
        let comment = user.api("POST", &path, json!({"body": body}));
        comment["id"].as_u64().expect("an id")
    }

    /// Replaces the text of a comment, which may be at a line or somebody else's.
    pub fn edit_comment(&self, user: &User, id: u64, body: &str) {
        let path = self.path(&format!("/issues/comments/{id}"));
        user.api("PATCH", &path, json!({"body": body}));
    }

    /// Deletes a comment, which may be at a line or somebody else's.
    pub fn delete_comment(&self, user: &User, id: u64) {
        let path = self.path(&format!("/issues/comments/{id}"));
        user.api("DELETE", &path, Value::Null);
    }

    /// Comments at a line of the head, and returns the id of the review that holds the comment.
    pub fn comment_at(&self, user: &User, number: u64, file: &str, line: u64, body: &str) -> u64 {
        let comment = json!({"path": file, "new_position": line, "body": body});
        self.review(
            user,
            number,
            json!({"event": "COMMENT", "comments": [comment]}),
        )
    }

    /// Approves the head of somebody else's request, and returns the id of the review.
    pub fn approve(&self, user: &User, number: u64) -> u64 {
        self.review(user, number, json!({"event": "APPROVED"}))
    }

    /// Requests changes to somebody else's request, and returns the id of the review.
    pub fn request_changes(&self, user: &User, number: u64, body: &str) -> u64 {
        self.review(
            user,
            number,
            json!({"event": "REQUEST_CHANGES", "body": body}),
        )
    }

    /// Dismisses a review as the owner, because only an administrator may do that.
    pub fn dismiss_review(&self, number: u64, id: u64) {
        let path = self.path(&format!("/pulls/{number}/reviews/{id}/dismissals"));
        self.owner
            .api("POST", &path, json!({"message": "Dismissed"}));
    }

    fn review(&self, user: &User, number: u64, review: Value) -> u64 {
        let path = self.path(&format!("/pulls/{number}/reviews"));
        user.api("POST", &path, review)["id"]
            .as_u64()
            .expect("an id")
    }

    /// Posts a status as a CI system does. `state` is `pending`, `success`, `failure` or `skipped`.
    pub fn post_status(&self, user: &User, commit: &str, context: &str, state: &str) {
        let status = json!({
            "context": context,
            "state": state,
            "description": format!("{context}: {state}"),
            "target_url": format!("https://ci.example.org/{commit}"),
        });
        user.api("POST", &self.path(&format!("/statuses/{commit}")), status);
    }
}

fn text(value: &Value) -> String {
    value.as_str().expect("a string").to_owned()
}
