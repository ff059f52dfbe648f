//! Who could approve at which time.

use std::collections::BTreeMap;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::wording::kind_name;
use git_quorum_team::evidence::register::model::{CharterMember, CharterPeriod};
use git_quorum_team::evidence::wording::phrases::day;

use crate::cli::report::document::{Block, Row, Section, Table};

/// A member, and the consecutive charters that list it with the same properties.
#[derive(Debug, PartialEq, Eq)]
struct Tenure<'a> {
    name: &'a MemberName,
    /// The properties, in words.
    properties: String,
    /// The places of the first and the last of the charters, from 0.
    first: usize,
    last: usize,
}

/// Lists all members that charters had, by name and time.
fn tenures(charters: &[CharterPeriod]) -> Vec<Tenure<'_>> {
    let mut found: BTreeMap<&MemberName, Vec<Tenure<'_>>> = BTreeMap::new();
    for (place, charter) in charters.iter().enumerate() {
        for member in &charter.members {
            let own = found.entry(&member.name).or_default();
            let properties = properties(member);
            match own.last_mut() {
                Some(last) if last.last + 1 == place && last.properties == properties => {
                    last.last = place;
                }
                _ => own.push(Tenure {
                    name: &member.name,
                    properties,
                    first: place,
                    last: place,
                }),
            }
        }
    }
    found.into_values().flatten().collect()
}

fn properties(member: &CharterMember) -> String {
    let mut text = kind_name(member.kind).to_owned();
    if member.domain != member.name {
        text += &format!(", domain {}", member.domain);
    }
    for role in &member.roles {
        text += &format!(", role {role}");
    }
    if !member.vote {
        text += ", does not vote";
    }
    text
}

pub(crate) fn section(charters: &[CharterPeriod]) -> Option<Section> {
    let since = |index: usize| charters.get(index).map_or("", |it| day(&it.since));
    let rows = tenures(charters).into_iter().map(|it| {
        Row::new([
            it.name.to_string(),
            since(it.first).to_owned(),
            since(it.last + 1).to_owned(),
            it.properties,
        ])
    });
    let table = Table::new(&["Member", "Since", "Until", "Declared as"], rows.collect());
    Section::of("Members", vec![Block::Table(table)])
}

#[cfg(test)]
mod tests {
    use git_quorum_core::charter::MemberKind;
    use git_quorum_core::id::EntryId;

    use super::*;

    fn charter(names: &[&str]) -> CharterPeriod {
        let member = |name: &&str| CharterMember {
            name: name.parse().unwrap(),
            kind: MemberKind::Human,
            domain: name.parse().unwrap(),
            vote: true,
            roles: Vec::new(),
        };
        CharterPeriod {
            charter: EntryId::new([0; 32]),
            since: String::new(),
            title: None,
            quorum: 1,
            voters: names.len(),
            members: names.iter().map(member).collect(),
            protects: Vec::new(),
            changes: Vec::new(),
            policy: Vec::new(),
        }
    }

    #[test]
    fn a_member_has_a_row_for_each_time_under_the_charter() {
        let mut charters = [&["ann", "bob"][..], &["ann"], &["ann", "bob"]].map(charter);
        charters[2].members[0].vote = false;
        let found = tenures(&charters);
        let found = found.iter().map(|t| (t.name.as_str(), t.first, t.last));
        let expected = [("ann", 0, 1), ("ann", 2, 2), ("bob", 0, 0), ("bob", 2, 2)];
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }
}
