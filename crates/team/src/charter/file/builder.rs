//! Builds a charter from its parts: sorts lists, fills in defaults, and explains broken rules.

use git_quorum_core::charter::ApprovalError;
use git_quorum_core::charter::{
    Charter, CharterError, CharterRules, Condition, ForgeError, Member, Policy, PolicyError,
    RefNameError, RefPattern, Removal, Threshold, Version, Workflow, WorkflowError,
};
use git_quorum_repository::hint::Hint;

use crate::charter::policy::sorted_policy;
use crate::charter::workflow::normalized;
use crate::code::Code;
use crate::error::{Error, Result};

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
    /// The round timeout, in seconds.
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
pub fn assemble_in(
    version: Version,
    (mut members, mut protect, mut removed): (Vec<Member>, Vec<RefPattern>, Vec<Removal>),
    (mut rules, workflow, policy): (RulesInput, Workflow, Policy),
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
    for list in [&mut rules.requirements, &mut rules.checks] {
        list.sort_by(|a, b| a.name.cmp(&b.name));
    }
    let rules = CharterRules {
        allow_concentrated_domains: rules.allow_concentrated_domains,
        carry_over: rules.carry_over,
        checks: rules.checks,
        own_approval_counts: rules.own_approval_counts,
        patience_seconds: rules.patience_seconds,
        quorum: rules.quorum.unwrap_or(Threshold::of(n).q),
        requirements: rules.requirements,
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

pub fn broken_rule(error: &CharterError) -> Error {
    let message = format!("The charter breaks a rule: {error}.");
    let failure = Error::new(Code::BadCharter, message);
    if matches!(error, CharterError::Concentrated { .. }) {
        failure.hint(Hint::words(
            "spread the votes over domains, or pass --allow-concentrated-domains",
        ))
    } else {
        failure.hint_of_cause(hint_for(error))
    }
}

/// What to change in a charter that breaks a rule. `None` if the error says all there is to say.
fn hint_for(error: &CharterError) -> Option<Hint> {
    let hint = match error {
        CharterError::ListedTwice(name) => Hint::words(format!(
            "list {name} once, or choose another name for the second member"
        )),
        CharterError::SharedKey(..) => {
            Hint::words("each member makes its own key, with `git quorum join --as NAME --request`")
        }
        CharterError::NoVoter => Hint::words("let at least one member vote"),
        CharterError::NothingProtected => Hint::words("protect a ref, such as main"),
        CharterError::Quorum { least, n, .. } => Hint::words(format!(
            "name a quorum from {least} to {n}, or none: the smallest one is {least}"
        )),
        CharterError::Limit { what, .. } => Hint::words(format!("list fewer {what}")),
        CharterError::Workflow(WorkflowError::NoMergeCheck(_)) => {
            Hint::words("leave out `lines`, or keep `carry_over` on and list such a check")
        }
        CharterError::Policy(PolicyError::NeedsUpgrade) => Hint::after(
            "upgrade the ledger first",
            "git quorum charter upgrade --format 3",
        ),
        CharterError::Policy(PolicyError::Approval(ApprovalError::NeedsUpgrade)) => Hint::after(
            "upgrade the ledger first",
            "git quorum charter upgrade --format 5",
        ),
        CharterError::Policy(PolicyError::Approval(ApprovalError::TooFewHolders { .. })) => {
            Hint::words("ask for fewer approvals, or add somebody who approves, as with --approver")
        }
        CharterError::Policy(PolicyError::Approval(ApprovalError::ForgeBranch)) => {
            Hint::words("let the forge's own rules say which people must approve a pull request")
        }
        CharterError::Policy(PolicyError::NoOverrider) => {
            Hint::words("give `override` to a member, or to a role or kind that a member has")
        }
        CharterError::Policy(PolicyError::TooManyPatterns(..)) => {
            Hint::words("list fewer patterns: one pattern can cover a whole directory")
        }
        CharterError::Policy(PolicyError::Forge(ForgeError::NeedsUpgrade)) => Hint::after(
            "upgrade the ledger first",
            "git quorum charter upgrade --format 4",
        ),
        CharterError::Policy(PolicyError::Forge(ForgeError::NotProtected(_))) => {
            Hint::words("name a branch that `protect` covers")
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
    Some(hint)
}

/// Parses a pattern of protected refs. `main` means `refs/heads/main`.
///
/// Refuses short names that mean another ref to Git. A branch of that name would be protected, and
/// the ref that the user means would not.
pub fn parse_pattern(text: &str) -> Result<RefPattern> {
    let full = if text.starts_with("refs/") {
        text.to_owned()
    } else if text == "@" || text == "HEAD" || text.ends_with("_HEAD") {
        let message = format!("{text} is not a branch: it stands for a commit that changes.");
        let hint = Hint::after(
            "name the branch, such as main; the one that is checked out",
            "git branch --show-current",
        );
        return Err(Error::new(Code::BadRef, message).hint(hint));
    } else if ["heads/", "tags/", "remotes/"]
        .iter()
        .any(|prefix| text.starts_with(prefix))
    {
        let message = format!("{text} can mean refs/{text} and refs/heads/{text}.");
        let hint = format!("write the name in full, as refs/{text}");
        return Err(Error::new(Code::BadRef, message).hint(hint));
    } else {
        format!("refs/heads/{text}")
    };
    full.parse()
        .map_err(|error: RefNameError| Error::new(Code::BadRef, error.to_string()))
}
