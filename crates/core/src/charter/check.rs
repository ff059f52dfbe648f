//! The checks that a charter must pass (`ledger-spec/charter.md`, sections 1 to 4).

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::domains::{concentrated_domain, most_votes};
use super::workflow::tests_every_merge;
use super::{
    Approval, ApprovalError, CharterRules, Condition, ConditionName, DomainName, Forge, ForgeError,
    Member, MemberName, Policy, PolicyError, RefPattern, Removal, Threshold, TrustError,
    TrustedPaths, Version, Workflow, WorkflowError, limits,
};

/// The fields of a charter as JSON has them, not checked yet.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct RawCharter {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) approval: Option<Approval>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) forge: Option<Forge>,
    pub(super) members: Vec<Member>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) policy: Option<Policy>,
    pub(super) protect: Vec<RefPattern>,
    pub(super) removed: Vec<Removal>,
    pub(super) rules: CharterRules,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) trust: Option<TrustedPaths>,
    pub(super) v: u64,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) workflow: Option<Workflow>,
}

/// The reason why a charter is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CharterError {
    /// The charter has another format version.
    #[error("format version {0}: this git-quorum knows versions up to {latest}", latest = Version::HIGHEST.number)]
    Version(u64),
    /// A list is too long.
    #[error("too many {what}: {count}, the limit is {limit}")]
    Limit {
        /// What the list contains.
        what: &'static str,
        /// The number of items.
        count: usize,
        /// The largest allowed number.
        limit: usize,
    },
    /// A list is not sorted, or lists something twice.
    #[error("{0} must be sorted and without repetition")]
    Order(&'static str),
    /// A member is listed twice.
    #[error("member {0} is listed twice")]
    ListedTwice(MemberName),
    /// A removed member is listed as a member.
    #[error("{0} was removed, and names are never reused: choose another name")]
    NameReturns(MemberName),
    /// A key belongs to two members.
    #[error("{0} and {1} have the same key: a key belongs to one member")]
    SharedKey(MemberName, MemberName),
    /// No member votes.
    #[error("no voting member: decisions need at least one")]
    NoVoter,
    /// No ref is protected.
    #[error("no protected ref: name at least one")]
    NothingProtected,
    /// The quorum is unsafe, or larger than the number of voting members.
    #[error("quorum {asked} with {n} voting members: it must lie between {least} and {n}")]
    Quorum {
        /// The quorum in the charter.
        asked: usize,
        /// The smallest safe quorum.
        least: usize,
        /// The number of voting members.
        n: usize,
    },
    /// One fault domain holds too many votes.
    #[error(
        "fault domain {domain} holds {votes} votes, more than the {allowed} that may fail together: \
         spread the votes, or allow it with `allow_concentrated_domains = true`"
    )]
    Concentrated {
        /// The fault domain.
        domain: DomainName,
        /// The number of its votes.
        votes: usize,
        /// The largest allowed number: max(f, 1).
        allowed: usize,
    },
    /// A requirement or check contradicts itself.
    #[error(
        "{0} is not a condition: its count must be at least 1, its lists sorted and without \
         repetition, and one for the charter has neither paths nor refs (and is not a check)"
    )]
    Condition(ConditionName),
    /// Too few members could ever satisfy a requirement or check.
    #[error(
        "{name} asks for {needed} fault domains, and only {possible} can satisfy it whoever the \
         author is: add members that can, or ask for fewer"
    )]
    Unsatisfiable {
        /// The name of the requirement or check.
        name: ConditionName,
        /// How many fault domains are needed. For changes of the charter this includes domains that
        /// may be silent.
        needed: usize,
        /// How many fault domains can satisfy it, whoever the author is.
        possible: usize,
    },
    /// The round timeout is out of bounds.
    #[error("the round timeout (patience_seconds) is {0}: it must lie between 1 and {max}", max = limits::PATIENCE_SECONDS)]
    Patience(u64),
    /// The first charter lists removed members.
    #[error("the first charter has no removed members")]
    RemovedAtGenesis,
    /// The workflow is refused.
    #[error(transparent)]
    Workflow(#[from] WorkflowError),
    /// The policy is refused.
    #[error(transparent)]
    Policy(#[from] PolicyError),
}

impl RawCharter {
    /// Checks the charter, and returns its threshold.
    pub(super) fn validate(&self, version: Version) -> Result<Threshold, CharterError> {
        self.check_sizes()?;
        self.check_order()?;
        self.check_keys()?;
        let threshold = self.check_quorum()?;
        self.check_domains(threshold)?;
        self.check_round_timeout()?;
        self.check_approval(version).map_err(PolicyError::from)?;
        self.check_policy(version)?;
        self.check_forge(version).map_err(PolicyError::from)?;
        self.check_conditions(threshold)?;
        self.check_workflow(version, threshold)?;
        self.check_trust(version, threshold)
            .map_err(PolicyError::from)?;
        Ok(threshold)
    }

    fn check_trust(&self, version: Version, threshold: Threshold) -> Result<(), TrustError> {
        match (&self.trust, version.has_trust) {
            (Some(_), false) => Err(TrustError::NeedsUpgrade),
            (None, false) => Ok(()),
            (Some(trust), true) if trust.is_well_formed() && trust.is_empty() => Ok(()),
            (Some(trust), true) if trust.is_well_formed() => self.check_may_trust(threshold),
            (_, true) => Err(TrustError::Form),
        }
    }

    fn check_may_trust(&self, threshold: Threshold) -> Result<(), TrustError> {
        if !self.has_rule_for_changes() {
            return Err(TrustError::NoRule);
        }
        let mut checks = self.rules.checks.iter();
        if !checks.any(|check| tests_every_merge(check, &self.members, threshold)) {
            return Err(TrustError::NoCheck(threshold.f + 1));
        }
        let names = Vec::from_iter(self.rules.conditions().map(|condition| &condition.name));
        if names.len() >= limits::CONDITIONS || names.contains(&&TrustedPaths::name_of_rule()) {
            return Err(TrustError::NoNameForRule);
        }
        Ok(())
    }

    fn has_rule_for_changes(&self) -> bool {
        self.approval
            .as_ref()
            .is_some_and(|approval| approval.changes.is_some())
    }

    fn check_approval(&self, version: Version) -> Result<(), ApprovalError> {
        match (&self.approval, version.has_approval) {
            (Some(approval), true) => approval.validate(&self.members, self.forge.as_ref()),
            (Some(_), false) => Err(ApprovalError::NeedsUpgrade),
            (None, true) => Err(ApprovalError::Form),
            (None, false) => Ok(()),
        }
    }

    fn check_policy(&self, version: Version) -> Result<(), PolicyError> {
        match (&self.policy, version.has_policy) {
            (Some(policy), true) => policy.validate(&self.members),
            (Some(_), false) => Err(PolicyError::NeedsUpgrade),
            (None, true) => Err(PolicyError::Form),
            (None, false) => Ok(()),
        }
    }

    fn check_forge(&self, version: Version) -> Result<(), ForgeError> {
        match (&self.forge, version.has_forge) {
            (Some(forge), true) => forge.validate(&self.members, &self.protect),
            (Some(_), false) => Err(ForgeError::NeedsUpgrade),
            (None, true) => Err(ForgeError::Form),
            (None, false) => Ok(()),
        }
    }

    fn check_workflow(&self, version: Version, threshold: Threshold) -> Result<(), WorkflowError> {
        let has_rule = self.has_rule_for_changes();
        match (&self.workflow, version.has_workflow) {
            (Some(workflow), true) => {
                workflow.validate(&self.rules, &self.members, threshold, has_rule)
            }
            (Some(_), false) => Err(WorkflowError::NeedsUpgrade),
            (None, true) => Err(WorkflowError::Form),
            (None, false) => Ok(()),
        }
    }

    fn check_sizes(&self) -> Result<(), CharterError> {
        check_count("members", self.members.len(), limits::MEMBERS)?;
        check_count("protected refs", self.protect.len(), limits::PROTECT)?;
        check_count("removed members", self.removed.len(), limits::REMOVED)?;
        let roles = self.members.iter().map(|member| member.roles.len());
        check_count("roles of a member", roles.max().unwrap_or(0), limits::ROLES)
    }

    /// Checks that all lists are sorted, and that no name occurs twice.
    fn check_order(&self) -> Result<(), CharterError> {
        let members = &self.members;
        let mut neighbours = members.iter().zip(members.iter().skip(1));
        if let Some((member, _)) = neighbours.find(|(a, b)| a.name == b.name) {
            return Err(CharterError::ListedTwice(member.name.clone()));
        }
        if !members.is_sorted_by(|a, b| a.name < b.name) {
            return Err(CharterError::Order("members"));
        }
        let mut roles = members.iter().map(|member| &member.roles);
        if !roles.all(|roles| roles.is_sorted_by(|a, b| a < b)) {
            return Err(CharterError::Order("roles"));
        }
        if !self.protect.is_sorted_by(|a, b| a < b) {
            return Err(CharterError::Order("protected refs"));
        }
        if !self.removed.is_sorted_by(|a, b| a.name < b.name) {
            return Err(CharterError::Order("removed members"));
        }
        let names: BTreeSet<_> = members.iter().map(|member| &member.name).collect();
        let mut removed = self.removed.iter();
        match removed.find(|removal| names.contains(&removal.name)) {
            Some(removal) => Err(CharterError::NameReturns(removal.name.clone())),
            None => Ok(()),
        }
    }

    /// Checks that each key belongs to one name only, among members and former members.
    fn check_keys(&self) -> Result<(), CharterError> {
        let members = self
            .members
            .iter()
            .map(|member| (&member.name, &member.key));
        let removed = self
            .removed
            .iter()
            .map(|removal| (&removal.name, &removal.key));
        let mut owners: BTreeMap<&[u8; 32], &MemberName> = BTreeMap::new();
        for (name, key) in members.chain(removed) {
            if let Some(other) = owners.insert(key.bytes(), name) {
                return Err(CharterError::SharedKey(other.clone(), name.clone()));
            }
        }
        Ok(())
    }

    /// Checks that somebody votes on something, and that the quorum is safe.
    fn check_quorum(&self) -> Result<Threshold, CharterError> {
        let voters = self.members.iter().filter(|member| member.vote).count();
        if voters == 0 {
            return Err(CharterError::NoVoter);
        }
        if self.protect.is_empty() {
            return Err(CharterError::NothingProtected);
        }
        let least = Threshold::of(voters);
        let asked = self.rules.quorum;
        least.with_quorum(asked).ok_or(CharterError::Quorum {
            asked,
            least: least.q,
            n: least.n,
        })
    }

    fn check_domains(&self, threshold: Threshold) -> Result<(), CharterError> {
        if self.rules.allow_concentrated_domains {
            return Ok(());
        }
        match concentrated_domain(&self.members, threshold) {
            Some(load) => Err(CharterError::Concentrated {
                domain: load.domain,
                votes: load.votes,
                allowed: most_votes(threshold),
            }),
            None => Ok(()),
        }
    }

    fn check_round_timeout(&self) -> Result<(), CharterError> {
        let seconds = self.rules.patience_seconds;
        if (1..=limits::PATIENCE_SECONDS).contains(&seconds) {
            Ok(())
        } else {
            Err(CharterError::Patience(seconds))
        }
    }

    /// Checks the form of requirements and checks, and that each can be satisfied.
    fn check_conditions(&self, threshold: Threshold) -> Result<(), CharterError> {
        let rules = &self.rules;
        let count = rules.conditions().count();
        check_count("requirements and checks", count, limits::CONDITIONS)?;
        let names: BTreeSet<_> = rules.conditions().map(|c| &c.name).collect();

        if names.len() < count || !is_sorted(&rules.requirements) || !is_sorted(&rules.checks) {
            return Err(CharterError::Order("requirements and checks"));
        }
        if let Some(check) = rules.checks.iter().find(|check| check.charter) {
            return Err(CharterError::Condition(check.name.clone()));
        }
        let mut conditions = rules.conditions();
        conditions.try_for_each(|condition| self.check_condition(condition, threshold))
    }

    fn check_condition(
        &self,
        condition: &Condition,
        threshold: Threshold,
    ) -> Result<(), CharterError> {
        let name = condition.name.clone();
        if !condition.is_well_formed() {
            return Err(CharterError::Condition(name));
        }
        // A member that alone could satisfy a requirement on the charter could block its own
        // removal. So f members, and at least one, may be silent without blocking the requirement.
        // Holders of `override` are trusted beyond f.
        let overriders = self.policy.as_ref().and_then(|it| it.overriders.as_ref());
        let silent = if condition.charter && overriders != Some(&condition.by) {
            threshold.f.max(1)
        } else {
            0
        };
        let needed = condition.count.saturating_add(silent);
        let possible = condition.domains_left(&self.members);
        if possible < needed {
            return Err(CharterError::Unsatisfiable {
                name,
                needed,
                possible,
            });
        }
        Ok(())
    }
}

fn check_count(what: &'static str, count: usize, limit: usize) -> Result<(), CharterError> {
    if count > limit {
        return Err(CharterError::Limit { what, count, limit });
    }
    Ok(())
}

fn is_sorted(conditions: &[Condition]) -> bool {
    conditions.is_sorted_by(|a, b| a.name < b.name)
}
