//! Tests the hooks of a clone, with ref transactions that are prepared and abandoned, and with
//! pushes that send nothing.
//!
//! Anyone who works in a clone can get past its hooks. They help, and are no boundary.

use git_quorum_audit::{Backing, Location, audit_ref};
use git_quorum_core::charter::Charter;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::quote::{shell_path, shell_word};
use git_quorum_repository::repo::{RefEdit, RefError, Repo, RepoError, TransportError};
use git_quorum_repository::store::{Loaded, find_ledgers, load_with_incoming};

use super::attempt::{Attempt, AttemptOutcome};
use super::findings::{Diagnosis, Findings, RepositoryKind, Status, Weight, Wording};
use super::leftovers::report_old_locks;
use super::names::examine_clone_names;
use super::settings::{examine_repository, report_silenced};
use super::sharing::examine_sharing;
use super::targets::{covered, targets, throw_away};
use crate::install::{
    ForeignHooks, JJ_RUNS_NO_HOOKS, is_installed, is_used_by_jj, lacking_refspecs,
    unhooked_worktree, why_not_run,
};
use crate::is_protected;
use crate::settings::LEDGER_KEY;

const INSTALL: &str = "git quorum install";

/// Examines a clone that syncs with this remote. `None` means that it has no remote.
pub fn examine_clone(repo: &Repo, remote: Option<&str>) -> Result<Diagnosis, RepoError> {
    examine(repo, remote, Hooks::Tested)
}

/// Examines a clone that only lands. Nobody works there, so it needs no hooks.
pub fn examine_landing_account(repo: &Repo, remote: Option<&str>) -> Result<Diagnosis, RepoError> {
    match is_installed(repo) {
        Ok(false) => examine(repo, remote, Hooks::NotNeeded),
        _ => examine(repo, remote, Hooks::Tested),
    }
}

/// Examines the clone of a member. Nothing installs hooks for one without a vote, and with a server
/// they only warn her earlier.
pub fn examine_member_clone(
    repo: &Repo,
    remote: Option<&str>,
    member: &str,
) -> Result<Diagnosis, RepoError> {
    if remote.is_some() && matches!(is_installed(repo), Ok(false)) && has_no_vote(repo, member)? {
        return examine(repo, remote, Hooks::Optional);
    }
    examine(repo, remote, Hooks::Tested)
}

/// Returns `false` also if the ledger cannot be read, which the examination reports.
fn has_no_vote(repo: &Repo, member: &str) -> Result<bool, RepoError> {
    if let Some(Ok(ledger)) = repo.config(LEDGER_KEY)?.map(|it| it.parse())
        && let Ok(loaded) = load_with_incoming(repo, ledger)
        && let Some(charter) = loaded.charter()
        && let Ok(name) = member.parse()
    {
        return Ok(charter.member(&name).is_some_and(|it| !it.vote));
    }
    Ok(false)
}

/// What an examination does about the hooks.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Hooks {
    Tested,
    /// There are none, and they are only advised.
    Optional,
    NotNeeded,
}

fn examine(repo: &Repo, remote: Option<&str>, hooks: Hooks) -> Result<Diagnosis, RepoError> {
    let mut findings = Findings::default();
    // The hooks work in a shallow clone too. Only certifying needs the whole history.
    examine_repository(repo, Weight::Advised, &mut findings)?;
    report_old_locks(repo, &mut findings)?;
    let pinned = repo
        .config(LEDGER_KEY)?
        .and_then(|text| text.parse::<EntryId>().ok());
    let wording = Wording {
        holds: "this clone has joined a ledger, and trusts no other",
        missing: "this clone has not joined a ledger",
    };
    let mend = if pinned.is_none() && !repo.has_remotes()? && find_ledgers(repo)?.is_empty() {
        "create one for your team: git quorum team new NAME..."
    } else {
        "git quorum join"
    };
    // This comes before the hooks, which cannot be installed without a ledger.
    findings.need("pinned", pinned.is_some(), wording, mend);
    let is_unfetched = match pinned {
        // `examine_ledger` reports refs that cannot be read.
        Some(ledger) => find_ledgers(repo).is_ok_and(|here| !here.contains(&ledger)),
        None => false,
    };
    if is_unfetched {
        findings.missing("ledger", "the pinned ledger is not in this clone", mend);
    }
    if hooks == Hooks::Tested {
        report_silenced(&ForeignHooks::of(repo)?, INSTALL, &mut findings);
        examine_installation(repo, &mut findings);
    } else if hooks == Hooks::Optional {
        let found =
            "optional hooks would stop a commit on a protected branch before the server does";
        findings.add(
            "installed",
            Weight::Advised,
            Status::Missing,
            found.to_owned(),
            INSTALL,
        );
    }
    if is_used_by_jj(repo) {
        findings.add(
            "jj",
            Weight::Advised,
            Status::Missing,
            JJ_RUNS_NO_HOOKS.to_owned(),
            "",
        );
    }
    if !is_unfetched && let Some(ledger) = pinned {
        examine_ledger(repo, ledger, remote, hooks, &mut findings)?;
    }
    examine_sharing(repo, &mut findings)?;
    Ok(Diagnosis {
        kind: RepositoryKind::Clone,
        repository: repo.git_dir().to_owned(),
        ledger: pinned,
        findings: findings.0,
    })
}

/// Examines the hooks' settings and files. The attempts prove more, but these findings explain why
/// an attempt fails.
fn examine_installation(repo: &Repo, findings: &mut Findings) {
    let check = "installed";
    let set_aside = repo.environment().settings_set_aside();
    if let Some(name) = set_aside.iter().find(|name| is_hook_setting(name)) {
        let found = format!(
            "{name} is set by `git -c` or GIT_CONFIG_*, so your git may run other hooks or none"
        );
        let mend = "unset GIT_CONFIG_COUNT GIT_CONFIG_PARAMETERS";
        findings.missing(check, &found, mend);
        return;
    }
    match is_installed(repo).and_then(|here| Ok((here, why_not_run(repo)?))) {
        Ok((here, None)) => {
            let wording = Wording {
                holds: "the hooks are installed",
                missing: "no hooks are installed in this clone (you need none if you only audit)",
            };
            findings.need(check, here, wording, INSTALL);
            report_other_worktrees(repo, findings);
        }
        Ok((_, Some(why))) => {
            findings.missing(check, &format!("the hooks do not run: {why}"), INSTALL)
        }
        Err(error) => findings.not_tested(check, &error.to_string(), INSTALL),
    }
}

/// Reports a working tree that runs other hooks. The attempts test only the present one.
fn report_other_worktrees(repo: &Repo, findings: &mut Findings) {
    let check = "worktree-hooks";
    match unhooked_worktree(repo) {
        Ok(None) => {}
        Ok(Some(worktree)) => {
            let found = format!("the hooks do not run in another working tree: {worktree}");
            let mend = format!(
                "remove that setting; to find its file: git --git-dir={} config --show-origin \
                 core.hooksPath",
                shell_path(&worktree.git_dir)
            );
            findings.missing(check, &found, &mend);
        }
        Err(error) => findings.not_read(check, Weight::Needed, error),
    }
}

fn is_hook_setting(name: &str) -> bool {
    name == "core.hookspath" || name.starts_with("hook.")
}

impl<'a> Attempt<'a> {
    /// Describes an attempt on the hooks of a clone.
    fn in_clone(check: &'static str, what: &'a str) -> Self {
        Self {
            check,
            what,
            mend: INSTALL,
        }
    }
}

/// What the attempts in a clone need.
struct CloneTests<'a> {
    repo: &'a Repo,
    charter: &'a Charter,
    /// A commit that exists and that no decision names: the genesis.
    stray: Oid,
}

fn examine_ledger(
    repo: &Repo,
    ledger: EntryId,
    remote: Option<&str>,
    hooks: Hooks,
    findings: &mut Findings,
) -> Result<(), RepoError> {
    let sync = "git quorum sync";
    // The hooks also read what a plain fetch has brought.
    let loaded = match load_with_incoming(repo, ledger) {
        Ok(loaded) => loaded,
        Err(error) => {
            findings.missing("ledger", &error.to_string(), sync);
            return Ok(());
        }
    };
    let dag = loaded.tally.dag();
    let (Some(charter), Some(genesis)) = (loaded.charter(), dag.find(ledger)) else {
        findings.not_tested("ledger", "the charter in force is not known", sync);
        return Ok(());
    };
    if hooks != Hooks::Tested {
        if let Some(remote) = remote {
            report_unbacked(&loaded, remote, findings);
        }
        return Ok(());
    }
    let tests = CloneTests {
        repo,
        charter,
        stray: dag.entry(genesis).oid,
    };
    tests.try_branches(findings)?;
    tests.try_ordinary(findings);
    tests.try_merge(findings)?;
    examine_clone_names(repo, charter, remote, findings)?;
    match remote {
        Some(remote) => {
            tests.try_push(remote, findings);
            report_unbacked(&loaded, remote, findings);
            examine_refspec(repo, &loaded, remote, findings)?;
        }
        // In a clone without remotes, the hooks assume that `origin` holds the ledger.
        None if repo.remotes()?.is_empty() => tests.try_push("origin", findings),
        None => findings.not_tested(
            "pre-push",
            "there are several remotes, and no setting says which one holds the ledger",
            "git config quorum.remote NAME",
        ),
    }
    Ok(())
}

impl CloneTests<'_> {
    /// Prepares a ref transaction, so that hooks see it, and then abandons it.
    fn prepare(&self, name: &str, new: Option<Oid>) -> AttemptOutcome {
        match self.repo.hold(&[RefEdit::force(name.to_owned(), new)]) {
            Ok(_held) => AttemptOutcome::LetThrough,
            Err(RefError::Refused { message }) => AttemptOutcome::of_refusal(&message),
            Err(error) => AttemptOutcome::of_error(&error),
        }
    }

    fn try_branches(&self, findings: &mut Findings) -> Result<(), RepoError> {
        let here = self.repo.list(&[])?;
        for name in targets(self.charter, &here) {
            let what = format!("to move {name} without a decision");
            let attempt = Attempt::in_clone("reference-transaction", &what);
            findings.should_be_refused(&attempt, &self.prepare(&name, Some(self.stray)));
            if here.contains_key(&name) {
                let what = format!("to delete {name} without a decision");
                let attempt = Attempt::in_clone("reference-transaction", &what);
                findings.should_be_refused(&attempt, &self.prepare(&name, None));
            }
        }
        Ok(())
    }

    fn try_ordinary(&self, findings: &mut Findings) {
        let name = format!("refs/heads/{}", throw_away());
        if !is_protected(self.charter, &name) {
            let attempt = Attempt::in_clone("ordinary-branch", "to create an ordinary branch");
            findings.should_pass(&attempt, &self.prepare(&name, Some(self.stray)));
        }
    }

    /// Runs `pre-merge-commit` as if a protected branch were checked out.
    fn try_merge(&self, findings: &mut Findings) -> Result<(), RepoError> {
        let check = "pre-merge-commit";
        let mut names = targets(self.charter, &self.repo.list(&[])?).into_iter();
        // Nothing can be merged into another ref.
        let Some(name) = names.find(|name| name.starts_with("refs/heads/")) else {
            return Ok(());
        };
        let outcome = match self.repo.run_hook_on(check, &name)? {
            Ok(()) => AttemptOutcome::LetThrough,
            Err(message) => AttemptOutcome::of_refusal(&message),
        };
        let what = format!("to merge into {name}");
        findings.should_be_refused(&Attempt::in_clone(check, &what), &outcome);
        Ok(())
    }

    /// Makes a dry run of a push, to an empty repository under the remote's name.
    fn try_push(&self, remote: &str, findings: &mut Findings) {
        let check = "pre-push";
        let target = self.charter.protected().first().map(covered);
        let Some(target) = target else { return };
        let outcome = match self
            .repo
            .dry_push(remote, &format!("{}:{target}", self.stray))
        {
            Ok(_) => AttemptOutcome::LetThrough,
            Err(TransportError::Stopped { message, .. }) => AttemptOutcome::of_refusal(&message),
            Err(error) => AttemptOutcome::of_error(&error),
        };
        let what = format!("to push an undecided commit to {target}");
        findings.should_be_refused(&Attempt::in_clone(check, &what), &outcome);
    }
}

/// Reports protected refs that the remote showed with undecided values. Adds nothing if there are
/// none, because that proves nothing about the remote's gate.
fn report_unbacked(loaded: &Loaded, remote: &str, findings: &mut Findings) {
    for name in loaded.tally.proposed_refs() {
        let shown = loaded
            .tips
            .get(&loaded.refs.incoming(remote, name.as_str()));
        let Some(value) = shown.copied() else {
            continue;
        };
        let place = Location::Remote(remote.to_owned());
        let audit = audit_ref(&loaded.tally, name, place, Some(value));
        if audit.is_some_and(|audit| audit.backing == Backing::NotBacked) {
            let found = format!("{remote} has let {name} move to a value that nobody decided");
            let mend = "git quorum verify";
            findings.missing("remote-backed", &found, mend);
        }
    }
}

/// Examines whether `git fetch` and `git pull` bring the lanes.
fn examine_refspec(
    repo: &Repo,
    loaded: &Loaded,
    remote: &str,
    findings: &mut Findings,
) -> Result<(), RepoError> {
    let (tally, refs) = (&loaded.tally, &loaded.refs);
    let is_outdated = !lacking_refspecs(repo, tally, remote)?.is_empty();
    let specs = repo.config_all(&format!("remote.{remote}.fetch"))?;
    let brings = !is_outdated && specs.iter().any(|spec| fetches(spec, refs.prefix()));
    let wording = Wording {
        holds: "git fetch and git pull also fetch the ledger",
        missing: "git fetch and git pull do not fetch the ledger, so a pull can be refused",
    };
    // Without any refspec, `install` adds none: then git would fetch nothing but lanes.
    let mend = if specs.is_empty() {
        let key = shell_word(&format!("remote.{remote}.fetch"));
        let refspec = shell_word(&format!("+refs/heads/*:refs/remotes/{remote}/*"));
        format!("git config {key} {refspec} && {INSTALL}")
    } else {
        INSTALL.to_owned()
    };
    findings.want("fetch-lanes", brings, wording, &mend);
    Ok(())
}

/// Whether a refspec fetches refs below this prefix.
fn fetches(refspec: &str, prefix: &str) -> bool {
    let mut sides = refspec.trim_start_matches('+').split(':');
    let source = sides.next().unwrap_or_default();
    let is_wider = source
        .strip_suffix('*')
        .is_some_and(|start| !start.is_empty() && prefix.starts_with(start));
    source.starts_with(prefix) || is_wider
}

#[cfg(test)]
mod tests {
    use super::fetches;

    #[test]
    fn a_refspec_fetches_lanes_if_its_source_covers_them() {
        let prefix = "refs/quorum/0123456789abcdef/";
        for (refspec, covers) in [
            ("+refs/quorum/0123456789abcdef/lane/*:refs/x/*", true),
            ("+refs/*:refs/*", true),
            ("refs/quorum/*:refs/quorum/*", true),
            ("+refs/heads/*:refs/remotes/origin/*", false),
            ("refs/quorum/fedcba9876543210/*:refs/x/*", false),
            ("", false),
        ] {
            assert_eq!(fetches(refspec, prefix), covers, "{refspec}");
        }
    }
}
