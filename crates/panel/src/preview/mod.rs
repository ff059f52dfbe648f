//! `preview`: what the reviewers say about a change, without a ledger, a key or a service
//! ([ADR 0027](../../../../docs/internals/adr/previews.md)).
//!
//! It writes nothing into the repository, and its verdicts count for no panel.

mod default_branch;
mod post;
mod provider;
mod reviewers;
mod run;
mod selection;
mod view;

pub use post::Posting;
pub use reviewers::choose_reviewers;
pub use run::{Observer, preview};
pub use selection::Selection;
pub use view::{Fate, Opinion, Previewed, PreviewedChange, PreviewedFinding, PreviewedReview};
