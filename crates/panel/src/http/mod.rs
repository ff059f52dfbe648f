//! An HTTP server on loopback, for handlers that block.
//!
//! Any page in the user's browser, and any program on the machine, can reach loopback. So the server
//! refuses foreign `Host` and `Origin` headers, and a handler refuses requests without its [`Token`].

mod loopback;
mod request;
mod response;
mod server;
mod token;

pub(crate) use loopback::{is_silent, origin};
pub use request::Request;
pub use response::Response;
pub use server::Server;
pub use token::Token;
