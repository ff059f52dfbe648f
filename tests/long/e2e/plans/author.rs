//! An author who uses Git in ordinary ways, and does what the program prints.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use testutils::rng::Rng;
use testutils::world::{Run, Seat};

use super::project::{Files, Project, changes_in, differing, files_of, tasks_of, text};

/// Takes her side in each conflict, and finishes the merge or the rebase.
const RESOLVE: &str = r#"export GIT_EDITOR=true
    for _ in 1 2 3 4 5 6 7 8; do
        if git rev-parse -q --verify MERGE_HEAD; then side=--ours; else side=--theirs; fi
        if test -d "$(git rev-parse --git-path rebase-merge)"; then go='rebase --continue'
        elif test $side = --ours; then go='commit --no-edit'
        else exit 0; fi
        for file in $(git diff --name-only --diff-filter=U); do git checkout $side $file || git rm -q $file; done
        git add -A; git $go || test "$go" != 'commit --no-edit' || git merge --quit
    done; exit 1"#;

/// Where `propose` is killed.
const KILLS: [&str; 6] = [
    "append.signed",
    "append.remembered",
    "append.remembered:2",
    "append.remembered:3",
    "transport.push",
    "transport.pushed",
];

pub struct Author {
    pub seat: Seat,
    /// The branch on which she writes. Empty for a detached `HEAD`.
    branch: String,
    /// The commit that she has last tried to propose.
    tip: String,
    /// How the names of her files begin.
    prefix: char,
    /// The files that she wants to land, as she has left them.
    pub wanted: Files,
    pub taken_out: BTreeSet<String>,
    /// The files of changes that she has left for other work, and still wants.
    parked: BTreeSet<String>,
    /// The changes that her branch had after its last proposal, the highest first.
    pub stack: Vec<String>,
    /// Whether `propose` has told her to run it again when a lower change has landed.
    pub must_propose_again: bool,
    commits: u64,
    /// Whether all her commits have the same date, as those of a quick script.
    is_hasty: bool,
}

impl Author {
    pub fn new(seat: Seat, prefix: char, is_hasty: bool) -> Self {
        Self {
            branch: seat.git(&["branch", "--show-current"]),
            tip: String::new(),
            seat,
            prefix,
            wanted: Files::new(),
            taken_out: BTreeSet::new(),
            parked: BTreeSet::new(),
            stack: Vec::new(),
            must_propose_again: false,
            commits: 0,
            is_hasty,
        }
    }

    fn sh(&mut self, line: &str) -> Run {
        self.commits += 1;
        let now = 1_700_000_000 + self.commits;
        let date = if self.is_hasty { 1_700_000_000 } else { now };
        let run = self.seat.sh(&format!(
            "export GIT_AUTHOR_DATE='{date} +0000' GIT_COMMITTER_DATE='{now} +0000'; {line}"
        ));
        if line != RESOLVE {
            println!("{}$ {line}  # {}", self.prefix, run.code);
        }
        run
    }

    fn is_hers(&self, file: &str) -> bool {
        file.starts_with(self.prefix)
    }

    /// Returns the line that commits a new file, which may have a bug.
    pub fn new_file(&self, rng: &mut Rng) -> String {
        let name = format!("{}{}", self.prefix, self.commits);
        let first = if rng.chance(25) { "bug" } else { "fine" };
        format!(
            "printf '{first}\\n{name}\\n1\\n2\\n3\\n' >{name} && git add . && git commit -qm 'Add {name}'"
        )
    }

    /// Returns the files of her last commits that have not landed, the latest first.
    pub fn editable(&self, main: &Files) -> Vec<Vec<String>> {
        let log = [
            "log",
            "-4",
            "--first-parent",
            "--name-only",
            "--format=%x00%p",
        ];
        let mut commits = Vec::new();
        for commit in self.seat.git(&log).split('\0').skip(1) {
            let (parents, files) = commit.split_once('\n').unwrap_or((commit, ""));
            let files = Vec::from_iter(files.split_whitespace().map(str::to_owned));
            let is_open = |it: &String| self.is_hers(it) && !main.contains_key(it);
            if parents.contains(' ') || files.is_empty() || !files.iter().all(is_open) {
                break;
            }
            commits.push(files);
        }
        commits
    }

    /// Edits her history, and notes what she wants from now on. She gives up an edit that conflicts.
    pub fn edit(&mut self, line: &str) {
        let before = files_of(&self.seat, "HEAD");
        self.sh(&format!(
            "tip=$(git rev-parse HEAD); ({line}) || {{ git rebase --abort; git reset -q --hard $tip; }}"
        ));
        let after = files_of(&self.seat, "HEAD");
        for file in differing(&before, &after) {
            if let Some(content) = after.get(&file) {
                self.wanted.insert(file, content.clone());
            } else {
                self.wanted.remove(&file);
                self.taken_out.insert(file);
            }
        }
    }

    /// Runs a line that may stop at conflicts, and resolves them. Returns whether it ran to its end.
    pub fn run_resolving(&mut self, line: &str) -> bool {
        let run = self.sh(line);
        if run.code != 0 {
            println!("{}{}", run.out, run.err);
            assert_ne!(run.code, 127, "{line}");
            let resolved = self.sh(RESOLVE);
            assert_eq!(resolved.code, 0, "{resolved:?}");
        }
        run.code == 0
    }

    /// Begins her next task on the same branch.
    pub fn reuse_branch(&mut self, start: &str) {
        self.parked.extend(self.wanted.keys().cloned());
        self.sh(&format!(
            "git fetch -q {start} && git reset -q --hard FETCH_HEAD"
        ));
    }

    /// Starts a `propose` that is killed on its way.
    pub fn crash(&mut self, rng: &mut Rng) {
        let point = rng.pick(&KILLS);
        self.sh(&format!(
            "GIT_QUORUM_FAULT={point} git quorum propose; exit $?"
        ));
        // That run may have named changes, or replaced them.
        self.stack.clear();
    }

    /// Proposes her branch, follows the advice if that stops, and checks the promise.
    pub fn propose(&mut self, project: &Project, options: &str) {
        self.must_propose_again = false;
        for _ in 0..4 {
            let signed = self.proposals();
            self.tip = self.seat.git(&["rev-parse", "HEAD"]);
            let run = self.sh(&format!("git quorum propose --json {options}"));
            let reply: Value = serde_json::from_str(&run.out).unwrap();
            let data = &reply["data"];
            let is_told = format!("{}{}", run.out, run.err).contains("but that change has landed");
            if is_told || reply["code"] == "NOTHING_TO_PROPOSE" {
                // She knows that it is too late to drop these.
                let main = project.main();
                self.taken_out.retain(|it| !main.contains_key(it));
            }
            if data["id"].is_string() {
                self.check_promise(project, data, &run);
                return self.withdraw_what_she_took_out(data);
            }
            println!("{reply}");
            assert_eq!(self.proposals(), signed, "a refusal has signed a proposal");
            if reply["code"] == "NOTHING_TO_PROPOSE" {
                return self.withdraw_stack();
            }
            let command = text(&reply["next"]);
            if command.starts_with("git quorum wait") {
                self.must_propose_again = true;
                return;
            }
            self.run_resolving(&command);
        }
        panic!("propose stops again and again");
    }

    /// Repeats the `propose` that had to wait for a lower change. Her tasks may have switched branches.
    pub fn propose_as_advised(&mut self, project: &Project) {
        let place = match self.branch.as_str() {
            "" => format!("--detach {}", self.tip),
            branch => branch.to_owned(),
        };
        self.run_resolving(&format!("git switch -q {place}"));
        self.propose(project, "");
    }

    /// Returns how many changes all members have proposed.
    fn proposals(&self) -> usize {
        let world = &self.seat.world;
        let tally = world.load(&world.path("server.git")).tally;
        let changes = tally.proposals().filter_map(|it| tally.ref_change(it.id));
        changes.filter(|it| !it.is_renewal_or_batch()).count()
    }

    /// The changes up to the proposed commit have exactly its edits, and hers have only her files.
    fn check_promise(&mut self, project: &Project, data: &Value, run: &Run) {
        let top = &data["proposal"];
        let changes = changes_in(&self.seat.ok(&["status", "--all"]));
        let mut views = vec![top.clone()];
        while let Some(lower) = views.last().unwrap()["stack"]["waits_for"].as_str() {
            match changes.get(lower) {
                Some(view) => views.push(view.clone()),
                None => views.push(self.seat.ok(&["status", lower])["proposal"].take()),
            }
        }
        let main = project.main();
        let mut files = main.clone();
        let mut touched = BTreeSet::new();
        let mut stack = Vec::new();
        for view in views.iter().rev() {
            let new = files_of(&self.seat, &text(&view["to"]));
            let edited = self.files_edited_by(view);
            let is_hers = view == top || edited.iter().any(|it| self.is_hers(it));
            let is_gone = view["state"] == "withdrawn";
            if is_hers {
                assert!(
                    edited.iter().all(|it| self.is_hers(it)),
                    "{edited:?} in {view}"
                );
                stack.insert(0, text(&view["change_id"]));
            }
            if is_gone || view["state"] == "contained" || view["state"] == "landed" {
                continue;
            }
            for file in edited {
                match new.get(&file) {
                    Some(content) => files.insert(file.clone(), content.clone()),
                    None => files.remove(&file),
                };
                touched.insert(file);
            }
        }
        let tip = files_of(&self.seat, "HEAD");
        for file in differing(&files, &tip).iter().filter(|it| self.is_hers(it)) {
            let has_landed_since = main.contains_key(file) && !touched.contains(file);
            assert!(
                has_landed_since,
                "{file} differs from the branch: {views:#?}"
            );
        }
        let printed = format!("{}{}", run.out, run.err);
        for old in std::mem::replace(&mut self.stack, stack) {
            if !self.stack.contains(&old) && !printed.contains(&old[..12]) {
                let view = self.seat.ok(&["status", &old])["proposal"].take();
                let has_other_id = self.stack.contains(&text(&view["change_id"]));
                let is_over = ["landed", "contained", "withdrawn"]
                    .map(Value::from)
                    .contains(&view["state"]);
                assert!(is_over || has_other_id, "{old} is not named: {printed}");
            }
        }
    }

    /// She withdraws an unwanted change only if it could land. No task may bring back any other.
    fn withdraw_what_she_took_out(&mut self, data: &Value) {
        for left in data["left_behind"].as_array().into_iter().flatten() {
            let was_in_stack = data["levels"].is_array() || data["replaces"].is_string();
            if left["can_land"] == true || !was_in_stack {
                self.withdraw_unless_parked(&text(&left["change_id"]));
            }
        }
    }

    /// Her branch has nothing left to propose.
    fn withdraw_stack(&mut self) {
        for change in std::mem::take(&mut self.stack) {
            self.withdraw_unless_parked(&change);
        }
    }

    fn withdraw_unless_parked(&mut self, change: &str) {
        if !self.files_in(change).is_subset(&self.parked) {
            self.sh(&format!("git quorum withdraw {change}"));
        }
    }

    fn files_in(&self, change: &str) -> BTreeSet<String> {
        self.files_edited_by(&self.seat.ok(&["status", change])["proposal"])
    }

    fn files_edited_by(&self, view: &Value) -> BTreeSet<String> {
        let [from, to] = ["from", "to"].map(|it| text(&view[it]));
        let mut files = differing(&files_of(&self.seat, &from), &files_of(&self.seat, &to));
        if view["stack"].is_object() && view["stack"]["public"].is_null() {
            // A private change ends at her own commit, with whatever she has merged from `main`.
            let range = format!("{from}..{to}");
            let log = [
                "log",
                "--first-parent",
                "--no-merges",
                "--name-only",
                "--format=",
                &range,
            ];
            let committed = self.seat.git(&log);
            files.retain(|file| self.is_hers(file) || committed.lines().any(|it| it == file));
        }
        files
    }

    /// Does her first task about a change of her own. Returns whether she had one.
    pub fn do_task(&mut self) -> bool {
        let is_own = |it: &Value| it["kind"] == "revise" || it["kind"] == "propose-again";
        let Some(task) = tasks_of(&self.seat).into_iter().find(is_own) else {
            return false;
        };
        println!("{}: task {task}", self.prefix);
        let change = text(&task["change_id"]);
        let files = self.files_in(&change);
        assert!(
            files.iter().all(|it| self.is_hers(it)),
            "the task is another's"
        );
        let mut command = text(&task["command"]).replace("--wait", "--wait --timeout 0");
        if task["kind"] == "revise" {
            if command.starts_with("git switch") {
                let (switch, rest) = command.split_once(" && ").unwrap();
                assert!(self.run_resolving(switch));
                command = rest.to_owned();
            }
            let names = Vec::from_iter(files).join(" ");
            self.sh(&format!("perl -pi -e 's/^bug/fine/' {names}; git add ."));
            if !command.contains("git commit --fixup") {
                self.sh("git commit -qm 'Fix the bug'");
            }
        }
        if !self.run_resolving(&command) {
            self.finish_after_stop(&command);
        }
        self.stack.clear();
        true
    }

    /// Runs the last command of a task, and then whatever that advises.
    fn finish_after_stop(&mut self, command: &str) {
        let last = command.rsplit(" && ").next().unwrap();
        if !last.starts_with("git quorum propose") {
            return;
        }
        let mut line = last.to_owned();
        for _ in 0..3 {
            let run = self.sh(&format!("{line} --json"));
            let reply: Value = serde_json::from_str(&run.out).unwrap();
            println!("{}", reply["message"]);
            if run.code != 4 || reply["data"]["id"].is_string() {
                return;
            }
            let next = text(&reply["next"]);
            if next.starts_with("git quorum wait") {
                return;
            }
            self.run_resolving(&next);
            line = "git quorum propose".to_owned();
        }
    }

    /// Returns what `main` lacks of her work, or has against her will.
    pub fn complaints(&self, main: &Files) -> BTreeMap<String, Option<String>> {
        let mut wrong = BTreeMap::new();
        for (file, content) in &self.wanted {
            if main.get(file) != Some(&content.replace("bug", "fine")) {
                wrong.insert(file.clone(), main.get(file).cloned());
            }
        }
        for file in &self.taken_out {
            if main.get(file).is_some_and(|it| it != "theirs\n") {
                wrong.insert(file.clone(), main.get(file).cloned());
            }
        }
        wrong
    }
}
