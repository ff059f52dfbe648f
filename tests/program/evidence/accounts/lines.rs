//! In generated histories of one file, `why` calls a line approved only if an honest decision was the
//! last move that brought it. `TRUTH_HISTORIES` sets the number of histories.

use git_quorum::{Context, Session, Why, why};
use git_quorum_core::id::Oid;
use git_quorum_team::Outcome;
use testutils::forge_lab::git_objects::Files;
use testutils::rng::{Rng, cases};

use super::ledger::MAIN;
use super::project::{Project, Server};

const FILE: &str = "conf";
const LINES: usize = 4;

/// Each line has its own key, so no two comparisons can pair lines differently.
struct Story {
    project: Project,
    rng: Rng,
    /// The values of `main` since it has the file.
    values: Vec<Oid>,
    /// For each line, whether an honest decision has brought it.
    is_approved: [bool; LINES],
    /// The value that was decided last, and `is_approved` at that time.
    decided: (Oid, [bool; LINES]),
    acts: Vec<&'static str>,
}

impl Story {
    fn begin(seed: u64) -> Self {
        let mut project = Project::begun();
        let before = project.refs[MAIN];
        let mut files = project.ledger.objects.files(before);
        let lines = (0..LINES).map(|line| format!("key{line} = 0\n"));
        files.insert(FILE.to_owned(), lines.collect());
        let first = project.ledger.commit_files(&[before], &files);
        project.ledger.decide_move(MAIN, Some(before), Some(first));
        project.refs.insert(MAIN.to_owned(), first);
        Self {
            project,
            rng: Rng::new(seed),
            values: vec![first],
            is_approved: [true; LINES],
            decided: (first, [true; LINES]),
            acts: Vec::new(),
        }
    }

    /// Uses the first `kinds` of acts. Three are ordinary, and four are honest.
    fn play(seed: u64, kinds: usize) -> Self {
        let mut story = Self::begin(seed);
        let length = 4 + story.rng.below(8);
        let recovery = story.rng.below(2 * length);
        for step in 0..length {
            match story.rng.below(kinds) {
                0 | 1 => story.land_edit(),
                2 => story.land_merge(),
                3 => story.land_rewrite(),
                4 => story.push_edit(),
                5 | 6 => story.push_old_lines(),
                _ => story.forge_old_lines(),
            }
            if step == recovery {
                story.recover();
            }
        }
        story
    }

    fn tip(&self) -> Oid {
        self.project.refs[MAIN]
    }

    fn files(&self, commit: Oid) -> Files {
        self.project.ledger.objects.files(commit)
    }

    fn lines(&self, commit: Oid) -> Vec<String> {
        let files = self.files(commit);
        files[FILE].lines().map(str::to_owned).collect()
    }

    fn earlier_value(&mut self) -> Oid {
        self.values[self.rng.below(self.values.len())]
    }

    /// Changes one line. There are few texts, so old ones come back.
    fn edit(&mut self) -> Oid {
        let tip = self.tip();
        let mut lines = self.lines(tip);
        let line = self.rng.below(LINES);
        lines[line] = format!("key{line} = {}", self.rng.below(4));
        let mut files = self.files(tip);
        files.insert(FILE.to_owned(), lines.join("\n") + "\n");
        self.project.ledger.commit_files(&[tip], &files)
    }

    /// Makes a merge with the files of an earlier value, which is either of its parents.
    fn merge_of_old_lines(&mut self) -> Oid {
        let old = self.earlier_value();
        let mut parents = vec![self.tip(), old];
        parents.dedup();
        self.rng.shuffle(&mut parents);
        let files = self.files(old);
        self.project.ledger.commit_files(&parents, &files)
    }

    /// Returns which lines are approved at `to`, after a move from a value with these marks.
    fn marks(
        &self,
        from: Oid,
        mut marks: [bool; LINES],
        to: Oid,
        is_honest: bool,
    ) -> [bool; LINES] {
        let pairs = self.lines(from).into_iter().zip(self.lines(to));
        for (line, (old, new)) in pairs.enumerate() {
            if old != new {
                marks[line] = is_honest;
            }
        }
        marks
    }

    fn move_to(&mut self, to: Oid, act: &'static str) {
        self.project.refs.insert(MAIN.to_owned(), to);
        self.values.push(to);
        self.acts.push(act);
    }

    fn follow_decision(&mut self, to: Oid, is_honest: bool, act: &'static str) {
        self.is_approved = self.marks(self.tip(), self.is_approved, to, is_honest);
        self.decided = (to, self.is_approved);
        self.move_to(to, act);
    }

    /// All pushes between two decisions are one move, because nothing records the values in between.
    fn push(&mut self, to: Oid, act: &'static str) {
        let (from, marks) = self.decided;
        self.is_approved = self.marks(from, marks, to, false);
        self.move_to(to, act);
    }

    fn land(&mut self, to: Oid, act: &'static str) {
        let from = self.tip();
        self.project.ledger.decide_move(MAIN, Some(from), Some(to));
        self.follow_decision(to, true, act);
    }

    fn land_edit(&mut self) {
        let commit = self.edit();
        self.land(commit, "edit");
    }

    fn land_merge(&mut self) {
        let side = self.edit();
        let files = self.files(side);
        let parents = [self.tip(), side];
        let merge = self.project.ledger.commit_files(&parents, &files);
        self.land(merge, "merge");
    }

    /// Lands an edit, and then a rewrite that drops it. So `main` has one value twice.
    fn land_rewrite(&mut self) {
        let before = self.tip();
        self.land_edit();
        self.land(before, "rewrite");
    }

    fn push_edit(&mut self) {
        let commit = self.edit();
        self.push(commit, "bypass");
    }

    fn push_old_lines(&mut self) {
        let merge = self.merge_of_old_lines();
        self.push(merge, "bypassing merge");
    }

    /// The voters decide a merge, with the digests of another commit.
    fn forge_old_lines(&mut self) {
        let from = self.tip();
        let shown = self.edit();
        let merge = self.merge_of_old_lines();
        let mut proposal = self.project.ledger.proposal(MAIN, Some(from), shown);
        proposal.to = Some(merge);
        let id = self.project.ledger.propose(proposal);
        self.project.ledger.decide(id);
        self.follow_decision(merge, false, "forged decision");
    }

    fn recover(&mut self) {
        let Project { ledger, refs, .. } = &mut self.project;
        ledger.succeed();
        for voter in [0, 1] {
            ledger.sign_start(voter, ledger.lab.ledger, refs);
        }
        self.acts.push("recovery");
    }
}

/// Returns for each line whether `why` calls it approved.
fn answers(server: &Server) -> Vec<bool> {
    let context = Context::new(server.world.path("state"));
    let session = Session::open(server.world.open(&server.directory), &context).unwrap();
    let is_approved = |asked: String| {
        let answer = why(&session, &Why::new(asked)).unwrap();
        matches!(answer.outcome, Outcome::Yes)
    };
    let all = Vec::from_iter((1..=LINES).map(|line| is_approved(format!("{FILE}:{line}"))));
    let is_whole_approved = is_approved(FILE.to_owned());
    assert!(!is_whole_approved || !all.contains(&false));
    all
}

#[test]
fn why_approves_no_line_that_a_bypass_or_a_forged_decision_has_brought() {
    let first = cases("TRUTH_SEED", 0);
    let mut approved = 0;
    for seed in first..first + cases("TRUTH_HISTORIES", 24) {
        let kinds = [3, 4, 8, 8, 8, 8][seed as usize % 6];
        let is_honest = kinds <= 4;
        let story = Story::play(seed, kinds);
        let server = story.project.server();
        let about = format!("seed {seed}: {:?}", story.acts);
        for (line, answer) in answers(&server).into_iter().enumerate() {
            assert!(!answer || story.is_approved[line], "key{line}, {about}");
            assert!(answer || !is_honest, "key{line}, {about}");
            approved += usize::from(answer && !is_honest);
        }
        assert!(kinds > 3 || server.passes_strictly(&[]), "{about}");
    }
    assert!(approved > 0);
}

#[test]
fn a_line_that_came_back_long_ago_is_not_approved() {
    let mut story = Story::begin(1);
    let old = story.tip();
    while story.lines(story.tip()) == story.lines(old) {
        story.land_edit();
    }
    let parents = [old, story.tip()];
    let files = story.files(old);
    let merge = story.project.ledger.commit_files(&parents, &files);
    story.push(merge, "bypassing merge");
    for _ in 0..70 {
        story.project.land_change();
    }
    assert!(story.is_approved.contains(&false));
    assert_eq!(answers(&story.project.server()), story.is_approved);
}
