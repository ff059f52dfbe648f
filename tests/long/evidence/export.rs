//! The long stories that go with `tests/program/evidence/export.rs`.

use std::path::{Path, PathBuf};

use git_quorum_core::id::Digest;
use serde_json::{Value, json};
use testutils::fixtures::evidence::files;
use testutils::world::{Team, id};

const MEMBERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

/// Decides a change of main, a change of the charter, and another change of main.
fn decided() -> Team {
    let team = Team::new(&MEMBERS);
    team.decide("one");
    let alice = &team.seats[0];
    let set = ["charter", "set", "--patience", "20", "-m", "Wait longer"];
    let change = id(&alice.ok(&set));
    for seat in &team.seats[1..] {
        seat.approve(&change);
    }
    team.settle(&change);
    team.decide("two");
    alice.sync();
    team
}

fn ledger(team: &Team) -> String {
    team.seats[0].git(&["config", "quorum.ledger"])
}

/// Runs the script of a directory. Returns its exit status, and what it prints.
fn verify(team: &Team, directory: &Path, args: &[&str]) -> (i32, String) {
    let mut command = team.world.command("sh", &team.world.path(""));
    let output = command.arg(directory.join("verify.sh")).args(args).output();
    let output = output.unwrap();
    let printed = [output.stdout, output.stderr].concat();
    let printed = String::from_utf8(printed).unwrap();
    (output.status.code().unwrap(), printed)
}

/// Writes the digest of a file into the manifest, as a forger does.
fn seal(directory: &Path, name: &str) {
    let path = directory.join("manifest.json");
    let mut manifest: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    let digest = Digest::of(&std::fs::read(directory.join(name)).unwrap());
    manifest["files"][name]["sha256"] = json!(digest);
    std::fs::write(&path, manifest.to_string()).unwrap();
}

#[test]
#[cfg_attr(not(has_openssl), ignore = "needs OpenSSL 3 and Python 3")]
fn a_reader_checks_a_directory_without_git_quorum_and_notices_each_change() {
    let team = decided();
    let alice = &team.seats[0];
    let ledger = ledger(&team);
    let directory = team.world.path("evidence");
    let exported = alice.ok(&["export", "../evidence"]);
    assert_eq!(exported["decisions"], 3);

    let (status, printed) = verify(&team, &directory, &[&ledger]);
    assert_eq!(status, 0, "{printed}");
    assert!(printed.contains("\nVERIFIED: "), "{printed}");
    assert!(printed.contains("certificates: 3"), "{printed}");
    assert!(printed.contains(exported["manifest"].as_str().unwrap()));
    let main = alice.git(&["rev-parse", "origin/main"]);
    let decided = format!("refs/heads/main is {}: decided as ", &main[..12]);
    assert!(printed.contains(&decided), "{printed}");
    let (status, printed) = verify(&team, &directory, &[]);
    assert!(status == 7 && printed.contains("\nUNPINNED: "), "{printed}");
    let (status, printed) = verify(&team, &directory, &[&"7".repeat(64)]);
    assert!(status == 7 && printed.starts_with("FAILED: "), "{printed}");

    let certificate = files(&directory.join("certificates"))
        .into_keys()
        .find(|name| {
            let text = std::fs::read(directory.join("certificates").join(name)).unwrap();
            let value: Value = serde_json::from_slice(&text).unwrap();
            value["charter"]["rules"]["patience_seconds"] == 20
        });
    let certificate = format!("certificates/{}", certificate.unwrap().display());
    let edit_json = |change: &dyn Fn(&mut Value)| {
        let path = directory.join(&certificate);
        let mut value: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
        change(&mut value);
        value.to_string().into_bytes()
    };
    let one_member_thrice = edit_json(&|certificate| {
        let first = certificate["signatures"][0].clone();
        certificate["signatures"] = json!([first, first, first]);
    });
    let one_key_for_all = edit_json(&|certificate| {
        let key = certificate["charter"]["members"][0]["key"].clone();
        let members = certificate["charter"]["members"].as_array_mut().unwrap();
        members
            .iter_mut()
            .for_each(|member| member["key"] = key.clone());
    });
    let bundle = std::fs::read(directory.join("ledger.bundle")).unwrap();
    let cut = bundle[..bundle.len() - 40].to_vec();
    for (name, forged, is_sealed, why) in [
        (
            "report.html",
            b"Nothing happened.".to_vec(),
            false,
            "report.html was changed",
        ),
        (
            "more.html",
            b"Read this instead.".to_vec(),
            false,
            "more.html is not in the manifest",
        ),
        ("ledger.bundle", cut, true, "cut off or damaged"),
        (
            certificate.as_str(),
            one_member_thrice,
            true,
            "1 members signed it, and 3 must",
        ),
        (&certificate, one_key_for_all, true, "has another charter"),
    ] {
        let before = files(&directory);
        std::fs::write(directory.join(name), forged).unwrap();
        if is_sealed {
            seal(&directory, name);
        }
        let (status, printed) = verify(&team, &directory, &[&ledger]);
        assert!(status == 7 && printed.contains(why), "{name}: {printed}");
        if name == certificate {
            let path = directory.join(name);
            let check = ["check-certificate", path.to_str().unwrap()];
            alice.no(7, "BAD_PROOF", &check);
        }
        std::fs::remove_file(directory.join(name)).unwrap();
        for (path, content) in before {
            std::fs::write(directory.join(path), content).unwrap();
        }
    }
    // Without its certificate, nobody decided the second charter.
    let charters: Value =
        serde_json::from_slice(&std::fs::read(directory.join("charters.json")).unwrap()).unwrap();
    let change = charters[1]["charter"].as_str().unwrap();
    let lost = format!("certificates/{change}.json");
    std::fs::remove_file(directory.join(&lost)).unwrap();
    let path = directory.join("manifest.json");
    let mut manifest: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    manifest["files"].as_object_mut().unwrap().remove(&lost);
    std::fs::write(&path, manifest.to_string()).unwrap();
    let (status, printed) = verify(&team, &directory, &[&ledger]);
    let why = "nobody decided the charter in it";
    assert!(status == 7 && printed.contains(why), "{printed}");
}

#[test]
fn the_same_clone_makes_the_same_directory_however_it_stores_its_objects() {
    let team = Team::with_seats(&MEMBERS, 3);
    team.decide("one");
    let alice = &team.seats[0];
    alice.ok(&["export", "../first"]);
    alice.git(&["repack", "-adfq", "--window=2"]);
    alice.git(&["pack-refs", "--all"]);
    alice.git(&["tag", "local", "HEAD~1"]);
    alice.ok(&["export", "../second"]);
    let [first, second] = ["first", "second"].map(|name| files(&team.world.path(name)));
    let names: Vec<_> = first.keys().collect();
    assert!(
        names.contains(&&PathBuf::from("decisions.csv")),
        "{names:?}"
    );
    for (name, content) in &first {
        let is_same = second.get(name) == Some(content);
        assert!(is_same, "{} differs", name.display());
    }
    assert_eq!(first.len(), second.len());
}

#[test]
fn the_imported_bundle_gives_the_verdict_of_the_clone() {
    let team = Team::with_seats(&MEMBERS, 3);
    team.decide("one");
    team.seats[0].sync();
    let alice = &team.seats[0];
    let ledger = ledger(&team);
    let verdict = |data: &Value| {
        // A branch of a clone comes before what its remote shows.
        let value = data["refs"]["shown"].as_array().unwrap().last().unwrap();
        let kinds = data["violations"]["shown"].as_array().unwrap().iter();
        let kinds: Vec<_> = kinds.map(|found| found["kind"].clone()).collect();
        let refs = json!([
            value["ref"],
            value["value"],
            value["backing"],
            value["decision"]
        ]);
        json!([refs, kinds, data["charter"], data["entries"]])
    };
    let import = |name: &str| {
        alice.ok(&["export", &format!("../{name}")]);
        let imported = team.world.server(&format!("{name}.git"));
        let bundle = team.world.path(name).join("ledger.bundle");
        let fetch = ["fetch", "-q", bundle.to_str().unwrap(), "refs/*:refs/*"];
        team.world.git(&imported, &fetch);
        alice.at(imported)
    };
    let args = ["verify", "--genesis", &ledger];
    let imported = import("good").ok(&args);
    assert_eq!(verdict(&imported), verdict(&alice.ok(&["verify"])));

    // Somebody goes around the gate.
    alice.git(&["checkout", "-q", "--detach", "origin/main"]);
    alice.commit("forced", "forced");
    alice.git(&["push", "-q", "origin", "HEAD:main"]);
    alice.sync();
    let here = alice.no(7, "VERIFICATION_FAILED", &["verify"]);
    let imported = import("bad").no(7, "VERIFICATION_FAILED", &args);
    assert_eq!(verdict(&imported["data"]), verdict(&here["data"]));
}
