//! Recognizes a post that was meant as a command, but is none. It gets an answer and has no effect.

use super::marker;
use super::verb::Verb;

/// Returns whether a post without commands was meant to give one.
pub(super) fn is_near_miss(body: &str) -> bool {
    let mut own_lines = Vec::from_iter(body.lines().map(str::trim_start));
    own_lines.retain(|line| !line.starts_with('>'));
    if own_lines.iter().any(|line| line.contains(marker::START)) {
        // It comes from git-quorum, or is a copy of such a post.
        return false;
    }
    let mut has_prose = false;
    let mut is_in_code = false;
    for line in own_lines {
        if line.starts_with("```") || line.starts_with("~~~") {
            is_in_code = !is_in_code;
        }
        // Code below some prose is an example.
        if is_in_code && has_prose {
            continue;
        }
        if has_attempt(line) {
            return true;
        }
        has_prose |= !is_in_code && !line.is_empty();
    }
    false
}

/// An attempt begins a sentence, or has a code.
fn has_attempt(line: &str) -> bool {
    let words = Vec::from_iter(line.split_whitespace());
    let mut begins_sentence = true;
    let mut rest = words.as_slice();
    while let [word, after @ ..] = rest {
        if (begins_sentence || has_code_and_reason(after)) && begins_command(word, after) {
            return true;
        }
        let is_lead_in = word.starts_with('@') || ["", "git"].contains(&bare(word).as_str());
        begins_sentence =
            word.ends_with(['.', ',', ':', '!', '?']) || (begins_sentence && is_lead_in);
        rest = after;
    }
    false
}

fn begins_command(word: &str, after: &[&str]) -> bool {
    let name = bare(word);
    let next = after.first().map(|it| bare(it)).unwrap_or_default();
    let has_slash = word
        .trim_start_matches(['`', '*', '_', '"'])
        .starts_with(['/', '\\']);
    if is_verb(&name) {
        return has_slash || is_code(&next);
    }
    strsim::osa_distance(name.trim_start_matches("git-"), "quorum") <= 1
        && (has_slash || is_verb(&next) || is_for_clone(after))
}

/// A summary also shows commands such as `approve '#1'`, which work only in a clone.
fn is_for_clone(words: &[&str]) -> bool {
    matches!(words, ["approve" | "check", request, ..] if request.contains('#'))
}

/// A quotation of the summary still has the placeholder.
fn has_code_and_reason(words: &[&str]) -> bool {
    matches!(words, [_, code, why, ..] if is_code(&bare(code)) && !why.starts_with("WHY"))
}

fn is_verb(word: &str) -> bool {
    Verb::ALL.iter().any(|it| it.word() == word)
}

fn is_code(word: &str) -> bool {
    matches!(word.len(), 8 | 16) && word.bytes().all(|it| it.is_ascii_hexdigit())
}

fn bare(word: &str) -> String {
    word.trim_matches(|it: char| !it.is_alphanumeric())
        .to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_attempt_is_recognized_however_it_went_wrong() {
        for body in [
            "/quorum: dispute No.",
            "/qourum dispute No.",
            "\\quorum help",
            "/ quorum dispute No.",
            "/git-quorum dispute No.",
            "@quorum dispute No.",
            "quorum waive 1234abcd Flaky.",
            "/dispute No.",
            "accept 1234abcd Later.",
            "@bob `/Quorum dispute No.`",
            "Thanks.\n\n1. **/quorum dispute** No.",
            "```text\n/quorum dispute No.\n```",
            "> One problem.\n> <!-- git-quorum summary 1 -->\n\n`/quorum dispute No.`",
            "Thanks! /quorum dispute No.",
            "ok then /quorum accept 1234abcd Later.",
            "git quorum approve '#1' --as owner -m Fine",
        ] {
            assert!(is_near_miss(body), "{body}");
        }
    }

    #[test]
    fn talk_about_commands_is_no_attempt() {
        for body in [
            "I will not /quorum dispute this.",
            "Quorum check failed. Accept my thanks.",
            "bea can comment `/quorum accept 1234abcd WHY`.",
            "> /quorum accept 1234abcd Later.",
            "Try:\n```\n/quorum dispute No.\n```",
            ".quorum/ledger has the id.",
            "- `/quorum dispute WHY`\n\n<!-- git-quorum refusal Comment-1-0 -->",
        ] {
            assert!(!is_near_miss(body), "{body}");
        }
    }
}
