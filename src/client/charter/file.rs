//! Charters as people write them: TOML with defaults and key files, turned into the strict form.
//!
//! Knows no command line. Reads files only by paths that the caller gives.

use std::path::Path;

use serde::{Deserialize, Serialize};

use super::policy::sorted_policy;
use super::typo::{List, Mistake, Source, parse_error};
use super::workflow::{normalized, parse_names, parse_paths};
use crate::charter::{
    Charter, CharterError, CharterRules, Condition, History, Holders, Member, MemberKind,
    MemberName, Policy, PolicyError, RefNameError, RefPattern, Removal, Step, Threshold, Version,
    Workflow, WorkflowError, limits,
};
use crate::client::code::Code;
use crate::client::error::{Error, Result};
use crate::client::input::{parse_key, parse_name, public_key};
use crate::client::next_step::NextStep;
use crate::id::EntryId;
use crate::reader::read_text;
use crate::repo::is_unprintable;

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
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct MemberTable {
    name: String,
    key: Option<String>,
    key_file: Option<String>,
    kind: Option<MemberKind>,
    #[serde(default = "yes")]
    vote: bool,
    #[serde(default)]
    roles: Vec<String>,
    domain: Option<String>,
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
// A flattened `ConditionTable` would lose the place and the known keys in errors.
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

fn yes() -> bool {
    true
}

/// The rules of a charter, before defaults are filled in.
#[derive(Debug, Clone)]
pub struct RulesInput {
    /// The quorum. `None` means the smallest one.
    pub quorum: Option<usize>,
    /// Whether a proposer's own approval counts.
    pub own_approval_counts: bool,
    /// Whether one fault domain may hold more votes than may fail together.
    pub allow_concentrated_domains: bool,
    /// Whether approvals of a proposal count for the same change on a later decision.
    pub carry_over: bool,
    /// The unit of patience, in seconds.
    pub patience_seconds: u64,
    /// Approvals that are required in addition to the quorum.
    pub requirements: Vec<Condition>,
    /// Checks that must have passed.
    pub checks: Vec<Condition>,
}

impl Default for RulesInput {
    fn default() -> Self {
        Self {
            quorum: None,
            own_approval_counts: true,
            allow_concentrated_domains: false,
            carry_over: true,
            patience_seconds: CharterRules::PATIENCE_SECONDS,
            requirements: Vec::new(),
            checks: Vec::new(),
        }
    }
}

/// Builds a charter: sorts its lists, and fills in the smallest quorum.
pub fn assemble(
    members: Vec<Member>,
    protect: Vec<RefPattern>,
    removed: Vec<Removal>,
    rules: RulesInput,
) -> Result<Charter> {
    let rules = (rules, Workflow::default(), Policy::default());
    assemble_in(Version::ONE, (members, protect, removed), rules)
        .map_err(|error| broken_rule(&error))
}

/// The same as [`assemble`], in any format version. Some rules are valid only with their policy.
pub(super) fn assemble_in(
    version: Version,
    (mut members, mut protect, mut removed): (Vec<Member>, Vec<RefPattern>, Vec<Removal>),
    (rules, workflow, policy): (RulesInput, Workflow, Policy),
) -> std::result::Result<Charter, CharterError> {
    for member in &mut members {
        member.roles.sort();
        member.roles.dedup();
    }
    members.sort_by(|a, b| a.name.cmp(&b.name));
    protect.sort();
    protect.dedup();
    removed.sort_by(|a, b| a.name.cmp(&b.name));
    let n = members.iter().filter(|member| member.vote).count();
    let RulesInput {
        mut requirements,
        mut checks,
        ..
    } = rules;
    for list in [&mut requirements, &mut checks] {
        list.sort_by(|a, b| a.name.cmp(&b.name));
    }
    let rules = CharterRules {
        allow_concentrated_domains: rules.allow_concentrated_domains,
        carry_over: rules.carry_over,
        checks,
        own_approval_counts: rules.own_approval_counts,
        patience_seconds: rules.patience_seconds,
        quorum: rules.quorum.unwrap_or(Threshold::of(n).q),
        requirements,
    };
    Charter::in_version(
        version,
        (members, protect, removed),
        (rules, normalized(workflow), sorted_policy(policy)),
    )
}

/// Returns the charter in this format version and with this workflow.
pub fn with_workflow(charter: Charter, version: Version, workflow: Workflow) -> Result<Charter> {
    charter
        .with_workflow(version, workflow)
        .map_err(|error| broken_rule(&error))
}

/// Returns the same charter in this format version. Fails if the version cannot hold its workflow.
pub fn in_version(charter: Charter, version: Version) -> Result<Charter> {
    let workflow = charter.workflow().clone();
    with_workflow(charter, version, workflow)
}

pub(crate) fn broken_rule(error: &CharterError) -> Error {
    let message = format!("The charter breaks a rule: {error}.");
    let failure = Error::new(Code::BadCharter, message);
    if matches!(error, CharterError::Concentrated { .. }) {
        failure.next(NextStep::SpreadDomains)
    } else {
        failure.remedied(remedy(error))
    }
}

/// What to change in a charter that breaks a rule. `None` if the error says all there is to say.
fn remedy(error: &CharterError) -> Option<String> {
    let remedy = match error {
        CharterError::ListedTwice(name) => {
            format!("list {name} once, or choose another name for the second member")
        }
        CharterError::SharedKey(..) => {
            "make a key for each member: git quorum keygen NAME".to_owned()
        }
        CharterError::NoVoter => "let at least one member vote".to_owned(),
        CharterError::NothingProtected => "protect a ref, such as main".to_owned(),
        CharterError::Quorum { least, n, .. } => {
            format!("name a quorum from {least} to {n}, or none: the smallest one is {least}")
        }
        CharterError::Limit { what, .. } => format!("list fewer {what}"),
        CharterError::Workflow(WorkflowError::NoMergeCheck(_)) => {
            "leave out `lines`, or keep `carry_over` on and list such a check".to_owned()
        }
        CharterError::Policy(PolicyError::NeedsUpgrade) => {
            "upgrade the ledger first: git quorum charter upgrade --format 3".to_owned()
        }
        CharterError::Policy(PolicyError::NoOverrider) => {
            "give `override` to a member, or to a role or kind that a member has".to_owned()
        }
        CharterError::Policy(PolicyError::TooManyPatterns(..)) => {
            "list fewer patterns: one pattern can cover a whole directory".to_owned()
        }
        CharterError::NameReturns(_)
        | CharterError::Version(_)
        | CharterError::Order(_)
        | CharterError::Concentrated { .. }
        | CharterError::RemovedAtGenesis
        | CharterError::Condition(_)
        | CharterError::Unsatisfiable { .. }
        | CharterError::Workflow(_)
        | CharterError::Policy(_)
        | CharterError::Patience(_) => return None,
    };
    Some(remedy)
}

/// Parses a pattern of protected refs. `main` means `refs/heads/main`.
///
/// Refuses short names that mean another ref to Git. A branch of that name would be protected, and
/// the ref that the user means would not.
pub fn parse_pattern(text: &str) -> Result<RefPattern> {
    let full = if text.starts_with("refs/") {
        text.to_owned()
    } else if text == "@" || text == "HEAD" || text.ends_with("_HEAD") {
        let message = format!("{text} is no branch: it stands for a commit that changes.");
        let remedy =
            "name the branch, as main; the one that is checked out: git branch --show-current";
        return Err(Error::new(Code::BadRef, message).remedied(Some(remedy.to_owned())));
    } else if ["heads/", "tags/", "remotes/"]
        .iter()
        .any(|prefix| text.starts_with(prefix))
    {
        let message = format!("{text} can mean refs/{text} and refs/heads/{text}.");
        let remedy = format!("write the name in full, as refs/{text}");
        return Err(Error::new(Code::BadRef, message).remedied(Some(remedy)));
    } else {
        format!("refs/heads/{text}")
    };
    full.parse()
        .map_err(|error: RefNameError| Error::new(Code::BadRef, error.to_string()))
}

impl MemberTable {
    fn member(&self, folder: &Path) -> std::result::Result<Member, Mistake> {
        let name = parse_name(&self.name).map_err(Mistake::at("name"))?;
        let key = match (&self.key, &self.key_file) {
            (Some(key), None) => parse_key(key).map_err(Mistake::at("key"))?,
            (None, Some(file)) => {
                public_key(&folder.join(file)).map_err(Mistake::at("key_file"))?
            }
            _ => {
                let message = format!("Member {name} needs either key or key_file.");
                let error = Error::new(Code::BadCharter, message);
                return Err(Mistake { key: "key", error });
            }
        };
        let roles: Result<Vec<_>> = self.roles.iter().map(|role| parse_name(role)).collect();
        let domain = match &self.domain {
            Some(domain) => parse_name(domain).map_err(Mistake::at("domain"))?,
            None => name.clone(),
        };
        Ok(Member {
            domain,
            key,
            kind: self.kind.unwrap_or(MemberKind::Agent),
            name,
            roles: roles.map_err(Mistake::at("roles"))?,
            vote: self.vote,
        })
    }
}

impl ConditionTable {
    /// Returns the requirement or check in its strict form.
    pub fn condition(&self) -> Result<Condition> {
        self.checked().map_err(|mistake| mistake.error)
    }

    fn checked(&self) -> std::result::Result<Condition, Mistake> {
        let name = parse_name(&self.name).map_err(Mistake::at("name"))?;
        for (key, count) in [("paths", self.paths.len()), ("refs", self.refs.len())] {
            if count > limits::PATTERNS {
                let message = format!(
                    "{name} lists {count} {key}, and a requirement or check has at most {}.",
                    limits::PATTERNS
                );
                let remedy = "split it into two with different names".to_owned();
                let error = Error::new(Code::BadCharter, message).remedied(Some(remedy));
                return Err(Mistake { key, error });
            }
        }
        let mut paths = parse_paths(&self.paths).map_err(Mistake::at("paths"))?;
        let mut refs = Vec::new();
        for text in &self.refs {
            refs.push(parse_pattern(text).map_err(Mistake::at("refs"))?);
        }
        paths.sort_by(|a, b| a.as_str().cmp(b.as_str()));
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
    fn condition_table(&self) -> ConditionTable {
        ConditionTable {
            name: self.name.clone(),
            by: self.by.clone(),
            count: self.count,
            not_author: self.not_author,
            charter: self.charter,
            paths: self.paths.clone(),
            refs: self.refs.clone(),
        }
    }

    fn step(&self) -> std::result::Result<Step, Mistake> {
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
        for (what, count, limit) in [
            ("members", self.members.len(), limits::MEMBERS),
            ("protected refs", self.protect.len(), limits::PROTECT),
            ("requirements and checks", conditions, limits::CONDITIONS),
        ] {
            if count > limit {
                return Err(broken_rule(&CharterError::Limit { what, count, limit }));
            }
        }
        Ok(())
    }

    /// Builds the charter that the file describes. Key files are looked up from `folder`.
    /// `removed` lists former members, given the members of the file.
    ///
    /// The charter has the lowest format version that can hold its workflow and its policy.
    pub fn charter(
        &self,
        folder: &Path,
        removed: impl FnOnce(&[Member]) -> Vec<Removal>,
    ) -> Result<Charter> {
        self.check_sizes()?;
        let mut members = Vec::new();
        for (index, table) in self.members.iter().enumerate() {
            match table.member(folder) {
                Ok(member) => members.push(member),
                Err(mistake) => return Err(self.source.in_table(List::Members, index, mistake)),
            }
        }
        let mut protect = Vec::new();
        for (index, text) in self.protect.iter().enumerate() {
            let pattern = parse_pattern(text);
            protect.push(pattern.map_err(|error| self.source.in_protect(index, error))?);
        }
        let requirements = self.conditions(List::Requirements, &self.requirements)?;
        let checks = self.conditions(List::Checks, &self.checks)?;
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
        let (workflow, policy) = (self.workflow()?, self.policy()?);
        let version = if policy != Policy::default() {
            Version::THREE
        } else if workflow != Workflow::default() {
            Version::TWO
        } else {
            Version::ONE
        };
        assemble_in(
            version,
            (members, protect, removed),
            (rules, workflow, policy),
        )
        .map_err(|error| self.located(&error))
    }

    fn policy(&self) -> Result<Policy> {
        let table = &self.rules;
        let paths =
            |key, texts| parse_paths(texts).map_err(|error| self.source.in_rules(key, error));
        let mut policy = Policy::default();
        policy.history = table.history;
        policy.lines_except = paths("lines_except", &table.lines_except)?;
        policy.lists = paths("lists", &table.lists)?;
        policy.objections = table.objections;
        policy.overriders.clone_from(&table.overriders);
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
            for (index, table) in tables.iter().enumerate() {
                match table.step() {
                    Ok(step) => steps.push(step),
                    Err(mistake) => return Err(self.source.in_table(list, index, mistake)),
                }
            }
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

    fn conditions(&self, list: List, tables: &[StepTable]) -> Result<Vec<Condition>> {
        let mut conditions = Vec::new();
        for (index, table) in tables.iter().enumerate() {
            match table.condition_table().checked() {
                Ok(condition) => conditions.push(condition),
                Err(mistake) => return Err(self.source.in_table(list, index, mistake)),
            }
        }
        Ok(conditions)
    }
}

/// Writes a charter in the form that [`CharterFile`] reads. `id` is the charter's id, which the
/// next charter follows.
pub fn to_toml(id: EntryId, charter: &Charter) -> String {
    to_toml_protecting(id, charter, charter.protected())
}

/// Writes a charter with other protected refs.
pub(crate) fn to_toml_protecting(
    id: EntryId,
    charter: &Charter,
    protected: &[RefPattern],
) -> String {
    let rules = charter.rules();
    let mut text = format!(
        "# Once another charter is in force, this file is refused, because it would undo that one.\n\
         follows = \"{id}\"\n{}\n[rules]\n{}own_approval_counts = {}\nallow_concentrated_domains = {}\n\
         carry_over = {}\npatience_seconds = {}\n",
        protect_line(protected),
        quorum_lines(charter),
        rules.own_approval_counts,
        rules.allow_concentrated_domains,
        rules.carry_over,
        rules.patience_seconds
    );
    let workflow = charter.workflow();
    text.push_str(&list_line("lines", &workflow.lines));
    text.push_str(&list_line("review_after", &workflow.review_after));
    if charter.version().has_policy {
        text.push_str(&policy_lines(charter.policy()));
    }
    for member in charter.members() {
        text.push_str(&format!(
            "\n[[members]]\nname = \"{}\"\nkey = \"{}\"\nkind = {}\nvote = {}\nroles = [{}]\ndomain = \"{}\"\n",
            member.name,
            member.key,
            toml_value(&member.kind),
            member.vote,
            toml_list(member.roles.iter().map(MemberName::as_str)),
            member.domain
        ));
    }
    let lists = [
        ("requirements", &rules.requirements),
        ("checks", &rules.checks),
    ];
    for (list, condition) in lists
        .iter()
        .flat_map(|(n, c)| c.iter().map(move |c| (n, c)))
    {
        text.push_str(&format!("\n{}", condition_table(list, condition)));
        if let Some(step) = workflow.step(&condition.name) {
            text.push_str(&step_lines(step));
        }
    }
    text
}

fn policy_lines(policy: &Policy) -> String {
    let mut text = format!(
        "history = {}\nobjections = {}\n",
        toml_value(&policy.history),
        policy.objections
    );
    text.push_str(&list_line("lines_except", &policy.lines_except));
    text.push_str(&list_line("lists", &policy.lists));
    if let Some(holders) = &policy.overriders {
        text.push_str(&format!("override = {}\n", holders_table(holders)));
    }
    text
}

fn holders_table(holders: &Holders) -> String {
    match holders {
        Holders::Kind(kind) => format!("{{ kind = {} }}", toml_value(kind)),
        Holders::Member(name) => format!("{{ member = {} }}", toml_value(name)),
        Holders::Role(role) => format!("{{ role = {} }}", toml_value(role)),
    }
}

/// Writes what the workflow says about a requirement or check.
fn step_lines(step: &Step) -> String {
    let mut text = list_line("after", &step.after);
    if step.answer {
        text.push_str("answer = true\n");
    }
    if let Some(command) = &step.run {
        text.push_str(&format!("run = {}\n", toml_string(command)));
    }
    text
}

/// Writes a key with its list, or nothing if the list is empty.
fn list_line(key: &str, items: &[impl ToString]) -> String {
    if items.is_empty() {
        return String::new();
    }
    let texts: Vec<_> = items.iter().map(ToString::to_string).collect();
    format!(
        "{key} = [{}]\n",
        toml_list(texts.iter().map(String::as_str))
    )
}

/// Writes the line with the protected refs.
pub(crate) fn protect_line(protected: &[RefPattern]) -> String {
    let protected = protected.iter().map(RefPattern::as_str);
    format!("protect = [{}]\n", toml_list(protected))
}

/// Writes a requirement or check as a table of `list`, which is `requirements` or `checks`.
pub(crate) fn condition_table(list: &str, condition: &Condition) -> String {
    format!("[[{list}]]\n{}", condition_lines(condition))
}

/// Writes the fields of a requirement or check, without those that have their usual value.
fn condition_lines(condition: &Condition) -> String {
    let by = holders_table(&condition.by);
    let mut text = format!(
        "name = {}\nby = {by}\ncount = {}\n",
        toml_value(&condition.name),
        condition.count
    );
    for (name, value) in [
        ("not_author", condition.not_author),
        ("charter", condition.charter),
    ] {
        if value {
            text.push_str(&format!("{name} = true\n"));
        }
    }
    if !condition.paths.is_empty() {
        text.push_str(&format!("paths = {}\n", toml_value(&condition.paths)));
    }
    if !condition.refs.is_empty() {
        text.push_str(&format!("refs = {}\n", toml_value(&condition.refs)));
    }
    text
}

/// Writes a text or a list of texts. JSON's form of these is TOML too.
fn toml_value(value: &impl Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default()
}

/// The line with the quorum, and a comment with the smallest one for other numbers of members.
///
/// The smallest quorum is left to its default. Otherwise the file would be refused as soon as
/// somebody adds a member to it.
fn quorum_lines(charter: &Charter) -> String {
    let Threshold { n, q, .. } = charter.threshold();
    let nearby_sizes = n.max(2) - 1..=n + 2;
    let others: Vec<_> = nearby_sizes
        .map(|size| format!("{} of {size}", Threshold::of(size).q))
        .collect();
    let comment = format!(
        "# The smallest quorum is {} voting members. It is the default.\n",
        others.join(", ")
    );
    let comment_mark = if q == Threshold::of(n).q { "# " } else { "" };
    format!("{comment}{comment_mark}quorum = {q}\n")
}

/// Texts as the inside of a TOML list.
fn toml_list<'a>(texts: impl Iterator<Item = &'a str>) -> String {
    texts.map(toml_string).collect::<Vec<_>>().join(", ")
}

/// A text as TOML. Characters that a terminal must not get are escaped.
fn toml_string(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            c if is_unprintable(c) => quoted.push_str(&format!("\\U{:08X}", u32::from(c))),
            c => quoted.push(c),
        }
    }
    quoted.push('"');
    quoted
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::charter::PublicKey;

    /// A member whose key depends on the seed.
    pub fn member(name: &str, seed: u8) -> Member {
        let key = ed25519_dalek::SigningKey::from_bytes(&[seed; 32]).verifying_key();
        Member {
            domain: name.parse().unwrap(),
            key: PublicKey::admit(key.to_bytes()).unwrap(),
            kind: MemberKind::Agent,
            name: name.parse().unwrap(),
            roles: vec!["security".parse().unwrap()],
            vote: true,
        }
    }

    fn charter(count: u8, quorum: Option<usize>, protect: &str) -> Charter {
        let members = (0..count)
            .map(|n| member(&format!("m{n}"), n + 1))
            .collect();
        let rules = RulesInput {
            quorum,
            ..RulesInput::default()
        };
        let protect = vec![parse_pattern(protect).unwrap()];
        assemble(members, protect, Vec::new(), rules).unwrap()
    }

    fn toml_of(charter: &Charter) -> String {
        to_toml(EntryId::new([7; 32]), charter)
    }

    fn read(text: &str) -> Result<Charter> {
        CharterFile::parse(text)?.charter(Path::new("."), |_| Vec::new())
    }

    #[test]
    fn a_charter_is_read_back_from_its_toml() {
        for name in [
            "main",
            "cafe\u{301}",
            "a\"b'c",
            "x\u{200b}y\u{202e}z",
            "\u{1f600}",
            "release/*",
        ] {
            for quorum in [None, Some(4)] {
                let charter = charter(4, quorum, name);
                let text = toml_of(&charter);
                assert_eq!(read(&text).unwrap(), charter, "{text}");
                assert!(
                    text.chars().all(|c| c == '\n' || !is_unprintable(c)),
                    "{text}"
                );
            }
        }
    }

    /// The message and the advice for a file that is refused.
    fn refused(text: &str) -> String {
        let error = read(text).unwrap_err();
        format!("{} -> {}", error.message, error.remedy.unwrap_or_default())
    }

    #[test]
    fn a_mistake_is_named_with_its_place_and_what_to_write() {
        let good = toml_of(&charter(4, None, "main"));
        for (from, to, expected) in [
            (
                "patience_seconds",
                "patience-seconds",
                "line 11, column 1: unknown field",
            ),
            (
                "patience_seconds",
                "patience-seconds",
                "write `patience_seconds` instead",
            ),
            (
                "patience_seconds = 10",
                "patience_seconds = \"x\"",
                "expected a whole number",
            ),
            (
                "[rules]",
                "quorum = 3\n[rules]",
                "write quorum under [rules]",
            ),
            ("[rules]", "[rule]", "write `rules` instead of `rule`"),
            (
                "kind = \"agent\"",
                "kind = \"Agent\"",
                "write `agent` instead",
            ),
            (
                "vote = true",
                "vote =\u{a0}true",
                "write a plain blank there in place of U+00A0",
            ),
            (
                "vote = true",
                "domain = “x”",
                "write a straight quotation mark there",
            ),
            (
                "vote = true",
                "protect = []",
                "write protect at the top of the file",
            ),
            (
                "kind = \"agent\"",
                "kind = \"robot\"",
                "expected one of `agent`, `ci`, `human`",
            ),
            (
                "name = \"m0\"",
                "name = \"M 0\"",
                "line 14, column 8: \"M 0\" is not a valid name",
            ),
            (
                "domain = \"m0\"",
                "domain = \"é é\"",
                "line 19, column 10: ",
            ),
            (
                "protect = [",
                "protect = [\"main\", \"HEAD\", ",
                "line 3, column 20: HEAD is no branch",
            ),
        ] {
            let text = good.replacen(from, to, 1);
            assert_ne!(text, good, "{from}");
            let found = refused(&text);
            assert!(found.contains(expected), "{expected}: {found}");
        }
        let long = format!("{} = 1\n{good}", "x".repeat(100_000));
        assert!(refused(&long).chars().count() < 1000);
    }

    #[test]
    fn a_policy_is_read_back_from_its_toml_and_a_mistake_in_it_has_a_place() {
        let with = |line: &str| {
            toml_of(&charter(4, None, "main")).replace("[rules]\n", &format!("[rules]\n{line}\n"))
        };
        for line in [
            "history = 'linear'",
            "objections = true",
            "lists = ['b', 'a\"', 'b']",
            "lines_except = ['/z/', '/keys/', '/z/']",
            "override = { member = 'm1' }",
            "override = { role = 'security' }",
            "override = { kind = 'agent' }",
        ] {
            let charter = read(&with(line)).unwrap();
            assert_eq!(charter.version(), Version::THREE, "{line}");
            assert_eq!(read(&toml_of(&charter)).unwrap(), charter, "{line}");
        }
        assert_eq!(
            read(&with("history = 'merges'")).unwrap().version(),
            Version::ONE
        );
        let many: Vec<_> = (0..65).map(|n| format!("'{n}'")).collect();
        for (line, expected) in [
            ("history = 'liner'", "column 11: unknown variant"),
            ("objections = 'yes'", "column 14: invalid type"),
            ("lists = ['']", "column 9: "),
            ("lines_except = ['']", "column 16: "),
            (
                "override = { member = 'eve' }",
                "column 12: The charter breaks",
            ),
            (
                &format!("lists = [{}]", many.join(",")),
                "column 9: The charter breaks",
            ),
        ] {
            let found = refused(&with(line));
            assert!(found.contains(&format!("line 6, {expected}")), "{found}");
        }
    }

    #[test]
    fn a_list_that_is_too_long_is_refused_with_its_limit() {
        let good = toml_of(&charter(4, None, "main"));
        let member = "[[members]]\nname = \"x\"\nkey_file = \"/nowhere\"\n";
        let found = refused(&format!("{good}{}", member.repeat(125)));
        assert!(
            found.contains("too many members: 129, the limit is 128"),
            "{found}"
        );
        let paths: Vec<_> = (0..65).map(|n| format!("\"/{n}/\"")).collect();
        let requirement = format!(
            "[[requirements]]\nname = \"x\"\nby = {{ kind = \"ci\" }}\npaths = [{}]\n",
            paths.join(",")
        );
        let found = refused(&format!("{good}{requirement}"));
        assert!(
            found.contains("x lists 65 paths") && found.contains("at most 64"),
            "{found}"
        );
    }

    #[test]
    fn a_member_can_be_added_to_the_toml_of_a_charter() {
        for count in 1..8 {
            let more = charter(count + 1, None, "main");
            let (_, last) = toml_of(&more)
                .rsplit_once("[[members]]")
                .map(|(a, b)| (a.to_owned(), b.to_owned()))
                .unwrap();
            let text = format!(
                "{}\n[[members]]{last}",
                toml_of(&charter(count, None, "main"))
            );
            assert_eq!(read(&text).unwrap(), more, "{text}");
        }
        let text = toml_of(&charter(4, Some(4), "main"));
        assert!(
            text.contains("2 of 3, 3 of 4, 4 of 5, 4 of 6 voting members"),
            "{text}"
        );
    }

    #[test]
    fn a_short_name_that_means_another_ref_to_git_is_refused() {
        for text in [
            "HEAD",
            "@",
            "ORIG_HEAD",
            "tags/v1",
            "heads/main",
            "remotes/origin/main",
        ] {
            assert_eq!(
                parse_pattern(text).unwrap_err().code,
                Code::BadRef,
                "{text}"
            );
        }
        for (text, full) in [
            ("main", "refs/heads/main"),
            ("headset", "refs/heads/headset"),
            ("refs/tags/v*", "refs/tags/v*"),
        ] {
            assert_eq!(parse_pattern(text).unwrap().as_str(), full);
        }
    }
}
