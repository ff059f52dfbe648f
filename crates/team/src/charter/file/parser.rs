//! Parses a charter file, and says in which line a mistake is.
//!
//! Reads files only by paths that the caller gives.

use std::path::Path;

use git_quorum_core::charter::{Approval, ApprovalError, ApprovalRule};
use git_quorum_core::charter::{
    Charter, CharterError, Condition, Forge, History, Holders, Member, MemberKind, Policy,
    PolicyError, Removal, Step, Version, Workflow, WorkflowError, limits,
};
use git_quorum_core::id::EntryId;
use git_quorum_repository::reader::read_text;
use serde::{Deserialize, Serialize};

use super::builder::{RulesInput, assemble_in, broken_rule, parse_pattern};
use super::forge::{BranchTable, add_accounts};
use crate::charter::forge::with_forge;
use crate::charter::typo::{List, Mistake, Source, parse_error};
use crate::charter::workflow::{normalized, parse_names, parse_paths};
use crate::code::Code;
use crate::error::{Error, Result};
use crate::input::{parse_key, parse_name, public_key};

/// The largest charter file that is read, in bytes. The charter of an entry is smaller.
pub const FILE_BYTES: usize = 1 << 20;

/// A charter file: `protect`, `[rules]` and `[[members]]`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct CharterFile {
    /// The charter that the file was made from. `None` if the file does not say.
    pub follows: Option<EntryId>,
    protect: Vec<String>,
    #[serde(default)]
    rules: RulesTable,
    members: Vec<MemberTable>,
    #[serde(default)]
    requirements: Vec<StepTable>,
    #[serde(default)]
    checks: Vec<StepTable>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    forge_branches: Vec<BranchTable>,
    #[serde(skip)]
    source: Source,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct RulesTable {
    quorum: Option<usize>,
    own_approval_counts: Option<bool>,
    allow_concentrated_domains: Option<bool>,
    carry_over: Option<bool>,
    patience_seconds: Option<u64>,
    #[serde(default)]
    lines: Vec<String>,
    #[serde(default)]
    review_after: Vec<String>,
    #[serde(default)]
    history: History,
    #[serde(default)]
    lines_except: Vec<String>,
    #[serde(default)]
    lists: Vec<String>,
    #[serde(default)]
    objections: bool,
    #[serde(rename = "override")]
    overriders: Option<Holders>,
    approval: Option<ApprovalTable>,
    charter_approval: Option<ApprovalTable>,
    #[serde(default)]
    trusted: Vec<String>,
    #[serde(default)]
    trusted_except: Vec<String>,
}

/// An approval rule, as people write it.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct ApprovalTable {
    by: Option<Holders>,
    count: Option<usize>,
    #[serde(default)]
    not_author: bool,
}

impl ApprovalTable {
    fn rule(&self) -> ApprovalRule {
        ApprovalRule::new(self.by.clone(), self.count.unwrap_or(1), self.not_author)
    }
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct MemberTable {
    name: String,
    key: Option<String>,
    key_file: Option<String>,
    kind: Option<MemberKind>,
    #[serde(default = "default_vote")]
    vote: bool,
    #[serde(default)]
    roles: Vec<String>,
    domain: Option<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    accounts: Vec<String>,
}

/// A requirement or a check, as people write it.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ConditionTable {
    /// Its name.
    pub name: String,
    /// Who satisfies it.
    pub by: Holders,
    /// From how many fault domains. `None` means one.
    pub count: Option<usize>,
    /// Whether members of the author's fault domain do not count.
    #[serde(default)]
    pub not_author: bool,
    /// Whether it is about changes of the charter.
    #[serde(default)]
    pub charter: bool,
    /// The paths that it is about. Empty means all.
    #[serde(default)]
    pub paths: Vec<String>,
    /// The refs that it is about, in full or as branches. Empty means all.
    #[serde(default)]
    pub refs: Vec<String>,
}

/// A requirement or check with its part of the workflow.
// A flattened `ConditionTable` would lose the position and the known keys in errors.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct StepTable {
    name: String,
    by: Holders,
    count: Option<usize>,
    #[serde(default)]
    not_author: bool,
    #[serde(default)]
    charter: bool,
    #[serde(default)]
    paths: Vec<String>,
    #[serde(default)]
    refs: Vec<String>,
    #[serde(default)]
    after: Vec<String>,
    #[serde(default)]
    answer: bool,
    run: Option<String>,
}

type Parsed<T> = std::result::Result<T, Mistake>;

fn default_vote() -> bool {
    true
}

impl MemberTable {
    fn member(&self, directory: &Path) -> Parsed<Member> {
        let name = parse_name(&self.name).map_err(Mistake::at("name"))?;
        let key = match (&self.key, &self.key_file) {
            (Some(key), None) => parse_key(key).map_err(Mistake::at("key"))?,
            (None, Some(file)) => {
                public_key(&directory.join(file)).map_err(Mistake::at("key_file"))?
            }
            _ => {
                let message = format!("Member {name} needs either key or key_file.");
                let error = Error::new(Code::BadCharter, message);
                return Err(Mistake { key: "key", error });
            }
        };
        let domain = match &self.domain {
            Some(domain) => parse_name(domain).map_err(Mistake::at("domain"))?,
            None => name.clone(),
        };
        Ok(Member {
            domain,
            key,
            kind: self.kind.unwrap_or(MemberKind::Agent),
            name,
            roles: parse_names(&self.roles).map_err(Mistake::at("roles"))?,
            vote: self.vote,
        })
    }
}

impl ConditionTable {
    /// Returns the requirement or check in its strict form.
    pub fn condition(&self) -> Result<Condition> {
        self.checked().map_err(|mistake| mistake.error)
    }

    fn checked(&self) -> Parsed<Condition> {
        let name = parse_name(&self.name).map_err(Mistake::at("name"))?;
        for (key, count) in [("paths", self.paths.len()), ("refs", self.refs.len())] {
            if count > limits::PATTERNS {
                let message = format!(
                    "{name} lists {count} {key}, and a requirement or check has at most {}.",
                    limits::PATTERNS
                );
                let hint = "split it into two with different names";
                let error = Error::new(Code::BadCharter, message).hint(hint);
                return Err(Mistake { key, error });
            }
        }
        let mut paths = parse_paths(&self.paths).map_err(Mistake::at("paths"))?;
        let mut refs = Vec::new();
        for text in &self.refs {
            refs.push(parse_pattern(text).map_err(Mistake::at("refs"))?);
        }
        paths.sort();
        paths.dedup();
        refs.sort();
        refs.dedup();
        Ok(Condition {
            by: self.by.clone(),
            charter: self.charter,
            count: self.count.unwrap_or(1),
            name,
            not_author: self.not_author,
            paths,
            refs,
        })
    }
}

impl StepTable {
    fn condition(&self) -> Parsed<Condition> {
        let table = ConditionTable {
            name: self.name.clone(),
            by: self.by.clone(),
            count: self.count,
            not_author: self.not_author,
            charter: self.charter,
            paths: self.paths.clone(),
            refs: self.refs.clone(),
        };
        table.checked()
    }

    fn step(&self) -> Parsed<Step> {
        Ok(Step {
            after: parse_names(&self.after).map_err(Mistake::at("after"))?,
            answer: self.answer,
            name: parse_name(&self.name).map_err(Mistake::at("name"))?,
            run: self.run.clone(),
        })
    }

    /// The key of this table that causes an error. `None` if the error is about another table.
    fn key_causing(&self, error: &WorkflowError) -> Option<&'static str> {
        match error {
            WorkflowError::UnknownStep(name) if self.after.contains(&name.to_string()) => {
                Some("after")
            }
            WorkflowError::Circle(name) if name.as_str() == self.name => Some("after"),
            WorkflowError::Answer(name) if name.as_str() == self.name => Some("answer"),
            WorkflowError::Command(name) if name.as_str() == self.name => Some("run"),
            _ => None,
        }
    }
}

impl CharterFile {
    /// Parses the text of a charter file.
    pub fn parse(text: &str) -> Result<Self> {
        Self::parse_named("", text)
    }

    /// Reads a charter file.
    pub fn read(path: &Path) -> Result<Self> {
        let text = read_text(path, FILE_BYTES).map_err(|error| {
            let mut failure = Error::input(error, Code::BadCharter);
            failure.code = Code::BadCharter;
            failure
        })?;
        Self::parse_named(&path.display().to_string(), &text)
    }

    fn parse_named(name: &str, text: &str) -> Result<Self> {
        let file: Self = toml::from_str(text).map_err(|error| parse_error(name, text, &error))?;
        let source = Source::new(name, text);
        Ok(Self { source, ..file })
    }

    /// Refuses lists that exceed the limits of a charter, before any work is spent on their items.
    fn check_sizes(&self) -> Result<()> {
        let conditions = self.requirements.len() + self.checks.len();
        let accounts = self.members.iter().map(|it| it.accounts.len()).sum();
        for (what, count, limit) in [
            ("members", self.members.len(), limits::MEMBERS),
            ("protected refs", self.protect.len(), limits::PROTECT),
            ("requirements and checks", conditions, limits::CONDITIONS),
            ("forge branches", self.forge_branches.len(), limits::PROTECT),
            ("accounts", accounts, limits::ACCOUNTS),
        ] {
            if count > limit {
                return Err(broken_rule(&CharterError::Limit { what, count, limit }));
            }
        }
        Ok(())
    }

    /// Builds the charter that the file describes. Key files are looked up from `directory`.
    /// `removed` lists former members, given the members of the file.
    ///
    /// The charter has the lowest format version that can hold everything in the file.
    pub fn charter(
        &self,
        directory: &Path,
        removed: impl FnOnce(&[Member]) -> Vec<Removal>,
    ) -> Result<Charter> {
        self.check_sizes()?;
        let members = self.each(List::Members, &self.members, |it| it.member(directory))?;
        let mut protect = Vec::new();
        for (index, text) in self.protect.iter().enumerate() {
            let pattern = parse_pattern(text);
            protect.push(pattern.map_err(|error| self.source.in_protect(index, error))?);
        }
        let requirements =
            self.each(List::Requirements, &self.requirements, StepTable::condition)?;
        let checks = self.each(List::Checks, &self.checks, StepTable::condition)?;
        let default = RulesInput::default();
        let table = &self.rules;
        let rules = RulesInput {
            quorum: table.quorum,
            own_approval_counts: table
                .own_approval_counts
                .unwrap_or(default.own_approval_counts),
            allow_concentrated_domains: table
                .allow_concentrated_domains
                .unwrap_or(default.allow_concentrated_domains),
            carry_over: table.carry_over.unwrap_or(default.carry_over),
            patience_seconds: table.patience_seconds.unwrap_or(default.patience_seconds),
            requirements,
            checks,
        };
        let removed = removed(&members);
        let mut forge = self.accounts(&members)?;
        let (workflow, policy) = (self.workflow()?, self.policy()?);
        let mut version = policy.least_version();
        if workflow != Workflow::default() {
            version = version.max(Version::TWO);
        }
        let charter = assemble_in(
            version,
            (members, protect, removed),
            (rules, workflow, policy),
        )
        .map_err(|error| self.located(&error))?;
        for (index, table) in self.forge_branches.iter().enumerate() {
            let added = table.add_to(&mut forge, &charter);
            added.map_err(|it| self.source.in_table(List::ForgeBranches, index, it))?;
        }
        with_forge(charter, forge)
    }

    /// Returns the accounts of the members, which have the order of the file.
    fn accounts(&self, members: &[Member]) -> Result<Forge> {
        let mut forge = Forge::default();
        for (index, (table, member)) in self.members.iter().zip(members).enumerate() {
            let added = add_accounts(&mut forge, &member.name, &table.accounts);
            added.map_err(|it| self.source.in_table(List::Members, index, it))?;
        }
        Ok(forge)
    }

    fn policy(&self) -> Result<Policy> {
        let table = &self.rules;
        let paths =
            |key, texts| parse_paths(texts).map_err(|error| self.source.in_rules(key, error));
        let mut policy = Policy::default();
        policy.approval = Approval::new(
            table.approval.as_ref().map(ApprovalTable::rule),
            table.charter_approval.as_ref().map(ApprovalTable::rule),
        );
        policy.history = table.history;
        policy.lines_except = paths("lines_except", &table.lines_except)?;
        policy.lists = paths("lists", &table.lists)?;
        policy.objections = table.objections;
        policy.overriders.clone_from(&table.overriders);
        policy.trust.trusted = paths("trusted", &table.trusted)?;
        policy.trust.except = paths("trusted_except", &table.trusted_except)?;
        Ok(policy)
    }

    fn step_tables(&self) -> [(List, &[StepTable]); 2] {
        [
            (List::Requirements, &self.requirements),
            (List::Checks, &self.checks),
        ]
    }

    fn workflow(&self) -> Result<Workflow> {
        let mut steps = Vec::new();
        for (list, tables) in self.step_tables() {
            steps.extend(self.each(list, tables, StepTable::step)?);
        }
        Ok(normalized(Workflow {
            lines: parse_paths(&self.rules.lines)
                .map_err(|error| self.source.in_rules("lines", error))?,
            review_after: parse_names(&self.rules.review_after)
                .map_err(|error| self.source.in_rules("review_after", error))?,
            steps,
        }))
    }

    /// Says which value of the file breaks a rule of the workflow or the policy.
    fn located(&self, broken: &CharterError) -> Error {
        let error = broken_rule(broken);
        let cause = match broken {
            CharterError::Workflow(cause) => cause,
            CharterError::Policy(PolicyError::TooManyPatterns(key, _)) => {
                return self.source.in_rules(key, error);
            }
            CharterError::Policy(PolicyError::Approval(cause)) => {
                let key = match cause {
                    ApprovalError::NotAuthorOfCharter
                    | ApprovalError::TooFewHolders {
                        subject: "the charter",
                        ..
                    } => "charter_approval",
                    _ => "approval",
                };
                return self.source.in_rules(key, error);
            }
            CharterError::Policy(PolicyError::Trust(_)) => {
                return self.source.in_rules("trusted", error);
            }
            CharterError::Policy(PolicyError::NoOverrider) => {
                return self.source.in_rules("override", error);
            }
            _ => return error,
        };
        for (list, tables) in self.step_tables() {
            for (index, table) in tables.iter().enumerate() {
                if let Some(key) = table.key_causing(cause) {
                    return self.source.in_table(list, index, Mistake { key, error });
                }
            }
        }
        match cause {
            WorkflowError::UnknownStep(_) => self.source.in_rules("review_after", error),
            _ => self.source.in_rules("lines", error),
        }
    }

    /// Parses each table of a list. An error names its position in the file.
    fn each<T, U>(
        &self,
        list: List,
        tables: &[T],
        parse: impl Fn(&T) -> Parsed<U>,
    ) -> Result<Vec<U>> {
        let mut parsed = Vec::new();
        for (index, table) in tables.iter().enumerate() {
            parsed.push(parse(table).map_err(|it| self.source.in_table(list, index, it))?);
        }
        Ok(parsed)
    }
}
