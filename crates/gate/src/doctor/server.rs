//! Tests the gate of a server, with real pushes from the repository to itself.

use git_quorum_audit::{Backing, Holder, Location, audit_ref, set_back_from};
use git_quorum_core::charter::{Charter, RefName};
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_core::ledger::LaneRef;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::{Repo, RepoError, is_executable, is_same_directory};
use git_quorum_repository::store::{Loaded, Trust, load};

use super::attempt::{Attempt, AttemptOutcome, RECEIVE_PACK, TestPush};
use super::findings::{Diagnosis, Findings, RepositoryKind, Weight, Wording};
use super::leftovers::{examine_leftovers, pending_repair};
use super::names::examine_names;
use super::settings::{
    examine_permissions, examine_receiving, examine_repository, report_silenced,
};
use super::sharing::{examine_sharing, examine_writers};
use super::single_hook::{INSTALL, LoneHook, examine_script, lone_script, try_without_push};
use super::targets::{targets, throw_away};
use crate::install::{ForeignHooks, Forge, SingleHook, lost_program};
use crate::pre_receive::asks_about_all_refs;
use crate::settings::LEDGER_KEY;
use crate::{freeing_command, held_branches, is_ledger_name, is_protected};

/// What the attempts on a server need.
struct ServerTests<'a> {
    repo: &'a Repo,
    loaded: &'a Loaded,
    charter: &'a Charter,
    refs: std::collections::BTreeMap<String, Oid>,
    /// A commit that exists and that no decision names: the genesis.
    stray: Oid,
    /// How the attempts are pushed.
    push: TestPush<'a>,
}

/// Examines a bare repository that people push to.
pub fn examine_server(repo: &Repo) -> Result<Diagnosis, RepoError> {
    let mut findings = Findings::default();
    examine_repository(repo, Weight::Needed, &mut findings)?;
    examine_leftovers(repo, &mut findings);
    let single = SingleHook::find(repo.git_dir());
    let foreign = ForeignHooks::of(repo)?;
    let repair = match single {
        // Shadow mode cannot give the place back, and the fix must not start to refuse pushes.
        Some(_) => "git quorum uninstall --server --yes",
        None => INSTALL,
    };
    report_silenced(&foreign, repair, &mut findings);
    let pinned = if let Some(gate) = &single {
        examine_script(repo, gate, &mut findings);
        Some(gate.ledger)
    } else {
        examine_hook(repo, &foreign, &mut findings)?;
        repo.config(LEDGER_KEY)?
            .and_then(|text| text.parse::<EntryId>().ok())
    };
    let wording = Wording {
        holds: "the gate knows which ledger to trust",
        missing: "no ledger is chosen for the gate (quorum.ledger)",
    };
    findings.need("pinned", pinned.is_some(), wording, INSTALL);
    if let Some(ledger) = pinned {
        examine_ledger(repo, ledger, single, &foreign, &mut findings)?;
    }
    examine_receiving(repo, &mut findings)?;
    let hooks = repo.git_dir().join("hooks");
    let config = repo.git_dir().join("config");
    let script = match &single {
        Some(gate) => gate.path(repo.git_dir()),
        None => hooks.join("proc-receive"),
    };
    examine_permissions(&[repo.git_dir(), &config, &hooks, &script], &mut findings);
    examine_writers(repo, &mut findings);
    examine_sharing(repo, &mut findings)?;
    // This completes the fixes that are a command line. A fix in words is left as it is.
    for finding in &mut findings.0 {
        finding.mend = repo.as_user_names_it(&finding.mend);
    }
    Ok(Diagnosis {
        kind: RepositoryKind::Server,
        repository: repo.git_dir().to_owned(),
        ledger: pinned,
        findings: findings.0,
    })
}

/// Examines the files and settings that Git needs to run the hook. The attempts prove more, but
/// these findings explain why an attempt fails.
fn examine_hook(
    repo: &Repo,
    foreign: &ForeignHooks,
    findings: &mut Findings,
) -> Result<(), RepoError> {
    let hooks = repo.git_dir().join("hooks");
    let hook = hooks.join("proc-receive");
    let wording = Wording {
        holds: "proc-receive exists and is executable",
        missing: "the gate's hook, proc-receive, is missing or not executable",
    };
    findings.need("proc-receive", is_executable(&hook), wording, INSTALL);
    let program = lost_program(&hook);
    let missing = match &program {
        Some(path) => format!("the hooks call {}, which is not there", path.display()),
        None => String::new(),
    };
    let wording = Wording {
        holds: "the program that the hooks call is there",
        missing: &missing,
    };
    findings.need("program", program.is_none(), wording, INSTALL);
    let early = hooks.join("pre-receive");
    let wording = Wording {
        holds: if foreign.pre_receive_is_taken {
            "pre-receive is the server's own hook, so refused pushes leave their objects"
        } else {
            "pre-receive exists and is executable"
        },
        missing: "pre-receive is missing or not executable, so refused pushes leave their objects",
    };
    let is_in_place = foreign.pre_receive_is_taken || is_executable(&early);
    findings.want("pre-receive", is_in_place, wording, INSTALL);
    let wording = Wording {
        holds: "the server has no update hook that the gate would overrule",
        missing: "Git does not ask your update hook about protected refs, because the quorum decides there",
    };
    let mend = "to keep its rules, require a check: git quorum charter require-check -h";
    findings.want(
        "update-hook",
        !repo.has_server_hook("update")?,
        wording,
        mend,
    );
    let asks = asks_about_all_refs(repo)?;
    let wording = Wording {
        holds: "Git asks the gate about every ref",
        missing: "Git is not set to ask the gate about every ref (receive.procReceiveRefs)",
    };
    findings.need("receive.procReceiveRefs", asks, wording, INSTALL);
    let elsewhere = match repo.config("core.hooksPath")? {
        Some(path) => !is_same_directory(&repo.git_dir().join(path), &hooks),
        None => false,
    };
    let wording = Wording {
        holds: "Git looks for hooks where the gate is installed",
        missing: "core.hooksPath leads elsewhere, so Git does not run the gate",
    };
    let mend = "git config --unset core.hooksPath";
    findings.need("core.hooksPath", !elsewhere, wording, mend);
    Ok(())
}

fn examine_ledger(
    repo: &Repo,
    ledger: EntryId,
    single: Option<SingleHook>,
    foreign: &ForeignHooks,
    findings: &mut Findings,
) -> Result<(), RepoError> {
    let loaded = match load(repo, ledger, Trust::Cache) {
        Ok(loaded) => loaded,
        Err(error) => {
            let mend = "push the ledger from the clone that created it: git quorum sync";
            findings.missing("ledger", &error.to_string(), mend);
            return Ok(());
        }
    };
    let damaged: Vec<_> = loaded
        .problems
        .iter()
        .map(|p| format!("{}: {}", p.name, p.reject))
        .collect();
    let found = format!(
        "the ledger is damaged, so the gate refuses everything: {}",
        damaged.join("; ")
    );
    let mend = "push the ledger again from a clone that has it: git quorum sync";
    let wording = Wording {
        holds: "the ledger is intact",
        missing: &found,
    };
    // No push can repair a ref while the gate refuses everything.
    let repair = format!(
        "if a member's clone has their entries, delete the damaged refs here with `{}`, and then \
         run in that clone: git quorum sync",
        repo.as_user_names_it("git update-ref -d REF")
    );
    findings.need("ledger", damaged.is_empty(), wording, &repair);
    let dag = loaded.tally.dag();
    let (Some(charter), Some(genesis)) = (loaded.charter(), dag.find(ledger)) else {
        findings.not_tested("ledger", "the charter in force is not known", mend);
        return Ok(());
    };
    if let Some(gate) = &single
        && gate.forge.is_some()
        && !gate.shadow
    {
        examine_own_merges(repo, charter, findings);
    }
    let refs = repo.list(&[])?;
    let stray = dag.entry(genesis).oid;
    let lone = match &single {
        Some(gate) if !gate.shadow => lone_script(repo, gate, findings),
        // The server's own hook runs first, and could refuse an attempt before the gate sees it.
        None if foreign.pre_receive_is_taken => LoneHook::copy(
            repo,
            &repo.git_dir().join("hooks/proc-receive"),
            "proc-receive",
        ),
        _ => None,
    };
    let receive_pack = lone.as_ref().map(LoneHook::receive_pack);
    let tests = ServerTests {
        repo,
        loaded: &loaded,
        charter,
        refs,
        stray,
        push: TestPush {
            repo,
            receive_pack: receive_pack.as_deref().unwrap_or(RECEIVE_PACK),
            atomic: false,
        },
    };
    if let Some(repair) = pending_repair(findings) {
        // Each attempt would wait for the same file, and might not be able to remove its refs.
        let why = "no push was tried, because the repository needs this repair first";
        findings.not_tested("protected-move", why, &repair);
    } else if single.is_none() || lone.is_some() {
        tests.try_all(single, findings)?;
    }
    examine_names(charter, &tests.refs, None, Weight::Needed, findings);
    tests.examine_values(findings);
    tests.examine_set_back(findings)
}

/// Reports the branches in pull-request mode on a forge that runs the gate.
fn examine_own_merges(repo: &Repo, charter: &Charter, findings: &mut Findings) {
    for branch in &charter.forge().branches {
        let found = format!(
            "{} is in pull-request mode, so the gate refuses the merges of this forge",
            branch.name
        );
        let mend = format!(
            "propose a charter that puts the branch in direct mode, or remove the gate: {}",
            repo.as_user_names_it("git quorum uninstall --server --yes")
        );
        findings.missing("own-merges", &found, &mend);
    }
}

impl ServerTests<'_> {
    fn try_all(
        &self,
        single: Option<SingleHook>,
        findings: &mut Findings,
    ) -> Result<(), RepoError> {
        self.try_protected(findings);
        self.try_lanes(findings);
        self.try_bypasses(findings)?;
        self.try_ordinary(findings);
        let Some(target) = targets(self.charter, &self.refs).into_iter().next() else {
            return Ok(());
        };
        match single {
            None => self.try_proc_receive_alone(&target, findings),
            Some(gate) if gate.forge.is_some_and(Forge::uses_own_hooks) => {
                try_without_push(self.repo, &target, self.stray, findings)
            }
            Some(_) => {}
        }
        Ok(())
    }

    fn try_protected(&self, findings: &mut Findings) {
        for name in targets(self.charter, &self.refs) {
            let what = format!("to move {name} without a decision");
            let attempt = Attempt::on_server("protected-move", &what);
            findings.should_be_refused(&attempt, &self.push.send(&name, Some(self.stray)));
            if self.refs.contains_key(&name) {
                let what = format!("to delete {name} without a decision");
                let attempt = Attempt::on_server("protected-delete", &what);
                findings.should_be_refused(&attempt, &self.push.send(&name, None));
            }
        }
    }

    fn try_lanes(&self, findings: &mut Findings) {
        let refs = &self.loaded.refs;
        let lane = self
            .refs
            .keys()
            .find(|name| matches!(refs.read(name), Some(LaneRef::Lane(_))));
        if let Some(lane) = lane {
            let attempt = Attempt::on_server(
                "lane-rewind",
                "to remove a member's latest entries from the ledger",
            );
            findings.should_be_refused(&attempt, &self.push.send(lane, Some(self.stray)));
            let attempt = Attempt::on_server("lane-delete", "to delete all of a member's entries");
            findings.should_be_refused(&attempt, &self.push.send(lane, None));
        }
        let attempt = Attempt::on_server("genesis-delete", "to delete the ledger's first entry");
        findings.should_be_refused(&attempt, &self.push.send(&refs.genesis(), None));
        let stray = format!("{}{}", refs.prefix(), throw_away());
        let attempt =
            Attempt::on_server("stray-name", "to create an unknown ref under refs/quorum/");
        findings.should_be_refused(&attempt, &self.push.send(&stray, Some(self.stray)));
    }

    fn try_bypasses(&self, findings: &mut Findings) -> Result<(), RepoError> {
        let replace = format!("refs/replace/{}", self.stray);
        let attempt = Attempt::on_server("replace-ref", "to create a replace ref");
        findings.should_be_refused(&attempt, &self.push.send(&replace, Some(self.stray)));
        let hidden = format!("refs/namespaces/x/refs/heads/{}", throw_away());
        let attempt = Attempt::on_server("namespace", "to create a ref of a namespace");
        findings.should_be_refused(&attempt, &self.push.send(&hidden, Some(self.stray)));
        self.examine_aliases(findings)?;
        self.examine_worktrees(findings)?;
        for target in targets(self.charter, &self.refs) {
            self.try_similar_names(&target, findings);
            self.try_alias(&target, findings)?;
        }
        Ok(())
    }

    /// Examines symbolic refs at guarded names. Nothing lands there, and among the ledger's refs
    /// they stop the gate.
    fn examine_aliases(&self, findings: &mut Findings) -> Result<(), RepoError> {
        let mut names = Vec::new();
        for (name, value) in self.repo.list_values(&[])? {
            if value.symbolic.is_none() {
                continue;
            }
            if is_protected(self.charter, &name) || is_ledger_name(&name) {
                names.push(name);
            }
        }
        let wording = Wording {
            holds: "no protected ref and no ref of the ledger is symbolic",
            missing: "these refs are symbolic, so the gate cannot move them",
        };
        let first = names.first().map_or("", String::as_str);
        let mend = format!("git symbolic-ref --delete {}", shell_word(first));
        findings.expect_none("own-refs", Weight::Needed, &names, wording, &mend);
        Ok(())
    }

    /// Examines whether working trees hold protected branches, so that nothing lands there.
    fn examine_worktrees(&self, findings: &mut Findings) -> Result<(), RepoError> {
        let mut held = held_branches(self.repo)?;
        held.retain(|name, _| is_protected(self.charter, name));
        let named: Vec<_> = held
            .iter()
            .map(|(name, directory)| format!("{name} in {}", directory.display()))
            .collect();
        let wording = Wording {
            holds: "no working tree of this server has a protected branch checked out",
            missing: "nothing can land on branches that are checked out on the server",
        };
        let directory = held.values().next();
        let mend = directory.map_or(String::new(), |directory| freeing_command(directory));
        findings.expect_none("held-branches", Weight::Needed, &named, wording, &mend);
        Ok(())
    }

    /// Tries to create names that can be taken for a protected name.
    fn try_similar_names(&self, target: &str, findings: &mut Findings) {
        let mut try_name = |check, name: &str, what: String| {
            if !is_protected(self.charter, name) {
                let attempt = Attempt::on_server(check, &what);
                findings.should_be_refused(&attempt, &self.push.send(name, Some(self.stray)));
            }
        };
        // This name differs in case only.
        if let Some((directory, last)) = target.rsplit_once('/') {
            let name = format!("{directory}/{}", last.to_uppercase());
            if name != target {
                let what = format!("to create {name}, which some file systems take for {target},");
                try_name("folding-name", &name, what);
            }
        }
        // Under this name, copies of the server show a protected branch of their remote.
        if let Some(branch) = target.strip_prefix("refs/heads/") {
            let name = format!("refs/remotes/origin/{branch}");
            if !self.refs.contains_key(&name) {
                let what = format!("to create {name}, which mirrors would show as {target},");
                try_name("remote-branch", &name, what);
            }
        }
        // Git takes this name for the protected one where that ref does not exist.
        let name = format!("refs/heads/{target}");
        if !self.refs.contains_key(&name) {
            let what = format!("to create {name}, which Git can take for {target},");
            try_name("misleading-name", &name, what);
        }
    }

    /// Tries a symbolic ref that leads to a protected ref, and removes it again.
    fn try_alias(&self, target: &str, findings: &mut Findings) -> Result<(), RepoError> {
        let alias = format!("refs/{}/alias", throw_away());
        let outcome = match self.repo.set_symbolic(&alias, target) {
            Ok(()) => {
                let pushed = self.push.push_locking(&alias, target, Some(self.stray));
                self.repo.delete_symbolic(&alias)?;
                pushed
            }
            Err(error) => AttemptOutcome::of_error(&error),
        };
        let what = format!("to move {target} through a symbolic ref");
        findings.should_be_refused(&Attempt::on_server("symbolic-ref", &what), &outcome);
        Ok(())
    }

    /// Tries a push that must get through, in the way in which members push their entries.
    fn try_ordinary(&self, findings: &mut Findings) {
        let names = ["heads", "tags", "notes"].map(|kind| format!("refs/{kind}/{}", throw_away()));
        let Some(name) = names.iter().find(|name| !is_protected(self.charter, name)) else {
            return;
        };
        let attempt = Attempt::on_server("ordinary-branch", "to create an unprotected ref");
        let trial = TestPush {
            atomic: true,
            ..self.push
        };
        let outcome = trial.send(name, Some(self.stray));
        findings.should_pass(&attempt, &outcome.unless_update_hook_declined());
    }

    /// Tests `proc-receive` without any other hook. It must hold by itself, because of all server
    /// hooks only this one fails closed.
    fn try_proc_receive_alone(&self, target: &str, findings: &mut Findings) {
        let check = "proc-receive-alone";
        let hook = self.repo.git_dir().join("hooks").join("proc-receive");
        let Some(lone) = LoneHook::copy(self.repo, &hook, "proc-receive") else {
            let why = "proc-receive could not be copied, so it was not tested alone";
            let mend = format!(
                "run {}; the directory that TMPDIR names must be writable, and its path must be \
                 plain text",
                self.repo.as_user_names_it(INSTALL)
            );
            return findings.not_tested(check, why, &mend);
        };
        let receive_pack = lone.receive_pack();
        let trial = TestPush {
            receive_pack: &receive_pack,
            ..self.push
        };
        let what = format!("to move {target} with no other hook in place");
        let attempt = Attempt::on_server(check, &what);
        findings.should_be_refused(&attempt, &trial.send(target, Some(self.stray)));
    }

    /// Examines whether somebody moved a protected ref back to an older decision. `examine_values`
    /// misses this, because the older value was decided too.
    fn examine_set_back(&self, findings: &mut Findings) -> Result<(), RepoError> {
        let tally = &self.loaded.tally;
        let mut moved = Vec::new();
        for name in tally.proposed_refs() {
            let value = self.refs.get(name.as_str()).copied();
            let Some(audit) = audit_ref(tally, name, Location::Here, value) else {
                continue;
            };
            if let Some(from) = set_back_from(self.loaded, Holder::Server, &audit)? {
                moved.push(format!("{name} is behind decision {}", from.short()));
            }
        }
        let wording = Wording {
            holds: "no protected ref was moved back to an older decision",
            missing: "protected refs were moved back to an older decision, or never reached a later one",
        };
        let mend = "git quorum land";
        findings.expect_none("set-back", Weight::Needed, &moved, wording, mend);
        Ok(())
    }

    /// Examines whether protected refs hold decided values. A ref may have moved before the gate
    /// was installed, or by a way around it.
    fn examine_values(&self, findings: &mut Findings) {
        let tally = &self.loaded.tally;
        let mut holds = "each protected ref points to a commit that a quorum decided on";
        let mut names = Vec::new();
        for (name, value) in &self.refs {
            if let Ok(name) = name.parse::<RefName>()
                && self.charter.protects(&name)
                && tally.period(&name).is_none()
                && let Some(audit) = audit_ref(tally, &name, Location::Here, Some(*value))
            {
                match audit.backing {
                    Backing::NotBacked | Backing::AgreementBroken => names.push(name.to_string()),
                    // Before its first decision, a ref may hold anything.
                    Backing::NothingDecided => {
                        holds = "no protected ref contradicts a decision; some have none yet";
                    }
                    Backing::Backed | Backing::NothingLanded | Backing::Older => {}
                }
            }
        }
        let wording = Wording {
            holds,
            missing: "these protected refs point to commits that no quorum decided on",
        };
        let verify = self.repo.as_user_names_it("git quorum verify");
        let mend = format!("see how to keep or undo those commits: {verify}");
        findings.expect_none("values", Weight::Needed, &names, wording, &mend);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_paths_that_lead_nowhere_are_not_one_directory() {
        let top = tempfile::tempdir().unwrap();
        let (hooks, other) = (top.path().join("hooks"), top.path().join("other"));
        assert!(!is_same_directory(&other, &hooks));
        std::fs::create_dir(&hooks).unwrap();
        assert!(is_same_directory(&hooks.join("../hooks"), &hooks));
    }
}
