//! What waits for one person and for each of her agents.

mod reads_last;
mod shared_key;
mod standings;
mod waits;

use serde_json::Value;
use testutils::fixtures::team::app_after;
use testutils::world::{Seat, id};

const WAIT: [&str; 4] = ["propose", "--wait", "--timeout", "0"];

/// One clone with a box, an approver and an author. Its tests fail if there is a file `broken`.
pub struct Laptop {
    pub app: Seat,
    pub ann: Seat,
    pub coder: Seat,
}

impl Laptop {
    pub fn new() -> Self {
        let app = app_after("laptop", |app| {
            app.works(
                "git quorum team new box --approver ann --author coder --approvals 1 \
                 --check 'test ! -e broken' --no-passphrase",
            );
        });
        let [ann, coder] = ["app-ann", "app-coder"].map(|it| app.at(app.world.path(it)));
        Self { app, ann, coder }
    }

    /// Lets the box test, vote and land what is due.
    pub fn work(&self) {
        self.app
            .works("git quorum team watch --once && git quorum team watch --once");
    }

    /// The author proposes a file on a new branch of the same name.
    pub fn offer(&self, file: &str, base: &str) -> String {
        self.coder
            .git(&["switch", "-q", "--no-track", "-c", file, base]);
        propose(&self.coder, file)
    }
}

fn propose(author: &Seat, file: &str) -> String {
    author.commit(file, "1\n");
    id(&author.ok(&["propose"]))
}

fn tasks(seat: &Seat) -> Vec<Value> {
    let agenda = seat.ok(&["next", "--all"]);
    agenda["tasks"]["shown"].as_array().unwrap().clone()
}

/// Returns the kind and the title of each task, sorted.
fn agenda(seat: &Seat) -> Vec<String> {
    let mut lines = Vec::new();
    for task in tasks(seat) {
        let [kind, title] = ["kind", "title"].map(|it| task[it].as_str().unwrap());
        lines.push(format!("{kind} {title}"));
    }
    lines.sort();
    lines
}
