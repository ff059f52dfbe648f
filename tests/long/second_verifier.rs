//! Compares the program with `ledger-spec/verify.py`, the second verifier. Its author used only the
//! pages of the specification.
//!
//! Both read the vectors, real clones, and random ledgers. In some of the random ledgers members
//! break agreement.
//!
//! The tests need python3 with PyNaCl. `GIT_QUORUM_PYTHON` names another Python. This command runs
//! more random ledgers, from another first seed:
//!
//! ```sh
//! SECOND_VERIFIER_LEDGERS=5000 SECOND_VERIFIER_SEED=100000 \
//!     cargo test --profile search --test long second_verifier::it_agrees_on_random
//! ```
#![cfg(unix)]

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use git_quorum_core::charter::{Charter, CharterRules, ProposedCharter, Threshold};
use git_quorum_core::id::{Digest, EntryId};
use git_quorum_core::ledger::{CharterProposal, Statement};
use serde_json::{Value, json};
use testutils::lab::*;
use testutils::ledger_form::{LedgerVector, expected};
use testutils::rng::{Rng, cases};
use testutils::test_dir::TestDir;
use testutils::verifier::{VERIFIER, check, printed, python};
use testutils::world::{Seat, Team, World, id};
use testutils::{ledger_form, random_ledgers};

use crate::second_verifier_rules::{BROKEN_IN_VERSION_4, BROKEN_IN_VERSION_5, BROKEN_WALKS};

const VECTORS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/ledger-spec/vectors");

/// Names a vector that notices each missing rule, which saves the search through all of them.
const HINTS: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/tests/long/second_verifier_hints.txt"
);

/// The directory beside `verify.py` that has its modules.
const MODULES: &str = "second_verifier";

/// Returns the number of vectors in a directory.
fn count(directory: &str) -> usize {
    let files = std::fs::read_dir(Path::new(VECTORS).join(directory)).unwrap();
    files
        .filter(|file| {
            file.as_ref()
                .unwrap()
                .path()
                .extension()
                .is_some_and(|e| e == "json")
        })
        .count()
}

// ---------------------------------------------------------------- vectors

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn it_agrees_on_all_vectors() {
    let python = python();
    let (agrees, text) = check(&python, Path::new(VERIFIER), &[PathBuf::from(VECTORS)]);
    let all = format!(
        "{} accounts, {} invalid, {} ledgers, 6 tables, {} valid, {} walks: 0 differ\n",
        count("accounts"),
        count("invalid"),
        count("ledgers"),
        count("valid"),
        count("walks")
    );
    assert!(agrees && text == all, "{text}");
}

/// Rules of the second verifier about bytes and places of entries. Each item has the code of a
/// rule, and the code that replaces the rule.
const BROKEN_FORMS: [(&str, &str); 5] = [
    (
        "crypto_sign_open(signature + message, key) == message",
        "len(message) > 0",
    ),
    (
        "need(plain and written == line.encode(), \"NOT_CANONICAL\")",
        "need(plain, \"NOT_CANONICAL\")",
    ),
    ("need(depth <= 127,", "need(depth <= 128,"),
    (
        "need(parents[0] in own if own else parents[0].is_genesis, \"BAD_LANE\")",
        "pass",
    ),
    (
        "need(all(parent.charter in lineage for parent in own), \"CHARTER_WENT_BACK\")",
        "pass",
    ),
];

/// Rules about verdicts and reports, in the same form.
const BROKEN_RULES: [(&str, &str); 34] = [
    ("len(earlier.lineage) >= oldest", "True"),
    // Version 2.
    ("charter.asking, folds,", "charter.asking,"),
    ("[about, charter.lines,", "[about,"),
    ("charter.asking, folds,", "folds,"),
    ("on_parts or same and", "on_parts or"),
    ("in [proposal, *parts]", "in [proposal]"),
    (" and not other.knows(first)", ""),
    ("said.knows(other) and ", ""),
    ("return listed and unchanged and", "return unchanged and"),
    ("prevoted = [(-depth, -r, p)", "prevoted = [(-depth, 0, p)"),
    (
        "return listed and unchanged and len(removed) ==",
        "return listed and unchanged and 0 <=",
    ),
    (
        "for said in given}) >= charter.q",
        "for said in given}) >= 1",
    ),
    // Renewals: approvals of other versions count, and no decision on the way is a version.
    (
        "if p == proposal or carries and self.first(p) == first]",
        "if p == proposal]",
    ),
    ("self.first(decision) == first or ", ""),
    // Batches: no decision on the way carries a part, and each part is accepted.
    (
        " or first in self.proposals[decision].said.get(\"carries\", [])",
        "",
    ),
    (
        "all(self.accepted(at, part, on_parts) for part in parts)",
        "True",
    ),
    ("need(r in quorums, \"NO_PREVOTE_QUORUM\")", "pass"),
    ("\"round\": vote.round, \"slot\"", "\"round\": 0, \"slot\""),
    (
        "by.id, vote.round, vote.proposal].add",
        "by.id, 0, vote.proposal].add",
    ),
    (
        "if len(who) >= self.charters[choice[1]].q)",
        "if len(who) >= self.charters[choice[1]].q - 1)",
    ),
    (
        "need(not any(vote.round > r for vote in own), \"ROUND_WENT_BACK\")",
        "pass",
    ),
    ("need(not twice, \"SECOND_VOTE\")", "pass"),
    (
        "need(locks <= {at.proposal} or any(lock_round < s < r for s in quorums), \"LOCKED\")",
        "pass",
    ),
    (
        "any(lock_round < s < r for s in quorums)",
        "any(s < r for s in quorums)",
    ),
    (
        "need(r == 0 or len(before) >= charter.q, \"ROUND_NOT_ENTERED\")",
        "pass",
    ),
    ("need(slot == change or not froze, \"FROZEN\")", "pass"),
    (
        "need(decided in (None, at.proposal), \"SLOT_DECIDED\")",
        "pass",
    ),
    (
        "need(handed_down in (None, at.proposal) or any(s < r for s in quorums), \"HANDED_DOWN\")",
        "pass",
    ),
    (
        "return None, min(prevoted)[2]",
        "return None, max(prevoted)[2]",
    ),
    (
        "and not any(a.round < s < b.round for s in quorums):",
        "and True:",
    ),
    (
        "if a.kind == \"precommit\" and not a.knows(b):",
        "if a.kind == \"precommit\":",
    ),
    (
        "sorted(slot.id for slot, count in Counter(slots.values()).items() if count > 1)",
        "[]",
    ),
    (
        "in self.quorums(slot, \"precommit\", None):",
        "in self.quorums(slot, \"precommit\", None)[::-1]:",
    ),
    // The earliest charter: of equally short lineages, the lowest id comes first.
    (
        "return sorted(choice for choice, who in voters.items() if len(who) >= self.charters[choice[1]].q)",
        "return sorted((c for c, who in voters.items() if len(who) >= self.charters[c[1]].q), key=lambda c: (c[0], -int(c[1], 16)))",
    ),
];

/// The rules of version 3, in the same form. The vectors of that version notice them.
const BROKEN_IN_VERSION_3: [(&str, &str); 32] = [
    ("\"history\": \"merges|linear\"", "\"history\": str"),
    (
        "\"lines_except\": [path_pattern, 64]",
        "\"lines_except\": [path_pattern, 65]",
    ),
    ("\"lists\": [path_pattern, 64]", "\"lists\": [str, 64]"),
    (
        "lists += [policy[\"lines_except\"], policy[\"lists\"], ",
        "lists += [",
    ),
    ("any(holds_override(m, policy) for m in members)", "True"),
    (" and condition[\"by\"] != policy[\"override\"]", ""),
    (
        "condition[\"by\"] != policy[\"override\"]",
        "policy[\"override\"] is None",
    ),
    (
        "not in AMENDMENTS or version >= 3",
        "not in AMENDMENTS or version >= 2",
    ),
    ("verb = f\"overrule {said['member']}\"", "pass"),
    (
        "1: {\"v\": 2, \"workflow\": EMPTY_WORKFLOW}",
        "1: {\"v\": 3, \"workflow\": EMPTY_WORKFLOW, \"policy\": FIRST_POLICY}",
    ),
    (
        "old | UPGRADES[old[\"v\"]])",
        "old | UPGRADES[old[\"v\"]] | {word: new[word] for word in new.keys() & {\"policy\"} if old[\"v\"] == 2})",
    ),
    (
        "folds = charter.version >= 2 and any(c[\"paths\"] for c in rules[\"requirements\"] + rules[\"checks\"])",
        "folds = any(c[\"paths\"] for c in rules[\"checks\"]) * (charter.version - 1)",
    ),
    (
        "merging = [charter.policy[\"lines_except\"], ",
        "merging = [",
    ),
    (", charter.policy[\"lists\"]]", "]"),
    ("at.charter.version < 3 and old.member", "old.member"),
    (
        "at.charter.version < 3 and old.member",
        "False and old.member",
    ),
    (" and p.member in (at.member, old.member)", ""),
    ("in (at.member, old.member)", "in [at.member]"),
    ("in (at.member, old.member)", "in [old.member]"),
    (
        "(first.charter.members | proposed.charter.members)[first.member]",
        "proposed.charter.members[proposed.member]",
    ),
    (
        "first.charter.members | proposed.charter.members",
        "first.charter.members",
    ),
    ("in (named, self.first(named))", "in [named]"),
    ("in (named, self.first(named))", "in [self.first(named)]"),
    ("need(at.proposal in approved,", "need(approved != [],"),
    (
        "if before.said.get(\"verdict\") == \"approve\"]",
        "if before.kind == \"review\"]",
    ),
    (
        "if before.said.get(\"verdict\") == \"approve\"]",
        "if before.said.get(\"verdict\") == \"approve\" and not before.code]",
    ),
    (
        "at.kind != \"override\" or member in charter.overriders",
        "True",
    ),
    ("counts or member in charter.overriders", "counts"),
    (" or overridden or ", " or "),
    ("any(said.member in charter.overriders for", "any(True for"),
    (
        "if at.kind == \"override\" and at.code is None:",
        "if at.kind == \"override\":",
    ),
    (
        "self.carried(self.overrides, at, proposal)",
        "self.overrides[proposal]",
    ),
];

/// The rules of the merge of version 3.
const BROKEN_MERGES: [(&str, &str); 9] = [
    (" or version >= 3 and wanted == later[-1]", ""),
    ("wanted == later[-1]", "wanted in later"),
    ("version) if is_list else None", "version)"),
    ("length = max(n for", "length = min(n for"),
    ("a + x + ys[-1] + b", "a + ys[-1] + x + b"),
    (" or not b\"\".join(x).endswith(b\"\\n\")", ""),
    (
        "isdisjoint(y) for y in ys",
        "isdisjoint(y) for y in ys[-1:]",
    ),
    ("set(x) - EMPTY_LINES", "set(x) - {b\"\\n\"}"),
    ("for line in kept):", "for line in []):"),
];

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn the_vectors_notice_each_rule_that_the_second_verifier_lacks() {
    let vectors = Path::new(VECTORS);
    assert_noticed(
        &BROKEN_FORMS,
        &[vectors.join("valid"), vectors.join("invalid")],
    );
    assert_noticed(&BROKEN_RULES, &[vectors.join("ledgers")]);
    assert_noticed(&BROKEN_MERGES, &[vectors.join("merges-version-3.json")]);
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn the_vectors_notice_each_rule_of_version_3_that_the_second_verifier_lacks() {
    assert_noticed(&BROKEN_IN_VERSION_3, &vectors_about("version-3"));
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn the_vectors_notice_each_rule_of_version_4_that_the_second_verifier_lacks() {
    assert_noticed(BROKEN_IN_VERSION_4, &vectors_about("version-4"));
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn the_vectors_notice_each_rule_of_version_5_that_the_second_verifier_lacks() {
    let mut vectors = vectors_about("version-5");
    vectors.push(Path::new(VECTORS).join("moves.json"));
    assert_noticed(BROKEN_IN_VERSION_5, &vectors);
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "needs Python with PyNaCl")]
fn the_vectors_notice_each_rule_of_the_walk_that_the_second_verifier_lacks() {
    assert_noticed(BROKEN_WALKS, &[Path::new(VECTORS).join("walks")]);
}

/// Returns the vectors of entries and ledgers that have this word in their names.
fn vectors_about(word: &str) -> Vec<PathBuf> {
    let mut files = vec![];
    for directory in ["invalid", "ledgers", "valid"] {
        for file in std::fs::read_dir(Path::new(VECTORS).join(directory)).unwrap() {
            let file = file.unwrap();
            let name = file.file_name().into_string().unwrap();
            if name.contains(word) && name.ends_with(".json") {
                files.push(file.path());
            }
        }
    }
    files
}

/// Returns the files of the second verifier: each path below `ledger-spec/`, and the text.
fn sources() -> Vec<(PathBuf, String)> {
    let root = Path::new(VERIFIER).parent().unwrap();
    let mut paths = vec![PathBuf::from("verify.py")];
    for file in std::fs::read_dir(root.join(MODULES)).unwrap() {
        let path = Path::new(MODULES).join(file.unwrap().file_name());
        if path.extension().is_some_and(|ending| ending == "py") {
            paths.push(path);
        }
    }
    let read = |path: PathBuf| {
        let text = std::fs::read_to_string(root.join(&path)).unwrap();
        (path, text)
    };
    paths.into_iter().map(read).collect()
}

/// Takes each rule from the second verifier in turn. One of these vectors must then differ.
fn assert_noticed(rules: &[(&str, &str)], vectors: &[PathBuf]) {
    let python = python();
    // One vector that notices a missing rule is enough, so each run ends at its first difference.
    let report = r#"print(f"{path}: {difference}")"#;
    let sources = sources();
    let hints = std::fs::read_to_string(HINTS).unwrap();
    let directory = TestDir::new();
    std::fs::create_dir(directory.path().join(MODULES)).unwrap();
    let verifier = directory.path().join("verify.py");
    for (rule, instead) in rules {
        let mut places = 0;
        for (path, text) in &sources {
            places += text.matches(rule).count();
            let broken = text
                .replace(report, &format!("{report}; break"))
                .replace(rule, instead);
            std::fs::write(directory.path().join(path), broken).unwrap();
        }
        assert_eq!(places, 1, "{rule}");
        let digest = Digest::of(format!("{rule}\n{instead}").as_bytes());
        let key = format!("{:.8} ", digest.to_string());
        if let Some(hint) = hints.lines().find_map(|line| line.strip_prefix(&key))
            && first_difference(&python, &verifier, &[Path::new(VECTORS).join(hint)]).is_some()
        {
            continue;
        }
        let Some(vector) = first_difference(&python, &verifier, vectors) else {
            panic!("nothing showed that this is gone: {rule}");
        };
        println!("new hint: {key}{vector}");
    }
}

/// Returns the first vector that a verifier judges otherwise, as a path below [`VECTORS`].
fn first_difference(python: &str, verifier: &Path, vectors: &[PathBuf]) -> Option<String> {
    let (_, text) = check(python, verifier, vectors);
    let (vector, _) = text.strip_prefix(VECTORS)?.split_once(": ")?;
    Some(vector.trim_start_matches('/').to_owned())
}

/// The program loses one rule and judges the ledgers of the vectors. The second verifier must
/// report each ledger that the program now judges otherwise.
#[cfg(debug_assertions)]
#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn the_second_verifier_notices_each_rule_that_the_program_lacks() {
    use git_quorum_core::mutation::Mutation;
    let python = python();
    let files = std::fs::read_dir(Path::new(VECTORS).join("ledgers"))
        .unwrap()
        .map(|file| file.unwrap().path());
    let files = files.filter(|path| path.extension().is_some_and(|ending| ending == "json"));
    let ledgers: Vec<_> = files
        .map(|path| LedgerVector::from_json(&std::fs::read(path).unwrap()))
        .collect();
    for mutation in [
        Mutation::Approvals,
        Mutation::PrevoteQuorum,
        Mutation::PrecommitsOfOneRound,
        Mutation::OneVoteARound,
        Mutation::Lock,
        Mutation::Freeze,
        Mutation::Entering,
        Mutation::HandOver,
        Mutation::RoundInStatement,
        Mutation::CitedAnswer,
        Mutation::ChecksOnBatches,
        Mutation::EarlierAuthors,
        Mutation::AuthorOfVersions,
        Mutation::OverrideUnderBoth,
    ] {
        let active = mutation.activate();
        let place = TestDir::new();
        let directory = place.path().join("ledgers");
        std::fs::create_dir(&directory).unwrap();
        let judged = ledgers
            .iter()
            .map(|ledger| (ledger, expected(&ledger_form::tally_of(&ledger.entries))));
        let wrong: Vec<_> = judged
            .filter(|(ledger, judged)| *judged != ledger.expected)
            .collect();
        for (number, (ledger, judged)) in wrong.iter().enumerate() {
            let claimed = LedgerVector {
                expected: judged.clone(),
                ..(*ledger).clone()
            };
            std::fs::write(directory.join(format!("{number}.json")), claimed.to_json()).unwrap();
        }
        drop(active);
        let (_, text) = check(&python, Path::new(VERIFIER), &[directory]);
        assert!(
            !wrong.is_empty() && text.contains(&format!(": {} differ", wrong.len())),
            "{mutation:?}: {text}"
        );
    }
}

// ---------------------------------------------------------------- random ledgers

const NAMES: [&str; 4] = ["a", "b", "c", "d"];

/// A part of the ledger that knows nothing of the other branches until `join`. `tips` has the last
/// entries of each member.
#[derive(Clone)]
struct Branch {
    tips: Vec<(&'static str, EntryId)>,
    proposals: Vec<EntryId>,
    charter: EntryId,
    base: EntryId,
}

/// A ledger with one to three voting members, all of them faulty. With so few, the charter
/// tolerates no faulty member. They decide rival proposals on separate branches, also of charters,
/// and then build on both.
struct Liars {
    rng: Rng,
    lab: Lab,
    voters: usize,
    branches: Vec<Branch>,
}

fn liars(seed: u64) -> Lab {
    let mut rng = Rng::new(seed);
    let voters = 1 + rng.below(3);
    let lab = Lab::found("a", liars_charter(&mut rng, voters));
    let start = Branch {
        tips: vec![],
        proposals: vec![],
        charter: lab.ledger,
        base: lab.ledger,
    };
    let mut liars = Liars {
        rng,
        lab,
        voters,
        branches: vec![start],
    };
    let length = 15 + liars.rng.below(25);
    for _ in 0..length {
        liars.step();
    }
    liars.lab
}

/// A charter with four members, of whom the first `voters` vote. It protects `main`, other refs, or
/// both.
fn liars_charter(rng: &mut Rng, voters: usize) -> Charter {
    let mut members: Vec<_> = NAMES.iter().map(|m| voter(m)).collect();
    members
        .iter_mut()
        .skip(voters)
        .for_each(|member| member.vote = false);
    let refs: &[&str] = rng.pick(&[
        &["refs/heads/main"][..],
        &["refs/heads/main", "refs/heads/x*"],
        &["refs/heads/x*"],
    ]);
    let refs = if rng.chance(60) {
        &["refs/heads/main"]
    } else {
        refs
    };
    let protect = refs.iter().map(|p| p.parse().unwrap()).collect();
    let quorum = Threshold::of(voters).q;
    let rules = CharterRules {
        allow_concentrated_domains: true,
        own_approval_counts: rng.chance(80),
        ..CharterRules::with_quorum(quorum)
    };
    Charter::new(members, protect, vec![], rules).unwrap()
}

impl Liars {
    fn step(&mut self) {
        let at = self.rng.below(self.branches.len());
        match self.rng.below(100) {
            0..4 => self.rival_charters(at),
            4..30 => self.propose(at),
            30..50 => self.decide(at),
            50..62 => self.split(at),
            62..74 => self.join(at),
            _ => self.anything(at),
        }
    }

    /// Appends an entry that builds on everything that the branch knows. Returns `None` if the
    /// ledger refuses the entry.
    fn say(
        &mut self,
        at: usize,
        member: &'static str,
        charter: EntryId,
        said: Vec<Statement>,
    ) -> Option<EntryId> {
        let branch = &self.branches[at];
        let (own, others): (Vec<_>, Vec<_>) =
            branch.tips.iter().partition(|(owner, _)| *owner == member);
        let mut parents: Vec<_> = own.iter().map(|(_, tip)| *tip).collect();
        parents.extend(own.is_empty().then_some(self.lab.ledger));
        parents.extend(others.iter().map(|(_, tip)| *tip));
        let payload = self.lab.payload(member, charter, &parents, said);
        let made = self.lab.make(&payload);
        let id = self.lab.take(made).ok()?;
        let branch = &mut self.branches[at];
        branch.tips.retain(|(owner, _)| *owner != member);
        branch.tips.push((member, id));
        Some(id)
    }

    fn propose(&mut self, at: usize) {
        let (branch, number) = (
            self.branches[at].clone(),
            (self.lab.made.len() % 0xa0) as u8 + 1,
        );
        let proposal = if self.rng.chance(35) {
            let next = match self.rng.chance(4) {
                true => ProposedCharter::Newer {
                    version: 2,
                    value: json!({"v": 2}),
                },
                false => {
                    ProposedCharter::Known(Box::new(liars_charter(&mut self.rng, self.voters)))
                }
            };
            let (text, title) = (String::new(), format!("charter {number}"));
            Statement::ProposeCharter(CharterProposal {
                base: branch.charter,
                charter: next,
                text,
                title,
            })
        } else {
            let mut bases = vec![branch.base; 6];
            bases.extend(
                branch
                    .proposals
                    .iter()
                    .chain([&self.lab.ledger, &branch.charter]),
            );
            let Statement::Propose(mut moved) = propose(self.rng.pick(&bases), number) else {
                panic!()
            };
            let refs = [
                "refs/heads/main",
                "refs/heads/main",
                "refs/heads/main",
                "refs/heads/x1",
            ];
            moved.name = self.rng.pick(&refs).parse().unwrap();
            Statement::Propose(moved)
        };
        let member = self.rng.pick(&NAMES);
        let made = self.say(at, member, branch.charter, vec![proposal]);
        let counts = made.is_some_and(|id| self.lab.tally.proposal(id).is_some());
        let kept = made.filter(|_| counts || self.rng.chance(15));
        self.branches[at].proposals.extend(kept);
    }

    /// Copies the branch, and decides a proposal on each of the two.
    fn split(&mut self, at: usize) {
        self.branches.push(self.branches[at].clone());
        self.decide(at);
        self.decide(self.branches.len() - 1);
    }

    /// Proposes two successors of the charter, and decides each on its own branch. Then both
    /// branches vote for one proposal of a ref.
    fn rival_charters(&mut self, at: usize) {
        let (charter, base, other) = (
            self.branches[at].charter,
            self.branches[at].base,
            self.branches.len(),
        );
        let mut made = vec![];
        for title in ["this", "that"] {
            let next = ProposedCharter::Known(Box::new(liars_charter(&mut self.rng, self.voters)));
            let (text, title) = (String::new(), title.to_owned());
            let change = Statement::ProposeCharter(CharterProposal {
                base: charter,
                charter: next,
                text,
                title,
            });
            made.extend(self.say(at, "a", charter, vec![change]));
        }
        made.extend(self.say(at, "a", charter, vec![propose(base, 0xa1)]));
        let &[this, that, moved] = made.as_slice() else {
            return;
        };
        self.branches.push(self.branches[at].clone());
        for (branch, change) in [(at, this), (other, that)] {
            self.vote(branch, change, 0);
            let round = self.rng.below(2) as u32;
            self.vote(branch, moved, round);
        }
    }

    /// All voting members approve a proposal and vote for it. It is mostly one of the latest.
    fn decide(&mut self, at: usize) {
        let proposals = self.branches[at].proposals.clone();
        if proposals.is_empty() {
            return;
        }
        let last = proposals
            .len()
            .saturating_sub(if self.rng.chance(80) { 3 } else { 10 });
        let (proposal, round) = (
            self.rng.pick(&proposals[last..]),
            self.rng.pick(&[0, 0, 0, 0, 0, 1]),
        );
        self.vote(at, proposal, round);
    }

    fn vote(&mut self, at: usize, proposal: EntryId, round: u32) {
        let charter = self.branches[at].charter;
        for said in [approve(proposal), prevote(proposal, round)] {
            for member in &NAMES[..self.voters] {
                self.say(at, member, charter, vec![said.clone()]);
            }
        }
        for member in &NAMES[..self.voters] {
            let vote = self.lab.precommit(member, charter, proposal, round);
            self.say(at, member, charter, vec![vote]);
        }
        if self.lab.tally.is_decided(proposal) {
            let is_charter = self.lab.tally.dag().charter(proposal).is_some();
            let branch = &mut self.branches[at];
            *if is_charter {
                &mut branch.charter
            } else {
                &mut branch.base
            } = proposal;
        }
    }

    /// The branch gets to know another branch.
    fn join(&mut self, at: usize) {
        let other = self.rng.pick(&self.branches);
        let branch = &mut self.branches[at];
        branch.tips.extend(
            other
                .tips
                .into_iter()
                .filter(|tip| !branch.tips.contains(tip))
                .collect::<Vec<_>>(),
        );
        branch.proposals.extend(other.proposals);
        branch.charter = self.rng.pick(&[branch.charter, other.charter]);
    }

    /// One member casts up to three random approvals and votes.
    fn anything(&mut self, at: usize) {
        let Branch {
            proposals, charter, ..
        } = self.branches[at].clone();
        if proposals.is_empty() {
            return;
        }
        let charter = if self.rng.chance(85) {
            charter
        } else {
            self.lab.ledger
        };
        let some = self.voters + self.rng.below(2);
        let (member, mut said) = (self.rng.pick(&NAMES[..some]), vec![]);
        for _ in 0..1 + self.rng.below(3) {
            let (proposal, round) = (self.rng.pick(&proposals), self.rng.pick(&[0, 0, 1, 1, 2]));
            let vote = self.lab.precommit(member, charter, proposal, round);
            said.push(
                self.rng
                    .pick(&[approve(proposal), prevote(proposal, round), vote]),
            );
        }
        self.say(at, member, charter, said);
    }
}

/// Writes the ledger in the form of a vector. Its name has the seed.
fn save(directory: &Path, name: &str, lab: Lab) -> Value {
    let expected = expected(&lab.tally);
    let vector = LedgerVector {
        about: name.to_owned(),
        rule: "any".to_owned(),
        kept: false,
        expected: expected.clone(),
        entries: lab.made.into_iter().map(|made| made.raw).collect(),
    };
    std::fs::write(directory.join(format!("{name}.json")), vector.to_json()).unwrap();
    expected
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn it_agrees_on_random_ledgers() {
    let python = python();
    let (first, count) = (
        cases("SECOND_VERIFIER_SEED", 1),
        cases("SECOND_VERIFIER_LEDGERS", 25),
    );
    let (mut broken, mut decided, mut discounted, mut convicted, mut upgrades) = (0, 0, 0, 0, 0);
    let batches = (first..first + count).collect::<Vec<_>>();
    for seeds in batches.chunks(100) {
        let directory = TestDir::new();
        for seed in seeds {
            let lie = save(directory.path(), &format!("liars-{seed}"), liars(*seed));
            let random = save(
                directory.path(),
                &format!("random-{seed}"),
                random_ledgers::ledger(*seed),
            );
            save(
                directory.path(),
                &format!("version-2-{seed}"),
                random_ledgers::ledger_of_version_2(*seed),
            );
            save(
                directory.path(),
                &format!("version-3-{seed}"),
                random_ledgers::ledger_of_version_3(*seed),
            );
            save(
                directory.path(),
                &format!("version-4-{seed}"),
                random_ledgers::ledger_of_version_4(*seed),
            );
            save(
                directory.path(),
                &format!("version-5-{seed}"),
                random_ledgers::ledger_of_version_5(*seed),
            );
            let length = |field: &str| {
                [&lie, &random]
                    .map(|e| e[field].as_array().map_or(0, Vec::len))
                    .iter()
                    .sum::<usize>()
            };
            broken += length("broken");
            decided += length("decisions");
            discounted += length("discounted");
            convicted += length("evidence");
            upgrades += [&lie, &random]
                .iter()
                .filter(|e| e.get("upgrade").is_some())
                .count();
        }
        let (agrees, text) = check(&python, Path::new(VERIFIER), &[directory.path().to_owned()]);
        assert!(
            agrees && text == format!("{} ledgers: 0 differ\n", 6 * seeds.len()),
            "{text}"
        );
    }
    println!(
        "seeds {first} to {}: {decided} decisions, {broken} broken slots, {discounted} statements that do not count, \
         {convicted} convictions, {upgrades} newer charters decided",
        first + count - 1
    );
    assert!(
        count < 25 || (broken > 0 && decided > broken && discounted > 0 && convicted > 0),
        "something happened in them"
    );
}

// ---------------------------------------------------------------- real clones

/// Runs the second verifier on a repository. Returns its answer and its exit status.
fn second(python: &str, team: &Team, dir: &Path, args: &[&str]) -> (Value, i32) {
    let output = team
        .world
        .command(python, dir)
        .arg(VERIFIER)
        .arg(dir)
        .args(args)
        .output()
        .unwrap();
    let text = printed(&output);
    (
        serde_json::from_str(text.trim_end()).unwrap_or_else(|e| panic!("{e}: {text}")),
        output.status.code().unwrap(),
    )
}

/// Returns these fields of each item, as a set.
fn only(items: &Value, fields: &[&str]) -> BTreeSet<String> {
    let item = |item: &Value| fields.iter().map(|f| format!("{} ", item[f])).collect();
    items.as_array().unwrap().iter().map(item).collect()
}

/// Checks that both verifiers report the same about this clone. Returns the answer of the second
/// one.
fn both_agree(python: &str, team: &Team, seat: &Seat) -> Value {
    let (verified, status) = (seat.verify(), seat.ok(&["status", "--all"]));
    let (found, exit) = second(python, team, &seat.dir, &[]);
    assert_eq!(exit, 0, "{found}");
    for field in ["ledger", "charter", "entries", "pinned"] {
        assert_eq!(found[field], verified[field], "{field}: {found} {verified}");
    }
    let decision = ["charter", "proposal", "round", "subject"];
    assert_eq!(
        only(&found["decisions"], &decision),
        only(&verified["decisions"]["shown"], &decision)
    );
    let conviction = ["charter", "member", "rule", "slot"];
    assert_eq!(
        only(&found["evidence"], &conviction),
        only(&verified["evidence"]["shown"], &conviction)
    );
    let theirs = status["discounted"]["shown"].as_array().unwrap().iter();
    let theirs: Vec<_> = theirs
        .map(|d| json!({"entry": d["entry"], "statement": d["statement"], "reason": d["code"]}))
        .collect();
    let statement = ["entry", "statement", "reason"];
    // `status` does not list the creator's start, which is a comment on the genesis.
    let mut ours = found["discounted"].as_array().unwrap().clone();
    ours.retain(|it| it["reason"] != "UNKNOWN_PROPOSAL" || theirs.contains(it));
    assert_eq!(
        only(&json!(ours), &statement),
        only(&json!(theirs), &statement),
        "{status}"
    );
    let problems: BTreeSet<_> = verified["lane_problems"]["shown"]
        .as_array()
        .unwrap()
        .iter()
        .map(|p| p["code"].to_string())
        .collect();
    let refused: BTreeSet<_> = found["no_entries"]
        .as_object()
        .unwrap()
        .values()
        .map(Value::to_string)
        .collect();
    assert!(problems.is_subset(&refused), "{problems:?} {refused:?}");
    found
}

/// The ledger has rivals, a faulty member, a lane whose last commit is not an entry, and a charter
/// change.
#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn it_agrees_in_real_clones() {
    let python = python();
    let team = Team::with_seats(&["alice", "bob", "carol", "dave"], 3);
    team.patience("20ms");
    let [alice, bob, carol] = team.seats.as_slice() else {
        panic!()
    };
    both_agree(&python, &team, alice);
    let decided = team.decide("first");
    both_agree(&python, &team, bob);

    // Dave votes for two rivals on two branches. Later he votes for one of them, and that vote
    // knows his vote for the other.
    let rivals = [alice, bob].map(|seat| {
        seat.git(&["fetch", "-q", "origin"]);
        seat.git(&["checkout", "-q", "--detach", "origin/main"]);
        seat.commit("rival", &seat.dir.to_string_lossy());
        id(&seat.ok(&["propose", "-m", "rival", "--local"]))
    });
    team.sync(2);
    let ids = [&rivals[0], &rivals[1]].map(|text| text.parse::<EntryId>().unwrap());
    // Carol gives the second approval of each rival, and Dave the third one.
    for proposal in &rivals {
        carol.approve(proposal);
    }
    let genesis = team.world.load(&team.server).tally.dag().ledger();
    let parents = [genesis, team.world.tip(&team.server, "carol")];
    let lies = ids.map(|id| {
        let said = vec![approve(id), prevote(id, 0)];
        team.world.forge(&team.server, "dave", &parents, said)
    });
    for (_, oid) in lies {
        team.place("dave", oid);
        team.sync(1);
    }
    let late = vec![
        prevote(ids[0], 0),
        prevote(ids[1], 0),
        prevote(ids[1], 7),
        approve(decided.parse().unwrap()),
    ];
    let (_, oid) = team.world.forge(&team.server, "dave", &[lies[1].0], late);
    team.place("dave", oid);
    team.sync(1);
    let found = both_agree(&python, &team, carol);
    assert_eq!(found["evidence"][0]["member"], "dave", "{found}");
    assert!(
        found["discounted"].to_string().contains("SECOND_VOTE"),
        "{found}"
    );
    for proposal in &rivals {
        team.seats
            .iter()
            .for_each(|seat| seat.approve_rival(proposal));
    }
    team.sync(6);

    let file = team.world.path("charter.toml");
    let shown = alice.run(&["charter", "show", "--toml"]).out;
    std::fs::write(
        &file,
        shown.replace("refs/heads/main", "refs/heads/main\", \"refs/tags/*"),
    )
    .unwrap();
    let change = id(&alice.ok(&[
        "charter",
        "propose",
        "--file",
        file.to_str().unwrap(),
        "-m",
        "Protect tags",
    ]));
    [bob, carol]
        .iter()
        .for_each(|seat| drop(seat.approve(&change)));
    team.settle(&change);
    let found = both_agree(&python, &team, bob);
    assert_eq!(found["charter"], json!(change), "{found}");

    // On the server, Dave's lane now ends in a commit that is not an entry. So does a lane of a
    // remote whose name contains a line separator. The repository is bare, and its settings do not
    // name a ledger.
    let [junk, other] = ["no entry", "none either"].map(|text| {
        let tree = team.world.format().empty_tree();
        let raw = format!("tree {tree}\n\n{text}\n");
        team.world.store(&team.server, "commit", raw.as_bytes())
    });
    team.place("dave", &junk);
    let remote = team.ledger_ref("remote/a\u{2028}b/dave");
    team.world
        .git(&team.server, &["update-ref", &remote, &other]);
    let (found, exit) = second(&python, &team, &team.server, &["--stock"]);
    assert_eq!((exit, &found["pinned"]), (7, &json!(false)), "{found}");
    assert_eq!(
        found["no_entries"],
        json!({junk: "BAD_TEMPLATE", other: "BAD_TEMPLATE"})
    );
    let ledger = alice.git(&["config", "quorum.ledger"]);
    assert_eq!(
        second(&python, &team, &team.server, &["--ledger", &ledger]).1,
        0
    );
    no_verdict(&python, &team, &ledger);
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn it_agrees_after_an_upgrade() {
    let python = python();
    let team = Team::of_version_1(&["alice", "bob"]);
    let upgrade = id(&team.seats[0].ok(&["charter", "upgrade", "--yes"]));
    team.seats[1].approve(&upgrade);
    team.settle(&upgrade);
    let decided = team.decide("later");
    for seat in &team.seats {
        let found = both_agree(&python, &team, seat);
        assert_eq!(found["charter"], upgrade);
        assert_eq!(
            found["population"]["refs/heads/main"][0]["proposal"],
            decided
        );
    }
}

#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn it_reads_the_lanes_of_version_3() {
    let vector = Path::new(VECTORS).join("ledgers/version-3-upgrade-twice-kept.json");
    let vector = LedgerVector::from_json(&std::fs::read(vector).unwrap());
    let ledger = ledger_form::tally_of(&vector.entries)
        .dag()
        .ledger()
        .to_string();
    let world = World::new();
    for (number, lanes) in ["lane3", "remote3/origin"].into_iter().enumerate() {
        let name = format!("{number}.git");
        world.git(
            &world.path(""),
            &["init", "-q", "--bare", "--object-format=sha1", &name],
        );
        let clone = world.path(&name);
        let oids: Vec<_> = vector
            .entries
            .iter()
            .map(|raw| world.store(&clone, "commit", raw))
            .collect();
        let last = format!("{lanes}/alice");
        for (rest, oid) in [("genesis", &oids[0]), (&last, oids.last().unwrap())] {
            let name = format!("refs/quorum/{}/{rest}", &ledger[..16]);
            world.git(&clone, &["update-ref", &name, oid]);
        }
        let mut command = world.command(python(), &clone);
        let output = command
            .args([VERIFIER, ".", "--ledger", &ledger])
            .output()
            .unwrap();
        let found: Value = serde_json::from_str(&printed(&output)).unwrap();
        assert_eq!(found["entries"], oids.len(), "{lanes}: {found}");
        assert_eq!(found["charter"], vector.expected["charter"]);
    }
}

/// Returns the exit status that a walk vector asks for, with the reason.
fn outcome(vector: &Value) -> (i32, &'static str) {
    let expected = &vector["expected"];
    if expected.is_null() {
        (7, "no result")
    } else if expected["rewritten"] == true {
        (7, "rewritten")
    } else if expected["open_gaps"] != json!([]) {
        (7, "an open gap")
    } else if vector["old_entries"] != json!([]) {
        (0, "a successor passes")
    } else {
        (0, "passes")
    }
}

/// Stores entries in a repository, with a lane for each member. Returns the ledger id.
fn store_ledger(world: &World, clone: &Path, entries: &Value) -> String {
    let texts: Vec<String> = serde_json::from_value(entries.clone()).unwrap();
    let raws: Vec<_> = texts.iter().map(|text| text.as_bytes().to_vec()).collect();
    let ledger = ledger_form::tally_of(&raws).dag().ledger().to_string();
    let mut refs = BTreeMap::new();
    for text in &texts {
        let payload: Value = serde_json::from_str(text.lines().next_back().unwrap()).unwrap();
        let name = if payload["type"] == "genesis" {
            "genesis".to_owned()
        } else {
            format!("lane4/{}", payload["member"].as_str().unwrap())
        };
        refs.insert(name, world.store(clone, "commit", text.as_bytes()));
    }
    for (name, oid) in refs {
        let full = format!("refs/quorum/{}/{name}", &ledger[..16]);
        world.git(clone, &["update-ref", &full, &oid]);
    }
    ledger
}

/// Makes the repository that a walk vector describes. Returns the ledger id.
fn store_walk(world: &World, clone: &Path, vector: &Value) -> String {
    let objects = vector["objects"].as_object().unwrap();
    let format = match objects.keys().next().unwrap().len() {
        40 => "--object-format=sha1",
        _ => "--object-format=sha256",
    };
    std::fs::create_dir(clone).unwrap();
    world.git(clone, &["init", "-q", "--bare", format]);
    for object in objects.values() {
        let (kind, text) = object.as_object().unwrap().iter().next().unwrap();
        let raw = match kind.as_str() {
            "tree" => hex::decode(text.as_str().unwrap()).unwrap(),
            _ => text.as_str().unwrap().into(),
        };
        world.store(clone, kind, &raw);
    }
    if let Some(value) = vector["value"].as_str() {
        let name = vector["ref"].as_str().unwrap();
        // `git update-ref` would refuse a commit that is malformed or missing.
        std::fs::write(clone.join(name), format!("{value}\n")).unwrap();
    }
    if vector["old_entries"] != json!([]) {
        store_ledger(world, clone, &vector["old_entries"]);
    }
    store_ledger(world, clone, &vector["entries"])
}

/// Makes a repository from the first walk vector with each outcome.
#[test]
#[cfg_attr(not(has_second_verifier), ignore = "Python or PyNaCl is not installed")]
fn it_walks_a_forge_branch_in_a_real_repository() {
    let files = std::fs::read_dir(Path::new(VECTORS).join("walks")).unwrap();
    let paths: BTreeSet<_> = files.map(|file| file.unwrap().path()).collect();
    let mut vectors = BTreeMap::new();
    for path in paths {
        let vector: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        vectors.entry(outcome(&vector)).or_insert(vector);
    }
    assert_eq!(vectors.len(), 5, "{:?}", vectors.keys());

    let world = World::new();
    for ((status, reason), vector) in vectors {
        let clone = world.path(reason);
        let ledger = store_walk(&world, &clone, &vector);
        let output = world
            .command(python(), &clone)
            .args([VERIFIER, ".", "--ledger", &ledger])
            .output()
            .unwrap();
        let found: Value = serde_json::from_str(&printed(&output)).unwrap();
        assert_eq!(output.status.code(), Some(status), "{reason}: {found}");

        let expected = &vector["expected"];
        if expected.is_null() {
            assert_eq!(found["code"], "INCOMPLETE_CLONE");
            continue;
        }
        let branch = &found["branches"][vector["ref"].as_str().unwrap()];
        let commit = ["commit", "result", "checked_tree"];
        assert_eq!(
            only(&branch["commits"], &commit),
            only(&expected["commits"], &commit)
        );
        assert_eq!(branch["open_gaps"], expected["open_gaps"]);
        assert_eq!(branch["rewritten"], expected["rewritten"]);
    }
}

/// Checks that both verifiers refuse a verdict with the same code and exit status.
fn no_verdict(python: &str, team: &Team, ledger: &str) {
    let seat = team.world.seat("observer", team.server.to_str().unwrap());
    let both = |args: &[&str], code: &str, exit: i32| {
        let mine: Vec<_> = args
            .iter()
            .flat_map(|ledger| ["--genesis", ledger])
            .collect();
        seat.no(exit, code, &[&["verify"], &mine[..]].concat());
        let theirs: Vec<_> = args
            .iter()
            .flat_map(|ledger| ["--ledger", ledger])
            .collect();
        let (found, status) = second(python, team, &seat.dir, &theirs);
        assert_eq!(
            (found["code"].as_str(), status),
            (Some(code), exit),
            "{found}"
        );
    };
    both(&[], "NO_LEDGER", 3);
    let refs = format!(
        "+refs/quorum/{}/*:refs/quorum/{}/*",
        &ledger[..16],
        &ledger[..16]
    );
    seat.git(&["fetch", "-q", "origin", &refs]);
    both(&[&"0".repeat(64)], "OTHER_LEDGER", 7);
    let lane = format!(".git/refs/quorum/{}/lane", &ledger[..16]);
    std::fs::create_dir_all(seat.dir.join(&lane)).unwrap();
    let lost = seat.dir.join(lane).join("erin");
    let tip = seat.git(&["rev-parse", "HEAD"]);
    std::fs::write(&lost, format!("{}\n", "1".repeat(tip.len()))).unwrap();
    both(&[ledger], "INCOMPLETE_CLONE", 7);
    std::fs::remove_file(lost).unwrap();
    std::fs::write(seat.dir.join(".git/shallow"), format!("{tip}\n")).unwrap();
    both(&[ledger], "INCOMPLETE_CLONE", 7);
}
