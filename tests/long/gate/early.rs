//! The long stories that go with `tests/program/gate/early.rs`.

use std::collections::BTreeMap;
use std::path::PathBuf;

use git_quorum_core::id::Oid;
use testutils::lab::*;
use testutils::server::*;

/// Every file of the server, with its bytes.
fn whole(site: &Site) -> BTreeMap<PathBuf, Vec<u8>> {
    let files = files_below(&site.server())
        .into_iter()
        .filter(|path| path.is_file());
    files
        .map(|path| (path.clone(), std::fs::read(path).unwrap()))
        .collect()
}

fn counted(site: &Site) -> String {
    site.git(&site.server(), &["count-objects", "-v"], b"")
}

/// A commit with so many objects that the server would keep them as a pack.
fn large(site: &Site, parent: Oid) -> Oid {
    (0..120).fold(parent, |at, n| site.commit(&[at], &format!("large {n}")))
}

#[test]
fn a_refused_push_leaves_the_server_as_it_was_to_the_last_byte() {
    let (mut site, first) = Site::new();
    let genesis = site.lab.ledger;
    let second = site.commit(&[first], "second");
    let p = site.propose(genesis, first, second);
    let all = [
        site.lane("a"),
        site.proposal_ref(p),
        format!("{second}:{MAIN}"),
    ];
    let said = site.lab.payload("b", genesis, &[genesis], vec![]);
    let unsigned =
        git_quorum_core::ledger::encode(&said, &[site.oid(genesis)], 1_700_000_099).unwrap();
    let forged = site.store(&sign(&unsigned, "c"));
    let large = large(&site, first);
    let (before, count) = (whole(&site), counted(&site));
    assert!(!count.contains("garbage: 1"), "{count}");
    for (specs, code) in [
        (vec![format!("{second}:{MAIN}")], "NO_PROPOSAL"),
        (vec![format!("{large}:{MAIN}")], "NO_PROPOSAL"),
        (all.to_vec(), "NOT_DECIDED"),
        (
            vec![format!("{forged}:{}", site.refs.lane(&name("b")))],
            "BAD_SIGNATURE",
        ),
        (vec![format!("{second}:refs/quorum/x/y")], "STRAY_NAME"),
        (
            vec![
                format!("{second}:refs/heads/main/x"),
                format!("{second}:refs/heads/Main"),
            ],
            "FOLDED_NAME",
        ),
    ] {
        for atomic in ["--no-atomic", "--atomic"] {
            let pushed = site.refused_with(
                &["--force", atomic],
                &parts(&specs),
                &[code, "pre-receive hook declined"],
            );
            assert_eq!(pushed.text.matches(code).count(), 1, "{}", pushed.text);
            assert!(
                whole(&site) == before && counted(&site) == count,
                "{specs:?} left something behind"
            );
        }
    }
}

#[test]
fn without_pre_receive_the_gate_refuses_the_same_pushes() {
    let (mut site, first) = Site::new();
    site.git(
        &site.server(),
        &["symbolic-ref", "refs/heads/alias", MAIN],
        b"",
    );
    let second = site.commit(&[first], "second");
    for off in [true, false] {
        let hook = site.server().join("hooks/pre-receive");
        if off {
            run_bit(&hook, false)
        } else {
            std::fs::remove_file(&hook).unwrap()
        }
        for (name, code) in [
            (MAIN, "NO_PROPOSAL"),
            ("refs/heads/alias", "SYMBOLIC_REF"),
            ("refs/heads/MAIN", "FOLDED_NAME"),
            ("refs/heads/main/x", "BLOCKS_PROTECTED"),
            ("refs/quorum/x/y", "STRAY_NAME"),
            ("refs/namespaces/n/refs/heads/main", "NAMESPACE"),
            (&format!("refs/replace/{first}"), "REPLACE_REF"),
        ] {
            for options in [&["--force"][..], &["--force", "--atomic"]] {
                site.refused_late(options, &[&format!("{second}:{name}")], &[code]);
                let ordinary = format!("{second}:refs/heads/x");
                if options.len() > 1 {
                    site.refused_late(
                        options,
                        &[&format!("{second}:{name}"), &ordinary],
                        &[code, "OTHER_REF_REFUSED"],
                    );
                }
            }
        }
    }
    site.accepted(&[&format!("{second}:refs/heads/x")]);
}
