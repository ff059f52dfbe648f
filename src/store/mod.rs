//! Stores a ledger in a repository. Names its refs, reads and checks lanes, appends to the member's
//! own lane, and syncs with a remote. Knows formats and Git. Decides nothing.

mod append;
mod archive;
mod batch;
mod binding;
mod budget;
mod cache;
mod carrier;
mod changed_paths;
mod clearance;
mod copies;
mod dates;
mod deprecated;
mod effect;
mod exchange;
mod fetch;
mod file_merge;
mod file_plan;
mod forge_proposal;
#[cfg(test)]
mod git_merge_tests;
mod incoming;
mod inherited;
mod kept;
mod kept_chain;
mod kept_refs;
mod lacking;
mod lane_events;
mod layer_access;
mod layer_file;
mod lineage;
mod load;
mod loaded;
mod merge_cache;
mod other_copy;
mod overlap;
mod portable;
mod probe;
mod proposal_refs;
mod push;
mod push_outcome;
mod read_ahead;
mod reading;
mod recall;
mod receipt;
mod ref_update;
mod refill;
mod refused;
mod renewal;
mod request_head;
mod returning;
mod set_back;
mod snapshot;
mod soundness;
mod spill;
mod stamps;
mod synthetic_commit;
#[cfg(test)]
pub(crate) mod testing;
mod tracking;
mod upgrade;
mod walk;

pub use crate::parallel::processors;
pub use append::{AppendError, Appender, HomeLane, Lacking, NewEntry};
pub use batch::{MergedParts, can_form_batch, fitting_parts, merge_parts, merged_paths};
pub use binding::{
    Binding, BindingError, BoundField, ProposedMove, check_binding, check_binding_within,
    compute_binding,
};
pub use budget::Budget;
pub use cache::Trust;
pub use carrier::Carrier;
pub(crate) use carrier::Fit;
pub use changed_paths::ChangedPaths;
pub use clearance::{MergedOnto, merged_onto};
pub(crate) use dates::{is_dated_after, is_dated_too_late};
#[allow(deprecated)]
pub use deprecated::{Train, make_train, meets_later_change, push};
pub(crate) use effect::has_effect;
pub use exchange::{Exchange, ExchangeError, exchange, fetch_genesis, is_genesis_name, shown_refs};
pub use file_plan::FileConflict;
pub use forge_proposal::{ForgeDraft, local_proposal, request_proposal};
pub use incoming::load_with_incoming;
pub use inherited::inherited_entries;
pub use kept::{KeptRemote, KeptRemotes, Resettled, resettle};
pub(crate) use kept_chain::{KeptChain, KeptError};
pub(crate) use kept_refs::{keeper_of, kept_on_remote};
pub use lane_events::{LaneEvent, LaneRegression, lane_regressions};
pub use layer_access::despite_damage;
pub(crate) use layer_access::{lazily_despite_damage, reading_lazily};
pub use layer_file::SnapshotDamaged;
pub use lineage::NamedCommit;
pub use load::{LoadError, Refreshed, find_ledgers, load, load_from_genesis, load_from_tips};
pub use loaded::{BadEntry, LaneProblem, Loaded};
pub(crate) use loaded::{OWNER_MEMBER, charter_in_force, is_ledger_of_start};
pub(crate) use merge_cache::{Carrying, Claim};
pub use other_copy::{OtherCopy, read_other_copy};
pub(crate) use overlap::{Overlap, overlap};
pub use portable::portable_refs;
pub(crate) use probe::{GateProbe, probe_gate};
pub(crate) use proposal_refs::kept_versions;
pub(crate) use proposal_refs::{
    Purpose, holds_first_versions, is_exempt_from_ref, picked_versions, purpose_of_ref,
};
pub(crate) use push::push_kept;
pub use push::{push_others, push_own};
pub use push_outcome::{Detour, PushOutcome};
pub use receipt::receipt_for;
pub use ref_update::RefUpdate;
pub(crate) use refused::MemberPush;
pub use refused::RefusedProposal;
pub use renewal::RenewalCommit;
pub(crate) use renewal::{commit_message, is_well_formed, well_formed_author};
pub use request_head::{brings_merge_commit, describe_head};
pub(crate) use request_head::{lists_authors, supported_heads};
pub use soundness::{Soundness, examine};
pub(crate) use stamps::LedgerStamps;
pub use tracking::Untracked;
pub(crate) use upgrade::{Upgrade, lane_end, lane_of};

// The released names.
pub use {Appender as Author, HomeLane as Home};
