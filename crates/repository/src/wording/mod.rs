//! Sentences for people about reason codes, faults and charters: why a statement does not count,
//! how a member broke the rules, and what a new charter changes. Pure functions from codes and data
//! to text. Knows only the core: neither Git, files, arguments nor the terminal.

mod approval_rules;
mod approvals;
mod charter;
mod discount;
mod fault;
mod forge;
mod merged_lines;
mod names;
mod policy;
mod workflow;
mod wrap;

pub use approval_rules::{describe_approval_rules, describe_approvals, describe_trusted};
pub use approvals::approval_count;
pub use approvals::{
    TRUSTED_PATHS, approved_by, override_clause, required_approvers, required_signers, trust_clause,
};
pub(crate) use charter::describe_scope;
pub use charter::{charter_changes, describe_condition};
pub use discount::{discount_detail, discount_reason};
pub use fault::{broken_slot, fault_kind, fault_rule, fault_sentence};
pub use forge::describe_forge;
pub use merged_lines::{how_to_merge_lines, options_of_check};
pub use names::{and_more, counted, describe_threshold, duration, quorum_size, with_and, with_or};
pub use names::{kind_name, with_commas};
pub use policy::describe_policy;
pub use workflow::{describe_ci, describe_run, describe_workflow};
pub use wrap::{columns, fill_lines, within_columns};
