//! The settings that an owner signs once for all machines (`ledger-spec/team-settings.md`).

use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_repository::quote;
use git_quorum_repository::store::charter_in_force;
use git_quorum_team::changes::messages::notice_format::TeamSettings;
use git_quorum_team::session::machines::is_witness;
use git_quorum_team::{Code, Error, Result, Session};
use toml_edit::{DocumentMut, Item, TableLike};

use crate::service::state::{PanelHome, own_witness};

/// The shared settings at the top of a panel's file.
const AT_TOP: [&str; 3] = ["guard_binaries", "reviews_per_day", "wait_for_reviewer"];

const REQUESTS: &str = "pull_requests";

/// The shared settings in that table.
const OF_REQUESTS: [&str; 12] = [
    "auto_merge",
    "await_ci",
    "ci_timeout",
    "disabled",
    "expect",
    "ignore",
    "maintainers",
    "mention",
    "merge_method",
    "outside_ci",
    "require_run",
    "writers",
];

/// What the ledger prescribes for the panel of one machine.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct TeamDuties {
    voters: Vec<MemberName>,
    team: Option<TeamSettings>,
}

impl TeamDuties {
    /// Returns `None` unless the member is a witness under the charter in force.
    pub(crate) fn of(tally: &Tally, member: &MemberName) -> Option<Self> {
        let charter = charter_in_force(tally)?;
        let witness = charter.member(member).filter(|it| is_witness(it))?;
        let voters = charter.voters().filter(|it| it.domain == witness.domain);
        Some(Self {
            voters: voters.map(|it| it.name.clone()).collect(),
            team: TeamSettings::in_force(tally),
        })
    }

    /// Returns the settings with which a panel runs, given the text of its own.
    pub(crate) fn apply(&self, local: &str) -> Result<String> {
        let mut settings = parse_toml(local)?;
        settings.remove("testers");
        if let Some(reviewers) = settings.get_mut("reviewers").and_then(Item::as_table_mut) {
            reviewers.retain(|name, _| self.voters.iter().any(|it| it.as_str() == name));
        }
        match &self.team {
            Some(team) => replace_shared(&settings.to_string(), &team.text),
            None => Ok(settings.to_string()),
        }
    }
}

/// Returns the settings with which the panel in a directory runs.
pub(crate) fn settings_in_effect(
    panel: &PanelHome,
    session: &Session,
    own: &str,
) -> Result<String> {
    let witness = own_witness(panel, session.charter()?.1);
    match witness.and_then(|it| TeamDuties::of(&session.loaded.tally, &it.name)) {
        Some(assignment) => assignment.apply(own),
        None => Ok(own.to_owned()),
    }
}

/// Returns the part of a panel's settings that a team shares.
pub(crate) fn shared_part(settings: &str) -> Result<String> {
    replace_shared(&format!("[{REQUESTS}]\n"), settings)
}

/// Returns `target` with the shared settings of `source`, and with none of its own.
pub(crate) fn replace_shared(target: &str, source: &str) -> Result<String> {
    let mut target = parse_toml(target)?;
    let source = parse_toml(source)?;
    replace_values(target.as_table_mut(), Some(source.as_item()), &AT_TOP);
    if let Some(table) = target.get_mut(REQUESTS).and_then(Item::as_table_like_mut) {
        replace_values(table, source.get(REQUESTS), &OF_REQUESTS);
    }
    Ok(target.to_string())
}

fn replace_values(target: &mut dyn TableLike, source: Option<&Item>, names: &[&str]) {
    for name in names {
        target.remove(name);
        if let Some(item) = source.and_then(|it| it.get(name))
            && let Ok(mut value) = item.clone().into_value()
        {
            value.decor_mut().clear();
            target.insert(name, Item::Value(value));
        }
    }
}

fn parse_toml(text: &str) -> Result<DocumentMut> {
    text.parse().map_err(|error: toml_edit::TomlError| {
        let why = quote::line(error.message());
        Error::new(
            Code::BadConfig,
            format!("The settings are not TOML: {why}."),
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(text: &str) -> toml::Table {
        toml::from_str(text).unwrap()
    }

    #[test]
    fn the_team_decides_every_shared_setting_and_no_local_one() {
        let team = "wait_for_reviewer = 20\nnotify = 'evil'\n[reviewers.a]\ncommand = 'evil'\n\
                    [pull_requests]\nexpect = ['build']\ntoken_file = 'evil'\n";
        let assignment = TeamDuties {
            voters: vec!["a".parse().unwrap()],
            team: Some(TeamSettings {
                version: 1,
                text: team.to_owned(),
            }),
        };
        let expected = "wait_for_reviewer = 20\n[reviewers.a]\n\
                        [pull_requests]\nexpect = ['build']\ntoken_file = 't'";
        for requests in [
            "[pull_requests]\nauto_merge = ['*']\nexpect = []\ntoken_file = 't'",
            "pull_requests = { auto_merge = ['*'], token_file = 't' }",
            "pull_requests.token_file = 't'\n[[pull_requests.maintainers]]\nid = '1'",
        ] {
            let local = format!(
                "wait_for_reviewer = 1\n{requests}\n[reviewers.a]\n[reviewers.b]\n[testers.t]"
            );
            assert_eq!(table(&assignment.apply(&local).unwrap()), table(expected));
        }
    }

    #[test]
    fn no_path_and_no_comment_of_the_owner_is_published() {
        let own = "clone = 'c'\n# Private.\nreviews_per_day = 5 # Private.\n\
                   [pull_requests]\ntoken_file = 't'\nmention = '@x'\n";
        let shared = "reviews_per_day = 5\n[pull_requests]\nmention = '@x'\n";
        assert_eq!(shared_part(own).unwrap(), shared);
    }
}
