//! The promise of `propose`, in generated stories.
//!
//! Two authors rewrite their branches or detached heads with real Git, and propose after each step.
//! Their changes land before, during and after those steps. At the end they only run the commands of
//! their tasks. All that they want must land, and nothing that they have taken out may stay in silence.

use std::panic::{AssertUnwindSafe, catch_unwind};

use testutils::rng::{Rng, cases};

use super::author::Author;
use super::project::{Kind, Project};

const KINDS: [Kind; 4] = [Kind::Box, Kind::Quorum, Kind::Start, Kind::Worktrees];

/// How many steps the authors take after their first commits.
const STEPS: usize = 4;

/// How often authors and the reviewer take turns at the end.
const TURNS: usize = 20;

struct Story {
    rng: Rng,
    project: Project,
    authors: [Author; 2],
}

/// Returns the line that runs `git rebase -i` on the last commits, with an edit of its list.
fn rebase(commits: usize, edit: &str) -> String {
    format!("GIT_SEQUENCE_EDITOR=\"perl -pi -e '{edit}'\" git rebase -q -i HEAD~{commits}")
}

impl Story {
    fn new(seed: u64) -> Self {
        let kind = KINDS[seed as usize % 4];
        let history = ["merges", "linear"][seed as usize / 4 % 2];
        println!("seed {seed}: {kind:?}, {history}");
        let mut rng = Rng::new(seed);
        let project = Project::new(kind, history);
        let is_hasty = rng.chance(25);
        let [first, second] = project.authors.clone();
        if rng.chance(40) {
            println!("detached");
            first.git(&["switch", "-q", "--detach"]);
        }
        Self {
            rng,
            project,
            authors: [
                Author::new(first, 'a', is_hasty),
                Author::new(second, 'b', is_hasty),
            ],
        }
    }

    fn commit(&mut self, who: usize) {
        let line = self.authors[who].new_file(&mut self.rng);
        self.authors[who].edit(&line);
    }

    fn propose(&mut self, who: usize) {
        if self.rng.chance(15) {
            self.authors[who].crash(&mut self.rng);
        }
        let options = if self.rng.chance(15) {
            "--wait --timeout 0"
        } else {
            ""
        };
        self.authors[who].propose(&self.project, options);
    }

    /// Rewrites some of the last commits, or commits on top.
    fn rewrite(&mut self, who: usize) {
        let commits = self.authors[who].editable(&self.project.main());
        if commits.is_empty() {
            return self.commit(who);
        }
        let depth = 1 + self.rng.below(commits.len());
        let file = &commits[depth - 1][0];
        let more = format!("echo more >>{file}");
        let less = format!("perl -ni -e 'print unless $. == 3' {file}");
        let at_depth = |line: &str| {
            format!(
                "{} && {line} && git rebase --continue",
                rebase(depth, "s/^pick/edit/ if $. == 1")
            )
        };
        let line = match self.rng.below(11) {
            0 => format!("{more} && git commit -qam 'Extend {file}'"),
            1 => at_depth(&format!("{more} && git commit -qa --amend --no-edit")),
            2 => at_depth(&format!(
                "{more} && git commit -qa --amend -m 'Reword {file}'"
            )),
            3 => at_depth(&format!(
                "git reset -q HEAD~ && mv {file} ../aside && head -3 ../aside >{file} && git add . && \
                 git commit -qm 'Begin {file}' && mv ../aside {file} && git commit -qam 'Finish {file}'"
            )),
            4 => format!("git reset -q --soft HEAD~{depth} && git commit -qm 'Redo {file}'"),
            5 if depth > 1 => rebase(depth, "s/^pick/fixup/ if $. == 2"),
            6 if depth > 1 => rebase(
                depth,
                "if ($. == 1) { \\$a = \\$_; \\$_ = q() } elsif ($. == 2) { \\$_ .= \\$a }",
            ),
            7 | 8 if commits.len() > 1 => rebase(depth, "s/^pick/drop/ if $. == 1"),
            9 => at_depth(&format!("{less} && git commit -qa --amend --no-edit")),
            10 if depth == 1 => format!(
                "git reset -q --soft HEAD~ && {less} && \
                 git commit -qam \"$(git log -1 --format=%s ORIG_HEAD)\""
            ),
            _ => return self.commit(who),
        };
        self.authors[who].edit(&line);
    }

    /// The reviewer judges a change, which may land.
    fn review_one(&mut self) {
        let changes = self.project.to_review();
        if !changes.is_empty() && self.project.judge(&self.rng.pick(&changes)) {
            self.project.land();
        }
    }

    /// The reviewer judges the lowest change, whose author may have gone on without telling her.
    fn land_lowest(&mut self) {
        if let Some(change) = self.project.to_review().first()
            && self.project.judge(change)
        {
            self.project.land();
        }
    }

    /// A third member lands a file, which may conflict with an open change of the first one.
    fn land_beside(&mut self) {
        let main = self.project.main();
        let open = self.authors[0]
            .wanted
            .keys()
            .filter(|it| !main.contains_key(*it));
        let mut names = Vec::from_iter(open.cloned());
        names.push(format!("other{}", main.len()));
        let file = self.rng.pick(&names);
        println!("beside: {file}");
        self.project.land_beside(&file);
    }

    fn step(&mut self) {
        let who = usize::from(self.rng.chance(25));
        match self.rng.below(15) {
            // A reset would throw away the commits that she has yet to propose.
            0 | 1 if self.authors[who].must_propose_again => {}
            0 => {
                self.authors[who].reuse_branch("origin main");
                self.commit(who);
            }
            1 => {
                let source = self.authors[1 - who].seat.dir.display().to_string();
                self.authors[who].reuse_branch(&format!("'{source}' HEAD"));
                self.commit(who);
            }
            2 | 3 => {
                self.land_beside();
                let how = self.rng.pick(&["", "--rebase", "--no-rebase --no-edit"]);
                if how.is_empty() {
                    self.commit(who);
                } else {
                    self.authors[who].run_resolving(&format!("git pull -q {how} origin main"));
                    if self.rng.chance(50) {
                        self.land_lowest();
                    }
                }
            }
            4 | 5 => {
                self.review_one();
                self.rewrite(who);
            }
            6..=10 => {
                self.rewrite(who);
                self.land_lowest();
            }
            _ => self.rewrite(who),
        }
        self.propose(who);
    }

    fn play(&mut self) {
        for _ in 0..2 + self.rng.below(2) {
            self.commit(0);
            self.propose(0);
        }
        for _ in 0..STEPS {
            self.step();
        }
        for _ in 0..TURNS {
            let before = self.project.main();
            let mut has_acted = false;
            for author in self.authors.iter_mut().filter(|it| !it.wanted.is_empty()) {
                has_acted |= author.do_task();
                if author.must_propose_again {
                    author.propose_as_advised(&self.project);
                }
            }
            for change in self.project.to_review() {
                has_acted = true;
                self.project.judge(&change);
            }
            self.project.land();
            if !has_acted && self.project.main() == before {
                break;
            }
        }
        let main = self.project.main();
        for author in &self.authors {
            let wrong = author.complaints(&main);
            let status = || {
                author
                    .seat
                    .works("git quorum status --all; git log --graph --oneline --all")
            };
            assert!(wrong.is_empty(), "{wrong:?}\n{}", status());
        }
    }
}

#[test]
fn authors_who_rewrite_their_branches_land_all_that_they_want_and_nothing_else() {
    let first = cases("PLAN_SEED", 0);
    let mut failed = Vec::new();
    for seed in first..first + cases("PLAN_CASES", 8) {
        if catch_unwind(AssertUnwindSafe(|| Story::new(seed).play())).is_err() {
            failed.push(seed);
        }
    }
    assert!(failed.is_empty(), "seeds {failed:?}");
}
