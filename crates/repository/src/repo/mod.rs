//! Access to Git repositories: objects, refs, settings, remotes. Also runs commands on the files of
//! a commit, away from every repository. Only this module starts `git` or opens an object database.
//!
//! The files at this level find and open a [`Repo`], and hold what all directories need. Each
//! directory adds the methods for one subject: `refs`, `objects`, `remotes`, `settings` and
//! `process`.
//!
//! Knows nothing of entries, charters or consensus.

mod advised_commands;
mod branches;
mod caller;
mod clone_lock;
mod damage;
mod directory;
mod discover;
mod error;
mod file_update;
mod git_processes;
mod hook_repository;
mod hosting;
mod left_locks;
mod object_store;
pub mod objects;
mod other_fetches;
mod process;
pub mod refs;
mod remotes;
mod repository;
mod root_cause;
mod scratch;
mod settings;
mod sharing;
mod snapshot;
mod sources;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
mod text;
mod warm;
mod way_back;
mod work_tree;
mod working_trees;
mod yielding;

pub use advised_commands::{Workplace, fast_forward_arguments, in_bare_repository};
pub use branches::Edits;
pub use clone_lock::CloneLock;
pub use damage::Damage;
pub use directory::{is_same_directory, list_directory};
pub use error::{RepoError, if_here, if_usable};
pub use file_update::TreeObstacle;
pub use git_processes::git_processes_in;
pub use git_quorum_core::fold::{fold, fold_prefix};
pub use hook_repository::OpenedRepo;
pub use hosting::{GitService, HttpCall};
pub use left_locks::remove_all_stale_locks;
pub use left_locks::{REF_TIMEOUT, REF_TIMEOUT_KEY, TABLE_TIMEOUT, TABLE_TIMEOUT_KEY, locks_in};
pub use objects::ancestry::Ancestry;
pub use objects::blame::{BlamedLine, FileLines, LineMap};
pub(crate) use objects::blob_id;
pub use objects::bundle::{Bundle, BundleError};
pub use objects::carry::Carried;
pub use objects::change;
pub use objects::change::{ChangedFile, TreeFile};
pub use objects::export::whole::Lacking;
pub use objects::graph::CommitGraph;
pub use objects::history::CommitHead;
pub use objects::links::{Destination, Links, Way};
pub use objects::lock_files::lock_command;
pub use objects::merge::{Ident, MergeOutcome};
pub use objects::submodule_pointers::SubmodulePointer;
pub use objects::{Object, ObjectKind, Objects, commit_id};
pub use process::cause::FileObstacle;
pub(crate) use process::cause::{BadSetting, is_lasting_obstacle};
pub use process::cause::{RemoteFeature, reports_failed_write};
pub use process::environment::{Environment, is_executable};
pub use process::filter::Filtered;
pub use process::git;
pub use process::git::GitError;
pub use process::isolated::Prepared;
pub use process::launch::{Ending, IsolatedCommand, Ran};
pub use process::removal::{Scratch, remove as remove_all};
pub use process::reused::ReusedFolder;
pub use process::runner::{RUNNER, runner_prefix};
pub use process::server_hooks::ServerHook;
pub use process::start_error::StartError;
pub(crate) use process::time_limit::Timeout;
pub use process::watch::{Watch, Watcher, WorkDone};
pub(crate) use refs::RefValue;
pub use refs::checked_out::CheckedOut;
pub use refs::lookup::{full_names_that_find, names_that_find};
pub use refs::symbolic::Target;
pub use refs::transaction::{Expect, RefEdit, RefError};
pub use refs::valid_ref_name;
pub use remotes::configured::public_address;
pub use remotes::configured::remote_label;
pub use remotes::downloads::{Downloads, NotFetched, Obstacle};
pub use remotes::error::TransportError;
pub use remotes::landing_key::{LANDING_HOST, LANDING_KEY, LANDING_URL, known_hosts_of};
pub use remotes::lfs::LfsUpload;
pub use remotes::lfs::lfs_address;
pub use remotes::pre_push::{BranchPush, PROPOSED_COMMIT};
pub use remotes::push::RefPush;
pub use remotes::push_report::{PushReport, PushStatus};
pub use remotes::service_request::HeldRequest;
pub use remotes::submodules::submodule_url;
pub use remotes::unattended::Login;
pub use repository::Repo;
pub use root_cause::{git_output_behind, is_past_deadline, obstacle_behind};
pub use settings::clone_kind::{Keeper, PANEL_KEY, REMOTE_KEY, service_key};
pub use settings::hooks::HOOKS_PATH;
pub use settings::hooks_off::HOOK_EVENTS;
pub use settings::present_hooks::{CLONE_HOOKS, ORIGINAL_SUFFIX, OUR_HOOKS, hook_name};
pub use sharing::{FileKind, Sharing};
pub use sharing::{QUORUM_DIR, STACKS_DIR};
pub use text::{clean_text, is_unprintable};
pub use warm::{Checkout, Keeping, WarmDirectory, Warmth, is_build_file, prune_cache};
