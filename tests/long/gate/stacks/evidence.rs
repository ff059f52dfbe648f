//! What `why`, `verify`, `audit` and `attest` say about changes that were stacked.

use serde_json::Value;
use testutils::lab::withdraw;
use testutils::server::text;
use testutils::world::World;

use super::*;

/// Lands three levels, each with a line of its own. Only the middle one has the approval of `d`. A
/// fourth level is withdrawn, and a fifth one is still open.
fn landed_stack(history: &str) -> (Stage, [EntryId; 3]) {
    let mut stage = Stage::new(history);
    let low = stage.propose("1bcdefg");
    let middle = stage.stack(low, "1b2defg");
    let top = stage.stack(middle, "1b2d3fg");
    stage.site.lab.approvals(&["d"], middle);
    let withdrawn = stage.stack(top, "1b2d4fg");
    stage.site.lab.say("a", vec![withdraw(withdrawn)]);
    let open = stage.stack(top, "1b2d5fg");
    let other = stage.propose("abcdefg other=1");
    stage.push(&[low, middle, top, open, other]);
    stage.land("abcdefX");
    stage.land_carrying(&[(low, "1bcdefX")]);
    let both = "1b2defX other=1";
    stage.land_carrying(&if middle < other {
        [(middle, "1b2defX"), (other, both)]
    } else {
        [(other, "1bcdefX other=1"), (middle, both)]
    });
    stage.land_carrying(&[(top, "1b2d3fX other=1")]);
    stage.push(&[]);
    (stage, [low, middle, top])
}

/// Runs a command on the server, and returns its output. It must succeed.
fn run(stage: &Stage, args: &[&str]) -> String {
    let output = stage.site.quorum(&stage.site.server(), args);
    assert!(output.status.success(), "{args:?}: {}", text(&output));
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn why_credits_each_line_to_the_approvers_of_its_own_level() {
    for history in HISTORIES {
        let (stage, [low, middle, top]) = landed_stack(history);
        let tally = &stage.site.lab.tally;
        for (line, level, approvers) in [(1, low, "abc"), (3, middle, "abcd"), (5, top, "abc")] {
            let own_commit = stage.change(level).to.unwrap();
            for asked in [format!("file:{line}"), own_commit.to_string()] {
                let answer = run(&stage, &["why", &asked, "--json"]);
                let data = &serde_json::from_str::<Value>(&answer).unwrap()["data"];
                let [shown] = &data["decisions"]["shown"].as_array().unwrap()[..] else {
                    panic!("{answer}")
                };
                let id = shown["proposal"].as_str().unwrap().parse().unwrap();
                assert_eq!(tally.first_version(id), level, "{history} {asked}");
                let approvals = shown["decision"]["approvals"].as_array().unwrap();
                let names = approvals.iter().map(|it| it["name"].as_str().unwrap());
                assert_eq!(String::from_iter(names), approvers, "{history} {asked}");
                assert_eq!(data["commits"][0]["status"], "approved");
            }
            let by_id = run(&stage, &["why", &level.to_string()]);
            assert!(by_id.contains("came into main as"), "{by_id}");
        }
    }
}

#[test]
fn a_stack_is_neither_a_bypass_nor_a_gap_to_an_auditor() {
    let world = World::new();
    let key = world.key("auditor");
    for history in HISTORIES {
        let (stage, _) = landed_stack(history);
        let verdict = run(&stage, &["verify", "--strict"]);
        assert!(verdict.contains("all 6 changes on main"), "{verdict}");
        let report = run(&stage, &["audit"]);
        assert!(report.contains("Nothing needs attention"), "{report}");
        let commits = run(&stage, &["audit", "--commits", "--format", "csv"]);
        let mut statuses = Vec::from_iter(commits.lines().skip(1).map(|row| row.split(',').nth(2)));
        statuses.retain(|status| *status != Some("\"approved\""));
        assert_eq!(statuses, [Some("\"before-ledger\"")], "{commits}");
        let file = stage.site.path("attestation");
        let attest = ["attest", "main", "--resource-uri", "https://example.org/r"];
        let files = ["--key", key.to_str().unwrap(), "-o", file.to_str().unwrap()];
        run(&stage, &[&attest[..], &files].concat());
    }
}
