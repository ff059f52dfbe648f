//! Compares many paths with many patterns. Gives the same answers as [`PathPattern::covers`] for
//! each pair, but reads each name once for all patterns.

use super::name_matcher::{NameMatcher, States};
use super::paths::{Part, PathPattern, SplitPath, wildcard};

/// Returns whether one of the patterns covers one of the paths, as it is or folded.
pub(super) fn covers_any(patterns: &[PathPattern], paths: &[SplitPath<'_>]) -> bool {
    let as_written = PatternSet::new(patterns.iter().map(PathPattern::parts));
    if as_written.covers_any(paths.iter().map(|path| path.components.as_slice())) {
        return true;
    }
    let (mut plain, mut others) = (Vec::new(), Vec::new());
    for path in paths {
        match &path.folded {
            Some(folded) if path.is_plain => plain.push(folded.as_slice()),
            Some(folded) => others.push(folded.as_slice()),
            None => {}
        }
    }
    // Folding changes nothing for a plain pattern together with a plain path.
    let not_plain = patterns.iter().filter(|pattern| !pattern.is_plain());
    covers_folded(not_plain, &plain) || covers_folded(patterns.iter(), &others)
}

fn covers_folded<'a>(
    patterns: impl Iterator<Item = &'a PathPattern>,
    paths: &[&[Vec<u8>]],
) -> bool {
    if paths.is_empty() {
        return false;
    }
    let folded: Vec<_> = patterns.map(PathPattern::folded_parts).collect();
    !folded.is_empty()
        && PatternSet::new(folded.iter().map(Vec::as_slice)).covers_any(paths.iter().copied())
}

/// Patterns of paths whose names share one automaton.
struct PatternSet {
    names: NameMatcher,
    patterns: Vec<Vec<Wanted>>,
}

/// What a part of a pattern asks of a path.
#[derive(PartialEq)]
enum Wanted {
    AnyDepth,
    /// Any one component. In the automaton, its `*` would keep every name from ending early.
    AnyName,
    /// A component that matches the pattern at this index of the automaton.
    Name(usize),
}

impl PatternSet {
    fn new<'a>(all_parts: impl Iterator<Item = &'a [Part]>) -> Self {
        let (mut names, mut patterns) = (Vec::new(), Vec::new());
        for parts in all_parts {
            let mut pattern = Vec::new();
            for part in parts {
                pattern.push(match part {
                    Part::AnyDepth => Wanted::AnyDepth,
                    Part::Name(name) if name == b"*" => Wanted::AnyName,
                    Part::Name(name) => {
                        names.push(name.as_slice());
                        Wanted::Name(names.len() - 1)
                    }
                });
            }
            patterns.push(pattern);
        }
        Self {
            names: NameMatcher::new(&names),
            patterns,
        }
    }

    /// Returns whether a pattern covers one of the paths, each given as its components.
    fn covers_any<'a, C>(&self, paths: impl Iterator<Item = &'a [C]>) -> bool
    where
        C: AsRef<[u8]> + PartialEq + 'a,
    {
        let mut before: &[C] = &[];
        let mut read = Vec::new();
        for components in paths {
            // Paths come sorted, so most have the directories of the path before.
            let pairs = before.iter().zip(components);
            read.truncate(pairs.take_while(|(old, new)| old == new).count());
            for name in components.iter().skip(read.len()) {
                read.push(self.names.read(name.as_ref()));
            }
            if self.patterns.iter().any(|it| self.matches(it, &read)) {
                return true;
            }
            before = components;
        }
        false
    }

    fn matches(&self, pattern: &[Wanted], components: &[States]) -> bool {
        wildcard(
            pattern,
            components,
            |wanted| *wanted == Wanted::AnyDepth,
            |wanted, states| match wanted {
                Wanted::AnyDepth | Wanted::AnyName => true,
                Wanted::Name(index) => self.names.matches(*index, states),
            },
        )
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;
    use crate::charter::Version;
    use crate::charter::paths::parts_match;

    /// The oracle: compares one pattern with one path, byte by byte.
    fn covers(pattern: &PathPattern, path: &SplitPath<'_>) -> bool {
        if parts_match(pattern.parts(), &path.components) {
            return true;
        }
        let Some(folded) = &path.folded else {
            return false;
        };
        !(pattern.is_plain() && path.is_plain) && parts_match(&pattern.folded_parts(), folded)
    }

    /// Few letters, so that many pairs match. The long names have states in several words.
    const PATTERN: &str = "/?(([aB*?]{1,4}|[ab*?.äÄß\u{200d}]{1,3}|\\*\\*|(\\*?[a?]){30,70}b?)/){0,2}\
                           ([aB*?]{1,5}|[ab*?.äÄß\u{200d}]{1,3}|\\*\\*|(\\*?[a?]){30,70}b?)/?";
    const PATH: &str = "(([aAb]{1,4}|[as.äÄß\u{308}\u{200d}*]{1,3}|a{30,90}b?)/){0,3}\
                        ([aAb]{1,5}|[as.äÄß\u{308}\u{200d}*]{1,3}|a{30,300}b?|(?-u:\\xff))";

    proptest! {
        #![proptest_config(ProptestConfig {
            cases: 500,
            rng_seed: RngSeed::Fixed(1),
            failure_persistence: None,
            ..ProptestConfig::default()
        })]

        #[test]
        fn a_set_covers_what_one_of_its_patterns_covers(
            texts in vec(proptest::string::string_regex(PATTERN).unwrap(), 1..8),
            mut paths in vec(proptest::string::bytes_regex(PATH).unwrap(), 1..8),
            number in 1..=2_u64,
        ) {
            paths.sort();
            let version = Version::of(number).unwrap();
            let split: Vec<_> = paths.iter().map(|path| SplitPath::new(path, version)).collect();
            let patterns: Vec<PathPattern> = texts.iter().flat_map(|text| text.parse()).collect();
            // Large sets nearly always cover something, so smaller ones are compared too.
            for some in (1..=7).flat_map(|size| patterns.chunks(size)) {
                for few in [1, 2, 7].into_iter().flat_map(|size| split.chunks(size)) {
                    let expected = some.iter().any(|it| few.iter().any(|path| covers(it, path)));
                    prop_assert_eq!(covers_any(some, few), expected, "{:?}", some);
                }
            }
        }
    }
}
