//! Keeps the address of the review page between starts, so that an open tab and a bookmark go on
//! working. A browser also ties what a page has stored, and the permission to notify, to its port.

use git_quorum_panel::http::{Server, Token};
use git_quorum_repository::repo::Repo;
use git_quorum_team::Result;
use git_quorum_team::file::{json_line, replace};

use super::reviewer::Reviewer;
use crate::cli::web::bind;

const COMMAND: &str = "git quorum review";

/// Listens on the port that she has asked for. With 0, that is the usual one if it is free.
pub(super) fn listen(repo: &Repo, reviewer: &Reviewer, asked: u16) -> Result<(Server, Token)> {
    let file = repo
        .quorum_dir()
        .join(format!("review-address-{}.json", reviewer.member));
    // The file is a cache, which only she can read. Without it, the system chooses a port.
    let stored = std::fs::read(&file).unwrap_or_default();
    let remember = |port: u16, token: &Token| replace(&file, json_line(&(port, token))?.as_bytes());
    if let Ok((usual, token)) = serde_json::from_slice::<(u16, Token)>(&stored)
        && [0, usual].contains(&asked)
    {
        match bind(usual, COMMAND) {
            Ok(server) => return Ok((server, token)),
            Err(error) if asked != 0 => return Err(error),
            Err(_) => {
                // Whoever holds that port may have got its token from an open tab.
                remember(usual, &Token::random()?)?;
                return Ok((bind(0, COMMAND)?, Token::random()?));
            }
        }
    }
    let server = bind(asked, COMMAND)?;
    let token = Token::random()?;
    remember(server.port(), &token)?;
    Ok((server, token))
}
