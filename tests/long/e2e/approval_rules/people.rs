//! Two people, one agent that only proposes, and one box, each on a machine of its own.

use serde_json::Value;
use testutils::fixtures::team::{app, has_landed};
use testutils::world::{Seat, id};

pub struct People {
    /// The box.
    pub tester: Seat,
    pub ann: Seat,
    pub ben: Seat,
    pub coder: Seat,
}

pub fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().collect()
}

impl People {
    /// Creates the team behind a gate. Its tests fail if a file `broken` exists.
    pub fn new() -> Self {
        let tester = app();
        let [ann, ben, coder] = ["ann", "ben", "coder"].map(|it| new_machine(&tester, it));
        let arguments = [
            ann.ok(&words("join --as ann --request --approver --no-passphrase")),
            ben.ok(&words("join --as ben --request --approver --no-passphrase")),
            coder.ok(&words("join --as coder --request --author")),
        ];
        let mut command = words("team new box --approvals 1");
        command.extend(["--check", "test ! -e broken"]);
        command.extend(arguments.iter().map(|it| it["argument"].as_str().unwrap()));
        tester.ok(&command);
        let team = Self {
            tester,
            ann,
            ben,
            coder,
        };
        team.server().ok(&["install", "--server"]);
        for seat in [&team.ann, &team.ben, &team.coder] {
            team.join(seat);
        }
        team
    }

    pub fn server(&self) -> Seat {
        self.tester.at(self.tester.world.path("server.git"))
    }

    pub fn join(&self, seat: &Seat) {
        let ledger = self.tester.git(&["config", "quorum.ledger"]);
        seat.ok(&["join", "--genesis", &ledger]);
    }

    /// Lets the box test, vote and land what is due.
    pub fn work(&self) {
        for _ in 0..2 {
            self.tester.works("git quorum team watch --once");
        }
    }

    /// Returns whether the change that adds this file lands once the box has done its work.
    pub fn lands(&self, file: &str) -> bool {
        self.work();
        has_landed(&self.tester, file)
    }

    pub fn charter(&self) -> Value {
        self.work();
        self.tester.ok(&["charter", "show"])["charter"].take()
    }
}

/// Returns a clone of the server on another machine.
pub fn new_machine(beside: &Seat, name: &str) -> Seat {
    let server = beside.world.path("server.git");
    beside.world.seat(name, server.to_str().unwrap())
}

/// Runs the command that `join --request` has printed, and returns the id of its proposal.
pub fn propose_request(member: &Seat, request: &Value) -> String {
    let command = request["command"].as_str().unwrap();
    let output = member.sh(&format!("{command} --json")).out;
    id(&serde_json::from_str::<Value>(&output).unwrap()["data"])
}
