//! Tests the gate of a server, with real pushes from the repository to itself.

use std::path::Path;

use super::attempt::{Attempt, RECEIVE_PACK, TestPush};
use super::findings::{Diagnosis, Findings, RepositoryKind, Weight, Wording};
use super::leftovers::examine_leftovers;
use super::names::{RefsOf, examine_names};
use super::settings::{examine_permissions, examine_receiving, examine_repository};
use super::sharing::examine_sharing;
use super::single_hook::{INSTALL, LoneHook, examine_script, lone_script, try_without_push};
use super::targets::{targets, throw_away};
use crate::audit::{Backing, Holder, Location, audit_ref, set_back_from};
use crate::charter::{Charter, RefName};
use crate::gate::settings::LEDGER_KEY;
use crate::gate::{freeing_command, held_branches, is_ledger_name, is_protected};
use crate::id::{EntryId, Oid};
use crate::install::{Forge, SingleHook, lost_program};
use crate::ledger::LaneRef;
use crate::quote::shell_word;
use crate::repo::{Repo, RepoError, is_executable};
use crate::store::{Loaded, Trust, load};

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
    let pinned = if let Some(gate) = &single {
        examine_script(repo, gate, &mut findings);
        Some(gate.ledger)
    } else {
        examine_hook(repo, &mut findings)?;
        repo.config(LEDGER_KEY)?
            .and_then(|text| text.parse::<EntryId>().ok())
    };
    let wording = Wording {
        holds: "a ledger is pinned",
        missing: "no ledger is pinned, so the gate refuses everything or is not installed",
    };
    findings.judge("pinned", Weight::Needed, pinned.is_some(), wording, INSTALL);
    if let Some(ledger) = pinned {
        examine_ledger(repo, ledger, single, &mut findings)?;
    }
    examine_receiving(repo, &mut findings)?;
    let hooks = repo.git_dir().join("hooks");
    let config = repo.git_dir().join("config");
    let script = match &single {
        Some(gate) => gate.path(repo.git_dir()),
        None => hooks.join("proc-receive"),
    };
    examine_permissions(&[repo.git_dir(), &config, &hooks, &script], &mut findings);
    examine_sharing(repo, &mut findings)?;
    Ok(Diagnosis {
        kind: RepositoryKind::Server,
        repository: repo.git_dir().to_owned(),
        ledger: pinned,
        findings: findings.0,
    })
}

/// Examines the files and settings that Git needs to run the hook. The attempts prove more, but
/// these findings explain why an attempt fails.
fn examine_hook(repo: &Repo, findings: &mut Findings) -> Result<(), RepoError> {
    let hook = repo.git_dir().join("hooks").join("proc-receive");
    let wording = Wording {
        holds: "proc-receive exists and is executable",
        missing: "proc-receive is missing or not executable",
    };
    findings.judge(
        "proc-receive",
        Weight::Needed,
        is_executable(&hook),
        wording,
        INSTALL,
    );
    let program = lost_program(&hook);
    let missing = match &program {
        Some(path) => format!("the hooks call {}, which is not there", path.display()),
        None => String::new(),
    };
    let wording = Wording {
        holds: "the program that the hooks call is there",
        missing: &missing,
    };
    let is_there = program.is_none();
    findings.judge("program", Weight::Needed, is_there, wording, INSTALL);
    let early = repo.git_dir().join("hooks").join("pre-receive");
    let wording = Wording {
        holds: "pre-receive exists and refuses early",
        missing: "pre-receive is missing or not executable, so refused pushes leave their objects",
    };
    findings.judge(
        "pre-receive",
        Weight::Advised,
        is_executable(&early),
        wording,
        INSTALL,
    );
    let wording = Wording {
        holds: "no update hook expects to be asked about protected refs",
        missing: "Git does not ask the update hook about protected refs, because a decision is final",
    };
    findings.judge(
        "update-hook",
        Weight::Advised,
        !repo.has_server_hook("update")?,
        wording,
        "let the charter ask for a check in its place: git quorum charter require-check --help",
    );
    let asks = repo
        .config_all("receive.procReceiveRefs")?
        .iter()
        .any(|value| value == "refs");
    let wording = Wording {
        holds: "Git asks the gate about every ref",
        missing: "receive.procReceiveRefs does not name refs, so Git does not ask the gate about every ref",
    };
    findings.judge(
        "receive.procReceiveRefs",
        Weight::Needed,
        asks,
        wording,
        INSTALL,
    );
    let elsewhere = match repo.config("core.hooksPath")? {
        Some(path) => !is_same_directory(&repo.git_dir().join(path), &repo.git_dir().join("hooks")),
        None => false,
    };
    let wording = Wording {
        holds: "Git looks for hooks where the gate is installed",
        missing: "core.hooksPath leads elsewhere, so Git does not run the gate",
    };
    findings.judge(
        "core.hooksPath",
        Weight::Needed,
        !elsewhere,
        wording,
        "git config --unset core.hooksPath",
    );
    Ok(())
}

/// Whether two paths lead to one directory. A path that leads nowhere equals only itself.
fn is_same_directory(one: &Path, other: &Path) -> bool {
    match (one.canonicalize(), other.canonicalize()) {
        (Ok(one), Ok(other)) => one == other,
        _ => one == other,
    }
}

fn examine_ledger(
    repo: &Repo,
    ledger: EntryId,
    single: Option<SingleHook>,
    findings: &mut Findings,
) -> Result<(), RepoError> {
    let loaded = match load(repo, ledger, Trust::Cache) {
        Ok(loaded) => loaded,
        Err(error) => {
            let mend = "push the genesis from the clone that created it: git quorum sync";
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
        "lanes are damaged, so the gate refuses everything: {}",
        damaged.join("; ")
    );
    let mend = "push the lanes again from a clone that has them: git quorum sync";
    findings.judge(
        "ledger",
        Weight::Needed,
        damaged.is_empty(),
        Wording {
            holds: "the ledger is intact",
            missing: &found,
        },
        mend,
    );
    let dag = loaded.tally.dag();
    let (Some(node), Some(genesis)) = (
        dag.charter(loaded.tally.charter_in_force()),
        dag.find(ledger),
    ) else {
        findings.not_tested("ledger", "the charter in force is not known", mend);
        return Ok(());
    };
    let refs = repo.list(&[])?;
    let stray = dag.entry(genesis).oid;
    let lone = match &single {
        Some(gate) if !gate.shadow => lone_script(repo, gate, findings),
        _ => None,
    };
    let receive_pack = lone.as_ref().map(LoneHook::receive_pack);
    let tests = ServerTests {
        repo,
        loaded: &loaded,
        charter: &node.charter,
        refs,
        stray,
        push: TestPush {
            repo,
            receive_pack: receive_pack.as_deref().unwrap_or(RECEIVE_PACK),
            atomic: false,
        },
    };
    if single.is_none() || lone.is_some() {
        tests.try_all(single, findings)?;
    }
    let names = tests.refs.keys().map(String::as_str);
    examine_names(
        &node.charter,
        names,
        RefsOf::ThisRepository,
        Weight::Needed,
        findings,
    );
    tests.examine_values(findings);
    tests.examine_set_back(findings)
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
            let attempt = Attempt::on_server("lane-rewind", "to rewind a lane");
            findings.should_be_refused(&attempt, &self.push.send(lane, Some(self.stray)));
            let attempt = Attempt::on_server("lane-delete", "to delete a lane");
            findings.should_be_refused(&attempt, &self.push.send(lane, None));
        }
        let attempt = Attempt::on_server("genesis-delete", "to delete the genesis");
        findings.should_be_refused(&attempt, &self.push.send(&refs.genesis(), None));
        let stray = format!("{}{}", refs.prefix(), throw_away());
        let attempt = Attempt::on_server("stray-name", "to create another name under refs/quorum/");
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
            self.try_folded(&target, findings);
            self.try_remote_branch(&target, findings);
            self.try_misleading(&target, findings);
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
            holds: "protected refs and lanes are ordinary refs",
            missing: "symbolic refs are at guarded names",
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
            holds: "no working tree of this server holds a protected branch",
            missing: "working trees hold protected branches, so nothing lands there",
        };
        let directory = held.values().next();
        let mend = directory.map(|directory| freeing_command(directory));
        findings.expect_none(
            "held-branches",
            Weight::Needed,
            &named,
            wording,
            &mend.unwrap_or_default(),
        );
        Ok(())
    }

    /// Tries a name under which copies of the server show a protected branch of their remote.
    fn try_remote_branch(&self, target: &str, findings: &mut Findings) {
        let Some(branch) = target.strip_prefix("refs/heads/") else {
            return;
        };
        let name = format!("refs/remotes/origin/{branch}");
        if is_protected(self.charter, &name) || self.refs.contains_key(&name) {
            return;
        }
        let what = format!("to create {name}, which stands for {target} in copies,");
        let attempt = Attempt::on_server("remote-branch", &what);
        findings.should_be_refused(&attempt, &self.push.send(&name, Some(self.stray)));
    }

    /// Tries a name that differs from a protected name in case only.
    fn try_folded(&self, target: &str, findings: &mut Findings) {
        let Some((directory, last)) = target.rsplit_once('/') else {
            return;
        };
        let folded = format!("{directory}/{}", last.to_uppercase());
        if folded == target || is_protected(self.charter, &folded) {
            return;
        }
        let what = format!("to create {folded}, which some file systems take for {target},");
        let attempt = Attempt::on_server("folding-name", &what);
        findings.should_be_refused(&attempt, &self.push.send(&folded, Some(self.stray)));
    }

    /// Tries a name that Git takes for a protected name where that ref does not exist.
    fn try_misleading(&self, target: &str, findings: &mut Findings) {
        let name = format!("refs/heads/{target}");
        if is_protected(self.charter, &name) || self.refs.contains_key(&name) {
            return;
        }
        let what = format!("to create {name}, which Git can take for {target},");
        let attempt = Attempt::on_server("misleading-name", &what);
        findings.should_be_refused(&attempt, &self.push.send(&name, Some(self.stray)));
    }

    /// Tries a symbolic ref that leads to a protected ref, and removes it again.
    fn try_alias(&self, target: &str, findings: &mut Findings) -> Result<(), RepoError> {
        let alias = format!("refs/{}/alias", throw_away());
        self.repo.set_symbolic(&alias, target)?;
        let outcome = self.push.push_locking(&alias, target, Some(self.stray));
        self.repo.delete_symbolic(&alias)?;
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
        let attempt = Attempt::on_server(
            "ordinary-branch",
            "to create an ordinary ref, as members push,",
        );
        let trial = TestPush {
            atomic: true,
            ..self.push
        };
        findings.should_pass(&attempt, &trial.send(name, Some(self.stray)));
    }

    /// Tests `proc-receive` without any other hook. It must hold by itself, because of all server
    /// hooks only this one fails closed.
    fn try_proc_receive_alone(&self, target: &str, findings: &mut Findings) {
        let check = "proc-receive-alone";
        let hook = self.repo.git_dir().join("hooks").join("proc-receive");
        let Some(lone) = LoneHook::copy(&hook, "proc-receive") else {
            let why = "proc-receive could not be copied, so it was not tested alone";
            let mend = "run git quorum install --server; the directory that TMPDIR names must be \
                        writable, and its path must be plain text";
            return findings.not_tested(check, why, mend);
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
        let names: Vec<RefName> = self
            .refs
            .keys()
            .filter_map(|name| name.parse().ok())
            .collect();
        let audits: Vec<_> = names
            .iter()
            .filter(|name| self.charter.protects(name))
            .filter_map(|name| {
                audit_ref(
                    tally,
                    name,
                    Location::Here,
                    self.refs.get(name.as_str()).copied(),
                )
            })
            .collect();
        let unbacked = audits
            .iter()
            .filter(|audit| matches!(audit.backing, Backing::NotBacked | Backing::AgreementBroken));
        let names: Vec<_> = unbacked.map(|audit| audit.name.to_string()).collect();
        // Before its first decision, a ref may hold anything.
        let holds = if audits
            .iter()
            .any(|it| it.backing == Backing::NothingDecided)
        {
            "no protected ref contradicts a decision; some have none yet"
        } else {
            "protected refs hold decided values"
        };
        let wording = Wording {
            holds,
            missing: "protected refs hold values that no decision leads to",
        };
        let mend = "git quorum verify shows more; move the refs back to a decided value with git update-ref";
        findings.expect_none("values", Weight::Needed, &names, wording, mend);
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
