//! The rules that whole ledgers keep and break, each with the words of `ledger-spec/`
//! that state it.

/// A rule, by the name that vectors give it.
pub struct Rule {
    /// The number of the rule or the section, and a word for the part of it.
    pub name: &'static str,
    /// The words of the page that state the rule. Line breaks do not matter.
    pub words: &'static str,
    /// Whether a member can break the rule. A rule for verifiers only cannot be broken.
    pub breakable: bool,
}

const fn rule(name: &'static str, words: &'static str) -> Rule {
    Rule {
        name,
        words,
        breakable: true,
    }
}

const fn of_verifiers(name: &'static str, words: &'static str) -> Rule {
    Rule {
        name,
        words,
        breakable: false,
    }
}

/// All of them, in the order of the page.
pub const RULES: &[Rule] = &[
    rule(
        "section 1, known",
        "among its ancestors, earlier statements of the same entry included",
    ),
    rule(
        "section 2, root",
        "go back through C's lineage as long as the charters protect the ref; the root is the last charter reached",
    ),
    rule(
        "section 2, charter decided",
        "Every statement must have its entry's charter decided (CHARTER_NOT_DECIDED)",
    ),
    rule(
        "section 2, known proposal",
        "must know the proposal that it names, and that proposal must be valid (UNKNOWN_PROPOSAL)",
    ),
    rule(
        "section 2, protected ref",
        "Its charter protects the ref (NOT_PROTECTED)",
    ),
    rule(
        "section 2, base",
        "proposal of the same ref and root (WRONG_BASE). - A `base` other than the root is decided by votes known to the `propose` (BASE_NOT_DECIDED)",
    ),
    rule(
        "section 2, successor",
        "A `propose-charter` is valid if its charter is decided and the proposed charter may follow its base (NOT_A_SUCCESSOR;",
    ),
    rule(
        "section 2, version",
        "Once such a charter is decided, a verifier of this version stops with UPGRADE_NEEDED and gives no verdict",
    ),
    rule(
        "section 2, cited answer",
        "Each answer in `because` is a valid `propose-answer`, decided by votes known to the `propose` (ANSWER_NOT_DECIDED).",
    ),
    rule(
        "section 2, renewal",
        "A renewal meets the conditions of \"Renewals\" below (NOT_A_RENEWAL)",
    ),
    rule(
        "section 2, batch",
        "A batch meets the conditions of \"Batches\" below (NOT_A_BATCH)",
    ),
    rule(
        "section 2, question",
        "Its `question` is a valid, known `ask` (UNKNOWN_QUESTION).",
    ),
    rule(
        "section 2, approval by a voter",
        "It counts for the quorum if the member votes under that charter.",
    ),
    rule(
        "section 2, own approval",
        "An approval that counts for neither has the code OWN_APPROVAL if the member votes",
    ),
    rule(
        "section 2, approval for a requirement",
        "It counts for a requirement that the proposal touches if the member is one of its holders.",
    ),
    rule(
        "section 2, check",
        "if that charter has a check of this name and the member is one of its holders (NOT_A_REPORTER)",
    ),
    rule(
        "section 2, acceptance by a requirement",
        "For each requirement that P touches, approvals of P that count for it under C.",
    ),
    rule(
        "section 2, acceptance by a check",
        "For each check that P touches, reports that it has passed on P itself, made under C.",
    ),
    rule(
        "section 2, acceptance of a charter",
        "A charter proposal touches the requirements of C with `charter`.",
    ),
    rule(
        "section 2, earlier approval",
        "They count under C as if they had been made under C. But for the quorum the member must also vote under E.",
    ),
    rule(
        "section 2, acceptance under another charter",
        "Both charters must have the same requirements and checks",
    ),
    rule(
        "section 2, charter of an approval",
        "Without `carry_over` in C, only approvals of P itself that were made under C are meant in 1 and 2.",
    ),
    rule(
        "section 2, reviews",
        "Reviews exclude nothing: a member may approve two rivals. `reject`, `abstain` and `withdraw` are **opinions**",
    ),
    rule(
        "section 2, withdrawal",
        "Only the proposer may withdraw (NOT_THE_PROPOSER)",
    ),
    rule(
        "section 2, rivals",
        "Proposals for one slot are rivals. At most one is decided.",
    ),
    rule(
        "section 3, slot of a ref",
        "for a ref, its root under C is the root of P (NOT_PROTECTED)",
    ),
    rule(
        "section 3, slot of a charter",
        "for the charter, S's base is C (WRONG_BASE)",
    ),
    rule("section 3, voter", "The member votes under C (NOT_A_VOTER)"),
    rule("1, acceptance", "in any round: P is accepted under C;"),
    rule(
        "1, earlier quorum",
        "in a later round: a prevote quorum for P in one round below r is known;",
    ),
    rule(
        "1, lock or handed down",
        "A prevote must have at least one of these supports (NOT_APPROVED)",
    ),
    rule(
        "2, prevote quorum",
        "A prevote quorum for P in round r itself is known (NO_PREVOTE_QUORUM)",
    ),
    rule(
        "2, signature",
        "The signature of section 6 verifies (BAD_AGREEMENT_SIGNATURE)",
    ),
    rule(
        "3, quorum",
        "P is decided under C by valid precommits for P by q members",
    ),
    rule(
        "3, one round",
        "all of one round. Votes are never gathered across rounds",
    ),
    rule(
        "3, one charter",
        "Votes are never gathered across rounds or charters.",
    ),
    rule(
        "4, no round back",
        "None of them is of a round above r (ROUND_WENT_BACK)",
    ),
    rule(
        "4, one proposal",
        "None of round r and the same phase is for another proposal (SECOND_VOTE). The same vote twice is no fault",
    ),
    rule(
        "4, lock",
        "must know a prevote quorum for P in one round above the lock's and below r (LOCKED)",
    ),
    rule(
        "4, several locks",
        "on separate branches; then each of them is its lock",
    ),
    rule(
        "4, separate branches",
        "Votes of one member on separate branches, neither known to the other, each count for their own proposal.",
    ),
    rule(
        "5a, entering",
        "must know valid votes of round r - 1 by q members (ROUND_NOT_ENTERED)",
    ),
    rule(
        "6, freeze",
        "is known, whether or not it counts, the member's votes under C in other slots do not count (FROZEN)",
    ),
    rule(
        "6, decision stands",
        "A vote for another proposal does not count (SLOT_DECIDED). A prevote for the decided proposal needs no new approval",
    ),
    rule("6, handed down", "Its proposal is **handed down**"),
    rule(
        "6, release",
        "A prevote for P needs valid prevotes for P by q members, under C, all of one round below r (HANDED_DOWN)",
    ),
    rule("6, latest charter", "Take the quorum of the latest charter"),
    rule("6, highest round", "and, within it, of the highest round"),
    rule(
        "6, latest decision",
        "The first charter with any decision of S is taken",
    ),
    rule(
        "6, lowest round",
        "of its decisions the one of the lowest round",
    ),
    rule("6, lowest id", "Of several in one round the lowest id"),
    rule("6, rounds", "Rounds start at 0 under each charter."),
    rule(
        "7, equivocation",
        "(i) *equivocation*: the same round and phase, different proposals",
    ),
    rule(
        "7, lock violation",
        "(ii) *lock violation*: a precommit (v, r) and, for another w and s > r, a prevote (w, s)",
    ),
    rule(
        "7, freeze violation",
        "(iii) *freeze violation*: a precommit in (charter, C) and a vote under C in another slot. The vote is not known to the precommit",
    ),
    rule(
        "7, any vote",
        "Votes of members that are not voting members are votes here too. A vote whose charter is not decided by votes known to it is not a vote here",
    ),
    of_verifiers(
        "7, no verdict",
        "Evidence names a member and changes no verdict.",
    ),
    rule(
        "section 4, charter in force",
        "a slot decided twice puts neither in force",
    ),
    of_verifiers(
        "section 4, every decision",
        "Every decided proposal is reported, on whatever chain.",
    ),
    of_verifiers(
        "section 4, earliest",
        "Then the earliest charter and its lowest round are named.",
    ),
    rule(
        "section 4, broken slot",
        "A slot with two decisions is a failure wherever it is. It is also a failure when its ref is no longer protected.",
    ),
    rule(
        "section 6, entry",
        "A bare signature without its entry is no vote.",
    ),
    of_verifiers(
        "section 7, monotonicity",
        "**Monotonicity.** Verdicts on statements never change",
    ),
    rule(
        "section 2, older charter",
        "The lineage of E must be at least as long as that of the charter of P's first version",
    ),
    rule(
        "version 2, upgrade",
        "An *upgrade* is a newer charter that equals its base",
    ),
    rule(
        "version 2, cited answer",
        "Its `because` must not be empty (NO_ANSWER_CITED)",
    ),
    rule(
        "version 2, same steps",
        "They have the same `lines`, and `answer` for the same requirements",
    ),
    rule("version 2, batch", "has passed on B itself"),
    rule(
        "version 2, earlier author",
        "if that statement knows an earlier proposal from its own fault domain",
    ),
    rule(
        "version 2, comment",
        "A `comment` has the fields `proposal` and `text`",
    ),
    rule("version 2, tag", "**Tags in agreements.**"),
    rule("version 3, upgrade", "`v` is one higher"),
    rule("version 3, same steps", "`lines_except` and `lists`"),
    rule("version 3, renewal", "*by its own member*"),
    rule("version 3, author", "The *author* of every version"),
    rule(
        "version 3, withdrawal",
        "and so may the author (NOT_THE_PROPOSER)",
    ),
    rule(
        "version 3, amendment",
        "whether or not that approval counts (NO_APPROVAL)",
    ),
    rule(
        "version 3, overrider",
        "holds `override` under its charter (NOT_AN_OVERRIDER)",
    ),
    rule("version 3, override", "holds `override` under C too"),
    of_verifiers("version 3, objection", "No rule of validity reads them"),
    rule(
        "version 4, upgrade",
        "The upgrade adds the first value of `forge`",
    ),
    rule(
        "version 4, root",
        "have the same item for it in `branches` as C",
    ),
    of_verifiers("version 4, slot", "*the proposal's own id* as its base"),
    rule("version 4, base", "`base` must be the ref's root"),
    rule(
        "version 4, no renewal",
        "`renews` must be `null` (NOT_A_RENEWAL)",
    ),
    rule(
        "version 4, no batch",
        "must not have `carries` (NOT_A_BATCH)",
    ),
    rule("version 4, account", "**The author's account.**"),
    rule(
        "version 4, earlier author",
        "is never an *earlier proposal*",
    ),
    rule(
        "version 4, proposal of statement",
        "must be a forge proposal (NOT_PROTECTED)",
    ),
    rule("version 4, tip", "P is accepted at the statement"),
    rule(
        "version 4, signer",
        "The member is an owner (NOT_AN_OVERRIDER)",
    ),
    of_verifiers("version 4, judgement", "They are judgements, not votes"),
    rule(
        "version 4, agreement",
        "`predicateType` is `urn:git-quorum:clearance:v1`",
    ),
    rule(
        "version 5, upgrade",
        "A charter of version 5 has the field `approval`",
    ),
    rule(
        "version 5, rule",
        "It needs approvals that *count for the rule*, or an override",
    ),
    rule(
        "version 5, author",
        "has the code OWN_APPROVAL if its member holds the rule",
    ),
    rule(
        "version 5, subject",
        "`charter` is the *approval rule* for proposals of charters",
    ),
    rule(
        "version 5, earlier charter",
        "counts only if its member also holds the rule that E has",
    ),
    rule(
        "version 5, stack",
        "A stacked proposal is valid only if all of this holds too",
    ),
    rule(
        "version 5, stack depth",
        "At most 16 proposals are *below* P",
    ),
    rule("version 5, stack without votes", "No vote for P counts"),
    rule(
        "version 5, lower change",
        "or one of the decisions on the way to it, brings L",
    ),
    rule(
        "version 5, ground",
        "P's ground takes the place of the first version's slot",
    ),
    rule(
        "version 6, upgrade",
        "An *upgrade* is a newer charter that equals its base",
    ),
    rule("version 6, exempt", "An exempt proposal meets condition 1"),
    rule(
        "version 6, same trust",
        "only if they also have the same `trusted` and the same `except`",
    ),
    rule(
        "version 6, carried",
        "The parts of a batch are judged one by one",
    ),
];

/// The name of a vector's file, without its ending.
pub fn file_name(rule: &str, variant: &str, kept: bool) -> String {
    assert!(
        RULES.iter().any(|r| r.name == rule),
        "{rule} is no rule of the list"
    );
    let prefix = if rule.starts_with("section") || rule.starts_with("version") {
        ""
    } else {
        "rule "
    };
    let variant = if variant.is_empty() {
        String::new()
    } else {
        format!(" {variant}")
    };
    let kept = if kept { "kept" } else { "broken" };
    format!("{prefix}{rule}{variant} {kept}")
        .replace(',', "")
        .replace(' ', "-")
}
