//! The settings of one reviewer program, as a panel's file or a preset has them.

use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::path::PathBuf;

use git_quorum_team::host::Words;
use serde::Deserialize;

/// A variable in which a program takes a key.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ApiKey {
    pub name: String,
    /// The variable of the owner's shell, if that has another name.
    from: Option<String>,
    /// How the names of its models begin.
    #[serde(default)]
    pub models: String,
}

impl ApiKey {
    pub(crate) fn source(&self) -> &str {
        self.from.as_ref().unwrap_or(&self.name)
    }
}

macro_rules! reviewer_settings {
    ($($(#[$doc:meta])* $field:ident: $kind:ty,)*) => {
        /// The settings of a reviewer. A field that is `None` comes from the preset.
        #[derive(Debug, Clone, Default, Deserialize)]
        #[serde(deny_unknown_fields)]
        pub struct ReviewerSettings {
            $($(#[$doc])* pub $field: Option<$kind>,)*
        }

        impl ReviewerSettings {
            /// Fills the missing fields from a preset.
            pub fn or(self, preset: Self) -> Self {
                Self { $($field: self.$field.or(preset.$field),)* }
            }
        }
    };
}

reviewer_settings! {
    /// The member's private key.
    key: PathBuf,
    /// Without it and without a command, the member's name is the preset.
    preset: String,
    command: Words,
    /// The model's name. For a preset, `MODEL@URL` also names its server.
    model: String,
    /// What replaces a preset's command for `MODEL@URL`. The URL becomes its last argument.
    endpoint_command: Words,
    /// The program that reads while this one is paused or cannot run.
    stand_in: Box<ReviewerSettings>,
    /// Whether the answer must repeat a word from a file.
    reads_files: bool,
    /// Whether the program works in a directory that it cannot write.
    read_only: bool,
    /// Paths and texts of files. The working directory then has these, and no proposed file.
    own_files: BTreeMap<PathBuf, String>,
    /// The text before the prompt.
    prompt_prefix: String,
    /// How many seconds a review may take.
    timeout: NonZeroU64,
    /// The largest patch, in bytes.
    patch_bytes: usize,
    /// Variables, each as `NAME` or `NAME=VALUE`.
    env: Vec<String>,
    /// Variables whose values are in files.
    secrets: BTreeMap<String, PathBuf>,
    /// The keys and tokens that replace a login. `start` offers the first one that is set.
    api_keys: Vec<ApiKey>,
    /// Parts of the names of variables that choose another provider, or log in there.
    provider_variables: Vec<String>,
    /// More paths that the confined program may read.
    read: Vec<PathBuf>,
    /// What `{sandbox}` stands for.
    confined_args: Vec<String>,
    unconfined_args: Vec<String>,
    /// With the model, what `{model}` stands for.
    model_option: String,
    version_args: Vec<String>,
    /// The oldest version that may review, as the program prints it.
    oldest_version: String,
    login_args: Vec<String>,
    /// What replaces `login_args` on a machine without a browser.
    headless_login_args: Vec<String>,
    /// Whether the login is in the Keychain on macOS. The program then keeps the user's `HOME` there.
    uses_keychain: bool,
    /// JSON pointers into the objects that the program prints.
    answer_at: String,
    model_at: String,
    usage_at: String,
    cost_at: String,
    error_at: Vec<String>,
    /// Where the answer stands if the model has ignored the schema, and `answer_at` has nothing.
    text_at: String,
    /// For each field of the usage, the numbers that are summed over all objects.
    sums_at: BTreeMap<String, Vec<String>>,
    /// Parts of error messages.
    quota_errors: Vec<String>,
    login_errors: Vec<String>,
    model_errors: Vec<String>,
    size_errors: Vec<String>,
}
