//! What a reader sees of prose and of code spans, with our parser and with Gitea's renderer.

use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use pulldown_cmark::{Event, Options, Parser, Tag};

use super::*;

/// More parts of hostile texts. `COMMIT` stands for a commit that exists.
const MARKUP: &str = " , , , ,a,*,**,_,__,~,~~,$,$$,$x$,\\(,\\),\\[,\\],],(,),[[,]],[[a.png]],[^1],\
    [x] ,[a]: b,[!NOTE],>,-,+,=,---,1. ,1) ,:,:smile:,:+1:,smile,.,',\",;,&,&#64;,&amp;,&num;1,\
    {#a},http,://,https://example.org/a,www,www.example.org,ann@example.org,example.org,mailto:,\
    @ann,#1,COMMIT,ann/app@COMMIT,</details>,<b>,<?,    ";

/// Returns the same texts on each run. Short ones reach the rules for the ends of a line.
fn hostile_texts(count: usize, commit: &str) -> Vec<String> {
    let parts: Vec<_> = PARTS.split(',').chain(MARKUP.split(',')).collect();
    let up_to = |length| prop::collection::vec(prop::sample::select(parts.clone()), 1..length);
    let texts = prop_oneof![up_to(5), up_to(30)];
    let mut runner = TestRunner::deterministic();
    (0..count)
        .map(|_| texts.new_tree(&mut runner).unwrap().current())
        .map(|parts| parts.concat().replace("COMMIT", commit))
        .collect()
}

/// Returns the lines that are made of a text: whole, cut, and as a span.
fn forms(text: &str) -> impl Iterator<Item = String> {
    let lines = [prose(text, 9999), prose(text, 40), inline(text, 9999)];
    lines.into_iter().filter(|line| !line.is_empty())
}

/// Returns the text that the parser shows, and fails at anything but text and code.
fn parsed(markdown: &str) -> String {
    let options = Options::all()
        - Options::ENABLE_SMART_PUNCTUATION
        - Options::ENABLE_SUPERSCRIPT
        - Options::ENABLE_SUBSCRIPT;
    let mut visible = String::new();
    for event in Parser::new_ext(markdown, options) {
        match event {
            Event::Text(text) | Event::Code(text) => visible.push_str(&text),
            Event::Start(Tag::Paragraph) | Event::End(_) | Event::SoftBreak => {}
            other => panic!("{markdown:?} has {other:?}"),
        }
    }
    visible
}

#[test]
fn plain_sentences_stay_as_they_are() {
    for text in [
        "The group (.+?) can cross '}', so get_all returns \"a\\nb\" for /api/{id}: see a.py:3.",
        "2 of `Vec<T>` fail if a < b && b <= 2 * c, or `` a`b `` | std::fs -> C#.",
        "1.5 秒后失败。",
    ] {
        assert_eq!(prose(text, 200), text);
    }
}

#[test]
fn markup_is_escaped_and_links_become_code() {
    for (text, expected) in [
        ("Vec<T>, __init__, a*b*c", r"Vec\<T>, \_\_init\_\_, a\*b\*c"),
        (
            "Use:\n```rust\na();\n  b();\n```\nThen go.",
            "Use: `a(); b();` Then go.",
        ),
        ("```not a language\nb\n```", "`not a language b`"),
        (
            "See (https://a.org/b_), f($x).",
            "See (`https://a.org/b_`), `f($x)`.",
        ),
        (
            "www.a.org a@b.org :x: bb3f278",
            "`www.a.org` `a@b.org` `:x:` `bb3f278`",
        ),
        ("@ann fixes #1", "`@·ann` fixes #·1"),
        ("/quorum accept", "·/quorum accept"),
        ("1. One\n2. Two", "·1. One 2. Two"),
    ] {
        assert_eq!(shown(&prose(text, 200)), expected);
    }
}

#[test]
fn prose_is_cut_at_a_word() {
    assert_eq!(prose("one two three", 13), "one two three");
    assert_eq!(prose("one two three", 12), "one two…");
    assert_eq!(prose("one `two three four`", 16), "one `two`…");
    assert_eq!(prose(&"é".repeat(99), 10), "ééé…");
    assert_eq!(prose("one", 2), "");
}

#[test]
fn the_parser_finds_only_text_and_code() {
    let characters = |text: &str| text.replace([' ', '`', SEPARATOR], "");
    for text in hostile_texts(3000, "bb3f278") {
        for line in forms(&text) {
            let visible = parsed(&line);
            let post = format!("{line}\n{line}\n@a {line}");
            assert_eq!(parsed(&post), format!("{visible}{visible}@a {visible}"));
            assert_eq!(trigger(&line), None, "{line:?}");
            assert!(!line.contains('\n') && commands(&post, "/quorum").is_empty());
        }
        // The first word keeps the text from being a block, which loses its fence.
        let written = one_line(&format!("a {text}"));
        assert_eq!(
            characters(&parsed(&prose(&written, 9999))),
            characters(&written)
        );
    }
}

#[cfg(unix)]
mod gitea {
    use serde_json::json;

    use super::*;
    use crate::testing::Gitea;

    /// Returns the tags and the text of a page, without the tags of code and of Unicode's emoji.
    fn tags_and_text(html: &str) -> (Vec<&str>, String) {
        let mut tags = Vec::new();
        let mut text = String::new();
        for (tag, after) in html.split('<').filter_map(|part| part.split_once('>')) {
            if !matches!(tag, "code" | "/code" | "/span")
                && !tag.starts_with("span class=\"emoji\"")
            {
                tags.push(tag);
            }
            text.push_str(after);
        }
        for (entity, character) in [
            ("&lt;", "<"),
            ("&gt;", ">"),
            ("&#34;", "\""),
            ("&#39;", "'"),
        ] {
            text = text.replace(entity, character);
        }
        (tags, text.replace("&amp;", "&"))
    }

    /// Puts a line in each place where it is allowed.
    fn post(line: &str) -> String {
        format!(
            "{line}\n{line}\n\n1. {line}\n\n<details>\n\n**A:** {line} *b*\n\n</details>\n\n---\n\n"
        )
    }

    #[test]
    #[cfg_attr(not(has_gitea), ignore = "needs gitea")]
    fn gitea_shows_what_the_parser_shows() {
        let ann = Gitea::shared(crate::gitea::tests::SETTINGS).user("ann");
        let project = ann.create_numbered_project("app");
        let commit = project.commit(&ann, "a", "a", "one\n");
        project.open(&ann, "a", "main", "The target of a reference");
        let render = |text: &str| {
            let context = format!("/ann/{}", project.name);
            let body = json!({"Mode": "comment", "Context": context, "Text": text});
            let html = ann.api("POST", &project.path("/markup"), body);
            html.as_str().unwrap().to_owned()
        };
        for live in ["@ann", "#1", &commit, "[[a]]", "$x$", "www.example.org"] {
            assert_ne!(tags_and_text(&render(live)).0, ["p", "/p"], "{live}");
        }

        let harmless = render(&post("LINE"));
        let (tags, text) = tags_and_text(harmless.split("<hr/>").next().unwrap());
        for batch in hostile_texts(500, &commit).chunks(50) {
            let lines: Vec<String> = batch.iter().flat_map(|text| forms(text)).collect();
            let html = render(&lines.iter().map(|line| post(line)).collect::<String>());
            let mut posts = html.split("<hr/>");
            for line in lines {
                let expected = (tags.clone(), text.replace("LINE", &parsed(&line)));
                assert_eq!(tags_and_text(posts.next().unwrap()), expected, "{line:?}");
            }
        }
    }
}
