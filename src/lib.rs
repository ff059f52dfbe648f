//! Lets several signers agree on the values of protected Git refs.
//!
//! The members of a team sign proposals, reviews and votes into a *ledger* that lives on Git refs.
//! A protected ref moves only to a commit that a quorum has decided. This library does what the
//! commands of `git quorum` do, and returns plain data.
//!
//! # Example
//!
//! A member proposes its `HEAD`, waits for the decision, and moves the branch. Its clone has joined
//! a ledger, with `git quorum join` or [`setup::join`].
//!
//! ```no_run
//! use std::path::Path;
//! use std::time::Duration;
//!
//! use git_quorum::{Context, Outcome, Participant, Propose, Repo, Session, Wait};
//! use git_quorum::{WriteOptions, Writer, land, propose, wait};
//!
//! # fn main() -> git_quorum::Result<()> {
//! let repo = Repo::discover(Path::new("/home/alice/project"))?;
//! // All programs that use a key must share this directory, also `git quorum` itself.
//! let context = Context::new("/home/alice/.local/state/git-quorum".into());
//! let options = WriteOptions::default();
//! let open = || Session::open(repo.clone(), &context);
//!
//! let request = Propose::new("HEAD", "Greet the user");
//! let mut writer = Writer::open(open()?, &context, &options)?;
//! let id = propose(&mut writer, &context, &request)?.view.id;
//! // A writer holds the lock of its key, and `wait` needs the key to vote.
//! drop(writer);
//!
//! let request = Wait {
//!     proposal: id.to_string(),
//!     timeout: Some(Duration::from_secs(600)),
//! };
//! match wait(&repo, &context, &options, &request, |_| {})?.outcome {
//!     Outcome::Yes => {
//!         land(&mut Participant::open(open()?, &context, &options)?, None)?;
//!     }
//!     Outcome::No(code) => eprintln!("{id} is not decided: {code:?}"),
//! }
//! # Ok(())
//! # }
//! ```
//!
//! `examples/orchestrator.rs` is a complete program with three members.
//!
//! # Overview
//!
//! | to | call | with |
//! | --- | --- | --- |
//! | create or join a ledger | [`setup::init`], [`setup::join`] | a [`Repo`] |
//! | read the ledger | [`Session::open`] | a [`Repo`] and a [`Context`] |
//! | sign as a member | [`Writer::open`] | a [`Session`] |
//! | act as a member or as an observer | [`Participant::open`] | a [`Session`] |
//! | propose a change | [`propose`] | a [`Writer`] |
//! | approve or reject a change | [`review`] | a [`Writer`] |
//! | fetch, vote and push once | [`sync`] | a [`Participant`] |
//! | list a member's tasks | [`next`] | a [`Session`] |
//! | sync until a change is decided | [`wait`] | a [`Repo`] |
//! | sync in a loop, and receive events | [`watch`] | a [`Repo`] |
//! | move refs to their decisions | [`land`] | a [`Participant`] |
//! | fetch, and check all signatures and decisions | [`verify`] | a [`Repo`] |
//! | find out who approved a line, a file or a commit | [`why`] | a [`Session`] |
//!
//! Each action returns an [`Answer`], or an [`Error`] with a stable [`Code`]. A negative result,
//! such as a timeout or a violation, is an answer with [`Outcome::No`]. So check the outcome too.
//! The view of an answer serializes to the `data` that the command prints with `--json`.
//!
//! # Caches
//!
//! A clone caches its judged ledger in a *snapshot*. Opening a ledger reads the whole snapshot into
//! memory and checks it. If it is damaged, the library judges the entries again. Each thread keeps
//! the last snapshot that it read, so a loop reads only what is new.
//!
//! # Compatibility
//!
//! A program keeps compiling if it uses only what this page and `examples/orchestrator.rs` show,
//! unless the changelog gives an upgrade step. Views gain fields, so give each pattern of a view a
//! `..`. All other items, and the crates from which this one re-exports, can change in any release.
#![warn(unreachable_pub)]

#[cfg_attr(not(clippy), doc(hidden))]
pub mod cli;
pub mod setup;

#[doc(inline)]
pub use git_quorum_core::{
    id::EntryId,
    ledger::{Review, Verdict},
};
#[doc(inline)]
pub use git_quorum_repository::{
    hint::Hint,
    repo::{Environment, Repo},
};
pub use git_quorum_team::changes::agenda::next::{Agenda, next};
pub use git_quorum_team::changes::agenda::task::{Task, TaskKind};
pub use git_quorum_team::changes::landing::land::{LandAnswer, land};
pub use git_quorum_team::changes::proposing::propose::{Propose, Proposed, Target, propose};
pub use git_quorum_team::changes::reviewing::response::ProposalAnswer;
pub use git_quorum_team::changes::reviewing::review::review;
pub use git_quorum_team::changes::reviewing::review_request::ReviewRequest;
pub use git_quorum_team::changes::standing::blocker::Blocker;
pub use git_quorum_team::changes::standing::proposal::ProposalView;
pub use git_quorum_team::changes::standing::status::{ProposalState, StackStatus, Status};
pub use git_quorum_team::changes::standing::turn::{Duty, Turn};
pub use git_quorum_team::changes::standing::value::{Rejection, Standing};
pub use git_quorum_team::evidence::explanation::model::Why;
pub use git_quorum_team::evidence::json::verify::Verified;
pub use git_quorum_team::evidence::json::why::{WhyView, why};
pub use git_quorum_team::evidence::verification::Verify;
pub use git_quorum_team::evidence::verify::verify;
pub use git_quorum_team::runtime::sync::{Synced, sync};
pub use git_quorum_team::runtime::wait::{Wait, Waited, wait};
pub use git_quorum_team::runtime::watch::{Event, EventKind, News, Watch, Watched, watch};
#[doc(inline)]
pub use git_quorum_team::{
    Answer, Bounded, Code, Context, Error, Note, Outcome, Participant, Result, Session,
    WriteOptions, Writer,
};
