//! The hooks of a clone (spec, "Clones"): they keep protected refs of the clone where decisions put
//! them.
//!
//! - `rule` is the rule, a pure function of what is decided and what the remote was seen to hold.
//! - `state` reads what the clone knows. `hooks` asks the rule.
//! - `forge` asks it about a push to the forge that a panel mirrors to.
//! - `forge_branch` takes the place of the rule for a branch in pull-request mode.
//! - `keeper` has what differs between the clone of a team and that of a panel.
//! - `merge` finds the proposal behind a refused merge.
//! - `tags` refuses a tag of code that has not landed.
//! - `protected_list` keeps the list by which the hooks' scripts know whether to ask at all.
//!
//! Knows nothing of the terminal, and nothing of how Git is led to the hooks.

mod forge;
mod forge_branch;
mod hooks;
mod keeper;
mod merge;
mod protected_list;
mod recovery;
mod rule;
mod state;
mod tags;
mod transaction;

pub use forge::POLL_HEADER;
pub use hooks::judge_merge;
pub(super) use hooks::leaves_as_is;
pub use hooks::prepare_judgement;
pub use hooks::{PushTarget, judge_push, judge_transaction};
pub(crate) use protected_list::lines_of;
pub use transaction::{NewValue, StrangeLine, Update, pushes, updates};
