//! Design decisions, as a ledger holds them (`ledger-spec/design-decisions.md`).
//!
//! A design decision is an answer that `decide` has proposed. It is not a decision in the sense of
//! `consensus`, although a quorum decides it like any other proposal. Everything here only reads a
//! tally, so the planner uses it too. The command is in `questions/decide.rs`.

mod form;
mod record;
mod reserved;

pub use form::{DesignText, REPEAL, is_design_decision, is_repeal, topic};
pub(crate) use form::{is_topic, reason_of_repeal};
pub use record::{Design, DesignDecision, DesignState};
pub use reserved::is_approved_by_owner;
pub(crate) use reserved::{is_for_programs, lacks_answer_of_person, reserving_question};
