//! Reading a whole ledger at once gives the same verdicts as inserting one entry after the other.

use git_quorum_core::ledger::Statement;
use git_quorum_repository::store::{Trust, load};
use testutils::lab::*;
use testutils::server::*;

/// Agreement signatures are checked last. A bad one must not have counted until then.
#[test]
fn a_precommit_with_a_bad_agreement_signature_decides_nothing() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let ledger = site.lab.ledger;
    let p = site.propose(ledger, first, second);
    let voters = ["b", "c", "d"];
    site.lab.support(&voters, p);
    for voter in voters {
        let mut vote = site.lab.precommit(voter, ledger, p, 0);
        if let Statement::Precommit(vote) = &mut vote
            && voter == "c"
        {
            vote.signature[0] ^= 1;
        }
        site.lab.say(voter, vec![vote]);
    }
    site.write_entries();
    let desk = site.desk();
    for spec in site.lanes().into_iter().chain([site.genesis()]) {
        let (entry, name) = spec.split_once(':').unwrap();
        site.git(&desk, &["update-ref", name, entry], b"");
    }
    let loaded = load(&site.desk_repo(), ledger, Trust::Nothing).unwrap();
    let dag = loaded.tally.dag();
    assert_eq!(dag.entries().len(), site.lab.made.len());
    assert!(!loaded.tally.is_decided(p));
    let discounted: Vec<_> = loaded.tally.discounted().iter().collect();
    assert_eq!(discounted.len(), 1);
    assert_eq!(dag.entry(discounted[0].place.entry).member, name("c"));
}
