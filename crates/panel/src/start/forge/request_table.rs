//! Applies the options of `start` to `[pull_requests]` and `[mirror]` in a panel's settings.

use git_quorum_forge::{GitAddress, Kind};
use git_quorum_team::Result;
use toml_edit::{InlineTable, value};

use super::ci::CiChoice;
use super::connection::Connection;
use super::maintainers;
use super::token::TOKEN_FILE;
use crate::start::document::{Document, MAINTAINERS, PULL_REQUESTS};
use crate::start::request::{RequestOptions, Site, Start, usage};

/// Applies a request in either mode. `ci` takes the place of its options about CI, and `has_check`
/// says whether the charter will have local tests.
pub(crate) fn apply(
    document: &mut Document,
    site: &Site<'_>,
    (request, forge): (&Start, Option<&Connection>),
    ci: Option<&CiChoice>,
    has_check: bool,
) -> Result<()> {
    let mut rest = request.clone();
    if request.pull_requests == Some(false) {
        document.remove(PULL_REQUESTS);
    }
    if let Some(forge) = forge {
        // The connection has read these two options.
        rest.token_file = None;
        rest.mirror = request.mirror.filter(|is_on| !is_on);
        set_mirror(document, forge)?;
        if request.pull_requests != Some(false) {
            set_forge(document, forge)?;
        }
    } else if request.app.is_some() {
        let message = "--app-id is for pull requests, and this panel handles none.";
        return Err(usage(message, "add --pull-requests"));
    }
    if document.has_pull_requests() {
        if request.mirror == Some(false) {
            let message =
                "A panel needs its forge in pull-request mode, so --no-mirror cannot apply.";
            let next = "leave that mode too: git quorum start --no-pull-requests --no-mirror";
            return Err(usage(message, next));
        }
        if let Some(ci) = ci {
            ci.store(document)?;
        }
        set_options(document, &request.requests)?;
        maintainers::apply(document, &request.requests, forge)?;
    } else if !request.requests.maintainers.is_empty()
        || !request.requests.removed_maintainers.is_empty()
    {
        let message =
            "Maintainers decide on the page of a pull request, and this panel handles none.";
        let next = "add --pull-requests, or give the person a key: --owner NAME=KEY";
        return Err(usage(message, next));
    } else if request.requests != RequestOptions::default() {
        let message = "--auto-merge, --expect, --ignore-ci and --mention are about pull requests, \
                       and this panel handles none.";
        return Err(usage(message, "add --pull-requests"));
    }
    let has_mirror = request.mirror.unwrap_or(document.mirror().is_some());
    if has_mirror && !request.owners.is_empty() {
        // An owner on another machine reads the ledger on the forge.
        rest.publish_ledger.get_or_insert(true);
    }
    document.apply(site, &rest, has_check)
}

fn set_mirror(document: &mut Document, forge: &Connection) -> Result<()> {
    let remote = &forge.remote;
    let table = document.point_mirror_at(&remote.url, Some(remote.branch.short()))?;
    if GitAddress::parse(&remote.url).is_http() {
        table.insert("token_file", value(TOKEN_FILE));
        table.remove("ssh_key");
    } else {
        table.remove("token_file");
    }
    Ok(())
}

fn set_forge(document: &mut Document, forge: &Connection) -> Result<()> {
    // Without the ledger, nobody else could verify the branch.
    let mirror = document.table(&["mirror"])?;
    mirror.entry("publish_ledger").or_insert(value(true));

    let address = forge.api.address();
    let kind = match address.kind {
        Kind::GitHub => "github",
        Kind::Gitea => "gitea",
    };
    let fields = [
        ("kind", kind),
        ("api", &address.api),
        ("owner", &address.owner),
        ("repository", &address.repository),
    ];
    let table = document.table(&[PULL_REQUESTS])?;
    let old_api = table.get("forge").and_then(|it| it.get("api")?.as_str());
    if old_api != Some(&address.api) {
        // On another forge, the same ids belong to strangers.
        table.remove(MAINTAINERS);
    }
    table.insert("forge", value(InlineTable::from_iter(fields)));
    table.insert("token_file", value(TOKEN_FILE));
    table.insert("copy", value("repo.git"));
    Ok(())
}

pub(crate) fn set_options(document: &mut Document, options: &RequestOptions) -> Result<()> {
    if let Some(patterns) = &options.auto_merge {
        document.set_list(PULL_REQUESTS, "auto_merge", patterns)?;
    }
    let table = document.table(&[PULL_REQUESTS])?;
    match options.mention.as_deref() {
        None => {}
        Some("") => drop(table.remove("mention")),
        Some(text) => drop(table.insert("mention", value(text))),
    }
    Ok(())
}
