//! Makes a reservation, and ends it.
//!
//! The protected refs get their rules last, once the box has shown that it can push. So a run that stops
//! anywhere locks nobody out, or the box can land.

use std::collections::BTreeMap;

use git_quorum_forge::RefRule;
use git_quorum_repository::repo::{LANDING_HOST, LANDING_KEY, LANDING_URL, known_hosts_of};
use git_quorum_repository::signer::keygen;
use git_quorum_team::error::path_setting;
use git_quorum_team::file::{create_private_directory, directory_of, remove_if_present, replace};
use git_quorum_team::{Code, Error, Result};

use super::Reservation;
use super::names::{LABEL, SCRATCH};
use super::plan::Plan;
use super::proof::Scratch;
use super::record::Record;

impl Reservation<'_> {
    /// Carries out a plan, and proves the result. If a first reservation fails, this undoes it. One that
    /// has held before stays, because an outage must not open the branch.
    pub fn make(&self, plan: &Plan) -> Result<()> {
        let earlier = Record::read(&self.key)?;
        let has_held = earlier.as_ref().is_some_and(|record| record.is_proven);
        let mut record = earlier.unwrap_or(Record {
            page: self.page(),
            rules: BTreeMap::new(),
            is_proven: false,
        });
        let Err(mut error) = self.try_to_make(plan, &mut record) else {
            return Ok(());
        };
        error.message += &if has_held {
            format!(" The rules stay. {}", record.way_back())
        } else if self.end().is_ok() {
            " The forge is as it was.".to_owned()
        } else {
            format!(" The next run finishes the work. {}", record.way_back())
        };
        Err(error)
    }

    fn try_to_make(&self, plan: &Plan, record: &mut Record) -> Result<()> {
        create_private_directory(directory_of(&self.key))?;
        record.save(&self.key)?;
        self.repo
            .set_config(LANDING_KEY, &path_setting(&self.key)?)?;
        self.add_key()?;
        self.repo.set_config(LANDING_URL, &plan.ssh_address)?;
        let scratch = Scratch::new(self.repo, self.remote)?;
        if record.is_proven && plan.changes.is_empty() {
            scratch.check_refuses_user()?;
            return scratch.check_login();
        }
        self.prove(&scratch, record)?;
        for rule in &plan.rules {
            self.set(rule, record)?;
        }
        for name in Vec::from_iter(record.rules.keys().cloned()) {
            if plan.rules.iter().all(|rule| rule.name != name) {
                self.reset(&name, record)?;
            }
        }
        record.is_proven = true;
        record.save(&self.key)
    }

    /// Makes the key, pins the server if its API names its keys, and lets the key write.
    fn add_key(&self) -> Result<()> {
        if !self.key.exists() {
            let name = self.key.file_name().unwrap_or_default().to_string_lossy();
            remove_if_present(&self.key.with_added_extension("pub"))?;
            keygen(directory_of(&self.key), &name, None)?;
        }
        let host_keys = self.ask(|forge| forge.host_keys())?;
        if !host_keys.is_empty() {
            let lines = host_keys
                .iter()
                .map(|key| format!("{LANDING_HOST} {}\n", key.replace('\n', " ")));
            replace(
                &known_hosts_of(&self.key),
                String::from_iter(lines).as_bytes(),
            )?;
        }
        let listed = self.ask(|forge| forge.deploy_keys())?;
        if listed.iter().any(|key| self.is_own(key) && !key.read_only) {
            return Ok(());
        }
        self.remove_key()?;
        let public = self.public_key().ok_or_else(|| {
            let message = "The public half of the landing key is missing.";
            Error::new(Code::Key, message).hint(format!(
                "delete the file that {LANDING_KEY} names, and run this again"
            ))
        })?;
        // Gitea refuses a second key with the same title, such as that of a lost machine.
        let mark = public
            .get(public.len().saturating_sub(6)..)
            .unwrap_or_default();
        self.ask(|forge| forge.add_deploy_key(&format!("{LABEL} {mark}"), &public))
    }

    fn remove_key(&self) -> Result<()> {
        for key in self.ask(|forge| forge.deploy_keys())? {
            if self.is_own(&key) {
                self.ask(|forge| forge.remove_deploy_key(&key))?;
            }
        }
        Ok(())
    }

    /// Shows that the rule refuses the user, and accepts the box.
    fn prove(&self, scratch: &Scratch<'_>, record: &mut Record) -> Result<()> {
        let rule = self.forge.reserving(LABEL, SCRATCH);
        let rule = rule.ok_or_else(|| Error::internal("The forge has no rule for a branch."))?;
        // A run that was killed may have left the branch.
        self.reset(&rule.name, record)?;
        scratch.remove()?;
        self.set(&rule, record)?;
        scratch.check_refuses_user()?;
        scratch.check_accepts_box()?;
        self.reset(&rule.name, record)?;
        scratch.remove()
    }

    /// Writes a rule unless the forge has it, and reads it back.
    fn set(&self, rule: &RefRule, record: &mut Record) -> Result<()> {
        let found = self.ask(|forge| forge.read_rule(rule))?;
        let is_met = rule.is_met_by(found.as_ref());
        record.rules.entry(rule.name.clone()).or_insert(found);
        record.save(&self.key)?;
        if is_met {
            return Ok(());
        }
        self.ask(|forge| forge.write_rule(&rule.name, Some(&rule.settings)))?;
        if rule.is_met_by(self.ask(|forge| forge.read_rule(rule))?.as_ref()) {
            return Ok(());
        }
        let message = format!(
            "The forge has not kept the rule {:?} as it was sent.",
            rule.name
        );
        Err(Error::new(Code::Refused, message)
            .hint("reserve the branch by hand, as the manual's page on forges says"))
    }

    /// Puts a rule back as it was before the reservation. The scratch branch has no rule of hers.
    fn reset(&self, name: &str, record: &mut Record) -> Result<()> {
        let is_scratch = self
            .forge
            .reserving(LABEL, SCRATCH)
            .is_some_and(|rule| rule.name == name);
        let earlier = record
            .rules
            .get(name)
            .and_then(Option::as_ref)
            .filter(|_| !is_scratch);
        self.ask(|forge| forge.write_rule(name, earlier))?;
        record.rules.remove(name);
        record.save(&self.key)
    }

    /// Puts the forge's settings back, and removes the key. Returns `false` if nothing was reserved.
    pub fn end(&self) -> Result<bool> {
        let Some(mut record) = Record::read(&self.key)? else {
            return Ok(false);
        };
        // To a token of somebody else, the rules would seem to be gone.
        self.ask(|forge| forge.ssh_address())?;
        for name in Vec::from_iter(record.rules.keys().cloned()) {
            self.reset(&name, &mut record)?;
        }
        self.repo.unset_config(LANDING_URL)?;
        self.remove_key()?;
        Scratch::new(self.repo, self.remote)?.remove()?;
        Record::remove(&self.key)?;
        self.repo.unset_config(LANDING_KEY)?;
        for file in [
            known_hosts_of(&self.key),
            self.key.with_added_extension("pub"),
            self.key.clone(),
        ] {
            remove_if_present(&file)?;
        }
        Ok(true)
    }
}
