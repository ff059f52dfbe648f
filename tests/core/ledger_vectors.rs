//! Tests the ledgers in `ledger-spec/vectors/ledgers/`. Each gives the expected findings in any
//! order of arrival, and each rule and reason code has a ledger that shows it.
//!
//! `LEDGER_ORDERS=100 cargo test --test core ledger_vectors::` tries more orders of each ledger.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use git_quorum_core::consensus::{
    DiscountReason, EvidenceRule, FaultKind, Tally, agreement_statement,
    pre_authentication_encoding,
};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::{RejectReason, Round, Statement, parse};
#[cfg(debug_assertions)]
use git_quorum_core::mutation::{LaterMutation, Mutation};
use serde_json::{Value, json};
use testutils::ledger_form::{LedgerVector, expected, tally_of};
use testutils::needs::has_time;
use testutils::rng::Rng;
use testutils::{lab, rng};

use crate::vectors::ledgers::rules::{self, RULES, Rule};

fn spec() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("ledger-spec")
}

/// The checked-in ledgers, by name.
static VECTORS: LazyLock<BTreeMap<String, LedgerVector>> = LazyLock::new(|| {
    let paths = fs::read_dir(spec().join("vectors/ledgers"))
        .unwrap()
        .map(|found| found.unwrap().path());
    let read = |path: PathBuf| {
        let name = path.file_stem().unwrap().to_str().unwrap().to_owned();
        (name, LedgerVector::from_json(&fs::read(path).unwrap()))
    };
    paths
        .filter(|path| path.extension().is_some_and(|ending| ending == "json"))
        .map(read)
        .collect()
});

/// The faults of the ledgers that have any, by name.
static FAULTS: LazyLock<Value> = LazyLock::new(|| {
    serde_json::from_slice(&fs::read(spec().join("vectors/faults.json")).unwrap()).unwrap()
});

// ---------------------------------------------------------------- the findings of each ledger

/// A random order of the entries. Each comes after its parents.
fn other_order<'a>(entries: &'a [Vec<u8>], rng: &mut Rng) -> Vec<&'a Vec<u8>> {
    let mut waiting: Vec<_> = entries
        .iter()
        .map(|raw| (raw, lab::oid_of(raw), parse(raw).unwrap().parents))
        .collect();
    let (mut order, mut known) = (vec![], BTreeSet::<Oid>::new());
    while !waiting.is_empty() {
        rng.shuffle(&mut waiting);
        let ready = waiting
            .iter()
            .position(|(_, _, parents)| parents.iter().all(|p| known.contains(p)));
        let (raw, oid, _) = waiting.swap_remove(ready.unwrap());
        known.insert(oid);
        order.push(raw);
    }
    order
}

/// How the findings differ from the expected ones if the entries arrive in this order.
fn difference<'a>(
    vector: &LedgerVector,
    order: impl IntoIterator<Item = &'a Vec<u8>>,
) -> Option<String> {
    let found = expected(&tally_of(order));
    (found != vector.expected).then(|| format!("expected {:#}, found {found:#}", vector.expected))
}

#[test]
fn every_ledger_gives_its_expected_findings_in_any_order_of_arrival() {
    for (name, vector) in VECTORS.iter() {
        assert_eq!(difference(vector, &vector.entries), None, "{name}");
        for seed in 0..rng::cases("LEDGER_ORDERS", if has_time() { 3 } else { 1 }) {
            let order = other_order(&vector.entries, &mut Rng::new(seed));
            assert_eq!(
                difference(vector, order),
                None,
                "{name}, in the order of seed {seed}"
            );
        }
    }
}

/// The first half of the entries is written to bytes and read again, as a snapshot does it.
#[test]
#[ignore = "takes long"]
fn every_ledger_gives_its_expected_findings_through_a_snapshot() {
    for (name, vector) in VECTORS.iter() {
        let (early, late) = vector.entries.split_at(vector.entries.len().div_ceil(2));
        let mut tally = Tally::from_bytes(tally_of(early).to_bytes()).unwrap();
        for raw in late {
            tally.insert(parse(raw).unwrap(), lab::oid_of(raw)).unwrap();
        }
        let whole = Tally::from_bytes(tally.to_bytes()).unwrap();
        assert_eq!(expected(&whole), vector.expected, "{name}");
    }
}

/// An entry that comes twice, or before its parents, changes nothing.
#[test]
#[ignore = "takes long"]
fn entries_that_come_twice_or_too_early_change_nothing() {
    for (name, vector) in VECTORS.iter() {
        let mut tally = tally_of(&vector.entries[..1]);
        let entries = vector.entries.iter().rev();
        let mut waiting: Vec<_> = entries
            .map(|raw| (parse(raw).unwrap(), lab::oid_of(raw)))
            .collect();
        while !waiting.is_empty() {
            waiting.retain(|(entry, oid)| {
                let mut take = || tally.insert(entry.clone(), *oid);
                take().and(take()).is_err()
            });
        }
        assert_eq!(expected(&tally), vector.expected, "{name}");
    }
}

/// The convictions without their entries, because several pairs of votes can prove the same fault.
fn convictions(expected: &Value) -> BTreeSet<String> {
    let convicts = |e: &Value| json!([e["member"], e["rule"], e["charter"], e["slot"]]).to_string();
    expected["evidence"]
        .as_array()
        .unwrap()
        .iter()
        .map(convicts)
        .collect()
}

fn texts(expected: &Value, list: &str, field: Option<&str>) -> BTreeSet<String> {
    let text = |item: &Value| field.map_or(item, |field| &item[field]).to_string();
    expected[list]
        .as_array()
        .unwrap()
        .iter()
        .map(text)
        .collect()
}

/// The kinds of findings that the smaller ledger has and the larger one lacks. `entries` are those
/// of the smaller ledger.
fn taken_back(less: &Value, more: &Value, entries: &BTreeSet<EntryId>) -> Vec<&'static str> {
    let known = |d: &&Value| entries.contains(&d["entry"].as_str().unwrap().parse().unwrap());
    let verdicts = |e: &Value| {
        e["discounted"]
            .as_array()
            .unwrap()
            .iter()
            .filter(known)
            .cloned()
            .collect::<Vec<_>>()
    };
    let decided = |e: &Value| texts(e, "decisions", Some("proposal"));
    let broken = |e: &Value| texts(e, "broken", None);
    let stands = [
        ("verdict", verdicts(less) == verdicts(more)),
        ("decision", decided(less).is_subset(&decided(more))),
        ("broken slot", broken(less).is_subset(&broken(more))),
        (
            "conviction",
            convictions(less).is_subset(&convictions(more)),
        ),
    ];
    stands
        .into_iter()
        .filter(|(_, stands)| !stands)
        .map(|(what, _)| what)
        .collect()
}

fn ids<'a>(entries: impl IntoIterator<Item = &'a Vec<u8>>) -> BTreeSet<EntryId> {
    entries
        .into_iter()
        .map(|raw| parse(raw).unwrap().id)
        .collect()
}

#[test]
#[ignore = "takes long"]
fn more_entries_undo_no_finding() {
    for (name, vector) in VECTORS.iter() {
        let order = other_order(&vector.entries, &mut Rng::new(7));
        let (mut tally, mut known) = (tally_of(order[..1].iter().copied()), BTreeSet::new());
        for raw in order.into_iter().skip(1) {
            let entry = parse(raw).unwrap();
            known.insert(entry.id);
            tally.insert(entry, lab::oid_of(raw)).unwrap();
            let less = expected(&tally);
            if less.get("upgrade").is_none() && vector.expected.get("upgrade").is_none() {
                let taken = taken_back(&less, &vector.expected, &known);
                assert!(
                    taken.is_empty(),
                    "{name}, after {} entries: {taken:?}",
                    known.len()
                );
            }
        }
    }
}

#[test]
fn the_larger_ledger_of_the_monotonicity_pair_only_adds_findings() {
    let [less, more] =
        ["less", "more"].map(|size| &VECTORS[&format!("section-7-monotonicity-{size}-kept")]);
    assert!(
        ids(&less.entries).is_subset(&ids(&more.entries))
            && less.entries.len() < more.entries.len()
    );
    assert!(taken_back(&less.expected, &more.expected, &ids(&less.entries)).is_empty());
    let mut other_way = taken_back(&more.expected, &less.expected, &ids(&less.entries));
    other_way.sort();
    assert_eq!(
        other_way,
        ["conviction", "decision"],
        "the larger ledger adds a decision and a conviction"
    );
}

/// A slot with two decisions names at least 2q - n members.
#[test]
fn a_broken_slot_convicts_as_many_as_two_quorums_share() {
    let mut seen = 0;
    for (name, vector) in VECTORS
        .iter()
        .filter(|(_, v)| v.expected["broken"] != json!([]))
    {
        let tally = tally_of(&vector.entries);
        let Some(first) = tally.dag().charter(tally.dag().ledger()) else {
            panic!("{name} has a charter")
        };
        let least = first.charter.threshold().culprits();
        if vector.expected.get("upgrade").is_none() {
            let convicted: BTreeSet<_> = tally.evidence().into_iter().map(|e| e.member).collect();
            assert!(
                convicted.len() >= least && least > 0,
                "{name} names {convicted:?}"
            );
            seen += 1;
        }
    }
    assert!(seen > 5, "{seen} broken slots");
}

/// Each decision has q signatures over the same bytes. They convince somebody who has no clone.
#[test]
fn the_precommits_of_every_decision_are_a_certificate() {
    let mut seen = 0;
    for (name, vector) in VECTORS.iter() {
        let tally = tally_of(&vector.entries);
        let ids: Vec<_> = tally.proposals().map(|p| p.id).collect();
        for decision in ids.into_iter().filter_map(|id| tally.decision(id)) {
            let body =
                agreement_statement(&tally, decision.charter, decision.proposal, decision.round)
                    .unwrap();
            let electorate = &tally.dag().charter(decision.charter).unwrap().charter;
            let signed = decision.precommits.iter().filter(|(member, entry)| {
                let signature = signature_in(&tally, **entry, (decision.proposal, decision.round));
                electorate
                    .member(member)
                    .unwrap()
                    .key
                    .verifies(&pre_authentication_encoding(&body), &signature)
            });
            assert!(
                signed.count() >= electorate.threshold().q,
                "{name}: {}",
                decision.proposal
            );
            seen += 1;
        }
    }
    assert!(seen > 50, "{seen} decisions");
}

fn signature_in(tally: &Tally, entry: EntryId, vote: (EntryId, Round)) -> [u8; 64] {
    let entry = tally.dag().entry(tally.dag().find(entry).unwrap());
    let signature = |s: &Statement| match s {
        Statement::Precommit(p) if (p.proposal, p.round) == vote => Some(p.signature),
        _ => None,
    };
    entry.statements.iter().find_map(signature).unwrap()
}

// ---------------------------------------------------------------- a wrong expectation is noticed

/// Copies of the expectation, each with one change.
fn falsified(expected: &Value) -> Vec<Value> {
    let mut all = vec![];
    let fields = expected.as_object().unwrap();
    for (field, value) in fields {
        let mut without = expected.clone();
        match value {
            Value::Array(items) if items.is_empty() => without[field] = json!(["something"]),
            Value::Array(_) => drop(without[field].as_array_mut().unwrap().pop()),
            _ => without[field] = json!(EntryId::of(b"another")),
        }
        all.push(without);
        for item in value
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_object)
            .flat_map(|item| item.keys())
        {
            let mut other = expected.clone();
            other[field][0][item] = json!("another");
            all.push(other);
        }
    }
    all
}

#[test]
fn a_false_expectation_is_noticed() {
    for (name, vector) in VECTORS.iter() {
        let found = expected(&tally_of(&vector.entries));
        assert_eq!(found, vector.expected, "{name}");
        for falsified in falsified(&vector.expected) {
            assert_ne!(found, falsified, "{name}");
        }
    }
}

/// The rules that decide whether a statement counts.
///
/// The other mutations are missing here. The guide, patience and relaying are duties, and no
/// verdict depends on them. A quorum that is too low makes the entry with its charter invalid.
#[cfg(debug_assertions)]
const OF_VALIDITY: [Mutation; 18] = [
    Mutation::Approvals,
    Mutation::PrevoteQuorum,
    Mutation::PrecommitsOfOneRound,
    Mutation::MonotoneRounds,
    Mutation::OneVoteARound,
    Mutation::Lock,
    Mutation::UnlockByLater,
    Mutation::UnlockByQuorum,
    Mutation::UnlockByOneRound,
    Mutation::Entering,
    Mutation::Freeze,
    Mutation::HandOver,
    Mutation::RoundInStatement,
    Mutation::CitedAnswer,
    Mutation::ChecksOnBatches,
    Mutation::EarlierAuthors,
    Mutation::AuthorOfVersions,
    Mutation::OverrideUnderBoth,
];

/// Without any one of these rules, the program gives other findings for some ledger.
#[cfg(debug_assertions)]
#[test]
#[ignore = "takes long"]
fn each_missing_rule_changes_the_findings_of_some_ledger() {
    let is_noticed = || {
        VECTORS
            .values()
            .any(|vector| difference(vector, &vector.entries).is_some())
    };
    for mutation in OF_VALIDITY {
        let _active = mutation.activate();
        assert!(is_noticed(), "no ledger shows what {mutation:?} is for");
    }
    for mutation in [
        LaterMutation::ApprovalRule,
        LaterMutation::RuleUnderBoth,
        LaterMutation::LowerChangeFirst,
    ] {
        let _active = mutation.activate();
        assert!(is_noticed(), "no ledger shows what {mutation:?} is for");
    }
}

// ---------------------------------------------------------------- every rule and code has a ledger

/// Every rule of evidence. The `match` does not compile when a new rule is missing here.
fn evidence_rules() -> [EvidenceRule; 3] {
    match EvidenceRule::Equivocation {
        EvidenceRule::Equivocation
        | EvidenceRule::LockViolation
        | EvidenceRule::FreezeViolation => {}
    }
    [
        EvidenceRule::Equivocation,
        EvidenceRule::LockViolation,
        EvidenceRule::FreezeViolation,
    ]
}

fn text_of(rule: EvidenceRule) -> String {
    json!(rule).as_str().unwrap().to_owned()
}

/// Whether a ledger is missing that keeps the rule, or one that breaks it.
fn lacks(rule: &Rule, vectors: &BTreeMap<String, LedgerVector>) -> Vec<String> {
    let shown = |kept| {
        vectors
            .values()
            .any(|v| v.rule == rule.name && v.kept == kept)
    };
    let mut lacks = vec![];
    if !shown(true) {
        lacks.push(format!("rule {} kept", rule.name));
    }
    if rule.breakable != shown(false) {
        lacks.push(format!("rule {} broken, or it is breakable", rule.name));
    }
    lacks
}

/// The kinds of faults, and the reason codes of convicting votes, that no ledger shows.
fn faults_without_vector(vectors: &BTreeMap<String, LedgerVector>) -> Vec<String> {
    let listed = vectors
        .keys()
        .filter_map(|name| FAULTS[name]["faults"].as_array())
        .flatten();
    let listed: Vec<_> = listed
        .map(|fault| (fault["kind"].clone(), fault["code"].clone()))
        .collect();
    let shown = |kind: FaultKind, code: Option<DiscountReason>| {
        listed
            .iter()
            .any(|(k, c)| *k == kind.code() && code.is_none_or(|code| *c == code.code()))
    };
    let kinds = FaultKind::ALL
        .into_iter()
        .filter(|kind| !shown(*kind, None))
        .map(|kind| format!("fault {}", kind.code()));
    let codes = DiscountReason::ALL
        .into_iter()
        .filter_map(|code| Some((FaultKind::of_vote(code)?.0, code)))
        .filter(|(kind, code)| !shown(*kind, Some(*code)));
    kinds
        .chain(codes.map(|(kind, code)| format!("fault {}, {}", kind.code(), code.code())))
        .collect()
}

/// Everything that no ledger shows: rules kept or broken, reason codes, evidence, faults, an
/// upgrade.
fn without_vector(vectors: &BTreeMap<String, LedgerVector>) -> Vec<String> {
    let occurs = |list: &str, field: &str, text: &str| {
        let items = vectors
            .values()
            .filter_map(|v| v.expected[list].as_array())
            .flatten();
        items.into_iter().any(|item| item[field] == text)
    };
    let mut missing: Vec<_> = RULES.iter().flat_map(|rule| lacks(rule, vectors)).collect();
    let reasons = DiscountReason::ALL.iter().map(|reason| reason.code());
    missing.extend(
        reasons
            .filter(|code| !occurs("discounted", "reason", code))
            .map(str::to_owned),
    );
    let evidence = evidence_rules().map(text_of).into_iter();
    missing.extend(evidence.filter(|rule| !occurs("evidence", "rule", rule)));
    missing.extend(faults_without_vector(vectors));
    if !vectors
        .values()
        .any(|v| v.expected.get("upgrade").is_some())
    {
        missing.push("UPGRADE_NEEDED".to_owned());
    }
    missing
}

#[test]
fn every_rule_and_every_reason_code_has_a_ledger() {
    assert_eq!(without_vector(&VECTORS), Vec::<String>::new());
}

#[test]
fn every_reason_to_refuse_bytes_has_a_vector() {
    let files = fs::read_dir(spec().join("vectors/invalid"))
        .unwrap()
        .map(|found| found.unwrap().file_name());
    let names: Vec<_> = files
        .filter_map(|name| Some(name.to_str()?.strip_suffix(".entry")?.to_owned()))
        .collect();
    for code in RejectReason::ALL.map(RejectReason::code) {
        assert!(
            names
                .iter()
                .any(|name| name.split('-').next() == Some(code)),
            "{code} has no entry"
        );
    }
}

/// Leaves out the ledgers of each rule, code and kind of fault in turn. `without_vector` must
/// notice.
#[test]
#[ignore = "takes long"]
fn a_missing_ledger_is_noticed() {
    let kept = |keep: &dyn Fn(&str, &LedgerVector) -> bool| {
        let kept: BTreeMap<_, _> = VECTORS
            .iter()
            .filter(|(n, v)| keep(n, v))
            .map(|(n, v)| (n.clone(), v.clone()))
            .collect();
        without_vector(&kept)
    };
    let keeping = |keep: &dyn Fn(&LedgerVector) -> bool| kept(&|_, vector| keep(vector));
    for rule in RULES {
        let missed = keeping(&|v| v.rule != rule.name);
        assert!(
            missed.contains(&format!("rule {} kept", rule.name)),
            "{}",
            rule.name
        );
        let missed = keeping(&|v| v.rule != rule.name || v.kept);
        assert_eq!(
            missed
                .iter()
                .any(|m| m.starts_with(&format!("rule {} broken", rule.name))),
            rule.breakable
        );
    }
    let codes = DiscountReason::ALL.map(|r| r.code().to_owned());
    for text in codes
        .into_iter()
        .chain(evidence_rules().map(text_of))
        .chain(["upgrade".to_owned()])
    {
        let missed = keeping(&|v| !v.expected.to_string().contains(&format!("\"{text}\"")));
        let text = if text == "upgrade" {
            "UPGRADE_NEEDED"
        } else {
            text.as_str()
        };
        assert!(missed.iter().any(|m| m == text), "{text}");
    }
    for kind in FaultKind::ALL.map(FaultKind::code) {
        let missed = kept(&|name, _| !FAULTS[name].to_string().contains(&format!("\"{kind}\"")));
        assert!(missed.contains(&format!("fault {kind}")), "{kind}");
    }
}

#[test]
fn every_ledger_is_named_for_the_rule_that_it_shows() {
    for (name, vector) in VECTORS.iter() {
        assert!(
            RULES.iter().any(|rule| rule.name == vector.rule),
            "{name}: {} is no rule",
            vector.rule
        );
        let plain = rules::file_name(&vector.rule, "", vector.kept);
        let (stem, ending) = plain.rsplit_once('-').unwrap();
        let fits = name
            .strip_prefix(stem)
            .is_some_and(|rest| rest.starts_with('-') && rest.ends_with(ending));
        assert!(fits, "{name} shows {plain}");
    }
}

// ---------------------------------------------------------------- the rules are those of the page

/// The text of the pages with rules, with each line break replaced by a space.
fn page() -> String {
    let text = [
        "deciding.md",
        "charter.md",
        "duties.md",
        "pull-requests.md",
        "approvals.md",
        "stacks.md",
        "trust.md",
    ]
    .map(|page| fs::read_to_string(spec().join(page)).unwrap())
    .concat();
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Every text between `from` and the next `to`.
fn marked<'a>(text: &'a str, from: &str, to: &str) -> Vec<&'a str> {
    text.split(from)
        .skip(1)
        .filter_map(|rest| Some(rest.split_once(to)?.0))
        .collect()
}

#[test]
fn the_page_contains_the_words_of_every_listed_rule() {
    let page = page();
    for rule in RULES {
        assert!(
            page.contains(rule.words),
            "{}: the page does not say {:?}",
            rule.name,
            rule.words
        );
    }
    let (_, rules) = page.split_once(" ## 3. ").unwrap();
    let rules = rules.split(" ## 4. ").next().unwrap();
    let numbers = marked(rules, "**Rule ", ",");
    assert_eq!(numbers, ["1", "2", "3", "4", "5a", "6", "7"]);
    for number in numbers {
        assert!(
            RULES
                .iter()
                .any(|r| r.name.starts_with(&format!("{number},"))),
            "rule {number} is not in the list"
        );
    }
}

/// Each reason code in sections 2 and 3 of the page also occurs in the words of a listed rule.
#[test]
fn every_code_on_the_page_belongs_to_a_rule_of_the_list() {
    let page = page();
    let (_, sections) = page.split_once(" ## 2. ").unwrap();
    let sections = sections.split(" ## 4. ").next().unwrap();
    let mentioned: BTreeSet<_> = DiscountReason::ALL
        .iter()
        .map(|r| r.code())
        .filter(|c| sections.contains(c))
        .collect();
    let listed = |code: &&str| RULES.iter().any(|rule| rule.words.contains(code));
    assert_eq!(
        mentioned.len(),
        DiscountReason::ALL.len(),
        "sections 2 and 3 give every code"
    );
    let unlisted: Vec<_> = mentioned.into_iter().filter(|code| !listed(code)).collect();
    assert_eq!(unlisted, Vec::<&str>::new());
}
