//! Refuses names that Git or a file system can confuse with guarded names.
//!
//! A name can be a symbolic ref to a guarded name, differ only in case, or block the guarded name.
//! Or Git finds the name when somebody asks for the guarded one. The gate also refuses two families
//! of refs that change the meaning of other refs. Pure: depends only on the name and on known facts
//! about the server.

use std::collections::BTreeMap;

use git_quorum_core::charter::{Charter, RefPattern};
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::{fold, fold_prefix, full_names_that_find, names_that_find};

use super::links::Links;
use super::refusal::{Refusal, RefusalCode};

/// Refs below this prefix make Git show another object in place of the real one.
const REPLACE: &str = "refs/replace/";
/// Refs below this prefix belong to namespaces. Inside its namespace, such a ref has another name.
const NAMESPACES: &str = "refs/namespaces/";
/// Refs below this prefix hold what a repository has seen on its remotes. On a server, they are read
/// by copies with all refs (`git clone --mirror`) and by web pages that list branches.
const REMOTES: &str = "refs/remotes/";
/// The prefixes that the gate guards under every charter.
const RESERVED: [&str; 3] = ["refs/quorum/", REPLACE, NAMESPACES];

/// The ref that leads to a repository's default branch.
const HEAD: &str = "HEAD";
/// Tags that take the place of what clones call `origin`: the server's default branch.
const HEADS_OF_CLONES: [&str; 2] = ["refs/tags/origin", "refs/tags/origin/HEAD"];

/// Returns the guarded name for which Git could take a ref of this name. `None` for other names,
/// and for names that the gate is concerned with itself.
pub(crate) fn mistaken_for(charter: &Charter, name: &str) -> Option<String> {
    let links = Links::default();
    let names = GuardedNames::new([charter], &links);
    if names.is_of_concern(name) {
        return None;
    }
    names.mistaken_for(name)
}

/// Whether a ref of this name lies where only ledgers may have refs.
pub fn is_ledger_name(name: &str) -> bool {
    name == "refs/quorum" || name.starts_with("refs/quorum/")
}

/// Whether a charter protects a ref of this name, even if no decision could name the ref.
pub fn is_protected(charter: &Charter, name: &str) -> bool {
    charter
        .protected()
        .iter()
        .any(|pattern| pattern.matches(name))
}

/// A protected pattern in its folded form, which ignores differences of case and Unicode form.
struct FoldedPattern<'a> {
    folded: String,
    text: &'a str,
}

/// The names that the gate guards.
pub(super) struct GuardedNames<'a> {
    charters: Vec<&'a Charter>,
    links: &'a Links,
    /// The targets of guarded symbolic refs, each with the name of the symbolic ref.
    alias_of: BTreeMap<&'a str, &'a str>,
    folded: Vec<FoldedPattern<'a>>,
}

impl<'a> GuardedNames<'a> {
    /// Collects the names that these charters and the gate itself guard, on a server with these
    /// symbolic refs.
    pub(crate) fn new(charters: impl IntoIterator<Item = &'a Charter>, links: &'a Links) -> Self {
        let charters: Vec<_> = charters.into_iter().collect();
        let patterns = charters.iter().flat_map(|charter| charter.protected());
        let folded = patterns
            .map(|pattern| FoldedPattern {
                folded: folded(pattern),
                text: pattern.as_str(),
            })
            .collect();
        let mut names = Self {
            charters,
            links,
            alias_of: BTreeMap::new(),
            folded,
        };
        for alias in links.names() {
            if names.is_of_concern(alias)
                && let Some(trail) = links.trail(alias)
            {
                for target in trail.names {
                    names.alias_of.insert(target, alias);
                }
            }
        }
        names
    }

    /// Whether the gate alone decides about a ref of this name.
    pub(crate) fn is_of_concern(&self, name: &str) -> bool {
        is_ledger_name(name) || self.is_protected(name)
    }

    /// Whether one of the charters protects this name.
    pub(crate) fn is_protected(&self, name: &str) -> bool {
        self.charters
            .iter()
            .any(|charter| is_protected(charter, name))
    }

    /// Refuses a name through which another ref would move, or that shows through another ref.
    pub(crate) fn judge_link(&self, name: &str) -> Result<(), Refusal> {
        let code = RefusalCode::SymbolicRef;
        if let Some(alias) = self.alias_of.get(name) {
            let reason = format!(
                "the push would also move {alias}, which is a symbolic ref to this ref on the server"
            );
            return Err(Refusal::new(code, reason, MAKE_OWN).then_on_server(delete_link(alias)));
        }
        let Some(trail) = self.links.trail(name) else {
            return Ok(());
        };
        if self.is_of_concern(name) {
            return Err(
                Refusal::new(code, "the ref is a symbolic ref on this server", MAKE_OWN)
                    .then_on_server(delete_link(name)),
            );
        }
        if let Some(target) = trail.names.iter().find(|target| self.is_guarded(target)) {
            let reason = format!("the ref is a symbolic ref to {target} on this server");
            return Err(Refusal::new(code, reason, format!("push to {target}")));
        }
        if trail.lost {
            let reason = "the ref is a symbolic ref on this server, and it leads to no ref";
            return Err(Refusal::new(code, reason, MAKE_OWN));
        }
        Ok(())
    }

    /// Whether a push to a symbolic ref must not reach this name.
    fn is_guarded(&self, name: &str) -> bool {
        let is_reserved = name.starts_with(REPLACE) || name.starts_with(NAMESPACES);
        self.is_of_concern(name) || is_reserved || self.folds_to(name).is_some()
    }

    /// Refuses names that the gate never takes, and names too close to a guarded name. For refs
    /// that the gate is not concerned with otherwise.
    pub(crate) fn judge_other(
        &self,
        name: &str,
        creates: bool,
        deletes: bool,
    ) -> Result<(), Refusal> {
        if name.starts_with(NAMESPACES) {
            let reason = "the gate accepts no refs of namespaces: in its namespace such a ref has another name";
            return Err(Refusal::new(
                RefusalCode::Namespace,
                reason,
                "use a separate repository",
            ));
        }
        if name.starts_with(REPLACE) && !deletes {
            let reason = "the gate accepts no refs under refs/replace/: they make Git show objects that nobody decided on";
            return Err(Refusal::new(
                RefusalCode::ReplaceRef,
                reason,
                "keep the ref in your clone, or propose the change",
            ));
        }
        if !deletes && let Some(other) = self.mistaken_for(name) {
            return Err(misleading(name, &other, creates, "REMOTE"));
        }
        if !deletes && let Some(branch) = self.tracked_as(name) {
            let reason = format!("copies of this server show a ref of this name as its {branch}");
            let help = "push to a branch under refs/heads/; git push --mirror sends such refs too";
            return Err(Refusal::new(RefusalCode::RemoteBranch, reason, help));
        }
        if creates && let Some(pattern) = self.blocked(name) {
            let reason = format!(
                "a ref of this name would block the creation of {pattern}, which is protected"
            );
            return Err(Refusal::bad_name(RefusalCode::Blocks, reason));
        }
        let Some(other) = self.folds_to(name) else {
            return Ok(());
        };
        let reason = format!("some file systems take this name for {other}, which the gate guards");
        let help = "choose a name that differs in more than case or Unicode form";
        Err(Refusal::new(RefusalCode::FoldedName, reason, help))
    }

    /// Refuses a ref that would take the short name of a protected ref. A protected ref that does
    /// not exist yet counts only if the charter names it in full.
    pub(crate) fn judge_short_name(
        &self,
        name: &str,
        is_there: impl Fn(&str) -> bool,
    ) -> Result<(), Refusal> {
        let mut others = counterparts(name).filter(|other| self.is_protected(other));
        let Some(other) = others.find(|other| self.is_named_in_full(other) || is_there(other))
        else {
            return Ok(());
        };
        let reason = format!(
            "with a ref of this name, Git would take the short name of {other} for this ref"
        );
        Err(Refusal::bad_name(RefusalCode::Shadows, reason))
    }

    /// Whether a charter protects this name by itself, without a wildcard.
    fn is_named_in_full(&self, name: &str) -> bool {
        self.patterns().any(|pattern| pattern == name)
    }

    /// Returns the protected patterns as the charters write them.
    fn patterns(&self) -> impl Iterator<Item = &str> {
        self.folded.iter().map(|pattern| pattern.text)
    }

    /// Returns the guarded name for which Git could take a ref of this name.
    ///
    /// Compares folded names: on a file system that folds names, Git finds folded names too.
    pub(crate) fn mistaken_for(&self, name: &str) -> Option<String> {
        // Git writes HEAD in capitals only.
        if names_that_find(name).any(|written| written == HEAD) || HEADS_OF_CLONES.contains(&name) {
            return Some(HEAD.to_owned());
        }
        let folded = fold(name);
        let mut found = folded.as_str();
        loop {
            for written in names_that_find(found) {
                if let Some(guarded) = self.meant_by(written, found) {
                    return Some(guarded);
                }
            }
            // Confusion can take several steps: Git takes ref A for ref B, and B for a guarded ref.
            // Then A would keep a push from removing B.
            found = full_names_that_find(found).next()?;
        }
    }

    /// Returns the protected branch, or `HEAD`, that a remote-tracking ref of this name would stand
    /// for. The name of a remote can have slashes, so the branch can begin after any slash.
    fn tracked_as(&self, name: &str) -> Option<String> {
        let folded = fold(name);
        let mut rest = folded.strip_prefix(REMOTES)?;
        while let Some((_, branch)) = rest.split_once('/') {
            if branch == "head" {
                return Some(HEAD.to_owned());
            }
            if let Some(protected) = self.covered(&format!("refs/heads/{branch}")) {
                return Some(protected);
            }
            rest = branch;
        }
        None
    }

    /// Returns the guarded name that a user means with `written`, a folded name. Git finds the ref
    /// `found` instead.
    fn meant_by(&self, written: &str, found: &str) -> Option<String> {
        if RESERVED
            .iter()
            .any(|directory| written.starts_with(directory))
        {
            return Some(written.to_owned());
        }
        if written.starts_with("refs/") {
            return self.covered(written);
        }
        // `heads/main` says which kind of ref is meant. A name without a kind has a rule of its
        // own.
        if !written.starts_with("heads/") && !written.starts_with("tags/") {
            return None;
        }
        let full = format!("refs/{written}");
        if full == found {
            return None;
        }
        self.covered(&full)
    }

    /// Returns the protected name that folds to this name. `None` if there is none.
    fn covered(&self, folded: &str) -> Option<String> {
        let mut patterns = self.folded.iter();
        let pattern = patterns.find(|pattern| covers(&pattern.folded, folded))?;
        let name = if pattern.text.ends_with('*') {
            folded
        } else {
            pattern.text
        };
        Some(name.to_owned())
    }

    /// Returns the protected pattern that a ref of this name leaves no room for.
    fn blocked(&self, name: &str) -> Option<&str> {
        self.patterns().find(|pattern| blocks(name, pattern))
    }

    /// Returns the guarded name that a file system that folds names would confuse with this name,
    /// or could not store beside it.
    fn folds_to(&self, name: &str) -> Option<&str> {
        let folded = fold(name);
        for reserved in RESERVED {
            if folded.starts_with(reserved) && !name.starts_with(reserved) {
                return Some(reserved);
            }
        }
        for pattern in &self.folded {
            let collides = covers(&pattern.folded, &folded) || blocks(&folded, &pattern.folded);
            // A name that leaves no room even without folding has a refusal of its own.
            if collides && !blocks(name, pattern.text) {
                return Some(pattern.text);
            }
        }
        None
    }
}

/// Returns the refs whose short name a ref of this name would take, because Git looks here first.
///
/// For a tag, these are the branch of the same name, and for `origin/x` the branch `x`, since most
/// clones fetch it under that name. For `refs/x/1`, these are the tag and the branch `x/1`.
pub(super) fn counterparts(name: &str) -> impl Iterator<Item = String> {
    let mut shadowed = Vec::new();
    if let Some(tag) = name.strip_prefix("refs/tags/") {
        shadowed.push(format!("refs/heads/{tag}"));
        if let Some(branch) = tag.strip_prefix("origin/") {
            shadowed.push(format!("refs/heads/{branch}"));
        }
    } else if let Some(short) = name.strip_prefix("refs/")
        && !short.starts_with("heads/")
        && !short.starts_with("remotes/")
    {
        shadowed.push(format!("refs/heads/{short}"));
        shadowed.push(format!("refs/tags/{short}"));
    }
    shadowed.into_iter()
}

/// Refuses a ref that Git could take for `other`, a guarded one. `remote` is where it is pushed to.
pub(super) fn misleading(name: &str, other: &str, creates: bool, remote: &str) -> Refusal {
    let reason = format!("Git can take a ref of this name for {other}");
    let code = RefusalCode::MisleadingName;
    if creates {
        return Refusal::bad_name(code, reason);
    }
    // The pusher may have named the other ref, and Git found this one.
    let help = format!("if you meant {other}, remove this ref, and push again");
    Refusal::new(code, reason, help).then(format!(
        "git push {} --delete {}",
        shell_word(remote),
        shell_word(name)
    ))
}

/// The help where a symbolic ref must be replaced by an ordinary ref.
pub(super) const MAKE_OWN: &str =
    "the server's operator must replace the symbolic ref with an ordinary ref";

/// The command that removes a symbolic ref.
pub(super) fn delete_link(name: &str) -> String {
    format!("git symbolic-ref --delete {}", shell_word(name))
}

fn folded(pattern: &RefPattern) -> String {
    match pattern.as_str().strip_suffix('*') {
        Some(prefix) => format!("{}*", fold_prefix(prefix)),
        None => fold(pattern.as_str()),
    }
}

/// Whether a pattern covers a name, both folded.
fn covers(pattern: &str, name: &str) -> bool {
    match pattern.strip_suffix('*') {
        Some(prefix) => name.len() > prefix.len() && name.starts_with(prefix),
        None => name == pattern,
    }
}

/// Whether a ref of this name would keep a ref that the pattern covers from being created.
fn blocks(name: &str, pattern: &str) -> bool {
    match pattern.strip_suffix('*') {
        // A pattern covers what continues its prefix, and not the prefix itself.
        Some(prefix) => is_below(prefix, name) || prefix == name,
        None => is_below(name, pattern) || is_below(pattern, name),
    }
}

fn is_below(name: &str, directory: &str) -> bool {
    name.strip_prefix(directory)
        .is_some_and(|rest| rest.starts_with('/'))
}

#[cfg(test)]
mod tests {
    use git_quorum_core::ledger::testing::charter_protecting;

    use super::*;

    #[test]
    fn only_names_below_refs_quorum_are_ledger_names() {
        assert!(is_ledger_name("refs/quorum/x") && is_ledger_name("refs/quorum"));
        assert!(!is_ledger_name("refs/quorumx/x") && !is_ledger_name("refs/heads/quorum"));
    }

    #[test]
    fn a_name_that_git_could_take_for_a_guarded_one_is_found() {
        let patterns = ["refs/heads/Release/*", "refs/heads/main", "refs/tags/v1"];
        let charter = charter_protecting(&patterns);
        let places = ["refs/", "refs/tags/", "refs/heads/", "refs/remotes/"];
        for meant in [
            "refs/heads/main",
            "refs/heads/release/1",
            "refs/tags/v1",
            "refs/quorum/0707070707070707/lane/a",
            "refs/quorum/0707070707070707/genesis",
            "refs/quorum/x",
            "refs/replace/x",
        ] {
            for place in places {
                let name = format!("{place}{meant}");
                let found = mistaken_for(&charter, &name);
                assert_eq!(found.as_deref(), Some(meant), "{name}");
                // Git can take this one for the one above.
                let nested = format!("refs/heads/{name}");
                assert!(mistaken_for(&charter, &nested).is_some(), "{nested}");
            }
            let head = format!("refs/remotes/{meant}/HEAD");
            let found = mistaken_for(&charter, &head).unwrap();
            assert!(found.starts_with(meant), "{head}: {found}");
        }
        for (name, meant) in [
            ("refs/tags/heads/main", "refs/heads/main"),
            ("refs/heads/heads/main", "refs/heads/main"),
            ("refs/heads/tags/v1", "refs/tags/v1"),
            ("refs/heads/refs/heads/MAIN", "refs/heads/main"),
            ("refs/heads/Refs/heads/ma\u{200c}in", "refs/heads/main"),
            ("refs/tags/HEAD", "HEAD"),
            ("refs/heads/HEAD", "HEAD"),
            ("refs/tags/origin", "HEAD"),
        ] {
            assert_eq!(
                mistaken_for(&charter, name).as_deref(),
                Some(meant),
                "{name}"
            );
        }
        for ordinary in [
            "refs/heads/main",
            "refs/heads/topic",
            "refs/heads/refs/heads/topic",
            "refs/heads/x/refs/heads/main",
            "refs/original/refs/heads/main",
            "refs/heads/refs",
            "refs/heads/quorum/x",
            "refs/heads/v1",
            "refs/heads/head",
            "refs/remotes/origin/HEAD",
            "refs/remotes/origin/main",
            "refs/quorum/refs/heads/main",
        ] {
            assert_eq!(mistaken_for(&charter, ordinary), None, "{ordinary}");
        }
    }

    #[test]
    fn a_name_that_folds_to_a_guarded_one_is_refused() {
        let charter = charter_protecting(&[
            "refs/heads/main",
            "refs/heads/release/*",
            "refs/heads/é",
            "refs/tags/v*",
        ]);
        let links = Links::default();
        let names = GuardedNames::new([&charter], &links);
        for name in [
            "refs/heads/Main",
            "refs/heads/MAIN",
            "refs/Heads/main",
            "refs/heads/ｍａｉｎ",
            "refs/heads/ma\u{200c}in",
            "refs/heads/main\u{feff}",
            "refs/heads./main",
            "refs/heads/MAIN/x",
            "refs/HEADS/main/x",
            "refs/heads/Release/1",
            "refs/heads/ＲＥＬＥＡＳＥ/1",
            "refs/tags/V1",
            "refs/heads/e\u{301}",
            "refs/heads/É",
            "refs/Quorum/x/y",
            "refs/quorum\u{200b}/x/y",
            "refs/ｑuorum/x/y",
            "refs/Replace/x",
            "refs/NameSpaces/x/y",
        ] {
            for creates in [true, false] {
                let refusal = names.judge_other(name, creates, !creates).unwrap_err();
                assert_eq!(refusal.code, RefusalCode::FoldedName, "{name}");
            }
        }
        for ordinary in [
            "refs/heads/mains",
            "refs/heads/m-ain",
            "refs/heads/è",
            "refs/heads/releases",
            "refs/tags/w1",
        ] {
            assert_eq!(names.judge_other(ordinary, true, false), Ok(()));
        }
    }

    #[test]
    fn a_very_long_name_is_checked_quickly() {
        let charter = charter_protecting(&["refs/heads/main"]);
        let name = format!("{}x{}", "refs/remotes/".repeat(5000), "/HEAD".repeat(5000));
        assert_eq!(mistaken_for(&charter, &name), None);
    }

    #[test]
    fn a_name_blocks_names_that_cannot_exist_beside_it() {
        for (name, pattern) in [
            ("refs/heads/main/x", "refs/heads/main"),
            ("refs/heads/a", "refs/heads/a/b"),
            ("refs/heads/release", "refs/heads/release/*"),
            ("refs/heads/a", "refs/heads/a/b*"),
            ("refs/heads/release", "refs/heads/release*"),
        ] {
            assert!(blocks(name, pattern), "{name} {pattern}");
        }
        for (name, pattern) in [
            ("refs/heads/mainly", "refs/heads/main"),
            ("refs/heads/rel", "refs/heads/release/*"),
            ("refs/heads/releas", "refs/heads/release*"),
            ("refs/heads/x/main", "refs/heads/main"),
        ] {
            assert!(!blocks(name, pattern), "{name} {pattern}");
        }
    }
}
