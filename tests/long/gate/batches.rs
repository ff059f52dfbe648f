//! The long stories that go with `tests/program/gate/batches.rs`.

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::RefProposal;
use testutils::fixtures::gate::batches::Waiting;
use testutils::server::*;

const FALSE_BATCH: &str = "the proposals that it carries is not what its commits say";

/// GitHub's merge queue, 23 April 2026: groups of two or more were merged on a wrong base, which
/// reverted earlier work.
#[test]
fn a_batch_with_other_commits_than_the_rules_determine_is_refused() {
    let mut waiting = Waiting::new();
    let last = waiting.last_merge(&waiting.parts);
    let middle = waiting.parse(format!("{last}^1"));

    let reversed: Vec<_> = waiting.parts.iter().rev().copied().collect();
    let another_order = waiting.last_merge(&reversed);

    let unseen = waiting.site.commit(&[], "unseen");
    let with_unseen = format!("\nparent {unseen}\nauthor");
    let smuggled = waiting.changed(middle, "\nauthor", &with_unseen);

    // The first merge has the files of the second one already.
    let trees = [middle, last].map(|commit| waiting.parse(format!("{commit}^{{tree}}")));
    let early = waiting.changed(middle, &trees[0].to_string(), &trees[1].to_string());

    let on =
        |middle_of_lie: Oid| waiting.changed(last, &middle.to_string(), &middle_of_lie.to_string());
    // `middle` ends the batch early, and so brings less than it says.
    for lie in [another_order, on(smuggled), on(early), middle] {
        waiting.refuses("d", waiting.batch(lie), FALSE_BATCH);
    }
    waiting.accepts("d", waiting.batch(last));
}

#[test]
fn a_renewal_with_another_commit_than_the_rules_determine_is_refused() {
    let mut waiting = Waiting::new();
    // A batch begins with the renewal of its first part.
    let last = waiting.last_merge(&waiting.parts);
    let merge = waiting.parse(format!("{last}^1"));
    let unseen = waiting.site.commit(&[], "unseen");
    let with_unseen = format!("\nparent {unseen}\nauthor");
    let smuggled = waiting.changed(merge, "\nauthor", &with_unseen);
    let why = "to renew another proposal is not what its commits say";
    waiting.refuses("a", waiting.renewal(smuggled), why);
    waiting.accepts("a", waiting.renewal(merge));
}

/// Two proposals add the same file. One is decided, and then the file is removed: by a revert, or by
/// a rewrite of main.
#[test]
fn a_reverted_change_does_not_return_with_another_proposal() {
    for is_rewrite in [false, true] {
        let (mut site, first) = Site::new();
        let genesis = site.lab.ledger;
        let files = [("file", "first"), ("x", "bad"), ("y", "more")];
        let [bad, twin] = [&files[..2], &files].map(|files| site.commit_of(&[first], files));
        let bad_one = site.propose(genesis, first, bad);
        let twin = site.propose(genesis, first, twin);
        site.lab.approvals(&FOUR[..3], twin);
        site.decide(bad_one);
        let from = if is_rewrite {
            first
        } else {
            site.commit(&[bad], "first")
        };
        let base = site.propose(bad_one, bad, from);
        site.decide(base);

        let mut waiting = Waiting {
            site,
            base,
            from,
            parts: vec![twin],
        };
        let all = waiting.with_main(from);
        waiting.site.accepted(&parts(&all));
        let merge = waiting.merge(twin);
        let why = "to renew another proposal is not what its commits say";
        waiting.refuses("a", waiting.renewal(merge), why);
    }
}

/// Two members edit one file at different places. Git merges both edits without a conflict.
#[test]
fn an_edit_is_not_merged_into_a_file_that_changed_since() {
    let lines = "1\n2\n3\n4\n5\n6\n7\n8\n9\n";
    let mut site = Site::bare(testutils::lab::charter(&FOUR), &[]);
    let first = site.commit(&[], lines);
    let (main, genesis) = (format!("{first}:{MAIN}"), site.genesis());
    site.accepted(&[&main]);
    site.accepted(&[&genesis]);

    let from = site.commit(&[first], &format!("0\n{lines}"));
    let edit = site.commit(&[first], &format!("{lines}10\n"));
    let base = site.propose(site.lab.ledger, first, from);
    let edit = site.propose(site.lab.ledger, first, edit);
    site.lab.approvals(&FOUR[..3], edit);
    site.decide(base);
    let mut waiting = Waiting {
        site,
        base,
        from,
        parts: vec![edit],
    };
    let all = waiting.with_main(from);
    waiting.site.accepted(&parts(&all));
    let merge = waiting.merge_of_lines(edit, &format!("0\n{lines}10\n"));
    let lie = RefProposal {
        change: waiting.site.lab.tally.ref_change(edit).unwrap().change,
        ..waiting.renewal(merge)
    };
    waiting.refuses("a", lie, "digest is not what its commits say");
}
