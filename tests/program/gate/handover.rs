//! What `pre-receive` finds out saves `proc-receive` work, and binds it to nothing.

use std::path::Path;

use testutils::fixtures::gate::load::{start, wait_until, went_through};
use testutils::lab::*;
use testutils::server::*;

/// Returns the subcommand of a git process that this program has started. `None` for git's own
/// processes, which are not told where to run.
fn own_command(line: &str) -> Option<String> {
    let event: serde_json::Value = serde_json::from_str(line).ok()?;
    if event["event"] != "start" {
        return None;
    }
    let args = event["argv"].as_array()?.iter().skip(1);
    let mut args = args.map(|arg| arg.as_str().unwrap());
    let mut is_ours = false;
    while let Some(arg) = args.next() {
        match arg {
            "-C" => is_ours = args.next().is_some(),
            "-c" => drop(args.next()),
            _ if arg.starts_with("--") => {}
            name => return is_ours.then(|| name.to_owned()),
        }
    }
    None
}

/// Returns the git processes that the hooks of a push start, in order.
fn processes(site: &mut Site, spec: &str, trace: &Path) -> Vec<String> {
    let vars = [("GIT_TRACE2_EVENT", trace.to_str().unwrap())];
    let pushed = site.push_with(&[], &[spec], &vars);
    let events = std::fs::read_to_string(trace).unwrap();
    std::fs::remove_file(trace).unwrap();
    assert!(pushed.ok, "{}", pushed.text);
    events.lines().filter_map(own_command).collect()
}

/// `docs/internals/gate.md` says what each of them is for.
#[test]
fn a_push_starts_no_more_git_processes_than_it_needs() {
    let (mut site, first) = Site::new();
    let trace = site.path("processes");
    site.lab.say("a", vec![]);
    let lane = site.lane("a");
    let of_lane = processes(&mut site, &lane, &trace);
    // Each hook asks git for refs that are in tables.
    let has_tables = site.server().join("reftable").exists();
    let mut both = vec!["config"];
    if has_tables {
        both.extend(["for-each-ref"; 2]);
    }
    assert_eq!(of_lane, [&both[..], &["update-ref"]].concat());
    let of_branch = processes(&mut site, &format!("{first}:refs/heads/x"), &trace);
    assert_eq!(of_branch, both);
    let left = files_below(&site.server().join("quorum"));
    let is_handed = |path: &Path| {
        path.file_name()
            .unwrap()
            .to_string_lossy()
            .starts_with("push-")
    };
    assert!(!left.iter().any(|path| is_handed(path)), "{left:?}");
}

/// A push alone decides nothing, and so `pre-receive` foresees. Another vote comes before the push
/// has the lock. Now the push decides, and main must land.
#[test]
fn the_gate_judges_again_if_another_push_has_moved_the_ledger() {
    let (mut site, first) = Site::with(charter(&FOUR), &["--auto-land"]);
    let second = site.commit(&[first], "second");
    let ledger = site.lab.ledger;
    let p = site.propose(ledger, first, second);
    let voters = ["b", "c", "d"];
    site.lab.support(&voters, p);
    let mut all = site.lanes();
    all.push(site.proposal_ref(p));
    site.accepted(&parts(&all));
    // Nobody has seen the precommit of another member.
    let seen = site.lab.above_all("b");
    for voter in voters {
        let parents = site.lab.above(voter, &seen);
        let vote = site.lab.precommit(voter, ledger, p, 0);
        site.lab.entry(voter, ledger, &parents, vec![vote]);
    }
    let [b, c, d] = voters.map(|voter| site.lane(voter));
    site.accepted(&[&b]);

    let go = site.path("go");
    let fault = format!("gate.unlocked@{}", go.display());
    let held = start(&mut site, &[c], &fault);
    wait_until(|| go.with_extension("here").exists());
    site.accepted(&[&d]);
    assert_eq!(site.at(MAIN), Some(first));
    std::fs::write(&go, "").unwrap();
    assert!(went_through(held));
    assert_eq!(site.at(MAIN), Some(second));
}
