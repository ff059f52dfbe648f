//! What this clone knows about its changes: their branches and commits, and how a user names them.

pub(crate) mod agent_records;
pub(crate) mod attendance;
pub(crate) mod borrowed;
pub mod commits;
pub mod deliveries;
pub(crate) mod footers;
pub(crate) mod lookup;
pub(crate) mod proposed_commit;
pub(crate) mod rewrites;
pub(crate) mod same_work;
pub mod spent_worktrees;
pub(crate) mod squash_text;
pub(crate) mod stack_files;
pub(crate) mod withheld;
pub(crate) mod worktree_mark;
