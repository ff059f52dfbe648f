//! What the gate does with stacked proposals, and with first versions that hide what they touch
//! (`ledger-spec/stacks.md`, sections 3 to 5). The tests write each renewal's bytes themselves.

mod evidence;
mod merging;
mod refs;

use git_quorum_core::charter::Charter;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RefProposal, Statement};
use git_quorum_repository::store::{Carrier, Fit, check_binding};
use serde_json::json;
use testutils::forgery::merge_like;
use testutils::lab::{charter_with_steps, edited, in_version_3, pass_tests};
use testutils::server::{FOUR, MAIN, Site, parts};

const HISTORIES: [&str; 2] = ["merges", "linear"];

/// Returns a charter of version 5 that merges `file`. The requirement `design` is for `guarded`.
fn charter(history: &str) -> Charter {
    let four = in_version_3(&charter_with_steps(&FOUR)).next_upgrade();
    let mut charter = four.unwrap().next_upgrade().unwrap();
    for (pointer, value) in [
        ("/rules/requirements/0/paths", json!(["/guarded"])),
        ("/workflow/lines", json!(["/file"])),
        ("/policy/history", json!(history)),
    ] {
        charter = edited(&charter, pointer, value);
    }
    charter
}

/// A gated server whose `main` starts with the lines `abcdefg`.
///
/// A text stands for the files of a commit. Each character of its first word is a line of `file`, and
/// each further word is another file, as in `name=content`.
struct Stage {
    site: Site,
    charter: Charter,
    is_linear: bool,
    /// The last line of `file`, which no commit changes.
    tail: String,
    /// The last decision.
    base: EntryId,
    main: Oid,
}

impl Stage {
    fn new(history: &str) -> Self {
        Self::with_tail(history, String::new())
    }

    fn with_tail(history: &str, tail: String) -> Self {
        let charter = charter(history);
        let (site, main) = Site::with(charter.clone(), &[]);
        let mut stage = Self {
            base: site.lab.ledger,
            site,
            charter,
            is_linear: history == "linear",
            tail,
            main,
        };
        stage.land("abcdefg");
        stage
    }

    fn commit(&self, parent: Oid, text: &str) -> Oid {
        let mut words = text.split(' ');
        let letters = words.next().unwrap().chars();
        let lines = String::from_iter(letters.flat_map(|line| [line, '\n'])) + &self.tail;
        let mut files = vec![("file", lines.as_str())];
        files.extend(words.map(|word| word.split_once('=').unwrap()));
        self.site.commit_of(&[parent], &files)
    }

    fn statement(&self, base: EntryId, from: Oid, to: Oid) -> RefProposal {
        let Statement::Propose(change) = self.site.proposal(base, MAIN, Some(from), Some(to))
        else {
            panic!()
        };
        change
    }

    /// Signs a proposal, which three members approve.
    fn sign(&mut self, change: RefProposal) -> EntryId {
        let id = self.site.lab.say("a", vec![Statement::Propose(change)]);
        assert_eq!(self.site.lab.verdicts(id), [None]);
        self.site.lab.approvals(&FOUR[..3], id);
        id
    }

    fn change(&self, id: EntryId) -> RefProposal {
        self.site.lab.tally.ref_change(id).unwrap().clone()
    }

    /// Returns a change on top of a proposal, which may be decided.
    fn draft(&self, base: EntryId, text: &str) -> RefProposal {
        let from = self.change(base).to.unwrap();
        self.statement(base, from, self.commit(from, text))
    }

    fn stack(&mut self, lower: EntryId, text: &str) -> EntryId {
        self.sign(self.draft(lower, text))
    }

    fn propose(&mut self, text: &str) -> EntryId {
        let to = self.commit(self.main, text);
        self.sign(self.statement(self.base, self.main, to))
    }

    fn decide(&mut self, id: EntryId) {
        for tester in ["b", "c"] {
            self.site.lab.say(tester, vec![pass_tests(id)]);
        }
        self.site.decide(id);
        self.base = id;
        self.main = self.change(id).to.unwrap();
    }

    fn land(&mut self, text: &str) {
        let id = self.propose(text);
        self.decide(id);
    }

    /// Signs a renewal or batch that gives each of these changes the files of its text.
    fn carry(&mut self, changes: &[(EntryId, &str)]) -> EntryId {
        let mut to = self.main;
        for (id, text) in changes {
            to = self.renewal_commit(*id, to, self.commit(to, text));
        }
        let mut carrying = self.statement(self.base, self.main, to);
        if let [(first, _)] = changes {
            carrying.renews = Some(*first);
            carrying.change = self.change(*first).change;
        } else {
            carrying.title = RefProposal::batch_title(changes.len());
            carrying.carries = changes.iter().map(|(id, _)| *id).collect();
        }
        self.sign(carrying)
    }

    fn renewal_commit(&self, id: EntryId, onto: Oid, files: Oid) -> Oid {
        let objects = self.site.desk_repo().objects().unwrap();
        let first = self.change(id);
        if !self.is_linear {
            return merge_like(&objects, id, &first, onto, files);
        }
        let tree = objects.tree_of(files).unwrap();
        let time = objects.commit_time(onto).unwrap() + 1;
        let raw = format!(
            "tree {tree}\nparent {onto}\nauthor Test <test@example.org> 1700000000 +0000\n\
             committer git-quorum <renewal@git-quorum.invalid> {time} +0000\n\n{}\n",
            first.title
        );
        objects.write_commit(raw.as_bytes()).unwrap()
    }

    fn matches(&self, id: EntryId) -> bool {
        let objects = self.site.desk_repo().objects().unwrap();
        check_binding(&self.site.lab.tally, &objects, id).is_ok()
    }

    /// Returns whether a renewal with these files matches. A tool must then make the same commit, and
    /// otherwise none or another one.
    fn permits(&mut self, first: EntryId, text: &str) -> bool {
        let before = self.site.lab.clone();
        let renewal = self.carry(&[(first, text)]);
        let objects = self.site.desk_repo().objects().unwrap();
        let mut carrier = Carrier::new(&self.site.lab.tally, &objects, &self.charter, self.base);
        let made = carrier.store(first, self.main).unwrap();
        let matches = self.matches(renewal);
        assert_eq!(made == self.change(renewal).to, matches, "{text}");
        self.site.lab = before;
        matches
    }

    fn fit(&self, first: EntryId) -> Fit {
        let objects = self.site.desk_repo().objects().unwrap();
        let tally = &self.site.lab.tally;
        let carrier = Carrier::new(tally, &objects, &self.charter, self.base);
        carrier.fit(tally.ref_change(first).unwrap()).unwrap()
    }

    fn land_carrying(&mut self, changes: &[(EntryId, &str)]) {
        let id = self.carry(changes);
        assert!(self.matches(id), "{changes:?}");
        self.decide(id);
    }

    /// Returns the refspecs of all lanes, of `main` and of these proposals.
    fn specs(&self, proposals: &[EntryId]) -> Vec<String> {
        let mut specs = self.site.lanes();
        specs.extend(proposals.iter().map(|id| self.site.proposal_ref(*id)));
        specs.push(format!("{}:{MAIN}", self.main));
        specs
    }

    fn push(&mut self, proposals: &[EntryId]) {
        let specs = self.specs(proposals);
        self.site.accepted(&parts(&specs));
    }

    fn is_refused(&mut self, proposals: &[EntryId]) {
        let specs = self.specs(proposals);
        self.site.refused(&parts(&specs), &["PROPOSAL_DIFFERS"]);
    }

    fn holds<const N: usize>(&self, proposals: [EntryId; N]) -> [bool; N] {
        let refs = self.site.server_refs();
        proposals.map(|id| refs.contains_key(&self.site.refs.proposal(id)))
    }
}
