//! Compares a forge's settings with those that a charter needs. Changes nothing.

use git_quorum_core::charter::Charter;
use git_quorum_forge::{DeployKey, GitAddress, RefRule};
use git_quorum_repository::quote;
use git_quorum_repository::repo::LANDING_URL;
use git_quorum_team::{Code, Error, Result};

use super::Reservation;
use super::names::{LABEL, SCRATCH};
use super::record::Record;

/// What a reservation would do.
pub struct Plan {
    /// What changes on the forge, a line each. Empty if all is in place.
    pub changes: Vec<String>,
    /// What the reservation cannot keep out.
    pub warnings: Vec<String>,
    pub(super) ssh_address: String,
    /// The rules of the protected refs, and that of the scratch branch.
    pub(super) rules: Vec<RefRule>,
}

impl Reservation<'_> {
    /// Fails if another setting of the forge would refuse the box. `ssh_address` takes the place of the
    /// address that is in use, or that the forge names.
    pub fn plan(&self, charter: &Charter, ssh_address: Option<&str>) -> Result<Plan> {
        let named = self.ask(|forge| forge.ssh_address())?;
        let in_use = self.repo.config(LANDING_URL)?;
        let mut plan = Plan {
            changes: Vec::new(),
            warnings: Vec::new(),
            ssh_address: checked_address(ssh_address.or(in_use.as_deref()).unwrap_or(&named))?,
            rules: Vec::new(),
        };
        self.plan_key(&mut plan)?;
        let patterns = charter.protected().iter().map(|pattern| pattern.as_str());
        for pattern in patterns.chain([SCRATCH]) {
            self.plan_rule(&mut plan, pattern)?;
        }
        for name in Record::read(&self.key)?
            .iter()
            .flat_map(|record| record.rules.keys())
        {
            if plan.rules.iter().all(|rule| rule.name != *name) {
                plan.changes.push(format!(
                    "put the rule {name:?} back, because the charter no longer protects its refs"
                ));
            }
        }
        self.check_nothing_refuses_box(charter)?;
        Ok(plan)
    }

    fn plan_key(&self, plan: &mut Plan) -> Result<()> {
        let mut writers = self.ask(|forge| forge.deploy_keys())?;
        writers.retain(|key| !key.read_only);
        let (own, others): (Vec<_>, Vec<_>) = writers.into_iter().partition(|key| self.is_own(key));
        if own.is_empty() {
            plan.changes.push(format!(
                "add the deploy key {LABEL}, with which the box lands changes"
            ));
        }
        for other in others {
            plan.warnings.push(format!(
                "The deploy key {:?} may write too, and the forge cannot tell it from that of the box.",
                quote::line(&other.title)
            ));
        }
        Ok(())
    }

    fn plan_rule(&self, plan: &mut Plan, pattern: &str) -> Result<()> {
        let Some(rule) = self.forge.reserving(LABEL, pattern) else {
            plan.warnings.push(format!(
                "This forge cannot reserve {pattern} for a deploy key. Only `git quorum verify` finds an \
                 undecided move there."
            ));
            return Ok(());
        };
        let purpose = if pattern == SCRATCH {
            ", a name on which pushes are tried"
        } else {
            ""
        };
        let found = self.ask(|forge| forge.read_rule(&rule))?;
        if !rule.is_met_by(found.as_ref()) {
            let verb = if found.is_some() {
                "CHANGE who may push, force and merge in"
            } else {
                "add"
            };
            plan.changes.push(format!(
                "{verb} the rule {:?}, so that only deploy keys move {pattern}{purpose}",
                rule.name
            ));
        }
        plan.rules.push(rule);
        Ok(())
    }

    fn check_nothing_refuses_box(&self, charter: &Charter) -> Result<()> {
        let mut obstacles = Vec::new();
        for name in charter
            .protected()
            .iter()
            .filter_map(|pattern| pattern.exact())
        {
            if let Some(branch) = name.as_str().strip_prefix("refs/heads/") {
                obstacles.extend(self.ask(|forge| forge.obstacles(branch))?);
            }
        }
        if obstacles.is_empty() {
            return Ok(());
        }
        let message = format!(
            "A rule of yours would refuse the box, so nothing was changed. {}",
            obstacles.join(" ")
        );
        let hint = format!(
            "change that at {}, and run `git quorum team reserve`",
            self.page()
        );
        Err(Error::new(Code::Refused, quote::line(&message)).hint(hint))
    }

    /// Returns the page of the repository's settings.
    pub(super) fn page(&self) -> String {
        format!("{}/settings", self.address.web_url())
    }

    /// Returns the public key without a comment. `None` if it has not been made yet.
    pub(super) fn public_key(&self) -> Option<String> {
        let text = std::fs::read_to_string(self.key.with_added_extension("pub")).ok()?;
        Some(without_comment(&text))
    }

    pub(super) fn is_own(&self, key: &DeployKey) -> bool {
        self.key.exists() && self.public_key() == Some(without_comment(&key.key))
    }
}

fn without_comment(key: &str) -> String {
    Vec::from_iter(key.split_whitespace().take(2)).join(" ")
}

/// The forge names this address, and Git would run a program for one such as `ext::`.
fn checked_address(address: &str) -> Result<String> {
    let is_ssh = match GitAddress::parse(address) {
        GitAddress::Url(url) => url.scheme == "ssh",
        other => other.host().is_some() && !address.contains("::") && !address.starts_with('-'),
    };
    if is_ssh {
        return Ok(address.to_owned());
    }
    let message = format!(
        "A deploy key needs SSH, and {:?} is no such address.",
        quote::line(address)
    );
    Err(Error::new(Code::Usage, message)
        .hint("turn SSH on at the forge, or name its address with --ssh-address"))
}
