//! Changes of the charter, one at a time: a member more or less, another key, a protected ref, a
//! rule. Turns the charter in force into the next one. Knows no files and no command line.

use git_quorum_core::charter::ApprovalError;
use git_quorum_core::charter::{
    Charter, CharterError, Condition, Forge, History, Holders, Member, MemberName, PathPattern,
    Policy, PolicyError, PublicKey, RefPattern, Removal, Threshold, TrustError, TrustedPaths,
    Workflow, WorkflowError,
};
use git_quorum_repository::hint::Hint;

use super::approvals::{Approvals, is_by_approvers};
use super::file::{RulesInput, assemble_in, broken_rule};
use super::forge::with_forge;
use super::model_roles::share_roles_of_models;
use super::policy::covers_example;
use super::workflow::{drop_step, edit_step};
use crate::approver::APPROVER;
use crate::code::Code;
use crate::error::{Error, Result};
use crate::hints;

/// One change of the charter.
#[derive(Debug, Clone)]
pub enum CharterEdit {
    /// Adds a member.
    AddMember(Member),
    /// Removes a member. Its name and its key can never be used again.
    RemoveMember(MemberName),
    /// Gives a member another key. Because a name belongs to one key for ever, the member also gets
    /// another name.
    Rotate {
        /// The present name.
        member: MemberName,
        /// The next name.
        name: MemberName,
        /// The next key.
        key: PublicKey,
    },
    /// Protects a ref.
    Protect(RefPattern),
    /// Ends the protection of a ref.
    Unprotect(RefPattern),
    /// Adds a requirement, or replaces the one of the same name.
    Require(Condition),
    /// Adds a check, or replaces the one of the same name.
    Check(Condition),
    /// Removes a requirement or a check.
    Drop(MemberName),
    /// Changes rules. `None` leaves a rule as it is.
    Set {
        /// Whether approvals from the proposer's own fault domain count.
        own_approval_counts: Option<bool>,
        /// Whether approvals of a proposal count for the same change on a later decision.
        carry_over: Option<bool>,
        /// Whether one fault domain may hold more votes than may fail together.
        allow_concentrated_domains: Option<bool>,
        /// The round timeout, in seconds.
        patience_seconds: Option<u64>,
    },
    /// Sets the shell command of a check.
    Run(MemberName, String),
    /// Sets the steps that come before a requirement or check.
    After(MemberName, Vec<MemberName>),
    /// Makes changes that touch this requirement cite a decided answer.
    AskForAnswer(MemberName),
    /// Sets the paths that are merged line by line.
    Lines(Vec<PathPattern>),
    /// Sets the steps that come before the reviews of the quorum.
    ReviewAfter(Vec<MemberName>),
    /// Makes several changes in this order. Only the result must be a valid charter.
    Several(Vec<CharterEdit>),
    /// Sets the shape of the history.
    History(History),
    /// Sets the paths that `lines` does not cover.
    LinesExcept(Vec<PathPattern>),
    /// Sets the paths in which two insertions at one place both stay. Adds a pattern to `lines` if
    /// `lines` does not cover it.
    Lists(Vec<PathPattern>),
    /// Sets whether one rejection stops a change.
    Objections(bool),
    /// Sets the holders of `override`. `None` means nobody.
    Override(Option<Holders>),
    /// Sets the paths whose changes need no approval.
    Trust(TrustedPaths),
}

/// The thresholds of the next charter.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Thresholds {
    /// `None` keeps a quorum that is larger than the smallest one, and otherwise takes the smallest.
    pub quorum: Option<usize>,
    /// `None` keeps the approval rules. If `--approvals` wrote them, they follow the approvers.
    pub approvals: Option<Approvals>,
}

/// The parts of a charter while they change.
struct CharterParts {
    members: Vec<Member>,
    protect: Vec<RefPattern>,
    rules: RulesInput,
    workflow: Workflow,
    policy: Policy,
    forge: Forge,
}

impl CharterEdit {
    /// A title for reviewers.
    pub fn title(&self) -> String {
        match self {
            Self::AddMember(member) => format!("Add {}", member.name),
            Self::RemoveMember(name) => format!("Remove {name}"),
            Self::Rotate { member, name, .. } => format!("Replace {member} by {name}"),
            Self::Protect(pattern) => format!("Protect {pattern}"),
            Self::Unprotect(pattern) => format!("End the protection of {pattern}"),
            Self::Require(condition) => format!("Require {}", condition.name),
            Self::Check(condition) => format!("Ask for the check {}", condition.name),
            Self::Drop(name) => format!("No longer ask for {name}"),
            Self::Set { .. }
            | Self::Lines(_)
            | Self::ReviewAfter(_)
            | Self::History(_)
            | Self::LinesExcept(_)
            | Self::Lists(_)
            | Self::Objections(_)
            | Self::Trust(_)
            | Self::Override(_) => "Change rules".to_owned(),
            Self::Run(name, _) => format!("Change the command of {name}"),
            Self::After(name, _) | Self::AskForAnswer(name) => format!("Change the step {name}"),
            Self::Several(edits) => edits.first().map(Self::title).unwrap_or_default(),
        }
    }

    /// Returns the charter after this change. `quorum` is the next quorum. `None` keeps a quorum
    /// that is larger than the smallest one, and otherwise takes the smallest one. `removed` lists
    /// former members, given the next members.
    pub fn apply(
        &self,
        charter: &Charter,
        quorum: Option<usize>,
        removed: impl FnOnce(&[Member]) -> Vec<Removal>,
    ) -> Result<Charter> {
        let thresholds = Thresholds {
            quorum,
            approvals: None,
        };
        self.apply_with(charter, thresholds, removed)
    }

    /// The same as [`CharterEdit::apply`], and also sets how many approvals a change needs.
    pub(crate) fn apply_with(
        &self,
        charter: &Charter,
        thresholds: Thresholds,
        removed: impl FnOnce(&[Member]) -> Vec<Removal>,
    ) -> Result<Charter> {
        let mut draft = CharterParts {
            members: charter.members().to_vec(),
            protect: charter.protected().to_vec(),
            rules: RulesInput::of(charter),
            workflow: charter.workflow().clone(),
            policy: charter.policy().clone(),
            forge: charter.forge().clone(),
        };
        draft.change(self)?;
        draft.rules.quorum = thresholds.quorum.or(draft.rules.quorum);
        if let Some(approvals) = thresholds.approvals.or_else(|| Approvals::of(charter)) {
            draft.policy.approval = approvals.rules_for(&draft.members);
            // Otherwise an author could ask the next approver after each rejection.
            draft.policy.objections |= is_by_approvers(&draft.policy.approval)
                && !is_by_approvers(&charter.policy().approval)
                && !self.includes(|it| matches!(it, Self::Objections(_)));
        }
        share_roles_of_models(
            charter,
            &mut draft.members,
            &draft.rules.requirements,
            &draft.policy,
        );
        let removed = removed(&draft.members);
        let carries_over = draft.rules.carry_over;
        let moves_override = draft.policy.overriders != charter.policy().overriders;
        let changed = assemble_in(
            charter.version(),
            (draft.members, draft.protect, removed),
            (draft.rules, draft.workflow, draft.policy),
        );
        let next = changed.map_err(|error| {
            let hint = match &error {
                CharterError::Workflow(WorkflowError::NoMergeCheck(count)) => {
                    hint_for_lines(carries_over, *count)
                }
                CharterError::Policy(PolicyError::NoOverrider) if !moves_override => Hint::after(
                    "first give it to another member, or end it",
                    "git quorum charter set --no-override",
                ),
                CharterError::Policy(PolicyError::Approval(ApprovalError::TooFewHolders {
                    ..
                })) if thresholds.approvals.is_none() => Hint::after(
                    "first add somebody who approves, or ask for fewer approvals",
                    "git quorum charter set --approvals N",
                ),
                CharterError::Policy(PolicyError::Trust(_)) if !charter.trust().is_empty() => {
                    Hint::after("first end the trust", "git quorum charter trust --remove")
                }
                CharterError::Policy(PolicyError::Trust(TrustError::NoRule)) => Hint::after(
                    "first let single members approve, which needs format version 5",
                    "git quorum charter set --approvals 1",
                ),
                CharterError::Policy(PolicyError::Trust(TrustError::NoCheck(count))) => Hint::after(
                    "ask for such a check first",
                    format!("git quorum charter require-check tests --kind KIND --count {count} --run COMMAND"),
                ),
                CharterError::Unsatisfiable { name, .. } if moves_override => Hint::after(
                    "so few holders suffice only while they hold `override`; first",
                    format!("git quorum charter unrequire {name}"),
                ),
                CharterError::Unsatisfiable { name, .. } if name.as_str().starts_with(APPROVER) => {
                    Hint::after(
                        "first add an approver, or end that requirement",
                        format!("git quorum charter unrequire {name}"),
                    )
                }
                _ => return broken_rule(&error),
            };
            broken_rule(&error).hint(hint)
        })?;
        // Only a protected branch has a mode.
        draft.forge.branches.retain(|it| next.protects(&it.name));
        draft
            .forge
            .accounts
            .retain(|it| next.member(&it.member).is_some());
        with_forge(next, draft.forge)
    }

    /// Returns whether this change, or one of its parts, is one of those that `is_meant` selects.
    pub(super) fn includes(&self, is_meant: fn(&Self) -> bool) -> bool {
        match self {
            Self::Several(edits) => edits.iter().any(|edit| edit.includes(is_meant)),
            _ => is_meant(self),
        }
    }
}

/// What helps if `lines` lacks `carry_over`, or its check.
fn hint_for_lines(carries_over: bool, count: usize) -> Hint {
    if !carries_over {
        return Hint::words("merge lines only together with --carry-over true");
    }
    Hint::after(
        "ask for such a check first",
        format!(
            "git quorum charter require-check tests --kind KIND --not-author --count {count} --run COMMAND"
        ),
    )
}

impl CharterParts {
    fn change(&mut self, edit: &CharterEdit) -> Result<()> {
        match edit {
            CharterEdit::AddMember(member) => self.members.push(member.clone()),
            CharterEdit::RemoveMember(name) => {
                self.take_member(name)?;
            }
            CharterEdit::Rotate { member, name, key } => {
                let old = self.take_member(member)?;
                let domain = if old.domain == *member {
                    name.clone()
                } else {
                    old.domain
                };
                self.members.push(Member {
                    domain,
                    key: *key,
                    name: name.clone(),
                    ..old
                });
                for holders in self.all_holders() {
                    if *holders == Holders::Member(member.clone()) {
                        *holders = Holders::Member(name.clone());
                    }
                }
                for listed in &mut self.forge.accounts {
                    if listed.member == *member {
                        listed.member = name.clone();
                    }
                }
            }
            CharterEdit::Protect(pattern) => self.protect.push(pattern.clone()),
            CharterEdit::Unprotect(pattern) => {
                let before = self.protect.len();
                self.protect.retain(|known| known != pattern);
                if self.protect.len() == before {
                    return Err(not_listed("protected ref", pattern));
                }
            }
            CharterEdit::Require(condition) => {
                replace(&mut self.rules.requirements, condition);
            }
            CharterEdit::Check(condition) => replace(&mut self.rules.checks, condition),
            CharterEdit::Run(name, command) => {
                edit_step(&mut self.workflow, name, |step| {
                    step.run = Some(command.clone())
                });
            }
            CharterEdit::After(name, before) => {
                edit_step(&mut self.workflow, name, |step| {
                    step.after.clone_from(before)
                });
            }
            CharterEdit::AskForAnswer(name) => {
                edit_step(&mut self.workflow, name, |step| step.answer = true);
            }
            CharterEdit::Lines(paths) => self.workflow.lines.clone_from(paths),
            CharterEdit::ReviewAfter(before) => self.workflow.review_after.clone_from(before),
            CharterEdit::History(history) => self.policy.history = *history,
            CharterEdit::LinesExcept(paths) => self.policy.lines_except.clone_from(paths),
            CharterEdit::Lists(paths) => {
                self.policy.lists.clone_from(paths);
                let mut outside = paths.clone();
                outside.retain(|pattern| !covers_example(&self.workflow.lines, pattern));
                self.workflow.lines.extend(outside);
            }
            CharterEdit::Objections(objections) => self.policy.objections = *objections,
            CharterEdit::Override(holders) => self.policy.overriders.clone_from(holders),
            CharterEdit::Trust(trust) => self.policy.trust.clone_from(trust),
            CharterEdit::Several(edits) => {
                for edit in edits {
                    self.change(edit)?;
                }
            }
            CharterEdit::Drop(name) => {
                drop_step(&mut self.workflow, name);
                let rules = &mut self.rules;
                let before = rules.requirements.len() + rules.checks.len();
                for list in [&mut rules.requirements, &mut rules.checks] {
                    list.retain(|condition| condition.name != *name);
                }
                if rules.requirements.len() + rules.checks.len() == before {
                    return Err(not_listed("requirement or check", name));
                }
            }
            CharterEdit::Set {
                own_approval_counts,
                carry_over,
                allow_concentrated_domains,
                patience_seconds,
            } => {
                let rules = &mut self.rules;
                rules.own_approval_counts =
                    own_approval_counts.unwrap_or(rules.own_approval_counts);
                rules.carry_over = carry_over.unwrap_or(rules.carry_over);
                rules.allow_concentrated_domains =
                    allow_concentrated_domains.unwrap_or(rules.allow_concentrated_domains);
                rules.patience_seconds = patience_seconds.unwrap_or(rules.patience_seconds);
            }
        }
        Ok(())
    }

    /// Returns the holders of each requirement, check and approval rule, and of `override`.
    fn all_holders(&mut self) -> impl Iterator<Item = &mut Holders> {
        let conditions = self
            .rules
            .requirements
            .iter_mut()
            .chain(&mut self.rules.checks);
        let approval = &mut self.policy.approval;
        let rules = approval.changes.iter_mut().chain(&mut approval.charter);
        conditions
            .map(|it| &mut it.by)
            .chain(rules.filter_map(|it| it.by.as_mut()))
            .chain(&mut self.policy.overriders)
    }

    fn take_member(&mut self, name: &MemberName) -> Result<Member> {
        let Some(place) = self.members.iter().position(|member| member.name == *name) else {
            return Err(no_such_member(name));
        };
        Ok(self.members.remove(place))
    }
}

impl RulesInput {
    /// The rules of a charter. Leaves the quorum to its default if it is the smallest one.
    pub(crate) fn of(charter: &Charter) -> Self {
        let (rules, threshold) = (charter.rules(), charter.threshold());
        let is_smallest = Threshold::of(threshold.n).q == threshold.q;
        Self {
            quorum: if is_smallest { None } else { Some(threshold.q) },
            own_approval_counts: rules.own_approval_counts,
            allow_concentrated_domains: rules.allow_concentrated_domains,
            carry_over: rules.carry_over,
            patience_seconds: rules.patience_seconds,
            requirements: rules.requirements.clone(),
            checks: rules.checks.clone(),
        }
    }
}

fn replace(list: &mut Vec<Condition>, condition: &Condition) {
    list.retain(|known| known.name != condition.name);
    list.push(condition.clone());
}

pub(super) fn no_such_member(name: &MemberName) -> Error {
    let message = format!("The charter in force has no member {name}.");
    Error::new(Code::NoSuchMember, message).hint(hints::show_charter())
}

fn not_listed(what: &str, name: &impl std::fmt::Display) -> Error {
    let message = format!("The charter in force has no {what} {name}.");
    Error::new(Code::NotFound, message).hint(hints::show_charter())
}

#[cfg(test)]
mod tests {
    use git_quorum_repository::wording::charter_changes;

    use super::*;
    use crate::charter::file::assemble;
    use crate::charter::file::tests::member;

    fn four() -> Charter {
        let members = ["alice", "bob", "carol", "dave"].iter().zip(1..);
        let members = members.map(|(name, seed)| member(name, seed)).collect();
        let protect = vec!["refs/heads/main".parse().unwrap()];
        assemble(members, protect, Vec::new(), RulesInput::default()).unwrap()
    }

    fn changes(edit: &CharterEdit, quorum: Option<usize>) -> Vec<String> {
        let before = four();
        let after = edit.apply(&before, quorum, |_| Vec::new()).unwrap();
        charter_changes(&before, &after)
    }

    #[test]
    fn the_smallest_quorum_follows_the_number_of_members() {
        let add = CharterEdit::AddMember(member("erin", 9));
        assert!(changes(&add, None)[0].starts_with("the quorum is 4 of 5"));
        assert!(changes(&add, Some(5))[0].starts_with("the quorum is 5 of 5"));
        let remove = CharterEdit::RemoveMember("dave".parse().unwrap());
        assert!(changes(&remove, None)[0].starts_with("the quorum is 2 of 3"));
    }

    #[test]
    fn a_new_key_comes_with_a_new_name_and_takes_over_everything_else() {
        let by_dave = Condition {
            by: Holders::Member("dave".parse().unwrap()),
            charter: false,
            count: 1,
            name: "docs".parse().unwrap(),
            not_author: false,
            paths: vec!["docs/".parse().unwrap()],
            refs: Vec::new(),
        };
        let require = CharterEdit::Require(by_dave);
        let with_rule = require.apply(&four(), None, |_| Vec::new()).unwrap();
        let rotate = CharterEdit::Rotate {
            member: "dave".parse().unwrap(),
            name: "dave-2".parse().unwrap(),
            key: member("x", 9).key,
        };
        let after = rotate.apply(&with_rule, None, |_| Vec::new()).unwrap();
        assert_eq!(after.threshold(), with_rule.threshold());
        let by = &after.rules().requirements[0].by;
        assert_eq!(*by, Holders::Member("dave-2".parse().unwrap()));
        assert_eq!(after.members()[3].domain.as_str(), "dave-2");
        assert!(rotate.apply(&after, None, |_| Vec::new()).is_err());
    }

    #[test]
    fn removing_something_that_the_charter_lacks_is_an_error() {
        let edits = [
            CharterEdit::RemoveMember("nobody".parse().unwrap()),
            CharterEdit::Unprotect("refs/heads/x".parse().unwrap()),
            CharterEdit::Drop("nothing".parse().unwrap()),
        ];
        for edit in edits {
            assert!(edit.apply(&four(), None, |_| Vec::new()).is_err());
        }
    }
}
