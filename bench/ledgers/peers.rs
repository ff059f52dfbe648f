//! Compares git-quorum with gittuf, which also keeps a signed log of ref changes in Git. See
//! README.md.
//!
//! Builds gittuf from the Go module proxy. Without Go it says so and compares nothing.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::panic,
    missing_docs
)]

mod timing;
mod world;

use std::path::{Path, PathBuf};
use std::process::Command;

use timing::{Form, Task, compare, describe_machine, ratio};
use world::{PROGRAM, Storage, World, text};

const VERSION: &str = "github.com/gittuf/gittuf@v0.15.0";
const MAIN: &str = "refs/heads/main";
/// A branch whose changes somebody approves.
const TOPIC: &str = "refs/heads/topic";

fn main() {
    let form = Form::of_process();
    describe_machine(form);
    let asked = std::env::var("GIT_QUORUM_BENCH_SIZES").ok();
    let entries = asked.map_or(form.pick(30, 100), |size| size.parse().unwrap());
    let world = World::new(4, entries, Storage::Packed);
    let Some(gittuf) = build(&world.path("gittuf-program")) else {
        println!("gittuf cannot be built without Go, so nothing is compared");
        return;
    };
    let peer = Peer {
        world: &world,
        program: gittuf.display().to_string(),
        repo: world.path("gittuf"),
    };
    peer.found();
    println!("\n{entries} entries in each log");
    for n in 0..entries {
        peer.change(n);
        peer.gittuf(&["rsl", "record", "main", "--local-only"]);
    }
    let open = world.open.to_string();
    recording(&peer, &open, form);
    verifying(&peer, &open, form);
    sizes(&peer, entries);
}

/// Builds gittuf in this directory. Returns `None` if there is no Go.
fn build(directory: &Path) -> Option<PathBuf> {
    let mut go = Command::new("go");
    let status = go
        .args(["install", VERSION])
        .env("GOBIN", directory)
        .status();
    assert!(status.ok()?.success(), "Go cannot build {VERSION}");
    Some(directory.join("gittuf"))
}

/// A repository with gittuf.
struct Peer<'a> {
    world: &'a World,
    program: String,
    repo: PathBuf,
}

impl Peer<'_> {
    fn git(&self, args: &[&str]) {
        self.world.run("git", &self.repo, args);
    }

    fn gittuf(&self, args: &[&str]) {
        self.world.run(&self.program, &self.repo, args);
    }

    /// Makes the repository, with a policy by which one person may move `main`.
    fn found(&self) {
        let repo = self.repo.display().to_string();
        self.world.git(&["init", "--quiet", "-b", "main", &repo]);
        let key = self.world.key().display().to_string();
        let public = format!("{key}.pub");
        for (name, value) in [
            ("gpg.format", "ssh"),
            ("user.signingkey", &key),
            ("user.name", "m000"),
            ("user.email", "m000@example.org"),
            ("gc.auto", "0"),
        ] {
            self.git(&["config", name, value]);
        }
        let person = ["--person-ID", "m000", "--public-key", &public];
        let rule = [
            "--rule-name",
            "main",
            "--rule-pattern",
            "git:refs/heads/main",
        ];
        self.gittuf(&["trust", "init", "-k", &key]);
        self.gittuf(&[
            "trust",
            "add-policy-key",
            "-k",
            &key,
            "--policy-key",
            &public,
        ]);
        self.gittuf(&["policy", "init", "-k", &key, "--policy-name", "targets"]);
        self.gittuf(&[&["policy", "add-person", "-k", &key], &person[..]].concat());
        let authorize = ["--authorize", "m000"];
        self.gittuf(&[&["policy", "add-rule", "-k", &key], &rule[..], &authorize].concat());
        self.gittuf(&["policy", "stage", "--local-only"]);
        self.gittuf(&["policy", "apply", "--local-only"]);
    }

    /// Adds a signed commit to `main` and to a topic branch.
    fn change(&self, n: usize) {
        let message = format!("Change number {n}");
        self.git(&["commit", "--quiet", "--allow-empty", "-S", "-m", &message]);
        self.git(&["update-ref", TOPIC, MAIN]);
    }
}

/// One whole command that records a change, and one that approves it.
fn recording(peer: &Peer<'_>, open: &str, form: Form) {
    let world = peer.world;
    let key = world.key().display().to_string();
    let commit = world.open_commit().to_string();
    let medians = compare(
        form.pick(1, 15),
        vec![
            Task::new("gittuf rsl record", |_| {
                peer.gittuf(&["rsl", "record", "main", "--local-only"]);
            })
            .after(|| peer.change(0)),
            Task::new("git quorum propose --local", |n| {
                let message = format!("Change {n}");
                // Another member has proposed this commit.
                let options = ["--keep-commits", "--local"];
                world.quorum(&[&["propose", &commit, "-m", &message], &options[..]].concat());
            }),
            Task::new("gittuf attest authorize", |_| {
                peer.gittuf(&["attest", "authorize", "-k", &key, "-f", TOPIC, MAIN]);
            })
            .after(|| {
                peer.change(0);
                peer.gittuf(&["rsl", "record", "topic", "--local-only"]);
            }),
            Task::new("git quorum review --local", |_| {
                world.quorum(&["review", open, "--abstain", "-m", "N", "--local"]);
            }),
        ],
    );
    ratio("recording: gittuf over git-quorum", medians[0], medians[1]);
    ratio("approving: gittuf over git-quorum", medians[2], medians[3]);
}

/// Checking the whole log, and checking it again after one more entry.
fn verifying(peer: &Peer<'_>, open: &str, form: Form) {
    let world = peer.world;
    peer.gittuf(&["rsl", "record", "main", "--local-only"]);
    let verify = || world.run(PROGRAM, &world.git_dir(), &["verify"]);
    let repetitions = form.pick(1, 5);
    let whole = compare(
        repetitions,
        vec![
            Task::new("gittuf verify-ref", |_| peer.gittuf(&["verify-ref", MAIN])),
            Task::new("git quorum verify", |_| drop(verify())),
        ],
    );
    ratio(
        "verifying everything: gittuf over git-quorum",
        whole[0],
        whole[1],
    );
    peer.gittuf(&["cache", "init"]);
    peer.gittuf(&["verify-ref", MAIN]);
    let more = compare(
        repetitions,
        vec![
            Task::new("gittuf verify-ref with its cache, one more entry", |_| {
                peer.gittuf(&["verify-ref", MAIN]);
            })
            .after(|| {
                peer.change(0);
                peer.gittuf(&["rsl", "record", "main", "--local-only"]);
            }),
            Task::new("git quorum verify, one more entry", |_| drop(verify())).after(|| {
                world.quorum(&["review", open, "--abstain", "-m", "N", "--local"]);
            }),
        ],
    );
    ratio("verifying again: gittuf over git-quorum", more[0], more[1]);
}

/// The packed bytes of each log, without the commits that it is about.
fn sizes(peer: &Peer<'_>, entries: usize) {
    let world = peer.world;
    let size = |dir: &Path, log: &str, about: &[&str]| {
        world.run("git", dir, &["gc", "--quiet"]);
        let glob = format!("--glob={log}");
        let args = [
            &["rev-list", "--disk-usage", "--objects", &glob, "--not"],
            about,
        ]
        .concat();
        let bytes: f64 = text(&world.run("git", dir, &args)).trim().parse().unwrap();
        bytes / entries as f64
    };
    let gittuf = size(&peer.repo, "refs/gittuf", &[MAIN]);
    let ours = size(&world.git_dir(), "refs/quorum", &[MAIN, "refs/heads/work"]);
    println!(
        "  {:<62} {gittuf:>10.0}",
        "gittuf: bytes of the log for each entry"
    );
    println!("  {:<62} {ours:>10.0}", "git-quorum: the same");
}
