//! Which protected ref a caller means.

use git_quorum_core::charter::limits::REF_BYTES;
use git_quorum_core::charter::{RefName, RefPattern};
use git_quorum_repository::quote;

use crate::Code;
use crate::error::{Error, Result};
use crate::hints;
use crate::session::Session;

/// The protected ref that was named, in full or as a branch, or the only protected one.
pub fn choose_ref(session: &Session, asked: Option<&str>) -> Result<RefName> {
    let (_, charter) = session.charter()?;
    let Some(asked) = asked else {
        let refs: Vec<_> = charter
            .protected()
            .iter()
            .filter_map(RefPattern::exact)
            .collect();
        return match refs.as_slice() {
            [one] => Ok(one.clone()),
            _ => {
                let message = "The charter protects several refs, or only patterns of refs.";
                let first = charter.protected().first().map(RefPattern::as_str);
                let example = first.unwrap_or_default().replace('*', "NAME");
                Err(Error::new(Code::WhichRef, message).hint(hints::name_ref(&example)))
            }
        };
    };
    let candidates = full_names(session, asked);
    let mut names = candidates
        .iter()
        .filter_map(|text| text.parse::<RefName>().ok());
    if let Some(name) = names.find(|name| charter.protects(name)) {
        return Ok(name);
    }
    for name in &candidates {
        if session.covers(name)? {
            return Err(unusable_name(name));
        }
    }
    let message = format!(
        "The charter does not protect {}. It needs no decision: push it as usual.",
        quote::line(asked)
    );
    Err(Error::new(Code::NotProtected, message).hint(hints::show_charter()))
}

/// The same for a question about the past, which may name a ref whose protection has ended.
pub(crate) fn choose_audited_ref(session: &Session, asked: &str) -> Result<RefName> {
    let (_, charter) = session.charter()?;
    let tally = &session.loaded.tally;
    let texts = full_names(session, asked);
    let mut names = texts.iter().filter_map(|text| text.parse::<RefName>().ok());
    let was_protected = |name: &RefName| {
        let mut lineage = tally.dag().lineage(tally.charter_in_force());
        lineage.any(|(_, node)| node.charter.protects(name))
    };
    let known = names
        .clone()
        .find(|name| charter.protects(name) || tally.proposed_refs().any(|it| it == name));
    match known.or_else(|| names.find(was_protected)) {
        Some(name) => Ok(name),
        None => choose_ref(session, Some(asked)),
    }
}

/// Returns the refs that a name can mean, the likeliest first.
fn full_names(session: &Session, asked: &str) -> Vec<String> {
    let mut names = vec![
        asked.to_owned(),
        format!("refs/heads/{asked}"),
        format!("refs/tags/{asked}"),
    ];
    // Git reads `tags/v1` as the tag `v1`, but a team may have a branch of that very name.
    let mut proposed = session.loaded.tally.proposed_refs();
    if (asked.starts_with("tags/") || asked.starts_with("heads/"))
        && !proposed.any(|it| names.iter().any(|name| name == it.as_str()))
    {
        names.insert(0, format!("refs/{asked}"));
    }
    names
}

/// The error for a name that a pattern covers, and that no proposal can have.
fn unusable_name(name: &str) -> Error {
    let (why, advice) = if name.len() > REF_BYTES {
        let why = format!("has {} bytes, and the limit is {REF_BYTES}", name.len());
        (why, "choose a shorter name")
    } else {
        let why = "is not one that Git accepts".to_owned();
        (why, "choose another name")
    };
    let message = format!(
        "The charter protects {}, but no decision can be about it: its name {why}.",
        quote::line(name)
    );
    Error::new(Code::BadRef, message).hint(advice)
}
