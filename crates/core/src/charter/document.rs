//! The charter itself. A [`Charter`] exists only if it has passed its checks.

use std::collections::BTreeSet;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use super::check::RawCharter;
use super::domains::{concentrated_domain, domain_loads};
use super::paths::SplitPath;
use super::pattern_set::covers_any;
use super::{
    Approval, CharterError, CharterRules, CheckName, Condition, ConditionName, DomainLoad,
    FORMAT_VERSION, Forge, Member, MemberName, Policy, RefName, RefPattern, Removal, Threshold,
    TrustedPaths, Version, Workflow,
};
use crate::lines::Merging;
use crate::mutation::LaterMutation;

/// A charter: members, protected refs and rules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Charter {
    forge: Forge,
    members: Vec<Member>,
    policy: Policy,
    protect: Vec<RefPattern>,
    removed: Vec<Removal>,
    rules: CharterRules,
    threshold: Threshold,
    version: Version,
    workflow: Workflow,
}

/// A charter in a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProposedCharter {
    /// A charter that this program can read.
    Known(Box<Charter>),
    /// A charter of a later format version than its entry, which this program cannot read.
    Newer {
        /// The format version.
        version: u64,
        /// The charter, as it is.
        value: Value,
    },
}

impl TryFrom<RawCharter> for Charter {
    type Error = CharterError;

    fn try_from(raw: RawCharter) -> Result<Self, CharterError> {
        let version = Version::of(raw.v).ok_or(CharterError::Version(raw.v))?;
        let threshold = raw.validate(version)?;
        Ok(Self {
            forge: raw.forge.unwrap_or_default(),
            members: raw.members,
            policy: Policy {
                approval: raw.approval.unwrap_or_default(),
                trust: raw.trust.unwrap_or_default(),
                ..raw.policy.unwrap_or_default()
            },
            protect: raw.protect,
            removed: raw.removed,
            rules: raw.rules,
            threshold,
            version,
            workflow: raw.workflow.unwrap_or_default(),
        })
    }
}

impl From<Charter> for RawCharter {
    fn from(mut charter: Charter) -> Self {
        let approval = std::mem::take(&mut charter.policy.approval);
        let has_approval = charter.version.has_approval || !approval.is_quorum();
        let trust = std::mem::take(&mut charter.policy.trust);
        let has_trust = charter.version.has_trust || trust != TrustedPaths::default();
        let has_workflow = charter.version.has_workflow || charter.workflow != Workflow::default();
        let has_policy = charter.version.has_policy || charter.policy != Policy::default();
        let has_forge = charter.version.has_forge || charter.forge != Forge::default();
        Self {
            approval: has_approval.then_some(approval),
            forge: has_forge.then_some(charter.forge),
            members: charter.members,
            policy: has_policy.then_some(charter.policy),
            protect: charter.protect,
            removed: charter.removed,
            rules: charter.rules,
            trust: has_trust.then_some(trust),
            v: charter.version.number,
            workflow: has_workflow.then_some(charter.workflow),
        }
    }
}

impl Charter {
    /// Checks the parts of a charter, and returns a charter of format version 1.
    pub fn new(
        members: Vec<Member>,
        protect: Vec<RefPattern>,
        removed: Vec<Removal>,
        rules: CharterRules,
    ) -> Result<Self, CharterError> {
        let rules = (rules, Workflow::default(), Policy::default());
        Self::in_version(Version::ONE, (members, protect, removed), rules)
    }

    /// Checks the parts of a charter of any format version together. Some rules are valid only with
    /// a policy, such as a requirement on the charter that one holder of `override` satisfies.
    pub fn in_version(
        version: Version,
        (members, protect, removed): (Vec<Member>, Vec<RefPattern>, Vec<Removal>),
        (rules, workflow, policy): (CharterRules, Workflow, Policy),
    ) -> Result<Self, CharterError> {
        let unchecked = Self {
            forge: Forge::default(),
            threshold: Threshold::of(members.len()),
            members,
            policy,
            protect,
            removed,
            rules,
            version,
            workflow,
        };
        RawCharter::from(unchecked).try_into()
    }

    /// Returns this charter with another policy, and in a format version that has one.
    pub fn with_policy(self, policy: Policy) -> Result<Self, CharterError> {
        let version = self.version.max(Version::THREE).max(policy.least_version());
        RawCharter::from(Self {
            version,
            policy,
            ..self
        })
        .try_into()
    }

    /// Returns this charter with other forge branches and accounts, and in a format version that has
    /// them.
    pub fn with_forge(self, forge: Forge) -> Result<Self, CharterError> {
        let version = self.version.max(Version::FOUR);
        RawCharter::from(Self {
            version,
            forge,
            ..self
        })
        .try_into()
    }

    /// Returns this charter with another format version and workflow, if it passes its checks.
    pub fn with_workflow(self, version: Version, workflow: Workflow) -> Result<Self, CharterError> {
        RawCharter::from(Self {
            version,
            workflow,
            ..self
        })
        .try_into()
    }

    /// Returns the same charter in [`Version::LATEST`], unless its version is higher.
    pub fn upgraded(&self) -> Self {
        Self {
            version: self.version.max(Version::LATEST),
            ..self.clone()
        }
    }

    /// Returns the same charter in the next format version. Returns `None` if there is none.
    pub fn next_upgrade(&self) -> Option<Self> {
        Some(Self {
            version: self.version.next()?,
            ..self.clone()
        })
    }

    /// Returns the format version.
    pub fn version(&self) -> Version {
        self.version
    }

    /// Returns the workflow. It is empty if the format version has none.
    pub fn workflow(&self) -> &Workflow {
        &self.workflow
    }

    /// Returns the policy. It is the default one if the format version has none.
    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    /// Returns the trusted paths. There are none if the format version has none.
    pub fn trust(&self) -> &TrustedPaths {
        &self.policy.trust
    }

    /// Returns the forge branches and accounts. There are none if the format version has none.
    pub fn forge(&self) -> &Forge {
        &self.forge
    }

    /// Returns the members that hold a requirement or a check.
    pub fn holders_of(&self, rule: &Condition) -> impl Iterator<Item = &Member> {
        self.members().iter().filter(|it| rule.by.include(it))
    }

    /// Returns the `run` of a check, which is a line for a shell.
    pub fn command_of(&self, check: &CheckName) -> Option<&str> {
        self.workflow().step(check)?.run.as_deref()
    }

    /// Returns whether the member with this name holds `override`.
    pub fn may_override(&self, name: &MemberName) -> bool {
        self.member(name)
            .is_some_and(|member| self.policy.may_override(member))
    }

    /// Returns whether the member holds the approval rule for changes, or the one for charters.
    pub fn may_approve(&self, name: &MemberName) -> bool {
        self.approval_of_changes().has_holder(name) || self.approval_of_charters().has_holder(name)
    }

    /// Returns whether the member holds `override` and has no vote, as the person behind a panel does.
    pub fn is_owner(&self, name: &MemberName) -> bool {
        self.may_override(name) && !self.votes(name)
    }

    /// Returns how the file at this path is merged. Returns `None` if its lines are not merged.
    pub fn merging_of(&self, path: &[u8]) -> Option<Merging> {
        let Policy {
            lines_except,
            lists,
            ..
        } = &self.policy;
        // An exception guards a file, so it also covers other spellings of its path.
        let is_excepted = !lines_except.is_empty()
            && covers_any(lines_except, &[SplitPath::new(path, self.version)]);
        if is_excepted || !self.workflow.merges_lines_of(path) {
            None
        } else if lists.iter().any(|pattern| pattern.covers(path)) {
            Some(if self.version.merges_headings {
                Merging::ListWithHeadings
            } else {
                Merging::List
            })
        } else if self.version.merges_equal_edits {
            Some(Merging::EqualEdits)
        } else {
            Some(Merging::SeparateEdits)
        }
    }

    /// Returns all members, by name.
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    /// Returns the voting members, by name. The order matters: it determines the leader of a round.
    pub fn voters(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|member| member.vote)
    }

    /// Returns the member with this name.
    pub fn member(&self, name: &MemberName) -> Option<&Member> {
        self.members.iter().find(|member| member.name == *name)
    }

    /// Returns whether there is a voting member with this name.
    pub fn votes(&self, name: &MemberName) -> bool {
        self.member(name).is_some_and(|member| member.vote)
    }

    /// Returns the former members, by name.
    pub fn removed(&self) -> &[Removal] {
        &self.removed
    }

    /// Returns the patterns of protected refs.
    pub fn protected(&self) -> &[RefPattern] {
        &self.protect
    }

    /// Returns whether the ref is protected.
    pub fn protects(&self, name: &RefName) -> bool {
        let mut patterns = self.protect.iter();
        patterns.any(|pattern| pattern.matches(name.as_str()))
    }

    /// Returns the rules.
    pub fn rules(&self) -> &CharterRules {
        &self.rules
    }

    /// Returns n, f and the quorum.
    pub fn threshold(&self) -> Threshold {
        self.threshold
    }

    /// Returns the votes of each fault domain. The domain with most votes is the first one.
    pub fn domains(&self) -> Vec<DomainLoad> {
        domain_loads(&self.members)
    }

    /// Returns the fault domain that holds more than max(f, 1) votes. Returns `None` if no domain
    /// does.
    pub fn concentrated_domain(&self) -> Option<DomainLoad> {
        concentrated_domain(&self.members, self.threshold)
    }

    /// Returns the requirements and checks for changes of a ref, whatever paths they are for.
    pub fn conditions_for(&self, name: &RefName) -> impl Iterator<Item = &Condition> {
        let conditions = self.rules.conditions();
        conditions.filter(|condition| condition.is_for(name))
    }

    /// Returns the names of the requirements and checks that a change of a ref touches, sorted.
    ///
    /// `paths` returns the paths that the change adds, removes or changes. It is called only if the
    /// result depends on them.
    pub fn touched<E>(
        &self,
        name: &RefName,
        paths: impl FnOnce() -> Result<Vec<Vec<u8>>, E>,
    ) -> Result<Vec<ConditionName>, E> {
        let (by_path, always): (Vec<_>, Vec<_>) = self
            .conditions_for(name)
            .partition(|condition| !condition.paths.is_empty());
        let mut touched: BTreeSet<_> = always.into_iter().map(|c| c.name.clone()).collect();
        if !by_path.is_empty() {
            let changed = paths()?;
            let split: Vec<_> = changed
                .iter()
                .map(|path| SplitPath::new(path, self.version))
                .collect();
            for condition in by_path {
                if covers_any(&condition.paths, &split) {
                    touched.insert(condition.name.clone());
                }
            }
        }
        Ok(touched.into_iter().collect())
    }

    /// Returns whether requirements and checks of the same names are for the same changes in both
    /// charters. Then a change touches the same ones under both.
    pub fn has_the_scopes_of(&self, other: &Charter) -> bool {
        let match_paths_alike = self.version.folds_paths == other.version.folds_paths
            || self
                .rules
                .conditions()
                .all(|condition| condition.paths.is_empty());
        match_paths_alike
            && self.workflow.lines == other.workflow.lines
            && self.policy.lines_except == other.policy.lines_except
            && self.policy.lists == other.policy.lists
            && (self.policy.trust == other.policy.trust || LaterMutation::SameTrust.is_active())
            && self
                .workflow
                .asking_for_answer()
                .eq(other.workflow.asking_for_answer())
            && have_same_scopes(&self.rules.requirements, &other.rules.requirements)
            && have_same_scopes(&self.rules.checks, &other.rules.checks)
    }
}

fn have_same_scopes(ours: &[Condition], theirs: &[Condition]) -> bool {
    ours.len() == theirs.len()
        && ours
            .iter()
            .zip(theirs)
            .all(|(a, b)| a.is_for_the_same_as(b))
}

/// The bytes of a snapshot name no fields. So a snapshot has the fields of every version.
type StoredCharter = (
    Vec<Member>,
    Vec<RefPattern>,
    Vec<Removal>,
    CharterRules,
    u64,
    Option<Workflow>,
    Option<Policy>,
    Option<Forge>,
    Option<Approval>,
    Option<TrustedPaths>,
);

impl Serialize for Charter {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let raw = RawCharter::from(self.clone());
        if serializer.is_human_readable() {
            return raw.serialize(serializer);
        }
        let stored: StoredCharter = (
            raw.members,
            raw.protect,
            raw.removed,
            raw.rules,
            raw.v,
            raw.workflow,
            raw.policy,
            raw.forge,
            raw.approval,
            raw.trust,
        );
        stored.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Charter {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let raw = if deserializer.is_human_readable() {
            RawCharter::deserialize(deserializer)?
        } else {
            let (members, protect, removed, rules, v, workflow, policy, forge, approval, trust) =
                StoredCharter::deserialize(deserializer)?;
            RawCharter {
                approval,
                forge,
                members,
                policy,
                protect,
                removed,
                rules,
                trust,
                v,
                workflow,
            }
        };
        raw.try_into().map_err(serde::de::Error::custom)
    }
}

impl Serialize for ProposedCharter {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        if !serializer.is_human_readable() {
            // A snapshot holds the JSON as a text, because only JSON can hold unknown fields.
            let json = serde_json::to_string(self).map_err(serde::ser::Error::custom)?;
            return serializer.serialize_str(&json);
        }
        match self {
            Self::Known(charter) => charter.serialize(serializer),
            Self::Newer { value, .. } => value.serialize(serializer),
        }
    }
}

impl<'de> Deserialize<'de> for ProposedCharter {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        use serde::de::Error;

        if !deserializer.is_human_readable() {
            let json = <&str>::deserialize(deserializer)?;
            return serde_json::from_str(json).map_err(Error::custom);
        }
        let value = Value::deserialize(deserializer)?;
        let read = Charter::deserialize(&value);
        let version = value
            .get("v")
            .and_then(Value::as_u64)
            .unwrap_or(FORMAT_VERSION);
        if version <= FORMAT_VERSION {
            return Ok(Self::Known(Box::new(read.map_err(Error::custom)?)));
        }
        // An entry of an older version may hold any object here. It must be written as it was read.
        if let Ok(charter) = read
            && serde_json::to_value(&charter).is_ok_and(|written| written == value)
        {
            return Ok(Self::Known(Box::new(charter)));
        }
        Ok(Self::Newer { version, value })
    }
}
