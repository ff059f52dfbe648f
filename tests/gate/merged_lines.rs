//! Tests that the gate and `verify` compute merged files themselves. No entry binds them.

use git_quorum::charter::{Charter, Condition, Holders, Version, Workflow};
use git_quorum::id::{EntryId, Oid};
use git_quorum::ledger::{RefProposal, Statement};
use git_quorum::lines::{FILE_BYTES, TOTAL_BYTES};

use crate::forgery::{merge_like, tests_pass};
use crate::lab::{charter, name};
use crate::server::*;

/// A charter that merges the lines of this path.
fn merging(path: &str) -> Charter {
    let four = charter(&FOUR);
    let mut rules = four.rules().clone();
    rules.checks.push(Condition {
        by: Holders::Kind(four.members()[0].kind),
        charter: false,
        count: 2,
        name: name("tests"),
        not_author: true,
        paths: vec![],
        refs: vec![],
    });
    let workflow = Workflow {
        lines: vec![path.parse().unwrap()],
        ..Workflow::default()
    };
    let plain = Charter::new(
        four.members().to_vec(),
        four.protected().to_vec(),
        vec![],
        rules,
    );
    plain
        .unwrap()
        .with_workflow(Version::TWO, workflow)
        .unwrap()
}

/// Approved edits of one file wait, and main has gone on. Each character of a text is a line.
/// A `+` before the text makes the file executable.
struct Shared {
    site: Site,
    /// The end of each version of the file.
    tail: String,
    base: EntryId,
    from: Oid,
    edits: Vec<EntryId>,
}

impl Shared {
    fn new(edits: &[&str], decided: &[&str]) -> Self {
        Self::with("/file", "", edits, decided)
    }

    fn with(path: &str, tail: &str, edits: &[&str], decided: &[&str]) -> Self {
        let (site, from) = Site::with(merging(path), &[]);
        let mut shared = Self {
            base: site.lab.ledger,
            site,
            tail: tail.to_owned(),
            from,
            edits: vec![],
        };
        shared.land("abcde");
        for edit in edits {
            let to = shared.commit(edit);
            let id = shared.site.propose(shared.base, shared.from, to);
            shared.site.lab.approvals(&FOUR[..3], id);
            shared.edits.push(id);
        }
        for lines in decided {
            shared.land(lines);
        }
        shared
    }

    /// Makes a commit on main with the tree of `commit`, after an edit of its listing.
    fn relisted(&self, commit: Oid, edit: impl Fn(String) -> String) -> Oid {
        let (site, desk) = (&self.site, self.site.desk());
        let listing = edit(site.git(&desk, &["ls-tree", &commit.to_string()], b"") + "\n");
        let tree = site.git(&desk, &["mktree"], listing.as_bytes());
        site.git(
            &desk,
            &[
                "commit-tree",
                "-m",
                "edit",
                "-p",
                &self.from.to_string(),
                &tree,
            ],
            b"",
        )
        .parse()
        .unwrap()
    }

    fn commit(&self, lines: &str) -> Oid {
        if let Some(plain) = lines.strip_prefix('+') {
            return self.relisted(self.commit(plain), |listing| {
                listing.replacen("100644", "100755", 1)
            });
        }
        let content: String = lines.chars().flat_map(|line| [line, '\n']).collect();
        self.site.commit_of(
            &[self.from],
            &[("file", &(content + &self.tail)), ("other", "same")],
        )
    }

    fn land(&mut self, lines: &str) {
        let to = self.commit(lines);
        self.base = self.site.propose(self.base, self.from, to);
        self.from = to;
        let specs = self.decide(self.base, to);
        self.site.accepted(&parts(&specs));
    }

    /// Decides a proposal. Returns the refspecs that land it.
    fn decide(&mut self, id: EntryId, to: Oid) -> Vec<String> {
        for member in ["b", "c"] {
            self.site.lab.say(member, vec![tests_pass(id)]);
        }
        self.site.decide(id);
        let mut specs = self.site.lanes();
        specs.push(format!("{to}:{MAIN}"));
        specs
    }

    /// Decides a renewal or batch whose merges have the files of these commits.
    fn carry(&mut self, files: &[Oid]) -> Vec<String> {
        let objects = self.site.desk_repo().objects().unwrap();
        let tally = &self.site.lab.tally;
        let mut edits = self.edits.clone();
        edits.sort();
        let mut to = self.from;
        for (id, commit) in edits.iter().zip(files) {
            to = merge_like(&objects, *id, tally.ref_change(*id).unwrap(), to, *commit);
        }
        let Statement::Propose(mut proposal) =
            self.site
                .proposal(self.base, MAIN, Some(self.from), Some(to))
        else {
            panic!()
        };
        if let [first] = edits[..] {
            proposal.renews = Some(first);
            proposal.change = tally.ref_change(first).unwrap().change;
        } else {
            proposal.title = RefProposal::batch_title(edits.len());
            proposal.carries = edits;
        }
        let id = self.site.lab.say("a", vec![Statement::Propose(proposal)]);
        self.decide(id, to)
    }

    fn refuses(&mut self, files: &[Oid], code: &str) {
        let before = self.site.lab.clone();
        let specs = self.carry(files);
        self.site.refused(&parts(&specs), &[code]);
        self.site.lab = before;
    }

    fn accepts(&mut self, files: &[Oid]) {
        let specs = self.carry(files);
        self.site.accepted(&parts(&specs));
    }
}

const DIFFERS: &str = "PROPOSAL_DIFFERS";

/// The bytes of a file before its tail.
const FIVE_LINES: usize = 10;

#[test]
#[ignore = "takes long"]
fn only_the_computed_merge_lands_whatever_a_quorum_voted_for() {
    let mut shared = Shared::new(&["abcdE"], &["Abcde"]);
    for lie in ["AbXdE", "abcdE", "Abcde"] {
        shared.refuses(&[shared.commit(lie)], DIFFERS);
    }
    let beside = shared
        .site
        .commit_of(&[], &[("file", "A\nb\nc\nd\nE\n"), ("other", "unseen")]);
    shared.refuses(&[beside], DIFFERS);
    let empty = shared.site.git(&shared.site.desk(), &["mktree"], b"");
    let padded = shared.relisted(shared.commit("AbcdE"), |listing| {
        format!("{listing}040000 tree {empty}\tempty\n")
    });
    shared.refuses(&[padded], DIFFERS);
    shared.accepts(&[shared.commit("AbcdE")]);
}

#[test]
#[ignore = "takes long"]
fn each_merge_of_a_batch_is_computed() {
    let mut shared = Shared::new(&["abCde", "abcdE"], &["Abcde"]);
    let (middle, without_it) = if shared.edits.is_sorted() {
        ("AbCde", "AbcdE")
    } else {
        ("AbcdE", "AbCde")
    };
    for lie in [[middle, without_it], ["AXcde", "AbCdE"]] {
        shared.refuses(&lie.map(|lines| shared.commit(lines)), DIFFERS);
    }
    shared.accepts(&[middle, "AbCdE"].map(|lines| shared.commit(lines)));
}

#[test]
fn verify_finds_a_forged_merge_that_met_no_gate() {
    let mut shared = Shared::new(&["abcdE"], &["Abcde"]);
    let specs = shared.carry(&[shared.commit("AbXdE")]);
    let site = &mut shared.site;
    site.write_entries();
    for spec in specs.iter().chain([&site.genesis()]) {
        let (value, name) = spec.split_once(':').unwrap();
        site.git(&site.desk(), &["update-ref", name, value], b"");
    }
    let output = site.quorum(
        &site.desk(),
        &["verify", "--genesis", &site.lab.ledger.to_string()],
    );
    let said = text(&output);
    assert_eq!(output.status.code(), Some(7), "{said}");
    assert!(
        said.contains("claim to renew") && !said.contains("a tool merged"),
        "{said}"
    );
}

#[test]
#[ignore = "takes long"]
fn reverted_lines_do_not_return_on_old_approvals() {
    let mut twin = Shared::new(&["abcdE"], &["abcdE", "Abcde"]);
    twin.refuses(&[twin.commit("AbcdE")], DIFFERS);
    let mut elsewhere = Shared::new(&["abcdE"], &["Abcde", "abcde"]);
    elsewhere.accepts(&[elsewhere.commit("abcdE")]);
}

#[test]
#[ignore = "takes long"]
fn unlisted_binary_and_large_files_are_not_merged() {
    let large = "x".repeat(FILE_BYTES + 1 - FIVE_LINES);
    for (path, tail) in [("/other", ""), ("/file", "\0"), ("/file", &large)] {
        let mut shared = Shared::with(path, tail, &["abCde"], &["Abcde"]);
        shared.refuses(&[shared.commit("AbCde")], DIFFERS);
    }
}

#[test]
fn merged_bytes_count_towards_the_limit_of_a_push() {
    let mut shared = Shared::with("/file", &"x".repeat(50_000), &["abCde"], &["Abcde"]);
    let merged = shared.commit("AbCde");
    shared.site.set("quorum.maxPush", "150000");
    shared.refuses(&[merged], "TOO_MUCH");
    shared.site.set("quorum.maxPush", "200000");
    shared.accepts(&[merged]);
}

#[test]
fn harmless_commits_with_the_digest_of_another_change_are_not_renewed() {
    let mut shared = Shared::new(&[], &[]);
    let [harmless, later, evil] = ["abcde", "Abcde", "AbXde"].map(|lines| shared.commit(lines));
    let Statement::Propose(mut first) =
        shared
            .site
            .proposal(shared.base, MAIN, Some(shared.from), Some(harmless))
    else {
        panic!()
    };
    let objects = shared.site.desk_repo().objects().unwrap();
    first.change = objects.change_digest(Some(later), Some(evil)).unwrap();
    shared.land("Abcde");
    let id = shared.site.lab.say("a", vec![Statement::Propose(first)]);
    shared.site.lab.approvals(&FOUR[..3], id);
    shared.edits.push(id);
    shared.refuses(&[evil], DIFFERS);
}

#[test]
#[ignore = "takes long"]
fn a_merge_has_the_mode_of_the_one_side_that_changed_it() {
    for (edit, decided) in [("+abcdE", "Abcde"), ("abcdE", "+Abcde")] {
        let mut shared = Shared::new(&[edit], &[decided]);
        shared.refuses(&[shared.commit("AbcdE")], DIFFERS);
        shared.accepts(&[shared.commit("+AbcdE")]);
    }
    let mut taken_back = Shared::new(&["+abcdE"], &["+abcde", "Abcde"]);
    taken_back.refuses(&[taken_back.commit("+AbcdE")], DIFFERS);
}

#[test]
#[ignore = "takes long"]
fn the_largest_file_merges_unless_its_versions_exceed_the_total() {
    let tail = "x".repeat(FILE_BYTES - FIVE_LINES);
    let mut few = Shared::with("/file", &tail, &["abCde"], &["Abcde"]);
    few.accepts(&[few.commit("AbCde")]);
    let mut many = Shared::with("/file", &tail, &["abCde"], &[]);
    // With the two versions of the edit and the latest one, this is one too many.
    for line in ('f'..).take(TOTAL_BYTES / FILE_BYTES - 2) {
        many.land(&format!("{line}bcde"));
    }
    many.land("Abcde");
    many.refuses(&[many.commit("AbCde")], DIFFERS);
}
