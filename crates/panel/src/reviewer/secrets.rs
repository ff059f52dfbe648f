//! Masks the secrets of a reviewer in what it prints.

use std::ffi::OsString;

use git_quorum_repository::reader::to_text_lossy;
use git_quorum_team::logs::masked;
use git_quorum_team::masking::{SecretValues, is_name_of_secret, mask_suspected};
use git_quorum_team::network::proxy_secrets;

/// The bytes of the shortest value that counts as an API key.
const SHORTEST_KEY: usize = 10;

/// The variables whose values must not be shown or signed.
pub(super) struct Secrets(Vec<(OsString, OsString)>);

impl Secrets {
    /// Collects the variables that a reviewer is `given` by name. Of those that it has `inherited`
    /// from the user, only the logins of proxies count.
    pub(crate) fn of(given: &[(OsString, OsString)], inherited: &[(OsString, OsString)]) -> Self {
        let mut variables = given.to_vec();
        for login in proxy_secrets(&[inherited, given].concat()) {
            variables.push(("PASSWORD".into(), login.into()));
        }
        Self(variables)
    }

    /// Masks the values of the variables, and everything else that looks like a credential.
    pub(crate) fn mask_all(&self, text: &str) -> String {
        mask_suspected(&masked(text, &SecretValues::of(&self.0)))
    }

    /// Removes colours and API keys before an output is kept or cut. Other values are masked later,
    /// because a short one can be a part of the JSON.
    pub(crate) fn mask_keys(&self, output: &[u8]) -> Vec<u8> {
        let mut keys = self.0.clone();
        keys.retain(|(name, _)| is_name_of_secret(&name.to_string_lossy()));
        let values = SecretValues::of(&keys).at_least(SHORTEST_KEY);
        masked(&to_text_lossy(output), &values).into_bytes()
    }
}
