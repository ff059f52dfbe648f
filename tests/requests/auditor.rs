//! Somebody with a plain clone of the forge, the ledger id, and both verifiers.

use std::process::Command;
use std::time::{Duration, Instant};

use serde_json::Value;

use super::Hosted;
use crate::verifier::{VERIFIER, printed, python};
use crate::world::{Run, Seat};

/// A clone of the forge that has never met the panel.
pub struct Auditor {
    pub seat: Seat,
    ledger: String,
}

impl Hosted {
    pub fn ledger(&self) -> String {
        let ledger = self.solo.app.git(&["config", "quorum.ledger"]);
        ledger.trim().to_owned()
    }

    pub fn auditor(&self) -> Auditor {
        let url = self.project.clone_url(&self.bob);
        let seat = self.solo.world.seat("auditor", &url);
        let ledger = self.ledger();
        seat.git(&["config", "quorum.ledger", &ledger]);
        Auditor { seat, ledger }
    }

    /// Waits until the forge has published proof for all of `main`, and returns the auditor.
    pub fn wait_until_verified(&self) -> Auditor {
        let auditor = self.auditor();
        auditor.wait_for(|run| run.code == 0);
        auditor
    }
}

impl Auditor {
    /// Fetches the ledger and then the branch, and runs a command.
    pub fn run(&self, args: &[&str]) -> Run {
        let seat = &self.seat;
        seat.git(&["fetch", "-q", "origin", "+refs/quorum/*:refs/quorum/*"]);
        seat.git(&["fetch", "-q", "origin"]);
        seat.git(&["reset", "-q", "--hard", "origin/main"]);
        seat.run(args)
    }

    /// Verifies until the result is the wanted one, which it returns.
    pub fn wait_for(&self, is_wanted: impl Fn(&Run) -> bool) -> Run {
        let deadline = Instant::now() + Duration::from_secs(120);
        loop {
            let run = self.run(&["verify", "--genesis", &self.ledger]);
            if is_wanted(&run) {
                return run;
            }
            assert!(Instant::now() < deadline && run.code != 2, "{run:?}");
            std::thread::sleep(Duration::from_millis(500));
        }
    }

    /// Returns the second verifier's walk of `main`, as of the last fetch.
    pub fn second_walk(&self) -> Value {
        let output = Command::new(python())
            .env("PYTHONDONTWRITEBYTECODE", "1")
            .arg(VERIFIER)
            .arg(&self.seat.dir)
            .args(["--ledger", &self.ledger])
            .output()
            .unwrap();
        let text = printed(&output);
        let mut verdict: Value = serde_json::from_slice(&output.stdout).expect(&text);
        verdict["branches"]["refs/heads/main"].take()
    }

    /// Returns the result of each commit of `main`, according to the second verifier.
    pub fn second_results(&self) -> Vec<String> {
        let walk = self.second_walk();
        let commits = walk["commits"].as_array().expect("a walk").iter();
        commits
            .map(|it| it["result"].as_str().unwrap().to_owned())
            .collect()
    }
}
