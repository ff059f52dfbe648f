//! The settings with which an administrator lets only deploy keys move some refs.

mod gitea;
mod github;

use std::sync::Arc;

use serde::Deserialize;
use serde_json::{Value, json};

use self::gitea::BranchProtections;
use self::github::Rulesets;
use crate::error::unless_missing;
use crate::http::{Client, Method};
use crate::{Address, Error, Kind, Network, Result, Token};

/// A key that can log in to one repository.
#[derive(Clone, Debug, Deserialize)]
pub struct DeployKey {
    /// The forge's number for it.
    pub id: u64,
    /// Its name. Untrusted.
    pub title: String,
    /// The public key as OpenSSH writes it, with or without a comment.
    pub key: String,
    /// Whether it may only fetch.
    pub read_only: bool,
}

/// A ruleset of GitHub, or a branch protection of Gitea.
#[derive(Clone, Debug)]
pub struct RefRule {
    /// The name by which the forge lists it.
    pub name: String,
    /// The fields that keep others away, in the forge's JSON.
    pub settings: Value,
}

impl RefRule {
    /// Returns whether what [`Administration::read_rule`] has found says all that this rule does.
    pub fn is_met_by(&self, found: Option<&Value>) -> bool {
        found.is_some_and(|found| says_the_same(&self.settings, found))
    }
}

/// A forge adds fields of its own, leaves out or nulls empty ones, and sorts lists as it likes.
fn says_the_same(wanted: &Value, found: &Value) -> bool {
    match (wanted, found) {
        (Value::Object(fields), _) => fields
            .iter()
            .all(|(key, value)| says_the_same(value, found.get(key).unwrap_or(&Value::Null))),
        (Value::Array(items), Value::Array(others)) => {
            items.len() == others.len()
                && items
                    .iter()
                    .all(|item| others.iter().any(|other| says_the_same(item, other)))
        }
        (Value::Array(items), Value::Null) => items.is_empty(),
        _ => wanted == found,
    }
}

/// How one kind of forge keeps its rules.
trait RuleBook {
    fn reserving(&self, label: &str, pattern: &str) -> Option<RefRule>;

    /// Returns the path of a rule. `None` if there is no such rule.
    fn locate(&self, repository: &Repository, name: &str) -> Result<Option<String>>;

    fn create(&self, repository: &Repository, name: &str, settings: &Value) -> Result<()>;

    fn method_of_edits(&self) -> Method;

    fn obstacles(&self, repository: &Repository, branch: &str) -> Result<Vec<String>>;
}

/// The API of one repository. Its paths begin below that of the repository.
struct Repository {
    address: Address,
    client: Client,
}

impl Repository {
    fn path(&self, rest: &str) -> String {
        format!("{}{rest}", self.address.path())
    }

    fn get(&self, rest: &str) -> Result<Value> {
        self.client.get(&self.path(rest))?.json()
    }

    fn list(&self, rest: &str) -> Result<Vec<Value>> {
        self.client.get_all(&self.path(rest))
    }

    fn send(&self, method: Method, rest: &str, body: &Value) -> Result<()> {
        self.client
            .send(method, &self.path(rest), Some(body))
            .map(drop)
    }

    fn delete(&self, rest: &str) -> Result<()> {
        unless_missing(self.client.send(Method::DELETE, &self.path(rest), None)).map(drop)
    }
}

/// The settings of one repository, seen with the token of an administrator.
pub struct Administration {
    repository: Repository,
    rules: &'static dyn RuleBook,
}

impl Administration {
    /// Sends nothing.
    pub fn new(address: &Address, token: Token, network: &Network) -> Result<Self> {
        let token = Arc::new(token);
        let (client, rules): (_, &dyn RuleBook) = match address.kind {
            Kind::GitHub => (
                Client::new(&address.api, Some(token), crate::github::HEADERS, network)?,
                &Rulesets,
            ),
            Kind::Gitea => (
                Client::new(&address.api, Some(token), &[], network)?.with_page_numbers(),
                &BranchProtections,
            ),
        };
        let address = address.clone();
        Ok(Self {
            repository: Repository { address, client },
            rules,
        })
    }

    /// Returns the address at which a deploy key logs in. Fails unless the token's account is an
    /// administrator, because a forge hides its settings from others as if there were none.
    pub fn ssh_address(&self) -> Result<String> {
        let found = self.repository.get("")?;
        if found.pointer("/permissions/admin") != Some(&Value::Bool(true)) {
            let permission = "the token's account is no administrator of the repository".to_owned();
            return Err(Error::Forbidden { permission });
        }
        let address = found
            .get("ssh_url")
            .and_then(Value::as_str)
            .unwrap_or_default();
        Ok(address.to_owned())
    }

    /// Returns the public keys of the forge's SSH server. The list is empty if the API names none.
    pub fn host_keys(&self) -> Result<Vec<String>> {
        #[derive(Deserialize)]
        struct Meta {
            #[serde(default)]
            ssh_keys: Vec<String>,
        }
        match self.repository.address.kind {
            Kind::GitHub => Ok(self
                .repository
                .client
                .get("/meta")?
                .json::<Meta>()?
                .ssh_keys),
            Kind::Gitea => Ok(Vec::new()),
        }
    }

    /// Returns all deploy keys of the repository.
    pub fn deploy_keys(&self) -> Result<Vec<DeployKey>> {
        let query = match self.repository.address.kind {
            Kind::GitHub => "/keys?per_page=100",
            Kind::Gitea => "/keys?limit=50",
        };
        self.repository.client.get_all(&self.repository.path(query))
    }

    /// Adds a deploy key that may push.
    pub fn add_deploy_key(&self, title: &str, key: &str) -> Result<()> {
        let body = json!({"key": key, "read_only": false, "title": title});
        self.repository.send(Method::POST, "/keys", &body)
    }

    /// Removes a deploy key, unless it is gone already.
    pub fn remove_deploy_key(&self, key: &DeployKey) -> Result<()> {
        self.repository.delete(&format!("/keys/{}", key.id))
    }

    /// Returns the rule that lets only deploy keys move a ref, or all refs that begin like a pattern
    /// with a final `*`. `None` if the forge has no such rule. `label` begins its name, where it has one.
    pub fn reserving(&self, label: &str, pattern: &str) -> Option<RefRule> {
        self.rules.reserving(label, pattern)
    }

    /// Returns the present values of the fields that a rule would set. `None` if it does not exist.
    pub fn read_rule(&self, rule: &RefRule) -> Result<Option<Value>> {
        let Some(path) = self.rules.locate(&self.repository, &rule.name)? else {
            return Ok(None);
        };
        let mut found = self.repository.get(&path)?;
        if let Some(fields) = found.as_object_mut() {
            fields.retain(|key, _| rule.settings.get(key).is_some());
        }
        Ok(Some(found))
    }

    /// Gives a rule these settings, and creates it if need be. `None` removes it.
    pub fn write_rule(&self, name: &str, settings: Option<&Value>) -> Result<()> {
        match (self.rules.locate(&self.repository, name)?, settings) {
            (Some(path), Some(settings)) => {
                self.repository
                    .send(self.rules.method_of_edits(), &path, settings)
            }
            (Some(path), None) => self.repository.delete(&path),
            (None, Some(settings)) => self.rules.create(&self.repository, name, settings),
            (None, None) => Ok(()),
        }
    }

    /// Names each other setting that would refuse a deploy key's push to a branch, with what to do about
    /// it. The texts have untrusted names.
    pub fn obstacles(&self, branch: &str) -> Result<Vec<String>> {
        self.rules.obstacles(&self.repository, branch)
    }
}

/// Returns a text of a response. It is empty if the field is absent.
fn text_at<'a>(value: &'a Value, pointer: &str) -> &'a str {
    value
        .pointer(pointer)
        .and_then(Value::as_str)
        .unwrap_or_default()
}
