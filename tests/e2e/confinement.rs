//! `--confine` and the line in `doctor`. `tests/confine.rs` tests the single rules.

use serde_json::Value;

use crate::world::{Seat, Team};

/// Returns the seat as on a kernel with this version of Landlock. 0 means none.
fn with_landlock(seat: &Seat, version: &str) -> Seat {
    seat.with("GIT_QUORUM_TEST_LANDLOCK", version)
}

fn finding(seat: &Seat) -> Value {
    let diagnosis = seat.ok(&["doctor"]);
    let mut findings = diagnosis["findings"].as_array().unwrap().iter();
    findings
        .find(|it| it["check"] == "confinement")
        .unwrap()
        .clone()
}

#[test]
#[cfg_attr(not(has_landlock_sockets), ignore = "needs Landlock of Linux 7.1")]
fn the_doctor_reports_what_the_decoys_show() {
    let team = Team::new(&["alice"]);
    team.seats[0].ok(&["install"]);
    for (version, standing, end) in [
        ("0", "missing", "needs Linux 6.2 or later with Landlock"),
        (
            "2",
            "missing",
            "can truncate keys, connect to socket files and signal other programs",
        ),
        (
            "4",
            "proven",
            "can connect to socket files and signal other programs",
        ),
        ("6", "proven", "can connect to socket files"),
        (
            "9",
            "proven",
            "connect to socket files or signal other programs",
        ),
    ] {
        let found = finding(&with_landlock(&team.seats[0], version));
        assert_eq!(found["standing"], standing, "{found}");
        assert!(found["found"].as_str().unwrap().ends_with(end), "{found}");
    }
}
