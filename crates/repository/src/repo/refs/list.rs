//! Lists refs and reads their values. Knows nothing of what a ref is for.

use std::collections::BTreeMap;

use git_quorum_core::id::Oid;

use crate::repo::process::git::{self, parse_oid};
use crate::repo::{Damage, Repo, RepoError};

/// The largest number of refs that git is asked for by name. To look up more, all refs are listed.
const BY_NAME: usize = 100;

/// The value of a ref.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefValue {
    /// The object that the ref resolves to, of any kind.
    pub oid: Oid,
    /// The target of a symbolic ref. `None` for other refs.
    pub symbolic: Option<String>,
}

impl Repo {
    /// Lists the refs with the given names, and the refs below them. Lists all refs if no name is
    /// given.
    ///
    /// Leaves out broken refs, as git does, and refs whose name is not UTF-8. Fails if the file of a
    /// ref is cut off.
    pub fn list(&self, prefixes: &[&str]) -> Result<BTreeMap<String, Oid>, RepoError> {
        let refs = self.list_values(prefixes)?.into_iter();
        Ok(refs.map(|(name, value)| (name, value.oid)).collect())
    }

    /// Lists at least the refs with the given names. Lists all refs if there are many names.
    ///
    /// Ignores invalid names. Lists nothing if no valid name is left.
    pub fn list_at_least<'a>(
        &self,
        names: impl IntoIterator<Item = &'a str>,
    ) -> Result<BTreeMap<String, Oid>, RepoError> {
        let names: Vec<&str> = names
            .into_iter()
            .filter(|name| valid_ref_name(name))
            .collect();
        match names.len() {
            0 => Ok(BTreeMap::new()),
            1..=BY_NAME => self.list(&names),
            _ => self.list(&[]),
        }
    }

    /// Lists refs as [`Repo::list`] does, with the targets of symbolic refs.
    pub fn list_values(&self, prefixes: &[&str]) -> Result<BTreeMap<String, RefValue>, RepoError> {
        for prefix in prefixes {
            let name = prefix.strip_suffix('/').unwrap_or(prefix);
            let is_valid = name == "refs" || valid_ref_name(name);
            if !is_valid {
                return Err(RepoError::bad_name("the ref name", prefix));
            }
        }
        let mut listed = match self.list_from_files(prefixes) {
            Some(listed) => listed,
            None => self.ask_for_values(prefixes)?,
        };
        for (name, &oid) in self.pending_refs.iter() {
            if prefixes.is_empty()
                || prefixes
                    .iter()
                    .any(|it| matches_prefix(name.as_bytes(), it))
            {
                listed.insert(
                    name.clone(),
                    RefValue {
                        oid,
                        symbolic: None,
                    },
                );
            }
        }
        Ok(listed)
    }

    /// Returns the same repository, which lists these values of an open transaction.
    pub fn with_pending_refs(&self, values: BTreeMap<String, Oid>) -> Repo {
        Repo {
            pending_refs: values.into(),
            ..self.clone()
        }
    }

    /// Lists refs with `git for-each-ref`, whatever their storage.
    pub(super) fn ask_for_values(
        &self,
        prefixes: &[&str],
    ) -> Result<BTreeMap<String, RefValue>, RepoError> {
        let format = "--format=%(objectname) %(refname) %(symref)";
        let command = self.git("for-each-ref").args([format, "--"]);
        let output = command.args(prefixes).run()?;
        // Git only warns of such damage, or says nothing, and the refs would seem not to exist.
        let warnings = output.message();
        let damage = warnings
            .lines()
            .filter_map(|line| line.strip_prefix("warning: ignoring broken ref "))
            .find_map(|name| Damage::of_ref(self.git_dir(), name));
        if let Some(damage) = damage.or_else(|| Damage::in_tables(self.git_dir())) {
            return Err(damage.into());
        }
        let lines = output.stdout.split(|b| *b == b'\n');
        let text = lines.filter_map(|line| std::str::from_utf8(line).ok());
        text.filter(|line| !line.is_empty())
            .map(parse_line)
            .collect()
    }

    /// Returns the object that a ref resolves to. Returns `None` if there is no such ref.
    pub fn read(&self, name: &str) -> Result<Option<Oid>, RepoError> {
        Ok(self.read_value(name)?.map(|value| value.oid))
    }

    /// Returns the value of a ref, with the target of a symbolic ref. Returns `None` if there is no
    /// such ref.
    pub fn read_value(&self, name: &str) -> Result<Option<RefValue>, RepoError> {
        check_ref_name(name)?;
        Ok(self.list_values(&[name])?.remove(name))
    }

    /// Returns the branch that `HEAD` of this worktree names, even if the branch does not exist
    /// yet. Returns `None` if `HEAD` is detached.
    pub fn head(&self) -> Result<Option<String>, RepoError> {
        if let Some(branch) = self.head_from_files() {
            return Ok(Some(branch));
        }
        let printed = self
            .git("symbolic-ref")
            .args(["--quiet", "HEAD"])
            .look_up()?;
        Ok(printed.map(|it| String::from_utf8_lossy(&it).trim_end().to_owned()))
    }

    /// Makes `name` a symbolic ref with the given target, which need not exist.
    pub fn set_symbolic(&self, name: &str, target: &str) -> Result<(), RepoError> {
        check_ref_name(name)?;
        check_ref_name(target)?;
        self.git("symbolic-ref")
            .args(["-m", "git-quorum", name, target])
            .run()?;
        Ok(())
    }

    /// Deletes a symbolic ref, and keeps its target.
    pub fn delete_symbolic(&self, name: &str) -> Result<(), RepoError> {
        check_ref_name(name)?;
        self.git("symbolic-ref").args(["--delete", name]).run()?;
        Ok(())
    }
}

/// Parses one line of `git for-each-ref`.
fn parse_line(line: &str) -> Result<(String, RefValue), RepoError> {
    let mut fields = line.splitn(3, ' ');
    let (Some(oid), Some(name), Some(symbolic)) = (fields.next(), fields.next(), fields.next())
    else {
        return Err(git::unreadable("for-each-ref", line.as_bytes()).into());
    };
    let oid = parse_oid("for-each-ref", oid.as_bytes())?;
    let symbolic = match symbolic {
        "" => None,
        target => Some(target.to_owned()),
    };
    Ok((name.to_owned(), RefValue { oid, symbolic }))
}

/// Returns whether a name is the prefix itself, or is in the directory that the prefix names.
pub(super) fn matches_prefix(name: &[u8], prefix: &str) -> bool {
    match name.strip_prefix(prefix.as_bytes()) {
        Some([] | [b'/', ..]) => true,
        Some(_) => prefix.ends_with('/'),
        None => false,
    }
}

/// Fails unless a name is a full ref name.
pub(in crate::repo) fn check_ref_name(name: &str) -> Result<(), RepoError> {
    if !valid_ref_name(name) {
        return Err(RepoError::bad_name("the ref name", name));
    }
    Ok(())
}

/// Returns whether a name is a full ref name (`refs/...`) that `git check-ref-format` accepts.
pub fn valid_ref_name(name: &str) -> bool {
    name.starts_with("refs/")
        && name.split('/').all(is_valid_part)
        && !name.ends_with('.')
        && !name.contains("..")
        && !name.contains("@{")
        && !name.contains(is_forbidden)
}

fn is_valid_part(part: &str) -> bool {
    !part.is_empty() && !part.starts_with('.') && !part.ends_with(".lock")
}

fn is_forbidden(c: char) -> bool {
    c.is_ascii_control() || " ~^:?*[\\".contains(c)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;
    use crate::repo::{Expect, RefEdit};

    fn create(repo: &Repo, refs: &[(&str, Oid)]) {
        let edit = |(name, oid): &(&str, Oid)| RefEdit {
            name: (*name).to_owned(),
            old: Expect::Absent,
            new: Some(*oid),
        };
        let edits: Vec<_> = refs.iter().map(edit).collect();
        repo.transaction(&edits).unwrap();
    }

    #[test]
    fn a_prefix_lists_only_the_refs_below_it() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let commit = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let blob = sandbox.git_bytes(repo.git_dir(), &["hash-object", "-w", "--stdin"], b"blob");
        let blob: Oid = std::str::from_utf8(&blob).unwrap().trim().parse().unwrap();
        create(
            &repo,
            &[
                ("refs/quorum/x/a", commit),
                ("refs/quorum/xy/b", commit),
                ("refs/tags/blob", blob),
            ],
        );
        for prefix in ["refs/quorum/x", "refs/quorum/x/"] {
            let expected = BTreeMap::from([("refs/quorum/x/a".to_owned(), commit)]);
            assert_eq!(repo.list(&[prefix]).unwrap(), expected);
        }
        assert_eq!(repo.list(&["refs/tags/", "refs/quorum/"]).unwrap().len(), 3);
        assert_eq!(repo.read("refs/tags/blob").unwrap(), Some(blob));
        assert_eq!(repo.read("refs/quorum/x").unwrap(), None);
        assert!(repo.list(&["refs/*"]).is_err());
    }

    #[test]
    fn a_symbolic_ref_has_a_target_until_an_edit_replaces_it() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let one = sandbox.commit_text(&repo, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&repo, &[one], &[("f", "2")]);
        let (alias, target) = ("refs/heads/alias", "refs/heads/target");
        create(&repo, &[(target, one)]);
        repo.set_symbolic(alias, target).unwrap();
        let symbolic = RefValue {
            oid: one,
            symbolic: Some(target.to_owned()),
        };
        assert_eq!(repo.read_value(alias).unwrap(), Some(symbolic));

        let replace = RefEdit {
            name: alias.to_owned(),
            old: Expect::Is(one),
            new: Some(two),
        };
        repo.transaction(&[replace]).unwrap();
        let plain = RefValue {
            oid: two,
            symbolic: None,
        };
        assert_eq!(repo.read_value(alias).unwrap(), Some(plain));
        assert_eq!(repo.read(target).unwrap(), Some(one));
    }

    #[test]
    fn a_name_is_valid_if_and_only_if_git_accepts_it() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let names = [
            "refs/heads/a",
            "refs/a",
            "refs",
            "refs/",
            "heads/a",
            "refs/heads/a.lock",
            "refs/heads/a.lock/b",
            "refs/heads/.a",
            "refs/heads/a.",
            "refs/heads/a./b",
            "refs/heads/a..b",
            "refs//a",
            "/refs/a",
            "refs/a/",
            "refs/a b",
            "refs/a~b",
            "refs/a^b",
            "refs/a:b",
            "refs/a?b",
            "refs/a*b",
            "refs/a[b",
            "refs/a\\b",
            "refs/a@{b",
            "refs/@",
            "refs/é",
            "refs/a\tb",
            "refs/a\u{7f}",
            "refs/-a",
            "refs/a@b",
        ];
        for name in names {
            let checked = repo.git("check-ref-format").arg(name).output().unwrap();
            let is_accepted = checked.status.success() && name.starts_with("refs/");
            assert_eq!(valid_ref_name(name), is_accepted, "{name:?}");
        }
    }
}
