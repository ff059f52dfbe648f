//! The walks of `ledger-spec/pull-requests.md`, sections 6 to 9. Each expectation is written by hand,
//! and nothing here runs the program's walk.

mod acknowledgements;
mod follow_ups;
pub mod form;
mod merges;
mod objects;
mod revocations;
mod rewrites;

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;
use git_quorum_core::ledger::Receipt;
use serde_json::{Value, json};
use testutils::forge_lab::{ForgeLab, git_objects::Edits};
use testutils::lab::Lab;

use form::WalkVector;

/// Two changes of different files, and two of different lines of one file.
const ONE: Edits<'static> = &[("one", "1\n")];
const TWO: Edits<'static> = &[("two", "2\n")];
const FIRST_LINE: Edits<'static> = &[("lines", "one\n2\n3\n4\n5\n")];
const LAST_LINE: Edits<'static> = &[("lines", "1\n2\n3\n4\nfive\n")];
/// The revert of [`ONE`].
const NOT_ONE: Edits<'static> = &[("one", "")];

const FITS: &str = "FITS";

/// The expected result of a commit.
#[derive(Clone, Copy, PartialEq)]
enum Is {
    /// Backed, on the checked tree.
    Checked,
    /// Backed, on another tree.
    Backed,
    MergedDifferently,
    Intermediate,
    OpenGap,
    CoveredGap,
}

/// Returns all vectors, by the names of their files.
pub fn all() -> BTreeMap<String, WalkVector> {
    let mut walks = Walks::default();
    merges::add(&mut walks);
    objects::add(&mut walks);
    revocations::add(&mut walks);
    follow_ups::add(&mut walks);
    acknowledgements::add(&mut walks);
    rewrites::add(&mut walks);
    walks.0
}

#[derive(Default)]
struct Walks(BTreeMap<String, WalkVector>);

impl Walks {
    /// Adds the vector of a forge's present state. It expects no result until
    /// [`WalkVector::expect`] is called.
    fn add(&mut self, name: &str, forge: &ForgeLab, about: &str) -> &mut WalkVector {
        self.add_successor(name, forge, None, about)
    }

    /// Adds a vector whose repository also has the old ledger, if one is given.
    fn add_successor(
        &mut self,
        name: &str,
        forge: &ForgeLab,
        old: Option<&Lab>,
        about: &str,
    ) -> &mut WalkVector {
        // The head of a request stays only if the branch reaches it.
        let mut kept = vec![forge.main];
        for lab in old.into_iter().chain([&forge.lab]) {
            let changes = lab.tally.proposals().map(|it| lab.tally.ref_change(it.id));
            kept.extend(changes.filter_map(|change| change?.to));
        }
        let mut objects = forge.objects.clone();
        objects.prune(kept);
        let entries = |lab: &Lab| lab.made.iter().map(|made| made.raw.clone()).collect();
        let vector = WalkVector {
            about: about.to_owned(),
            entries: entries(&forge.lab),
            old_entries: old.map(entries).unwrap_or_default(),
            objects,
            value: Some(forge.main),
            expected: Value::Null,
        };
        assert!(!self.0.contains_key(name), "two walks named {name}");
        self.0.entry(name.to_owned()).or_insert(vector)
    }
}

impl WalkVector {
    /// Expects these results for the last commits of the branch, oldest first, and these codes.
    fn expect(&mut self, results: &[Is], receipts: &[(Receipt, &str)]) -> &mut Self {
        let line = std::iter::successors(self.value, |commit| {
            self.objects.parents(*commit).first().copied()
        });
        let mut line: Vec<_> = line.take(results.len()).collect();
        line.reverse();
        let mut commits = Vec::new();
        let mut open_gaps = Vec::new();
        for (commit, is) in line.into_iter().zip(results) {
            let result = match is {
                Is::Checked | Is::Backed => "backed",
                Is::MergedDifferently => "merged-differently",
                Is::Intermediate => "intermediate",
                Is::OpenGap | Is::CoveredGap => "gap",
            };
            commits.push(form::commit(commit, json!(result), *is == Is::Checked));
            if *is == Is::OpenGap {
                open_gaps.push(commit);
            }
        }
        let mut receipts = receipts.to_vec();
        receipts.sort_by_key(|(it, _)| (it.proposal, it.after, it.before));
        let receipts = receipts
            .iter()
            .map(|(it, code)| form::receipt(*it, json!(code)));
        self.expected = json!({
            "at": {},
            "commits": commits,
            "open_gaps": open_gaps,
            "receipts": receipts.collect::<Vec<_>>(),
            "rewritten": false,
        });
        self
    }

    fn rewritten(&mut self) -> &mut Self {
        self.expected["rewritten"] = json!(true);
        self
    }

    /// Expects that `verify --at` passes or fails for a commit.
    fn at(&mut self, commit: Oid, passes: bool) -> &mut Self {
        self.expected["at"][commit.to_string()] = json!(passes);
        self
    }
}
