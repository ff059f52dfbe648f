//! The rules of format versions 4 and 5 in the second verifier, for `second_verifier.rs`. Each item has the
//! code of a rule, and the code that replaces the rule.
#![cfg(unix)]

/// Rules about entries and verdicts.
pub const BROKEN_IN_VERSION_4: &[(&str, &str)] = &[
    // The charter.
    ("accounts == sorted(set(accounts))", "True"),
    ("item[\"member\"] in members for", "True for"),
    ("refs == sorted(set(refs))", "True"),
    (
        "ref.startswith(\"refs/heads/\") for ref in refs",
        "True for ref in refs",
    ),
    ("covers_ref(protect, ref) for", "True for"),
    ("is_zero(item[\"start\"]) for", "False for"),
    ("earlier.starts.get(ref) == self.starts.get(ref)", "True"),
    (
        "earlier.starts.get(ref) == self.starts.get(ref)",
        "(ref in earlier.starts) == (ref in self.starts)",
    ),
    // The form of the statements.
    ("FORGE_KINDS or version >= 4", "FORGE_KINDS or version >= 3"),
    ("said.get(\"number\") != 0", "True"),
    ("len(authors) <= 256", "True"),
    ("len(paths) <= 64", "True"),
    ("check_text(said[\"login\"], 1, 200)", "pass"),
    ("check_text(said[\"url\"], 1, 1024)", "pass"),
    ("any(map(is_zero, object_ids(said)))", "False"),
    ("authors == sorted(authors)", "True"),
    (
        "authors == sorted(authors)",
        "authors == sorted(set(authors))",
    ),
    ("paths == sorted(set(paths))", "True"),
    ("said[\"before\"] != said[\"after\"]", "True"),
    (
        "(said[\"proposal\"] is None) == (said[\"head\"] is None)",
        "True",
    ),
    ("said[\"to\"] is not None or paths != []", "True"),
    ("said[\"from\"] is not None or paths == []", "True"),
    (", head.get(\"tree\")]", "]"),
    ("place == 1 and statements", "statements"),
    (" and statements[0][\"kind\"] == \"propose\"", ""),
    // Forge proposals.
    ("at.said[\"base\"] == at.root", "True"),
    ("None not in (at.said[\"from\"], at.said[\"to\"])", "True"),
    ("need(not at.said[\"rewrite\"],", "need(True,"),
    (
        "not at.for_forge and self.is_renewal(at)",
        "at.for_forge or self.is_renewal(at)",
    ),
    (
        "not at.for_forge and self.is_batch(at)",
        "at.for_forge or self.is_batch(at)",
    ),
    (
        "Slot(said[\"ref\"], entry.id)",
        "Slot(said[\"ref\"], said[\"base\"])",
    ),
    (
        "if proposed.request and proposed.request",
        "if False and proposed.request",
    ),
    (" and other.request is None", ""),
    (
        "other.request is None and said",
        "not any(map(names_request, other.entry.payload[\"statements\"])) and said",
    ),
    ("\"clearance\" if proposed.for_forge else ", ""),
    (" and not proposed.for_forge", ""),
    // When the statements count.
    ("need(self.proposals[at.proposal].for_forge,", "need(True,"),
    ("at.said[\"ref\"] in charter.starts,", "True,"),
    (
        "at.member in charter.voters, \"NOT_A_VOTER\", \"a tip without",
        "True, \"NOT_A_VOTER\", \"a tip without",
    ),
    ("at.said[\"ref\"] == proposed.said[\"ref\"]", "True"),
    (
        "charter.root(proposed.said[\"ref\"]) == proposed.root",
        "True",
    ),
    (
        "at.member in charter.voters, \"NOT_A_VOTER\", \"a tip with a",
        "True, \"NOT_A_VOTER\", \"a tip with a",
    ),
    ("need(self.accepted(at, at.proposal),", "need(True,"),
    (
        "at.member in charter.voters, \"NOT_A_VOTER\", \"a revocation",
        "True, \"NOT_A_VOTER\", \"a revocation",
    ),
    (
        "at.kind in (\"revoke\", \"acknowledge\")",
        "at.kind == \"revoke\"",
    ),
    (
        "at.kind in (\"revoke\", \"acknowledge\")",
        "at.kind == \"acknowledge\"",
    ),
];

/// Rules of the walk.
pub const BROKEN_WALKS: &[(&str, &str)] = &[
    // The eight conditions of a receipt.
    ("if not self.period.is_cleared(proposal):", "if False:"),
    (
        "if self.branch.is_at_most(tip.said[\"commit\"], b)]",
        "if True]",
    ),
    ("if not from_quorum(early):", "if False:"),
    ("if lists(tip, commits)]", "if True]"),
    (" or any(map(self.is_seen, commits[:-1]))", ""),
    ("self.is_vetoed(receipt, proposal, listing) or ", ""),
    (" or self.is_revoked(receipt)", ""),
    (
        "if not self.branch.is_at_most(proposal.said[\"from\"], b):",
        "if False:",
    ),
    ("if not self.matches(proposal):", "if False:"),
    (
        "self.merged_onto(proposal, receipt.before) == commits[-1].tree",
        "True",
    ),
    (
        "codes[receipt] = Fit.NOT_ON_BRANCH",
        "codes[receipt] = Fit.TREE_DIFFERS",
    ),
    ("return Fit.NOT_ON_BRANCH", "return Fit.TREE_DIFFERS"),
    // Counting voters, and the statements that a walk reads.
    (
        "len(members) >= charter.q for",
        "len(members) >= charter.q - 1 for",
    ),
    (
        ">= charter.least_quorum for",
        ">= charter.least_quorum - 1 for",
    ),
    (
        "members[statement.charter].add(statement.member)",
        "members[statement.charter].add(statement.entry.id)",
    ),
    (
        "members[statement.charter].add",
        "members[next(iter(members), statement.charter)].add",
    ),
    ("if statement.charter not in self.charters:", "if False:"),
    ("receipt.proposal]) <= 4", "receipt.proposal]) <= 5"),
    ("receipt.proposal]) <= 4", "receipt.proposal]) <= 3"),
    ("if self.is_cleared(first):", "if first.for_forge:"),
    (
        "if self.is_cleared(first):",
        "if self.is_cleared(first) and len(ranges[said.member, receipt.proposal]) <= 4:",
    ),
    // Commits and ranges.
    (
        "                break\n            parent =",
        "                continue\n            parent =",
    ),
    (
        "Counter(commit.author_digest() for commit in commits)",
        "Counter({commit.author_digest() for commit in commits})",
    ),
    // Revocations and vetoes.
    (
        "for said in revocations if not self.is_too_late(said, receipt))",
        "for said in revocations)",
    ),
    (
        "self.branch.is_at_least(revoke.said[\"commit\"], self.branch.positions[receipt.after])",
        "not self.branch.is_at_most(revoke.said[\"commit\"], self.branch.positions[receipt.after] - 1)",
    ),
    (
        "is_about and not self.is_too_late(veto, receipt)",
        "is_about",
    ),
    (" or same_change(vetoed, proposal)", ""),
    (" or same_request(vetoed, proposal)", ""),
    ("if any(map(tip.knows, reviews))", "if reviews"),
    ("if any(map(tip.knows, reviews))", "if False"),
    ("in later if self.has_authority(review)", "in later"),
    (
        "said.said[\"veto\"] and self.has_authority(said)",
        "said.said[\"veto\"]",
    ),
    (
        "removal is None or self.ledger.proposals[removal.id].knows(statement)",
        "removal is None",
    ),
    // Matching and merging.
    ("if new.parents != [old.oid]:", "if False:"),
    ("said[\"change\"] == change.digest", "True"),
    ("said[\"state\"] == state.hexdigest()", "True"),
    ("is_synthetic(new, old, said[\"title\"])", "True"),
    ("proposal.request is None or is_synthetic", "is_synthetic"),
    (
        "if self.branch.value and self.branch.objects.reaches(self.branch.value, lost.oid):",
        "if True:",
    ),
    (
        "if self.branch.value and self.branch.objects.reaches(self.branch.value, lost.oid):",
        "if False:",
    ),
    (" or self.name(*found) != oid", ""),
    (
        "self.merge_file(record, present[record.path])",
        "raise Conflict",
    ),
    ("self.left_out.append(record)", "raise Conflict"),
    (
        "if name in (b\"\", b\".\", b\"..\", b\".git\") or b\"/\" in name or item.mode not in MODES:",
        "if False:",
    ),
    ("if components > 128:", "if False:"),
    // Follow-ups.
    ("return Fit.FOLLOW_UP", "return Fit.TREE_DIFFERS"),
    (" or clearance.said[\"from\"] != receipt.before", ""),
    (
        "if objects.commit(clearance.said[\"to\"]).tree != objects.commit(receipt.after).tree:",
        "if False:",
    ),
    (
        "all(self.period.reviews_after(veto, clearance) for veto in stopping)",
        "not stopping",
    ),
    (
        "if all(vetoed.said[field] == follow_up.said[field] for field in (\"from\", \"change\")):",
        "if False:",
    ),
    (
        "if all(vetoed.said[field] == follow_up.said[field] for field in (\"from\", \"change\")):",
        "if vetoed is follow_up:",
    ),
    (
        "same_change(vetoed, follow_up) and not self.is_too_late(veto, receipt)",
        "False",
    ),
    (
        "same_change(vetoed, follow_up) and not self.is_too_late(veto, receipt)",
        "same_change(vetoed, follow_up)",
    ),
    // The choice of receipts.
    (" if gaps[positions[receipt.before]] == gaps[i]]", "]"),
    (" if tip.said[\"head\"][\"tree\"] == tree", ""),
    // Rewrites.
    ("if from_least_quorum(lost):", "if False:"),
    ("if from_least_quorum(lost):", "if lost:"),
    (
        "any(point.knows(tip) for point in self.starting_points)",
        "self.starting_points",
    ),
    (
        "any(point.knows(tip) for point in self.starting_points)",
        "False",
    ),
    (
        "self.branch.start not in self.branch.positions and not self.starting_points",
        "False",
    ),
    (
        "not in self.branch.positions and not self.starting_points",
        "not in self.branch.positions",
    ),
    // Acknowledgements.
    (
        "self.read(\"acknowledge\") if self.has_authority(said)",
        "self.read(\"acknowledge\")",
    ),
    (
        "said[\"from\"] is not None and not self.branch",
        "False and not self.branch",
    ),
    ("said[\"from\"], position - 1", "said[\"from\"], position"),
    (
        "said[\"to\"] is not None and not self.branch",
        "False and not self.branch",
    ),
    ("return all(any(covers(", "return any(any(covers("),
    ("path, folds=False", "path, folds=True"),
    ("for said in ranges):", "for said in []):"),
    ("return self.removal(rule) is not None", "return False"),
    // Successors.
    ("self.branch.is_at_least(receipt.before, first) and ", ""),
    ("old.inherited(last_entry)", "old"),
    (
        "old is None or old.rewritten or",
        "old is not None and old.rewritten or",
    ),
    (" or old.rewritten", ""),
    (" or item[\"value\"] not in self.branch.positions", ""),
    ("is_broken and not self.starting_points", "is_broken"),
    // An earlier commit.
    ("position is None or self.rewritten", "position is None"),
    (".result is Result.INTERMEDIATE", ".result is None"),
    ("all(gap > position for gap in self.open_gaps())", "True"),
    (
        "all(gap > position for gap in self.open_gaps())",
        "not self.open_gaps()",
    ),
];

/// The rules of version 5.
pub const BROKEN_IN_VERSION_5: &[(&str, &str)] = &[
    // The form of approval rules.
    (
        "\"count\": range(1, 2**53), \"not_author\": bool})",
        "\"count\": INTEGER, \"not_author\": bool})",
    ),
    (
        "{m[\"domain\"] for m in members if holds_rule",
        "{m[\"name\"] for m in members if holds_rule",
    ),
    (" + rule[\"not_author\"]:", ":"),
    ("not leaves_out_author and ", ""),
    (
        "(rules and forge[\"branches\"])",
        "(approval[\"changes\"] and forge[\"branches\"])",
    ),
    (
        "(rules and forge[\"branches\"])",
        "(approval[\"charter\"] and forge[\"branches\"])",
    ),
    (
        "(check[\"not_author\"] or has_rule)",
        "check[\"not_author\"]",
    ),
    ("(check[\"not_author\"] or has_rule)", "True"),
    ("4: {\"v\": 5, \"approval\": FIRST_APPROVAL},", ""),
    // Acceptance.
    (
        "\"charter\" if \"charter\" in self.proposals[proposal].said else \"changes\"",
        "\"changes\"",
    ),
    ("if rule is None else rule[\"not_author\"]", ""),
    (
        "\"OWN_APPROVAL\" if is_holder else",
        "\"OWN_APPROVAL\" if who[\"vote\"] else",
    ),
    (
        "if holds_rule(said.charter.members[said.member], self.rule(said.charter, proposal))",
        "if True",
    ),
    ("and self.elects(charter, said.member, proposal)", ""),
    ("if rule[\"not_author\"]:", "if False:"),
    ("if rule[\"not_author\"]:", "if True:"),
    (
        "{charter.members[said.member][\"domain\"] for said in given}",
        "{said.member for said in given}",
    ),
    (
        "{said.member for said in given}",
        "{charter.members[said.member][\"domain\"] for said in given}",
    ),
    // Stacks.
    ("at.charter.version >= 5 and ", ""),
    (
        ">= 5 and at.charter.body[\"rules\"][\"carry_over\"]",
        ">= 5",
    ),
    ("is_own_move(at.said) and ", ""),
    ("is_own_move(lower) and ", ""),
    (" and at.said[\"from\"] == lower[\"to\"]", ""),
    (
        "\"propose\" or not said[\"ref\"].startswith(\"refs/heads/\"):",
        "\"propose\":",
    ),
    ("range(16 + 1)", "range(16)"),
    ("range(16 + 1)", "range(18)"),
    (
        "if self.brings(p, base) and self.is_decided(p, at)]",
        "if False]",
    ),
    ("at.slot = Slot(at.slot.subject, at.entry.id)", "pass"),
    ("self.brings(decision, old.entry.id) for", "False for"),
    (
        "p in self.proposals and self.brings(p, old.said[\"base\"])",
        "True",
    ),
    ("[*passed, ground.base]", "passed"),
    // Edits of others.
    ("new != old and after", "after"),
    ("after not in (before, new)", "after != before"),
    ("after not in (before, new)", "after != new"),
    ("is_list and only_inserts(old", "only_inserts(old"),
    (" and only_inserts(before, after)", ""),
    (" and only_inserts(old, new)", ""),
    ("both_insert and set(shared)", "both_insert and set()"),
];
