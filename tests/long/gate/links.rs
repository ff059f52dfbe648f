//! The long stories that go with `tests/program/gate/links.rs`.

use testutils::fixtures::gate::links::{link, refused_everywhere};
use testutils::lab::*;
use testutils::server::*;

fn write(site: &Site, name: &str, text: &str) {
    let path = site.server().join(name);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, text).unwrap();
}

#[test]
fn a_push_to_a_symbolic_ref_that_leads_to_a_guarded_ref_is_refused() {
    let charter = protecting(&[MAIN, "refs/heads/release/*"]);
    let (mut site, first) = Site::with(charter, &[]);
    let second = site.commit(&[first], "second");
    let lane = site.refs.lane(&name("a"));
    let quorum = site.refs.prefix().to_owned();
    for (name, target) in [
        ("refs/heads/alias", MAIN),
        ("refs/heads/two-steps", "refs/heads/alias"),
        ("refs/heads/to-pattern", "refs/heads/release/9"),
        ("refs/heads/to-lane", &*lane),
        ("refs/heads/to-stray", "refs/quorum/x/y"),
        ("refs/heads/to-new-lane", &format!("{quorum}lane/z")),
        ("refs/heads/to-folded", "refs/heads/Main"),
        ("refs/heads/to-replace", &format!("refs/replace/{first}")),
        (
            "refs/heads/to-namespace",
            "refs/namespaces/n/refs/heads/main",
        ),
        ("refs/bisect/alias", MAIN),
        ("refs/worktree/alias", MAIN),
        ("refs/stash", MAIN),
    ] {
        link(&site, name, target);
        if name != "refs/stash" {
            refused_everywhere(&mut site, name, second, "SYMBOLIC_REF");
        }
    }
    let far = ["two", "three", "four", "five"].map(|steps| format!("refs/heads/{steps}-steps"));
    for pair in far.windows(2) {
        link(&site, &pair[1], &pair[0]);
        site.refused(&[&format!("{second}:{}", pair[1])], &["SYMBOLIC_REF"]);
    }
    let odd = [
        ("refs/heads/head", "ref: HEAD\n"),
        ("refs/heads/dots", "ref: refs/heads/../heads/main\n"),
        ("refs/heads/tight", "ref:refs/heads/main"),
        ("refs/heads/loop", "ref: refs/heads/pool\n"),
        ("refs/heads/pool", "ref: refs/heads/loop\n"),
        ("refs/heads/self", "ref: refs/heads/self\n"),
        ("refs/heads/outside", "ref: main\n"),
    ];
    odd.iter().for_each(|(name, text)| write(&site, name, text));
    for (name, _) in odd {
        site.refused(&[&format!("{second}:{name}")], &["SYMBOLIC_REF"]);
        site.refused_with(
            &["--force", "--atomic"],
            &[&format!("{second}:{name}")],
            &["SYMBOLIC_REF"],
        );
    }
    assert_eq!(site.at(MAIN), Some(first));
    // The same push has a lane, which the gate accepts.
    site.lab.say("a", vec![]);
    let with_lane = [site.lane("a"), format!("{second}:refs/heads/alias")];
    let pushed = site.push_with(&[], &parts(&with_lane), &[]);
    assert!(
        !pushed.ok && site.at(&lane).is_some() && site.at(MAIN) == Some(first),
        "{}",
        pushed.text
    );
}
