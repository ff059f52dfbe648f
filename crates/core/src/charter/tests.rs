//! Tests of whole charters: which ones are refused, and which may follow others.

use super::*;

fn name(text: &str) -> MemberName {
    text.parse().unwrap()
}

fn key(seed: u8) -> PublicKey {
    let secret = ed25519_dalek::SigningKey::from_bytes(&[seed; 32]);
    PublicKey::admit(secret.verifying_key().to_bytes()).unwrap()
}

fn member(text: &str, seed: u8, domain: &str) -> Member {
    Member {
        domain: name(domain),
        key: key(seed),
        kind: MemberKind::Agent,
        name: name(text),
        roles: vec![],
        vote: true,
    }
}

/// Returns the members a, b, c and d. Each has a fault domain of its own.
fn four() -> Vec<Member> {
    let names = ["a", "b", "c", "d"].iter().zip(1..);
    names.map(|(name, seed)| member(name, seed, name)).collect()
}

fn charter_of(
    members: Vec<Member>,
    removed: Vec<Removal>,
    quorum: usize,
) -> Result<Charter, CharterError> {
    let protect = vec!["refs/heads/main".parse().unwrap()];
    Charter::new(members, protect, removed, CharterRules::with_quorum(quorum))
}

#[test]
fn a_charter_is_read_as_it_was_written() {
    let charter = charter_of(four(), vec![], 3).unwrap();
    let text = serde_json::to_string(&charter).unwrap();
    assert_eq!(serde_json::from_str::<Charter>(&text).unwrap(), charter);
}

#[test]
fn a_charter_of_a_newer_version_can_be_proposed_but_not_used() {
    let charter = charter_of(four(), vec![], 3).unwrap();
    let text = serde_json::to_string(&charter).unwrap();
    let newer = text.replace("\"v\":1", "\"v\":2");
    assert!(serde_json::from_str::<Charter>(&newer).is_err());
    assert!(matches!(
        serde_json::from_str(&newer).unwrap(),
        ProposedCharter::Newer { version: 2, .. }
    ));
}

#[test]
fn a_quorum_must_be_safe_and_possible() {
    assert!(matches!(
        charter_of(four(), vec![], 2),
        Err(CharterError::Quorum { least: 3, n: 4, .. })
    ));
    assert!(matches!(
        charter_of(four(), vec![], 5),
        Err(CharterError::Quorum { .. })
    ));
    assert_eq!(charter_of(vec![], vec![], 1), Err(CharterError::NoVoter));
}

#[test]
fn members_are_sorted_and_have_different_keys() {
    let mut unsorted = four();
    unsorted.reverse();
    let refused = charter_of(unsorted, vec![], 3);
    assert_eq!(refused, Err(CharterError::Order("members")));

    let mut shared = four();
    shared[3].key = key(1);
    let refused = charter_of(shared, vec![], 3);
    let expected = CharterError::SharedKey(name("a"), name("d"));
    assert_eq!(refused, Err(expected));
}

#[test]
fn a_fault_domain_may_not_hold_more_votes_than_may_fail_together() {
    let mut members = four();
    members[1].domain = name("a");
    assert!(matches!(
        charter_of(members.clone(), vec![], 3),
        Err(CharterError::Concentrated {
            votes: 2,
            allowed: 1,
            ..
        })
    ));
    members[1].vote = false;
    assert!(charter_of(members, vec![], 2).is_ok());
}

#[test]
fn a_members_name_keeps_its_key_for_ever() {
    let first = charter_of(four(), vec![], 3).unwrap();
    let removal = Removal {
        key: key(4),
        last: None,
        name: name("d"),
    };
    let three = || four()[..3].to_vec();
    let without_d = charter_of(three(), vec![removal.clone()], 2).unwrap();
    assert_eq!(without_d.check_follows(&first), Ok(()));

    let not_listed = charter_of(three(), vec![], 2).unwrap();
    let refused = not_listed.check_follows(&first);
    assert_eq!(refused, Err(SuccessionError::NotListed(name("d"))));

    let mut members = four();
    members[3].key = key(9);
    let another_key = charter_of(members, vec![], 3).unwrap();
    let refused = another_key.check_follows(&first);
    assert_eq!(refused, Err(SuccessionError::KeyChanged(name("d"))));

    let refused = first.check_follows(&without_d);
    assert_eq!(refused, Err(SuccessionError::RemovalChanged(name("d"))));

    let mut members = three();
    members.push(member("e", 4, "e"));
    let refused = charter_of(members, vec![removal], 3);
    let expected = CharterError::SharedKey(name("e"), name("d"));
    assert_eq!(refused, Err(expected));
}

#[test]
fn the_first_charter_has_no_removed_members() {
    let removal = Removal {
        key: key(4),
        last: None,
        name: name("d"),
    };
    let first = charter_of(four(), vec![], 3).unwrap();
    let later = charter_of(four()[..3].to_vec(), vec![removal], 2).unwrap();
    assert_eq!(first.check_first(), Ok(()));
    assert_eq!(later.check_first(), Err(CharterError::RemovedAtGenesis));
}

#[test]
fn a_member_with_a_new_key_is_told_from_one_that_left() {
    let before = charter_of(four(), vec![], 3).unwrap();
    let after = |gone: &[usize], new: &[Member]| {
        let mut members = four();
        let gone: Vec<_> = gone.iter().map(|index| members[*index].clone()).collect();
        members.retain(|member| !gone.contains(member));
        members.extend_from_slice(new);
        members.sort_by(|a, b| a.name.cmp(&b.name));
        let removed = gone.into_iter().map(|member| Removal {
            key: member.key,
            last: None,
            name: member.name,
        });
        charter_of(members, removed.collect(), 3).unwrap()
    };
    let became = |charter: &Charter, old: &str| charter.renamed(&before, &name(old)).cloned();

    let rotated = after(&[3], &[member("d-2", 9, "d-2")]);
    assert_eq!(became(&rotated, "d"), Some(name("d-2")));
    assert_eq!(became(&rotated, "a"), None);
    let silent = Member {
        vote: false,
        ..member("d-2", 9, "d-2")
    };
    for left in [
        after(&[3], &[member("e", 9, "e")]),
        after(&[3], &[member("d-2", 9, "x")]),
        after(&[2, 3], &[member("d-2", 9, "d-2"), member("e", 8, "e")]),
        after(&[3], &[silent, member("e", 8, "e")]),
    ] {
        assert_eq!(became(&left, "d"), None, "{left:?}");
    }
}

#[test]
fn patterns_with_many_stars_cost_less_than_a_step_for_each_byte_of_a_name() {
    let stars = "*a".repeat(8);
    let requirement = Condition {
        by: Holders::Member(name("a")),
        charter: false,
        count: 1,
        name: name("stars"),
        not_author: false,
        paths: (10..74)
            .map(|number| format!("{stars}*b{number}").parse().unwrap())
            .collect(),
        refs: Vec::new(),
    };
    let rules = CharterRules {
        requirements: vec![requirement],
        ..CharterRules::with_quorum(3)
    };
    let main = "refs/heads/main";
    let charter = Charter::new(four(), vec![main.parse().unwrap()], vec![], rules).unwrap();
    // The names have all bytes of the patterns, so only their order shows that none matches.
    let long = format!("{:a<200}", "b0123456789");
    let paths = (0..100).map(|number| format!("{long}/{long}{number}").into_bytes());
    steps::take();
    let touched = charter.touched(&main.parse().unwrap(), || Ok::<_, ()>(paths.collect()));
    assert_eq!(touched, Ok(vec![]));
    let pairs_of_pattern_and_byte = 64 * 100 * 400;
    let taken = steps::take();
    assert!(taken < pairs_of_pattern_and_byte / 5, "{taken}");
}
