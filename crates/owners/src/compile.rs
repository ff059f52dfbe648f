//! Turns what files of owners say into requirements and checks of a charter.
//!
//! In a file of owners the last line that means a path decides. In a charter every requirement
//! applies whose paths a change touches, and there are no exceptions. So:
//!
//! - A line asks for nothing if one later line means all of its paths.
//! - Every other line becomes a part of a requirement. Lines with the same owners share one.
//! - If later lines name others for some paths of a line, the draft asks for both there. A remark
//!   says so. With `exact`, the draft leaves such a line out instead.
//!
//! So without `exact`, the requirements ask for everything that the lines ask for.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::Serialize;

use crate::names::{Names, plain};
use crate::ownership::{
    Effect, LISTED, Owner, OwnerLine, Ownership, Place, RefRules, Remark, Section, listed,
};
use git_quorum_core::charter::{
    Charter, Condition, Holders, MemberKind, MemberName, PathPattern, RefPattern, limits,
};

/// How many roles a sentence lists.
const SHOWN_ROLES: usize = 20;

/// What to add to a charter.
#[derive(Debug, Default)]
pub struct Draft {
    /// Refs to protect.
    pub protect: Vec<RefPattern>,
    /// Requirements.
    pub requirements: Vec<DraftCondition>,
    /// Checks.
    pub checks: Vec<DraftCondition>,
    /// The roles that the requirements ask for.
    pub roles: Vec<ImportedRole>,
    /// What must be done before the charter can be proposed, in sentences.
    pub to_do: Vec<String>,
    /// Where the draft does not say the same as its source.
    pub remarks: Vec<Remark>,
}

/// A requirement or a check, and where it comes from.
#[derive(Debug)]
pub struct DraftCondition {
    /// The requirement or check.
    pub condition: Condition,
    /// The lines, or the name, that it stands for.
    pub origin: String,
}

/// A role that stands for owners.
#[derive(Debug, Clone, Serialize, JsonSchema)]
pub struct ImportedRole {
    /// The role.
    pub role: MemberName,
    /// The owners that it stands for. Each of them may approve.
    pub stands_for: String,
    /// The members that have the role.
    pub members: Vec<MemberName>,
    /// From how many fault domains members with the role must come.
    pub domains: usize,
}

/// Lines of one section that ask for the same approvals.
struct Group<'a> {
    first: &'a OwnerLine,
    lines: Vec<&'a OwnerLine>,
}

struct Compiler<'a> {
    in_force: Option<&'a Charter>,
    exact: bool,
    /// Names of requirements and checks.
    names: Names,
    /// Names of roles that stand for owners.
    role_names: Names,
    roles: BTreeMap<BTreeSet<Owner>, MemberName>,
    draft: Draft,
}

/// Compiles what files of owners say. `in_force` is the charter that the draft starts from.
pub fn compile(ownership: Ownership, in_force: Option<&Charter>, exact: bool) -> Draft {
    let known = in_force
        .into_iter()
        .flat_map(|charter| charter.rules().conditions());
    let mut compiler = Compiler {
        in_force,
        exact,
        names: Names(known.map(|condition| condition.name.clone()).collect()),
        role_names: Names::default(),
        roles: BTreeMap::new(),
        draft: Draft {
            remarks: ownership.remarks,
            ..Draft::default()
        },
    };
    for section in &ownership.sections {
        compiler.add_section(section);
    }
    for rules in &ownership.refs {
        compiler.add_refs(rules);
        if rules.wants_owners && ownership.sections.is_empty() {
            let text = "Owners of code must approve. Import the file that lists them too.";
            compiler.remark(&rules.place, Effect::Laxer, text);
        }
    }
    compiler.finish()
}

impl OwnerLine {
    /// Whether approvals that satisfy this line satisfy the other one too.
    fn implies(&self, other: &Self) -> bool {
        !self.owners.is_empty() && self.owners.is_subset(&other.owners) && self.count >= other.count
    }

    fn asks_for_the_same_as(&self, other: &Self) -> bool {
        self.owners == other.owners && self.count == other.count
    }
}

impl Section {
    /// Returns the lines that decide about some path: no single later line means all of their
    /// paths.
    fn live_lines(&self) -> Vec<&OwnerLine> {
        let mut live = Vec::new();
        for (at, line) in self.lines.iter().enumerate() {
            let mut later_lines = self.lines.iter().skip(at + 1);
            if !later_lines.any(|later| later.paths.cover(&line.paths)) {
                live.push(line);
            }
        }
        live
    }
}

impl Group<'_> {
    /// Returns the patterns in the order that a charter needs, without those that others cover.
    fn patterns(&self) -> Vec<PathPattern> {
        let mut patterns = BTreeSet::new();
        for (at, line) in self.lines.iter().enumerate() {
            let mut earlier = self.lines.iter().take(at);
            if !earlier.any(|earlier| earlier.paths.cover(&line.paths)) {
                patterns.insert(line.paths.pattern().clone());
            }
        }
        patterns.into_iter().collect()
    }
}

impl Compiler<'_> {
    fn remark(&mut self, place: &Place, effect: Effect, text: impl Into<String>) {
        self.draft.remarks.push(Remark::new(place, effect, text));
    }

    fn add_section(&mut self, section: &Section) {
        let live = section.live_lines();
        let mut groups: Vec<Group<'_>> = Vec::new();
        for (at, line) in live.iter().copied().enumerate() {
            if line.owners.is_empty() {
                continue;
            }
            let later = live.iter().copied().skip(at + 1);
            if let Some(difference) = difference(line, later) {
                let (effect, result) = if self.exact {
                    (Effect::Laxer, "this line is left out")
                } else {
                    (Effect::Stricter, "these owners must approve there too")
                };
                let text = format!("{difference}, so {result}.");
                self.remark(&line.place, effect, text);
                if self.exact {
                    continue;
                }
            }
            let same = groups
                .iter_mut()
                .find(|group| group.first.asks_for_the_same_as(line));
            match same {
                Some(group) => group.lines.push(line),
                None => groups.push(Group {
                    first: line,
                    lines: vec![line],
                }),
            }
        }
        for group in &groups {
            self.add_group(section, group);
        }
    }

    fn add_group(&mut self, section: &Section, group: &Group<'_>) {
        let role = self.role_of(&group.first.owners);
        let places: Vec<_> = group.lines.iter().map(|line| &line.place).collect();
        for paths in group.patterns().chunks(limits::PATTERNS) {
            let title = section.name.as_deref().unwrap_or(role.as_str());
            let condition = Condition {
                by: Holders::Role(role.clone()),
                charter: false,
                count: group.first.count,
                name: self.names.choose(title),
                not_author: section.not_author,
                paths: paths.to_vec(),
                refs: Vec::new(),
            };
            self.require(condition, &group.first.place, listed(&places, LISTED));
        }
    }

    fn add_refs(&mut self, rules: &RefRules) {
        let distinct: BTreeSet<_> = rules.refs.iter().cloned().collect();
        let refs = Vec::from_iter(distinct);
        self.draft.protect.extend(refs.iter().cloned());
        // An empty list means all protected refs. So no ref of the source loses its rules.
        let scope = if rules.is_partial { Vec::new() } else { refs };
        let others = self.members_beside_the_author();
        if rules.reviews > others {
            let reviewer = Owner {
                name: "reviewer".to_owned(),
                people: "everybody who may write to the repository".to_owned(),
            };
            let condition = Condition {
                by: Holders::Role(self.role_of(&BTreeSet::from([reviewer]))),
                charter: false,
                count: rules.reviews,
                name: self.names.choose("reviews"),
                not_author: true,
                paths: Vec::new(),
                refs: scope.clone(),
            };
            self.require(condition, &rules.place, rules.place.to_string());
        } else if rules.reviews > 0 {
            let text = format!(
                "required_approving_review_count: A quorum has at least {others} beside the author."
            );
            self.remark(&rules.place, Effect::Covered, text);
        }
        for check in &rules.checks {
            let condition = Condition {
                by: Holders::Kind(MemberKind::Ci),
                charter: false,
                count: 1,
                name: self.names.choose(check),
                not_author: false,
                paths: Vec::new(),
                refs: scope.clone(),
            };
            self.require(condition, &rules.place, format!("{}: {check}", rules.place));
        }
    }

    /// Returns how many members approve every change beside its author, whatever it touches.
    fn members_beside_the_author(&self) -> usize {
        // Two members or more have a quorum of at least two.
        self.in_force.map_or(1, |charter| {
            let threshold = charter.approval_of_changes();
            threshold.needed() - usize::from(!threshold.leaves_out_author())
        })
    }

    /// Adds a check or a requirement, unless the charter in force has it.
    fn require(&mut self, condition: Condition, place: &Place, origin: String) {
        // In a draft, checks name a kind of member, and requirements never do.
        let rules = self.in_force.map(Charter::rules);
        let (known, added) = match condition.by {
            Holders::Kind(_) => (rules.map(|it| &it.checks), &mut self.draft.checks),
            Holders::Member(_) | Holders::Role(_) => (
                rules.map(|it| &it.requirements),
                &mut self.draft.requirements,
            ),
        };
        let mut old = known.into_iter().flatten();
        match old.find(|old| is_same_but_for_name(old, &condition)) {
            Some(same) => {
                let text = format!("The charter in force has this already, as {}.", same.name);
                self.remark(place, Effect::Covered, text);
            }
            None => added.push(DraftCondition { condition, origin }),
        }
    }

    /// Returns the role that stands for any one of these owners.
    fn role_of(&mut self, owners: &BTreeSet<Owner>) -> MemberName {
        if let Some(role) = self.roles.get(owners) {
            return role.clone();
        }
        let names: Vec<_> = owners
            .iter()
            .map(|owner| plain(last_name(&owner.name)))
            .collect();
        let joined = names.join("-or-");
        // The first name is cut to 22 characters, to leave room for the suffix.
        let name = match names.as_slice() {
            [first, _, ..] if joined.len() > limits::NAME_BYTES => format!("{first:.22}-or-others"),
            _ => joined,
        };
        let role = self.role_names.choose(&name);
        self.roles.insert(owners.clone(), role.clone());
        role
    }

    fn finish(mut self) -> Draft {
        let members = self.in_force.map_or(&[][..], Charter::members);
        let mut lacking = Vec::new();
        for (owners, role) in &self.roles {
            let by = Holders::Role(role.clone());
            let requirements = self.draft.requirements.iter().map(|table| &table.condition);
            let asking = requirements.filter(|condition| condition.by == by);
            // If the author cannot approve, the role needs one more fault domain.
            let needed = asking.map(|c| c.count.saturating_add(usize::from(c.not_author)));
            let Some(domains) = needed.max() else {
                continue;
            };
            let holders = members.iter().filter(|member| by.include(member));
            let present: BTreeSet<_> = holders.clone().map(|member| &member.domain).collect();
            let owners: Vec<_> = owners.iter().collect();
            let stands_for = listed(&owners, LISTED);
            if present.len() < domains {
                lacking.push(format!("{role} ({domains})"));
            }
            self.draft.roles.push(ImportedRole {
                role: role.clone(),
                stands_for,
                members: holders.map(|member| member.name.clone()).collect(),
                domains,
            });
        }
        if !lacking.is_empty() {
            self.draft.to_do.push(format!(
                "Give these roles to members of so many fault domains: {}.",
                listed(&lacking, SHOWN_ROLES)
            ));
        }
        let has_ci = members.iter().any(|member| member.kind == MemberKind::Ci);
        if !self.draft.checks.is_empty() && !has_ci {
            let text = "Add a member of the kind ci, which reports the checks.";
            self.draft.to_do.push(text.to_owned());
        }
        self.check_limits();
        self.draft
            .remarks
            .sort_by_cached_key(|remark| (remark.place.file.clone(), remark.place.line));
        self.draft
    }

    fn check_limits(&mut self) {
        let draft = &self.draft;
        let known = self.in_force.map_or(0, |c| c.rules().conditions().count());
        let conditions = known + draft.requirements.len() + draft.checks.len();
        let old_patterns = self.in_force.map_or(&[][..], Charter::protected);
        let patterns: BTreeSet<_> = draft.protect.iter().chain(old_patterns).collect();
        let protected = patterns.len();
        for (what, count, limit) in [
            ("requirements and checks", conditions, limits::CONDITIONS),
            ("patterns of protected refs", protected, limits::PROTECT),
        ] {
            if count > limit {
                self.draft.to_do.push(format!(
                    "Remove {what}. There are {count}, and a charter has at most {limit}."
                ));
            }
        }
    }
}

fn is_same_but_for_name(one: &Condition, other: &Condition) -> bool {
    let renamed = Condition {
        name: one.name.clone(),
        ..other.clone()
    };
    *one == renamed
}

/// Says why a requirement for this line would ask for more than the line does. `None` if it would
/// not.
fn difference<'a>(line: &OwnerLine, later: impl Iterator<Item = &'a OwnerLine>) -> Option<String> {
    let overriding: Vec<_> = later
        .filter(|later| !later.implies(line) && line.paths.meet(&later.paths))
        .map(|later| later.place.seen_from(&line.place))
        .collect();
    if !overriding.is_empty() {
        return Some(format!(
            "Some of these paths belong to {}. A charter has no exceptions",
            listed(&overriding, LISTED)
        ));
    }
    if !line.paths.is_wider_in_a_charter() {
        return None;
    }
    let pattern = line.paths.pattern();
    Some(format!(
        "In a charter {pattern} also covers files in deeper directories"
    ))
}

/// Returns the part of an owner's name that is short and still tells who it is.
fn last_name(owner: &str) -> &str {
    match owner.strip_prefix('@') {
        Some(path) => path.rsplit('/').next().unwrap_or(path),
        None => owner.split('@').next().unwrap_or(owner),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{github, ruleset};

    /// The requirements, each with its role and patterns, and the remarks.
    fn compiled(text: &str, exact: bool) -> (Vec<String>, Vec<String>) {
        let draft = compile(github::parse("F", text), None, exact);
        let requirement = |table: &DraftCondition| {
            let condition = &table.condition;
            let Holders::Role(role) = &condition.by else {
                panic!("{condition:?}")
            };
            format!("{role} {:?}", condition.paths)
        };
        (
            draft.requirements.iter().map(requirement).collect(),
            draft.remarks.iter().map(ToString::to_string).collect(),
        )
    }

    #[test]
    fn lines_that_share_no_path_are_expressed_exactly() {
        let text = "/docs/ @org/docs\n/src/ @dev\n/web/ @org/docs\n/lib/ @dev a@b.org\n";
        let expected = ["docs [/docs/, /web/]", "dev [/src/]", "dev-or-a [/lib/]"];
        for exact in [false, true] {
            let (requirements, remarks) = compiled(text, exact);
            assert_eq!(requirements, expected);
            assert_eq!(remarks, Vec::<String>::new());
        }
    }

    #[test]
    fn a_line_that_never_decides_asks_for_nothing() {
        for text in [
            "/docs/ @a\n/docs/ @b\n",
            "/docs/*.md @a\n/docs/ @b\n",
            "/docs/ @a\n*.md @a\n/docs/ @b\n*.md @b\n",
        ] {
            let (requirements, remarks) = compiled(text, true);
            assert!(requirements.iter().all(|r| r.starts_with("b ")), "{text}");
            assert_eq!((requirements.len(), remarks.len()), (1, 0), "{text}");
        }
        let (requirements, remarks) = compiled("* @a\n*\n", false);
        assert_eq!((requirements.len(), remarks.len()), (0, 0));
    }

    #[test]
    fn an_exception_makes_the_draft_stricter_or_is_left_out_and_is_named() {
        let text = "* @all\n/docs/ @docs\n/free/\n";
        let (requirements, remarks) = compiled(text, false);
        assert_eq!(requirements, ["all [**]", "docs [/docs/]"]);
        assert_eq!(remarks.len(), 1);
        assert!(remarks[0].starts_with("F:1 (stricter): "), "{remarks:?}");
        assert!(remarks[0].contains("to line 2, line 3. "), "{remarks:?}");
        let (requirements, remarks) = compiled(text, true);
        assert_eq!(requirements, ["docs [/docs/]"]);
        assert!(remarks[0].starts_with("F:1 (laxer): "), "{remarks:?}");
    }

    #[test]
    fn an_exception_whose_owners_may_approve_everything_is_exact() {
        let (requirements, remarks) = compiled("* @a @b\n/docs/ @b\n", true);
        assert_eq!(requirements, ["a-or-b [**]", "b [/docs/]"]);
        assert_eq!(remarks, Vec::<String>::new());
    }

    #[test]
    fn files_of_one_directory_only_cannot_be_expressed_exactly() {
        assert!(compiled("docs/* @a\n", false).1[0].starts_with("F:1 (stricter): "));
        assert_eq!(compiled("docs/* @a\n", true).0, Vec::<String>::new());
    }

    #[test]
    fn a_ruleset_keeps_its_rules_for_a_default_branch_that_is_not_known() {
        let text = r#"{"rules": [{"type": "required_status_checks", "parameters": {
                "required_status_checks": [{"context": "unit"}]}}], "conditions": {"ref_name":
                {"include": ["~DEFAULT_BRANCH", "refs/heads/release/*"]}}}"#;
        let refs_of_check = |branch: Option<&RefPattern>| {
            let ownership = ruleset::parse("r.json", text, branch).unwrap();
            let draft = compile(ownership, None, false);
            let refs = draft.checks[0].condition.refs.iter();
            refs.map(ToString::to_string).collect::<Vec<_>>()
        };
        let main = "refs/heads/main".parse().unwrap();
        assert_eq!(
            refs_of_check(Some(&main)),
            ["refs/heads/main", "refs/heads/release/*"]
        );
        // An empty list means all protected refs.
        assert_eq!(refs_of_check(None), Vec::<String>::new());
    }

    #[test]
    fn the_draft_says_which_roles_are_to_be_given_and_when_there_is_too_much() {
        let lines = (0..70).map(|n| format!("/{n}/ @org/team{n}\n"));
        let text: String = lines.collect();
        let draft = compile(github::parse("F", &text), None, false);
        assert!(draft.to_do[0].contains("fault domains: team0 (2), team1 (2), "));
        assert!(draft.to_do[1].contains("There are 70"));
        let many: String = (0..65).map(|n| format!("/{n}/ @a\n")).collect();
        let draft = compile(github::parse("F", &many), None, false);
        let counts = draft
            .requirements
            .iter()
            .map(|table| table.condition.paths.len());
        assert_eq!(counts.collect::<Vec<_>>(), [64, 1]);
    }
}
