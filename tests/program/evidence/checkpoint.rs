//! `git quorum checkpoint`, and `compare` with such a file: what a new clone learns from it, and
//! what a forged file can do.

use git_quorum_audit::Relation;
use git_quorum_audit::checkpoint::{Checkpoint, SeenEntry};
use git_quorum_audit::dsse::{Envelope, EnvelopeSignature};
use git_quorum_core::id::EntryId;
use testutils::lab::{Lab, name, public_key, signing_key};

/// The checkpoint of a clone that had seen these entries of the lab.
fn seen(lab: &Lab, entries: &[(EntryId, &str, u64)]) -> Checkpoint {
    let seen = |(entry, member, seq): &(EntryId, &str, u64)| SeenEntry {
        entry: *entry,
        member: name(member),
        seq: *seq,
    };
    Checkpoint {
        ledger: lab.ledger,
        lanes: entries.iter().map(seen).collect(),
        refs: Vec::new(),
        time: "2026-01-31T12:00:00Z".to_owned(),
    }
}

#[test]
fn sequence_numbers_show_whether_a_missing_entry_contradicts_a_lane() {
    let mut lab = Lab::new(&["alice", "bob"]);
    let genesis = lab.ledger;
    let mut entry = |parents: &[EntryId]| lab.entry("alice", genesis, parents, vec![]);
    let first = entry(&[genesis]);
    let second = entry(&[first]);
    let third = entry(&[second]);
    let missing = EntryId::new([7; 32]);
    let relation = |entries: &[(EntryId, &str, u64)]| {
        let lanes = seen(&lab, entries).compare_lanes(lab.tally.dag());
        let mut lanes = lanes.into_iter();
        let lane = lanes.find(|lane| lane.member == name("alice")).unwrap();
        let pair = lane.fork.map(|fork| (fork.here.entry, fork.there.entry));
        (lane.relation, pair)
    };
    let alice = "alice";
    assert_eq!(relation(&[(third, alice, 3)]), (Relation::Same, None));
    assert_eq!(relation(&[(first, alice, 1)]), (Relation::Ahead, None));
    assert_eq!(relation(&[]), (Relation::Ahead, None));
    // It can build on everything that is here.
    assert_eq!(relation(&[(missing, alice, 4)]), (Relation::Behind, None));
    let forked = (Relation::Forked, Some((third, missing)));
    assert_eq!(relation(&[(missing, alice, 3)]), forked);
    let known = [(first, alice, 1), (missing, alice, 2)];
    let forked = (Relation::Forked, Some((second, missing)));
    assert_eq!(relation(&known), forked);
    // The author of the checkpoint knew both branches.
    let known = [(third, alice, 3), (missing, alice, 2)];
    assert_eq!(relation(&known), (Relation::Behind, None));
}

#[test]
fn the_numbers_of_a_checkpoint_count_what_is_missing() {
    let mut lab = Lab::new(&["alice", "bob"]);
    let genesis = lab.ledger;
    let first = lab.entry("alice", genesis, &[genesis], vec![]);
    let missing = EntryId::new([7; 32]);
    let count = |entries: &[(EntryId, &str, u64)], member: &str| {
        let lanes = seen(&lab, entries).compare_lanes(lab.tally.dag());
        let mut lanes = lanes.into_iter();
        let lane = lanes.find(|lane| lane.member == name(member)).unwrap();
        (lane.relation, lane.only_there)
    };
    assert_eq!(count(&[(first, "alice", 1)], "alice"), (Relation::Same, 0));
    let behind = |count| (Relation::Behind, count);
    assert_eq!(count(&[(missing, "alice", 2)], "alice"), behind(1));
    assert_eq!(count(&[(missing, "alice", 301)], "alice"), behind(300));
    // Nothing of this lane is here.
    assert_eq!(count(&[(missing, "bob", 40)], "bob"), behind(40));
}

#[test]
fn an_edited_checkpoint_or_one_by_a_stranger_is_refused() {
    let lab = Lab::new(&["alice", "bob"]);
    let (statement, data) = seen(&lab, &[]).to_statement();
    let sign = |member: &str, data: &[u8]| {
        use ed25519_dalek::Signer as _;
        let signature = signing_key(member).sign(data).to_bytes();
        EnvelopeSignature::new(public_key(member).bytes(), &signature)
    };
    let open = |envelope: &Envelope| {
        let opened = Checkpoint::open(envelope, &lab.tally);
        opened
            .map(|(_, signer)| signer.map(|name| name.to_string()))
            .map_err(|error| error.to_string())
    };
    let good = Checkpoint::seal(&statement, Some(sign("bob", &data)));
    assert_eq!(open(&good), Ok(Some("bob".to_owned())));
    assert_eq!(open(&Checkpoint::seal(&statement, None)), Ok(None));

    let edited = statement.replace("2026", "2025");
    let mut agreement = good.clone();
    agreement.payload_type = "application/vnd.in-toto+json".to_owned();
    let mut two = good.clone();
    two.signatures.push(sign("alice", &data));
    let other = Lab::new(&["bob", "alice"]);
    let (elsewhere, _) = seen(&other, &[]).to_statement();
    for (envelope, why) in [
        (
            Checkpoint::seal(&edited, Some(sign("bob", &data))),
            "does not verify",
        ),
        (
            Checkpoint::seal(&statement, Some(sign("eve", &data))),
            "no charter",
        ),
        (Checkpoint::seal(&elsewhere, None), "about ledger"),
        (
            Checkpoint::seal("{}", None),
            "its statement has another type",
        ),
        (agreement, "its payload has another type"),
        (two, "several signatures"),
    ] {
        let error = open(&envelope).unwrap_err();
        assert!(error.contains(why), "{error}");
    }
}
