//! A member's command killed at each write. The next command goes on, and publishes what was
//! signed.

use testutils::aftermath::{assert_published, assert_sound, faulty, signed};
use testutils::fixtures::crash::client::{keygen, proposed, review};
use testutils::fixtures::crash::harness::{Mode, Snapshot};

/// A power cut can leave a part of a record. Its entry was never published, so another one may be
/// signed. A record that only lacks its newline is kept.
#[test]
#[ignore = "takes long"]
fn a_half_written_record_is_dropped_and_the_member_can_sign_again() {
    let (team, proposal) = proposed();
    let bob = &team.seats[1];
    let start = Snapshot::of(&team.world);
    for (torn, kept) in [(0, true), (1, true), (2, false), (500, false)] {
        start.restore();
        faulty(bob, "state.sync", &["review", &proposal, "--approve"]);
        let directory = std::fs::read_dir(&bob.state)
            .unwrap()
            .next()
            .unwrap()
            .unwrap()
            .path();
        let file = std::fs::OpenOptions::new()
            .write(true)
            .open(directory.join("signed.log"))
            .unwrap();
        let whole = signed(bob);
        file.set_len(file.metadata().unwrap().len() - torn).unwrap();
        let (_, noted) = bob.noted(&["review", &proposal, "--approve"]);
        assert_eq!(noted.contains("half-written"), !kept, "{torn}: {noted}");
        assert_eq!(signed(bob).len(), 1);
        assert!(!kept || signed(bob) == whole, "{torn}");
        assert_published(&team, bob, "bob");
        assert_sound(&team);
    }
}

#[test]
fn keygen_survives_a_crash_at_each_write() {
    keygen(Mode::Crash);
}

#[test]
fn review_survives_a_crash_at_each_write() {
    review(Mode::Crash);
}
