//! Applies the options of `start` to `[pull_requests]` and `[mirror]` in a panel's settings.

use git_quorum_forge::{GitAddress, Kind};
use toml_edit::{Array, InlineTable, Table, value};

use super::connection::Connection;
use super::expected_ci::ExpectedCi;
use super::token::TOKEN_FILE;
use crate::client::Result;
use crate::service::forge::requests::STATUS;
use crate::setup::document::{Document, PULL_REQUESTS};
use crate::setup::request::{RequestOptions, Site, Start, usage};

/// Applies a request in either mode. `has_check` says whether the charter will have local tests.
pub(crate) fn apply(
    document: &mut Document,
    site: &Site<'_>,
    (request, forge): (&Start, Option<&Connection>),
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
    }
    if document.has_pull_requests() {
        if request.mirror == Some(false) {
            let message =
                "A panel needs its forge in pull-request mode, so --no-mirror cannot apply.";
            let next = "leave that mode too: git quorum start --no-pull-requests --no-mirror";
            return Err(usage(message, next));
        }
        set_options(document.table(&[PULL_REQUESTS])?, &request.requests)?;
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
    table.insert("forge", value(InlineTable::from_iter(fields)));
    table.insert("token_file", value(TOKEN_FILE));
    table.insert("copy", value("repo.git"));
    if let ExpectedCi::OfRequests(names) | ExpectedCi::OfBranch(names) = &forge.expected {
        table
            .entry("expect")
            .or_insert(value(Array::from_iter(names)));
    }
    Ok(())
}

fn set_options(table: &mut Table, options: &RequestOptions) -> Result<()> {
    if options.expect.iter().flatten().any(|name| name == STATUS) {
        let message =
            format!("{STATUS} is the panel's own status, so the panel cannot wait for it.");
        return Err(usage(message, "name a workflow's file, such as ci.yml"));
    }
    for (key, list) in [
        ("expect", &options.expect),
        ("ignore", &options.ignore),
        ("auto_merge", &options.auto_merge),
    ] {
        match list.as_deref() {
            None => {}
            Some([]) => drop(table.remove(key)),
            Some(names) => drop(table.insert(key, value(Array::from_iter(names)))),
        }
    }
    match options.mention.as_deref() {
        None => {}
        Some("") => drop(table.remove("mention")),
        Some(text) => drop(table.insert("mention", value(text))),
    }
    Ok(())
}
