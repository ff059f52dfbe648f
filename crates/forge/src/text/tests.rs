mod rendered;

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::*;

/// Shows each separator as `·`.
fn shown(text: &str) -> String {
    text.replace(SEPARATOR, "·")
}

#[test]
fn ordinary_text_only_gains_delimiters() {
    assert_eq!(inline("src/a_b.rs", 99), "`src/a_b.rs`");
    assert_eq!(inline(" a\n\n b ", 99), "`a b`");
    assert_eq!(inline(" \n", 99), "");
    assert_eq!(
        block("#[test]\n\t// a < b\n", 99),
        "```text\n#[test]\n\t// a < b\n```\n"
    );
    assert_eq!(title("Ask ann@example.com", 99), "Ask ann@example.com");
}

#[test]
fn backticks_cannot_end_a_span_or_a_block() {
    assert_eq!(inline("`a`", 99), "`` `a` ``");
    assert_eq!(shown(&inline("a``b", 99)), "`` a`·`b ``");
    assert_eq!(shown(&block("```\nb", 99)), "```text\n`·`·`\nb\n```\n");
}

#[test]
fn a_title_mentions_nobody_and_closes_nothing() {
    let message = "Fixes #1, a/b#2, GH-3, !4 and https://h/a/b/issues/5 for @ann (@org/team)";
    assert_eq!(
        shown(&title(message, 200)),
        "Fixes #·1, a/b#·2, GH-·3, !·4 and https://h/a/b/issues/·5 for @·ann (@·org/team)"
    );
}

#[test]
fn markers_and_commands_are_split_even_inside_a_block() {
    assert_eq!(
        shown(&block("<!-- x -->\r  /quorum dispute", 99)),
        "```text\n<·!-- x -->\n  ·/quorum dispute\n```\n"
    );
}

#[test]
fn a_log_loses_its_colours() {
    let log = "first\r\n\u{1b}[1;31merror\u{1b}[0m: \u{202e}no\r\n";
    assert_eq!(block(log, 99), "```text\nfirst\nerror: �no\n```\n");
}

#[test]
fn a_text_is_cut_between_characters() {
    assert_eq!(title("ééééé", 10), "ééééé");
    assert_eq!(title("ééééé", 8), "éé…");
    assert_eq!(inline("ééééé", 4), "");
}

#[test]
fn a_status_counts_characters_and_has_no_emoji() {
    assert_eq!(status_description(&"é".repeat(140)), "é".repeat(140));
    assert_eq!(status_description(&"é".repeat(141)), "é".repeat(139) + "…");
    assert_eq!(status_description("a\n🎉"), "a �");
}

/// The parts that hostile texts are made of, separated by commas.
const PARTS: &str = "`,``,```,~~~,\n,\r,\r\n,\u{2028},\u{b}, ,\t,\u{a0},@,ann,@org/team,#,1,GH-,!,\
    issues/,fixes ,<,!--,<!--,-->,<img src=x>,![a](b),/,quorum,/quorum,\\,|,é,🎉,\u{1b},[,[0m,\0,\
    \u{202e},\u{200b},\u{e0041}";

fn hostile() -> impl Strategy<Value = String> {
    let part = prop::sample::select(PARTS.split(',').collect::<Vec<_>>());
    prop::collection::vec(part, 0..60).prop_map(|parts| parts.concat())
}

/// Returns what a program that searches the raw text would act on.
fn trigger(text: &str) -> Option<&'static str> {
    let mentions = text.match_indices('@').any(|(at, _)| {
        !text[..at].ends_with(|c: char| c.is_ascii_alphanumeric())
            && text[at + 1..].starts_with(char::is_alphanumeric)
    });
    if mentions {
        return Some("a mention");
    }
    if text.lines().any(|line| line.trim().starts_with("/quorum")) {
        return Some("a command");
    }
    let literals = "<!--,#1,!1,GH-1,issues/1,\r,\u{2028},\u{1b},\0,\u{202e},\u{e0041}";
    literals.split(',').find(|literal| text.contains(literal))
}

/// Returns the lengths of the runs of backticks.
fn backtick_runs(text: &str) -> Vec<usize> {
    let runs = text.split(|c| c != '`').filter(|run| !run.is_empty());
    runs.map(str::len).collect()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 2000,
        rng_seed: RngSeed::Fixed(1),
        ..ProptestConfig::default()
    })]

    #[test]
    fn no_form_has_a_trigger_or_exceeds_its_limit(text in hostile(), limit in 0..300_usize) {
        for form in [inline, block, title, prose] {
            let result = form(&text, limit);
            prop_assert_eq!(trigger(&result), None, "{:?}", result);
            prop_assert!(result.len() <= limit);
        }
    }

    /// In CommonMark, a span ends at the next run of backticks of the same length.
    #[test]
    fn a_span_ends_only_at_its_last_character(text in hostile(), limit in 9..300_usize) {
        let span = inline(&format!("{text}.."), limit);
        let runs = backtick_runs(&span);
        prop_assert!(span.starts_with('`') && span.ends_with('`') && !span.contains('\n'));
        let closing = runs[1..].iter().position(|run| *run == runs[0]);
        prop_assert_eq!(closing, Some(runs.len() - 2));
    }

    #[test]
    fn a_block_ends_only_at_its_last_line(text in hostile(), limit in 16..300_usize) {
        let result = block(&text, limit);
        prop_assert!(result.starts_with("```text\n") && result.ends_with("\n```\n"));
        prop_assert_eq!(result.matches("```").count(), 2);
    }

    #[test]
    fn visible_characters_stay_in_their_order(text in "[!-~é]([ -~é\n]{0,80}[!-~é])?") {
        let result = block(&text, 1000).replace(SEPARATOR, "");
        prop_assert_eq!(result, format!("```text\n{text}\n```\n"));
    }

    #[test]
    fn a_status_is_one_line_that_github_accepts(text in hostile()) {
        let line = status_description(&text.repeat(3));
        prop_assert!(line.chars().count() <= 140);
        prop_assert!(line.chars().all(|c| c.len_utf8() < 4 && !c.is_control()));
    }
}
