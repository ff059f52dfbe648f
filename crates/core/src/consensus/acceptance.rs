//! Acceptance: what a proposal needs before anybody votes for it (`ledger-spec/deciding.md`,
//! section 2). A quorum or the holders of an approval rule must approve it, and so must whoever the
//! charter requires for such a change. The charter's checks must have passed.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use super::casts::Casts;
use super::stances::Support;
use super::tally::{Proposal, Tally};
use super::weakened::version_unless_mutated;
use crate::charter::{
    ApprovalThreshold, Charter, CheckName, Condition, Member, MemberName, TrustedPaths,
};
use crate::id::{EntryId, Oid};
use crate::ledger::{CharterNode, Content, Place};
use crate::mutation::LaterMutation;

/// What a condition of acceptance asks for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[cfg_attr(feature = "schemars", derive(schemars::JsonSchema))]
#[serde(rename_all = "lowercase")]
pub enum ConditionKind {
    /// Approvals by a quorum, or by the holders of the approval rule that takes its place.
    Quorum,
    /// Approvals by the members that a requirement of the charter names.
    Requirement,
    /// Reports that a check of the charter has passed.
    Check,
}

/// A charter, and what it asks of one proposal.
#[derive(Clone, Copy)]
pub(super) struct Conditions<'a> {
    pub(super) tally: &'a Tally,
    pub(super) charter: EntryId,
    pub(super) electorate: &'a Charter,
    pub(super) proposal: &'a Proposal,
    /// The fault domain of the proposal's author. `None` if its charter does not list the author.
    pub(super) author: Option<&'a MemberName>,
    /// Whether retracted approvals and passed checks are left out, and whether
    /// objections count.
    pub(super) must_stand: bool,
    /// The head of a request that passed checks must be about. `None` if any will do.
    head: Option<Oid>,
}

/// A requirement or check of the charter that the proposal touches.
#[derive(Clone, Copy)]
pub(super) struct Touched<'a> {
    pub(super) kind: ConditionKind,
    pub(super) condition: &'a Condition,
}

/// Approvals or passes that count under one charter, for one version of a proposal.
struct CastsFor<'a> {
    version: EntryId,
    casts: &'a Casts,
    charter: &'a Charter,
}

impl Tally {
    /// Returns what a charter asks of a proposal. Returns `None` if the charter is not known.
    pub(super) fn conditions<'a>(
        &'a self,
        charter: EntryId,
        proposal: &'a Proposal,
    ) -> Option<Conditions<'a>> {
        Some(Conditions {
            tally: self,
            charter,
            electorate: &self.dag.charter(charter)?.charter,
            proposal,
            author: self.author_domain(proposal),
            must_stand: false,
            head: None,
        })
    }

    /// Returns who must approve a proposal under a charter. Returns `None` if one of the two is not
    /// known.
    pub fn approval_threshold(
        &self,
        charter: EntryId,
        proposal: EntryId,
    ) -> Option<ApprovalThreshold<'_>> {
        Some(
            self.conditions(charter, self.proposal(proposal)?)?
                .threshold(),
        )
    }

    /// Returns the members whose approvals of a proposal count under a charter, for its quorum or its
    /// approval rule.
    pub fn approvers(&self, charter: EntryId, proposal: EntryId) -> BTreeSet<&MemberName> {
        let Some(proposal) = self.proposal(proposal) else {
            return BTreeSet::new();
        };
        match self.conditions(charter, proposal) {
            Some(conditions) => conditions.approvers(None),
            None => BTreeSet::new(),
        }
    }

    /// Returns the members whose approvals of a change count under a charter: for its quorum or its
    /// approval rule, or for a requirement. Leaves out retracted ones, unless the change is
    /// decided.
    pub fn counted_approvers(&self, charter: EntryId, id: EntryId) -> BTreeSet<&MemberName> {
        let Some(mut conditions) = self
            .proposal(id)
            .and_then(|it| self.conditions(charter, it))
        else {
            return BTreeSet::new();
        };
        if !self.was_decided(self.first_version(id)) {
            conditions = conditions.that_stand();
        }
        let mut names = conditions.approvers(None);
        for touched in conditions.known_touched() {
            if touched.kind == ConditionKind::Requirement {
                let holders = conditions.satisfying(touched, None);
                names.extend(holders.into_iter().map(|it| &it.name));
            }
        }
        names
    }

    /// Returns whether a member's approval would count for the approval rule or a requirement under a
    /// charter only because its fault domain wrote the change under an earlier name. Tools leave such
    /// an approval out (`ledger-spec/duties.md`, "The last word").
    pub fn counts_only_with_new_key(
        &self,
        charter: EntryId,
        id: EntryId,
        name: &MemberName,
    ) -> bool {
        if let Some(proposal) = self.proposal(id)
            && let Some(valid) = self.conditions(charter, proposal)
            && let Some(member) = valid.electorate.member(name)
        {
            return valid.that_stand().conditions_open_to(member)
                < valid.conditions_open_to(member);
        }
        false
    }

    /// Returns whether q voters still approve a change, or each part of a batch, and each undecided
    /// change below it. An override counts as much. An approval rule may accept it with less, but then its code is not trusted with a voter's
    /// key (`ledger-spec/approvals.md`, "Tests").
    pub fn is_approved_by_quorum(&self, id: EntryId) -> bool {
        let charter = self.charter_in_force();
        let mut changes = self
            .parts_or_itself(id)
            .into_iter()
            .chain(self.undecided_below(id));
        changes.all(|change| {
            let conditions = self
                .proposal(change)
                .and_then(|it| self.conditions(charter, it));
            conditions.is_some_and(|it| it.that_stand().has_quorum_of_voters())
        })
    }
}

impl<'a> Conditions<'a> {
    /// Leaves out approvals and passed checks that were retracted, and respects objections. Tools
    /// do so, rules of validity do not.
    pub(crate) fn that_stand(self) -> Self {
        Self {
            must_stand: true,
            ..self
        }
    }

    /// Returns who must approve the proposal.
    pub(super) fn threshold(&self) -> ApprovalThreshold<'a> {
        self.threshold_under(self.electorate)
    }

    fn threshold_under(&self, charter: &'a Charter) -> ApprovalThreshold<'a> {
        if self.proposal.slot.subject.is_charter() {
            charter.approval_of_charters()
        } else {
            charter.approval_of_changes()
        }
    }

    /// Returns whether a proposal that is no batch meets condition 1 of acceptance.
    pub(super) fn is_approved(&self, at: Option<Place>) -> bool {
        self.has_approvals(at) || self.is_exempt()
    }

    /// Returns whether it meets that condition by approvals or by an override.
    pub(super) fn has_approvals(&self, at: Option<Place>) -> bool {
        self.threshold().is_met_by(self.approvers(at))
            || !self.overrides(at).is_empty()
            || (LaterMutation::ApprovalRule.is_active() && self.has_quorum_of_voters())
    }

    fn has_quorum_of_voters(&self) -> bool {
        if self.threshold().is_quorum() {
            return self.threshold().is_met_by(self.approvers(None))
                || !self.overrides(None).is_empty();
        }
        let judges = self.judges();
        let voters = self
            .electorate
            .voters()
            .filter(|it| judges.contains(&it.name));
        voters.filter(|it| self.approval_by(it).stands()).count() >= self.electorate.threshold().q
            || !self.overrides(None).is_empty()
    }

    /// Leaves out the members whose last report on a check is about another head.
    pub(super) fn on_head(self, head: Oid) -> Self {
        Self {
            head: Some(head),
            ..self
        }
    }

    /// Counts approvals and passed checks even if they were retracted.
    pub(super) fn ever_given(self) -> Self {
        Self {
            must_stand: false,
            ..self
        }
    }

    /// Returns whether the proposal is accepted by statements that are known to the statement at
    /// `at`. If `at` is `None`, all statements are known.
    pub(crate) fn are_met(&self, at: Option<Place>) -> bool {
        self.are_met_without(None, at)
    }

    /// Returns whether everybody has approved the proposal who must. Leaves out checks.
    pub(crate) fn are_approvals_met(&self) -> bool {
        self.are_met_without(Some(ConditionKind::Check), None)
    }

    /// Returns whether all conditions are met, apart from those of the kind `left_out`.
    fn are_met_without(&self, left_out: Option<ConditionKind>, at: Option<Place>) -> bool {
        if self.is_batch() {
            return self.are_met_by_batch(left_out, at);
        }
        let Some(touched) = self.touched() else {
            return false;
        };
        let mut asked = touched.into_iter();
        self.can_be_met()
            && self.is_approved(at)
            && asked.all(|touched| Some(touched.kind) == left_out || self.is_met(touched, at))
            && self.objections().is_empty()
    }

    fn are_met_by_batch(&self, left_out: Option<ConditionKind>, at: Option<Place>) -> bool {
        let Some(parts) = self.parts() else {
            return false;
        };
        if !self.electorate.rules().carry_over {
            return false;
        }
        if !self.checks_batches() {
            return parts.iter().all(|part| part.are_met_without(left_out, at));
        }
        let checks = Some(ConditionKind::Check);
        self.can_be_met()
            && parts.iter().all(|part| part.are_met_without(checks, at))
            && (left_out == checks
                || self
                    .checks_of_batch()
                    .into_iter()
                    .all(|check| self.is_met(check, at)))
    }

    /// Returns whether checks must pass on a batch itself, and not on its parts.
    pub(super) fn checks_batches(&self) -> bool {
        version_unless_mutated(self.electorate).checks_batches
    }

    /// Returns the checks that a batch or one of its parts touches, by name.
    pub(super) fn checks_of_batch(&self) -> Vec<Touched<'a>> {
        let id = self.proposal.id;
        let ids = self.tally.parts(id).iter().chain([&id]);
        let contents: Vec<_> = ids.filter_map(|id| self.tally.content_of(*id)).collect();
        let mut checks = Vec::new();
        for condition in &self.electorate.rules().checks {
            if contents.iter().any(|content| touches(*content, condition)) {
                let kind = ConditionKind::Check;
                checks.push(Touched { kind, condition });
            }
        }
        checks
    }

    pub(super) fn is_batch(&self) -> bool {
        !self.tally.parts(self.proposal.id).is_empty()
    }

    /// Returns what the charter asks of each part of a batch. Returns `None` if a part is not known.
    pub(super) fn parts(&self) -> Option<Vec<Self>> {
        let mut conditions = Vec::new();
        for part in self.tally.parts(self.proposal.id) {
            let part = self.tally.proposal(*part)?;
            conditions.push(Self {
                must_stand: self.must_stand,
                ..self.tally.conditions(self.charter, part)?
            });
        }
        Some(conditions)
    }

    /// Returns whether the charter can judge the proposal.
    ///
    /// A proposal names the requirements and checks that it touches. It does so for the charter
    /// under which it was made. If another charter has others, or has them for other paths, the
    /// names say nothing. So nobody can evade a new requirement with an old proposal.
    pub(crate) fn can_be_met(&self) -> bool {
        if !self.is_batch() {
            return self.has_same_scopes();
        }
        let Some(parts) = self.parts() else {
            return false;
        };
        parts.iter().all(Self::can_be_met) && (!self.checks_batches() || self.has_same_scopes())
    }

    pub(super) fn has_same_scopes(&self) -> bool {
        if self.proposal.charter == self.charter {
            return true;
        }
        let made_under = self.tally.dag.charter(self.proposal.charter);
        made_under.is_some_and(|node| node.charter.has_the_scopes_of(self.electorate))
    }

    /// Returns the members whose approvals are known, and count for the quorum or the approval rule.
    /// Those of a batch are those of the part that has the least.
    pub(crate) fn approvers(&self, at: Option<Place>) -> BTreeSet<&'a MemberName> {
        if self.is_batch() {
            let parts = self.parts().unwrap_or_default();
            let of_parts = parts.iter().map(|part| part.approvers(at));
            let least = of_parts.min_by_key(|it| self.threshold().weight(it.iter().copied()));
            return least.unwrap_or_default();
        }
        let mut approvers = BTreeSet::new();
        for member in self.known(self.approvals(), at, None) {
            let stands = !self.must_stand || self.approval_by(member).stands();
            if stands && self.counts_for_threshold(member) {
                approvers.insert(&member.name);
            }
        }
        approvers
    }

    pub(super) fn judges(&self) -> BTreeSet<&'a MemberName> {
        self.tally.judges(self.proposal.id)
    }

    pub(super) fn approval_by(&self, member: &Member) -> Support {
        self.tally.approval_by(&member.name, self.proposal.id)
    }

    /// Returns whether the member's approval counts for the quorum, or for the approval rule.
    pub(crate) fn counts_for_threshold(&self, member: &Member) -> bool {
        self.threshold().accepts(member, self.author_as_of(member))
    }

    /// Returns whether the approval rule leaves out what the member says at `at`, because its fault
    /// domain proposed the same change before. A quorum never does.
    pub(super) fn is_earlier_author_for_rule(&self, member: &Member, at: Option<Place>) -> bool {
        self.threshold().rule().is_some_and(|it| it.not_author)
            && self.has_proposed_before(member, at)
    }

    /// Returns whether the member's approval counts for a requirement that the proposal touches.
    pub(crate) fn counts_for_requirement(&self, member: &Member) -> bool {
        let mut touched = self.known_touched().into_iter();
        touched.any(|touched| {
            touched.kind == ConditionKind::Requirement && self.is_holder(touched, member)
        })
    }

    /// Returns for how many conditions the member's next approval would count.
    fn conditions_open_to(&self, member: &Member) -> usize {
        let counts_for_rule =
            self.counts_for_threshold(member) && !self.is_earlier_author_for_rule(member, None);
        let requirements = self.known_touched().into_iter().filter(|it| {
            it.kind == ConditionKind::Requirement
                && self.is_holder(*it, member)
                && !self.is_earlier_author(it.condition, member, None)
        });
        usize::from(counts_for_rule) + requirements.count()
    }

    /// Returns whether the charter has a check of this name on which the member may report.
    pub(crate) fn may_report(&self, member: &Member, check: &CheckName) -> bool {
        let mut checks = self.electorate.rules().checks.iter();
        checks.any(|condition| condition.name == *check && condition.accepts(member, self.author))
    }

    /// Returns whether the member's approval or report counts for the condition.
    pub(super) fn is_holder(&self, touched: Touched<'_>, member: &Member) -> bool {
        touched.condition.accepts(member, self.author_as_of(member))
    }

    /// Returns the author's fault domain under the name that it has for this member. Only tools know
    /// that a new key has renamed it.
    fn author_as_of<'m>(&self, member: &'m Member) -> Option<&'m MemberName>
    where
        'a: 'm,
    {
        let earlier = self.earlier_domains(member);
        if self.author.is_some_and(|it| earlier.contains(&it)) {
            return Some(&member.domain);
        }
        self.author
    }

    /// Returns the earlier names of a member's fault domain. Rules of validity know none.
    fn earlier_domains(&self, member: &Member) -> Vec<&'a MemberName> {
        if !self.must_stand {
            return Vec::new();
        }
        self.tally.earlier_domains(self.charter, &member.domain)
    }

    /// Returns whether the condition leaves out what the member says at `at`, because its fault
    /// domain proposed the same change before. `None` stands for the member's next statement.
    pub(super) fn is_earlier_author(
        &self,
        condition: &Condition,
        member: &Member,
        at: Option<Place>,
    ) -> bool {
        condition.not_author && self.has_proposed_before(member, at)
    }

    fn has_proposed_before(&self, member: &Member, at: Option<Place>) -> bool {
        if !version_unless_mutated(self.electorate).knows_earlier_authors {
            return false;
        }
        let has_proposed = |domain| self.tally.is_earlier_author(domain, self.proposal, at);
        has_proposed(&member.domain) || self.earlier_domains(member).into_iter().any(has_proposed)
    }

    /// Returns the requirements and checks that the proposal touches. Returns `None` if the charter
    /// lacks one of them: nobody can satisfy that one.
    fn touched(&self) -> Option<Vec<Touched<'a>>> {
        let known = self.known_touched();
        let Content::Ref(change) = self.tally.content(self.proposal) else {
            return Some(known);
        };
        let names_rule = !self.electorate.trust().is_empty()
            && change.touches.contains(&TrustedPaths::name_of_rule());
        (known.len() + usize::from(names_rule) == change.touches.len()).then_some(known)
    }

    /// Returns the requirements and checks of the charter that the proposal touches, by name.
    pub(super) fn known_touched(&self) -> Vec<Touched<'a>> {
        let content = self.tally.content(self.proposal);

        let rules = self.electorate.rules();
        let mut touched = Vec::new();
        for (kind, conditions) in [
            (ConditionKind::Requirement, &rules.requirements),
            (ConditionKind::Check, &rules.checks),
        ] {
            for condition in conditions {
                if touches(content, condition) {
                    touched.push(Touched { kind, condition });
                }
            }
        }
        touched.sort_by_key(|touched| &touched.condition.name);
        touched
    }

    fn is_met(&self, touched: Touched<'a>, at: Option<Place>) -> bool {
        let by = self.satisfying(touched, at);
        let domains: BTreeSet<_> = by.iter().map(|member| &member.domain).collect();
        domains.len() >= touched.condition.count
    }

    /// Returns the members whose known approvals or passes satisfy the condition.
    pub(super) fn satisfying(&self, touched: Touched<'a>, at: Option<Place>) -> Vec<&'a Member> {
        let Touched { kind, condition } = touched;
        let casts = match kind {
            ConditionKind::Check => self.passes(&condition.name),
            ConditionKind::Quorum | ConditionKind::Requirement => self.approvals(),
        };
        let mut members = self.known(casts, at, Some(condition));
        members.retain(|member| {
            let stands = !self.must_stand || self.support_by(touched, member).stands();
            stands && self.is_holder(touched, member)
        });
        members
    }

    /// Returns how the member's approval stands, or its report on the check.
    pub(super) fn support_by(&self, touched: Touched<'_>, member: &Member) -> Support {
        let Touched { kind, condition } = touched;
        let proposal = self.proposal.id;
        match kind {
            ConditionKind::Check if self.is_about_another_head(&condition.name, member) => {
                Support::default()
            }
            ConditionKind::Check => self.tally.pass_by(&member.name, &condition.name, proposal),
            ConditionKind::Quorum | ConditionKind::Requirement => self.approval_by(member),
        }
    }

    /// An owner waives a check with a report that names no head, and that holds for every head.
    fn is_about_another_head(&self, check: &CheckName, member: &Member) -> bool {
        let Some(head) = self.head else {
            return false;
        };
        let id = self.proposal.id;
        let reported = self.tally.last_reported_head(id, check, &member.name);
        let is_waiver = self.electorate.policy().may_override(member)
            && reported == self.tally.ref_change(id).and_then(|change| change.to);
        reported != Some(head) && !is_waiver
    }

    /// Returns the approvals of the proposal under the charter. If the charter carries approvals
    /// over, adds those of other versions and those under earlier charters.
    fn approvals(&self) -> Vec<CastsFor<'a>> {
        let (tally, own) = (self.tally, self.proposal.id);
        let versions: Vec<_> = if self.electorate.rules().carry_over {
            tally.versions(own).collect()
        } else {
            vec![own]
        };
        let mut approvals = Vec::new();
        for (charter, node) in self.carried_charters() {
            for version in &versions {
                if let Some(casts) = tally.approvals.get(&(charter, *version)) {
                    approvals.push(CastsFor {
                        version: *version,
                        casts,
                        charter: &node.charter,
                    });
                }
            }
        }
        approvals
    }

    /// Returns the charters under which an approval can have been made that counts here.
    pub(super) fn carried_charters(
        &self,
    ) -> impl Iterator<Item = (EntryId, &'a CharterNode)> + use<'a> {
        let (tally, own) = (self.tally, self.charter);
        let carries_over = self.electorate.rules().carry_over;
        // Nobody approved the proposal under a charter that is older than its first version.
        let first = tally.proposal(tally.first_version(self.proposal.id));
        let made_under = first.and_then(|first| tally.dag.charter(first.charter));
        let oldest = made_under.map_or(0, |node| node.depth);
        let lineage = tally.dag.lineage(own);
        lineage.take_while(move |(id, node)| *id == own || (carries_over && node.depth >= oldest))
    }

    /// Returns the reports that a check has passed on this version of the proposal. Other versions
    /// lead to other files.
    fn passes(&self, check: &CheckName) -> Vec<CastsFor<'a>> {
        let version = self.proposal.id;
        let passes = self.tally.passes.get(&(self.charter, version));
        match passes.and_then(|passes| passes.get(check)) {
            Some(casts) => vec![CastsFor {
                version,
                casts,
                charter: self.electorate,
            }],
            None => Vec::new(),
        }
    }

    /// Returns the members behind the approvals or passes that are known to the statement at `at`.
    /// Leaves out those that were no holders of the condition when they spoke. `None` stands for
    /// the quorum or the approval rule. Returns each member once, as the charter has it now.
    fn known(
        &self,
        casts: Vec<CastsFor<'a>>,
        at: Option<Place>,
        condition: Option<&Condition>,
    ) -> Vec<&'a Member> {
        let mut members = BTreeMap::new();
        for given in casts {
            for name in given.casts.supporters(given.version) {
                let (Some(then), Some(now)) =
                    (given.charter.member(name), self.electorate.member(name))
                else {
                    continue;
                };
                let counts =
                    given
                        .casts
                        .is_cast_at(&self.tally.dag, name, at, |place| match condition {
                            None => {
                                (self.threshold_under(given.charter).is_held_by(then)
                                    || LaterMutation::RuleUnderBoth.is_active())
                                    && !self.is_earlier_author_for_rule(now, Some(place))
                            }
                            Some(condition) => {
                                condition.by.include(then)
                                    && !self.is_earlier_author(condition, now, Some(place))
                            }
                        });
                if counts {
                    members.insert(name, now);
                }
            }
        }
        members.into_values().collect()
    }
}

fn touches(content: Content<'_>, condition: &Condition) -> bool {
    match content {
        Content::Charter(_) => condition.charter,
        Content::Answer(_) => false,
        Content::Ref(change) => change.touches.binary_search(&condition.name).is_ok(),
    }
}
