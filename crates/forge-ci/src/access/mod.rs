//! Finds the API of a forge, and logs in to it.

mod address;
mod api_error;
mod gh;
mod identity;
mod user_forge;

pub use address::detect_forge;
pub use api_error::code_of_api_error;
pub use gh::Gh;
pub use identity::{Identity, network_of};
pub use user_forge::UserForge;
pub(crate) use user_forge::address_of;
