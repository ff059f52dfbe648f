//! Pushes exactly the refs that the caller names.
//!
//! Git completes the destination of a push like any other short name (see
//! [`crate::repo::refs::lookup`]). If the remote has no `refs/heads/main`, Git can move
//! `refs/heads/refs/heads/main` and report success. This module notices that. Knows nothing of what
//! the refs are for.

use git_quorum_core::id::Oid;

use crate::repo::process::cause::reports_large_push;
use crate::repo::refs::check_ref_name;
use crate::repo::refs::lookup::full_names_that_find;
use crate::repo::refs::temporary::TemporaryRefs;
use crate::repo::refs::transaction::{Expect, RefEdit};
use crate::repo::{PushReport, PushStatus, Repo, TransportError, git_output_behind};

/// A ref that a push moves on the remote.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefPush {
    /// The full name.
    pub name: String,
    /// The value before the push, as far as the caller knows. The push fails if the ref must not
    /// exist and does. A rewrite, a deletion or a move of a tag also fails if the ref has another value.
    pub old: Expect,
    /// The value after the push. `None` deletes the ref.
    pub new: Option<Oid>,
    /// Whether the new value need not descend from the old one.
    pub rewrite: bool,
}

/// The directory of refs that exist during a push only. Each worktree has its own.
const OUTGOING: &str = "refs/worktree/git-quorum-push/";

impl RefPush {
    /// Returns the argument that makes git compare the old value. Returns `None` for an ordinary
    /// move of a ref that exists: with this argument, git would also allow a rewrite.
    fn lease(&self) -> Option<String> {
        // Git moves no tag without force, not even to a descendant.
        let needs_force = self.rewrite || self.new.is_none() || self.name.starts_with("refs/tags/");
        let old = match self.old {
            Expect::Absent => String::new(),
            Expect::Is(old) if needs_force => old.to_string(),
            Expect::Is(_) | Expect::Any => return None,
        };
        Some(format!("--force-with-lease={}:{old}", self.name))
    }

    /// Returns the argument that names the new value and the ref.
    pub(in crate::repo) fn refspec(&self) -> String {
        let new = self.new.map(|oid| oid.to_string()).unwrap_or_default();
        // `+` would switch the comparison off.
        let force = if self.rewrite && self.lease().is_none() {
            "+"
        } else {
            ""
        };
        format!("{force}{new}:{}", self.name)
    }
}

impl Repo {
    /// Pushes the given refs and nothing else. With `atomic`, pushes all of them or none.
    ///
    /// No `pre-push` hook of this repository runs. A ref that the remote refuses is not an error
    /// but part of the report. The report has a result for each given ref.
    pub fn push(
        &self,
        remote: &str,
        refs: &[RefPush],
        atomic: bool,
    ) -> Result<PushReport, TransportError> {
        if refs.is_empty() {
            return Ok(PushReport::default());
        }
        for pushed in refs {
            check_ref_name(&pushed.name)?;
        }
        let mut options: Vec<_> = refs.iter().filter_map(RefPush::lease).collect();
        if atomic {
            options.push("--atomic".to_owned());
        }
        let pushed = if self.yields_to.is_some() && self.remote_exists(remote)? {
            self.push_then_track(remote, &options, refs)
        } else {
            let refspecs = Vec::from_iter(refs.iter().map(RefPush::refspec));
            self.push_refspecs(remote, &options, &refspecs)
        };
        // A remote refuses a large push by ending the connection, so Git reports no ref.
        if let Err(error) = &pushed
            && let Some(message) = error.git_message()
            && reports_large_push(message)
        {
            return Ok(too_large(refs, message));
        }
        let took_another_ref = match &pushed {
            Ok(report) => !reports_every_ref(report, refs),
            Err(error) => is_ambiguous(error),
        };
        if took_another_ref {
            self.push_exactly(remote, &options, refs)
        } else {
            pushed
        }
    }

    /// Pushes refs of which only the new values matter. A refused ref counts as up to date if the
    /// remote has its value all the same, as when another process was faster with the same push.
    pub fn push_values(
        &self,
        remote: &str,
        refs: &[RefPush],
    ) -> Result<PushReport, TransportError> {
        let mut report = self.push(remote, refs, false)?;
        if report.is_ok() {
            return Ok(report);
        }
        // Each host words a lost race differently, so this asks for the values.
        let names = Vec::from_iter(refs.iter().map(|pushed| pushed.name.as_str()));
        let Ok(values) = self.ls_remote(remote, &names) else {
            // The refusal says more than this second failure.
            return Ok(report);
        };
        for pushed in refs {
            if values.get(&pushed.name) == pushed.new.as_ref() {
                report
                    .refs
                    .insert(pushed.name.clone(), PushStatus::UpToDate);
            }
        }
        Ok(report)
    }

    /// Pushes to a repository on this machine, whose side runs the command `receive_pack`.
    pub fn push_to(
        &self,
        path: &str,
        receive_pack: &str,
        pushed: &RefPush,
        atomic: bool,
    ) -> Result<PushReport, TransportError> {
        check_ref_name(&pushed.name)?;
        let mut options = vec![format!("--receive-pack={receive_pack}")];
        options.extend(pushed.lease());
        if atomic {
            options.push("--atomic".to_owned());
        }
        self.push_refspecs(path, &options, &[pushed.refspec()])
    }

    /// Pushes with a refspec that has a pattern. Git completes no names then.
    ///
    /// Such a refspec needs refs here to push from. Over HTTP, and for a deletion, Git completes
    /// names even so. Then the push fails, and the error names the ref that is in the way.
    fn push_exactly(
        &self,
        remote: &str,
        options: &[String],
        refs: &[RefPush],
    ) -> Result<PushReport, TransportError> {
        let outgoing = outgoing_refs(self, refs)?;
        let deletions = refs.iter().filter(|pushed| pushed.new.is_none());
        let mut refspecs: Vec<_> = deletions.map(RefPush::refspec).collect();
        refspecs.push(format!("{OUTGOING}*:refs/*"));
        let pushed = self.push_refspecs(remote, options, &refspecs);
        drop(outgoing);
        if matches!(&pushed, Ok(report) if reports_every_ref(report, refs)) {
            return pushed;
        }
        // Looks for a ref of the remote that git can take for a pushed ref.
        for found in self.ls_remote(remote, &[])?.into_keys() {
            let wanted = full_names_that_find(&found)
                .find(|name| refs.iter().any(|pushed| pushed.name == *name));
            let Some(wanted) = wanted else {
                continue;
            };
            let is_cause = match &pushed {
                Ok(_) => true,
                Err(error) => {
                    is_ambiguous(error)
                        || git_output_behind(error).is_some_and(|it| it.contains(&found))
                }
            };
            if is_cause {
                return Err(TransportError::Misled {
                    remote: remote.to_owned(),
                    wanted: wanted.to_owned(),
                    found,
                });
            }
        }
        pushed
    }
}

/// Creates the refs that a push with a pattern sends.
fn outgoing_refs<'a>(
    repo: &'a Repo,
    refs: &[RefPush],
) -> Result<TemporaryRefs<'a>, TransportError> {
    let outgoing = TemporaryRefs::claim(repo, OUTGOING)?;
    let mut edits = Vec::new();
    for pushed in refs {
        if let Some(new) = pushed.new
            && let Some(rest) = pushed.name.strip_prefix("refs/")
        {
            edits.push(RefEdit::create(format!("{OUTGOING}{rest}"), new));
        }
    }
    repo.transaction(&edits)?;
    Ok(outgoing)
}

/// Returns the report on a push that the remote refused for its size.
fn too_large(refs: &[RefPush], message: &str) -> PushReport {
    let status = PushStatus::RemoteRejected("the push is too large".to_owned());
    let names = refs.iter().map(|pushed| pushed.name.clone());
    let lines = message.lines().filter(|line| reports_large_push(line));
    PushReport {
        refs: names.map(|name| (name, status.clone())).collect(),
        remote_lines: lines.map(|line| line.trim().to_owned()).collect(),
    }
}

/// Returns whether a report has a result for each pushed ref, under its own name.
fn reports_every_ref(report: &PushReport, refs: &[RefPush]) -> bool {
    refs.iter()
        .all(|pushed| report.refs.contains_key(&pushed.name))
}

/// Returns whether git found several refs for one name, and pushed nothing.
fn is_ambiguous(error: &TransportError) -> bool {
    git_output_behind(error).is_some_and(|it| it.contains("matches more than one"))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::repo::testing::Sandbox;

    const MAIN: &str = "refs/heads/main";
    /// Refs that git takes for main.
    const OTHERS: [&str; 5] = [
        "refs/refs/heads/main",
        "refs/tags/refs/heads/main",
        "refs/heads/refs/heads/main",
        "refs/remotes/refs/heads/main",
        "refs/remotes/refs/heads/main/HEAD",
    ];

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
        let one = sandbox.commit_text(&here, &[], &[("f", "1")]);
        let two = sandbox.commit_text(&here, &[one], &[("f", "2")]);
        sandbox.git(
            there.git_dir(),
            &["config", "receive.denyDeleteCurrent", "ignore"],
        );
        Pair {
            sandbox,
            here,
            there,
            one,
            two,
        }
    }

    impl Pair {
        /// Pushes one ref. Returns the refs of the remote.
        fn push(&self, pushed: &RefPush) -> Result<BTreeMap<String, Oid>, TransportError> {
            let report = self
                .here
                .push("origin", std::slice::from_ref(pushed), true)?;
            let named: Vec<_> = report.refs.keys().map(String::as_str).collect();
            assert_eq!(named, [pushed.name.as_str()]);
            assert!(report.is_ok(), "{report:?}");
            assert!(self.here.list(&[OUTGOING]).unwrap().is_empty());
            Ok(self.there.list(&[]).unwrap())
        }

        fn put(&self, name: &str, value: Oid) {
            self.here
                .push("origin", &[to(name, Expect::Any, Some(value))], false)
                .unwrap();
        }
    }

    #[test]
    fn a_value_that_another_push_has_just_set_is_no_refusal() {
        let sandbox = Sandbox::new();
        let here = sandbox.bare("here");
        let there = sandbox.bare("there");
        here.set_config("remote.origin.url", "../there").unwrap();
        let commit = sandbox.commit_text(&here, &[], &[]);
        let push = |name| {
            let refs = [to(name, Expect::Any, Some(commit))];
            here.push_values("origin", &refs).unwrap().is_ok()
        };
        assert!(push("refs/logs-of/first"));
        let rival = "#!/bin/sh\nread old new name\nunset GIT_QUARANTINE_PATH\n\
                     test $name = refs/logs-of/raced && git update-ref $name $new\n";
        sandbox.hook(&there, "pre-receive", rival);
        assert!(push("refs/logs-of/raced"));
        assert!(!push("refs/logs-of/refused"));
    }

    fn to(name: &str, old: Expect, new: Option<Oid>) -> RefPush {
        RefPush {
            name: name.to_owned(),
            old,
            new,
            rewrite: false,
        }
    }

    #[test]
    #[ignore = "takes long"]
    fn a_push_moves_the_named_ref_and_never_one_that_git_finds_in_its_place() {
        for other in OTHERS {
            let pair = pair();
            pair.put(other, pair.one);
            let expected = |main: Option<Oid>| {
                let main = main.map(|oid| (MAIN.to_owned(), oid));
                let refs = main.into_iter().chain([(other.to_owned(), pair.one)]);
                refs.collect::<BTreeMap<_, _>>()
            };
            let (one, two) = (pair.one, pair.two);
            let created = pair.push(&to(MAIN, Expect::Absent, Some(one))).unwrap();
            assert_eq!(created, expected(Some(one)), "created beside {other}");
            let moved = pair.push(&to(MAIN, Expect::Is(one), Some(two))).unwrap();
            assert_eq!(moved, expected(Some(two)), "moved beside {other}");
            let back = RefPush {
                rewrite: true,
                ..to(MAIN, Expect::Is(two), Some(one))
            };
            let moved = pair.push(&back).unwrap();
            assert_eq!(moved, expected(Some(one)), "rewritten beside {other}");
        }
    }

    #[test]
    fn a_deletion_beside_a_ref_that_git_takes_for_the_same_is_refused_and_names_it() {
        let pair = pair();
        let (one, two) = (pair.one, pair.two);
        let other = "refs/heads/refs/heads/main";
        pair.put(MAIN, one);
        pair.put(other, two);
        let before = pair.there.list(&[]).unwrap();
        let refused = pair.push(&to(MAIN, Expect::Is(one), None));
        assert!(
            matches!(&refused, Err(TransportError::Misled { wanted, found, .. })
                if wanted == MAIN && found == other),
            "{refused:?}"
        );
        assert_eq!(pair.there.list(&[]).unwrap(), before);
        // Without main, git would delete the other ref.
        pair.sandbox
            .git(pair.there.git_dir(), &["update-ref", "-d", MAIN]);
        let refused = pair.push(&to(MAIN, Expect::Is(one), None));
        assert!(refused.is_err(), "{refused:?}");
        assert_eq!(pair.there.read(other).unwrap(), Some(two));
        let left = pair.push(&to(other, Expect::Is(two), None)).unwrap();
        assert!(left.is_empty());
    }

    #[test]
    fn an_old_value_that_is_out_of_date_stops_creations_rewrites_and_deletions() {
        let pair = pair();
        let (one, two) = (pair.one, pair.two);
        pair.put(MAIN, one);
        for (old, new) in [
            (Expect::Absent, Some(two)),
            (Expect::Is(two), None),
            (Expect::Is(two), Some(two)),
        ] {
            let pushed = RefPush {
                rewrite: old != Expect::Absent,
                ..to(MAIN, old, new)
            };
            let report = pair.here.push("origin", &[pushed], true).unwrap();
            assert_eq!(
                report.refs[MAIN],
                PushStatus::Rejected("stale info".into()),
                "{old:?}"
            );
        }
        assert_eq!(pair.there.read(MAIN).unwrap(), Some(one));
    }

    #[test]
    fn a_tag_moves_forward_from_the_expected_value() {
        let pair = pair();
        let tag = "refs/tags/v1";
        pair.put(tag, pair.one);
        let moved = pair.push(&to(tag, Expect::Is(pair.one), Some(pair.two)));
        assert_eq!(moved.unwrap()[tag], pair.two);
    }

    #[test]
    fn refs_that_a_killed_push_left_behind_are_not_pushed() {
        let pair = pair();
        let left = format!("{OUTGOING}heads/left");
        let one = pair.one.to_string();
        let args = ["update-ref", &left, &one];
        pair.sandbox.git(pair.here.git_dir(), &args);
        pair.put(OTHERS[0], pair.one);
        let refs = pair
            .push(&to(MAIN, Expect::Absent, Some(pair.one)))
            .unwrap();
        assert_eq!(refs.len(), 2, "{refs:?}");
    }
}
