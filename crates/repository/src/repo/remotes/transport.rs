//! Fetches from remotes and pushes to them through `git`, with the user's own credentials and
//! settings. Moves only the refs that the caller names.
//!
//! Knows nothing of what the refs are for.

use std::collections::BTreeMap;
use std::path::PathBuf;

use git_quorum_core::id::Oid;
use git_quorum_forge_types::GitAddress;

use crate::failpoint;
use crate::interrupt;
use crate::repo::process::cause::{
    Cause, RemoteCause, is_stopped_by_hook, reports_bad_ref, reports_forbidden,
};
use crate::repo::process::git::{self, GitCommand, GitError, Output, parse_oid};
use crate::repo::refs::stand_in::StandIn;
use crate::repo::text::quoted_lines;
use crate::repo::{
    PushReport, RefPush, Repo, RepoError, TABLE_TIMEOUT, TABLE_TIMEOUT_KEY, TransportError,
};

impl Repo {
    /// Lists the refs of a remote that match one of the patterns, or all refs if there is no
    /// pattern. Leaves out peeled tags.
    pub fn ls_remote(
        &self,
        remote: &str,
        patterns: &[&str],
    ) -> Result<BTreeMap<String, Oid>, TransportError> {
        self.check_listener(remote)?;
        let command = self
            .git("ls-remote")
            .configs(self.link(remote)?.listing_settings)
            .limited(self.listing_limit(remote)?)
            .args(["--quiet", "--", checked(remote)?])
            .args(patterns.iter().copied());
        let output = command.output()?;
        if !output.status.success() {
            return Err(self.failure("ls-remote", remote, &output));
        }
        let refs = parse_listing(&output.stdout)?;
        // Git lists the refs of a remote in another format, and refuses only to exchange objects.
        let ours = self.object_format();
        if refs.values().any(|oid| oid.format() != ours) {
            return Err(self.other_format(remote));
        }
        Ok(refs)
    }

    /// Asks a remote for the full name of its default branch. Returns `None` if its HEAD leads to no
    /// branch.
    pub fn remote_head(&self, remote: &str) -> Result<Option<String>, TransportError> {
        self.check_listener(remote)?;
        let command = self
            .git("ls-remote")
            .limited(self.listing_limit(remote)?)
            .args(["--quiet", "--symref", "--", checked(remote)?, "HEAD"]);
        let output = command.output()?;
        if !output.status.success() {
            return Err(self.failure("ls-remote", remote, &output));
        }
        let listed = output.text();
        let mut lines = listed.lines();
        let target = lines.find_map(|line| line.strip_prefix("ref: ")?.strip_suffix("\tHEAD"));
        Ok(target.map(str::to_owned))
    }

    /// Fetches the given refspecs, and moves no other ref.
    ///
    /// A ref that cannot be moved does not stop the others.
    pub fn fetch(&self, remote: &str, refspecs: &[String]) -> Result<(), TransportError> {
        if refspecs.is_empty() {
            return Ok(());
        }
        for refspec in refspecs {
            checked_refspec(refspec)?;
        }
        self.fetch_yielding(remote, refspecs)
    }

    pub(in crate::repo) fn run_fetch(
        &self,
        remote: &str,
        refspecs: &[String],
    ) -> Result<(), TransportError> {
        self.check_listener(remote)?;
        let timeout = self.config(TABLE_TIMEOUT_KEY)?;
        let stand_in = self.stand_in_for_hook(destinations(refspecs))?;
        let command = fetch_options(self.git("fetch"))
            .configs(&stand_in.settings())
            .config(
                TABLE_TIMEOUT_KEY,
                timeout.as_deref().unwrap_or(TABLE_TIMEOUT),
            )
            .configs(&self.lock_timeouts()?)
            .limited(self.time_limit(remote)?)
            .watched(&self.watcher)
            .args(["--stdin", "--", checked(remote)?]);
        let input = format!("{}\n", refspecs.join("\n"));
        failpoint::point("transport.fetch");
        let output = command.input(input.into_bytes()).output()?;
        failpoint::point("transport.fetched");
        if !output.status.success()
            && reports_bad_ref(&output.message())
            && let Some(file) = self.stray_ref_files().into_iter().next()
        {
            // Nothing at all can be fetched then.
            return Err(GitError::StrayFile { file }.into());
        }
        match output.status.code() {
            Some(0) => Ok(()),
            _ if output.lock_file().is_some() && !self.refs_are_files()? => {
                Err(git::failed("fetch", &output).into())
            }
            Some(1) if !is_rate_limited(&output) => Err(TransportError::Rejected {
                remote: remote.to_owned(),
                message: quoted_lines(&output.message()),
            }),
            _ => Err(self.failure("fetch", remote, &output)),
        }
    }

    /// Pushes the given refspecs. Git can take another ref of the remote for a named one, so use
    /// [`Repo::push`].
    pub(in crate::repo) fn push_refspecs(
        &self,
        remote: &str,
        options: &[String],
        refspecs: &[String],
    ) -> Result<PushReport, TransportError> {
        self.run_push(self.push_command(remote)?, remote, options, refspecs)
    }

    /// Logs in to a remote as for a push, and sends nothing. The remote's hooks do not run.
    pub fn rehearse_push(
        &self,
        remote: &str,
        pushed: &RefPush,
    ) -> Result<PushReport, TransportError> {
        // The remote hangs up before it reads push options, and Git may then die of SIGPIPE.
        let command = plain_push(self.push_command(remote)?);
        self.run_push(
            command,
            remote,
            &["--dry-run".to_owned()],
            &[pushed.refspec()],
        )
    }

    pub(in crate::repo) fn run_push(
        &self,
        mut command: GitCommand,
        remote: &str,
        options: &[String],
        refspecs: &[String],
    ) -> Result<PushReport, TransportError> {
        self.check_listener(remote)?;
        // Git passes our settings on to a remote helper, and `ext::` may start the server from there.
        let stand_in = if self
            .push_addresses(remote)?
            .iter()
            .any(|it| it.starts_with("ext::"))
        {
            StandIn::default()
        } else {
            self.stand_in_for_hook(destinations(refspecs))?
        };
        command = command
            .configs(self.link(remote)?.push_settings)
            .configs(&stand_in.settings())
            .arg("--no-verify")
            .limited(self.time_limit(remote)?)
            .args(options)
            .args(["--", remote]);
        for refspec in refspecs {
            command = command.arg(checked_refspec(refspec)?);
        }
        failpoint::point("transport.push");
        let output = command.output()?;
        failpoint::point("transport.pushed");
        self.push_report(remote, &output)
    }

    /// Simulates a push of one ref: the `pre-push` hooks run, and nothing is sent.
    ///
    /// The remote need not be reachable, because an empty temporary repository takes its place.
    pub fn dry_push(&self, remote: &str, refspec: &str) -> Result<PushReport, TransportError> {
        let empty = self.empty_repository()?;
        let mut command = plain_push(self.push_command(remote)?);
        for key in ["url", "pushurl"] {
            let address = empty.path().to_string_lossy();
            command = command.config(&format!("remote.{remote}.{key}"), &address);
        }
        let command = command
            .config("protocol.file.allow", "always")
            .env("GIT_LFS_SKIP_PUSH", "1")
            .args(["--dry-run", "--", remote, checked_refspec(refspec)?]);
        let output = interrupt::while_hooks_run(|| command.output())?;
        self.push_report(remote, &output)
    }

    pub(in crate::repo) fn push_command(&self, remote: &str) -> Result<GitCommand, RepoError> {
        checked(remote)?;
        let mut command = without_colours(self.git("push")).with_her_hooks();
        if self.remote_exists(remote)? {
            // A mirror setting would make git push every ref.
            let mirror = format!("remote.{remote}.mirror");
            if self.config(&mirror)?.is_some() {
                command = command.config(&mirror, "false");
            }
        }
        let command = command.args(["--porcelain", "--no-follow-tags", "--recurse-submodules=no"]);
        Ok(command.watched(&self.watcher))
    }

    /// Returns the report on a push.
    ///
    /// If the output has no line for any ref, nothing was sent or the connection broke. That is an
    /// error.
    fn push_report(&self, remote: &str, output: &Output) -> Result<PushReport, TransportError> {
        let report = PushReport::parse(&output.stdout, &output.stderr);
        // If every ref is reported as pushed and git failed, the report cannot be trusted.
        if output.status.success() || (!report.is_ok() && !is_rate_limited(output)) {
            return Ok(report);
        }
        let error = self.failure("push", remote, output);
        let was_stopped = report.refs.is_empty() && output.status.code() == Some(1);
        let is_unknown = matches!(
            error,
            TransportError::Other(RepoError::Git(GitError::Failed { .. }))
        );
        if was_stopped && (is_unknown || is_stopped_by_hook(&output.message())) {
            return Err(TransportError::Stopped {
                remote: remote.to_owned(),
                message: hook_message(output),
            });
        }
        Err(error)
    }

    fn other_format(&self, remote: &str) -> TransportError {
        TransportError::OtherFormat {
            remote: remote.to_owned(),
            ours: self.object_format(),
        }
    }

    /// Returns the error for a git command that failed. Git's message tells the cause.
    pub(super) fn failure(
        &self,
        command: &'static str,
        remote: &str,
        output: &Output,
    ) -> TransportError {
        let message = output.message();
        let Some(cause) = RemoteCause::of(&message) else {
            return git::failed(command, output).into();
        };
        // If the remote is a local directory, this user can mark it as safe without anybody's help.
        if let Some(Cause::OtherOwner(folder)) = Cause::of(&message)
            && self.directory_of(remote).is_some()
        {
            return GitError::Owner { folder }.into();
        }
        // This only words another error.
        let is_configured = self.remote_exists(remote).unwrap_or(true);
        let remote = remote.to_owned();
        let message = quoted_lines(&message);
        match cause {
            RemoteCause::OtherFormat => self.other_format(&remote),
            RemoteCause::Lacks(feature) => TransportError::Lacks { remote, feature },
            RemoteCause::NoRepository if !is_configured && !remote.contains(['/', ':']) => {
                TransportError::NoRemote { remote }
            }
            // A directory that is gone may come back, for example with the disk that holds it.
            RemoteCause::NoRepository if self.is_missing_directory(&remote) => {
                TransportError::Unreachable { remote, message }
            }
            RemoteCause::NoRepository => TransportError::NoRepository { remote, message },
            RemoteCause::Denied if command == "push" && reports_forbidden(&message) => {
                TransportError::PushForbidden { remote, message }
            }
            RemoteCause::Denied => TransportError::Denied { remote, message },
            RemoteCause::NotTrusted => TransportError::NotTrusted { remote, message },
            RemoteCause::RateLimited => TransportError::RateLimited { remote, message },
            RemoteCause::Unreachable => TransportError::Unreachable { remote, message },
            RemoteCause::Stopped => TransportError::RemoteFailed { remote, message },
        }
    }

    /// Returns whether the remote is a directory of this machine that does not exist.
    fn is_missing_directory(&self, remote: &str) -> bool {
        self.directory_of(remote)
            .is_some_and(|folder| !folder.exists())
    }

    /// Returns the directory of a remote on this machine. Returns `None` for other addresses.
    fn directory_of(&self, remote: &str) -> Option<PathBuf> {
        let url = match self.config(&format!("remote.{remote}.url")) {
            Ok(Some(url)) => url,
            Ok(None) | Err(_) => remote.to_owned(),
        };
        Some(self.work_dir.join(GitAddress::parse(&url).local_path()?))
    }
}

pub(super) fn is_rate_limited(output: &Output) -> bool {
    RemoteCause::of(&output.message()) == Some(RemoteCause::RateLimited)
}

/// Returns what a hook printed that stopped a push. Git passes on its standard output and its
/// standard error, and adds one line. That line is the message if the hook printed nothing.
fn hook_message(output: &Output) -> String {
    let printed = output.text();
    let message = output.message();
    let own = message.lines().filter(|line| !is_stopped_by_hook(line));
    let words: Vec<_> = printed.lines().chain(own).collect();
    let quoted = quoted_lines(&words.join("\n"));
    if quoted.is_empty() {
        return quoted_lines(&message);
    }
    quoted
}

/// Returns the name that each refspec writes, or an empty one.
fn destinations(refspecs: &[String]) -> impl Iterator<Item = &str> {
    refspecs
        .iter()
        .map(|refspec| refspec.split_once(':').map_or("", |(_, name)| name))
}

/// Makes a push ask for nothing that the receiving repository may not support.
fn plain_push(command: GitCommand) -> GitCommand {
    command
        .config("push.pushOption", "")
        .config("push.gpgSign", "false")
}

pub(in crate::repo) fn fetch_options(command: GitCommand) -> GitCommand {
    without_colours(command)
        .config("fetch.prune", "false")
        .config("fetch.writeCommitGraph", "false")
        // By default Git walks all commits that are newer than the oldest ref, such as a genesis.
        .config("fetch.negotiationAlgorithm", "skipping")
        .args([
            "--quiet",
            "--no-tags",
            "--no-prune",
            "--no-prune-tags",
            "--no-write-fetch-head",
            "--no-auto-maintenance",
            "--no-recurse-submodules",
            "--refmap=",
        ])
}

/// Turns colours off, because settings can force them on.
fn without_colours(mut command: GitCommand) -> GitCommand {
    for key in ["color.ui", "color.push", "color.transport", "color.remote"] {
        command = command.config(key, "false");
    }
    command
}

/// Refuses the name or address of a remote that git could take for an option.
pub(super) fn checked(remote: &str) -> Result<&str, RepoError> {
    checked_argument("the remote", remote)
}

fn checked_refspec(refspec: &str) -> Result<&str, RepoError> {
    checked_argument("the refspec", refspec)
}

fn checked_argument<'a>(what: &'static str, text: &'a str) -> Result<&'a str, RepoError> {
    if text.is_empty() || text.starts_with('-') || text.contains(char::is_control) {
        return Err(RepoError::bad_name(what, text));
    }
    Ok(text)
}

/// Parses the output of `git ls-remote`. Leaves out peeled tags.
pub(super) fn parse_listing(listing: &[u8]) -> Result<BTreeMap<String, Oid>, TransportError> {
    let mut refs: BTreeMap<String, Oid> = BTreeMap::new();
    for line in listing.split(|byte| *byte == b'\n') {
        // Refs whose name is not UTF-8 are left out everywhere.
        let Ok(line) = std::str::from_utf8(line) else {
            continue;
        };
        if !line.is_empty() && !line.ends_with("^{}") {
            let (name, oid) = parse_remote_ref(line)?;
            refs.insert(name, oid);
        }
    }
    Ok(refs)
}

fn parse_remote_ref(line: &str) -> Result<(String, Oid), TransportError> {
    let (oid, name) = line
        .split_once('\t')
        .ok_or_else(|| git::unreadable("ls-remote", line.as_bytes()))?;
    Ok((name.to_owned(), parse_oid("ls-remote", oid.as_bytes())?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo::testing::Sandbox;
    use crate::repo::{Expect, PushStatus, RefPush, RemoteFeature};

    struct Pair {
        sandbox: Sandbox,
        here: Repo,
        there: Repo,
        one: Oid,
        two: Oid,
    }

    fn pair() -> Pair {
        let sandbox = Sandbox::new();
        let (here, there) = (sandbox.with_worktree("here"), sandbox.bare("there"));
        here.set_config("remote.origin.url", "../there").unwrap();
        here.set_config("remote.origin.fetch", "+refs/heads/*:refs/remotes/origin/*")
            .unwrap();
        let one = sandbox.commit_text(&here, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&here, &[one], &[("f", "2")]);
        Pair {
            sandbox,
            here,
            there,
            one,
            two,
        }
    }

    fn to(new: Option<Oid>, name: &str) -> RefPush {
        RefPush {
            name: name.to_owned(),
            old: Expect::Any,
            new,
            rewrite: false,
        }
    }

    fn spec(oid: Oid, name: &str) -> RefPush {
        to(Some(oid), name)
    }

    fn refs(pairs: &[(&str, Oid)]) -> BTreeMap<String, Oid> {
        pairs
            .iter()
            .map(|(name, oid)| ((*name).to_owned(), *oid))
            .collect()
    }

    #[test]
    fn a_push_reports_the_result_of_each_ref() {
        let Pair {
            sandbox: _sandbox,
            here,
            there,
            one,
            two,
            ..
        } = pair();
        let report = here
            .push(
                "origin",
                &[spec(two, "refs/heads/main"), spec(one, "refs/heads/b")],
                true,
            )
            .unwrap();
        assert!(report.is_ok() && report.refs.len() == 2);
        let all = [
            spec(one, "refs/heads/main"),
            spec(one, "refs/heads/b"),
            spec(two, "refs/heads/c"),
        ];
        let report = here.push("origin", &all, false).unwrap();
        assert!(!report.is_ok());
        assert_eq!(
            report.refs["refs/heads/main"],
            PushStatus::Rejected("non-fast-forward".into())
        );
        assert_eq!(report.refs["refs/heads/b"], PushStatus::UpToDate);
        assert_eq!(report.refs["refs/heads/c"], PushStatus::Ok);
        let expected = refs(&[
            ("refs/heads/b", one),
            ("refs/heads/c", two),
            ("refs/heads/main", two),
        ]);
        assert_eq!(there.list(&[]).unwrap(), expected);

        let report = here
            .push(
                "origin",
                &[spec(one, "refs/heads/main"), spec(two, "refs/heads/d")],
                true,
            )
            .unwrap();
        assert!(
            matches!(&report.refs["refs/heads/d"], PushStatus::Rejected(why) if why.contains("atomic")),
            "{report:?}"
        );
        let report = here
            .push("origin", &[to(None, "refs/heads/c")], true)
            .unwrap();
        assert_eq!(report.refs["refs/heads/c"], PushStatus::Ok);
        assert_eq!(
            there.list(&[]).unwrap(),
            refs(&[("refs/heads/b", one), ("refs/heads/main", two)])
        );
    }

    #[test]
    fn a_push_reports_what_a_hook_of_the_remote_prints() {
        let Pair {
            sandbox,
            here,
            there,
            one,
            ..
        } = pair();
        sandbox.hook(
            &there,
            "pre-receive",
            "#!/bin/sh\necho 'needs two approvals' >&2\nprintf 'then \\033[31mretry\\n' >&2\nexit 1\n",
        );
        here.set_config("color.ui", "always").unwrap();
        let report = here
            .push("origin", &[spec(one, "refs/heads/main")], true)
            .unwrap();
        assert_eq!(
            report.refs["refs/heads/main"],
            PushStatus::RemoteRejected("pre-receive hook declined".into())
        );
        assert_eq!(
            report.remote_lines,
            ["needs two approvals", "then [31mretry"]
        );
        assert!(there.list(&[]).unwrap().is_empty());
    }

    #[test]
    fn a_local_hook_stops_only_a_dry_push() {
        let Pair {
            sandbox,
            here,
            there,
            one,
            ..
        } = pair();
        sandbox.hook(&here, "pre-push", "#!/bin/sh\necho mine >&2\nexit 1\n");
        let stopped = here.dry_push("origin", &format!("{one}:refs/heads/main"));
        assert!(
            matches!(&stopped, Err(TransportError::Stopped { message, .. }) if message.contains("mine")),
            "{stopped:?}"
        );
        here.push("origin", &[spec(one, "refs/heads/main")], true)
            .unwrap();
        assert_eq!(there.read("refs/heads/main").unwrap(), Some(one));
    }

    #[test]
    fn the_error_says_why_a_remote_cannot_be_used() {
        let Pair {
            sandbox, here, one, ..
        } = pair();
        here.set_config("remote.gone.url", "/nowhere/at/all")
            .unwrap();
        here.set_config("remote.off.url", "http://127.0.0.1:9/x")
            .unwrap();
        let empty = sandbox.bare("other").git_dir().join("refs");
        here.set_config("remote.empty.url", empty.to_str().unwrap())
            .unwrap();
        let kind = |error: TransportError| match error {
            TransportError::Unreachable { .. } => "unreachable",
            TransportError::NoRepository { .. } => "no repository",
            TransportError::NoRemote { .. } => "no remote",
            other => panic!("{other}"),
        };
        for (remote, expected) in [
            ("empty", "no repository"),
            ("gone", "unreachable"),
            ("off", "unreachable"),
            ("file:///nowhere", "unreachable"),
            ("unknown", "no remote"),
        ] {
            let errors = [
                here.push(remote, &[spec(one, "refs/heads/main")], true)
                    .unwrap_err(),
                here.fetch(remote, &["refs/heads/a:refs/x/a".into()])
                    .unwrap_err(),
                here.ls_remote(remote, &[]).unwrap_err(),
            ];
            assert_eq!(errors.map(kind), [expected; 3], "{remote}");
        }
    }

    #[test]
    fn push_options_that_the_remote_does_not_support_are_named_and_can_be_dropped() {
        let Pair {
            sandbox, here, one, ..
        } = pair();
        here.set_config("push.pushOption", "ci.skip").unwrap();
        let refspecs = [spec(one, "refs/heads/main")];
        let error = here.push("origin", &refspecs, true).unwrap_err();
        let feature = RemoteFeature::PushOptions;
        assert!(
            matches!(&error, TransportError::Lacks { feature: lacks, .. } if *lacks == feature),
            "{error}"
        );
        assert!(
            error
                .hint()
                .map(|it| it.text)
                .unwrap()
                .contains("push.pushOption ''")
        );
        let mend = ["config", "--replace-all", "push.pushOption", ""];
        sandbox.git(here.git_dir(), &mend);
        assert!(here.push("origin", &refspecs, true).unwrap().is_ok());
    }

    #[test]
    fn a_name_that_git_could_take_for_an_option_is_refused() {
        let Pair {
            sandbox: _sandbox,
            here,
            one,
            ..
        } = pair();
        for bad in ["--upload-pack=touch x", "-x", "", "a\nb"] {
            assert!(here.ls_remote(bad, &[]).is_err(), "{bad:?}");
            assert!(
                here.fetch(bad, &["refs/heads/a:refs/x/a".into()]).is_err(),
                "{bad:?}"
            );
            assert!(
                here.push(bad, &[spec(one, "refs/heads/a")], false).is_err(),
                "{bad:?}"
            );
            assert!(
                here.push("origin", &[spec(one, bad)], false).is_err(),
                "{bad:?}"
            );
            assert!(here.fetch("origin", &[bad.into()]).is_err(), "{bad:?}");
        }
        assert!(here.remote_exists("origin").unwrap() && !here.remote_exists("other").unwrap());
    }

    #[test]
    fn a_fetch_moves_only_the_named_refs() {
        let Pair {
            sandbox,
            here,
            there,
            one,
            two,
        } = pair();
        let all = ["refs/heads/main", "refs/heads/b", "refs/tags/t"].map(|name| spec(one, name));
        here.push("origin", &all, true).unwrap();
        here.set_config("remote.origin.prune", "true").unwrap();
        here.set_config("remote.origin.tagOpt", "--tags").unwrap();
        sandbox.git(
            here.git_dir(),
            &["update-ref", "refs/remotes/origin/old", &one.to_string()],
        );
        sandbox.git(
            here.git_dir(),
            &["update-ref", "refs/remotes/origin/main", &two.to_string()],
        );
        let before = here.list(&[]).unwrap();
        here.fetch("origin", &["refs/heads/*:refs/x/*".into()])
            .unwrap();
        let mut after = before;
        after.extend(refs(&[("refs/x/main", one), ("refs/x/b", one)]));
        assert_eq!(here.list(&[]).unwrap(), after);
        assert!(!here.git_dir().join("FETCH_HEAD").exists());
        assert_eq!(
            here.ls_remote("origin", &["refs/heads/*"]).unwrap(),
            there.list(&["refs/heads"]).unwrap()
        );
    }

    #[test]
    fn a_ref_that_cannot_fast_forward_does_not_stop_the_others() {
        let Pair {
            sandbox,
            here,
            there,
            one,
            two,
        } = pair();
        here.push(
            "origin",
            &[spec(two, "refs/heads/a"), spec(one, "refs/heads/b")],
            true,
        )
        .unwrap();
        here.fetch("origin", &["refs/heads/*:refs/x/*".into()])
            .unwrap();
        sandbox.git(
            there.git_dir(),
            &["update-ref", "refs/heads/a", &one.to_string()],
        );
        sandbox.git(
            there.git_dir(),
            &["update-ref", "refs/heads/b", &two.to_string()],
        );
        let fetched = here.fetch("origin", &["refs/heads/*:refs/x/*".into()]);
        assert!(
            matches!(fetched, Err(TransportError::Rejected { .. })),
            "{fetched:?}"
        );
        assert_eq!(
            here.list(&["refs/x"]).unwrap(),
            refs(&[("refs/x/a", two), ("refs/x/b", two)])
        );
        let missing = here.fetch("origin", &["refs/heads/zzz:refs/x/zzz".into()]);
        assert!(
            matches!(missing, Err(TransportError::Other(_))),
            "{missing:?}"
        );
    }

    #[test]
    fn a_mirror_setting_does_not_widen_a_push() {
        let Pair {
            sandbox: _sandbox,
            here,
            there,
            one,
            ..
        } = pair();
        here.set_config("remote.origin.mirror", "true").unwrap();
        assert!(
            here.push("origin", &[spec(one, "refs/heads/only")], true)
                .unwrap()
                .is_ok()
        );
        assert_eq!(there.list(&[]).unwrap(), refs(&[("refs/heads/only", one)]));
    }
}
