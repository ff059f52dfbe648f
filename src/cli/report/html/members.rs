//! A picture of who could approve at which time.

use std::collections::BTreeMap;

use maud::{Markup, html};

use super::parts::{scrolling, section};
use super::timeline::Axis;
use crate::charter::MemberName;
use crate::client::evidence::register::model::{CharterMember, CharterPeriod};
use crate::wording::kind_name;

/// A member, and the consecutive charters that list it with the same properties.
#[derive(Debug, PartialEq, Eq)]
struct Tenure<'a> {
    name: &'a MemberName,
    /// The properties, in words.
    properties: String,
    votes: bool,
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
                    votes: member.vote,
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

pub fn members(charters: &[CharterPeriod], axis: Option<Axis>) -> Markup {
    let content = html! {
        (scrolling("Who could approve, and when", Some("members"), html! {
            thead { tr {
                th scope="col" { "Member" }
                th scope="col" { "Declared as" }
                th scope="col" { "Charters" }
                @if axis.is_some() { th scope="col" { "During the timeline" } }
            } }
            tbody {
                @for tenure in tenures(charters) {
                    tr {
                        th scope="row" { (tenure.name) }
                        td { (tenure.properties) }
                        td {
                            (tenure.first + 1)
                            @if tenure.last > tenure.first { " to " (tenure.last + 1) }
                        }
                        @if let Some(axis) = axis { td { (bar(&tenure, charters, axis)) } }
                    }
                }
            }
        }))
    };
    section("members", "Members", content)
}

/// A bar over the time in which the charters were in force.
fn bar(tenure: &Tenure<'_>, charters: &[CharterPeriod], axis: Axis) -> Markup {
    let first = charters.get(tenure.first);
    let after_last = charters.get(tenure.last + 1);
    let from = first.map_or(0, |charter| axis.place(&charter.since));
    let to = after_last.map_or(100, |charter| axis.place(&charter.since));
    html! {
        svg height="10" aria-hidden="true" {
            rect class=[(!tenure.votes).then_some("no-vote")] height="10"
                x={ (from) "%" } width={ (to.saturating_sub(from).max(1)) "%" } {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::charter::MemberKind;
    use crate::id::EntryId;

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
        let found = found
            .iter()
            .map(|t| (t.name.as_str(), t.votes, t.first, t.last));
        let expected = [
            ("ann", true, 0, 1),
            ("ann", false, 2, 2),
            ("bob", true, 0, 0),
            ("bob", true, 2, 2),
        ];
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }
}
