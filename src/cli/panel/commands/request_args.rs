//! The options about pull requests that `start` and `machines settings` share.

use git_quorum_panel::start::RequestOptions;
use git_quorum_team::Code;

use crate::cli::Failure;

/// Their heading in the help.
pub(super) const REQUESTS: &str = "Pull requests";

#[derive(Debug, clap::Args)]
pub(super) struct RequestArgs {
    /// Let this account approve the files of CI and agents, accept findings and waive CI on the
    /// forge. The panel needs another account. Repeat for each.
    #[arg(long = "maintainer", value_name = "LOGIN", help_heading = REQUESTS)]
    maintainers: Vec<String>,
    /// End the authority of this maintainer. Repeat for each.
    #[arg(long = "remove-maintainer", value_name = "LOGIN", help_heading = REQUESTS)]
    removed_maintainers: Vec<String>,
    /// Merge the cleared requests from these branches, such as 'dependabot/*'. Repeat for each.
    #[arg(long, value_name = "PATTERN", help_heading = REQUESTS)]
    auto_merge: Vec<String>,
    /// A workflow file or status that must succeed, beside the workflows that a request starts.
    /// Repeat for each. With '', the panel waits for no CI.
    #[arg(long, value_name = "NAME", help_heading = REQUESTS)]
    expect: Vec<String>,
    /// A workflow file or status that is not expected, and may fail. Repeat for each.
    #[arg(long, value_name = "NAME", help_heading = REQUESTS)]
    ignore_ci: Vec<String>,
    /// Begin each review that has findings with this text, such as @copilot.
    #[arg(long, value_name = "TEXT", help_heading = REQUESTS)]
    mention: Option<String>,
}

impl RequestArgs {
    pub(crate) fn into_options(self) -> Result<RequestOptions, Failure> {
        Ok(RequestOptions {
            auto_merge: list(self.auto_merge),
            expect: list(self.expect),
            ignore: list(self.ignore_ci),
            mention: self.mention,
            maintainers: logins(&self.maintainers)?,
            removed_maintainers: logins(&self.removed_maintainers)?,
        })
    }
}

/// Parses logins as people type them, such as `@Bea, carl`.
fn logins(values: &[String]) -> Result<Vec<String>, Failure> {
    let mut logins = Vec::new();
    for value in values {
        let words = value.split([',', ' ']).map(|it| it.trim_start_matches('@'));
        let named = Vec::from_iter(words.filter(|it| !it.is_empty()).map(str::to_owned));
        if named.is_empty() {
            let message =
                "A maintainer's login cannot be empty. Each is added and removed by name.";
            let failure = Failure::of_code(Code::Usage, message);
            return Err(failure.hint("git quorum start -h"));
        }
        logins.extend(named);
    }
    Ok(logins)
}

/// Returns `None` if a repeated option was not given. An empty value stands for an empty list.
pub(super) fn list(mut values: Vec<String>) -> Option<Vec<String>> {
    if values.is_empty() {
        return None;
    }
    values.retain(|value| !value.is_empty());
    Some(values)
}
