//! Installs the hooks in a repository, beside the hooks that are there, and removes them again.
//!
//! Knows what Git needs to run a hook, and nothing of what the hooks decide. Everything comes in as
//! values and goes out as plain data: this module prints nothing and reads no environment variable.
//! `docs/reference/hooks.md` says what goes where, and why.

mod active;
mod block;
mod clone;
mod error;
mod foreign_hooks;
mod forge;
mod hook_file;
mod hook_kind;
mod layout;
mod manner;
mod relay;
mod script;
mod server;
mod single_hook;
mod uninstall;
mod upgrade;

pub(crate) use active::unhooked_worktree;
pub use active::{JJ_RUNS_NO_HOOKS, is_used_by_jj};
pub use active::{is_installed, is_misplaced, why_not_run};
pub use clone::{CloneOptions, InstalledClone, install_clone};
pub use error::InstallError;
pub use foreign_hooks::ForeignHooks;
pub use forge::Forge;
pub(crate) use script::lost_program;
pub use server::incomplete_gate_file;
pub use server::{GateForm, InstalledServer, ServerOptions, install_gate, uninstall_server};
pub(crate) use single_hook::SingleHook;
pub use uninstall::{Uninstalled, uninstall_clone};
pub use upgrade::complete_refspecs;
pub(crate) use upgrade::lacking_refspecs;
