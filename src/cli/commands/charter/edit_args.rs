//! Shared arguments and steps of the commands that change one thing in the charter.

use git_quorum_core::charter::{Charter, Condition, Holders, MemberKind, MemberName};
use git_quorum_team::charter::approvals::Approvals;
use git_quorum_team::charter::approvers::requirements_for;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::charter::file::ConditionTable;
use git_quorum_team::charter::merged_lines::default_lines;
use git_quorum_team::charter::policy::parse_kind;
use git_quorum_team::charter::propose::NextCharter;
use git_quorum_team::charter::workflow::parse_names;
use git_quorum_team::{Code, Error, parse_name};

use super::propose::{DraftArgs, propose_after_fetch};
use crate::cli::panel::ModelProposal;
use crate::cli::text_input::parse_line;
use crate::cli::{CommandResult, Failure};

/// How to propose a change of the charter.
#[derive(Debug, clap::Args)]
pub(crate) struct EditArgs {
    /// The quorum afterwards. By default it follows the number of voters, so 3 of 4 becomes 2 of 3
    /// after a removal. A quorum that you have raised stays.
    #[arg(long, value_name = "Q")]
    quorum: Option<usize>,
    /// A title for reviewers: one line, at most 200 bytes [default: what changes].
    #[arg(short = 'm', long, value_name = "TITLE", value_parser = parse_line)]
    title: Option<String>,
    #[command(flatten)]
    draft: DraftArgs,
    #[arg(skip)]
    approvals: Option<Approvals>,
}

impl EditArgs {
    /// Also sets how many approvals a change needs.
    pub(crate) fn with_approvals(self, approvals: Option<Approvals>) -> Self {
        Self { approvals, ..self }
    }

    pub(super) fn for_models(self) -> ModelProposal {
        ModelProposal {
            title: self.title,
            description: self.draft.description,
            withholds_approval: self.draft.no_approve,
            write: self.draft.write.into(),
        }
    }
}

/// Who satisfies a requirement or check, and for which changes.
#[derive(Debug, clap::Args)]
pub(crate) struct ConditionArgs {
    /// A name for it.
    name: String,
    /// The members with this role.
    #[arg(long = "role", value_name = "ROLE", conflicts_with_all = ["of_kind", "of_member"])]
    of_role: Option<String>,
    /// The members of this kind: human, agent or ci.
    #[arg(long = "kind", value_name = "KIND", conflicts_with = "of_member", value_parser = ["human", "agent", "ci"], hide_possible_values = true)]
    of_kind: Option<String>,
    /// This member.
    #[arg(long = "member", value_name = "NAME")]
    of_member: Option<String>,
    /// From how many fault domains.
    #[arg(long, value_name = "N", default_value_t = 1)]
    count: usize,
    /// Only for changes of these paths, as in .gitignore. Repeat for each.
    #[arg(long, value_name = "PATTERN")]
    path: Vec<String>,
    /// Only for this branch or ref. Repeat for each.
    #[arg(long, value_name = "REF")]
    on: Vec<String>,
    /// Members of the author's fault domain do not count.
    #[arg(long)]
    not_author: bool,
    /// A requirement or check that comes first. Repeat for each.
    #[arg(long, value_name = "NAME")]
    after: Vec<String>,
}

pub(crate) fn propose(edit: CharterEdit, args: EditArgs) -> CommandResult {
    propose_derived(edit.title(), args, |_| Ok(edit))
}

/// Proposes several changes. With `merges_lines`, lines are then merged as in a new team.
pub(crate) fn propose_with_lines(
    mut edits: Vec<CharterEdit>,
    merges_lines: bool,
    args: EditArgs,
) -> CommandResult {
    let title = edits.first().map(CharterEdit::title).unwrap_or_default();
    propose_derived(title, args, |charter| {
        if merges_lines {
            // First, so that `lists` sees which paths are covered.
            edits.insert(0, default_lines(charter)?);
        }
        Ok(CharterEdit::Several(edits))
    })
}

/// Proposes a change that depends on the charter in force. `title` is the default title.
pub(crate) fn propose_derived(
    title: String,
    args: EditArgs,
    derive: impl FnOnce(&Charter) -> Result<CharterEdit, Error>,
) -> CommandResult {
    let EditArgs {
        quorum, approvals, ..
    } = args;
    let title = args.title.unwrap_or(title);
    propose_after_fetch(title, args.draft, |charter| {
        let mut edit = derive(charter)?;
        if let Some(approvals) = approvals {
            edit =
                CharterEdit::Several([vec![edit], requirements_for(charter, approvals)?].concat());
        }
        Ok(NextCharter::Edited {
            edit,
            quorum,
            approvals,
            forge: Vec::new(),
        })
    })
}

/// The kind of this name. The parser of the command line has checked it.
pub(crate) fn kind_of(text: &str) -> MemberKind {
    parse_kind(text).unwrap_or(MemberKind::Agent)
}

impl ConditionArgs {
    pub(crate) fn name(&self) -> Result<MemberName, Failure> {
        Ok(parse_name(&self.name)?)
    }

    /// The change of the order of steps. `None` if the order stays.
    pub(crate) fn order(&self) -> Result<Option<CharterEdit>, Failure> {
        if self.after.is_empty() {
            return Ok(None);
        }
        Ok(Some(CharterEdit::After(
            self.name()?,
            parse_names(&self.after)?,
        )))
    }

    /// Whether an option says who satisfies the condition, or for which changes it is.
    pub(crate) fn is_described(&self) -> bool {
        self.of_role.is_some()
            || self.of_kind.is_some()
            || self.of_member.is_some()
            || self.count != 1
            || self.not_author
            || !self.path.is_empty()
            || !self.on.is_empty()
    }

    fn holders(&self) -> Result<Holders, Failure> {
        if let Some(role) = &self.of_role {
            return Ok(Holders::Role(parse_name(role)?));
        }
        if let Some(member) = &self.of_member {
            return Ok(Holders::Member(parse_name(member)?));
        }
        if let Some(kind) = &self.of_kind {
            return Ok(Holders::Kind(kind_of(kind)));
        }
        let message = "No member, role or kind is named that could satisfy it.";
        Err(Failure::of_code(Code::Usage, message).hint("name a --role, a --kind or a --member"))
    }

    pub(crate) fn condition(self) -> Result<Condition, Failure> {
        let by = self.holders()?;
        let table = ConditionTable {
            name: self.name,
            by,
            count: Some(self.count),
            not_author: self.not_author,
            charter: false,
            paths: self.path,
            refs: self.on,
        };
        Ok(table.condition()?)
    }
}
