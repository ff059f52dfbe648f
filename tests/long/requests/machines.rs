//! Four machines share a branch while they fail in turn (`ledger-spec/machines.md`).

use std::collections::BTreeMap;

use git_quorum_forge::CheckState;
use testutils::fixtures::requests::auditor::Auditor;
use testutils::fixtures::requests::posts::SUMMARY;
use testutils::rng::cases;
use testutils::world::Seat;

use super::cluster::{Cluster, Machine};

/// All machines are up, then each one is down, and then two are.
const PHASES: u64 = 6;

struct Request {
    number: u64,
    head: String,
    has_bug: bool,
}

/// Opens the requests of one phase. One request in four has a bug, and all pass CI.
fn open(cluster: &Cluster, phase: u64) -> Vec<Request> {
    let count = cases("GIT_QUORUM_REQUESTS", 20).max(PHASES);
    let mut requests = Vec::new();
    for index in count * phase / PHASES..count * (phase + 1) / PHASES {
        let has_bug = index % 4 == 2;
        let text = if has_bug { "bug\n" } else { "fine\n" };
        let branch = format!("bot/{index}");
        let (number, head) = cluster
            .hosted
            .request(&branch, &format!("file-{index}"), text);
        cluster.hosted.ci(&head, "success");
        requests.push(Request {
            number,
            head,
            has_bug,
        });
    }
    requests
}

/// Waits until each request is red or closed.
fn settle(cluster: &Cluster, requests: &[Request]) {
    let hosted = &cluster.hosted;
    for request in requests {
        cluster.wait(&format!("the end of #{}", request.number), || {
            if request.has_bug {
                hosted
                    .status(&request.head)
                    .is_some_and(|it| it.state == CheckState::Failure)
            } else {
                !hosted.is_open(request.number)
            }
        });
    }
}

fn assert_one_proposal_and_summary(cluster: &Cluster, number: u64) {
    let hosted = &cluster.hosted;
    cluster.wait("a summary", || {
        !hosted.posts_with(number, SUMMARY).is_empty()
    });
    assert_eq!(hosted.posts_with(number, SUMMARY).len(), 1, "#{number}");
    for machine in &cluster.machines {
        let tally = hosted.solo.world.load(&machine.gate().dir).tally;
        let period = tally.period(&"refs/heads/main".parse().unwrap()).unwrap();
        let proposals = tally.proposals_of_request(&period, number);
        assert_eq!(proposals.len(), 1, "#{number} on {}", machine.name);
    }
}

/// Returns the values of the ledger's refs on the forge, by name.
fn ledger_refs(writer: &Seat) -> BTreeMap<String, String> {
    let listed = writer.git(&["ls-remote", "origin", "refs/quorum/*"]);
    let pairs = listed.lines().filter_map(|line| line.split_once('\t'));
    pairs
        .map(|(value, name)| (name.to_owned(), value.to_owned()))
        .collect()
}

/// Sets all refs of the ledger to `rubbish`, or deletes them if that is empty. Waits until they are
/// back, and the lanes of the `dead` machine have their old values.
fn damage_ledger(cluster: &Cluster, writer: &Seat, rubbish: &str, dead: &Machine) {
    let mut before = ledger_refs(writer);
    cluster.wait("a push that no machine overtakes", || {
        let mut push = writer.world.command("git", &writer.dir);
        push.args(["push", "--force", "origin"]);
        push.args(before.keys().map(|name| format!("{rubbish}:{name}")));
        push.output().unwrap().status.success()
    });
    before.retain(|name, _| !name.contains("/proposal/"));
    let is_of_dead = |name: &str| name.contains("/lane") && name.ends_with(dead.name);
    assert_eq!(before.keys().filter(|it| is_of_dead(it)).count(), 2);
    cluster.wait("the repair of the ledger", || {
        let now = ledger_refs(writer);
        before.iter().all(|(name, old)| match now.get(name) {
            Some(value) if is_of_dead(name) => value == old,
            Some(value) => value != rubbish,
            None => false,
        })
    });
}

fn assert_waits_for_two_machines(cluster: &Cluster, request: &Request) {
    let hosted = &cluster.hosted;
    let words = "No quorum without the machines m3 and m4";
    cluster.wait("the page to name the absent machines", || {
        hosted
            .status(&request.head)
            .is_some_and(|it| it.description.contains(words))
            && !hosted.posts_with(request.number, "m3 and m4").is_empty()
    });
    assert_eq!(
        hosted.status(&request.head).unwrap().state,
        CheckState::Pending
    );
    assert!(hosted.is_open(request.number));
}

fn wait_for_proof(cluster: &Cluster, auditor: &Auditor) {
    let verify = ["verify", "--genesis", &cluster.hosted.ledger()];
    cluster.wait("the proof", || auditor.run(&verify).code == 0);
}

fn assert_only_good_ones_are_merged(cluster: &Cluster, auditor: &Auditor, requests: &[Request]) {
    let hosted = &cluster.hosted;
    wait_for_proof(cluster, auditor);
    let good = requests.iter().filter(|it| !it.has_bug).count();
    assert_eq!(auditor.second_results(), vec!["backed"; good]);
    for (index, request) in requests.iter().enumerate() {
        let is_in_main = auditor.seat.dir.join(format!("file-{index}")).exists();
        assert_eq!(is_in_main, !request.has_bug, "#{}", request.number);
        assert_eq!(hosted.is_open(request.number), request.has_bug);
    }
    assert_eq!(auditor.run(&["faults"]).code, 0);

    let main = auditor.seat.git(&["rev-parse", "HEAD"]);
    for machine in &cluster.machines {
        let gate = machine.gate();
        cluster.wait(&format!("{} to catch up", machine.name), || {
            gate.git(&["rev-parse", "main"]) == main && gate.run(&["verify"]).code == 0
        });
        let events = machine.events();
        assert!(!events.contains("publish the ledger"), "{events}");
        assert!(!events.contains("was rewritten"), "{events}");
    }
}

/// `GIT_QUORUM_REQUESTS` sets the number of requests. Needs `GIT_QUORUM_TEST_MINUTES=60`.
#[test]
#[cfg_attr(
    not(all(has_gitea, has_second_verifier)),
    ignore = "needs gitea and Python with PyNaCl"
)]
fn exactly_the_good_requests_are_merged_while_each_machine_in_turn_is_down() {
    let mut cluster = Cluster::of_one();
    // However slow this computer is, no term ends in the first phase.
    cluster.grow_to_four(3600);
    let hosted = &cluster.hosted;
    let mut all = open(&cluster, 0);
    settle(&cluster, &all);
    for request in &all {
        assert_one_proposal_and_summary(&cluster, request.number);
    }

    cluster.manage(&["settings", "--wait-for-reviewer=40"]);
    let writer = hosted
        .solo
        .world
        .seat("writer", &hosted.project.clone_url(&hosted.bob));
    cluster.wait("the new settings", || {
        cluster
            .machines
            .iter()
            .all(|it| it.has_entry_with("team settings: 2"))
    });
    let rubbish = writer.commit("rubbish", "rubbish\n");
    for (phase, machine) in (1..).zip(&cluster.machines) {
        let requests = open(&cluster, phase);
        machine.kill();
        settle(&cluster, &requests);
        match machine.name {
            "m2" => damage_ledger(&cluster, &writer, "", machine),
            "m3" => damage_ledger(&cluster, &writer, &rubbish, machine),
            _ => {}
        }
        machine.restart();
        all.extend(requests);
    }

    let auditor = hosted.auditor();
    wait_for_proof(&cluster, &auditor);
    cluster.machines[2].kill();
    cluster.machines[3].kill();
    let requests = open(&cluster, PHASES - 1);
    for request in requests.iter().filter(|it| !it.has_bug) {
        assert_waits_for_two_machines(&cluster, request);
    }
    let doctor_on = |index: usize| cluster.machines[index].clone.run(&["doctor"]).out;
    let lacks_quorum = || doctor_on(0).contains("Too few reviewers are left");
    cluster.wait("doctor to report the lost quorum", lacks_quorum);
    assert!(doctor_on(0).contains("m3 and m4"));
    assert!(doctor_on(2).contains("git quorum start"));
    auditor.seat.ok(&["install"]);
    let is_told_without_panel = || {
        let script = "export XDG_DATA_HOME=$PWD/no-panel; git quorum sync; git quorum doctor";
        auditor
            .seat
            .sh(script)
            .out
            .contains("start the machines that are down")
    };
    cluster.wait("the hint in another clone", is_told_without_panel);
    cluster.machines[2].restart();
    settle(&cluster, &requests);
    cluster.wait("doctor to see the quorum", || {
        !lacks_quorum() && !is_told_without_panel()
    });
    cluster.machines[3].restart();
    all.extend(requests);

    assert_only_good_ones_are_merged(&cluster, &auditor, &all);
}
