//! Finds who has pushed to a branch. Commits name no pusher, but the repository's activity does.

use serde::Deserialize;

use super::{GitHub, api};
use crate::pushes::{Move, since_creation};
use crate::wire::{commit_id, encode, utc};
use crate::{Error, Push, Request, Result};

/// How many pages are searched for the creation of a branch.
const MAX_PAGES: usize = 10;

#[derive(Deserialize)]
struct Activity {
    activity_type: String,
    actor: Option<api::User>,
    before: String,
    after: String,
    timestamp: String,
}

impl Activity {
    fn into_move(self) -> Result<Move> {
        let from = match self.activity_type.as_str() {
            "branch_creation" => None,
            _ => Some(commit_id(&self.before)?),
        };
        let actor = api::account(self.actor);
        let push = Push {
            by: (actor.login != api::GHOST).then_some(actor),
            head: commit_id(&self.after)?,
            at: utc(&self.timestamp)?,
        };
        Ok(Move { from, push })
    }
}

pub(super) fn pushes(github: &GitHub, request: &Request) -> Result<Vec<Push>> {
    // A branch of this repository may have the same name as the fork's.
    if request.is_fork {
        return Ok(Vec::new());
    }
    let name = encode(&format!("refs/heads/{}", request.branch));
    let path = github.path(&format!("/activity?ref={name}&direction=desc&per_page=100"));
    let mut moves = Vec::new();
    for page in github.client.pages(&path).take(MAX_PAGES) {
        let activities: Vec<Activity> = match page {
            Err(Error::NotFound | Error::Forbidden { .. }) => break,
            page => page?.json()?,
        };
        for activity in activities {
            if activity.activity_type != "branch_deletion" {
                moves.push(activity.into_move()?);
            }
        }
        if moves.iter().any(|it| it.from.is_none()) {
            break;
        }
    }
    Ok(since_creation(moves.into_iter().rev()))
}
