//! Joins what several machines say about one act.

use std::collections::BTreeSet;

use git_quorum_repository::wording::with_and;
use git_quorum_team::session::witnesses::Claim;

/// Returns the people, without the sources.
pub(crate) fn people(names: &[Claim]) -> Vec<&str> {
    names.iter().map(|it| it.text.as_str()).collect()
}

/// Names each person once, and keeps all sources.
pub(crate) fn joined<'a>(names: impl IntoIterator<Item = &'a Claim>) -> String {
    let claims = Vec::from_iter(BTreeSet::from_iter(names));
    with_and(
        claims
            .chunk_by(|a, b| a.text == b.text)
            .filter_map(|of_person| {
                let first = of_person.first()?;
                let all = Claim {
                    text: first.text.clone(),
                    sources: of_person.iter().flat_map(|it| it.sources.clone()).collect(),
                };
                Some(if first.sources.is_empty() && !all.sources.is_empty() {
                    format!(
                        "{} (in part according to {})",
                        all.text,
                        with_and(&all.sources)
                    )
                } else {
                    all.to_string()
                })
            }),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_person_is_named_once_and_no_claim_becomes_a_fact() {
        let names =
            [("bea", ""), ("bea", "m2"), ("bea", "m3"), ("eve", "m4")].map(|(text, source)| {
                Claim {
                    text: text.to_owned(),
                    sources: BTreeSet::from_iter(source.parse().ok()),
                }
            });
        assert_eq!(joined(&names[..1]), "bea");
        assert_eq!(joined(&names[..2]), "bea (in part according to m2)");
        assert_eq!(
            joined(&names[1..]),
            "bea (according to m2 and m3) and eve (according to m4)"
        );
    }
}
