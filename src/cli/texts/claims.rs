//! Joins what several machines say about one act. A record names a person as "bea" if that is
//! established, and otherwise as "bea (according to m2)".

use std::collections::BTreeSet;

use crate::wording::with_and;

fn split(name: &str) -> (&str, Option<&str>) {
    match name
        .strip_suffix(')')
        .and_then(|it| it.rsplit_once(" (according to "))
    {
        Some((person, source)) => (person, Some(source)),
        None => (name, None),
    }
}

/// Returns the people, without the sources.
pub fn people(names: &[String]) -> Vec<&str> {
    names.iter().map(|it| split(it).0).collect()
}

/// Names each person once, and keeps all sources.
pub fn joined<'a>(names: impl IntoIterator<Item = &'a String>) -> String {
    let claims = Vec::from_iter(BTreeSet::from_iter(names.into_iter().map(|it| split(it))));
    with_and(claims.chunk_by(|a, b| a.0 == b.0).filter_map(|of_person| {
        let sources = with_and(of_person.iter().filter_map(|it| it.1));
        Some(match of_person.first()? {
            (person, None) if sources.is_empty() => (*person).to_owned(),
            (person, None) => format!("{person} (in part according to {sources})"),
            (person, Some(_)) => format!("{person} (according to {sources})"),
        })
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_person_is_named_once_and_no_claim_becomes_a_fact() {
        let names = [
            "bea",
            "bea (according to m2)",
            "bea (according to m3)",
            "eve (according to m4)",
        ]
        .map(str::to_owned);
        assert_eq!(joined(&names[..1]), "bea");
        assert_eq!(joined(&names[..2]), "bea (in part according to m2)");
        assert_eq!(
            joined(&names[1..]),
            "bea (according to m2 and m3) and eve (according to m4)"
        );
    }
}
