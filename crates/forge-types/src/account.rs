//! Who acts on a forge.

use serde::{Deserialize, Serialize};

/// A user or a bot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    /// The forge's permanent id.
    pub id: String,
    /// The current name. It can pass to another account.
    pub login: String,
}
