//! The dashboard: pages about ledgers for a browser on this machine.
//!
//! The server renders each page whole. An open page listens to a stream that only says "something
//! has changed", and then loads itself again. So nothing runs while no page is open.
//!
//! No request signs anything, because agents can reach loopback too. With a [`Desk`], the pages get
//! controls for a review, and requests can save its drafts.

mod desk;
mod draft;
mod drafts;
mod frame;
mod live;
mod markdown;
mod pages;
mod parts;
mod pictures;
mod route;
mod site;
mod source;
mod ticket;
mod whole_drafts;

pub(super) use desk::{Desk, Handover, Outcome, Submission};
pub(super) use draft::{Choice, Content, Draft, Edit};
pub(super) use drafts::Drafts;
pub(super) use pages::headline;
pub(super) use route::Links;
pub(crate) use site::{Site, bind};
pub(crate) use source::Source;
pub(super) use ticket::Ticket;
