//! Finds the error in the log of a failed job.

/// Returns the lines that lead up to a job's error, in at most `limit` bytes.
///
/// Leaves out the clean-up after the failed step, the time of each line, and colours. If no runner
/// has marked the error, the excerpt ends where the clean-up begins.
pub fn error_excerpt(log: &str, limit: usize) -> String {
    let plain = log.lines().map(|line| without_colours(without_time(line)));
    let mut lines = Vec::from_iter(plain);
    // Steps that always run, such as uploads, often fail in turn. So the first failed one counts.
    let failed_step = lines.iter().position(|line| {
        line.starts_with("##[error]Process completed") || line.contains("❌  Failure - ")
    });
    let clean_up = lines.iter().position(|line| line == "Post job cleanup.");
    let is_error = |line: &String| line.starts_with("##[error]");
    let steps = lines.iter().take(clean_up.unwrap_or(lines.len()));
    let error = failed_step
        .or_else(|| steps.clone().rposition(is_error))
        .or_else(|| lines.iter().position(is_error));
    lines.truncate(error.map_or(steps.len(), |index| index + 1));
    last_lines(&lines.join("\n"), limit).to_owned()
}

/// Cuts within a line only if the rest would be less than half of the limit.
fn last_lines(text: &str, limit: usize) -> &str {
    if text.len() <= limit {
        return text;
    }
    let end = (text.len() - limit..)
        .find_map(|start| text.get(start..))
        .unwrap_or_default();
    match end.split_once('\n') {
        Some((_, whole)) if whole.len() >= limit / 2 => whole,
        _ => end,
    }
}

fn without_time(line: &str) -> &str {
    match line.trim_start_matches('\u{feff}').split_once(' ') {
        Some((time, rest)) if crate::wire::seconds(time).is_some() => rest,
        _ => line,
    }
}

fn without_colours(line: &str) -> String {
    let mut parts = line.split("\x1b[");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        // A letter ends the sequence.
        let after = part.split_once(|it: char| it.is_ascii_alphabetic());
        plain += after.map_or("", |(_, text)| text);
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::error_excerpt;

    #[test]
    fn the_excerpt_ends_with_the_error() {
        let exit = "##[error]Process completed with exit code 1.";
        let cases: [(&[&str], &[&str]); 6] = [
            (
                &["##[error]a.rs:1", "got 4", exit],
                &["upload", exit, "Post job cleanup."],
            ),
            (
                &["##[error]one", "##[error]two"],
                &["Post job cleanup.", "##[error]cache"],
            ),
            (&["Post job cleanup.", "##[error]cache"], &["git config"]),
            (
                &["got 4", "  ❌  Failure - Main test"],
                &["Cleaning up container"],
            ),
            (&["got 4"], &["Post job cleanup.", "git config"]),
            (&["got 4"], &[]),
        ];
        for (shown, hidden) in cases {
            let mut log = "\u{feff}".to_owned();
            for line in shown.iter().chain(hidden) {
                log += &format!("2026-01-01T00:00:00.0000000Z \x1b[1;31m{line}\x1b[0m\r\n");
            }
            assert_eq!(error_excerpt(&log, 200), shown.join("\n"));
        }
    }

    #[test]
    fn a_long_log_is_cut_between_lines_or_else_between_characters() {
        assert_eq!(error_excerpt("first\nsecond", 9), "second");
        assert_eq!(error_excerpt("ääääää\nx", 7), "ää\nx");
        assert_eq!(error_excerpt("ä", 0), "");
    }
}
