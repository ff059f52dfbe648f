//! Names that look like protected ones, names that change the meaning of others, and unusual
//! commands.

use testutils::lab::*;
use testutils::server::*;

#[test]
#[cfg_attr(
    not(has_exact_names),
    ignore = "the file system folds or refuses names"
)]
fn invalid_utf_8_is_ignored_when_names_are_compared() {
    let (mut site, first) = Site::new();
    for name in [
        &b"refs/heads/ma\xffin"[..],
        b"refs/heads/\xfeMAIN",
        b"refs/quorum\xff/x/y",
    ] {
        let said = site.raw_push(&[(None, Some(first), name)], "");
        assert!(
            said.contains("FOLDED_NAME") && !said.contains("ok refs/"),
            "{said}"
        );
    }
    let said = site.raw_push(
        &[
            (None, Some(first), b"refs/heads/\xff"),
            (None, Some(first), b"refs/heads/\xfe"),
        ],
        "",
    );
    assert_eq!(said.matches("ok refs/").count(), 2, "{said}");
}

#[test]
fn misleading_names_are_refused_even_before_the_genesis_exists() {
    let mut site = Site::bare(charter(&FOUR), &[]);
    let first = site.commit(&[], "first");
    let genesis = site.refs.genesis();
    let caught = format!("{first}:refs/heads/{genesis}");
    site.refused(&[&caught], &["MISLEADING_NAME"]);
}

#[test]
fn a_tag_with_the_short_name_of_a_protected_branch_is_refused() {
    let (mut site, first) = Site::with(protecting(&[MAIN, "refs/heads/release/*"]), &[]);
    let second = site.commit(&[first], "second");
    site.refused(
        &[&format!("{second}:refs/tags/main")],
        &["SHADOWS_PROTECTED", MAIN],
    );
    site.refused(
        &[&format!("{second}:refs/tags/origin/main")],
        &["SHADOWS_PROTECTED", MAIN],
    );
    site.accepted(&[
        &format!("{second}:refs/tags/origin/other"),
        &format!("{second}:refs/tags/other/main"),
    ]);
    site.refused_with(
        &["--force", "--atomic"],
        &[&format!("{second}:refs/tags/main")],
        &["SHADOWS_PROTECTED"],
    );
    // Below a pattern, only refs that exist are guarded. Otherwise the pattern would reserve every
    // name.
    site.accepted(&[&format!("{second}:refs/tags/release/1")]);
    site.git(
        &site.server(),
        &["update-ref", "refs/heads/release/1", &first.to_string()],
        b"",
    );
    site.refused(
        &[&format!("{first}:refs/tags/release/1")],
        &["SHADOWS_PROTECTED"],
    );
    site.accepted(&[
        ":refs/tags/release/1",
        &format!("{second}:refs/tags/release/2"),
        &format!("{second}:refs/tags/v1"),
    ]);
    // `git pull origin release/1` would take this one.
    site.refused(
        &[&format!("{first}:refs/release/1")],
        &["SHADOWS_PROTECTED", "refs/heads/release/1"],
    );
    site.accepted(&[&format!("{first}:refs/release/2")]);
}

#[test]
fn a_ref_that_a_push_names_twice_is_refused() {
    let (mut site, first) = Site::new();
    let (second, third) = (
        site.commit(&[first], "second"),
        site.commit(&[first], "third"),
    );
    let lane = site.refs.lane(&name("a"));
    let a1 = site.lab.say("a", vec![]);
    let good = site.oid(a1);
    for features in ["", "atomic"] {
        for (name, one, two) in [
            (
                MAIN,
                (Some(first), Some(second)),
                (Some(first), Some(third)),
            ),
            (MAIN, (Some(first), None), (None, Some(second))),
            (&*lane, (None, Some(second)), (None, Some(good))),
            (&*lane, (None, Some(good)), (None, Some(second))),
            ("refs/heads/x", (None, Some(second)), (None, Some(third))),
        ] {
            let refs = site.server_refs();
            let said = site.raw_push(
                &[
                    (one.0, one.1, name.as_bytes()),
                    (two.0, two.1, name.as_bytes()),
                ],
                features,
            );
            assert!(
                said.contains("NAMED_TWICE") && !said.contains("ok refs/"),
                "{said}"
            );
            assert_eq!(site.server_refs(), refs);
        }
    }
}
