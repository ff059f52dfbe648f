//! The ledger on the forge: what an auditor can prove with it, what it saves after the loss of the
//! machine, and what people learn when the forge refuses a push.

use testutils::fixtures::solo::Solo;
use testutils::fixtures::solo::published::assert_verifies;

#[test]
fn an_auditor_needs_one_command_and_is_told_what_is_missing() {
    let solo = Solo::with_quick_mirror(&[]);
    let ledger = solo.ledger();
    let auditor = solo.plain_clone("auditor");
    let none = auditor.run(&["verify", "--genesis", &ledger]);
    assert!(none.err.contains("--publish-ledger"), "{none:?}");
    solo.lands_renewed("one");
    solo.start(&["--publish-ledger"]);
    let genesis = ["for-each-ref", "refs/quorum/*/genesis"];
    solo.wait(|| !solo.on_forge(&genesis).is_empty());
    solo.wait_until_published();

    // Earlier releases published no `kept/`.
    solo.app.ok(&["stop"]);
    let kept = [
        "for-each-ref",
        "--format=%(refname)",
        "refs/quorum/*/kept/*",
    ];
    solo.on_forge(&["update-ref", "-d", &solo.on_forge(&kept)]);
    let verify = ["verify", "--genesis", &ledger];
    let failed = auditor.no(7, "VERIFICATION_FAILED", &verify).to_string();
    assert!(failed.contains("evidence is missing"), "{failed}");
    assert!(!failed.contains("who moved"), "{failed}");
    let report = auditor.run(&["audit", "--genesis", &ledger]).out;
    assert!(report.contains("MISSING") && !report.contains("VIOLATION"));

    solo.app.ok(&["start"]);
    solo.wait(|| !solo.on_forge(&kept).is_empty());
    assert_verifies(&auditor, &ledger);
    let fresh = solo.plain_clone("fresh");
    let settings = fresh.git(&["config", "--local", "--list"]);
    let page = fresh.run(&["audit", "--genesis", &ledger, "--format=html"]);
    assert!(page.out.contains("Nothing needs attention."), "{page:?}");
    assert_eq!(fresh.git(&["config", "--local", "--list"]), settings);
}
