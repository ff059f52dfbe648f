//! Divides a push if the forge limits how many refs it may update (`ledger-spec/steps.md`,
//! "Limits on one push").

use std::num::NonZeroUsize;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::condition::{ForgeResult, MirrorCondition};

/// The limit that the forge has named, or zero. GitHub shows it only when it refuses a push.
#[derive(Clone, Default)]
pub(super) struct RefLimit(Arc<AtomicUsize>);

impl RefLimit {
    /// Sends the updates in their order, in as few pushes as the forge allows.
    pub(crate) fn push<T>(
        &self,
        updates: &[T],
        send: impl Fn(&[T]) -> ForgeResult<()>,
    ) -> ForgeResult<()> {
        let mut result = Ok(());
        let mut rest = updates;
        while !rest.is_empty() {
            let (part, later) = match self.0.load(Ordering::Relaxed) {
                0 => rest.split_at(rest.len()),
                limit => rest.split_at(limit.min(rest.len())),
            };
            if let Err(failure) = send(part) {
                if let Some(limit) = named_limit(&failure)
                    && limit.get() < part.len()
                {
                    self.0.store(limit.get(), Ordering::Relaxed);
                    continue;
                }
                // As within one push, a ref that cannot move holds no other back.
                if !matches!(
                    failure,
                    MirrorCondition::Refused { .. } | MirrorCondition::Pending
                ) {
                    return Err(failure);
                }
                result = result.and(Err(failure));
            }
            rest = later;
        }
        result
    }
}

fn named_limit(failure: &MirrorCondition) -> Option<NonZeroUsize> {
    let (_, rest) = failure.words()?.split_once("update more than ")?;
    rest.split_once(" branches or tags")?.0.parse().ok()
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    const RULE: &str = "GH013\n- Pushes can not update more than 2 branches or tags.";
    const POLICY: &str =
        "Repository policies do not allow pushes that update more than 2 branches or tags.";

    /// Returns whether the refs `a` to `e` have arrived, and each push.
    fn push(limit: &RefLimit, words: &str, refuses: fn(&[u8]) -> bool) -> (bool, String) {
        let pushes = RefCell::new(Vec::new());
        let result = limit.push(b"abcde", |part| {
            pushes.borrow_mut().push(part.escape_ascii().to_string());
            if refuses(part) {
                let words = words.to_owned();
                return Err(MirrorCondition::Refused { words });
            }
            Ok(())
        });
        (result.is_ok(), pushes.take().join(" "))
    }

    #[test]
    fn the_limit_is_learnt_from_one_refusal() {
        for words in [RULE, POLICY] {
            let limit = RefLimit::default();
            for pushes in ["abcde ab cd e", "ab cd e"] {
                assert_eq!(
                    push(&limit, words, |it| it.len() > 2),
                    (true, pushes.to_owned())
                );
            }
        }
    }

    #[test]
    fn any_other_refusal_is_reported_and_holds_no_later_part_back() {
        for (words, pushes) in [
            (RULE, "abcde ab cd e"),
            ("Push cannot contain secrets", "abcde"),
            (&RULE.replace('2', "0"), "abcde"),
        ] {
            let outcome = push(&RefLimit::default(), words, |it| it.contains(&b'a'));
            assert_eq!(outcome, (false, pushes.to_owned()));
        }
    }
}
