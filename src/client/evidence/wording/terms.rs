//! The terms that a report explains to a reader who has no manual.

/// Each term with its meaning. A meaning uses only the terms before it.
pub const TERMS: [[&str; 2]; 16] = [
    [
        "Member",
        "A person (\"human\") or a program (\"agent\", \"ci\") with a signing key. A member who \
         gets a new key also gets a number: dave becomes dave-2.",
    ],
    [
        "Ledger",
        "The signed record of all that members have proposed, approved and rejected. It consists \
         of entries, and this report was computed from it.",
    ],
    [
        "Commit",
        "One version of the project's files. Commits and entries have ids such as 953e4cc423f7.",
    ],
    [
        "Ref",
        "A branch, such as main, or a tag. A protected ref may change only with approval.",
    ],
    [
        "Charter",
        "The rules: who the members are, which refs are protected, and what a change needs.",
    ],
    [
        "Voter, quorum",
        "A voter is a member whose approval counts. A quorum is as many voters as the charter \
         asks for.",
    ],
    [
        "Decision",
        "Once a proposal has the approvals that it needs, the voters' programs confirm it by \
         automatic votes, which are no further approvals. It is then decided, and lands on its ref. \
         A vote can take several rounds, which count from 0.",
    ],
    [
        "Check, batch",
        "A check is a test that members or their programs run and sign. A batch is several approved changes that \
         are tested and decided together.",
    ],
    [
        "Server's protection",
        "The setup with which the server refuses whatever is not decided. This report shows what \
         came in, and not whether that setup is in place.",
    ],
    [
        "Bypass, moved without a decision",
        "A protected ref was moved without a decision, by somebody who can write to the server. \
         The members can accept or undo that afterwards, but it stays in the report.",
    ],
    [
        "Override",
        "One member approves in place of a quorum. That can also end an objection, which is a \
         rejection that stops a change. The charter says who may do that. On a forge such as GitHub, \
         a maintainer can likewise set a reviewer's objection aside.",
    ],
    [
        "Fault domain",
        "Members that could fail together, such as two programs that use the same model. Unless \
         the charter groups them, each member is a fault domain of its own.",
    ],
    [
        "Merged lines",
        "If two approved changes edit different lines of one file, the members' programs can combine \
         them. For files whose lines are never merged, the second change needs new approvals.",
    ],
    [
        "here, origin",
        "The copy of the repository in which this report was made, and the server that it came from.",
    ],
    [
        "Exception",
        "Something that you should look at before you sign, although the refs are in order now. \
         If they were not, the report would say FAILED.",
    ],
    [
        "Git author",
        "The name that a commit gives as its author. Unlike a member's signature, it proves \
         nothing.",
    ],
];
