//! Tests the walks of earlier periods and old ledgers, and what a walk reports beyond the vectors.

use git_quorum_audit::walk::CommitResult::{self, Backed, Gap};
use git_quorum_audit::walk::{RewriteCause, earlier_walks};
use git_quorum_core::ledger::{Receipt, RefProposal, Statement};
use testutils::forge_lab::files::write_ledger;
use testutils::forge_lab::{
    ForgeLab, HONEST, OWNER, PROPOSER, VOTERS, acknowledge, main_branch, team, tip,
};
use testutils::lab::Lab;

use super::Repository;

fn merge(forge: &mut ForgeLab, path: &str) -> Receipt {
    let request = forge.cleared(&[(path, "text\n")]);
    let receipt = forge.squash(&request);
    forge.record(receipt);
    receipt
}

/// Returns the results that an audit lists for each earlier period.
fn earlier_results(forge: &ForgeLab) -> Vec<Vec<CommitResult>> {
    let repository = Repository::of(forge);
    let objects = repository.objects();
    let walks = earlier_walks(&forge.lab.tally, &objects, &main_branch(), Some(forge.main));
    let mut results = Vec::new();
    for earlier in walks.unwrap() {
        assert_eq!(earlier.walk.rewrite(), None);
        results.push(earlier.commits().map(|it| it.result).collect());
    }
    results
}

#[test]
fn an_earlier_period_is_listed_up_to_the_commit_at_which_the_next_root_takes_over() {
    let mut forge = ForgeLab::new();
    merge(&mut forge, "one");
    let other_owner = forge.propose_other_owner();
    forge.decide(other_owner);
    let second_start = forge.push(&[("gap", "text\n")]);
    assert!(earlier_results(&forge).is_empty());

    forge.change_charter(team(&VOTERS, Some(second_start)));
    merge(&mut forge, "two");
    assert_eq!(earlier_results(&forge), [[Backed, Gap]]);
    assert!(Repository::of(&forge).walk(&forge).passes());

    let direct = forge.push(&[("three", "text\n")]);
    let change = forge.proposal_of(direct);
    forge.change_charter(team(&VOTERS, None));
    assert_eq!(earlier_results(&forge), [[Backed, Gap], [Backed, Gap]]);
    let base = forge.lab.tally.charter_in_force();
    let id = forge.say(
        PROPOSER,
        vec![Statement::Propose(RefProposal { base, ..change })],
    );
    forge.decide(id);
    assert_eq!(earlier_results(&forge), [vec![Backed, Gap], vec![Backed]]);

    forge.main = forge.start;
    assert_eq!(earlier_results(&forge), [vec![], vec![Gap, Gap]]);
}

#[test]
fn a_successor_of_a_successor_keeps_the_results_of_both_old_ledgers() {
    let mut forge = ForgeLab::new();
    merge(&mut forge, "one");
    let gap = forge.push(&[("gap", "text\n")]);
    forge.sign(&[OWNER], acknowledge(Some(forge.start), Some(gap), &[]));
    let oldest = forge.succeed();
    merge(&mut forge, "two");
    let old = forge.succeed();
    merge(&mut forge, "three");
    let repository = Repository::of(&forge);
    let write = |lab: &Lab| {
        write_ledger(
            repository.path(),
            &lab.tally,
            lab.made.iter().map(|it| &it.raw),
        );
    };

    write(&old);
    let walk = repository.walk(&forge);
    assert_eq!(
        walk.rewrite().unwrap().causes,
        [RewriteCause::RewrittenInOldLedger]
    );
    assert_eq!(walk.counts().open_gaps, 2);

    write(&oldest);
    let walk = repository.walk(&forge);
    assert!(walk.passes());
    let ledgers: Vec<_> = walk.merges().iter().map(|it| it.ledger).collect();
    assert_eq!(ledgers, [oldest.ledger, old.ledger, forge.lab.ledger]);
}

#[test]
fn a_walk_names_the_merges_the_lost_tips_and_the_starting_point_that_excuses_them() {
    let mut forge = ForgeLab::new();
    let kept = merge(&mut forge, "one");
    let removed = merge(&mut forge, "two");
    forge.main = kept.after;
    let gap = forge.push(&[("gap", "text\n")]);
    forge.sign(&HONEST, tip(gap));
    let repository = Repository::of(&forge);
    let walk = repository.walk(&forge);
    assert_eq!(walk.merge_of(kept.proposal).unwrap().receipt, kept);
    assert_eq!(walk.merge_ending_at(kept.after).unwrap().receipt, kept);
    assert_eq!(walk.merge_of(removed.proposal), None);
    assert_eq!(walk.merge_ending_at(gap), None);
    let lost = &walk.rewrite().unwrap().lost_tips;
    assert!(lost.iter().map(|it| it.member.as_str()).eq(HONEST));
    assert!(lost.iter().all(|it| it.commit == removed.after));

    let entry = forge.say(OWNER, vec![acknowledge(None, Some(gap), &[]).into()]);
    let walk = repository.walk(&forge);
    assert_eq!(walk.starting_points()[0].excused, *lost);
    assert_eq!(
        walk.commit(gap).unwrap().acknowledgement.unwrap().entry,
        entry
    );
    assert_eq!(walk.commit(kept.after).unwrap().acknowledgement, None);
}
