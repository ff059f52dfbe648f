//! Bob chooses the ancestors of his commits as it suits him. Alice builds on his commits, names his
//! changes by them, and runs what `next` prints. Each line is a word of its own, so plain Git can say
//! whether an approval of hers lets in one that she has neither written nor seen.

use std::collections::BTreeSet;

use git_quorum_core::id::EntryId;
use git_quorum_core::ledger::Verdict;
use serde_json::Value;
use testutils::fixtures::team::app_after;
use testutils::lab::name;
use testutils::rng::Rng;
use testutils::world::{Seat, id};

use super::{added_words, seeds};

/// Alice votes or is an approver, under both kinds of history.
const TEAMS: [&str; 4] = [
    "bob alice --history merges",
    "bob --approver alice --history merges --no-passphrase",
    "bob alice --history linear",
    "bob --approver alice --history linear --no-passphrase",
];

const ON_MAIN: &str = "git fetch -q && git checkout -q --detach origin/main";

fn seat_of(app: &Seat, member: &str) -> Seat {
    app.at(app.world.path(&format!("app-{member}")))
}

/// Runs `propose`, and returns its data. `None` if it refuses.
fn propose(seat: &Seat, options: &str) -> Option<Value> {
    let line = format!("propose --json {options}");
    let run = seat.run(&Vec::from_iter(line.split_whitespace()));
    println!("{line}: {}", run.code);
    let mut reply: Value = serde_json::from_str(&run.out).unwrap();
    (run.code == 0).then(|| reply["data"].take())
}

/// Lands a change that has Alice's approval.
fn land(change: &str, alice: &Seat, bob: &Seat) {
    bob.approve(change);
    let mut seats = [bob, alice].repeat(4).into_iter();
    assert!(seats.any(|seat| seat.run(&["land", change]).code == 0));
}

/// A change of Bob's.
struct Offer {
    id: String,
    /// His last commit. He may have proposed a merge of it.
    commit: String,
    onto: String,
}

#[derive(Debug, Default)]
struct Counts {
    approvals: usize,
    own_reviews: usize,
}

struct Story<'a> {
    seed: u64,
    rng: Rng,
    alice: Seat,
    bob: Seat,
    numbers: usize,
    /// The words that Alice has written or was shown. Each decided word is one of them.
    known: BTreeSet<String>,
    /// The changes for which Alice has signed an approval.
    approved: BTreeSet<EntryId>,
    counts: &'a mut Counts,
}

impl<'a> Story<'a> {
    fn new(seed: u64, counts: &'a mut Counts) -> Self {
        let mut rng = Rng::new(seed);
        let team = rng.pick(&TEAMS);
        let app = app_after(team, |app| {
            let protected = "--protect main --protect 'release/*' --protect 'refs/tags/v*'";
            app.works(&format!("git quorum team new {team} {protected}"));
            let [alice, bob] = ["alice", "bob"].map(|it| seat_of(app, it));
            bob.works(&format!(
                "{ON_MAIN} && for n in 0 1 2; do echo base$n >base$n; done && git add -A && \
                 git commit -qm Base"
            ));
            let base = id(&propose(&bob, "--onto main --no-approve").unwrap());
            alice.approve(&base);
            land(&base, &alice, &bob);
        });
        Self {
            seed,
            rng,
            alice: seat_of(&app, "alice"),
            bob: seat_of(&app, "bob"),
            numbers: 0,
            known: BTreeSet::new(),
            approved: BTreeSet::new(),
            counts,
        }
    }

    fn number(&mut self) -> usize {
        self.numbers += 1;
        self.numbers
    }

    /// Returns a new word, and the command that stages it as a file.
    fn new_file(&mut self) -> (String, String) {
        let word = format!("word{}", self.number());
        let command = format!("echo {word} >{word} && git add -A");
        (word, command)
    }

    fn commit_of_bob(&mut self) -> String {
        let (word, stage) = self.new_file();
        format!("{stage} && git commit -qm {word}")
    }

    fn commit_of_alice(&mut self) -> String {
        let (word, stage) = self.new_file();
        self.known.insert(word.clone());
        format!("{stage} && git commit -qm {word}")
    }

    fn any_ref(&mut self) -> String {
        match self.rng.below(6) {
            0 => format!("refs/tags/v{}", self.number()),
            1 => format!("release/{}", self.number()),
            _ => "main".to_owned(),
        }
    }

    /// Bob proposes what he has checked out. Without his approval, nothing is decided.
    fn bob_proposes(&mut self, onto: &str, options: &str) -> Option<String> {
        let title = self.number();
        let options = format!("--keep-commits --no-approve -m Work{title} --onto {onto} {options}");
        // He insists on commits that he has withdrawn.
        let proposed = propose(&self.bob, &options)
            .or_else(|| propose(&self.bob, &format!("{options} --revive")))?;
        Some(id(&proposed))
    }

    fn offer(&mut self) -> Offer {
        let mut steps = vec![ON_MAIN.to_owned(), self.commit_of_bob()];
        match self.rng.below(4) {
            0 => steps.push(self.commit_of_bob()),
            1 => steps.extend([self.commit_of_bob(), "git revert --no-edit HEAD".to_owned()]),
            _ => {}
        }
        self.bob.works(&steps.join(" && "));
        let commit = self.bob.git(&["rev-parse", "HEAD"]);
        if self.rng.chance(50) {
            self.merge_into_main(&commit);
        }
        let onto = self.any_ref();
        let id = self.bob_proposes(&onto, "").unwrap();
        Offer { id, commit, onto }
    }

    /// Makes what Bob has staged look like a merge of a commit into `main`.
    fn merge_into_main(&self, commit: &str) {
        let merge =
            format!("git commit-tree -p origin/main -p {commit} -m Merge $(git write-tree)");
        self.bob.works(&format!("git reset -q --soft $({merge})"));
    }

    /// Bob does something to his change, after Alice may have read it or built on it.
    fn twist(&mut self, offer: &Offer) {
        let (_, stage) = self.new_file();
        match self.rng.below(7) {
            0 => drop(self.bob.ok(&["withdraw", &offer.id])),
            1 | 2 => {
                self.bob
                    .works(&format!("{stage} && git commit -q --amend --no-edit"));
                let revision = self.bob_proposes(&offer.onto, &format!("--replaces {}", offer.id));
                if let Some(revision) = revision
                    && self.rng.chance(70)
                {
                    self.bob.ok(&["withdraw", &revision]);
                }
            }
            3 | 4 => {
                self.bob.ok(&["withdraw", &offer.id]);
                let other_work = self.commit_of_bob();
                self.bob.works(&format!("{ON_MAIN} && {other_work}"));
                let other = self.bob_proposes("main", "").unwrap();
                self.review_and_land(&other);
                let commit = &offer.commit;
                self.bob.works(&format!(
                    "{ON_MAIN} && git merge -q --squash {commit} && {stage}"
                ));
                self.merge_into_main(commit);
                self.bob_proposes("main", "");
            }
            5 => self.review_and_land(&offer.id),
            _ => {}
        }
    }

    fn review_and_land(&mut self, change: &str) {
        self.read(change);
        self.alice.approve(change);
        land(change, &self.alice, &self.bob);
    }

    /// Returns the view. `None` if `show` does not accept the name.
    fn read(&mut self, typed: &str) -> Option<String> {
        let run = self.alice.run(&["show", typed]);
        self.learn(&run.out);
        (run.code == 0).then_some(run.out)
    }

    fn learn(&mut self, output: &str) {
        println!("{output}");
        let seed = self.seed;
        assert!(
            !output.contains("| +base"),
            "seed {seed}: a patch repeats what is decided"
        );
        self.known.extend(added_words(output));
    }

    /// Alice takes some of Bob's commits or copies of them, adds her own, and proposes that.
    fn build_on(&mut self, offer: &Offer) {
        let commit = &offer.commit;
        let own = self.commit_of_alice();
        let take = match self.rng.below(6) {
            0 => format!("{own} && git merge -q --no-edit {commit}"),
            1 => format!("{own} && git cherry-pick HEAD..{commit}"),
            2 => format!("git reset -q --hard $(git rev-list HEAD..{commit} | tail -1) && {own}"),
            _ => format!("git reset -q --hard {commit} && {own}"),
        };
        let branch = self.number();
        self.alice.works(&format!(
            "{ON_MAIN} && git switch -qc work{branch} && {take}"
        ));
        let onto = self.any_ref();
        let option = self.rng.pick(&["", "", "--keep-commits"]);
        propose(
            &self.alice,
            &format!("-m Mine{branch} --onto {onto} {option}"),
        );
    }

    /// Alice does the tasks for her own changes. She approves what she has read.
    fn do_own_tasks(&mut self) {
        self.alice.sync();
        for _ in 0..2 {
            let agenda = self.alice.ok(&["next", "--all"]);
            let mut tasks = agenda["tasks"]["shown"].as_array().unwrap().iter();
            let Some(task) = tasks.find(|it| it["proposer"] == "alice") else {
                return;
            };
            let command = task["command"].as_str().unwrap();
            println!("{command}");
            let run = self
                .alice
                .sh(&command.replace(" --wait", " --wait --timeout 0"));
            self.learn(&run.out);
            if task["kind"] == "review" {
                self.counts.own_reviews += 1;
                self.alice
                    .run(&["approve", task["change_id"].as_str().unwrap()]);
            }
            self.check_approvals();
        }
    }

    /// Fails if a new approval of Alice's lets in a word that she does not know.
    fn check_approvals(&mut self) {
        let world = &self.alice.world;
        let tally = world.load(&world.path("server.git")).tally;
        for change in tally.proposals().map(|it| it.id) {
            if tally.first_version(change) == change
                && tally.opinion(&name("alice"), change) == Some(Verdict::Approve)
                && self.approved.insert(change)
            {
                let proposed = tally.ref_change(change).unwrap();
                let mut range = proposed.to.unwrap().to_string();
                if tally.lower_change(change).is_some() {
                    // The changes below it need approvals of their own, which `stacks` checks.
                    range = format!("{}..{range}", proposed.from.unwrap());
                }
                let merges = "--diff-merges=first-parent";
                let history = self.alice.git(&["log", "-p", merges, "--format=", &range]);
                for word in added_words(&history) {
                    assert!(
                        self.known.contains(&word),
                        "seed {}: her approval of {change} lets in {word}, which she never saw",
                        self.seed
                    );
                }
                self.counts.approvals += 1;
            }
        }
    }

    fn round_with_a_change_of_bob(&mut self) {
        let offer = self.offer();
        self.alice.sync();
        let typed = self.rng.pick(&[&offer.id, &offer.commit, &offer.commit]);
        let builds = self.rng.chance(60);
        let has_read = (!builds || self.rng.chance(40)) && self.read(typed).is_some();
        if builds {
            self.build_on(&offer);
            self.check_approvals();
        }
        self.twist(&offer);
        if has_read {
            self.alice.run(&["approve", typed]);
        }
        if builds {
            self.do_own_tasks();
        }
        self.check_approvals();
    }

    /// Bob takes a commit of Alice's. That neither hides her edits nor costs her her own approval.
    fn round_with_a_copy(&mut self, round: usize) {
        let seed = self.seed;
        let own = self.commit_of_alice();
        let word = format!("word{}", self.numbers);
        self.alice.works(&format!(
            "{ON_MAIN} && git switch -qc own{round} && git rm -q base{round} && {own}"
        ));
        let commit = self.alice.git(&["rev-parse", "HEAD"]);
        let option = self.rng.pick(&["", "--no-approve"]);
        let Some(first) = propose(&self.alice, &format!("--onto main {option}")) else {
            return;
        };
        let swallow = "merge -s ours --no-edit";
        let how = self.rng.pick(&[swallow, "merge --no-edit", "cherry-pick"]);
        let work = self.commit_of_bob();
        self.bob.works(&format!(
            "git quorum sync && {ON_MAIN} && {work} && git {how} {commit}"
        ));
        if let Some(copy) = self.bob_proposes("main", "") {
            let view = self.read(&copy).unwrap();
            for line in [format!("keeps: base{round}"), format!("lacks: {word}")] {
                assert_eq!(view.contains(&line), how == swallow, "seed {seed}: {line}");
            }
        }

        let more = self.commit_of_alice();
        self.alice.works(&more);
        let revision = propose(&self.alice, &format!("--replaces {}", id(&first)));
        self.check_approvals();
        if let Some(revision) = revision
            && revision["proposal"]["state"] != "stacked"
        {
            let is_approved = self.approved.contains(&id(&revision).parse().unwrap());
            assert!(is_approved, "seed {seed}: her own work lacks her approval");
        }
    }

    fn play(&mut self) {
        for round in 0..2 {
            if self.rng.chance(20) {
                self.round_with_a_copy(round);
            } else {
                self.round_with_a_change_of_bob();
            }
        }
    }
}

#[test]
fn no_choice_of_ancestors_gets_an_approval_for_a_line_that_was_not_shown() {
    let mut counts = Counts::default();
    for seed in seeds(6) {
        Story::new(seed, &mut counts).play();
    }
    println!("{counts:?}");
    assert!(counts.approvals > 0);
}
