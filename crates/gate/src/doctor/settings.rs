//! Examines settings and the state of the repository. Only reads, and makes no attempts.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;

use git_quorum_repository::repo::{Repo, RepoError};

use super::findings::{Findings, Weight, Wording};
use super::leftovers::{examine_stray_files, report_damage};
use crate::install::ForeignHooks;

/// The smallest limit of a push that lets entries through, in bytes. One entry has 1 kB at least.
const SMALLEST_LIMIT: u64 = 1 << 16;

/// Examines what a server and a clone both need. `complete` is how much a whole history matters.
pub(super) fn examine_repository(
    repo: &Repo,
    complete: Weight,
    findings: &mut Findings,
) -> Result<(), RepoError> {
    // Git stops at such a file in most attempts that follow.
    report_damage(repo, findings);
    examine_stray_files(repo, findings);
    let partial = repo.is_partial()?;
    let whole = !repo.is_shallow() && !partial;
    // After a clone with a filter, packs and settings say that objects may be missing, whatever is
    // fetched later.
    let mend = match repo.leftover_promisor()? {
        Some(leftover) => leftover.removal_command(),
        None if partial => "clone it again without --filter".to_owned(),
        None => "git fetch --unshallow".to_owned(),
    };
    let wording = Wording {
        holds: "the history is complete",
        missing: "the repository is shallow or partial, so what it lacks cannot be checked",
    };
    findings.judge("complete", complete, whole, wording, &mend);

    let replaced = repo.list(&["refs/replace/"])?;
    let wording = Wording {
        holds: "there are no replace refs",
        missing: "there are replace refs, so Git shows objects that nobody decided on",
    };
    findings.want(
        "no-replace-refs",
        replaced.is_empty(),
        wording,
        &removal_command(&replaced),
    );

    let grafts = repo.git_dir().join("info").join("grafts");
    let wording = Wording {
        holds: "there are no grafts",
        missing: "info/grafts exists, so Git shows a history that nobody decided on",
    };
    let mend = "git replace --convert-graft-file, or remove the file";
    findings.want("no-grafts", !grafts.exists(), wording, mend);

    let alternates = repo.git_dir().join("objects/info/alternates");
    let borrowed = match std::fs::read(&alternates) {
        Ok(bytes) => !bytes.trim_ascii().is_empty(),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => false,
        Err(source) => {
            let error = RepoError::Io {
                path: alternates,
                source,
            };
            findings.not_read("no-alternates", Weight::Advised, error);
            return Ok(());
        }
    };
    let wording = Wording {
        holds: "the repository borrows no objects from another one",
        missing: "the repository borrows objects from another repository, which may lose them",
    };
    let mend = &format!(
        "git repack -a -d && rm {}",
        git_quorum_repository::quote::shell_path(&alternates)
    );
    findings.want("no-alternates", !borrowed, wording, mend);
    Ok(())
}

/// Reports the hooks that an earlier release has silenced. `install` is the command that repairs them.
pub(super) fn report_silenced(hooks: &ForeignHooks, install: &str, findings: &mut Findings) {
    for hook in &hooks.silenced {
        let found = format!(
            "an earlier git-quorum moved your own hook to {}, where it may check nothing",
            hook.display()
        );
        findings.missing("silenced-hook", &found, install);
    }
}

/// Returns the command that removes replace refs. It names the first three.
fn removal_command<V>(replaced: &std::collections::BTreeMap<String, V>) -> String {
    let names: Vec<_> = replaced
        .keys()
        .take(3)
        .filter_map(|name| name.strip_prefix("refs/replace/"))
        .collect();
    format!(
        "git replace -d {}{}",
        names.join(" "),
        if replaced.len() > 3 { " ..." } else { "" }
    )
}

/// Examines the settings of a server that receives pushes.
pub(super) fn examine_receiving(repo: &Repo, findings: &mut Findings) -> Result<(), RepoError> {
    let fsck = match repo.config("receive.fsckObjects")? {
        Some(_) => repo.is_on("receive.fsckObjects")?,
        None => repo.is_on("transfer.fsckObjects")?,
    };
    let wording = Wording {
        holds: "Git checks pushed objects",
        missing: "Git does not check pushed objects for malformed content",
    };
    let mend = "git config receive.fsckObjects true";
    findings.want("receive.fsckObjects", fsck, wording, mend);

    let shallow = repo.is_on("receive.shallowUpdate")?;
    let wording = Wording {
        holds: "Git refuses pushes with an incomplete history",
        missing: "receive.shallowUpdate is on, so the gate refuses everything",
    };
    let mend = "git config receive.shallowUpdate false";
    findings.need("receive.shallowUpdate", !shallow, wording, mend);

    let limit = match repo.config("receive.maxInputSize")? {
        Some(value) => size(&value).unwrap_or(0),
        None => 0,
    };
    let is_too_small = limit > 0 && limit < SMALLEST_LIMIT;
    let (weight, missing) = if is_too_small {
        let missing = "receive.maxInputSize is so small that members cannot push to the ledger";
        (Weight::Needed, missing)
    } else {
        let missing = "the size of a push is not limited, so a push can fill the disk";
        (Weight::Advised, missing)
    };
    let wording = Wording {
        holds: "the size of a push is limited",
        missing,
    };
    findings.judge(
        "receive.maxInputSize",
        weight,
        limit >= SMALLEST_LIMIT,
        wording,
        "git config receive.maxInputSize 500m",
    );

    let keys = [
        "transfer.hideRefs",
        "uploadpack.hideRefs",
        "receive.hideRefs",
    ];
    let mut hidden = None;
    for key in keys {
        let values = repo.config_all(key)?;
        if values.iter().any(|value| hides_ledger(value)) {
            hidden.get_or_insert(key);
        }
    }
    let mend = format!("git config --unset-all {}", hidden.unwrap_or_default());
    let wording = Wording {
        holds: "clients can see the ledger",
        missing: "refs/quorum/ is hidden, so clients cannot fetch the ledger",
    };
    findings.need("ledger-is-shown", hidden.is_none(), wording, &mend);
    Ok(())
}

/// Parses a size in bytes as git does: a number, and `k`, `m` or `g`. `None` if it is no size.
fn size(value: &str) -> Option<u64> {
    let value = value.trim().to_ascii_lowercase();
    let units = [('k', 1 << 10), ('m', 1 << 20), ('g', 1 << 30)];
    let unit = units.iter().find(|(letter, _)| value.ends_with(*letter));
    let number = value
        .trim_end_matches(['k', 'm', 'g'])
        .parse::<u64>()
        .ok()?;
    number.checked_mul(unit.map_or(1, |(_, bytes)| *bytes))
}

/// Whether a value of `hideRefs` hides refs of a ledger.
fn hides_ledger(value: &str) -> bool {
    let name = value.trim_start_matches('^');
    !value.starts_with('!')
        && (name == "refs" || name == "refs/" || name.starts_with("refs/quorum"))
}

/// Examines whether everybody on this machine could change the files that the gate needs.
pub(super) fn examine_permissions(paths: &[&Path], findings: &mut Findings) {
    let mut found = Vec::new();
    for path in paths {
        if let Ok(metadata) = path.metadata()
            && metadata.permissions().mode() & 0o002 != 0
        {
            found.push(git_quorum_repository::quote::shell_path(path));
        }
    }
    let missing = format!("everybody on this machine can write {}", found.join(", "));
    let wording = Wording {
        holds: "only the owner and the group can write the gate's files",
        missing: &missing,
    };
    let mend = format!("chmod o-w {}", found.join(" "));
    findings.need("file-permissions", found.is_empty(), wording, &mend);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_hides_the_ledger_if_it_names_its_refs_or_a_directory_above() {
        for value in ["refs", "refs/quorum", "refs/quorum/ab", "^refs/quorum"] {
            assert!(hides_ledger(value), "{value}");
        }
        for value in ["!refs/quorum", "refs/heads", "refs/quo"] {
            assert!(!hides_ledger(value), "{value}");
        }
    }

    #[test]
    fn alternates_that_cannot_be_read_prove_nothing() {
        let sandbox = git_quorum_repository::repo::testing::Sandbox::new();
        let repo = sandbox.bare("r");
        std::fs::create_dir_all(repo.git_dir().join("objects/info/alternates")).unwrap();
        let mut findings = Findings::default();
        examine_repository(&repo, Weight::Needed, &mut findings).unwrap();
        let found = findings.0.iter().find(|it| it.check == "no-alternates");
        assert_eq!(found.unwrap().status, crate::doctor::Status::NotTestable);
    }
}
