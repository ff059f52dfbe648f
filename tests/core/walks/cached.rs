//! Tests that a cached walk agrees with an uncached one, and that it saves work.

use git_quorum_audit::walk::{ReceiptCode, Walk, WalkCache, cached_summary, walk};
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::Oid;
use git_quorum_core::ledger::{Receipt, parse};
use git_quorum_repository::store::Trust;
use testutils::forge_lab::git_objects::{loose_path, write_loose};
use testutils::forge_lab::{
    ForgeLab, HONEST, LIAR, OWNER, PROPOSER, Request, VOTERS, acknowledge, main_branch, revocation,
    tip, veto,
};
use testutils::lab::{approve, oid_of};
use testutils::ledger_form::tally_of;
use testutils::rng::{self, Rng};

use super::Repository;
use super::vectors::{checked_in, write_entries};

/// Returns everything that a walk reports.
fn describe(walk: &Walk) -> String {
    let commits: Vec<_> = walk.commits().collect();
    let receipts: Vec<_> = walk.receipts().collect();
    format!(
        "{commits:#?} {receipts:#?} {:#?} {:#?}",
        walk.rewrite(),
        walk.starting_points()
    )
}

/// A repository, and a process that keeps its walks in memory.
struct Observer {
    repository: Repository,
    memory: WalkCache,
}

impl Observer {
    fn of(repository: Repository) -> Self {
        // It writes no file, so that the files lag behind in their own way.
        let memory = WalkCache::new(Trust::Nothing);
        Self { repository, memory }
    }

    /// Compares the cache in memory, and sometimes the files, with a walk from nothing.
    fn compare(&mut self, tally: &Tally, value: Option<Oid>, rng: &mut Rng, context: &str) {
        let objects = self.repository.objects();
        let Some(period) = tally.period(&main_branch()) else {
            return;
        };
        let Ok(expected) = walk(tally, &objects, &period, value) else {
            return;
        };
        let found = self.memory.walk(tally, &objects, &period, value).unwrap();
        assert_eq!(describe(found), describe(&expected), "{context}");
        if rng.below(3) > 0 {
            let summary = cached_summary(tally, &objects, &period, value, Trust::Cache);
            assert_eq!(summary.unwrap(), expected.summary(), "{context}");
        }
        if rng.below(3) == 0 {
            let mut files = WalkCache::new(Trust::Cache);
            let found = files.walk(tally, &objects, &period, value).unwrap();
            assert_eq!(describe(found), describe(&expected), "{context}");
        }
    }
}

#[test]
#[ignore = "takes long"]
fn the_cache_agrees_while_the_entries_of_each_vector_arrive_and_its_branch_moves() {
    for (seed, (name, vector)) in (0..).zip(checked_in()) {
        if vector.expected.is_null() {
            continue;
        }
        let mut rng = Rng::new(seed);
        let mut observer = Observer::of(Repository::new(vector.objects.format));
        vector.objects.write_to(observer.repository.path());
        write_entries(&observer.repository, &vector.entries[..1]);
        let mut tally = tally_of(&vector.entries[..1]);
        for raw in &vector.entries[1..] {
            tally.insert(parse(raw).unwrap(), oid_of(raw)).unwrap();
            observer.compare(&tally, vector.value, &mut rng, &name);
        }
        write_entries(&observer.repository, &vector.old_entries);
        observer.compare(&tally, vector.value, &mut rng, &name);

        let commits = vector
            .objects
            .all
            .iter()
            .filter(|(_, it)| it.kind == "commit");
        let mut values: Vec<_> = commits.map(|(oid, _)| Some(*oid)).chain([None]).collect();
        rng.shuffle(&mut values);
        for value in values {
            observer.compare(&tally, value, &mut rng, &name);
            observer.compare(&tally, vector.value, &mut rng, &name);
        }
        // A restored clone has fewer entries than its cache knows.
        let earlier = tally_of(&vector.entries[..vector.entries.len().div_ceil(2)]);
        observer.compare(&earlier, vector.value, &mut rng, &name);
    }
}

/// A forge on which members and administrators act at random.
struct Story {
    forge: ForgeLab,
    requests: Vec<Request>,
    receipts: Vec<Receipt>,
    /// Each commit that the branch has had.
    commits: Vec<Oid>,
}

impl Story {
    fn new() -> Self {
        let mut forge = ForgeLab::new();
        let request = forge.cleared(&[("first", "1\n")]);
        let receipt = forge.squash(&request);
        Self {
            commits: vec![forge.start, forge.main],
            forge,
            requests: vec![request],
            receipts: vec![receipt],
        }
    }

    fn step(&mut self, rng: &mut Rng) {
        let forge = &mut self.forge;
        let request = rng.pick(&self.requests);
        let receipt = rng.pick(&self.receipts);
        let commit = rng.pick(&self.commits);
        let [one, two] = [(); 2].map(|()| format!("file{}", rng.below(12)));
        match rng.below(16) {
            0..4 => {
                let request = forge.open_from(forge.main, &[&[(&one, "1\n")], &[(&two, "1\n")]]);
                forge.clear(&request);
                let receipt = match rng.below(3) {
                    0 => forge.merge_as(&request, &[(&one, "2\n")]),
                    _ => forge.rebase(&request),
                };
                if receipt.before != receipt.after {
                    forge.sign(&["alice"], receipt);
                    self.receipts.push(receipt);
                    self.commits.push(forge.objects.parents(forge.main)[0]);
                }
                self.requests.push(request);
            }
            4 => forge.record(receipt),
            5 | 6 => {
                let follow_up = forge.follow_up(PROPOSER, receipt);
                forge.decide(follow_up);
                self.requests.push(Request {
                    id: follow_up,
                    ..request
                });
            }
            7 => forge.sign(&HONEST, tip(commit)),
            8 => forge.sign(&HONEST, revocation(request.id, commit)),
            9 => forge.sign(&[OWNER], veto(request.id, commit)),
            10 => {
                forge.sign(&[OWNER], approve(request.id));
                let mut tip = forge.tip_for(&request);
                tip.commit = commit;
                forge.sign(&VOTERS[1..], tip);
            }
            11 if commit != receipt.after => forge.sign(
                &[LIAR],
                Receipt {
                    before: commit,
                    ..receipt
                },
            ),
            12 => {
                let statements = [
                    acknowledge(Some(commit), Some(forge.main), &[]),
                    acknowledge(Some(commit), None, &["file*"]),
                    acknowledge(None, Some(forge.main), &[]),
                ];
                forge.sign(&[OWNER], rng.pick(&statements));
            }
            13 => forge.main = commit,
            14 => forge.main = rng.pick(&self.receipts).after,
            _ => drop(forge.push(&[(&one, "2\n")])),
        }
        self.commits.push(forge.main);
    }
}

/// `WALK_STORIES=100` tries more.
#[test]
#[ignore = "takes long"]
fn the_cache_agrees_while_members_and_administrators_act_at_random() {
    for seed in 0..rng::cases("WALK_STORIES", 6) {
        let mut rng = Rng::new(seed);
        let mut story = Story::new();
        let mut observer = Observer::of(Repository::of(&story.forge));
        for step in 0..40 {
            story.step(&mut rng);
            let forge = &story.forge;
            forge.objects.write_to(observer.repository.path());
            let context = format!("seed {seed}, step {step}");
            observer.compare(&forge.lab.tally, Some(forge.main), &mut rng, &context);
        }
    }
}

/// Merges one request. Returns its receipt, and the commit of its proposal.
fn merge(forge: &mut ForgeLab, path: &str) -> (Receipt, Oid) {
    let request = forge.cleared(&[(path, "text\n")]);
    let receipt = forge.squash(&request);
    forge.record(receipt);
    (
        receipt,
        forge.lab.tally.ref_change(request.id).unwrap().to.unwrap(),
    )
}

/// Returns how many commits a new process finds backed.
fn backed(repository: &Repository, forge: &ForgeLab, trust: Trust) -> usize {
    let tally = &forge.lab.tally;
    let objects = repository.objects();
    let summary = cached_summary(tally, &objects, &forge.period(), Some(forge.main), trust);
    summary.unwrap().counts.backed
}

#[test]
fn a_new_merge_repeats_no_earlier_one_and_a_plain_walk_repeats_all() {
    let mut forge = ForgeLab::new();
    let (first, to) = merge(&mut forge, "one");
    let repository = Repository::of(&forge);
    assert_eq!(backed(&repository, &forge, Trust::Cache), 1);

    merge(&mut forge, "two");
    let removal = forge.propose_other_owner();
    forge.decide(removal);
    forge.write_to(repository.path());
    std::fs::remove_file(loose_path(repository.path(), to)).unwrap();
    assert_eq!(backed(&repository, &forge, Trust::Cache), 2);
    assert_eq!(backed(&repository, &forge, Trust::Nothing), 1);
    let code = repository.walk(&forge).receipt_code(&first);
    assert_eq!(code, Some(ReceiptCode::ProposalDiffers));
}

#[test]
fn a_status_reads_only_the_summary_until_an_entry_can_change_the_walk() {
    let mut forge = ForgeLab::new();
    let (receipt, _) = merge(&mut forge, "one");
    let repository = Repository::of(&forge);
    backed(&repository, &forge, Trust::Cache);
    let files = std::fs::read_dir(repository.path().join("quorum/walks")).unwrap();
    let mut paths = files.map(|file| file.unwrap().path());
    let state = paths.find(|it| it.extension().unwrap() == "state").unwrap();
    std::fs::remove_file(&state).unwrap();

    forge.cleared(&[("two", "text\n")]);
    assert_eq!(backed(&repository, &forge, Trust::Cache), 1);
    assert!(!state.exists());
    forge.sign(&[OWNER], veto(receipt.proposal, forge.start));
    assert_eq!(backed(&repository, &forge, Trust::Cache), 0);
    assert!(state.exists());
}

#[test]
fn a_gap_closes_when_the_missing_commit_of_its_proposal_arrives() {
    let mut forge = ForgeLab::new();
    let (_, to) = merge(&mut forge, "one");
    let commit = forge.objects.all.remove(&to).unwrap();
    let repository = Repository::of(&forge);
    assert_eq!(backed(&repository, &forge, Trust::Cache), 0);
    write_loose(repository.path(), to, "commit", &commit.raw);
    assert_eq!(backed(&repository, &forge, Trust::Cache), 1);
}

#[test]
fn damaged_files_change_no_result_and_a_reader_writes_none() {
    let mut forge = ForgeLab::new();
    merge(&mut forge, "one");
    let repository = Repository::of(&forge);
    let directory = repository.path().join("quorum/walks");
    assert_eq!(backed(&repository, &forge, Trust::CacheReadOnly), 1);
    assert!(!directory.exists());

    let tally = &forge.lab.tally;
    let summary = || {
        let objects = repository.objects();
        cached_summary(
            tally,
            &objects,
            &forge.period(),
            Some(forge.main),
            Trust::Cache,
        )
        .unwrap()
    };
    let expected = summary();
    for file in std::fs::read_dir(directory).unwrap() {
        let path = file.unwrap().path();
        let mut bytes = std::fs::read(&path).unwrap();
        let within_an_id = bytes.len() - 8;
        bytes[within_an_id] ^= 1;
        std::fs::write(path, bytes).unwrap();
    }
    assert_eq!(summary(), expected);
}
