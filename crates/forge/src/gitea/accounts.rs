//! Finds out who may write on Gitea, and which login an account has.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::{Gitea, json};
use crate::error::unless_missing;
use crate::wire::{encode, segment};
use crate::{Account, Answer, Error, Forge as _, Result};

#[derive(Deserialize)]
struct Team {
    id: u64,
    permission: String,
    units_map: Option<BTreeMap<String, String>>,
}

#[derive(Deserialize)]
struct Search {
    data: Vec<Option<json::User>>,
}

/// The members of the teams whose write access Gitea leaves out of a person's permission.
#[derive(Default)]
struct TeamWriters {
    ids: Vec<String>,
    /// Whether the token cannot see all of them.
    is_partial: bool,
}

impl Team {
    /// Gitea reports `read` for the members of a team that gets its rights unit by unit.
    fn writes_only_by_unit(&self) -> bool {
        let code = self.units_map.as_ref().and_then(|it| it.get("repo.code"));
        code.is_some_and(|it| allows_writing(it)) && !allows_writing(&self.permission)
    }
}

impl Gitea {
    pub(super) fn write_access(&self, account: &Account) -> Result<Answer> {
        if *account == json::account(None) {
            return Ok(Answer::No);
        }
        let path = format!("/collaborators/{}/permission", encode(&account.login));
        let is_denied = match self.get::<json::Permission>(&path) {
            Ok(found) => {
                // The login may have passed to another account.
                if json::account(found.user).id != account.id {
                    return Ok(Answer::Unknown);
                }
                if allows_writing(&found.permission) {
                    return Ok(Answer::Yes);
                }
                true
            }
            // Only an administrator may ask about others.
            Err(Error::Forbidden { .. }) => false,
            Err(Error::NotFound) => return Ok(Answer::Unknown),
            Err(error) => return Err(error),
        };
        let teams = self.team_writers()?;
        if teams.ids.contains(&account.id) {
            Ok(Answer::Yes)
        } else if is_denied && !teams.is_partial {
            Ok(Answer::No)
        } else {
            self.may_write_as_assignee(account)
        }
    }

    pub(super) fn shows_writers(&self) -> Result<bool> {
        // No account has this login. Gitea checks the right to ask before it looks for one.
        match self.get::<IgnoredAny>("/collaborators/-/permission") {
            Ok(_) | Err(Error::NotFound) => Ok(!self.team_writers()?.is_partial),
            Err(Error::Forbidden { .. }) => {
                Ok(self.may_write_as_assignee(&self.account()?)? != Answer::Unknown)
            }
            Err(error) => Err(error),
        }
    }

    fn team_writers(&self) -> Result<TeamWriters> {
        let mut writers = TeamWriters::default();
        let teams: Option<Vec<Team>> = match self.get("/teams") {
            // The repository belongs to a user.
            Err(Error::Refused { status: 405, .. }) => return Ok(writers),
            result => unless_hidden(result)?,
        };
        writers.is_partial = teams.is_none();
        for team in teams
            .into_iter()
            .flatten()
            .filter(Team::writes_only_by_unit)
        {
            // A question about one member gets 404 also if the token may not see the team.
            let path = format!("/teams/{}/members?limit=50", team.id);
            match unless_hidden(self.client.get_all::<Option<json::User>>(&path))? {
                Some(users) => writers
                    .ids
                    .extend(users.into_iter().map(|it| json::account(it).id)),
                None => writers.is_partial = true,
            }
        }
        Ok(writers)
    }

    /// In a user's repository, the possible assignees are exactly the owner and the writers. An
    /// organization also lists the teams that may only read, and never itself.
    fn may_write_as_assignee(&self, account: &Account) -> Result<Answer> {
        let Some(users) = unless_hidden(self.get::<Vec<Option<json::User>>>("/assignees"))? else {
            return Ok(Answer::Unknown);
        };
        let assignees: Vec<Account> = users.into_iter().map(json::account).collect();
        if !assignees.iter().any(|it| it.id == account.id) {
            return Ok(Answer::No);
        }
        // After a transfer, the address still names the former owner.
        let owner = json::account(self.get::<json::Repository>("")?.owner);
        if assignees.contains(&owner) {
            Ok(Answer::Yes)
        } else {
            Ok(Answer::Unknown)
        }
    }

    /// Tries the known login first, because a server can turn the search off. Gitea redirects a
    /// former login until somebody else takes it.
    pub(super) fn login_of(&self, account: &Account) -> Result<Option<String>> {
        let by_login = format!("/users/{}", segment(&account.login)?);
        if let Some(response) = unless_missing(self.client.get(&by_login))? {
            let holder = json::account(response.json()?);
            if holder.id == account.id {
                return Ok(Some(holder.login));
            }
        }
        let by_id = format!("/users/search?uid={}", encode(&account.id));
        let Some(response) = unless_hidden(self.client.get(&by_id))? else {
            return Ok(None);
        };
        let mut found = response
            .json::<Search>()?
            .data
            .into_iter()
            .map(json::account);
        Ok(found.find(|it| it.id == account.id).map(|it| it.login))
    }
}

fn allows_writing(permission: &str) -> bool {
    matches!(permission, "write" | "admin" | "owner")
}

fn unless_hidden<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(Error::Forbidden { .. }) => Ok(None),
        result => unless_missing(result),
    }
}
