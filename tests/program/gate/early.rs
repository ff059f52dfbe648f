//! Tests the early judgement, which the gate makes in `pre-receive`. It leaves nothing behind, and
//! the result of a push never depends on it.

use std::time::{Duration, Instant};

use testutils::lab::*;
use testutils::server::*;

#[test]
fn pre_receive_waits_for_no_other_push() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let lock = std::fs::File::create(site.server().join("quorum/gate.lock")).unwrap();
    lock.lock().unwrap();
    let start = Instant::now();
    site.refused(&[&format!("{second}:{MAIN}")], &["NO_PROPOSAL"]);
    assert!(start.elapsed() < Duration::from_secs(25));
    lock.unlock().unwrap();
}

/// The early judgement can be out of date when the push moves refs.
#[test]
fn a_change_after_pre_receive_is_judged_again_under_the_lock() {
    let (mut site, first) = Site::new();
    let (second, other) = (
        site.commit(&[first], "second"),
        site.commit(&[first], "other"),
    );
    site.accepted(&[&format!("{other}:refs/heads/other")]);
    let p = site.propose(site.lab.ledger, first, second);
    site.decide(p);
    let hook = site.server().join("hooks/pre-receive");
    let ours = std::fs::read_to_string(&hook).unwrap();
    std::fs::write(site.server().join("hooks/ours"), ours).unwrap();
    run_bit(&site.server().join("hooks/ours"), true);
    let raced = format!("env -u GIT_QUARANTINE_PATH git update-ref {MAIN} {other}");
    site.hook(
        "pre-receive",
        &format!("#!/bin/sh\nhooks/ours || exit 1\n{raced}\n"),
    );
    let mut all = site.lanes();
    all.extend([site.proposal_ref(p), format!("{second}:{MAIN}")]);
    let pushed = site.push_with(&["--force"], &parts(&all), &[]);
    assert!(
        !pushed.ok && pushed.text.contains("WRONG_FROM"),
        "{}",
        pushed.text
    );
    assert_eq!(
        (site.at(MAIN), site.at(&site.refs.lane(&name("a")))),
        (Some(other), None)
    );
}

#[test]
fn a_chained_hook_gets_the_same_push() {
    let (mut site, first) = Site::new();
    let second = site.commit(&[first], "second");
    let (hook, theirs) = (
        site.server().join("hooks/pre-receive"),
        site.server().join("hooks/theirs"),
    );
    let script = std::fs::read_to_string(&hook).unwrap();
    let chained = script.replace("chained=''", &format!("chained='{}'", theirs.display()));
    assert_ne!(chained, script);
    site.hook("pre-receive", &chained);
    site.hook("theirs", "#!/bin/sh\ncat >> asked\n! grep -q refs/heads/no asked || { echo 'not here' >&2; exit 3; }\n");
    site.accepted(&[
        &format!("{second}:refs/heads/x"),
        &format!("{second}:refs/heads/y"),
    ]);
    let asked = std::fs::read_to_string(site.server().join("asked")).unwrap();
    let zero = second.format().zero();
    assert_eq!(
        asked,
        format!("{zero} {second} refs/heads/x\n{zero} {second} refs/heads/y\n")
    );
    // The gate's hook runs first. If it refuses a push, the other hook does not run.
    site.refused(&[&format!("{second}:{MAIN}")], &["NO_PROPOSAL"]);
    assert_eq!(
        std::fs::read_to_string(site.server().join("asked")).unwrap(),
        asked
    );
    site.refused(&[&format!("{second}:refs/heads/no")], &["not here"]);
}

#[test]
fn pre_receive_refuses_what_it_cannot_read() {
    let (mut site, first) = Site::new();
    let ask = |site: &Site, input: &str| {
        let script = format!("printf '{input}' | GIT_DIR=. hooks/pre-receive");
        site.hook("ask", &format!("#!/bin/sh\n{script}\n"));
        let mut command = std::process::Command::new(site.server().join("hooks/ask"));
        command.env("PATH", site.search());
        command.current_dir(site.server()).output().unwrap()
    };
    let line = format!("{first} {first} refs/heads/x");
    for bad in [
        "x\\n",
        &format!("{line}\\n\\n"),
        &line,
        &format!("{line}\\nrubbish\\n"),
    ] {
        let output = ask(&site, bad);
        assert!(
            !output.status.success() && text(&output).contains("GATE_UNAVAILABLE"),
            "{bad}: {}",
            text(&output)
        );
    }
    assert!(ask(&site, &format!("{line}\\n")).status.success());
    let config = site.server().join("config");
    let settings = std::fs::read_to_string(&config).unwrap();
    std::fs::write(&config, settings.replace("ledger =", "nothing =")).unwrap();
    site.refused(&[&format!("{first}:refs/heads/x")], &["GATE_UNAVAILABLE"]);
}
