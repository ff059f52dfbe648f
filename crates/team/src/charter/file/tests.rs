use std::path::Path;

use git_quorum_core::charter::{Charter, Member, MemberKind, PublicKey, Version};
use git_quorum_core::id::EntryId;
use git_quorum_repository::quote::is_unprintable;

use super::*;
use crate::{Code, Result};

/// A member whose key depends on the seed.
pub(crate) fn member(name: &str, seed: u8) -> Member {
    let key = ed25519_dalek::SigningKey::from_bytes(&[seed; 32]).verifying_key();
    Member {
        domain: name.parse().unwrap(),
        key: PublicKey::admit(key.to_bytes()).unwrap(),
        kind: MemberKind::Agent,
        name: name.parse().unwrap(),
        roles: vec!["security".parse().unwrap()],
        vote: true,
    }
}

fn charter(count: u8, quorum: Option<usize>, protect: &str) -> Charter {
    let members = (0..count)
        .map(|n| member(&format!("m{n}"), n + 1))
        .collect();
    let rules = RulesInput {
        quorum,
        ..RulesInput::default()
    };
    let protect = vec![parse_pattern(protect).unwrap()];
    assemble(members, protect, Vec::new(), rules).unwrap()
}

fn toml_of(charter: &Charter) -> String {
    to_toml(EntryId::new([7; 32]), charter)
}

fn read(text: &str) -> Result<Charter> {
    CharterFile::parse(text)?.charter(Path::new("."), |_| Vec::new())
}

#[test]
fn a_charter_is_read_back_from_its_toml() {
    for name in [
        "main",
        "cafe\u{301}",
        "a\"b'c",
        "x\u{200b}y\u{202e}z",
        "\u{1f600}",
        "release/*",
    ] {
        for quorum in [None, Some(4)] {
            let charter = charter(4, quorum, name);
            let text = toml_of(&charter);
            assert_eq!(read(&text).unwrap(), charter, "{text}");
            assert!(
                text.chars().all(|c| c == '\n' || !is_unprintable(c)),
                "{text}"
            );
        }
    }
}

#[test]
fn invisible_characters_are_escaped_in_paths_and_commands() {
    let check = r#"
        [[checks]]
        name = "tests"
        by = { kind = "agent" }
        paths = ["/a\u202eb\"'/"]
        run = "echo \"a\u200bb\" \\"
    "#;
    let charter = read(&(toml_of(&charter(4, None, "main")) + check)).unwrap();
    let text = toml_of(&charter);
    assert!(!text.replace('\n', "").contains(is_unprintable), "{text}");
    assert_eq!(read(&text).unwrap(), charter, "{text}");
}

/// The message and the advice for a file that is refused.
fn refused(text: &str) -> String {
    let error = read(text).unwrap_err();
    format!(
        "{} -> {}",
        error.message,
        error.offered_hint().map_or("", |it| &it.text)
    )
}

#[test]
fn a_mistake_is_named_with_its_position_and_what_to_write() {
    let good = toml_of(&charter(4, None, "main"));
    for (from, to, expected) in [
        (
            "patience_seconds",
            "patience-seconds",
            "line 11, column 1: unknown field",
        ),
        (
            "patience_seconds",
            "patience-seconds",
            "write `patience_seconds` instead",
        ),
        (
            "patience_seconds = 10",
            "patience_seconds = \"x\"",
            "expected a whole number",
        ),
        (
            "[rules]",
            "quorum = 3\n[rules]",
            "write quorum under [rules]",
        ),
        ("[rules]", "[rule]", "write `rules` instead of `rule`"),
        (
            "kind = \"agent\"",
            "kind = \"Agent\"",
            "write `agent` instead",
        ),
        (
            "vote = true",
            "vote =\u{a0}true",
            "write a plain blank there in place of U+00A0",
        ),
        (
            "vote = true",
            "domain = “x”",
            "write a straight quotation mark there",
        ),
        (
            "vote = true",
            "protect = []",
            "write protect at the top of the file",
        ),
        (
            "kind = \"agent\"",
            "kind = \"robot\"",
            "expected one of `agent`, `ci`, `human`",
        ),
        (
            "name = \"m0\"",
            "name = \"M 0\"",
            "line 14, column 8: \"M 0\" is not a valid name",
        ),
        (
            "domain = \"m0\"",
            "domain = \"é é\"",
            "line 19, column 10: ",
        ),
        (
            "protect = [",
            "protect = [\"main\", \"HEAD\", ",
            "line 3, column 20: HEAD is not a branch",
        ),
    ] {
        let text = good.replacen(from, to, 1);
        assert_ne!(text, good, "{from}");
        let found = refused(&text);
        assert!(found.contains(expected), "{expected}: {found}");
    }
    let long = format!("{} = 1\n{good}", "x".repeat(100_000));
    assert!(refused(&long).chars().count() < 1000);
}

#[test]
fn a_policy_is_read_back_from_its_toml_and_a_mistake_in_it_has_a_position() {
    let with = |line: &str| {
        toml_of(&charter(4, None, "main")).replace("[rules]\n", &format!("[rules]\n{line}\n"))
    };
    for line in [
        "history = 'linear'",
        "objections = true",
        "lists = ['b', 'a\"', 'b']",
        "lines_except = ['/z/', '/keys/', '/z/']",
        "override = { member = 'm1' }",
        "override = { role = 'security' }",
        "override = { kind = 'agent' }",
    ] {
        let charter = read(&with(line)).unwrap();
        assert_eq!(charter.version(), Version::THREE, "{line}");
        assert_eq!(read(&toml_of(&charter)).unwrap(), charter, "{line}");
    }
    assert_eq!(
        read(&with("history = 'merges'")).unwrap().version(),
        Version::ONE
    );
    let many: Vec<_> = (0..65).map(|n| format!("'{n}'")).collect();
    for (line, expected) in [
        ("history = 'liner'", "column 11: unknown variant"),
        ("objections = 'yes'", "column 14: invalid type"),
        ("lists = ['']", "column 9: "),
        ("lines_except = ['']", "column 16: "),
        (
            "override = { member = 'eve' }",
            "column 12: The charter breaks",
        ),
        (
            &format!("lists = [{}]", many.join(",")),
            "column 9: The charter breaks",
        ),
    ] {
        let found = refused(&with(line));
        assert!(found.contains(&format!("line 6, {expected}")), "{found}");
    }
}

#[test]
fn a_list_that_is_too_long_is_refused_with_its_limit() {
    let good = toml_of(&charter(4, None, "main"));
    let member = "[[members]]\nname = \"x\"\nkey_file = \"/nowhere\"\n";
    let found = refused(&format!("{good}{}", member.repeat(125)));
    assert!(
        found.contains("too many members: 129, the limit is 128"),
        "{found}"
    );
    let paths: Vec<_> = (0..65).map(|n| format!("\"/{n}/\"")).collect();
    let requirement = format!(
        "[[requirements]]\nname = \"x\"\nby = {{ kind = \"ci\" }}\npaths = [{}]\n",
        paths.join(",")
    );
    let found = refused(&format!("{good}{requirement}"));
    assert!(
        found.contains("x lists 65 paths") && found.contains("at most 64"),
        "{found}"
    );
}

#[test]
fn a_member_can_be_added_to_the_toml_of_a_charter() {
    for count in 1..8 {
        let more = charter(count + 1, None, "main");
        let (_, last) = toml_of(&more)
            .rsplit_once("[[members]]")
            .map(|(a, b)| (a.to_owned(), b.to_owned()))
            .unwrap();
        let text = format!(
            "{}\n[[members]]{last}",
            toml_of(&charter(count, None, "main"))
        );
        assert_eq!(read(&text).unwrap(), more, "{text}");
    }
    let text = toml_of(&charter(4, Some(4), "main"));
    assert!(
        text.contains("2 of 3, 3 of 4, 4 of 5, 4 of 6 voting members"),
        "{text}"
    );
}

#[test]
fn a_short_name_that_means_another_ref_to_git_is_refused() {
    for text in [
        "HEAD",
        "@",
        "ORIG_HEAD",
        "tags/v1",
        "heads/main",
        "remotes/origin/main",
    ] {
        assert_eq!(
            parse_pattern(text).unwrap_err().code,
            Code::BadRef,
            "{text}"
        );
    }
    for (text, full) in [
        ("main", "refs/heads/main"),
        ("headset", "refs/heads/headset"),
        ("refs/tags/v*", "refs/tags/v*"),
    ] {
        assert_eq!(parse_pattern(text).unwrap().as_str(), full);
    }
}
