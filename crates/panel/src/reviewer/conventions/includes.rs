//! Finds the `@path` words with which a file of conventions includes other files.

/// What may follow a path in a sentence.
const PUNCTUATION: [char; 7] = ['.', ',', ';', ':', '!', '?', ')'];

/// Returns the relative paths that a Markdown text includes. Code includes nothing.
pub(super) fn included_paths(text: &str) -> Vec<String> {
    let mut paths = Vec::new();
    for line in outside_fences(text) {
        for word in without_code_spans(line).split_whitespace() {
            let Some(target) = word.trim_start_matches('(').strip_prefix('@') else {
                continue;
            };
            let file = target.split_once('#').map_or(target, |(file, _)| file);
            let path = file.trim_end_matches(PUNCTUATION);
            if !path.is_empty() && !path.starts_with(['/', '~']) {
                paths.push(path.to_owned());
            }
        }
    }
    paths
}

fn outside_fences(text: &str) -> Vec<&str> {
    let mut lines = Vec::new();
    let mut open_fence = None;
    for line in text.lines().map(str::trim) {
        let (fence, rest) = split_run(line, if line.starts_with('~') { '~' } else { '`' });
        match open_fence {
            Some(open) if fence.starts_with(open) && rest.is_empty() => open_fence = None,
            Some(_) => {}
            None if fence.len() >= 3 && !rest.contains('`') => open_fence = Some(fence),
            None => lines.push(line),
        }
    }
    lines
}

/// A span ends with as many backticks as it began with, or else with its line.
fn without_code_spans(mut line: &str) -> String {
    let mut prose = String::new();
    let mut open_ticks = None;
    while !line.is_empty() {
        let (text, from_ticks) = line.split_at(line.find('`').unwrap_or(line.len()));
        let (ticks, rest) = split_run(from_ticks, '`');
        if open_ticks.is_none() {
            prose += text;
            open_ticks = Some(ticks);
        } else if open_ticks == Some(ticks) {
            open_ticks = None;
        }
        line = rest;
    }
    prose
}

/// Splits a text after the repetitions of `mark` with which it begins.
fn split_run(text: &str, mark: char) -> (&str, &str) {
    text.split_at(text.find(|it| it != mark).unwrap_or(text.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_relative_path_outside_code_is_included() {
        for (text, paths) in [
            (
                "@a.md\n- See @../b.md, (@c) and @d.md#top.",
                "a.md ../b.md c d.md",
            ),
            ("ann@example.org @ @/etc/rules @~/rules", ""),
            ("`x @a` @b `` ` @c `` @d", "b d"),
            ("```py\n@a\n```\n@b\n~~~\n```\n@c\n~~~\n@d", "b d"),
            ("````\n```\n@a\n````\n```x``` @b", "b"),
        ] {
            assert_eq!(included_paths(text).join(" "), paths, "{text}");
        }
    }
}
