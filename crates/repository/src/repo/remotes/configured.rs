//! Reads how remotes are configured: their names, their addresses, and the refs that `git fetch`
//! writes. Opens no connection.

use std::collections::BTreeSet;

use git_quorum_forge_types::GitAddress;

use crate::repo::{REMOTE_KEY, Repo, RepoError};

/// The directory of Git's remote-tracking refs.
const TRACKING: &str = "refs/remotes/";

/// A ref in which `git fetch` keeps a ref of a remote.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct TrackingRef {
    /// The full name, below `refs/remotes/`.
    pub name: String,
    /// Whether `git fetch` also moves the ref to a value that does not descend from the old one.
    pub forced: bool,
}

impl Repo {
    /// Returns the names of all remotes that have an address.
    ///
    /// Settings alone make no remote: a user's own file may say how to fetch from any `origin`.
    pub fn remotes(&self) -> Result<BTreeSet<String>, RepoError> {
        let mut names = BTreeSet::new();
        for (key, _) in self.settings()?.iter() {
            if let Some(name) = matched("remote.*.url", key) {
                names.insert(name.to_owned());
            }
        }
        Ok(names)
    }

    /// Returns whether any remote is configured.
    pub fn has_remotes(&self) -> Result<bool, RepoError> {
        Ok(!self.remotes()?.is_empty())
    }

    /// Returns whether a remote of this name has an address.
    pub fn remote_exists(&self, name: &str) -> Result<bool, RepoError> {
        Ok(self.remotes()?.contains(name))
    }

    /// Returns the remote to use if the user names none: `origin`, or the only remote.
    ///
    /// Returns `None` if there is no remote, or if there are several and none is called `origin`.
    pub(crate) fn default_remote(&self) -> Result<Option<String>, RepoError> {
        let mut names = self.remotes()?;
        if let Some(origin) = names.take("origin") {
            return Ok(Some(origin));
        }
        Ok(if names.len() == 1 {
            names.pop_first()
        } else {
            None
        })
    }

    /// Returns the remote that the ledger is synced with: the value of `quorum.remote`, even if no
    /// such remote exists, or else `Repo::default_remote`.
    pub fn ledger_remote(&self) -> Result<Option<String>, RepoError> {
        match self.config(REMOTE_KEY)? {
            Some(remote) => Ok(Some(remote)),
            None => self.default_remote(),
        }
    }

    /// Returns the user's usual remote, which is not `besides`: `origin`, the only one, or the one
    /// that `main` or `master` tracks.
    pub fn usual_remote(&self, besides: &str) -> Result<Option<String>, RepoError> {
        let mut names = self.remotes()?;
        names.remove(besides);
        if names.len() == 1 {
            return Ok(names.pop_first());
        }
        let candidates = [
            Some("origin".to_owned()),
            self.config("branch.main.remote")?,
            self.config("branch.master.remote")?,
        ];
        Ok(candidates
            .into_iter()
            .flatten()
            .find(|it| names.contains(it)))
    }

    /// Returns the address from which git fetches. `remote` is a name or itself an address.
    pub fn fetch_address(&self, remote: &str) -> Result<String, RepoError> {
        let first = self.addresses(remote)?.into_iter().next();
        self.instead_of(first.unwrap_or_else(|| remote.to_owned()))
    }

    /// Returns the remote that the settings choose for pushes of a branch. It may be an address.
    pub fn push_remote(&self, branch: &str) -> Result<Option<String>, RepoError> {
        let short = branch.strip_prefix("refs/heads/").unwrap_or(branch);
        match self.config(&format!("branch.{short}.pushRemote"))? {
            Some(remote) => Ok(Some(remote)),
            None => self.config("remote.pushDefault"),
        }
    }

    /// Returns the addresses to which git pushes. `remote` is a name or itself an address.
    pub fn push_addresses(&self, remote: &str) -> Result<Vec<String>, RepoError> {
        let mut addresses = self.remote_values(remote, "pushurl")?;
        if addresses.is_empty() {
            addresses = self.addresses(remote)?;
            let mut rewritten = Vec::new();
            for address in &addresses {
                rewritten.extend(self.rewritten("pushinsteadof", address)?);
            }
            // Git pushes only to rewritten addresses if there is one.
            if !rewritten.is_empty() {
                return Ok(rewritten);
            }
        }
        addresses
            .into_iter()
            .map(|it| self.instead_of(it))
            .collect()
    }

    /// Returns the remote-tracking refs that `git fetch` moves to the value of this ref of the
    /// remote. Refs outside `refs/remotes/`, as a mirror has them, are left out.
    pub fn tracking_refs(&self, remote: &str, name: &str) -> Result<Vec<TrackingRef>, RepoError> {
        let specs = self.remote_values(remote, "fetch")?;
        let mut excluded = specs.iter().filter_map(|spec| spec.strip_prefix('^'));
        if excluded.any(|pattern| matched(pattern, name).is_some()) {
            return Ok(Vec::new());
        }
        let found: BTreeSet<_> = specs
            .iter()
            .filter_map(|spec| destination(spec, name))
            .filter(|tracking| tracking.name.starts_with(TRACKING))
            .collect();
        Ok(found.into_iter().collect())
    }

    /// Returns whether a plain `git fetch` of some remote can write this ref.
    pub(in crate::repo) fn is_fetch_destination(&self, name: &str) -> Result<bool, RepoError> {
        for remote in self.remotes()? {
            for spec in self.remote_values(&remote, "fetch")? {
                if spec
                    .split_once(':')
                    .is_some_and(|(_, to)| matched(to, name).is_some())
                {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Returns whether `git fetch` deletes remote-tracking refs whose ref is gone from the remote.
    pub(crate) fn prunes(&self, remote: &str) -> Result<bool, RepoError> {
        let own = format!("remote.{remote}.prune");
        if self.remote_exists(remote)? && self.config(&own)?.is_some() {
            self.is_on(&own)
        } else {
            self.is_on("fetch.prune")
        }
    }

    fn addresses(&self, remote: &str) -> Result<Vec<String>, RepoError> {
        let configured = self.remote_values(remote, "url")?;
        Ok(if configured.is_empty() {
            vec![remote.to_owned()]
        } else {
            configured
        })
    }

    /// Returns the values of a setting of a remote. An empty value clears the ones before.
    pub(super) fn remote_values(
        &self,
        remote: &str,
        variable: &str,
    ) -> Result<Vec<String>, RepoError> {
        let key = format!("remote.{remote}.{variable}");
        let settings = self.settings()?;
        let mut values = Vec::new();
        for (_, value) in settings.iter().filter(|(name, _)| *name == key) {
            if value.is_empty() {
                values.clear();
            } else {
                values.push(String::from_utf8_lossy(value).into_owned());
            }
        }
        Ok(values)
    }

    /// Rewrites an address if an `insteadOf` matches it, and keeps it otherwise.
    fn instead_of(&self, address: String) -> Result<String, RepoError> {
        Ok(self.rewritten("insteadof", &address)?.unwrap_or(address))
    }

    /// Applies the `url.<base>.insteadOf` or `url.<base>.pushInsteadOf` with the longest match.
    /// Returns `None` if none matches.
    fn rewritten(&self, variable: &str, address: &str) -> Result<Option<String>, RepoError> {
        let (pattern, settings) = (format!("url.*.{variable}"), self.settings()?);
        let matching = settings.iter().filter_map(|(key, start)| {
            let base = matched(&pattern, key)?;
            let rest = address.strip_prefix(&*String::from_utf8_lossy(start))?;
            Some((base, rest))
        });
        // Git takes the first of several that are equally long.
        let best = matching.min_by_key(|(_, rest)| rest.len());
        Ok(best.map(|(base, rest)| format!("{base}{rest}")))
    }
}

/// Returns an address without the user's name and password, and without a slash at the end.
///
/// So the same place has one address, although tokens change.
pub fn public_address(address: &str) -> String {
    let address = address.trim_end_matches('/');
    match GitAddress::parse(address) {
        GitAddress::Url(url) => format!("{}://{}{}", url.scheme, url.server, url.path),
        _ => address.to_owned(),
    }
}

/// Returns the name of a remote, or only the host of an address. User, password, path and query
/// can all hold a token.
pub fn remote_label(remote: &str) -> String {
    let label = match GitAddress::parse(remote) {
        GitAddress::Path(name) if !name.contains(':') => Some(name),
        GitAddress::Url(url) => url.printable_server(),
        _ => None,
    };
    crate::quote::line(label.unwrap_or("the remote"))
}

/// Returns where a fetch refspec puts the ref `name` of the remote. Returns `None` if it does not
/// cover it.
fn destination(spec: &str, name: &str) -> Option<TrackingRef> {
    let plain = spec.strip_prefix('+');
    let (from, to) = plain.unwrap_or(spec).split_once(':')?;
    let star = matched(from, name)?;
    Some(TrackingRef {
        name: to.replacen('*', star, 1),
        forced: plain.is_some(),
    })
}

/// Returns the part of `name` that the `*` of a pattern matches. It is empty without a `*`.
/// Returns `None` if the pattern does not match.
fn matched<'a>(pattern: &str, name: &'a str) -> Option<&'a str> {
    match pattern.split_once('*') {
        Some((start, end)) => name.strip_prefix(start)?.strip_suffix(end),
        None if pattern == name => Some(""),
        None => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    #[test]
    fn the_only_remote_is_the_default_if_there_is_no_origin() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        repo.set_config("remote.pushDefault", "x").unwrap();
        repo.set_config("remote.origin.prune", "true").unwrap();
        assert_eq!(repo.default_remote().unwrap(), None, "settings alone");
        repo.set_config("remote.a.b.url", "x").unwrap();
        repo.add_config("remote.a.b.url", "y").unwrap();
        assert_eq!(repo.default_remote().unwrap().as_deref(), Some("a.b"));
        repo.set_config("remote.c.url", "x").unwrap();
        assert_eq!(
            repo.default_remote().unwrap(),
            None,
            "one of several is not guessed"
        );
        repo.set_config("remote.origin.url", "x").unwrap();
        assert_eq!(repo.default_remote().unwrap().as_deref(), Some("origin"));
    }

    /// Git itself says where it fetches from and pushes to.
    #[test]
    fn addresses_are_those_that_git_uses() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        let set = |key: &str, value: &str| repo.add_config(key, value).unwrap();
        set("remote.plain.url", "https://host/a.git");
        set("remote.two.url", "https://host/a.git");
        set("remote.two.url", "long:b");
        set("remote.own.url", "long:a");
        set("remote.own.pushurl", "short:x");
        set("remote.own.pushurl", "push:y");
        set("remote.by/rule.url", "push:z");
        set("remote.mixed.url", "https://host/a.git");
        set("remote.mixed.url", "push:z");
        set("url.ssh://one/.insteadOf", "short:");
        set("url.ssh://two/.insteadOf", "long:");
        set("url.ssh://three/.insteadOf", "long:a");
        set("url.ssh://four/.insteadOf", "long:a");
        set("url.ssh://five/.pushInsteadOf", "push:");
        set("url.ssh://six/.insteadOf", "push:");
        for remote in ["plain", "two", "own", "by/rule", "mixed"] {
            let ask = |args: &[&str]| {
                let args = [&["remote", "get-url"], args, &[remote]].concat();
                sandbox.git(repo.git_dir(), &args)
            };
            assert_eq!(repo.fetch_address(remote).unwrap(), ask(&[]), "{remote}");
            assert_eq!(
                repo.push_addresses(remote).unwrap().join("\n"),
                ask(&["--push", "--all"]),
                "{remote}"
            );
        }
        assert_eq!(repo.fetch_address("short:q").unwrap(), "ssh://one/q");
        assert_eq!(repo.push_addresses("push:q").unwrap(), ["ssh://five/q"]);
    }

    #[test]
    fn an_address_is_kept_without_secrets() {
        for (address, public) in [
            ("https://user:pass@host/x.git/", "https://host/x.git"),
            ("https://t@k@host:8/x@y", "https://host:8/x@y"),
            ("https://me:to/ken@host/x", "https://host/x"),
            ("HTTPS://Host:443/a/../b c", "HTTPS://Host:443/a/../b c"),
            ("https://host", "https://host"),
            ("git@host:x.git", "git@host:x.git"),
            ("/srv/x.git", "/srv/x.git"),
        ] {
            assert_eq!(public_address(address), public);
        }
    }

    /// A fetch by git itself moves exactly the refs that are named.
    #[test]
    fn tracking_refs_are_those_that_git_fetch_moves() {
        let sandbox = Sandbox::new();
        let (here, there) = (sandbox.bare("here"), sandbox.bare("there"));
        let commit = sandbox.commit_text(&there, &[], &[("f", "1")]);
        let names = [
            "refs/heads/main",
            "refs/heads/a/b",
            "refs/heads/x1",
            "refs/tags/t",
        ];
        for name in names {
            let args = ["update-ref", name, &commit.to_string()];
            sandbox.git(there.git_dir(), &args);
        }
        here.set_config("remote.o.url", there.git_dir().to_str().unwrap())
            .unwrap();
        here.set_config("remote.o.tagOpt", "--no-tags").unwrap();
        // A newer Git would also create the symbolic ref `o/HEAD`.
        here.set_config("remote.o.followRemoteHEAD", "never")
            .unwrap();
        let cases: [&[&str]; 7] = [
            &["+refs/heads/*:refs/remotes/o/*"],
            &["refs/heads/main:refs/remotes/o/main", "refs/heads/main"],
            &["+refs/heads/*:refs/remotes/o/*", "^refs/heads/a/*"],
            &[
                "+refs/heads/x*:refs/remotes/o/y*",
                "+refs/heads/x1:refs/remotes/z",
            ],
            &["+refs/tags/*:refs/remotes/o/tags/*"],
            &["+refs/heads/*:refs/mirror/*"],
            &[],
        ];
        for specs in cases {
            for spec in specs {
                here.add_config("remote.o.fetch", spec).unwrap();
            }
            sandbox.git(here.git_dir(), &["fetch", "--quiet", "o"]);
            let moved = here.list(&["refs/remotes/"]).unwrap();
            let found = names
                .iter()
                .flat_map(|n| here.tracking_refs("o", n).unwrap());
            let found: BTreeSet<_> = found.map(|tracking| tracking.name).collect();
            assert_eq!(found, moved.keys().cloned().collect(), "{specs:?}");
            for name in moved.keys() {
                sandbox.git(here.git_dir(), &["update-ref", "-d", name]);
            }
            here.unset_config("remote.o.fetch").unwrap();
        }
        here.set_config("remote.o.fetch", "refs/heads/*:refs/remotes/o/*")
            .unwrap();
        let kept = here.tracking_refs("o", "refs/heads/main").unwrap();
        assert!(!kept[0].forced);
    }

    #[test]
    fn a_remote_s_own_setting_for_pruning_comes_first() {
        let sandbox = Sandbox::new();
        let repo = sandbox.bare("r");
        repo.set_config("remote.o.url", "x").unwrap();
        assert!(!repo.prunes("o").unwrap());
        repo.set_config("fetch.prune", "true").unwrap();
        assert!(repo.prunes("o").unwrap() && repo.prunes("https://x/y").unwrap());
        repo.set_config("remote.o.prune", "false").unwrap();
        assert!(!repo.prunes("o").unwrap());
    }

    #[test]
    fn the_label_of_a_remote_has_no_part_that_can_hold_a_token() {
        for (remote, label) in [
            ("origin", "origin"),
            ("https://me:token@example.org:8/a.git", "example.org:8"),
            ("https://example.org/token/a.git", "example.org"),
            ("https://example.org?key=token", "example.org"),
            ("https://me:to/ken@example.org/a.git", "the remote"),
            ("ext::connect --key token", "the remote"),
        ] {
            assert_eq!(remote_label(remote), label);
        }
    }
}
