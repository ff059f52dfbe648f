//! Who could decide on the forge, and when (`ledger-spec/records.md`, section 7).

use git_quorum_audit::judgements::causal_rank;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;
use git_quorum_forge_types::Account;
use git_quorum_repository::time::rfc3339;
use schemars::JsonSchema;
use serde::Serialize;

use crate::changes::forge::team_settings::notices_of_owners;
use crate::changes::messages::notice_format::Notice;

/// The maintainers from one moment on, until the next list.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct MaintainerList {
    /// When the owner signed it, as she claims.
    pub since: String,
    /// The owner.
    pub signed_by: MemberName,
    /// The entry that has the list.
    pub entry: EntryId,
    /// The maintainers. Empty if she has removed the last one.
    pub accounts: Vec<Maintainer>,
}

/// An account that may accept defects, waive CI and approve guarded files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct Maintainer {
    /// The forge's permanent id, which holds the authority.
    pub id: String,
    /// The login at that time. It can pass to another account.
    pub login: String,
}

impl From<Account> for Maintainer {
    fn from(Account { id, login }: Account) -> Self {
        Self { id, login }
    }
}

/// Returns each list that differs from the one before it, the earliest first.
pub fn maintainer_lists(tally: &Tally) -> Vec<MaintainerList> {
    let charters = Vec::from_iter(notices_of_owners(tally, tally.charter_in_force()));
    let mut lists: Vec<MaintainerList> = Vec::new();
    for mut notices in charters.into_iter().rev() {
        notices.sort_by_cached_key(|(entry, notice)| match notice {
            Notice::TeamSettings(settings) => (Some(settings.version), None, entry.id),
            _ => (None, Some(causal_rank(tally, entry.id)), entry.id),
        });
        for (entry, notice) in notices {
            let named = match notice {
                Notice::Maintainers(accounts) => accounts,
                // No panel runs while the list is invalid, so such a list gives no authority.
                Notice::TeamSettings(settings) => listed_in(&settings.text).unwrap_or_default(),
                _ => continue,
            };
            let accounts = Vec::from_iter(named.into_iter().map(Maintainer::from));
            if accounts != lists.last().map_or(&[][..], |it| &it.accounts) {
                lists.push(MaintainerList {
                    since: rfc3339(entry.time),
                    signed_by: entry.member.clone(),
                    entry: entry.id,
                    accounts,
                });
            }
        }
    }
    lists
}

fn listed_in(settings: &str) -> Option<Vec<Account>> {
    let table: toml::Table = toml::from_str(settings).ok()?;
    table
        .get("pull_requests")?
        .get("maintainers")?
        .clone()
        .try_into()
        .ok()
}
