//! Finds the API of a forge, and logs in to it.

mod address;
mod api_error;
mod identity;

pub use address::detect_forge;
pub use api_error::code_of_api_error;
pub use identity::{Identity, network_of};
