//! An agent stacks a line on changes that write headings into the same file, and then revises, drops
//! and adds those changes. Plain Git says under which heading the line stands in each version.

use testutils::fixtures::box_team::BoxTeam;
use testutils::rng::Rng;
use testutils::world::id;

use super::seeds;

const LINES: usize = 24;

#[derive(Debug, Default)]
struct Counts {
    /// The versions in which the line has another heading.
    moved: usize,
    /// Those whose view has left the line out.
    shortened: usize,
}

/// A lower change. It writes a heading above a line of `access`, or else a file of its own.
struct Lower {
    number: usize,
    above: Option<usize>,
    id: Option<String>,
}

struct Story {
    seed: u64,
    rng: Rng,
    team: BoxTeam,
    numbers: usize,
    lowers: Vec<Lower>,
    upper: Option<String>,
}

impl Story {
    fn new(seed: u64) -> Self {
        let team = BoxTeam::new(["merges", "linear"][usize::from(seed % 2 == 1)]);
        team.coder.works(&format!(
            "git switch -qc access && (echo [top] && seq -f line%g {LINES}) >access && \
             git add -A && git commit -qm access"
        ));
        let first = id(&team.coder.ok(&["propose"]));
        team.ann.approve(&first);
        team.decide_and_land(first.parse().unwrap());
        Self {
            seed,
            rng: Rng::new(seed),
            team,
            numbers: 0,
            lowers: Vec::new(),
            upper: None,
        }
    }

    fn new_lower(&mut self) -> Lower {
        self.numbers += 1;
        let line = 1 + self.rng.below(LINES - 6);
        Lower {
            number: self.numbers,
            above: self.rng.chance(70).then_some(line),
            id: None,
        }
    }

    /// Commits an edit on a branch of its own, and proposes that in place of `old`.
    fn propose(&self, name: &str, edit: &str, old: Option<&String>) -> String {
        let coder = &self.team.coder;
        coder.works(&format!(
            "git switch -q --no-track -C {name} && {edit} && git add -A && git commit -qm {name}"
        ));
        let mut command = vec!["propose"];
        command.extend(old.into_iter().flat_map(|it| ["--replaces", it]));
        id(&coder.ok(&command))
    }

    /// Proposes all levels from this one up, and returns the heading above the upper change's line.
    fn rebuild_from(&mut self, level: usize) -> String {
        let start = match level.checked_sub(1) {
            Some(below) => format!("lower{}", self.lowers[below].number),
            None => "origin/main".to_owned(),
        };
        let coder = self.team.coder.clone();
        coder.works(&format!(
            "git quorum sync && git fetch -q && git switch -q --detach {start}"
        ));
        for index in level..self.lowers.len() {
            let Lower { number, above, id } = &self.lowers[index];
            let edit = match above {
                Some(line) => {
                    format!("perl -pi -e 's/^(?=line{line}$)/[heading{number}]\\n/' access")
                }
                None => format!("echo {number} >file{number}"),
            };
            self.lowers[index].id =
                Some(self.propose(&format!("lower{number}"), &edit, id.as_ref()));
        }
        let edit = format!("perl -pi -e 's/^(?=line{LINES}$)/word\\n/' access");
        self.upper = Some(self.propose("upper", &edit, self.upper.as_ref()));
        coder.works(r"grep '^\[' access | tail -n 1")
    }

    /// Changes the levels below the upper change. Returns the lowest one that differs.
    fn twist(&mut self) -> usize {
        let level = self.rng.below(self.lowers.len());
        let mut new = self.new_lower();
        match self.rng.below(3) {
            0 if !self.lowers.is_empty() => {
                let dropped = self.lowers.remove(level).id.unwrap();
                self.team.coder.ok(&["withdraw", &dropped]);
            }
            1 if !self.lowers.is_empty() => {
                new.id = self.lowers[level].id.take();
                self.lowers[level] = new;
            }
            _ => self.lowers.insert(level, new),
        }
        level
    }

    /// Ann reads the upper change, and approves it.
    fn review(&self) -> String {
        let upper = self.upper.as_ref().unwrap();
        self.team.ann.sync();
        let view = self.team.ann.works(&format!("git quorum show {upper}"));
        self.team.ann.approve(upper);
        view
    }

    fn play(&mut self, counts: &mut Counts) {
        let first = self.new_lower();
        self.lowers.push(first);
        let mut heading = self.rebuild_from(0);
        self.review();
        for _ in 0..3 {
            let level = self.twist();
            let new_heading = self.rebuild_from(level);
            let view = self.review();
            let has_line = view.contains("| +word");
            let seed = self.seed;
            assert!(view.contains("below it, "), "seed {seed}: {view}");
            assert!(has_line || new_heading == heading, "seed {seed}: {view}");
            counts.moved += usize::from(new_heading != heading);
            counts.shortened += usize::from(!has_line);
            heading = new_heading;
        }
    }
}

#[test]
fn a_line_is_shown_again_whenever_a_lower_change_gives_it_another_heading() {
    let mut counts = Counts::default();
    for seed in seeds(4) {
        Story::new(seed).play(&mut counts);
    }
    println!("{counts:?}");
    assert!(counts.moved > 0 && counts.shortened > 0, "{counts:?}");
}
