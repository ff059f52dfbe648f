//! What somebody can do to a long history, and which command of the auditor notices it.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use testutils::fixtures::evidence::files;
use testutils::formats::Formats;
use testutils::world::{Run, Seat, Team, World, assert_clean};

use super::history::{Replayed, replayed};

/// Something that must not go unnoticed.
struct Tampering {
    /// What somebody does.
    what: &'static str,
    /// Does it, and returns where the auditor stands afterwards.
    act: fn(&Scene) -> Seat,
    /// What the auditor runs. `sh` runs the script of the evidence directory, everything else is a
    /// command of git-quorum. `LEDGER` stands for the id of the ledger.
    command: &'static str,
    /// The exit status.
    exit: i32,
    /// How the answer names it.
    says: &'static str,
}

const TABLE: &[Tampering] = &[
    Tampering {
        what: "a commit is slipped into main",
        act: |scene| {
            let commit = scene.commit("Nobody saw this", "main");
            scene.set("refs/heads/main", &commit);
            scene.newcomer()
        },
        command: "verify",
        exit: 7,
        says: "which no decision backs",
    },
    Tampering {
        what: "main gets the commit of a rejected proposal",
        act: |scene| {
            let mut proposals = scene.honest.report["undecided"].as_array().unwrap().iter();
            let rejected = proposals.next().unwrap()["proposal"].as_str().unwrap();
            let commit = format!("{}/proposal/{rejected}", scene.ledger_refs());
            scene.set("refs/heads/main", &scene.git(&["rev-parse", &commit]));
            scene.newcomer()
        },
        command: "verify",
        exit: 7,
        says: "which no decision backs",
    },
    Tampering {
        what: "a commit was slipped in long ago, and decisions followed",
        act: |scene| scene.newcomer(),
        command: "audit",
        exit: 0,
        says: "MOVED WITHOUT A DECISION",
    },
    Tampering {
        what: "main is moved back to an older decision",
        act: |scene| {
            let auditor = scene.newcomer();
            let older = scene.honest.report["decisions"][3]["to"].clone();
            scene.set("refs/heads/main", older.as_str().unwrap());
            auditor.sync();
            auditor
        },
        command: "verify",
        exit: 7,
        says: "was moved back to an older value",
    },
    Tampering {
        what: "main is deleted",
        act: |scene| {
            let auditor = scene.newcomer();
            scene.git(&["update-ref", "-d", "refs/heads/main"]);
            auditor.sync();
            auditor
        },
        command: "verify",
        exit: 7,
        says: "absent",
    },
    Tampering {
        what: "an approval is altered",
        act: |scene| {
            let lane = scene.lane("anna");
            let approval = ["log", "-1", "--format=%H", "--grep=approve", &lane];
            let approval = scene.git(&approval);
            let raw = scene.git(&["cat-file", "commit", &approval]) + "\n";
            // The subject line of the commit says it too.
            let altered = raw.replace("approve", "reject");
            assert_ne!(raw, altered);
            let altered = scene
                .replayed
                .world
                .store(&scene.server, "commit", altered.as_bytes());
            let auditor = scene.newcomer();
            scene.set(&lane, &altered);
            auditor
        },
        command: "compare origin",
        exit: 7,
        says: "BAD_SIGNATURE",
    },
    Tampering {
        what: "a lane is cut",
        act: |scene| {
            let auditor = scene.newcomer();
            scene.cut(&scene.last_writer(), 3);
            auditor
        },
        command: "compare origin",
        exit: 0,
        says: "missing there",
    },
    Tampering {
        what: "the last decision is dropped from all lanes",
        act: |scene| {
            for member in scene.members() {
                scene.cut(&member, 2);
            }
            scene.newcomer()
        },
        command: "verify",
        exit: 7,
        says: "which no decision backs",
    },
    Tampering {
        what: "an entry of another ledger is replayed into a lane",
        act: |scene| {
            let auditor = scene.newcomer();
            let other = stranger(&["anna", "coder"]);
            other.seats[0].propose("one");
            let lane = other.ledger_ref("lane/anna");
            let other = other.server.display().to_string();
            scene.git(&["fetch", "-q", &other, &lane]);
            scene.set(
                &scene.lane("anna"),
                &scene.git(&["rev-parse", "FETCH_HEAD"]),
            );
            auditor
        },
        command: "compare origin",
        exit: 7,
        says: "WRONG_LEDGER",
    },
    Tampering {
        what: "a member's key signs two entries for one place, for two readers",
        act: |scene| {
            let auditor = scene.newcomer();
            let member = scene.last_writer();
            let lane = scene.lane(&member);
            scene.cut(&member, 1);
            let world = &scene.replayed.world;
            let before = world.tip(&scene.server, &member);
            let (_, other) = world.forge(&scene.server, &member, &[before], vec![]);
            scene.set(&lane, &other.to_string());
            auditor
        },
        command: "compare origin",
        exit: 7,
        says: "CONTRADICT",
    },
    Tampering {
        what: "a key is swapped in the first charter",
        act: |scene| {
            let genesis = format!("{}/genesis", scene.ledger_refs());
            let raw = scene.git(&["cat-file", "commit", &genesis]) + "\n";
            let (anna, other) = (
                testutils::lab::public_key("anna"),
                testutils::lab::public_key("eve"),
            );
            let altered = raw.replace(&anna.to_string(), &other.to_string());
            assert_ne!(raw, altered);
            let altered = scene
                .replayed
                .world
                .store(&scene.server, "commit", altered.as_bytes());
            scene.set(&genesis, &altered);
            scene.clone(&[])
        },
        command: "join --genesis LEDGER",
        exit: 3,
        says: "NOT_FOUND",
    },
    Tampering {
        what: "the whole ledger is another one with the same names",
        act: |scene| {
            let team = stranger(&["anna", "coder", "critic", "scout"]);
            let server = team.server.clone();
            let seat = scene
                .replayed
                .world
                .seat(&scene.name("other"), server.to_str().unwrap());
            seat.ok(&["join"]);
            seat
        },
        command: "verify --genesis LEDGER",
        exit: 7,
        says: "OTHER_LEDGER",
    },
    Tampering {
        what: "the clone is shallow",
        act: |scene| scene.clone(&["--depth", "3"]),
        command: "verify --genesis LEDGER",
        exit: 7,
        says: "INCOMPLETE_CLONE",
    },
    Tampering {
        what: "a replace ref shows another main than the one that was checked",
        act: |scene| {
            let auditor = scene.newcomer();
            auditor.git(&["replace", "-f", "origin/main", "origin/main~1"]);
            auditor
        },
        command: "verify",
        exit: 0,
        says: "replace refs",
    },
    Tampering {
        what: "a graft shows another history than the one that was checked",
        act: |scene| {
            let auditor = scene.newcomer();
            let main = auditor.git(&["rev-parse", "origin/main"]);
            let info = auditor.dir.join(".git/info");
            std::fs::create_dir_all(&info).unwrap();
            std::fs::write(info.join("grafts"), main + "\n").unwrap();
            auditor
        },
        command: "verify",
        exit: 0,
        says: "grafts",
    },
    Tampering {
        what: "a certificate has one signature three times",
        act: |scene| {
            scene.forge_certificate(&|certificate| {
                let first = certificate["signatures"][0].clone();
                certificate["signatures"] = json!([first, first, first]);
            })
        },
        command: "check-certificate forged.cert",
        exit: 7,
        says: "only 1 of the 3 needed members",
    },
    Tampering {
        what: "a certificate has the charter of somebody else",
        act: |scene| {
            scene.forge_certificate(&|certificate| {
                let key = testutils::lab::public_key("eve").to_string();
                certificate["charter"]["members"][0]["key"] = json!(key);
            })
        },
        command: "check-certificate forged.cert",
        exit: 7,
        says: "not the one that the signed statement names",
    },
    Tampering {
        what: "a certificate names another commit",
        act: |scene| {
            scene.forge_certificate(&|certificate| {
                edit_payload(certificate, |statement| {
                    let place = statement.find("\"to\":\"").unwrap() + 6;
                    let is_zero = &statement[place..=place] == "0";
                    statement.replace_range(place..=place, if is_zero { "1" } else { "0" });
                });
            })
        },
        command: "check-certificate forged.cert",
        exit: 7,
        says: "only 0 of the 3 needed members",
    },
    Tampering {
        what: "a checkpoint is edited",
        act: |scene| {
            let member = scene.newcomer();
            let key = scene.server_directory().join("anna");
            member.ok(&["join", "--as", "anna", "--key", key.to_str().unwrap()]);
            member.ok(&["checkpoint", "-o", "seen.json"]);
            let path = member.dir.join("seen.json");
            let mut seen: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
            edit_payload(&mut seen, |statement| {
                *statement = statement.replace("anna", "anne")
            });
            std::fs::write(&path, seen.to_string()).unwrap();
            member
        },
        command: "compare seen.json",
        exit: 7,
        says: "does not verify",
    },
    Tampering {
        what: "lanes and main are moved back together, for a new clone",
        act: |scene| {
            scene.newcomer().ok(&["checkpoint", "-o", "../seen.json"]);
            let then = &scene.honest.report["decisions"][3];
            let time = then["decision"]["time"].as_str().unwrap();
            let genesis = scene.git(&["rev-parse", &format!("{}/genesis", scene.ledger_refs())]);
            let before = format!("--before={time}");
            for member in scene.members() {
                let lane = scene.lane(&member);
                let last = scene.git(&["rev-list", "-1", "--first-parent", &before, &lane]);
                if last.is_empty() || last == genesis {
                    scene.git(&["update-ref", "-d", &lane]);
                } else {
                    scene.set(&lane, &last);
                }
            }
            scene.set("refs/heads/main", then["to"].as_str().unwrap());
            scene.git(&["update-ref", "-d", "refs/heads/release"]);
            let late = scene.newcomer();
            late.verify();
            late
        },
        command: "compare ../seen.json",
        exit: 0,
        says: "entries of the other copy are missing here",
    },
    Tampering {
        what: "the report in the evidence folder is edited",
        act: |scene| scene.edit_evidence("report.html", &|text| text.replace("anna", "anne")),
        command: "sh LEDGER",
        exit: 7,
        says: "report.html was changed",
    },
    Tampering {
        what: "a row is dropped from the table in the evidence folder",
        act: |scene| {
            scene.edit_evidence("decisions.csv", &|text| {
                let lines = text.split_inclusive('\n').enumerate();
                let kept = lines.filter(|(number, _)| *number != 5);
                kept.map(|(_, line)| line).collect()
            })
        },
        command: "sh LEDGER",
        exit: 7,
        says: "decisions.csv was changed",
    },
    Tampering {
        what: "the evidence folder is about another ledger",
        act: |scene| scene.edit_evidence("report.html", &str::to_owned),
        command: "sh 0000000000000000000000000000000000000000000000000000000000000000",
        exit: 7,
        says: "this directory is about ledger",
    },
];

/// Edits the signed statement in an envelope, and leaves the signatures as they are.
fn edit_payload(envelope: &mut Value, edit: impl Fn(&mut String)) {
    use base64::Engine as _;
    let engine = base64::engine::general_purpose::STANDARD;
    let payload = engine.decode(envelope["payload"].as_str().unwrap());
    let mut statement = String::from_utf8(payload.unwrap()).unwrap();
    edit(&mut statement);
    envelope["payload"] = json!(engine.encode(statement));
}

/// Another ledger, of members with the same names and keys.
fn stranger(members: &[&str]) -> Team {
    Team::within(World::in_formats(Formats::SHA1_FILES), members, 1)
}

/// What an auditor gets before anybody tampers.
struct Honest {
    /// The report about `main`.
    report: Value,
    /// The certificate of the last decision.
    certificate: Value,
    /// The evidence directory.
    evidence: PathBuf,
}

impl Honest {
    fn of(replayed: &Replayed) -> Honest {
        let auditor = replayed.auditor("honest", &replayed.server);
        let run = auditor.run(&["audit", "--ref", "main", "--format", "json"]);
        let report: Value = serde_json::from_str(&run.out).unwrap();
        let last = report["decisions"].as_array().unwrap().last().unwrap();
        let id = last["proposal"].as_str().unwrap();
        auditor.ok(&["certificate", id, "-o", "good.cert"]);
        auditor.ok(&["export", "evidence"]);
        let certificate = std::fs::read(auditor.dir.join("good.cert")).unwrap();
        Honest {
            certificate: serde_json::from_slice(&certificate).unwrap(),
            evidence: auditor.dir.join("evidence"),
            report,
        }
    }
}

/// A copy of the server that one tampering is done to.
struct Scene<'a> {
    replayed: &'a Replayed,
    honest: &'a Honest,
    server: PathBuf,
    number: usize,
}

impl<'a> Scene<'a> {
    fn new(replayed: &'a Replayed, honest: &'a Honest, number: usize) -> Self {
        let world = &replayed.world;
        let name = format!("tampered-{number}.git");
        let original = replayed.server.to_str().unwrap();
        world.git(
            &world.path(""),
            &["clone", "-q", "--mirror", original, &name],
        );
        Scene {
            server: world.path(&name),
            replayed,
            honest,
            number,
        }
    }

    /// A name that no other scene uses.
    fn name(&self, what: &str) -> String {
        let used = std::fs::read_dir(self.replayed.world.path(""))
            .unwrap()
            .count();
        format!("{what}-{}-{used}", self.number)
    }

    fn git(&self, args: &[&str]) -> String {
        self.replayed.world.git(&self.server, args)
    }

    fn set(&self, name: &str, value: &str) {
        self.git(&["update-ref", name, value]);
    }

    fn commit(&self, message: &str, parent: &str) -> String {
        let tree = format!("{parent}^{{tree}}");
        self.git(&["commit-tree", &tree, "-p", parent, "-m", message])
    }

    fn ledger_refs(&self) -> String {
        format!("refs/quorum/{}", &self.replayed.ledger[..16])
    }

    fn lane(&self, member: &str) -> String {
        format!("{}/lane/{member}", self.ledger_refs())
    }

    fn members(&self) -> Vec<String> {
        let lanes = format!("{}/lane/", self.ledger_refs());
        let names = self.git(&["for-each-ref", "--format=%(refname:lstrip=4)", &lanes]);
        names.lines().map(str::to_owned).collect()
    }

    /// Returns a member whose last entry no other lane builds on.
    fn last_writer(&self) -> String {
        let tally = self.replayed.world.load(&self.server).tally;
        let last = tally.dag().childless().next().unwrap();
        tally.dag().entry(last).member.to_string()
    }

    /// Takes the last entries from a lane.
    fn cut(&self, member: &str, count: usize) {
        let lane = self.lane(member);
        let before = self.git(&["rev-parse", &format!("{lane}~{count}")]);
        self.set(&lane, &before);
    }

    /// A clone without a ledger id.
    fn clone(&self, options: &[&str]) -> Seat {
        let world = &self.replayed.world;
        let name = self.name("clone");
        let url = format!("file://{}", self.server.display());
        let clone = [&["clone", "-q"], options, &[&url, &name]].concat();
        world.git(&world.path(""), &clone);
        Seat {
            world: world.clone(),
            dir: world.path(&name),
            state: world.path(&format!("state-{name}")),
            env: vec![],
        }
    }

    /// An auditor that clones the server now, and knows the ledger id.
    fn newcomer(&self) -> Seat {
        self.replayed.auditor(&self.name("new"), &self.server)
    }

    fn server_directory(&self) -> &Path {
        self.replayed.server.parent().unwrap()
    }

    /// A directory without a repository.
    fn folder(&self) -> Seat {
        let world = &self.replayed.world;
        let name = self.name("folder");
        std::fs::create_dir(world.path(&name)).unwrap();
        Seat {
            world: world.clone(),
            dir: world.path(&name),
            state: world.path("state"),
            env: vec![],
        }
    }

    /// Writes the certificate of the last decision, altered, to `forged.cert`.
    fn forge_certificate(&self, change: &dyn Fn(&mut Value)) -> Seat {
        let reader = self.folder();
        let mut certificate = self.honest.certificate.clone();
        change(&mut certificate);
        std::fs::write(reader.dir.join("forged.cert"), certificate.to_string()).unwrap();
        reader
    }

    /// Copies the evidence directory, and edits a file of it.
    fn edit_evidence(&self, name: &str, change: &dyn Fn(&str) -> String) -> Seat {
        let reader = self.folder();
        for (path, content) in files(&self.honest.evidence) {
            let path = reader.dir.join("evidence").join(path);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, content).unwrap();
        }
        let path = reader.dir.join("evidence").join(name);
        let text = std::fs::read_to_string(&path).unwrap();
        std::fs::write(path, change(&text)).unwrap();
        reader
    }
}

/// Runs what the auditor runs.
fn run(seat: &Seat, command: &str, ledger: &str) -> Run {
    let words: Vec<_> = command.split(' ').collect();
    let words: Vec<_> = words
        .into_iter()
        .map(|word| if word == "LEDGER" { ledger } else { word })
        .collect();
    let Some(("sh", arguments)) = words.split_first().map(|(first, rest)| (*first, rest)) else {
        return seat.run(&words);
    };
    let mut script = seat.world.command("sh", &seat.dir);
    let output = script
        .arg("evidence/verify.sh")
        .args(arguments)
        .output()
        .unwrap();
    Run {
        code: output.status.code().unwrap(),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

#[test]
fn every_tampering_is_found_and_named() {
    let replayed = replayed();
    let honest = Honest::of(&replayed);
    let mut wrong = Vec::new();
    for (number, case) in TABLE.iter().enumerate() {
        let scene = Scene::new(&replayed, &honest, number);
        let auditor = (case.act)(&scene);
        let run = run(&auditor, case.command, &replayed.ledger);
        assert_clean(&run.out);
        let answer = format!("{}{}", run.out, run.err);
        // `cargo test --test long tampering -- --nocapture` shows what the auditor reads.
        let named = answer.lines().find(|line| line.contains(case.says));
        println!(
            "{}\n    {}: {}",
            case.what,
            case.command,
            named.unwrap_or_default()
        );
        if run.code != case.exit || !answer.contains(case.says) {
            let what = case.what;
            wrong.push(format!("{what}: exit status {}\n{answer}", run.code));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}
