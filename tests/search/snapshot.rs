//! Tests of the snapshot, a cache of the judged ledger. A reader must get the same result with it
//! and without it. Refs may change, the file may be damaged, and other processes may write it.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use curve25519_dalek::EdwardsPoint;
use curve25519_dalek::traits::Identity as _;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::{DiscountReason, Tally};
use git_quorum_core::id::{EntryId, ObjectFormat, Oid};
use git_quorum_core::ledger::{LedgerRefs, Precommit, Statement, encode, signed_data};
use git_quorum_repository::repo::{Environment, Expect, RefEdit, Repo};
use git_quorum_repository::store::{Loaded, Trust, load};
use testutils::lab::*;
use testutils::random_ledgers::{ledger_of_version_3, ledger_of_version_4, ledger_of_version_5};
use testutils::rng::{Rng, cases};
use testutils::test_dir::TestDir;
use testutils::told;
use xxhash_rust::xxh3::xxh3_128;

const NAMES: [&str; 4] = ["a", "b", "c", "d"];

/// A bare repository with all entries of a ledger. Tests move its refs.
struct Place {
    dir: TestDir,
    repo: Repo,
    lab: Lab,
    refs: LedgerRefs,
    /// Objects that are not entries: a commit with a false signature, and a tree.
    bad: Vec<Oid>,
}

impl Place {
    fn new(rng: &mut Rng, entries: usize) -> Place {
        Place::holding(random_ledger(rng, entries))
    }

    fn holding(lab: Lab) -> Place {
        let dir = TestDir::new();
        std::fs::write(
            dir.path().join("gitconfig"),
            "[safe]\nbareRepository = all\n",
        )
        .unwrap();
        let created = command(dir.path(), "git", dir.path())
            .args(["init", "-q", "--bare", "--object-format=sha1", "r"])
            .output()
            .unwrap();
        assert!(created.status.success());
        let env = Environment::scrubbed(environment(dir.path()));
        let repo = Repo::open_with(&dir.path().join("r"), env).unwrap();
        let objects = repo.objects().unwrap();
        for made in &lab.made {
            assert_eq!(objects.write_commit(&made.raw).unwrap(), made.oid);
        }
        let mut lab = lab;
        let payload = lab.payload("a", lab.ledger, &[lab.tip("a")], vec![]);
        let mut forged = lab.make(&payload).raw;
        let place = forged.windows(3).position(|w| w == b"U1N").unwrap_or(300) + 160;
        forged[place] = if forged[place] == b'A' { b'B' } else { b'A' };
        let bad = vec![
            objects.write_commit(&forged).unwrap(),
            ObjectFormat::Sha1.empty_tree(),
        ];
        let refs = LedgerRefs::of(lab.ledger);
        let place = Place {
            dir,
            repo,
            lab,
            refs,
            bad,
        };
        place.git(&["hash-object", "-t", "tree", "-w", "--stdin"]);
        place.git(&["config", "quorum.ledger", &place.lab.ledger.to_string()]);
        place
    }

    fn git(&self, args: &[&str]) {
        let output = command(self.dir.path(), "git", self.repo.git_dir())
            .args(args)
            .output()
            .unwrap();
        assert!(
            output.status.success(),
            "git {args:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
    }

    fn program(&self, args: &[&str]) -> Command {
        let mut command = command(
            self.dir.path(),
            env!("CARGO_BIN_EXE_git-quorum"),
            self.repo.git_dir(),
        );
        command.args(args);
        command
    }

    fn snapshot(&self) -> PathBuf {
        self.repo.git_dir().join("quorum").join("snapshot")
    }

    /// Sets the refs of the ledger to exactly `wanted`.
    fn set_refs(&self, wanted: &BTreeMap<String, Oid>) {
        let now = self.repo.list(&[self.refs.prefix()]).unwrap();
        let gone = now
            .keys()
            .filter(|name| !wanted.contains_key(*name))
            .map(|name| (name.clone(), None));
        let moved = wanted.iter().map(|(name, oid)| (name.clone(), Some(*oid)));
        let edit = |(name, new)| RefEdit {
            name,
            old: Expect::Any,
            new,
        };
        // Deletions come first: a new ref can have the name of a directory that held old refs.
        self.repo
            .transaction(&gone.map(edit).collect::<Vec<_>>())
            .unwrap();
        self.repo
            .transaction(&moved.map(edit).collect::<Vec<_>>())
            .unwrap();
    }

    fn genesis(&self) -> BTreeMap<String, Oid> {
        BTreeMap::from([(self.refs.genesis(), self.lab.made[0].oid)])
    }

    /// Returns all refs as they were when the ledger had only its first `entries` entries.
    fn refs_up_to(&self, entries: usize) -> BTreeMap<String, Oid> {
        let mut refs = self.genesis();
        for member in NAMES.map(name) {
            if let Some(oid) = self.own(&member, entries).last() {
                refs.insert(self.refs.lane(&member), *oid);
            }
        }
        refs
    }

    /// Returns the member's entries among the first `entries` entries.
    fn own(&self, member: &MemberName, entries: usize) -> Vec<Oid> {
        let dag = self.lab.tally.dag();
        let is_own = |id: EntryId| {
            dag.find(id)
                .is_some_and(|i| dag.entry(i).seq > 0 && dag.entry(i).member == *member)
        };
        self.lab.made[..entries]
            .iter()
            .filter(|made| is_own(made.id))
            .map(|made| made.oid)
            .collect()
    }

    /// Returns lanes that moved forward, backward or to another branch. Some are missing, and some
    /// lead to a bad object or to an entry of another member.
    fn random_refs(&self, rng: &mut Rng, entries: usize, calm: bool) -> BTreeMap<String, Oid> {
        let mut refs = self.genesis();
        for member in NAMES.map(name) {
            let own = self.own(&member, entries);
            let Some(last) = own.last() else { continue };
            let names = [self.refs.lane(&member), self.refs.remote("origin", &member)];
            for name in names {
                let oid = match rng.below(if calm { 60 } else { 100 }) {
                    0..50 => *last,
                    50..75 => rng.pick(&own),
                    75..85 => continue,
                    85..95 => rng.pick(&self.lab.made[..entries]).oid,
                    _ => rng.pick(&self.bad),
                };
                refs.insert(name, oid);
            }
            if rng.chance(40) {
                let made = rng.pick(&self.lab.made[..entries]);
                refs.insert(self.refs.fork(&member, made.id), made.oid);
            }
        }
        refs
    }

    fn load(&self, trust: Trust) -> Loaded {
        load(&self.repo, self.lab.ledger, trust).unwrap()
    }
}

fn environment(dir: &Path) -> Vec<(std::ffi::OsString, std::ffi::OsString)> {
    let own = [
        ("PATH", std::env::var_os("PATH").unwrap_or_default()),
        ("HOME", dir.into()),
        ("GIT_CONFIG_GLOBAL", dir.join("gitconfig").into()),
        ("GIT_CONFIG_NOSYSTEM", "1".into()),
        ("GIT_DEFAULT_REF_FORMAT", "files".into()),
        ("GIT_QUORUM_STATE", dir.join("state").into()),
        // `status` prints when it first saw a change wait, and tests compare two runs.
        ("GIT_QUORUM_TIME", "1800000000".into()),
    ];
    own.into_iter()
        .map(|(name, value)| (name.into(), value))
        .collect()
}

fn command(world: &Path, program: &str, dir: &Path) -> Command {
    let mut command = Command::new(program);
    command
        .env_clear()
        .envs(environment(world))
        .current_dir(dir)
        .stdin(Stdio::null());
    command
}

/// Creates a ledger of careless members. They fork their lanes and build on old entries.
fn random_ledger(rng: &mut Rng, entries: usize) -> Lab {
    let mut lab = Lab::new(&NAMES);
    let mut proposals = Vec::new();
    while lab.made.len() < entries {
        let member = rng.pick(&NAMES);
        let statement = match (rng.below(30), proposals.last().copied()) {
            (0, _) | (_, None) => propose(decided(&lab), lab.made.len() as u8),
            (1..12, Some(proposal)) => approve(proposal),
            (12..21, Some(proposal)) => prevote(proposal, rng.below(2) as u32),
            (_, Some(proposal)) => {
                let vote = lab.precommit(member, lab.ledger, proposal, rng.below(2) as u32);
                if rng.chance(20) {
                    badly_signed(vote)
                } else {
                    vote
                }
            }
        };
        let mut parents = lab.above_all(member);
        if rng.chance(15) {
            let own = |id: &EntryId| {
                lab.tally
                    .dag()
                    .entry(lab.tally.dag().find(*id).unwrap())
                    .member
                    == name(member)
            };
            let own: Vec<_> = lab.made[1..].iter().map(|m| m.id).filter(own).collect();
            parents = vec![if own.is_empty() {
                lab.ledger
            } else {
                rng.pick(&own)
            }];
        }
        let proposes = statement.proposes();
        let payload = lab.payload(member, lab.ledger, &parents, vec![statement]);
        let made = lab.make(&payload);
        let id = made.id;
        if lab.take(made).is_ok() && proposes {
            proposals.push(id);
        }
    }
    lab
}

/// Replaces the agreement signature of a precommit by one that does not verify.
fn badly_signed(vote: Statement) -> Statement {
    match vote {
        Statement::Precommit(vote) => Statement::Precommit(Precommit {
            signature: [0; 64],
            ..vote
        }),
        other => other,
    }
}

/// Returns the last decision about `main`, or the first charter if there is none.
fn decided(lab: &Lab) -> EntryId {
    let chain = lab
        .tally
        .proposals()
        .find_map(|p| lab.tally.chain(&p.slot.subject));
    chain.map_or(lab.ledger, |chain| chain.next.base)
}

/// Returns everything that the ledger reports, as text.
fn told(loaded: &Loaded) -> String {
    let said = told::told(&loaded.tally);
    format!("{said}{:?}\n{:?}\n", loaded.tips, loaded.problems)
}

/// `SNAPSHOT_CASES` sets the number of cases.
#[test]
#[ignore = "takes long"]
fn the_snapshot_changes_no_result_however_the_refs_move() {
    let (mut problems, mut written, mut badly_signed) = (0, 0, 0);
    for seed in 0..cases("SNAPSHOT_CASES", 3) {
        let mut rng = Rng::new(seed);
        let place = Place::new(&mut rng, 170);
        for step in 0..25 {
            let entries = (70 + step * 4).min(170);
            place.set_refs(&place.random_refs(&mut rng, entries, step % 3 < 2));
            if rng.chance(15) {
                let _ = std::fs::remove_file(place.snapshot());
            }
            let before = std::fs::read(place.snapshot()).unwrap_or_default();
            let (with, without) = (place.load(Trust::Cache), place.load(Trust::Nothing));
            assert_eq!(told(&with), told(&without), "seed {seed}, step {step}");
            problems += usize::from(!without.problems.is_empty());
            let discounted = without.tally.discounted().iter();
            badly_signed += discounted
                .filter(|d| d.discount.reason() == DiscountReason::BadAgreementSignature)
                .count();
            written += usize::from(std::fs::read(place.snapshot()).unwrap_or_default() != before);
        }
    }
    assert!(
        problems > 5 && written > 5 && badly_signed > 0,
        "too tame: {problems} with problems, {written} snapshots, {badly_signed} bad signatures"
    );
}

/// The first load writes a snapshot of most entries. Later loads read it, and add the rest. Returns
/// the tally of the last load.
fn load_through_snapshot(mut lab: Lab, seed: u64) -> Tally {
    let first = lab.made.len() - 8;
    // A short ledger gets no snapshot, and these entries know nothing of the last eight.
    let mut padding = vec![lab.ledger];
    let members = lab
        .tally
        .dag()
        .charter(lab.ledger)
        .unwrap()
        .charter
        .members();
    let third = members[2].name.to_string();
    for n in 0..70 {
        padding.push(lab.entry(&third, lab.ledger, &[padding[n]], vec![]));
    }
    let place = Place::holding(lab);
    let (made, dag) = (&place.lab.made, place.lab.tally.dag());
    for entries in [first, made.len(), made.len()] {
        let mut refs = place.genesis();
        for tip in made[1..entries].iter().chain(made.last()) {
            let member = &dag.entry(dag.find(tip.id).unwrap()).member;
            refs.insert(place.refs.fork(member, tip.id), tip.oid);
        }
        place.set_refs(&refs);
        let (with, without) = (place.load(Trust::Cache), place.load(Trust::Nothing));
        assert_eq!(
            told(&with),
            told(&without),
            "seed {seed}, {entries} entries"
        );
        assert!(place.snapshot().exists());
    }
    let tally = place.load(Trust::Cache).tally;
    assert_eq!(
        told::told(&tally),
        told::told(&place.lab.tally),
        "seed {seed}"
    );
    tally
}

#[test]
fn the_snapshot_changes_no_result_in_version_5() {
    let (mut stacked, mut with_rule) = (0, 0);
    for seed in 4..4 + cases("SNAPSHOT_CASES", 4) {
        let tally = load_through_snapshot(ledger_of_version_5(seed), seed);
        for p in tally.proposals() {
            let threshold = tally.approval_threshold(p.charter, p.id).unwrap();
            stacked += usize::from(p.is_stacked());
            with_rule += usize::from(!threshold.is_quorum());
        }
    }
    assert!(
        stacked > 0 && with_rule > 0,
        "too tame: {stacked} stacked proposals, {with_rule} under a rule"
    );
}

#[test]
fn the_snapshot_changes_no_result_in_version_4() {
    let mut statements = 0;
    for seed in 0..cases("SNAPSHOT_CASES", 2) {
        let tally = load_through_snapshot(ledger_of_version_4(seed), seed);
        statements += tally.forge_statement_count();
    }
    assert!(statements > 20, "too tame: {statements} statements");
}

#[test]
fn the_snapshot_changes_no_result_in_version_3() {
    let (mut objections, mut overrulings, mut overrides) = (0, 0, 0);
    for seed in 2..2 + cases("SNAPSHOT_CASES", 3) {
        let tally = load_through_snapshot(ledger_of_version_3(seed), seed);
        for p in tally.proposals() {
            objections += tally.objections(p.id).len();
            overrulings += tally.overrulings(p.id).len();
            overrides += tally.overriders(tally.charter_in_force(), p.id).len();
        }
    }
    assert!(
        objections > 0 && overrulings > 0 && overrides > 0,
        "too tame: {objections} objections, {overrulings} overrulings, {overrides} overrides"
    );
}

/// Somebody who can write to a repository's files can write a false snapshot with a correct
/// checksum. This snapshot comes from a program that counts precommits without prevotes. `verify`
/// notices, because it reads no snapshot. Other commands do not.
#[cfg(debug_assertions)]
#[test]
fn only_a_reader_that_trusts_no_snapshot_notices_a_false_one() {
    let mut lab = Lab::new(&NAMES);
    let p = lab.say("a", vec![propose(lab.ledger, 1)]);
    for member in &NAMES[..3] {
        let vote = lab.precommit(member, lab.ledger, p, 0);
        lab.say(member, vec![vote]);
    }
    // A short ledger gets no snapshot.
    while lab.made.len() < 80 {
        lab.say("d", vec![]);
    }
    let place = Place::holding(lab);
    place.set_refs(&place.refs_up_to(80));
    let is_decided = |trust| place.load(trust).tally.is_decided(p);
    {
        let _active = git_quorum_core::mutation::Mutation::PrevoteQuorum.activate();
        assert!(is_decided(Trust::Cache));
    }
    assert!(is_decided(Trust::Cache) && !is_decided(Trust::Nothing));
}

/// The last precommit has a valid entry signature and a false agreement signature. If the snapshot
/// listed the entry as verified, the precommit would count on the next load.
#[test]
fn a_precommit_with_a_false_agreement_signature_decides_on_no_later_load() {
    let mut lab = Lab::new(&NAMES);
    let genesis = lab.ledger;
    let p = lab.say("a", vec![propose(genesis, 1)]);
    let voters = &NAMES[..3];
    for said in [approve(p), prevote(p, 0)] {
        for member in voters {
            lab.say(member, vec![said.clone()]);
        }
    }
    for member in voters {
        let vote = lab.precommit(member, genesis, p, 0);
        let is_last = *member == "c";
        lab.say(
            member,
            vec![if is_last { badly_signed(vote) } else { vote }],
        );
    }
    let place = Place::holding(lab);
    place.set_refs(&place.refs_up_to(place.lab.made.len()));
    for load in 1..=3 {
        let tally = place.load(Trust::Cache).tally;
        assert!(!tally.is_decided(p), "load {load}");
        assert_eq!(tally.discounted().len(), 1, "load {load}");
    }
}

/// Returns the path of the object of an entry.
fn object(place: &Place, oid: Oid) -> PathBuf {
    let name = oid.to_string();
    place
        .repo
        .git_dir()
        .join("objects")
        .join(&name[..2])
        .join(&name[2..])
}

#[test]
fn entries_in_the_snapshot_are_not_read_again_and_a_missing_tip_is_reported() {
    let place = Place::new(&mut Rng::new(7), 100);
    place.set_refs(&place.refs_up_to(90));
    let before = told(&place.load(Trust::Cache));
    let tips: BTreeSet<_> = place.refs_up_to(90).into_values().collect();
    let inner = place.lab.made[1..60]
        .iter()
        .map(|made| made.oid)
        .find(|oid| !tips.contains(oid))
        .unwrap();
    std::fs::remove_file(object(&place, inner)).unwrap();
    assert_eq!(told(&place.load(Trust::Cache)), before);
    assert!(
        !place.load(Trust::Nothing).problems.is_empty(),
        "verify does not lean on it"
    );
    // New entries do not need the missing object either.
    place.set_refs(&place.refs_up_to(95));
    let loaded = place.load(Trust::Cache);
    assert!(loaded.problems.is_empty() && loaded.tally.dag().entries().len() > 85);

    let tip = place.refs_up_to(90)[&place.refs.lane(&name("b"))];
    place.set_refs(&place.refs_up_to(90));
    std::fs::remove_file(object(&place, tip)).unwrap();
    assert!(
        place
            .load(Trust::Cache)
            .problems
            .iter()
            .any(|p| p.oid == tip || p.culprit == tip)
    );
}

#[test]
fn a_read_only_load_writes_no_file() {
    let place = Place::new(&mut Rng::new(8), 100);
    place.set_refs(&place.refs_up_to(90));
    let directory = place.repo.git_dir().join("quorum");
    let read_only = || {
        let loaded = place.load(Trust::CacheReadOnly);
        loaded.save_cache();
        told(&loaded)
    };
    let cold = read_only();
    assert!(!directory.exists());
    assert_eq!(told(&place.load(Trust::Nothing)), cold);
    assert!(!directory.exists());
    assert_eq!(told(&place.load(Trust::Cache)), cold);
    let before = files(&place);
    assert!(!before.is_empty());
    place.set_refs(&place.refs_up_to(100));
    assert_eq!(read_only(), told(&place.load(Trust::Nothing)));
    assert_eq!(files(&place), before);
}

/// A member that signs an entry twice has it in two commits. Which of them a reader chooses must
/// not depend on the snapshot.
#[test]
fn an_entry_in_two_commits_is_read_as_without_a_snapshot() {
    let place = Place::new(&mut Rng::new(9), 100);
    let (lane, refs) = (place.refs.lane(&name("a")), place.refs_up_to(100));
    let payload = place
        .lab
        .payload("a", place.lab.ledger, &[place.lab.tip("a")], vec![]);
    let unsigned = encode(&payload, &[refs[&lane]], 1_800_000_000).unwrap();
    let objects = place.repo.objects().unwrap();
    for nonce in [1, 2, 3] {
        // Only the author can make several valid signatures of one entry.
        let signature = sign_with_nonce(
            "a",
            &signed_data(&unsigned.signed_bytes),
            nonce,
            EdwardsPoint::identity(),
        );
        let raw = unsigned
            .with_signature(&public_key("a"), &signature)
            .unwrap();
        let mut refs = refs.clone();
        refs.insert(lane.clone(), objects.write_commit(&raw).unwrap());
        place.set_refs(&refs);
        let loaded = place.load(Trust::Cache);
        assert!(loaded.problems.is_empty() && loaded.tally.dag().find(unsigned.id).is_some());
        assert_eq!(
            told(&loaded),
            told(&place.load(Trust::Nothing)),
            "nonce {nonce}"
        );
    }
}

fn output(mut command: Command) -> (Option<i32>, String, String) {
    let Output {
        status,
        stdout,
        stderr,
    } = command.output().unwrap();
    (
        status.code(),
        String::from_utf8(stdout).unwrap(),
        String::from_utf8(stderr).unwrap(),
    )
}

#[test]
fn commands_print_the_same_with_and_without_a_snapshot() {
    let place = Place::new(&mut Rng::new(10), 140);
    place.set_refs(&place.refs_up_to(130));
    output(place.program(&["status"]));
    assert!(place.snapshot().exists());
    // The next commands write no new snapshot, because only a few entries are new.
    place.set_refs(&place.refs_up_to(140));
    let proposal = place
        .load(Trust::Nothing)
        .tally
        .proposals()
        .next()
        .unwrap()
        .id
        .to_string();
    let commands: [&[&str]; 8] = [
        &["status"],
        &["status", "--json"],
        &["status", &proposal],
        &["status", &proposal, "--json"],
        &["log", "-n", "1000"],
        &["log", "-n", "1000", "--json"],
        &["verify", "--json"],
        &["charter", "--json"],
    ];
    let kept = std::fs::read(place.snapshot()).unwrap();
    let directory = place.repo.git_dir().join("quorum");
    let aside = place.repo.git_dir().join("quorum-aside");
    for args in commands {
        let with = output(place.program(args));
        assert_eq!(std::fs::read(place.snapshot()).unwrap(), kept);
        std::fs::rename(&directory, &aside).unwrap();
        let without = output(place.program(args));
        assert_eq!(with, without, "{args:?}");
        assert!(!with.1.is_empty(), "{args:?}: {}", with.2);
        // Only some of the commands create the directory again, so an error does not matter.
        let _ = std::fs::remove_dir_all(&directory);
        std::fs::rename(&aside, &directory).unwrap();
    }
}

/// Returns whether the head of the snapshot is complete. It can be cut off if a writer was killed.
fn is_whole(path: &Path) -> bool {
    let bytes = std::fs::read(path).unwrap();
    let header = bytes.iter().position(|b| *b == b'\n').unwrap() + 1;
    let (digest, parts) = bytes[header..].split_at(16);
    xxh3_128(parts).to_le_bytes() == digest
}

/// Returns the program's files in the git directory. They include the head of the snapshot and its
/// layers.
fn files(place: &Place) -> BTreeMap<PathBuf, Vec<u8>> {
    let directory = place.repo.git_dir().join("quorum");
    let list = |directory: &Path| {
        std::fs::read_dir(directory)
            .into_iter()
            .flatten()
            .collect::<Vec<_>>()
    };
    let all = list(&directory)
        .into_iter()
        .chain(list(&directory.join("layers")));
    let paths = all
        .map(|file| file.unwrap().path())
        .filter(|path| path.is_file());
    paths
        .map(|path| (path.clone(), std::fs::read(path).unwrap()))
        .collect()
}

/// A command notices a damaged layer in the middle of its work. It deletes the snapshot and starts
/// again.
#[test]
#[ignore = "takes long"]
fn commands_print_the_same_when_a_layer_is_damaged() {
    let place = Place::new(&mut Rng::new(12), 140);
    place.set_refs(&place.refs_up_to(140));
    let expected = output(place.program(&["status", "--json"]));
    let whole = files(&place);
    let is_layer =
        |path: &&PathBuf| path.parent().unwrap().ends_with("layers") && !path.ends_with("lock");
    let layer = whole.keys().find(is_layer).unwrap();
    let (mut noticed, step) = (0, 4096);
    for place_in_file in (100..whole[layer].len()).step_by(step) {
        for (path, bytes) in &whole {
            std::fs::write(path, bytes).unwrap();
        }
        let mut damaged = whole[layer].clone();
        damaged[place_in_file] ^= 1;
        std::fs::write(layer, &damaged).unwrap();
        assert_eq!(output(place.program(&["status", "--json"])), expected);
        noticed += usize::from(
            std::fs::read(place.snapshot()).ok().as_ref() != whole.get(&place.snapshot()),
        );
    }
    assert!(
        noticed > 3,
        "{noticed} of {} blocks were read",
        whole[layer].len() / step
    );
}

/// Each load has enough new entries for another layer. Old layers stay as they are.
#[test]
#[ignore = "takes long"]
fn a_growing_ledger_gets_new_layers_and_keeps_the_old_ones() {
    let mut rng = Rng::new(13);
    let place = Place::new(&mut rng, 470);
    place.set_refs(&place.refs_up_to(330));
    place.load(Trust::Cache);
    let first = files(&place);
    for entries in [400, 470] {
        place.set_refs(&place.refs_up_to(entries));
        assert_eq!(
            told(&place.load(Trust::Cache)),
            told(&place.load(Trust::Nothing))
        );
        let now = files(&place);
        assert_ne!(now[&place.snapshot()], first[&place.snapshot()]);
        let is_kept = |(path, bytes): (&PathBuf, &Vec<u8>)| {
            !path.parent().unwrap().ends_with("layers") || now.get(path) == Some(bytes)
        };
        assert!(first.iter().all(is_kept), "{entries} entries");
    }
}

#[test]
#[ignore = "takes long"]
fn concurrent_and_killed_writers_leave_a_complete_snapshot_or_none() {
    let mut rng = Rng::new(11);
    let place = Place::new(&mut rng, 120);
    place.set_refs(&place.refs_up_to(120));
    let expected = output(place.program(&["status", "--json"]));
    for round in 0..8 {
        let _ = std::fs::remove_file(place.snapshot());
        let start = |_| {
            place
                .program(&["status", "--json"])
                .stdout(Stdio::piped())
                .stderr(Stdio::piped())
                .spawn()
        };
        let mut running: Vec<_> = (0..4).map(|n| start(n).unwrap()).collect();
        std::thread::sleep(std::time::Duration::from_millis(rng.below(120) as u64));
        for child in &mut running[2..] {
            child.kill().unwrap();
        }
        let outputs: Vec<_> = running
            .into_iter()
            .map(|child| child.wait_with_output().unwrap())
            .collect();
        for finished in &outputs[..2] {
            assert_eq!(
                String::from_utf8_lossy(&finished.stdout),
                expected.1,
                "round {round}"
            );
        }
        // A process does not wait for another one that is writing, and the other one may have been
        // killed.
        place.load(Trust::Cache);
        assert!(is_whole(&place.snapshot()), "round {round}");
        assert_eq!(
            told(&place.load(Trust::Cache)),
            told(&place.load(Trust::Nothing)),
            "round {round}"
        );
    }
}
