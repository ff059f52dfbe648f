//! Asks a remote again and again for some of its refs, without a transfer of all others.
//!
//! `git ls-remote` receives every ref and filters afterwards. `git fetch` sends the start of each
//! refspec as a `ref-prefix` (gitprotocol-v2), but prints no list of refs. So a *probe* is a fetch
//! that excludes all refs, and its packet trace shows what the remote listed.
//!
//! Git does not promise the form of that trace. If it shows no complete list, `git ls-remote` runs.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use git_quorum_core::id::Oid;

use super::poll_memory::{PollMemory, Polls};
use super::transport::{checked, fetch_options, is_rate_limited};
use crate::repo::refs::lookup::names_taken_for;
use crate::repo::{Repo, RepoError, TransportError};

/// How a trace shows the packet that ends a list.
const FLUSH: &str = "0000";

/// What a probe found.
enum Probe {
    /// The remote listed these refs.
    Listed(BTreeMap<String, Oid>),
    /// The remote answered, but not in protocol version 2.
    OtherProtocol,
    Failed,
}

impl Repo {
    /// Returns the same repository, except that `Repo::poll_remote` asks only for some refs.
    #[must_use]
    pub fn polling(&self) -> Repo {
        Repo {
            polls: Some(PollMemory::default()),
            ..self.clone()
        }
    }

    /// Returns the same repository, except that the next poll opens no connection and returns this
    /// listing. The caller has just got it from a poll with the same remote and patterns.
    pub fn with_listing(&self, listing: BTreeMap<String, Oid>) -> Repo {
        Repo {
            polls: self.polls.as_ref().map(|it| it.with_listing(listing)),
            ..self.clone()
        }
    }

    /// Undoes [`Repo::with_listing`], because the remote may have moved on.
    pub fn forget_listing(&self) {
        if let Some(memory) = &self.polls {
            memory.take_listing();
        }
    }

    /// Returns the same repository, except that polls of a remote read its files, which starts no
    /// process. Only for a remote that hides no refs. Changes nothing if the remote is no directory.
    pub fn polling_by_files(&self, remote: &str) -> Result<Repo, RepoError> {
        let mut repo = self.clone();
        if let Some(directory) = self.remote_directory(remote) {
            let opened = Repo::open_with(&directory, self.env.clone())?;
            repo.local_remote = Some(Arc::new((remote.to_owned(), opened)));
        }
        Ok(repo)
    }

    /// Returns the Git directory of a remote. `None` unless its address is a path on this machine.
    pub(crate) fn remote_directory(&self, remote: &str) -> Option<PathBuf> {
        // The next fetch reports an address that cannot be read.
        let address = self.fetch_address(remote).ok()?;
        let path = self
            .work_dir()
            .join(git_quorum_forge_types::GitAddress::parse(&address).local_path()?);
        let mut with_suffix = path.clone().into_os_string();
        with_suffix.push(".git");
        let places = [path.join(".git"), path, with_suffix.into()];
        places
            .into_iter()
            .find(|place| place.join("HEAD").is_file())
    }

    /// Lists refs as [`Repo::ls_remote`] does. Each pattern is a full name, or the start of one
    /// with a `*` behind it.
    ///
    /// After [`Repo::polling`], leaves out a ref that only ends like a pattern, unless Git can take
    /// it for one that the pattern names.
    pub(crate) fn poll_remote(
        &self,
        remote: &str,
        patterns: &[&str],
    ) -> Result<BTreeMap<String, Oid>, TransportError> {
        if let Some((name, opened)) = self.local_remote.as_deref()
            && name == remote
        {
            let starts = prefixes(patterns).into_iter();
            let directories = starts.filter_map(|it| Some(it.rsplit_once('/')?.0));
            let all = opened.list(&Vec::from_iter(directories))?;
            return Ok(named(&all, patterns)
                .map(|(name, oid)| (name.clone(), *oid))
                .collect());
        }
        let Some(memory) = self.link(remote)?.polls else {
            return self.ls_remote(remote, patterns);
        };
        if let Some(listing) = memory.take_listing() {
            return Ok(listing);
        }
        let misleading = Vec::from_iter(patterns.iter().flat_map(|it| names_taken_for(it)));
        let mut all = patterns.to_vec();
        all.extend(misleading.iter().map(String::as_str));
        self.list_by_prefix(remote, &all)
    }

    /// Lists the refs that the patterns name from their first byte on, and no others.
    ///
    /// After [`Repo::polling`], only the first listing transfers all refs. So does the first one
    /// after a failure, because `git ls-remote` explains failures best.
    pub fn list_by_prefix(
        &self,
        remote: &str,
        patterns: &[&str],
    ) -> Result<BTreeMap<String, Oid>, TransportError> {
        let memory = self.polls.clone().unwrap_or_default();
        let mut polls = memory.lock();
        let has_answered = std::mem::take(&mut polls.has_answered);
        let refs =
            if has_answered && let Some(refs) = self.list_by_probe(&mut polls, remote, patterns)? {
                refs
            } else {
                self.ls_remote(remote, patterns)?
            };
        polls.has_answered = true;
        Ok(named(&refs, patterns)
            .map(|(name, oid)| (name.clone(), *oid))
            .collect())
    }

    /// Returns what a probe lists, or `None` if `git ls-remote` must run. Remembers a remote that
    /// cannot be probed.
    fn list_by_probe(
        &self,
        polls: &mut Polls,
        remote: &str,
        patterns: &[&str],
    ) -> Result<Option<BTreeMap<String, Oid>>, TransportError> {
        if polls.lacks_prefixes {
            return Ok(None);
        }
        match self.probe(checked(remote)?, patterns)? {
            Probe::Listed(refs) => return Ok(Some(refs)),
            Probe::OtherProtocol => polls.lacks_prefixes = true,
            Probe::Failed => {}
        }
        Ok(None)
    }

    /// Asks for the refs that begin like the patterns. Fetches no object and moves no ref.
    ///
    /// # Errors
    /// If a listing must not follow, because the remote is unavailable for now.
    fn probe(&self, remote: &str, patterns: &[&str]) -> Result<Probe, TransportError> {
        // A refspec without a star would fail if its ref is absent.
        let refspecs = prefixes(patterns)
            .into_iter()
            .map(|prefix| format!("{prefix}*:refs/git-quorum-poll/{prefix}*"));
        let command = fetch_options(self.git("fetch"))
            .limited(self.listing_limit(remote)?)
            .env("GIT_TRACE_PACKET", "2")
            .args(["--dry-run", "--", remote])
            .args(refspecs)
            .arg("^refs/*");
        let output = command.output()?;
        if !output.status.success() {
            if is_rate_limited(&output) {
                return Err(self.failure("fetch", remote, &output));
            }
            return Ok(Probe::Failed);
        }
        Ok(read_trace(&String::from_utf8_lossy(&output.stderr)))
    }
}

/// Returns what the patterns begin with. Leaves out a prefix that another one covers.
fn prefixes<'a>(patterns: &[&'a str]) -> Vec<&'a str> {
    let mut prefixes: Vec<_> = patterns
        .iter()
        .filter_map(|pattern| pattern.split('*').next())
        .collect();
    prefixes.sort_unstable();
    prefixes.dedup_by(|later, earlier| later.starts_with(*earlier));
    prefixes
}

/// Returns the refs that the patterns name from their first byte on.
fn named<'a>(
    refs: &'a BTreeMap<String, Oid>,
    patterns: &[&str],
) -> impl Iterator<Item = (&'a String, &'a Oid)> {
    refs.iter().filter(|(name, _)| {
        patterns
            .iter()
            .any(|pattern| match pattern.strip_suffix('*') {
                Some(start) => name.starts_with(start),
                None => name == pattern,
            })
    })
}

/// Finds the listed refs among the packets that `git fetch` received.
fn read_trace(trace: &str) -> Probe {
    let mut packets = trace
        .lines()
        .filter_map(|line| Some(line.split_once(" fetch< ")?.1));
    if !packets.any(|packet| packet == "version 2") {
        return Probe::OtherProtocol;
    }
    // One flush packet ends the capabilities, and the next one ends the refs.
    let mut refs = BTreeMap::new();
    for packet in packets.skip_while(|packet| *packet != FLUSH).skip(1) {
        if packet == FLUSH {
            return Probe::Listed(refs);
        }
        refs.extend(parse_ref(packet));
    }
    Probe::Failed
}

/// Parses `OID NAME`, which attributes can follow. Returns `None` for every other packet.
fn parse_ref(packet: &str) -> Option<(String, Oid)> {
    let mut words = packet.split(' ');
    let oid = words.next()?.parse().ok()?;
    Some((unescaped(words.next()?)?, oid))
}

/// Decodes the bytes outside ASCII, which a trace has in octal. Returns `None` if the name is not
/// UTF-8. No name of a ref contains a backslash.
fn unescaped(name: &str) -> Option<String> {
    let mut pieces = name.split('\\');
    let mut bytes = pieces.next()?.as_bytes().to_vec();
    for piece in pieces {
        // Where C has signed characters, Git prints them as negative numbers of 32 bits.
        let digits = piece.strip_prefix("37777777").unwrap_or(piece);
        let (number, rest) = digits.split_at_checked(3)?;
        let [byte, _] = u16::from_str_radix(number, 8).ok()?.to_le_bytes();
        bytes.push(byte);
        bytes.extend(rest.bytes());
    }
    String::from_utf8(bytes).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;

    const PATTERNS: [&str; 3] = ["refs/heads/main", "refs/heads/größe", "refs/tags/v*"];

    /// A repository that polls `origin`, and records the git commands that it starts.
    struct Poller {
        sandbox: Sandbox,
        here: Repo,
        there: Repo,
    }

    impl Poller {
        fn new() -> Self {
            let sandbox = Sandbox::new();
            let (plain, there) = (sandbox.bare("here"), sandbox.bare("there"));
            plain.set_config("remote.origin.url", "../there").unwrap();
            let trace = sandbox.path().join("trace");
            let env = sandbox.env_with(&[("GIT_TRACE", trace.to_str().unwrap())]);
            let here = Repo::open_with(plain.git_dir(), env).unwrap().polling();
            let commit = sandbox.commit_text(&there, &[], &[("f", "1")]);
            sandbox.git(there.git_dir(), &["branch", "main", &commit.to_string()]);
            Self {
                sandbox,
                here,
                there,
            }
        }

        /// Polls once. Returns the number of probes and of whole listings.
        fn poll(&self) -> [usize; 2] {
            let expected = self.here.ls_remote("origin", &PATTERNS).ok();
            let path = self.sandbox.path().join("trace");
            std::fs::remove_file(&path).unwrap();
            assert_eq!(self.here.poll_remote("origin", &PATTERNS).ok(), expected);
            let trace = std::fs::read_to_string(path).unwrap();
            ["git fetch", "git ls-remote"].map(|command| trace.matches(command).count())
        }

        fn change(&self, args: &[&str]) {
            self.sandbox.git(self.there.git_dir(), args);
        }
    }

    #[test]
    fn each_poll_opens_one_connection_also_after_a_change() {
        let poller = Poller::new();
        assert_eq!(poller.poll(), [0, 1]);
        let other = poller.sandbox.commit_text(&poller.there, &[], &[]);
        let changes: [&[&str]; 6] = [
            &["update-ref", "refs/tags/refs/heads/größe", "main"],
            &["branch", "größe", "main"],
            &["tag", "--annotate", "--message=x", "v1/é7", "main"],
            &["update-ref", "refs/heads/main", &other.to_string()],
            &["update-ref", "-d", "refs/heads/größe"],
            &["update-ref", "-d", "refs/heads/main"],
        ];
        for (number, change) in changes.into_iter().enumerate() {
            poller.change(&["branch", &format!("main-{number}"), "main"]);
            assert_eq!(poller.poll(), [1, 0], "before {change:?}");
            poller.change(change);
            assert_eq!(poller.poll(), [1, 0], "{change:?}");
        }
        assert!(poller.here.list(&[]).unwrap().is_empty());
        assert!(!poller.here.objects().unwrap().contains(other).unwrap());
    }

    #[test]
    fn a_given_listing_answers_one_poll_of_one_copy() {
        let poller = Poller::new();
        let poll = |repo: &Repo| repo.poll_remote("origin", &PATTERNS).unwrap().len();
        let given = poller.here.with_listing(BTreeMap::new());
        assert_eq!([&poller.here, &given, &given].map(poll), [1, 0, 1]);
    }

    #[test]
    fn a_listing_by_prefix_transfers_all_refs_only_once_even_if_they_change() {
        let poller = Poller::new();
        for name in ["v1", "v2/é", "other"] {
            poller.change(&["tag", "--annotate", "--message=x", name, "main"]);
            let listed = poller.here.list_by_prefix("origin", &PATTERNS).unwrap();
            let mut expected = poller.there.list(&[]).unwrap();
            expected.remove("refs/tags/other");
            assert_eq!(listed, expected);
        }
        let trace = std::fs::read_to_string(poller.sandbox.path().join("trace")).unwrap();
        assert_eq!(trace.matches("git ls-remote").count(), 1);
    }

    #[test]
    fn a_trace_without_the_end_of_the_list_is_no_listing() {
        let main = format!("{} refs/heads/main", Oid::new([1; 20]));
        let lines =
            ["version 2", "ls-refs", FLUSH, &main, FLUSH].map(|it| format!(" fetch< {it}\n"));
        assert!(matches!(read_trace(&lines.concat()), Probe::Listed(refs) if refs.len() == 1));
        assert!(matches!(read_trace(&lines[..4].concat()), Probe::Failed));
    }

    #[test]
    fn a_remote_without_protocol_version_2_gets_one_probe() {
        let poller = Poller::new();
        let old_server = "GIT_PROTOCOL= git upload-pack";
        let key = "remote.origin.uploadpack";
        poller.here.set_config(key, old_server).unwrap();
        assert_eq!([(); 3].map(|()| poller.poll()), [[0, 1], [1, 1], [0, 1]]);
    }

    #[test]
    fn a_remote_that_fails_is_reported_and_gets_probes_again_later() {
        let poller = Poller::new();
        poller.poll();
        let aside = poller.sandbox.path().join("aside");
        std::fs::rename(poller.there.git_dir(), &aside).unwrap();
        assert_eq!([poller.poll(), poller.poll()], [[1, 1], [0, 1]]);
        std::fs::rename(&aside, poller.there.git_dir()).unwrap();
        assert_eq!([poller.poll(), poller.poll()], [[0, 1], [1, 0]]);
    }

    #[test]
    fn bytes_outside_ascii_are_decoded_with_and_without_a_sign() {
        for escaped in [r"a\303\2517", r"a\37777777703\377777776517"] {
            assert_eq!(unescaped(escaped).unwrap(), "aé7");
        }
        assert_eq!(unescaped(r"a\303"), None);
    }
}
