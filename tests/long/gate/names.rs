//! Names that look like protected ones, names that change the meaning of others, and unusual
//! commands.

use git_quorum_core::id::Oid;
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

/// Checks that the gate refuses this name, alone and beside another ref, in atomic and other
/// pushes. Git sends a deletion only if it sees the ref, so the deletion is sent directly.
fn refused_everywhere(site: &mut Site, name: &str, to: Oid, code: &str) {
    let (alone, beside) = (format!("{to}:{name}"), format!("{to}:refs/heads/beside"));
    site.refused(&[&alone], &[code]);
    site.refused_with(&["--force", "--atomic"], &[&alone], &[code]);
    site.refused_late(&["--force", "--atomic"], &[&alone, &beside], &[code]);
    let pushed = site.push_with(&["--force"], &[&alone, &beside], &[]);
    assert!(!pushed.ok && pushed.text.contains(code), "{}", pushed.text);
    assert_eq!(
        (site.at("refs/heads/beside"), site.at(name)),
        (Some(to), None)
    );
    site.accepted(&[":refs/heads/beside"]);
    let said = site.raw_push(&[(Some(to), None, name.as_bytes())], "");
    assert!(said.contains(code) && !said.contains("ok refs/"), "{said}");
}

#[test]
fn names_that_fold_to_a_guarded_name_are_refused() {
    let (mut site, first) = Site::with(protecting(&[MAIN, "refs/heads/release/*"]), &[]);
    // The unit tests of `gate::names` have the other names.
    for name in ["refs/heads/Main", "refs/heads/ma\u{200c}in"] {
        refused_everywhere(&mut site, name, first, "FOLDED_NAME");
    }
    site.accepted(&[&format!("{first}:refs/heads/mains")]);
    // The pattern covers this exact name. So it is protected, and not just similar to a protected
    // one.
    site.refused(
        &[&format!("{first}:refs/heads/release/A")],
        &["NO_PROPOSAL"],
    );
}

#[test]
fn replace_refs_and_refs_of_namespaces_are_refused() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let replace = format!("refs/replace/{first}");
    for name in [&replace, "refs/replace/x"] {
        site.refused(&[&format!("{second}:{name}")], &["REPLACE_REF"]);
        site.refused_with(
            &["--force", "--atomic"],
            &[&format!("{second}:{name}")],
            &["REPLACE_REF"],
        );
    }
    // Somebody with access to the server made this ref. A push may delete it.
    site.accepted(&[&format!("{second}:refs/heads/x")]);
    site.git(
        &site.server(),
        &["update-ref", &replace, &second.to_string()],
        b"",
    );
    site.refused(&[&format!("{first}:{replace}")], &["REPLACE_REF"]);
    site.accepted(&[&format!(":{replace}")]);
    refused_everywhere(
        &mut site,
        "refs/namespaces/n/refs/heads/main",
        first,
        "NAMESPACE",
    );
    refused_everywhere(&mut site, "refs/namespaces/n", first, "NAMESPACE");
    for vars in [[("GIT_NAMESPACE", "n")], [("GIT_NAMESPACE", "refs/heads")]] {
        let objects = site.objects();
        let pushed = site.push_with(&["--force"], &[&format!("{second}:{MAIN}")], &vars);
        assert!(
            !pushed.ok && pushed.text.contains("GATE_UNAVAILABLE"),
            "{}",
            pushed.text
        );
        assert_eq!(site.objects(), objects);
    }
}

#[test]
fn names_that_git_takes_for_guarded_ones_are_refused() {
    let patterns = [MAIN, "refs/heads/release/*", "refs/tags/v1"];
    let (mut site, first) = Site::with(protecting(&patterns), &[]);
    let second = site.commit(&[first], "second");
    // The unit tests of `gate::names` have the other names.
    let beside = format!("{first}:refs/heads/beside");
    for meant in [MAIN, &site.refs.lane(&name("b"))] {
        let misleading = format!("{first}:refs/tags/{meant}");
        site.refused(&[&misleading], &["MISLEADING_NAME"]);
        let both = [&*misleading, &*beside];
        site.refused_late(&["--force", "--atomic"], &both, &["MISLEADING_NAME"]);
    }
    // Such a ref can exist already, and then catches a push of main. A push cannot move it, but can
    // delete it.
    let there = "refs/heads/refs/heads/release/1";
    let args = ["update-ref", there, &first.to_string()];
    site.git(&site.server(), &args, b"");
    let remove = format!("git push REMOTE --delete {there}");
    site.refused(
        &[&format!("{second}:refs/heads/release/1")],
        &["MISLEADING_NAME", &remove],
    );
    site.accepted_with(&["--delete"], &[there]);
    site.accepted(&[&format!("{first}:refs/heads/refs/heads/topic")]);
}

/// GitHub Enterprise Server, CVE-2026-103620: the default branch was replaced through another
/// interface. Here a push to `HEAD` would do that.
#[test]
fn malformed_ref_names_in_a_push_move_nothing() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    for name in [
        &b"refs/heads/main.lock"[..],
        b"refs/heads/main\n0000000000000000000000000000000000000000 0000000000000000000000000000000000000000 refs/x",
        b"refs/heads/../heads/main",
        b"refs/heads//main",
        b"refs/heads/./main",
        b"refs/heads/main/",
        b"refs/heads/main ",
        b"refs/heads/main^{}",
        b"HEAD",
        b"main",
        b"refs/main",
        b"refs",
        b"/refs/heads/main",
        b"../config",
    ] {
        for (features, old) in [("", None), ("atomic", None), ("", Some(first)), ("atomic", Some(first))] {
            let refs = site.server_refs();
            let said = site.raw_push(&[(old, Some(second), name)], features);
            assert!(!said.contains("ok refs/") && !said.contains("ok HEAD"), "{said}");
            assert_eq!(site.server_refs(), refs, "{said}");
            assert_eq!(site.git(&site.server(), &["symbolic-ref", "HEAD"], b""), MAIN);
        }
    }
    // A command without an old and a new value changes nothing.
    let said = site.raw_push(&[(None, None, MAIN.as_bytes())], "");
    assert!(site.at(MAIN) == Some(first), "{said}");
    let said = site.raw_push(&[(None, None, b"refs/heads/none")], "");
    assert!(site.at(MAIN) == Some(first), "{said}");
}

/// Who copies all refs of a server (`git clone --mirror`) sees them as what its remote holds.
#[test]
fn remote_branches_with_the_name_of_a_protected_branch_are_refused() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    for name in ["origin/main", "a/b/main", "origin/MAIN", "origin/HEAD"] {
        let name = format!("refs/remotes/{name}");
        site.refused(&[&format!("{second}:{name}")], &["REMOTE_BRANCH"]);
        // One that was there before the gate does not move, and can be deleted.
        site.git(&site.server(), &["update-ref", &name, MAIN], b"");
        site.refused(&[&format!("{second}:{name}")], &["REMOTE_BRANCH"]);
        site.accepted(&[&format!(":{name}")]);
    }
    // What mirrors of other hosts push besides.
    for name in [
        "refs/remotes/origin/topic",
        "refs/remotes/origin/main/x",
        "refs/pull/1/head",
        "refs/merge-requests/1/head",
        "refs/changes/01/1/1",
        "refs/notes/commits",
        "refs/stash",
    ] {
        // Git itself takes no ref without a directory.
        if name.matches('/').count() > 1 {
            site.accepted(&[&format!("{second}:{name}")]);
        }
    }
    // In a push that is not atomic, the others move.
    let specs = [
        format!("{second}:refs/remotes/origin/main"),
        format!("{second}:refs/heads/topic"),
    ];
    let pushed = site.push_with(&["--force"], &parts(&specs), &[]);
    assert!(!pushed.ok && pushed.text.contains("REMOTE_BRANCH"));
    assert_eq!(site.at("refs/heads/topic"), Some(second));
}
