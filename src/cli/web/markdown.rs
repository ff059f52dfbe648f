//! Shows untrusted Markdown. HTML stays text, no picture is loaded, and no word is left out.

use std::ops::Range;

use maud::{Html, html};
use pulldown_cmark::{CodeBlockKind, Event, LinkType, Options, Parser, Tag};

use super::parts::prose;
use crate::cli::clean;

pub(crate) fn markdown(text: &str) -> Html {
    let source = text.trim();
    if source.is_empty() {
        return html! {};
    }
    let page = rendered(source);
    // Markdown drops some words, such as unused definitions and extra cells. An agent would read
    // them, so its reviewer must see them too.
    let mut shown = page.chars();
    let mut letters = source.chars().filter(|c| c.is_alphabetic());
    if !letters.all(|letter| shown.any(|c| c == letter)) {
        return prose(source);
    }
    html! { div.markdown { (Html::from_already_escaped(page)) } }
}

fn rendered(source: &str) -> String {
    let options = Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH;
    let mut page = String::new();
    // A list and no recursion, because the author chooses how deep the elements nest.
    let mut ends = Vec::new();
    for (event, range) in Parser::new_ext(source, options).into_offset_iter() {
        match event {
            Event::Start(tag) => {
                let element =
                    Element::of_name(&tag, source, range).unwrap_or_else(|| Element::of(tag));
                page += &element.start;
                ends.push(element.end);
            }
            Event::End(_) => page.extend(ends.pop()),
            Event::Text(text) | Event::Html(text) | Event::InlineHtml(text) => {
                page += &escaped(&text)
            }
            Event::Code(code) => page += &format!("<code>{}</code>", escaped(&code)),
            Event::SoftBreak | Event::HardBreak => page.push('\n'),
            Event::Rule => page += "<hr>",
            // The others need options that are off.
            _ => {}
        }
    }
    page
}

/// An entity can stand for any character, so text is cleaned after it was parsed.
fn escaped(text: &str) -> String {
    html! { (clean(text)) }.into_string()
}

/// The HTML before and after the content of an element.
struct Element {
    start: String,
    end: String,
}

impl Element {
    fn of(tag: Tag<'_>) -> Self {
        match tag {
            Tag::Heading { .. } => Self::named("h3"),
            Tag::BlockQuote(_) => Self::named("blockquote"),
            Tag::CodeBlock(kind) => Self::code_block(&kind),
            Tag::List(None) => Self::named("ul"),
            Tag::List(Some(first)) => Self {
                start: format!("<ol start=\"{first}\">"),
                ..Self::named("ol")
            },
            Tag::Item => Self::named("li"),
            Tag::Table(_) => Self::named("table"),
            Tag::TableHead | Tag::TableRow => Self::named("tr"),
            Tag::TableCell => Self::named("td"),
            Tag::Emphasis => Self::named("em"),
            Tag::Strong => Self::named("strong"),
            Tag::Strikethrough => Self::named("del"),
            Tag::Link {
                link_type,
                dest_url,
                title,
                ..
            }
            | Tag::Image {
                link_type,
                dest_url,
                title,
                ..
            } => Self::link(link_type, &dest_url, &title),
            _ => Self::named("p"),
        }
    }

    /// Keeps the marks of an emphasis as text where they are more likely a part of a name or a
    /// pattern, as in `__init__.py` and `src/*/tests/*.rs`. Returns `None` for all other elements.
    fn of_name(tag: &Tag<'_>, source: &str, range: Range<usize>) -> Option<Self> {
        let length = match tag {
            Tag::Emphasis => 1,
            Tag::Strong => 2,
            _ => return None,
        };
        let mark = source.get(range.start..range.start + length)?;
        let before = source.get(..range.start)?.chars().next_back();
        let begins_word =
            before.is_none_or(|letter| letter.is_whitespace() || "([*\"".contains(letter));
        (mark.starts_with('_') || !begins_word).then(|| Self {
            start: mark.to_owned(),
            end: mark.to_owned(),
        })
    }

    fn named(name: &str) -> Self {
        Self {
            start: format!("<{name}>"),
            end: format!("</{name}>"),
        }
    }

    fn code_block(kind: &CodeBlockKind<'_>) -> Self {
        let label = match kind {
            CodeBlockKind::Fenced(info) if !info.is_empty() => {
                format!("<span class=\"language\">{}</span>", escaped(info))
            }
            _ => String::new(),
        };
        Self {
            start: format!("<pre class=\"output\">{label}"),
            ..Self::named("pre")
        }
    }

    /// The words of a link stay text, and its address follows them. So she sees where a click leads.
    fn link(kind: LinkType, address: &str, title: &str) -> Self {
        let shown = escaped(address);
        let anchor = if address.starts_with("https://") || address.starts_with("http://") {
            // The address of this page has its token, which no other site may learn.
            format!("<a href=\"{shown}\" rel=\"noreferrer\" target=\"_blank\">")
        } else {
            "<a>".to_owned()
        };
        if matches!(kind, LinkType::Autolink | LinkType::Email) {
            return Self {
                start: anchor,
                ..Self::named("a")
            };
        }
        let gap = if title.is_empty() { "" } else { " " };
        Self {
            start: String::new(),
            end: format!(" ({anchor}{shown}</a>{gap}{})", escaped(title)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_emphasis_and_code_are_rendered() {
        assert_eq!(
            markdown("- **a** `<b>`\n\n```\nc\n```").into_string(),
            "<div class=\"markdown\"><ul><li><strong>a</strong> <code>&lt;b&gt;</code></li></ul>\
             <pre class=\"output\">c\n</pre></div>"
        );
    }

    #[test]
    fn nothing_runs_loads_or_hides() {
        for (text, shown) in [
            ("<!-- SECRET -->", "&lt;!-- SECRET --&gt;"),
            ("a <img src=x>", "&lt;img src=x&gt;"),
            ("[a](javascript:b)", "a (<a>javascript:b</a>)"),
            (
                "[a](../desk/sign 'SECRET')",
                "a (<a>../desk/sign</a> SECRET)",
            ),
            ("![a](http://b/\"c)", "href=\"http://b/&quot;c\""),
            ("[//]: # (SECRET)", "[//]: # (SECRET)"),
            ("| a |\n| - |\n| b | SECRET |", "SECRET"),
            ("```SECRET\n```", "SECRET"),
            ("In __init__.py and _a_", "In __init__.py and _a_"),
            ("src/*/tests/*.rs, 2*3*4", "src/*/tests/*.rs, 2*3*4"),
            ("&#8238;", "\\u{202e}"),
        ] {
            let page = markdown(text).into_string();
            assert!(page.contains(shown) && !page.contains("<img"), "{page}");
        }
    }
}
