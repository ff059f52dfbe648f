//! Links to a file on the forge.

use url::Url;

use crate::wire::{commit_id, encode_branch};
use crate::{Kind, Request};

/// The extensions of files that a forge renders, so that their page has no numbered lines.
const RENDERED: [&str; 16] = [
    "adoc", "asciidoc", "csv", "ipynb", "markdown", "md", "mdown", "mdx", "mkd", "org", "pod",
    "rdoc", "rst", "svg", "textile", "tsv",
];

/// Returns the address of a file's source at a commit, which is safe in a Markdown link.
///
/// Returns `None` if the path could leave the tree, if `commit` is not a full id, or if the
/// request's own address has an unknown form.
pub fn file_link(
    kind: Kind,
    request: &Request,
    commit: &str,
    path: &str,
    line: Option<u64>,
) -> Option<String> {
    let (requests, files, as_source) = match kind {
        Kind::GitHub => ("pull", "blob", "?plain=1"),
        Kind::Gitea => ("pulls", "src/commit", "?display=source"),
    };
    let page = Url::parse(&request.url).ok()?;
    if !matches!(page.scheme(), "http" | "https") {
        return None;
    }
    let repository = page
        .as_str()
        .strip_suffix(&format!("/{requests}/{}", request.number))?
        .replace('(', "%28")
        .replace(')', "%29");
    let commit = commit_id(commit).ok()?;
    let file = encode_branch(path).ok()?;
    let mut link = format!("{repository}/{files}/{commit}/{file}");
    if let Some((_, extension)) = path.rsplit_once('.')
        && RENDERED.contains(&extension.to_ascii_lowercase().as_str())
    {
        link.push_str(as_source);
    }
    if let Some(line @ 1..) = line {
        link.push_str(&format!("#L{line}"));
    }
    Some(link)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn link(kind: Kind, url: &str, path: &str, line: Option<u64>) -> Option<String> {
        let request = Request {
            number: 7,
            url: url.to_owned(),
            ..Request::default()
        };
        let commit = "c".repeat(40);
        Some(file_link(kind, &request, &commit, path, line)?.replace(&commit, "ID"))
    }

    #[test]
    fn a_link_shows_the_source_at_its_line() {
        let github = |path, line| link(Kind::GitHub, "https://h/a/b/pull/7", path, line).unwrap();
        assert_eq!(
            github("s/(@é) #.rs", None),
            "https://h/a/b/blob/ID/s/%28%40%C3%A9%29%20%23.rs"
        );
        assert_eq!(
            github("A.MD", Some(3)),
            "https://h/a/b/blob/ID/A.MD?plain=1#L3"
        );
        assert_eq!(
            link(
                Kind::Gitea,
                "http://h:3000/git/a/b/pulls/7",
                "a.md",
                Some(3)
            )
            .unwrap(),
            "http://h:3000/git/a/b/src/commit/ID/a.md?display=source#L3"
        );
    }

    #[test]
    fn no_link_leaves_the_repository() {
        for path in ["", "/a", "a/../../b", ".", "a//b"] {
            assert_eq!(link(Kind::GitHub, "https://h/a/b/pull/7", path, None), None);
        }
        for url in ["", "javascript:a/pull/7", "https://h/a/b/pull/8"] {
            assert_eq!(link(Kind::GitHub, url, "a", None), None);
        }
    }
}
