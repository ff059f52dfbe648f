//! `propose` plans the whole branch (`ledger-spec/duties.md`, "The plan of a branch").

mod author;
mod cases;
mod landings;
mod project;
mod property;
