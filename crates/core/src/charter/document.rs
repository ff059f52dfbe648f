//! The charter itself. A [`Charter`] exists only if it has passed its checks.

use std::collections::BTreeSet;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use super::check::RawCharter;
use super::domains::{concentrated_domain, domain_loads};
use super::{
    CharterError, CharterRules, Condition, DomainLoad, FORMAT_VERSION, Member, MemberName, RefName,
    RefPattern, Removal, Threshold,
};

/// A charter: members, protected refs and rules.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "RawCharter", into = "RawCharter")]
pub struct Charter {
    members: Vec<Member>,
    protect: Vec<RefPattern>,
    removed: Vec<Removal>,
    rules: CharterRules,
    threshold: Threshold,
}

/// A charter in a proposal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProposedCharter {
    /// A charter of this format version.
    Known(Box<Charter>),
    /// A charter of a later format version. This program cannot read it.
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
        let threshold = raw.validate()?;
        Ok(Self {
            members: raw.members,
            protect: raw.protect,
            removed: raw.removed,
            rules: raw.rules,
            threshold,
        })
    }
}

impl From<Charter> for RawCharter {
    fn from(charter: Charter) -> Self {
        Self {
            members: charter.members,
            protect: charter.protect,
            removed: charter.removed,
            rules: charter.rules,
            v: FORMAT_VERSION,
        }
    }
}

impl Charter {
    /// Checks the parts of a charter, and returns the charter.
    pub fn new(
        members: Vec<Member>,
        protect: Vec<RefPattern>,
        removed: Vec<Removal>,
        rules: CharterRules,
    ) -> Result<Self, CharterError> {
        let raw = RawCharter {
            members,
            protect,
            removed,
            rules,
            v: FORMAT_VERSION,
        };
        raw.try_into()
    }

    /// Returns all members, by name.
    pub fn members(&self) -> &[Member] {
        &self.members
    }

    /// Returns the voting members, by name. The order matters: it determines the guide of a round.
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
    ) -> Result<Vec<MemberName>, E> {
        let (by_path, always): (Vec<_>, Vec<_>) = self
            .conditions_for(name)
            .partition(|condition| !condition.paths.is_empty());
        let mut touched: BTreeSet<_> = always.into_iter().map(|c| c.name.clone()).collect();
        if !by_path.is_empty() {
            let paths = paths()?;
            for condition in by_path {
                if paths.iter().any(|path| condition.covers(path)) {
                    touched.insert(condition.name.clone());
                }
            }
        }
        Ok(touched.into_iter().collect())
    }

    /// Returns whether requirements and checks of the same names are for the same changes in both
    /// charters. Then a change touches the same ones under both.
    pub fn has_the_scopes_of(&self, other: &Charter) -> bool {
        have_same_scopes(&self.rules.requirements, &other.rules.requirements)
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
        let version = value.get("v").and_then(Value::as_u64);
        if let Some(version) = version.filter(|version| *version > FORMAT_VERSION) {
            return Ok(Self::Newer { version, value });
        }
        let charter = Charter::deserialize(value).map_err(Error::custom)?;
        Ok(Self::Known(Box::new(charter)))
    }
}
