use std::path::Path;

use git_quorum_core::charter::{Charter, PathPattern, PublicKey};
use git_quorum_repository::analysis::flow::*;

use crate::charter::file::CharterFile;

/// Returns a charter of four voters with the role `all`, and these further lines. Ann and Bob have
/// the role `pair`, and so has Eve, who does not vote and shares Ann's fault domain.
fn charter(rules: &str, steps: &str) -> Charter {
    let mut text = format!("protect = ['main', 'release/*']\n{steps}\n[rules]\n{rules}\n");
    for (seed, (name, more)) in (1..).zip([
        ("ann", "roles = ['all', 'pair']"),
        ("bob", "roles = ['all', 'pair']"),
        ("cid", "roles = ['all']"),
        ("dot", "roles = ['all']"),
        ("eve", "roles = ['pair']\nvote = false\ndomain = 'ann'"),
    ]) {
        let public = ed25519_dalek::SigningKey::from_bytes(&[seed; 32]).verifying_key();
        let key = PublicKey::admit(public.to_bytes()).unwrap();
        text += &format!("[[members]]\nname = '{name}'\nkey = '{key}'\n{more}\n");
    }
    let file = CharterFile::parse(&text).unwrap();
    file.charter(Path::new("."), |_| Vec::new()).unwrap()
}

fn orders(route: &Route) -> Vec<String> {
    route.orders.iter().map(|order| order.join(" ")).collect()
}

#[test]
fn each_kind_of_change_has_the_orders_of_the_steps_that_it_touches() {
    let charter = charter(
        "review_after = ['unit']",
        "checks = [{ name = 'unit', by = { role = 'all' } }]
         requirements = [
           { name = 'design', by = { role = 'all' }, paths = ['/src/'], after = ['unit'] },
           { name = 'keys', by = { role = 'all' }, paths = ['/src/keys/'], after = ['design'] },
         ]",
    );
    let routes = Flow::of(&charter).routes(9);
    let changes: Vec<_> = routes.shown.iter().map(|r| r.change.as_str()).collect();
    // No change touches `keys` without `design`.
    let expected = [
        "refs/heads/main",
        "/src/ on refs/heads/main",
        "/src/keys/ on refs/heads/main",
        "the charter",
    ];
    assert_eq!(changes, expected);
    assert_eq!(orders(&routes.shown[0]), ["unit the reviews the votes"]);
    assert_eq!(
        orders(&routes.shown[2]),
        [
            "unit the reviews design keys the votes",
            "unit design the reviews keys the votes",
            "unit design keys the reviews the votes",
        ]
    );
    assert_eq!(orders(&routes.shown[3]), ["the reviews the votes"]);
    // A change of /src/ alone has no `keys`, so the votes wait for `design` directly.
    let votes = Flow::of(&charter).steps().last().unwrap().clone();
    assert_eq!(votes.after, ["the reviews", "design", "keys"]);
    assert!(!routes.is_cut && !routes.shown[2].is_cut);
}

#[test]
fn the_most_steps_have_bounded_routes() {
    let steps: String = (0..64)
        .map(|n| format!("{{ name = 's{n}', by = {{ role = 'all' }}, paths = ['/d{n}/'] }},"))
        .collect();
    let by_path = charter("", &format!("checks = [{steps}]"));
    let routes = Flow::of(&by_path).routes(500);
    assert!(routes.is_cut && routes.shown.len() == 500);
    let always = charter(
        "",
        &format!("checks = [{}]", steps.replace("/d", "**', '/d")),
    );
    let route = &Flow::of(&always).routes(500).shown[1];
    assert!(route.is_cut && route.orders.len() == 500);
}

#[test]
fn a_pattern_covers_its_example() {
    for text in ["/a/", "a/", "*.rs", "**", "/a/**", "**/b", "a/**/?.c", "ä"] {
        let pattern: PathPattern = text.parse().unwrap();
        assert!(pattern.covers(example_path(&pattern).as_bytes()), "{text}");
    }
}

#[test]
fn silence_stops_a_step_when_a_whole_fault_domain_is_needed_and_silent() {
    let charter = charter(
        "",
        "requirements = [
           { name = 'either', by = { role = 'pair' }, not_author = true },
           { name = 'one', by = { member = 'cid' } },
         ]",
    );
    let found: Vec<_> = Flow::of(&charter)
        .silences()
        .into_iter()
        .map(|silence| {
            let stoppers = silence.stoppers.iter();
            let names = stoppers.map(|one| format!("{} {:?}", one.member, one.authors));
            (silence.step, silence.spare, Vec::from_iter(names))
        })
        .collect();
    // Eve stands in for Ann. Nobody stands in for Bob when one of those two is the author.
    let expected = [
        ("the reviews", 1, vec![]),
        ("either", 0, vec!["bob Some([ann, eve])".to_owned()]),
        ("one", 0, vec!["cid None".to_owned()]),
        ("the votes", 1, vec![]),
    ];
    assert_eq!(found, expected.map(|(a, b, c)| (a.to_owned(), b, c)));
}

#[test]
fn steps_that_never_come_and_orders_without_effect_are_found() {
    let findings = |rules, steps| -> Vec<_> {
        let found = Flow::of(&charter(rules, steps)).findings().into_iter();
        found.map(|finding| (finding.step, finding.kind)).collect()
    };
    let steps = "checks = [
        { name = 'beta', by = { role = 'all' }, refs = ['release/beta/*'] },
        { name = 'late', by = { role = 'all' }, refs = ['main'], after = ['beta'] },
        { name = 'lost', by = { role = 'all' }, refs = ['mian'] },
        { name = 'wide', by = { role = 'all' }, refs = ['refs/heads/*'], after = ['beta'] },
    ]";
    let expected = [
        ("lost".to_owned(), FindingKind::NeverTouched),
        ("late".to_owned(), FindingKind::IdleOrder),
    ];
    assert_eq!(findings("", steps), expected);
    assert_eq!(findings("own_approval_counts = false", ""), []);
    assert_eq!(
        findings("own_approval_counts = false\nquorum = 4", ""),
        [("the reviews".to_owned(), FindingKind::Dead)]
    );
}

#[test]
fn a_part_has_only_the_steps_of_its_member_and_their_neighbours() {
    let charter = charter(
        "review_after = ['second']",
        "checks = [
           { name = 'first', by = { member = 'cid' } },
           { name = 'second', by = { member = 'eve' }, after = ['first'] },
         ]",
    );
    let part = Flow::of(&charter).part_of(&"eve".parse().unwrap());
    let [turn] = part.turns.as_slice() else {
        panic!("{part:?}");
    };
    let names = |steps: &[Neighbour]| -> Vec<_> {
        let rows = steps.iter().map(|s| format!("{} {:?}", s.step, s.by));
        rows.collect()
    };
    assert_eq!(turn.step.name, "second");
    assert_eq!(names(&turn.waits_for), ["first [cid]"]);
    assert_eq!(
        names(&turn.awaited_by),
        ["the reviews [ann, bob, cid, dot]"]
    );
}

#[test]
fn an_override_ends_the_reviews_so_they_are_not_dead_and_bear_more_silence() {
    let strict = charter(
        "own_approval_counts = false\nquorum = 4\noverride = { member = 'eve' }",
        "",
    );
    let flow = Flow::of(&strict);
    assert_eq!(flow.findings(), []);
    assert_eq!(flow.silences()[0].stoppers[0].member.as_str(), "eve");
    assert_eq!(flow.part_of(&"eve".parse().unwrap()).turns.len(), 1);
    for (holder, spare) in [("eve", 2), ("bob", 1)] {
        let charter = charter(&format!("override = {{ member = '{holder}' }}"), "");
        assert_eq!(Flow::of(&charter).silences()[0].spare, spare, "{holder}");
    }
}
