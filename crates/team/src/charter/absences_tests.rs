//! Compares the figure with trying every set of absences.

use std::collections::BTreeSet;

use git_quorum_core::charter::{Charter, Condition, Holders, Member};
use git_quorum_repository::analysis::absences::*;
use proptest::collection::vec;
use proptest::prelude::*;

use crate::charter::file::tests::member;
use crate::charter::file::{RulesInput, assemble};

const PROTECTED: [&str; 2] = ["refs/heads/main", "refs/heads/next"];

prop_compose! {
    fn any_member()(domain in 0..6, vote in prop::bool::weighted(0.8), roles in vec(0..2, 0..4)) -> Member {
        Member {
            domain: format!("d{domain}").parse().unwrap(),
            roles: roles.iter().map(|it| format!("r{it}").parse().unwrap()).collect(),
            vote,
            ..member("m", 1)
        }
    }
}

prop_compose! {
    fn any_condition()(role in 0..2, count in 1..4_usize, not_author: bool, scope in 0..7_usize) -> Condition {
        let refs = ["refs/heads/*", "refs/heads/main"].get(scope);
        Condition {
            by: Holders::Role(format!("r{role}").parse().unwrap()),
            charter: scope == 2,
            count,
            name: "c".parse().unwrap(),
            not_author,
            paths: Vec::from_iter((scope == 3).then(|| "docs/".parse().unwrap())),
            refs: Vec::from_iter(refs.map(|it| it.parse().unwrap())),
        }
    }
}

fn any_charter() -> impl Strategy<Value = Charter> {
    let parts = (
        vec(any_member(), 1..10),
        vec(any_condition(), 0..3),
        any::<bool>(),
    );
    parts.prop_filter_map(
        "invalid",
        |(mut members, conditions, own_approval_counts)| {
            for (seed, listed) in (1..).zip(&mut members) {
                let named = member(&format!("m{seed}"), seed);
                listed.name = named.name;
                listed.key = named.key;
            }
            let mut rules = RulesInput {
                own_approval_counts,
                allow_concentrated_domains: true,
                ..RulesInput::default()
            };
            let lists = [
                ("tests", &mut rules.checks),
                ("leads", &mut rules.requirements),
            ];
            for ((name, list), condition) in lists.into_iter().zip(conditions) {
                let name = name.parse().unwrap();
                list.push(Condition { name, ..condition });
            }
            let protect = PROTECTED.map(|it| it.parse().unwrap());
            assemble(members, protect.into(), Vec::new(), rules).ok()
        },
    )
}

fn can_land(charter: &Charter, author: &Member, present: &[&Member]) -> bool {
    let rules = charter.rules();
    let mut approvers = present.to_vec();
    approvers.retain(|it| it.vote && (rules.own_approval_counts || it.domain != author.domain));
    approvers.len() >= rules.quorum
        && rules.conditions().all(|rule| {
            let is_general = rule.paths.is_empty()
                && PROTECTED.iter().all(|it| rule.is_for(&it.parse().unwrap()));
            let holders = present
                .iter()
                .filter(|it| rule.accepts(it, Some(&author.domain)));
            !is_general || BTreeSet::from_iter(holders.map(|it| &it.domain)).len() >= rule.count
        })
}

proptest! {
    #[test]
    fn the_figure_is_the_one_that_trying_every_set_of_absences_gives(charter in any_charter()) {
        let members = charter.members();
        let mut fewest_blocking = members.len();
        for set in 0..1_u32 << members.len() {
            let chosen = members.iter().enumerate().filter(|(index, _)| (set >> index) & 1 == 1);
            let present = Vec::from_iter(chosen.map(|(_, member)| member));
            if present.iter().any(|author| !can_land(&charter, author, &present)) {
                fewest_blocking = fewest_blocking.min(members.len() - present.len());
            }
        }
        prop_assert_eq!(may_be_away(&charter), fewest_blocking.checked_sub(1));
    }
}
