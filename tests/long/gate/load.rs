//! The long stories that go with `tests/program/gate/load.rs`.

use std::collections::BTreeSet;

use git_quorum_core::charter::Charter;
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{Review, Statement, Verdict};
use testutils::fixtures::gate::load::{proposing, start, times, trace};
use testutils::lab::*;
use testutils::server::*;

/// A charter with this many voting members.
fn crowd(count: usize) -> (Vec<String>, Charter) {
    let names: Vec<_> = (0..count).map(|n| format!("m{n:02}")).collect();
    let charter = charter(&names.iter().map(String::as_str).collect::<Vec<_>>());
    (names, charter)
}

/// Pushes all refspecs at the same time, and retries those that the gate asked to push again.
fn push_all(site: &mut Site, specs: &[String]) {
    let mut waiting = specs.to_vec();
    for _ in 0..10 {
        let running: Vec<_> = waiting
            .drain(..)
            .map(|spec| (start(site, std::slice::from_ref(&spec), ""), spec))
            .collect();
        for (push, spec) in running {
            let output = push.wait_with_output().unwrap();
            if !output.status.success() {
                let said = text(&output);
                assert!(
                    ["GATE_BUSY", "CONFLICT"]
                        .iter()
                        .any(|code| said.contains(code)),
                    "{said}"
                );
                waiting.push(spec);
            }
        }
        if waiting.is_empty() {
            return;
        }
    }
    panic!("{waiting:?} never went through");
}

#[test]
fn votes_that_many_members_push_at_once_all_arrive_and_decide() {
    let (names, charter) = crowd(12);
    let (mut site, first) = Site::with(charter, &["--auto-land"]);
    let second = site.commit(&[first], "second");
    let ledger = site.lab.ledger;
    let change = site.proposal(ledger, MAIN, Some(first), Some(second));
    let p = site.lab.say(&names[0], vec![change]);
    let specs = [site.lane(&names[0]), site.proposal_ref(p)];
    site.accepted(&parts(&specs));
    for phase in 0..3 {
        let seen = site.lab.above_all(&names[0]);
        for member in &names {
            let parents = site.lab.above(member, &seen);
            let said = match phase {
                0 => vec![approve(p)],
                1 => vec![prevote(p, 0)],
                _ => vec![site.lab.precommit(member, ledger, p, 0)],
            };
            site.lab.entry(member, ledger, &parents, said);
        }
        let lanes: Vec<_> = names.iter().map(|member| site.lane(member)).collect();
        push_all(&mut site, &lanes);
        let held = site.server_refs();
        for member in &names {
            assert_eq!(
                held[&site.refs.lane(&name(member))],
                site.oid(site.lab.tip(member)),
                "{member}"
            );
        }
    }
    assert_eq!(
        site.at(MAIN),
        Some(second),
        "the last vote that was needed must land the proposal"
    );
}

#[test]
fn an_entry_cites_at_most_as_many_others_as_the_limit_allows() {
    let (mut site, _) = Site::new();
    let ledger = site.lab.ledger;
    let root = site.lab.entry("b", ledger, &[ledger], vec![]);
    let forks: Vec<_> = (0..256)
        .map(|_| site.lab.entry("b", ledger, &[root], vec![]))
        .collect();
    let most = site.lab.above("a", &forks[..255]);
    assert_eq!(most.len(), 256);
    site.lab.entry("a", ledger, &most, vec![]);
    let lane = site.lane("a");
    site.accepted(&[&lane]);
    // One parent more than an entry may have. No tool makes such an entry, so the test edits its
    // text.
    let payload = site
        .lab
        .payload("c", ledger, &[&[ledger], &forks[..255]].concat(), vec![]);
    let entry = site.lab.make(&payload);
    let (last, more) = (forks[254], forks[255]);
    let text = String::from_utf8(entry.raw).unwrap();
    let header = |id| format!("parent {}\n", site.oid(id));
    let text = text.replacen(&header(last), &(header(last) + &header(more)), 1);
    let text = text.replacen(
        &format!("\"{last}\"]"),
        &format!("\"{last}\",\"{more}\"]"),
        1,
    );
    assert_eq!(
        (
            text.matches("\nparent ").count(),
            text.matches(&more.to_string()).count()
        ),
        (257, 1)
    );
    let over = site.store(text.as_bytes());
    site.refused(
        &[&format!("{over}:{}", site.refs.lane(&name("c")))],
        &["LIMIT_EXCEEDED"],
    );
}

/// Adds this many short reviews of a member, each on top of the one before.
fn chatter(site: &mut Site, member: &str, about: EntryId, count: usize) -> Vec<EntryId> {
    let ledger = site.lab.ledger;
    let say = |text: String| {
        Statement::Review(Review {
            evidence: vec![],
            proposal: about,
            text,
            verdict: Verdict::Abstain,
        })
    };
    let mut said = Vec::new();
    for n in 0..count {
        let parents = site.lab.above(member, &[about]);
        said.push(
            site.lab
                .entry(member, ledger, &parents, vec![say(format!("{n}"))]),
        );
    }
    said
}

#[test]
fn a_push_over_the_limit_is_refused_and_can_be_split() {
    let (mut site, first) = Site::new();
    let (p, specs) = proposing(&mut site, first);
    site.accepted(&parts(&specs));
    let said = chatter(&mut site, "d", p, 60);
    site.set("quorum.maxPush", "50000");
    let lane = site.lane("d");
    let refused = site.refused(
        &[&lane],
        &["TOO_MUCH", "quorum.maxPush", "pre-receive hook declined"],
    );
    assert!(
        refused.text.contains(&format!(
            "git push REMOTE {0}~10000:{0}",
            site.refs.lane(&name("d"))
        )),
        "{}",
        refused.text
    );
    // The limit also holds without the early judgement, and does not affect other members.
    run_bit(&site.server().join("hooks/pre-receive"), false);
    site.refused_late(&["--force"], &[&lane], &["TOO_MUCH"]);
    for half in [29, 59] {
        let part = site.lane_at("d", said[half]);
        site.accepted(&[&part]);
    }
    assert_eq!(
        site.at(&site.refs.lane(&name("d"))),
        Some(site.oid(said[59]))
    );
    for bad in ["much", "0", "-1"] {
        site.set("quorum.maxPush", bad);
        site.refused_late(
            &["--force"],
            &[&format!("{first}:refs/heads/x")],
            &["GATE_UNAVAILABLE", "quorum.maxPush"],
        );
    }
}

/// A few bytes can need much memory: entries that join many forks, each a different set. The gate
/// counts the memory that such entries need.
#[test]
fn entries_that_join_many_forks_count_with_the_memory_they_need() {
    let (mut site, _) = Site::new();
    let ledger = site.lab.ledger;
    let root = site.lab.entry("d", ledger, &[ledger], vec![]);
    let forks: Vec<_> = (0..1_000)
        .map(|_| site.lab.entry("d", ledger, &[root], vec![]))
        .collect();
    // Each entry knows a different part of the forks.
    let knows =
        |n: usize, fork: &EntryId| Digest::of(format!("{n} {fork}").as_bytes()).bytes()[0] < 50;
    let parts: Vec<_> = (0..12)
        .map(|n| {
            let cited: Vec<_> = forks
                .iter()
                .copied()
                .filter(|fork| knows(n, fork))
                .collect();
            site.lab.entry("d", ledger, &cited, vec![])
        })
        .collect();
    let all = site.lab.entry("d", ledger, &parts, vec![]);
    let lane = site.lane_at("d", all);
    site.accepted(&[&lane]);
    let before = site.lab.tally.dag().ancestry_cost();
    let pairs: Vec<_> = parts
        .iter()
        .enumerate()
        .flat_map(|(place, one)| parts[..place].iter().map(|other| [*one, *other]))
        .collect();
    let joins: Vec<_> = pairs
        .iter()
        .map(|pair| site.lab.entry("d", ledger, pair, vec![]))
        .collect();
    let cost = site.lab.tally.dag().ancestry_cost() - before;
    let bytes: usize = site
        .lab
        .made
        .iter()
        .rev()
        .take(joins.len())
        .map(|made| made.raw.len())
        .sum();
    assert!(cost > 3 * bytes, "{cost} for {bytes} bytes of entries");
    site.set("quorum.maxPush", &(2 * bytes).to_string());
    let tip = site
        .lab
        .entry("d", ledger, &[&[all], &joins[..]].concat(), vec![]);
    let lane = site.lane_at("d", tip);
    site.refused(&[&lane], &["TOO_MUCH"]);
    let mut at = all;
    for few in joins.chunks(10) {
        at = site.lab.entry("d", ledger, &[&[at], few].concat(), vec![]);
        let lane = site.lane_at("d", at);
        site.accepted(&[&lane]);
    }
}

/// The gate judges a large push before it takes the lock. Under the lock it judges only what others
/// have pushed meanwhile. It stores the result, so the next push reads none of these entries.
#[test]
fn a_large_push_is_judged_once() {
    let (mut site, first) = Site::new();
    let (p, specs) = proposing(&mut site, first);
    site.accepted(&parts(&specs));
    let said = chatter(&mut site, "d", p, 1_001);
    chatter(&mut site, "b", p, 1);
    let (flood, other) = ([site.lane("d")], site.lane("b"));
    let (ok, points) = trace(&mut site, &flood, |site| {
        let (server, desk) = (site.server(), site.desk());
        site.git(
            &server,
            &["fetch", "-q", desk.to_str().unwrap(), &other],
            b"",
        );
    });
    assert!(ok);
    assert_eq!(times(&points, "gate.locked"), 1, "{points:?}");
    assert_eq!(
        site.at(&site.refs.lane(&name("d"))),
        Some(site.oid(*said.last().unwrap()))
    );
    // The gate does not read entries in the middle of the lane again. So it does not notice that
    // one is gone.
    let gone = site.oid(said[500]).to_string();
    let (unpacked, packs) = (
        site.server().join("objects"),
        site.server().join("objects/pack"),
    );
    let file = unpacked.join(&gone[..2]).join(&gone[2..]);
    if !file.exists() {
        let aside = site.path("packs");
        std::fs::rename(&packs, &aside).unwrap();
        std::fs::create_dir(&packs).unwrap();
        for pack in std::fs::read_dir(&aside)
            .unwrap()
            .map(|entry| entry.unwrap().path())
        {
            if pack
                .extension()
                .is_some_and(|extension| extension == "pack")
            {
                site.git(
                    &site.server(),
                    &["unpack-objects", "-q"],
                    &std::fs::read(pack).unwrap(),
                );
            }
        }
    }
    std::fs::remove_file(file).unwrap();
    let status = site.quorum(&site.server(), &["status", "--json"]);
    assert!(status.status.success(), "{}", text(&status));
    let entries: serde_json::Value = serde_json::from_slice(&status.stdout).unwrap();
    assert_eq!(entries["data"]["entries"], site.lab.made.len());
}

/// If others have pushed many entries meanwhile, the push releases the lock and starts again. So
/// nobody waits while the gate judges these entries.
#[test]
fn the_gate_judges_few_new_entries_under_the_lock_and_restarts_for_many() {
    let (mut site, first) = Site::new();
    let (p, specs) = proposing(&mut site, first);
    site.accepted(&parts(&specs));
    chatter(&mut site, "d", p, 1);
    for (count, rounds) in [(1, 1), (150, 2)] {
        chatter(&mut site, "b", p, count);
        let (own, other) = ([site.lane("d")], site.lane("b"));
        let (ok, points) = trace(&mut site, &own, |site| {
            let (server, desk) = (site.server(), site.desk());
            site.git(
                &server,
                &["fetch", "-q", desk.to_str().unwrap(), &other],
                b"",
            );
        });
        assert!(ok);
        assert_eq!(
            (times(&points, "gate.locked"), times(&points, "gate.marked")),
            (rounds, 1),
            "{points:?}"
        );
        chatter(&mut site, "d", p, 1);
    }
}

/// A member pushes its lane as many forks, each with votes. The gate accepts them, and the others
/// can still vote.
#[test]
fn a_lane_can_be_pushed_in_pieces() {
    let (mut site, first) = Site::new();
    let (p, specs) = proposing(&mut site, first);
    site.accepted(&parts(&specs));
    site.lab.approvals(&["b", "c", "d"], p);
    let approvals = site.lanes();
    site.accepted(&parts(&approvals));
    let ledger = site.lab.ledger;
    let mut at = site.lab.tip("d");
    for _ in 0..4 {
        let forks: Vec<_> = (0..255)
            .map(|_| site.lab.entry("d", ledger, &[at], vec![prevote(p, 0)]))
            .collect();
        at = site
            .lab
            .entry("d", ledger, &[&[at], &forks[..]].concat(), vec![]);
    }
    let lane = site.lane("d");
    site.accepted(&[&lane]);
    for member in ["b", "c"] {
        site.lab.say(member, vec![prevote(p, 0)]);
    }
    for member in ["b", "c", "d"] {
        let vote = site.lab.precommit(member, ledger, p, 0);
        site.lab.say(member, vec![vote]);
    }
    assert!(site.lab.tally.is_decided(p));
    let mut all = site.lanes();
    all.push(format!("{}:{MAIN}", specs[1].split(':').next().unwrap()));
    site.accepted(&parts(&all));
}

/// How many git processes a command on the server starts.
fn processes(site: &Site, args: &[&str]) -> (usize, serde_json::Value) {
    let trace = site.path("processes");
    let mut command = site.quorum_command(&site.server());
    let output = command
        .args(args)
        .env("GIT_TRACE2_EVENT", &trace)
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", text(&output));
    let events = std::fs::read_to_string(&trace).unwrap();
    std::fs::remove_file(&trace).unwrap();
    let started = events
        .lines()
        .filter(|line| line.contains("\"event\":\"start\""))
        .count();
    let mut envelope: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    (started, envelope["data"].take())
}

#[test]
fn a_thousand_open_proposals_cost_commands_no_more_processes_than_one() {
    let (mut site, first) = Site::new();
    let (p, mut specs) = proposing(&mut site, first);
    let Statement::Propose(one) = site
        .lab
        .tally
        .dag()
        .entry(site.lab.tally.dag().find(p).unwrap())
        .statements[0]
        .clone()
    else {
        unreachable!()
    };
    site.accepted(&parts(&specs));
    let few = [&["status", "--json"][..], &["log", "--json"]].map(|args| processes(&site, args).0);
    let ledger = site.lab.ledger;
    for n in 0..999 {
        let rival = Statement::Propose(git_quorum_core::ledger::RefProposal {
            title: format!("rival {n}"),
            ..one.clone()
        });
        let tip = site.lab.tip("a");
        let id = site.lab.entry("a", ledger, &[tip], vec![rival]);
        specs.push(format!("{}:{}", one.to.unwrap(), site.refs.proposal(id)));
    }
    specs[0] = site.lane("a");
    site.accepted(&parts(&specs));
    // Somebody has to read the new entries once.
    processes(&site, &["status", "--json"]);
    let (many, status) = processes(&site, &["status", "--json"]);
    assert_eq!(many, few[0]);
    assert_eq!(
        (
            status["proposals"]["shown"].as_array().unwrap().len(),
            status["proposals"]["more"].as_u64()
        ),
        (50, Some(950))
    );
    let (many, log) = processes(&site, &["log", "--json"]);
    assert_eq!((many, log["more"].as_u64()), (few[1], Some(1_001 - 50)));
    // Another proposal can still be decided. Then the server deletes the refs of its rivals.
    let winner = site.lab.tally.proposals().nth(500).unwrap().id;
    site.decide(winner);
    let mut lanes = site.lanes();
    lanes.push(format!("{}:{MAIN}", one.to.unwrap()));
    site.accepted(&parts(&lanes));
    let left: BTreeSet<_> = site
        .server_refs()
        .into_keys()
        .filter(|name| name.contains("/proposal/"))
        .collect();
    assert_eq!(left, BTreeSet::new());
}

/// A push of a few kilobytes can contain a file of any size.
#[test]
#[cfg(target_os = "linux")] // macOS refuses `ulimit -v`.
fn the_gate_never_holds_a_whole_large_file_in_memory() {
    const SIZE: usize = 160 << 20;
    let (mut site, first) = Site::new();
    let desk = site.desk();
    let blob = site.git(&desk, &["hash-object", "-w", "--stdin"], &vec![0; SIZE]);
    let tree = site.git(
        &desk,
        &["mktree"],
        format!("100644 blob {blob}\tlarge\n").as_bytes(),
    );
    let second: git_quorum_core::id::Oid = site
        .git(
            &desk,
            &["commit-tree", "-m", "x", "-p", &first.to_string(), &tree],
            b"",
        )
        .parse()
        .unwrap();
    let p = site.propose(site.lab.ledger, first, second);
    let specs = [site.lane("a"), site.proposal_ref(p)];
    // This limits the address space, because there is no portable limit on the memory that is
    // really used.
    for hook in ["pre-receive", "proc-receive"] {
        let path = site.server().join("hooks").join(hook);
        std::fs::rename(&path, path.with_extension("own")).unwrap();
        site.hook(
            hook,
            &format!(
                "#!/bin/sh\nulimit -v {} || exit 9\nexec hooks/{hook}.own\n",
                SIZE / 1024
            ),
        );
    }
    site.accepted(&parts(&specs));
}
