//! The terms that a report explains to a reader who has no manual.

pub struct Term {
    pub name: &'static str,
    /// A report needs the term if it has one of these words, in lower case. Empty if all need it.
    signs: &'static [&'static str],
    /// Uses only terms that all reports explain.
    pub meaning: &'static str,
}

/// Returns the terms that a report with this text needs.
pub fn used_in(report: &str) -> impl Iterator<Item = &'static Term> + use<> {
    let text = report.to_lowercase();
    TERMS
        .iter()
        .filter(move |term| term.signs.is_empty() || term.signs.iter().any(|it| text.contains(it)))
}

const TERMS: &[Term] = &[
    Term {
        name: "git-quorum",
        signs: &[],
        meaning: "The program that each member runs. It signs with that member's key.",
    },
    Term {
        name: "Member",
        signs: &[],
        meaning: "A person (\"human\") or a program (\"agent\", \"ci\") with a signing key. A member \
                  who gets a new key also gets a number after its name, such as \"-2\".",
    },
    Term {
        name: "Ledger, entry",
        signs: &[],
        meaning: "The ledger is the record of all that members have proposed, approved, rejected \
                  and tested. Each of its entries is signed by one member. This report was computed \
                  from the ledger and the commits.",
    },
    Term {
        name: "Ref",
        signs: &[],
        meaning: "A branch or a tag of Git. The full name of the branch main is refs/heads/main. A \
                  protected ref may change only with approval.",
    },
    Term {
        name: "Charter",
        signs: &[],
        meaning: "The rules: who the members are, which refs are protected, and what a change \
                  needs. A new charter needs approval too.",
    },
    Term {
        name: "Voter, quorum",
        signs: &[],
        meaning: "A voter is a member that takes part in the automatic votes. A quorum is as many \
                  voters as the charter asks for. A quorum must also approve each change, unless \
                  the charter names other members or another number for that.",
    },
    Term {
        name: "Approver",
        signs: &["approver"],
        meaning: "A person to whom the charter gives the task of approving changes. She need not \
                  be a voter.",
    },
    Term {
        name: "Other person",
        signs: &["other person"],
        meaning: "A person, and not a program, who approved a change that she did not write. The \
                  column with this name says \"none\" if only programs or authors approved. Whoever \
                  had proposed one of its commits before is an author too. An approval that came \
                  after the decision does not count.",
    },
    Term {
        name: "Consent",
        signs: &["changed by one person", ", and also by "],
        meaning: "Where changes need a second person, so does a new charter that changes the tests, \
                  the approvers or who may override. She can give that consent after the charter \
                  is in force. Until then, a change counts as tested only if it ran the last \
                  command to which two people had agreed.",
    },
    Term {
        name: "Vouched",
        signs: &["vouched"],
        meaning: "Whoever approves the charter that adds a key vouches for it. If only the author \
                  of a change did so, nothing shows that the key is not the author's own.",
    },
    Term {
        name: "Decision, vote",
        signs: &[],
        meaning: "Once a proposal has its approvals and checks, each voter's git-quorum confirms \
                  that by an automatic vote. A vote is not an approval: the voter need not have \
                  read the change. When a quorum has voted, the proposal is decided. A decided \
                  change then lands, which means that its ref is moved to it.",
    },
    Term {
        name: "Round",
        signs: &[" in round "],
        meaning: "The automatic votes are repeated if they bring no result. Round 1 is the first \
                  repetition.",
    },
    Term {
        name: "Check",
        signs: &[
            "check \"",
            "report a pass",
            "reports a pass",
            "with the key of",
        ],
        meaning: "A test that a change of files must pass. Normally git-quorum runs it on a \
                  member's machine and signs the result, without a person taking part.",
    },
    Term {
        name: "Role",
        signs: &[" role "],
        meaning: "A name for a group of members to which the charter can give a task, such as \
                  running the tests.",
    },
    Term {
        name: "Batch",
        signs: &["batch"],
        meaning: "Several approved changes that are tested and decided together.",
    },
    Term {
        name: "Override",
        signs: &["override"],
        meaning: "One member's approval takes the place of the required approvals. The charter \
                  says who may do that. An override replaces no check.",
    },
    Term {
        name: "Objection",
        signs: &["objection"],
        meaning: "A member's rejection of a change. The charter says whether it stops the change.",
    },
    Term {
        name: "Bypass",
        signs: &[],
        meaning: "Somebody who can write to the server changed a protected ref without approval: it \
                  was \"moved without a decision\". The members can accept or undo that afterwards, \
                  but it stays in the report.",
    },
    Term {
        name: "Saw",
        signs: &[" saw that ", " saw it on "],
        meaning: "When a member's git-quorum finds an unapproved commit on the server, it records \
                  that automatically. The person need not have noticed it.",
    },
    Term {
        name: "Git author",
        signs: &["git author"],
        meaning: "The name that a commit gives as its author. Anybody can write any name there. The \
                  column \"Author\" names who proposed the change. An AI agent often commits under the \
                  name of the person who runs it.",
    },
    Term {
        name: "Independent",
        signs: &["independent"],
        meaning: "Two different members are independent, unless one machine holds both keys. A \
                  charter can also declare that two members are not, for example because both \
                  are programs that ask the same AI model.",
    },
    Term {
        name: "Fault domain",
        signs: &["domain ", "domains"],
        meaning: "A group of members that could fail together, such as two programs that use the \
                  same AI model. A member outside any such group is a fault domain by itself.",
    },
    Term {
        name: "Merged lines",
        signs: &["merged lines", "never merged", "lines merge"],
        meaning: "If two approved changes edit different lines of one file, git-quorum can combine \
                  them. For files whose lines are never merged, the second change needs new \
                  approvals.",
    },
    Term {
        name: "Forge, panel, maintainer",
        signs: &["forge", "panel", "maintainer"],
        meaning: "A forge is a site such as GitHub. A panel is a service that runs reviewing \
                  programs and holds their keys. A maintainer is a person on the forge who may set \
                  a reviewer's rejection aside.",
    },
    Term {
        name: "Clearance, gap",
        signs: &["clearance", " gap"],
        meaning: "A clearance is the decision that a pull request may be merged. A gap is a commit \
                  that came in without one.",
    },
    Term {
        name: "here, origin",
        signs: &["(here)", "(origin)"],
        meaning: "The copy of the repository in which this report was made, and the server that it \
                  came from.",
    },
    Term {
        name: "Exception",
        signs: &["exception"],
        meaning: "Something to look at before you sign, listed under \"What needs attention\". The \
                  report would say FAILED instead if a protected ref provably held something that \
                  the members have neither approved nor accepted.",
    },
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_explains_a_rare_term_only_if_it_uses_it() {
        let has_batch = |report| used_in(report).any(|it| it.name == "Batch");
        assert!(has_batch("carried by the BATCH 1f3a"));
        assert!(!has_batch("approved by alice"));
    }
}
