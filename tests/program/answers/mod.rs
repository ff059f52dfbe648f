//! What people and programs read. Snapshots hold the help, the text answer and the JSON answer of
//! every command. Other tests compare every JSON answer with the schema that `git quorum schema`
//! prints, and `docs/reference/json.md` with the list of codes.
//!
//! `INSTA_UPDATE=always cargo test --test '*' answers::` updates the snapshots. Read the
//! difference before you commit it.

mod errors;
mod evidence;
mod help;
mod import;
mod page;
mod plugin;
mod story;
