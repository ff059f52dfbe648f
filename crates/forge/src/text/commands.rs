//! Finds the commands in a post.

use std::ops::Range;

use pulldown_cmark::{Event, Parser, Tag, TagEnd};

/// The HTML elements that quote or hide the Markdown between their tags.
const QUOTING_ELEMENTS: [&str; 7] = ["blockquote", "code", "details", "kbd", "pre", "samp", "tt"];

/// Returns the text after each command `name`, up to the next command or the end of the post.
///
/// A command is the first word of a line, apart from mentions, in upper or lower case. Code,
/// quotations and HTML contain no commands. Each text is trimmed, and its lines end with `\n`.
pub fn commands(body: &str, name: &str) -> Vec<String> {
    let body = body
        .trim_start_matches('\u{feff}')
        .replace("\r\n", "\n")
        .replace('\r', "\n");
    let mut own_words = own_words(&body).into_iter().peekable();
    let mut texts: Vec<String> = Vec::new();
    let mut line_end = 0;
    for line in body.split_inclusive('\n') {
        line_end += line.len();
        let rest = without_mentions(line);
        let position = line_end - rest.len();
        while own_words.next_if(|range| range.end <= position).is_some() {}
        let is_own = own_words.peek().is_some_and(|it| it.contains(&position));
        let (word, arguments) = split_word(rest);
        if is_own && word.eq_ignore_ascii_case(name) {
            texts.push(arguments.to_owned());
        } else if let Some(text) = texts.last_mut() {
            text.push_str(line);
        }
    }
    texts.iter().map(|text| text.trim().to_owned()).collect()
}

/// Returns the ranges that the page shows as the author's own words, in order.
fn own_words(body: &str) -> Vec<Range<usize>> {
    let mut ranges = Vec::new();
    let mut markdown_depth = 0;
    let mut open_elements = Vec::new();
    for (event, range) in Parser::new(body).into_offset_iter() {
        match event {
            Event::Start(Tag::BlockQuote(_) | Tag::CodeBlock(_) | Tag::Image { .. }) => {
                markdown_depth += 1;
            }
            Event::End(TagEnd::BlockQuote(_) | TagEnd::CodeBlock | TagEnd::Image) => {
                markdown_depth -= 1;
            }
            Event::Html(html) | Event::InlineHtml(html) if markdown_depth == 0 => {
                follow_tags(&html, &mut open_elements);
            }
            Event::Text(_) if markdown_depth == 0 && open_elements.is_empty() => ranges.push(range),
            _ => {}
        }
    }
    ranges
}

/// Updates the stack of open [`QUOTING_ELEMENTS`].
fn follow_tags(html: &str, open: &mut Vec<&'static str>) {
    for tag in html.split('<').skip(1) {
        match tag.strip_prefix('/') {
            Some(closing) => {
                open.pop_if(|last| quoting_element(closing) == Some(*last));
            }
            None => open.extend(quoting_element(tag)),
        }
    }
}

fn quoting_element(tag: &str) -> Option<&'static str> {
    let name = tag.split(|c: char| !c.is_ascii_alphanumeric()).next()?;
    QUOTING_ELEMENTS
        .into_iter()
        .find(|element| element.eq_ignore_ascii_case(name))
}

/// Removes white space and mentions from the start of a line.
fn without_mentions(line: &str) -> &str {
    let mut rest = line.trim_start();
    while let Some(mention) = rest.strip_prefix('@')
        && mention.starts_with(|c: char| c.is_ascii_alphanumeric())
    {
        let (_, after) = split_word(mention);
        rest = after.trim_start();
    }
    rest
}

/// Splits a text before its first white space.
fn split_word(text: &str) -> (&str, &str) {
    text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()))
}

#[cfg(test)]
mod tests {
    fn commands(body: &str) -> Vec<String> {
        super::commands(body, "/quorum")
    }

    #[test]
    fn a_command_is_found_however_it_was_typed() {
        for body in [
            "/quorum help",
            "\u{feff}/Quorum\u{a0}help\r\n",
            "Thanks.\r\n \u{a0}/QUORUM\thelp",
            "Thanks.\r/quorum\rhelp",
            "@ann, @panel[bot] /quorum help",
            "> <details>\n\n/quorum help",
            "```\ncode\n```\n/quorum help",
            "<details>\n\nA log\n\n</details>\n\n/quorum help",
            "- It is a Vec<T>.\n/quorum help",
        ] {
            assert_eq!(commands(body), ["help"], "{body:?}");
        }
    }

    #[test]
    fn a_command_has_the_raw_text_up_to_the_next_one() {
        let body = "Hi\n/quorum dispute *See*:\r\n```\n/quorum no\n```\n@ann /quorum";
        assert_eq!(commands(body), ["dispute *See*:\n```\n/quorum no\n```", ""]);
    }

    #[test]
    fn code_quotations_and_html_contain_no_commands() {
        for body in [
            "Try /quorum help",
            "/quorums",
            "\u{200b}/quorum help",
            "@\u{200b}ann /quorum help",
            "`/quorum help`",
            "`a\n/quorum help\n`",
            "@ann` /quorum help`",
            "    /quorum help",
            "~~~\n/quorum help",
            "> /quorum help",
            "> She wrote:\n/quorum help",
            "<!--\n\n/quorum help\n-->",
            "a <!--\n/quorum help -->",
            "<div>\n/quorum help",
            "a <code>\n/quorum help</code>",
            "<BLOCKQUOTE></pre>\n\n/quorum help",
            "![a\n/quorum help](b)",
            "[a](b '\n/quorum help')",
            "[a]:\n/quorum",
        ] {
            assert!(commands(body).is_empty(), "{body:?}");
        }
    }

    #[test]
    fn a_long_post_is_read_in_one_pass() {
        let body = "@a ".repeat(50_000) + &"/quorum `a`\n".repeat(50_000);
        assert_eq!(commands(&body).len(), 50_000);
    }
}
