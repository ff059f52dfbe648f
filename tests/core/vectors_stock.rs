//! Checks the vectors with stock Git and OpenSSH. They accept every valid vector, and exactly those
//! invalid ones that the vectors say. They accept the entries of the ledgers. The commands in the
//! README of the vectors work.
//!
//! The tests look at some of the ledgers. `LEDGER_STOCK=1000 cargo test --test core
//! vectors_stock::` looks at all.

use std::collections::BTreeSet;
use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use serde_json::Value;
use testutils::test_dir::TestDir;

/// The versions whose answers are in the `stock_git` fields. Other versions may refuse more, but
/// never accept more.
const NOTED_WITH: [&str; 2] = ["git version 2.39.", "OpenSSH_9.2"];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("ledger-spec/vectors")
}

/// A directory with an empty configuration and a bare repository.
struct Stock {
    home: TestDir,
}

impl Stock {
    fn new() -> Stock {
        Stock::in_format("sha1")
    }

    fn in_format(format: &str) -> Stock {
        let stock = Stock {
            home: TestDir::on_disk(),
        };
        fs::write(stock.home.path().join("empty"), "").unwrap();
        assert!(
            stock
                .command("git")
                .args(["init", "-q", "--bare", "--object-format", format, "."])
                .status()
                .unwrap()
                .success()
        );
        stock
    }

    fn command(&self, program: &str) -> Command {
        let home = self.home.path();
        let mut command = Command::new(program);
        for (name, _) in
            std::env::vars_os().filter(|(n, _)| n.to_string_lossy().starts_with("GIT_"))
        {
            command.env_remove(name);
        }
        command
            .current_dir(home)
            .env("HOME", home)
            .env("GIT_CONFIG_NOSYSTEM", "1")
            .env("GIT_DIR", home)
            .env("TZ", "UTC")
            .env("LC_ALL", "C");
        command
            .env("GIT_CONFIG_GLOBAL", home.join("empty"))
            .env("TMPDIR", home);
        command
    }

    fn run(&self, args: &[&str], input: &[u8]) -> Output {
        let mut command = self.command("git");
        let allowed = format!(
            "gpg.ssh.allowedSignersFile={}",
            root().join("allowed-signers").display()
        );
        command.args(["-c", &allowed]).args(args);
        let mut child = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        // A program that refuses early may close its input.
        let _ = child.stdin.take().unwrap().write_all(input);
        child.wait_with_output().unwrap()
    }

    /// Writes an object, unless Git refuses to.
    fn write(&self, args: &[&str], raw: &[u8]) -> Option<String> {
        let written = self.run(&[&["hash-object", "-w", "--stdin"], args].concat(), raw);
        let oid = String::from_utf8(written.stdout).unwrap().trim().to_owned();
        written.status.success().then_some(oid)
    }

    fn verifies(&self, oids: &[&str]) -> bool {
        self.run(&[&["verify-commit"], oids].concat(), b"")
            .status
            .success()
    }

    /// Whether these are the versions of `NOTED_WITH`.
    fn is_the_noted_one(&self) -> bool {
        let git = self
            .command("git")
            .arg("--version")
            .output()
            .unwrap()
            .stdout;
        let ssh = self.command("ssh").arg("-V").output().unwrap().stderr;
        let is = |text: &[u8], noted: &str| String::from_utf8_lossy(text).starts_with(noted);
        is(&git, NOTED_WITH[0]) && is(&ssh, NOTED_WITH[1])
    }
}

/// The vectors of a directory.
fn vectors_of(directory: &str) -> Vec<(String, Vec<u8>, Value)> {
    let paths = fs::read_dir(root().join(directory))
        .unwrap()
        .map(|found| found.unwrap().path());
    let mut paths: Vec<_> = paths
        .filter(|path| path.extension().is_some_and(|e| e == "entry"))
        .collect();
    paths.sort();
    let read = |path: PathBuf| {
        let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
        let beside =
            serde_json::from_slice(&fs::read(path.with_extension("json")).unwrap()).unwrap();
        (name, fs::read(path).unwrap(), beside)
    };
    paths.into_iter().map(read).collect()
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn stock_git_accepts_every_valid_vector() {
    let (sha256, sha1): (Vec<_>, Vec<_>) = vectors_of("valid")
        .into_iter()
        .partition(|(_, raw, _)| is_sha256(raw));
    assert!(sha256.len() > 3 && sha1.len() > 30);
    accepts_all("sha1", sha1);
    accepts_all("sha256", sha256);
}

/// Whether an entry is in the SHA-256 format.
fn is_sha256(raw: &[u8]) -> bool {
    raw.iter().position(|b| *b == b'\n') == Some("tree ".len() + 64)
}

fn accepts_all(format: &str, vectors: Vec<(String, Vec<u8>, Value)>) {
    let stock = Stock::in_format(format);
    let mut oids = vec![];
    for (name, raw, beside) in vectors {
        let oid = stock.write(&["-t", "commit"], &raw).unwrap();
        assert_eq!(oid, beside["oid"].as_str().unwrap(), "{name}");
        oids.push(oid);
    }
    stock.write(&["-t", "tree"], b"").unwrap();
    let oids: Vec<_> = oids.iter().map(String::as_str).collect();
    assert!(stock.verifies(&oids));
    let fsck = stock.run(
        &[&["fsck", "--strict", "--no-dangling"], &oids[..]].concat(),
        b"",
    );
    let said =
        String::from_utf8_lossy(&fsck.stderr).into_owned() + &String::from_utf8_lossy(&fsck.stdout);
    assert!(
        fsck.status.success() && !said.contains("error") && !said.contains("warning"),
        "{said}"
    );
}

/// The entries of some ledgers, spread evenly over the list. `LEDGER_STOCK` sets the number of
/// ledgers.
fn entries_of_ledgers() -> Vec<String> {
    let count = std::env::var("LEDGER_STOCK")
        .ok()
        .and_then(|n| n.parse().ok())
        .unwrap_or(12);
    let paths = fs::read_dir(root().join("ledgers"))
        .unwrap()
        .map(|found| found.unwrap().path());
    let mut paths: Vec<_> = paths
        .filter(|path| path.extension().is_some_and(|e| e == "json"))
        .collect();
    paths.sort();
    let entries = |path: &PathBuf| -> Vec<String> {
        let ledger: Value = serde_json::from_slice(&fs::read(path).unwrap()).unwrap();
        ledger["entries"]
            .as_array()
            .unwrap()
            .iter()
            .map(|e| e.as_str().unwrap().to_owned())
            .collect()
    };
    let step = paths.len().div_ceil(count).max(1);
    let unique: BTreeSet<_> = paths.iter().step_by(step).flat_map(entries).collect();
    unique.into_iter().collect()
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn stock_git_accepts_the_entries_of_the_ledgers() {
    let stock = Stock::new();
    stock.write(&["-t", "tree"], b"").unwrap();
    let entries = entries_of_ledgers();
    let oids: Vec<_> = entries
        .iter()
        .map(|raw| stock.write(&["-t", "commit"], raw.as_bytes()).unwrap())
        .collect();
    assert!(oids.len() > 50, "{} entries", oids.len());
    for oids in oids.chunks(200) {
        assert!(
            stock.verifies(&oids.iter().map(String::as_str).collect::<Vec<_>>()),
            "git does not verify one of {oids:?}"
        );
    }
    // If one entry was changed after signing, `git verify-commit` fails for the whole list.
    let altered = entries.last().unwrap().replace("\"v\":1}", "\"v\":2}");
    let altered = stock.write(&["-t", "commit"], altered.as_bytes()).unwrap();
    assert!(!stock.verifies(&[oids[0].as_str(), altered.as_str()]));
}

#[test]
#[ignore = "takes long"]
fn stock_git_gives_the_noted_answer_for_every_invalid_vector() {
    let (noted, vectors) = (Stock::new().is_the_noted_one(), vectors_of("invalid"));
    let wrong: Vec<String> = std::thread::scope(|scope| {
        let half = vectors.len().div_ceil(4);
        let threads: Vec<_> = vectors
            .chunks(half)
            .map(|part| scope.spawn(|| disagreements(part, noted)))
            .collect();
        threads
            .into_iter()
            .flat_map(|thread| thread.join().unwrap())
            .collect()
    });
    assert!(wrong.is_empty(), "{wrong:?}");
}

/// The vectors for which stock Git does not give the recorded answer.
fn disagreements(vectors: &[(String, Vec<u8>, Value)], noted: bool) -> Vec<String> {
    let in_format = |format: &str, wanted: bool| {
        let vectors = vectors
            .iter()
            .filter(|(_, raw, _)| is_sha256(raw) == wanted);
        disagreements_in(format, vectors.cloned().collect(), noted)
    };
    let mut wrong = in_format("sha1", false);
    wrong.extend(in_format("sha256", true));
    wrong
}

fn disagreements_in(
    format: &str,
    vectors: Vec<(String, Vec<u8>, Value)>,
    noted: bool,
) -> Vec<String> {
    let stock = Stock::in_format(format);
    let vectors = &vectors;
    let write = |raw: &[u8], beside: &Value| {
        stock.write(
            &["--literally", "-t", beside["object"].as_str().unwrap()],
            raw,
        )
    };
    let (accepted, refused): (Vec<_>, Vec<_>) = vectors
        .iter()
        .partition(|(_, _, v)| v["stock_git"] == "accepts");
    let mut wrong: Vec<String> = refused
        .into_iter()
        .filter(|(_, raw, beside)| write(raw, beside).is_some_and(|oid| stock.verifies(&[&oid])))
        .map(|(name, ..)| format!("{name} is accepted"))
        .collect();
    // One `git` process for all entries is faster.
    let oids: Vec<_> = accepted
        .iter()
        .filter_map(|(_, raw, beside)| write(raw, beside))
        .collect();
    let together = stock.verifies(&oids.iter().map(String::as_str).collect::<Vec<_>>());
    if noted && (oids.len() < accepted.len() || !together) {
        let refused = |raw: &[u8], beside: &Value| {
            write(raw, beside).is_none_or(|oid| !stock.verifies(&[&oid]))
        };
        let names = accepted
            .iter()
            .filter(|(_, raw, beside)| refused(raw, beside))
            .map(|(name, ..)| name);
        wrong.extend(names.map(|name| format!("{name} is refused")));
    }
    wrong
}

#[test]
#[cfg_attr(not(has_openssh), ignore = "OpenSSH is not installed")]
fn the_commands_of_the_readme_work() {
    let stock = Stock::new();
    let page = fs::read_to_string(root().join("README.md")).unwrap();
    let blocks: Vec<_> = page.split("```").skip(1).step_by(2).collect();
    let script: String = blocks
        .iter()
        .filter_map(|block| block.strip_prefix("sh\n"))
        .collect();
    let said: String = blocks
        .iter()
        .filter_map(|block| block.strip_prefix("output\n"))
        .collect();
    let script = format!(
        "set -e\ncp -r '{}' vectors\ncd vectors\n{script}",
        root().display()
    );
    let run = stock
        .command("bash")
        .args(["-c", &script])
        .output()
        .unwrap();
    let output =
        String::from_utf8_lossy(&run.stdout).into_owned() + &String::from_utf8_lossy(&run.stderr);
    assert!(run.status.success(), "{output}");
    for line in said.lines() {
        assert!(output.contains(line), "{line:?} is not in {output}");
    }
}
