//! The dashboard: pages about ledgers for a browser on this machine.
//!
//! The server renders each page whole. An open page listens to a stream that only says "something
//! has changed", and then loads itself again. So nothing runs while no page is open.
//!
//! No request signs or changes anything, because agents can reach loopback too. The caller checks
//! the token.

mod frame;
mod live;
mod pages;
mod parts;
mod route;
mod site;
mod source;

pub(crate) use site::Site;
pub(crate) use source::Source;
