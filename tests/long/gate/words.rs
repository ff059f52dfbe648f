//! The complete messages that a pusher reads.

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Verdict;
use testutils::lab::*;
use testutils::server::*;

/// The output of `git push`, without the blanks that Git adds to the server's lines.
fn read(site: &mut Site, options: &[&str], specs: &[&str]) -> String {
    site.write_entries();
    let server = site.server();
    let args = [
        &["push", "--force"],
        options,
        &[server.to_str().unwrap()],
        specs,
    ]
    .concat();
    let output = site.try_git(&site.desk(), &args, b"", &[]);
    assert!(!output.status.success());
    let said = text(&output).replace(server.to_str().unwrap(), "SERVER");
    said.lines()
        .map(|line| format!("{}\n", line.trim_end()))
        .collect()
}

fn check(said: &str, expected: &[&str]) {
    assert_eq!(said.lines().collect::<Vec<_>>(), expected, "\n{said}");
    for line in said.lines() {
        assert!(
            line.len() <= 80
                || line.starts_with(" ! ")
                || line.starts_with(" * ")
                || line.contains("/proposal/"),
            "{line}"
        );
    }
}

#[test]
fn a_refusal_without_a_proposal_says_what_to_propose() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let said = read(&mut site, &[], &[&format!("{second}:{MAIN}")]);
    check(
        &said,
        &[
            "remote: refs/heads/main: refused [NO_PROPOSAL]",
            &format!(
                "remote:   the ref is protected, and no proposal moves it to {}",
                second.short()
            ),
            "remote:   if you have proposed this, push the proposal first: git quorum sync",
            &format!(
                "remote:   next: git quorum propose {} -m TITLE",
                second.short()
            ),
            "To SERVER",
            &format!(" ! [remote rejected] {second} -> main (pre-receive hook declined)"),
            "error: failed to push some refs to 'SERVER'",
        ],
    );
}

#[test]
fn a_refusal_names_the_missing_approvals() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let p = site.propose(site.lab.ledger, first, second);
    site.lab.say("b", vec![approve(p)]);
    let lanes = [site.lane("a"), site.lane("b"), site.proposal_ref(p)];
    site.accepted(&parts(&lanes));
    let remote = [
        "remote: refs/heads/main: refused [NOT_DECIDED]".to_owned(),
        format!(
            "remote:   proposal {} \"move refs/heads/main\" is not decided",
            p.short()
        ),
        "remote:   it has 1 of 3 approvals (b)".to_owned(),
        "remote:   it needs approvals, possible from a, c, d".to_owned(),
        format!("remote:   next: git quorum status {}", p.short()),
    ];
    let tail = "error: failed to push some refs to 'SERVER'";
    let said = read(&mut site, &[], &[&format!("{second}:{MAIN}")]);
    let beside = format!(" ! [remote rejected] {second} -> main (pre-receive hook declined)");
    check(
        &said,
        &[&parts(&remote)[..], &["To SERVER", &beside, tail]].concat(),
    );

    // If an ordinary branch is in the same push, Git shows a code for each refused ref.
    let said = read(
        &mut site,
        &[],
        &[
            &format!("{second}:{MAIN}"),
            &format!("{second}:refs/heads/x"),
        ],
    );
    let (moved, beside) = (
        format!(" * [new branch]      {second} -> x"),
        format!(" ! [remote rejected] {second} -> main (gate: NOT_DECIDED)"),
    );
    check(
        &said,
        &[&parts(&remote)[..], &["To SERVER", &moved, &beside, tail]].concat(),
    );
}

#[test]
fn a_refusal_names_who_rejected_a_change_even_after_a_rival_is_decided() {
    let (mut site, first) = Site::new();
    let genesis = site.lab.ledger;
    let good = site.commit(&[first], "good");
    let bad = site.commit(&[first], "bad");
    let p = site.propose(genesis, first, good);
    let statement = site.proposal(genesis, MAIN, Some(first), Some(bad));
    let r = site.lab.say("b", vec![statement]);
    for member in ["c", "d"] {
        site.lab.say(member, vec![review(r, Verdict::Reject)]);
    }
    let mut all = site.lanes();
    all.extend([site.proposal_ref(p), site.proposal_ref(r)]);
    site.accepted(&parts(&all));
    let push = format!("{bad}:{MAIN}");
    site.refused(&[&push], &["NOT_DECIDED", "was rejected by c, d"]);

    site.decide(p);
    let lanes = site.lanes();
    site.accepted(&parts(&lanes));
    let next = format!("git quorum status {}", r.short());
    site.refused(&[&push], &["SUPERSEDED", "was rejected by c, d", &next]);
}

#[test]
fn a_refusal_explains_that_main_cannot_go_back() {
    let (mut site, one) = Site::new();
    let two = site.commit(&[one], "two");
    let three = site.commit(&[two], "three");
    let d1 = site.propose(site.lab.ledger, one, two);
    site.decide(d1);
    let d2 = site.propose(d1, two, three);
    site.decide(d2);
    let mut all = site.lanes();
    all.extend([
        site.proposal_ref(d1),
        site.proposal_ref(d2),
        format!("{three}:{MAIN}"),
    ]);
    site.accepted(&parts(&all));
    let said = read(&mut site, &["--atomic"], &[&format!("{two}:{MAIN}")]);
    check(
        &said,
        &[
            "remote: refs/heads/main: refused [WENT_BACK]",
            &format!(
                "remote:   the ref only moves forward, and is already past decision {}",
                d1.short()
            ),
            &format!(
                "remote:   to return to {} and drop what has landed since, propose that",
                two.short()
            ),
            "remote:     value again",
            &format!(
                "remote:   next: git quorum propose {} --rewrite -m TITLE",
                two.short()
            ),
            "To SERVER",
            &format!(" ! [remote rejected] {two} -> main (pre-receive hook declined)"),
            "error: failed to push some refs to 'SERVER'",
        ],
    );
}

#[test]
fn a_thousand_refused_refs_are_explained_in_a_few_messages() {
    let (mut site, first) = Site::with(protecting(&["refs/heads/*"]), &[]);
    let commits: Vec<Oid> = (0..8)
        .map(|n| site.commit(&[first], &n.to_string()))
        .collect();
    let specs: Vec<_> = (0..400)
        .map(|n| format!("{}:refs/heads/b{n}", commits[n % 8]))
        .collect();
    let said = read(&mut site, &[], &parts(&specs));
    let remote: Vec<_> = said
        .lines()
        .filter(|line| line.starts_with("remote: "))
        .collect();
    assert!(remote.len() <= 5 * 4 + 1, "{remote:?}");
    assert!(
        remote[0].ends_with("refs/heads/b0 and 49 more: refused [NO_PROPOSAL]"),
        "{remote:?}"
    );
    assert!(
        remote
            .last()
            .unwrap()
            .ends_with("150 more refs: refused [NO_PROPOSAL]"),
        "{remote:?}"
    );
}
