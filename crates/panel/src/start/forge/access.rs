//! Tries each read of the forge's API that a panel needs, for `start` and `doctor`.

use git_quorum_core::id::Oid;
use git_quorum_forge::{self as api, Account, Cursor, Forge, Kind, Repository, Rules};
use git_quorum_forge_ci::access::code_of_api_error;
use git_quorum_repository::quote;
use git_quorum_team::detection::patterns::matches;
use git_quorum_team::{Code, Error};

use super::advice::Advice;
use crate::service::forge::requests::{LABEL, STATUS};

/// One thing that a panel reads, and the permission that a token needs for it.
#[derive(Debug, Clone, Copy)]
struct Need {
    what: &'static str,
    on_github: &'static str,
    on_gitea: &'static str,
}

const fn need(what: &'static str, on_github: &'static str, on_gitea: &'static str) -> Need {
    Need {
        what,
        on_github,
        on_gitea,
    }
}

const ACCOUNT: Need = need("the token's account", "Metadata", "read:user");
const REPOSITORY: Need = need("the repository", "Metadata", "write:repository");
const RULES: Need = need("the rules of the branch", "Contents", "write:repository");
const REQUESTS: Need = need("pull requests", "Pull requests", "write:repository");
const STATUSES: Need = need("commit statuses", "Commit statuses", "write:repository");
const RUNS: Need = need("workflow runs", "Actions", "write:repository");
const REVIEWS: Need = need("reviews", "Pull requests", "write:repository");
const COMMENTS: Need = need("comments", "Pull requests", "write:issue");
const LABELS: Need = need("the history of labels", "Pull requests", "write:issue");
const WRITERS: Need = need("who may write", "Metadata", "write:repository");

const GITHUB_PERMISSIONS: &str = "write access to Contents, Pull requests, Commit statuses and \
                                  Workflows, and read access to Actions";
const ACCEPT_PERMISSIONS: &str = "and accept the new permissions where it is installed";

/// How a repository gets rules for its branches.
pub const PLAN_ADVICE: &str = "upgrade the plan, or make the repository public";

/// The result of one read.
#[derive(Debug, Clone)]
pub struct Read {
    /// What was read, such as `commit statuses`.
    pub what: &'static str,
    /// The forge's name for the permission.
    pub permission: &'static str,
    /// `None` if the read works.
    pub error: Option<api::Error>,
}

/// What a token can read of one repository. A value is `None` if its read has failed.
#[derive(Debug, Clone)]
pub struct Access {
    pub kind: Kind,
    /// The reads that gave a result. A repository without requests has no reviews to read.
    pub reads: Vec<Read>,
    /// The permissions to write that the token lacks.
    pub unwritable: Vec<&'static str>,
    pub account: Option<Account>,
    pub repository: Option<Repository>,
    pub rules: Option<Rules>,
    /// The page on which an administrator requires a status.
    pub rules_url: String,
    /// Whether the forge refuses to tell this token which other accounts may write.
    pub hides_writers: bool,
    /// Whether the repository's plan has no rules for branches.
    pub plan_lacks_rules: bool,
    /// The GitHub App as which the panel logs in.
    pub app_id: Option<u64>,
    /// The Apps from which the rules demand our status.
    pub required_apps: Vec<u64>,
    pub may_change_workflows: api::Answer,
}

impl Access {
    /// Returns the state before any read.
    pub fn untried(kind: Kind, rules_url: String) -> Self {
        Self {
            kind,
            reads: Vec::new(),
            unwritable: Vec::new(),
            account: None,
            repository: None,
            rules: None,
            rules_url,
            hides_writers: false,
            plan_lacks_rules: false,
            app_id: None,
            required_apps: Vec::new(),
            may_change_workflows: api::Answer::Unknown,
        }
    }

    /// Tries each read once, and changes nothing. `branch` is a short name, and `commit` is any
    /// commit that the forge has.
    pub(crate) fn try_reads(forge: &dyn Forge, branch: &str, commit: Option<Oid>) -> Self {
        let mut access = Self::untried(forge.address().kind, forge.settings_url());
        access.app_id = forge.app_id();
        let read_account = || Ok((forge.account()?, forge.may_change_workflows()?));
        if let Some((account, may_change_workflows)) = access.read(ACCOUNT, read_account) {
            access.account = Some(account);
            access.may_change_workflows = may_change_workflows;
        }
        access.repository = access.read(REPOSITORY, || forge.repository());
        if access.repository.is_none() {
            return access;
        }
        let read_rules = || {
            let apps = forge.required_apps(branch, STATUS)?;
            Ok((forge.rules(branch)?, apps, forge.plan_has_rules(branch)?))
        };
        if let Some((rules, apps, plan_has_rules)) = access.read(RULES, read_rules) {
            access.rules = Some(rules);
            access.required_apps = apps;
            access.plan_lacks_rules = !plan_has_rules;
        }
        if let Some(commit) = commit.map(|it| it.to_string()) {
            access.read(STATUSES, || forge.statuses(&commit));
            access.read(RUNS, || forge.runs(&commit));
        }
        if access.read(WRITERS, || forge.tells_who_may_write()) == Some(false) {
            access.hides_writers = true;
            access.reads.pop();
        }
        let changes = access.read(REQUESTS, || {
            forge.readable_changes(&Cursor::default(), &mut Vec::new())
        });
        let newest = changes.and_then(|it| it.requests.into_iter().next());
        access.read_request(forge, newest.map(|request| request.number));
        if access.outage().is_none() {
            access.unwritable = forge.missing_write_permissions();
        }
        access
    }

    /// A forge checks a permission before it looks for a request. So these reads also show a
    /// missing permission in a repository without requests.
    fn read_request(&mut self, forge: &dyn Forge, newest: Option<u64>) {
        let first = self.reads.len();
        let number = newest.unwrap_or(1);
        self.read(REVIEWS, || forge.reviews(number));
        self.read(COMMENTS, || forge.comments(number));
        self.read(LABELS, || forge.labelling(number, LABEL));
        if newest.is_none() {
            let mut results = self.reads.split_off(first);
            results.retain(|read| read.error.as_ref().is_some_and(is_about_token));
            self.reads.extend(results);
        }
    }

    fn read<T>(&mut self, need: Need, call: impl FnOnce() -> api::Result<T>) -> Option<T> {
        if self.failures().any(|(_, error)| error.stops_all_calls()) {
            return None;
        }
        let result = call();
        self.reads.push(Read {
            what: need.what,
            permission: match self.kind {
                Kind::GitHub => need.on_github,
                Kind::Gitea => need.on_gitea,
            },
            error: result.as_ref().err().cloned(),
        });
        result.ok()
    }

    fn failures(&self) -> impl Iterator<Item = (&Read, &api::Error)> {
        let reads = self.reads.iter();
        reads.filter_map(|read| Some((read, read.error.as_ref()?)))
    }

    /// Returns a line for each read that has failed, and for each write that would.
    pub fn problems(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (read, error) in self.failures() {
            let mut line = format!("cannot read {}: {error}", read.what);
            match error {
                api::Error::NotAdmitted {
                    link: Some(link), ..
                } => line += &format!(". Authorize it at {link}"),
                // Every token that covers a repository on GitHub has the permission to see it.
                api::Error::NotFound if self.kind == Kind::GitHub && self.repository.is_none() => {
                    line += " (the token must cover this repository, and an organization may have \
                             to approve it)";
                }
                api::Error::Forbidden { .. } | api::Error::NotFound => {
                    line += &format!(" (it needs the permission {})", read.permission);
                }
                _ => {}
            }
            lines.push(quote::line(&line));
        }
        if self.repository.as_ref().is_some_and(|it| !it.may_push) {
            lines.push("the token's account has no write access to the repository".to_owned());
        } else {
            for permission in &self.unwritable {
                lines.push(format!(
                    "cannot post (it needs the permission {permission}, to write)"
                ));
            }
        }
        lines
    }

    /// Returns what messages call the panel's login.
    pub(crate) fn login_name(&self) -> &'static str {
        if self.app_id.is_some() {
            "App login"
        } else {
            "token"
        }
    }

    /// Says how to get a login without [`Access::problems`].
    pub fn login_advice(&self) -> String {
        let is_barred =
            |(_, error): (_, &api::Error)| matches!(error, api::Error::NotAdmitted { .. });
        if self.failures().any(is_barred) {
            "correct that on the forge or give the panel another login, and try again".to_owned()
        } else if self.app_id.is_some() {
            format!("give the App {GITHUB_PERMISSIONS}, {ACCEPT_PERMISSIONS}")
        } else {
            token_advice(self.kind)
        }
    }

    /// This is only advice, because all other changes work without that permission.
    pub fn advice_on_workflows(&self) -> Option<Advice> {
        if self.may_change_workflows != api::Answer::No {
            return None;
        }
        Some(Advice {
            check: "forge-workflows",
            problem: "the panel may not change workflow files, so GitHub can refuse to take or \
                      merge such a change"
                .to_owned(),
            cure: match self.app_id {
                Some(_) => format!("give the App write access to Workflows, {ACCEPT_PERMISSIONS}"),
                None => "get a token with the scope `workflow` (for gh: `gh auth refresh -s \
                         workflow`), and run: git quorum start --token-file FILE"
                    .to_owned(),
            },
        })
    }

    /// Returns the first failure that another token would not fix.
    pub fn outage(&self) -> Option<&api::Error> {
        let mut errors = self.failures().map(|(_, error)| error);
        errors.find(|error| !is_about_token(error) && **error != api::Error::NotFound)
    }

    /// Returns whether a merge needs our status. `None` if the token cannot tell.
    pub fn requires_status(&self) -> Option<bool> {
        let required = self.rules.as_ref()?.required_statuses.as_ref()?;
        let is_ours = |name: &String| match self.kind {
            Kind::GitHub => name == STATUS,
            Kind::Gitea => matches(name, STATUS),
        };
        Some(required.iter().any(is_ours))
    }

    /// Returns the token's own account, if it is one of these.
    pub fn own_account_among(&self, accounts: &[Account]) -> Option<&Account> {
        let own = self.account.as_ref()?;
        accounts.iter().any(|it| it.id == own.id).then_some(own)
    }

    /// Returns advice if neither the forge nor the setting `writers` says who may write.
    pub(crate) fn advice_on_writers(&self, writers: &[String]) -> Option<Advice> {
        if !self.hides_writers || !writers.is_empty() {
            return None;
        }
        Some(Advice {
            check: "forge-writers",
            problem: "the token cannot tell who may write, so the panel refuses the disputes of \
                      colleagues who are not maintainers"
                .to_owned(),
            cure: "list their logins as `writers` in the panel's settings, or make its account an \
                   administrator of the repository; on Gitea, it must also be in the teams that \
                   write, with the scope read:organization"
                .to_owned(),
        })
    }

    pub fn has_merge_queue(&self) -> bool {
        let rules = self.rules.as_ref();
        rules.is_some_and(|it| it.has_merge_queue == api::Answer::Yes)
    }

    pub fn allows_fast_forward(&self) -> bool {
        let repository = self.repository.as_ref();
        repository.is_some_and(|it| it.allows_fast_forward)
    }
}

fn is_about_token(error: &api::Error) -> bool {
    error.refuses_login() || matches!(error, api::Error::Forbidden { .. })
}

/// Says which token a panel needs, and how it gets that token.
pub(crate) fn token_advice(kind: Kind) -> String {
    let permissions = match kind {
        Kind::GitHub => GITHUB_PERMISSIONS,
        Kind::Gitea => "the scopes write:repository, write:issue and read:user",
    };
    format!(
        "create a token with {permissions}, for an account that may push; then run: \
         git quorum start --pull-requests --token-file FILE"
    )
}

/// Turns the failure of a call into an error. `what` completes "Could not".
pub(crate) fn forge_error(what: &str, error: &api::Error) -> Error {
    let code = code_of_api_error(error);
    let next = match code {
        Code::Usage => "correct that, and run the command again",
        Code::AccessDenied | Code::NoRemoteRepository => "see what is missing: git quorum doctor",
        _ => "run the command again when the forge responds",
    };
    let message = quote::line(&format!("Could not {what}: {error}."));
    Error::new(code, message).hint(next)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn requiring(kind: Kind, statuses: Option<&[&str]>) -> Option<bool> {
        let names = statuses.map(|names| names.iter().map(ToString::to_string).collect());
        let access = Access {
            rules: Some(Rules {
                required_statuses: names,
                ..Rules::default()
            }),
            ..Access::untried(kind, String::new())
        };
        access.requires_status()
    }

    #[test]
    fn the_owner_is_told_if_neither_the_forge_nor_the_settings_name_the_writers() {
        let mut access = Access::untried(Kind::Gitea, String::new());
        assert_eq!(access.advice_on_writers(&[]), None);
        access.hides_writers = true;
        assert!(access.advice_on_writers(&[]).is_some());
        assert_eq!(access.advice_on_writers(&["bea".to_owned()]), None);
    }

    #[test]
    fn only_gitea_requires_a_status_by_a_pattern() {
        let exact = ["ci", "git-quorum"];
        assert_eq!(requiring(Kind::GitHub, Some(&exact)), Some(true));
        assert_eq!(requiring(Kind::GitHub, Some(&["git-*"])), Some(false));
        assert_eq!(requiring(Kind::Gitea, Some(&["git-*"])), Some(true));
        assert_eq!(requiring(Kind::Gitea, Some(&["ci"])), Some(false));
        assert_eq!(requiring(Kind::Gitea, None), None);
    }
}
