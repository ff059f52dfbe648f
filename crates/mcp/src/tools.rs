//! The tools, one row each. Tools and parameters have the names of their commands and options, so
//! a caller can follow the command at the end of a response.
//!
//! No parameter names a member, a key, a remote, a file outside Git, or a command to run.

use rmcp::model::ToolAnnotations;

use crate::arguments::Kind::{Choice, Flag, Operand, PageNumber, Seconds, Text, Texts, TextsById};
use crate::arguments::{self, Parameter, optional, required};

pub(crate) struct Tool {
    pub name: &'static str,
    description: &'static str,
    effect: Effect,
    /// Operands are in the order of the command line. An optional one needs those before it.
    pub parameters: &'static [Parameter],
}

/// What a tool can do. Clients ask their user before a call that may destroy something.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Effect {
    /// It reads this clone, at most after a fetch. It signs nothing.
    Reads,
    /// It appends to the ledger, syncs with the team's remote, and lands what the team has decided.
    Appends,
    /// It runs proposed code, which can do anything.
    RunsCode,
}

impl Tool {
    /// Returns whether a long result comes in pages.
    pub(crate) fn has_pages(&self) -> bool {
        self.parameters.iter().any(|it| it.name == PAGE.name)
    }

    /// Returns the tool as `tools/list` shows it.
    pub(crate) fn listed(&self) -> rmcp::model::Tool {
        let runs_code = self.effect == Effect::RunsCode;
        let annotations = ToolAnnotations::new()
            .read_only(self.effect == Effect::Reads)
            .destructive(runs_code)
            .open_world(runs_code);
        rmcp::model::Tool::new(
            self.name,
            self.description,
            arguments::schema(self.parameters),
        )
        .with_annotations(annotations)
    }
}

const ID: Parameter = required("id", Operand, "The proposal's id, or its first digits");
const PAGE: Parameter = optional("page", PageNumber, "Which page of a long result");
const REMARK: Parameter = optional(
    "remark",
    Texts,
    "Each 'FILE:LINE: text'. LINE can be 7-9, a removed line -7, or absent",
);
const REPLY: Parameter = optional("reply", TextsById, "Each 'ID: text', with a remark's id");
const DONE: Parameter = optional("done", Texts, "The ids of your remarks that are settled");
const EVIDENCE: Parameter = optional("evidence", Texts, "Commands that you ran, links, digests");

pub(crate) const TOOLS: &[Tool] = &[
    Tool {
        name: "next",
        description: "List what needs your judgement. With wait: fetch, vote and land until \
                      something does. Without wait: only read this clone.",
        effect: Effect::Appends,
        parameters: &[
            optional("wait", Flag, "Usually true"),
            optional("since", Text, "With wait: --since of the last answer"),
            optional("timeout", Seconds, "With wait: seconds to wait at most"),
            optional("all", Flag, "List everything"),
        ],
    },
    Tool {
        name: "status",
        description: "Show the open proposals, and whom they are waiting on.",
        effect: Effect::Reads,
        parameters: &[
            optional("id", Operand, "Only this proposal"),
            optional("mine", Flag, "Only your own proposals"),
        ],
    },
    Tool {
        name: "show",
        description: "Show all that a review needs: messages, earlier rejections, discussion, \
                      warnings and the patch. Read all pages.",
        effect: Effect::Reads,
        parameters: &[
            ID,
            optional(
                "since",
                Text,
                "The id of an earlier proposal to compare with",
            ),
            optional("full", Flag, "Cut nothing, and show the whole patch"),
            PAGE,
        ],
    },
    Tool {
        name: "diff",
        description: "Show a proposal's patch. A long patch has pages: read all of them.",
        effect: Effect::Reads,
        parameters: &[
            ID,
            optional("path", Operand, "Only this file, directory or pattern"),
            optional("since", Text, "Only what is new since this proposal"),
            optional("stat", Flag, "Only list the files"),
            optional("text", Flag, "Show the bytes of binary files"),
            optional("full", Flag, "Longer pages"),
            PAGE,
        ],
    },
    Tool {
        name: "propose",
        description: "Propose a commit for the protected branch, and approve it. Commit first.",
        effect: Effect::Appends,
        parameters: &[
            optional("title", Text, "One line. Default: from the commits"),
            optional(
                "wait",
                Flag,
                "Wait until it lands or needs you. Repeat after a fix",
            ),
            optional("description", Text, "What reviewers should know"),
            optional("commit", Operand, "Default: HEAD"),
            optional("onto", Text, "The protected ref, if there are several"),
            optional("merge", Flag, "Merge that ref into the commit first"),
            optional(
                "keep-commits",
                Flag,
                "Neither squash nor wait for a lower change",
            ),
            optional("squash", Flag, "Also squash history that you have merged"),
            optional("new", Flag, "Make a new change, and revise none"),
            optional(
                "replaces",
                Text,
                "The id of your proposal that this revises",
            ),
            optional(
                "because",
                Texts,
                "Questions whose decided answers it rests on",
            ),
        ],
    },
    Tool {
        name: "review",
        description: "Sign your verdict on a proposal or an answer. Read show first.",
        effect: Effect::Appends,
        parameters: &[
            ID,
            required(
                "verdict",
                Choice(&["approve", "reject", "abstain"]),
                "Your judgement",
            ),
            required("message", Text, "What you checked, or what to fix"),
            REMARK,
            REPLY,
            DONE,
            EVIDENCE,
            optional("seen", Text, "For a charter: the digest of its changes"),
            optional(
                "overrule",
                Texts,
                "With approve: members whose objections you found wrong",
            ),
            optional(
                "anyway",
                Flag,
                "With approve: despite an objection or a withdrawal",
            ),
        ],
    },
    Tool {
        name: "comment",
        description: "Ask or reply about a proposal, without a verdict.",
        effect: Effect::Appends,
        parameters: &[
            ID,
            optional("message", Text, "The comment"),
            REMARK,
            REPLY,
            DONE,
        ],
    },
    Tool {
        name: "check",
        description: "Sign the result of a check. Without result, run the charter's command \
                      first, confined. A pass without that run needs a check that has no command.",
        effect: Effect::RunsCode,
        parameters: &[
            ID,
            required("name", Text, "The check's name in the charter"),
            optional(
                "result",
                Choice(&["pass", "fail"]),
                "If you ran it yourself",
            ),
            optional("message", Text, "What happened"),
            EVIDENCE,
        ],
    },
    Tool {
        name: "withdraw",
        description: "Withdraw a proposal or a question of yours.",
        effect: Effect::Appends,
        parameters: &[ID, optional("message", Text, "Why")],
    },
    Tool {
        name: "decide",
        description: "Record a design decision before code that others may also need. Without \
                      arguments: list them.",
        effect: Effect::Appends,
        parameters: &[
            optional("topic", Operand, "A short name: a to z, digits, hyphens"),
            optional("choice", Operand, "What you choose. Needs topic"),
            optional("message", Text, "Details, or why it replaces a decision"),
        ],
    },
    Tool {
        name: "questions",
        description: "Show what was asked and decided.",
        effect: Effect::Reads,
        parameters: &[optional("question", Operand, "One question's short name")],
    },
    Tool {
        name: "ask",
        description: "Ask the members a question, before anybody builds on a guess.",
        effect: Effect::Appends,
        parameters: &[
            required("question", Operand, "A short name: a to z, digits, hyphens"),
            required("message", Text, "The question, in one line"),
            optional("description", Text, "The background"),
            optional("option", Texts, "Answers to choose from"),
        ],
    },
    Tool {
        name: "answer",
        description: "Propose the answer to a question. Others review it like a change.",
        effect: Effect::Appends,
        parameters: &[
            required("question", Operand, "The question's short name"),
            required("answer", Operand, "One line"),
            required("message", Text, "The reasons"),
        ],
    },
    Tool {
        name: "why",
        description: "Show who approved a line, a file, a commit or a proposal, and why.",
        effect: Effect::Reads,
        parameters: &[
            required("target", Operand, "PATH[:LINE[,LINE]], a commit or an id"),
            optional("ref", Text, "The protected ref, if there are several"),
        ],
    },
    Tool {
        name: "verify",
        description: "Verify that the protected refs hold what the team decided.",
        effect: Effect::Reads,
        parameters: &[
            optional("ref", Operand, "Only this protected ref"),
            optional("at", Text, "Verify this commit as its value. Needs ref"),
            optional("backed", Flag, "Require a decision behind every value"),
            optional("all", Flag, "List everything"),
        ],
    },
];
