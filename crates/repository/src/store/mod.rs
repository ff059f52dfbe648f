//! Stores a ledger in a repository. Names its refs, reads and checks lanes, appends to the member's
//! own lane, and syncs with a remote. Knows formats and Git. Decides nothing.

mod append;
mod caches;
mod changes;
mod read;
mod refs;
mod requests;
mod sync;
#[cfg(any(test, feature = "testing"))]
pub mod testing;

pub use append::{AppendError, Appender, HomeLane, Lacking, NewEntry};
pub use caches::cache::Trust;
pub use caches::layer_access::despite_damage;
pub use caches::layer_access::lazily_despite_damage;
pub use caches::layer_access::reading_lazily;
pub use caches::merge_cache::{Carrying, Claim};
pub use changes::batch::{MergedParts, can_form_batch, fitting_parts, merge_parts, merged_paths};
pub use changes::binding::{
    BindingError, BoundField, ProposedMove, check_binding, check_binding_within, compute_binding,
};
pub use changes::carrier::Carrier;
pub use changes::carrier::Fit;
pub use changes::changed_paths::ChangedPaths;
pub use changes::dates::{is_dated_after, is_dated_too_late};
pub use changes::decided_ancestor::DecidedAncestor;
pub use changes::effect::{
    has_edits, has_effect, has_same_edits, lacks_edits, repeats_added_lines, share_an_edit,
};
pub use changes::file_plan::FileConflict;
pub use changes::lineage::NamedCommit;
pub use changes::overlap::text_of;
pub use changes::overlap::{Overlap, overlap};
pub use changes::renewal::RenewalCommit;
pub use changes::renewal::{commit_message, is_well_formed, well_formed_author};
pub use changes::soundness::{Soundness, determined_commit};
pub use changes::trusted_change::is_trusted_change;
pub use read::budget::Budget;
pub use read::incoming::load_with_incoming;
pub use read::inherited::inherited_entries;
pub use read::load::{
    LoadError, Refreshed, find_ledgers, has_newer_ledger, load, load_from_genesis, load_from_tips,
};
pub use read::loaded::{LaneProblem, Loaded};
pub use read::loaded::{OWNER_MEMBER, charter_in_force, is_ledger_of_start};
pub use read::other_copy::read_other_copy;
pub use read::stamps::LedgerStamps;
pub use refs::kept_chain::{KeptChain, KeptError};
pub use refs::kept_refs::{keeper_of, kept_on_remote};
pub use refs::portable::portable_refs;
pub use refs::proposal_refs::kept_versions;
pub use refs::proposal_refs::{
    Purpose, holds_first_versions, is_exempt_from_ref, picked_versions, purpose_of_ref,
};
pub use refs::upgrade::{Upgrade, lane_end, lane_of};
pub use requests::clearance::{MergedOnto, merged_onto};
pub use requests::forge_proposal::{ForgeDraft, local_proposal, request_proposal};
pub use requests::receipt::receipt_for;
pub use requests::request_head::{brings_merge_commit, describe_head};
pub use requests::request_head::{lists_authors, supported_heads};
pub use sync::exchange::{
    Exchange, ExchangeError, exchange, fetch_genesis, is_genesis_name, shown_refs,
};
pub use sync::kept::{KeptRemote, KeptRemotes, Resettled, resettle};
pub use sync::lane_events::{LaneEvent, lane_regressions};
pub use sync::probe::{GateProbe, has_gate, probe_gate};
pub use sync::push::push_kept;
pub use sync::push::{push_others, push_own, try_updates};
pub use sync::push_outcome::{Detour, PushOutcome};
pub use sync::ref_update::RefUpdate;
pub use sync::refused::MemberPush;
pub use sync::refused::RefusedProposal;
pub use sync::tracking::Untracked;
