//! Reads and changes Git's settings, and finds the editor, the pager and the hooks that they name.

pub(super) mod cache;
pub(super) mod clone_kind;
pub(super) mod config;
mod editor;
pub(super) mod hooks;
pub(super) mod hooks_off;
mod own;
mod pager;
pub(super) mod present_hooks;
mod worktree;
