//! The paths under which earlier releases had the modules of the client. New code does not use them.

pub use crate::client::changes::state::pending as owed;
pub use crate::client::charter::edit as charter_edit;
pub use crate::client::charter::file as charter_file;
pub use crate::client::charter::first_check as charter_first_check;
pub use crate::client::charter::workflow as charter_workflow;

/// The reader of a reviewer program's answer.
pub mod reviewer {
    pub use crate::client::reviewer_answer::signed_text_of;
}

/// What a member or an observer can do.
pub mod actions {
    pub use crate::client::changes::checks::check;
    pub use crate::client::changes::landing::land;
    pub use crate::client::changes::proposing::propose;
    pub use crate::client::changes::review;
    pub use crate::client::changes::reviewing::comment;
    pub use crate::client::changes::reviewing::response::ProposalAnswer;
    pub use crate::client::charter::propose as charter;
    pub use crate::client::charter::upgrade;
    pub use crate::client::evidence::checkpoint;
    pub use crate::client::questions::ask as question;
    pub use crate::client::runtime::inbox;
    pub use crate::client::runtime::jobs as run;
    pub use crate::client::runtime::watch;
    pub use crate::client::setup::doctor;
    pub use crate::client::setup::init;
    pub use crate::client::setup::install;
    pub use crate::client::setup::join;
    pub use crate::client::setup::keygen;
    pub use crate::client::setup::spot_checks;
    pub use crate::client::setup::switch_ledger as succeed;
    pub use crate::client::setup::team;

    /// Syncing once, and waiting for a proposal.
    pub mod sync {
        pub use crate::client::runtime::sync::{Synced, WaitingView, sync};
        pub use crate::client::runtime::wait::{Wait, Waited, wait};
    }
}

/// What is known, as plain data.
pub mod views {
    pub use crate::client::changes::landing::queue;
    pub use crate::client::changes::reviewing::diff;
    pub use crate::client::changes::reviewing::merged;
    pub use crate::client::changes::reviewing::show;
    pub use crate::client::changes::reviewing::since;
    pub use crate::client::changes::state::lost;
    pub use crate::client::changes::state::next;
    pub use crate::client::changes::state::objection;
    pub use crate::client::changes::state::open_steps;
    pub use crate::client::changes::state::proposal;
    pub use crate::client::charter::flow;
    pub use crate::client::charter::import as charter_import;
    pub use crate::client::charter::incentives;
    pub use crate::client::charter::show as charter;
    pub use crate::client::entry;
    pub use crate::client::evidence::attest;
    pub use crate::client::evidence::audit;
    pub use crate::client::evidence::certificate;
    pub use crate::client::evidence::compare;
    pub use crate::client::evidence::decision_record as dossier;
    pub use crate::client::evidence::export;
    pub use crate::client::evidence::fault;
    pub use crate::client::evidence::faults;
    pub use crate::client::evidence::log;
    pub use crate::client::evidence::proof;
    pub use crate::client::evidence::spot_checks;
    pub use crate::client::evidence::verify;
    pub use crate::client::evidence::why;
    pub use crate::client::overview as status;
    pub use crate::client::questions::list as question;
}
