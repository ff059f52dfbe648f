//! Which protected ref a caller means.

use crate::charter::{RefName, RefPattern};
use crate::client::error::{Error, Result};
use crate::client::session::Session;
use crate::client::{Code, NextStep};
use crate::quote;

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
                Err(Error::new(Code::WhichRef, message).next(NextStep::NameRef(example)))
            }
        };
    };
    let candidates = [
        asked.to_owned(),
        format!("refs/heads/{asked}"),
        format!("refs/tags/{asked}"),
    ];
    let mut names = candidates
        .iter()
        .filter_map(|text| text.parse::<RefName>().ok());
    names.find(|name| charter.protects(name)).ok_or_else(|| {
        let message = format!(
            "The charter does not protect {}. It needs no decision: push it as usual.",
            quote::line(asked)
        );
        Error::new(Code::NotProtected, message).next(NextStep::ShowCharter)
    })
}
