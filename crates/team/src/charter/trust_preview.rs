//! Shows what approvers give up by trusting paths, on the files and the history of their project.

use git_quorum_core::charter::{MemberName, PathPattern, TrustedPaths};
use git_quorum_core::id::Oid;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::{self, Untrusted};
use git_quorum_repository::repo::{ChangedFile, is_build_file};
use git_quorum_repository::wording::{counted, with_and};

use crate::changes::checks::test_files::is_code;
use crate::{Code, Error, Result, Session};

/// How many of the last changes the preview looks at.
const LAST_CHANGES: usize = 50;

/// How many files a sentence names.
const FILES_NAMED: usize = 8;

/// The files of the protected branches.
pub(super) struct LandedFiles {
    /// The value of the branch that was committed to last. `None` if no protected branch exists.
    latest: Option<Oid>,
    files: Vec<ChangedFile>,
}

impl LandedFiles {
    pub(super) fn read(session: &Session) -> Result<Self> {
        let objects = session.loaded.objects();
        let mut values = Vec::new();
        let mut files = Vec::new();
        for value in session.protected_branches()?.into_values() {
            values.push((objects.commit_time(value)?, value));
            files.extend(objects.changed_files(None, Some(value))?);
        }
        files.sort_by(|a, b| a.path.cmp(&b.path));
        files.dedup_by(|a, b| a.path == b.path);
        Ok(Self {
            latest: values.into_iter().max().map(|(_, value)| value),
            files,
        })
    }

    fn paths(&self) -> impl Iterator<Item = &[u8]> {
        self.files.iter().map(|file| file.path.as_slice())
    }

    pub(super) fn has_directory(&self, path: &str) -> bool {
        let prefix = format!("{path}/");
        self.paths().any(|file| file.starts_with(prefix.as_bytes()))
    }

    /// Fails unless a pattern would trust a file that exists, because anything else is probably a typo.
    pub(super) fn check_trusts_something(
        &self,
        pattern: &PathPattern,
        trust: &TrustedPaths,
    ) -> Result<()> {
        let mut alone = trust.clone();
        alone.trusted = vec![pattern.clone()];
        if self.paths().any(|path| alone.covers(path)) {
            return Ok(());
        }
        let why = if let Some(path) = self.paths().find(|path| pattern.covers_strictly(path)) {
            format!(
                "it only covers files that steer agents, tests or tools, such as {}. Their changes always need an approval",
                shown(path)
            )
        } else if let Some(path) = self.paths().find(|path| pattern.covers(path)) {
            format!(
                "it must match the whole path, in upper and lower case too, and so it misses {}",
                shown(path)
            )
        } else {
            "no protected branch has such a file. A path counts from the top of the repository"
                .to_owned()
        };
        let message = format!(
            "{} would trust nothing: {why}.",
            quote::line(pattern.as_str())
        );
        let hint = Hint::words("correct that path or leave it out, and run the command again");
        Err(Error::new(Code::BadInput, message).hint(hint))
    }
}

fn shown(path: &[u8]) -> String {
    quote::path(&*String::from_utf8_lossy(path))
}

/// Returns the lines that an approver reads before she signs.
pub(super) fn preview(
    session: &Session,
    landed: &LandedFiles,
    trust: &TrustedPaths,
    reviewer: Option<&MemberName>,
) -> Result<Vec<String>> {
    let mut lines = trusted_history(session, landed.latest, trust)?;
    let mut code = Vec::new();
    for file in &landed.files {
        let runs = file.new.is_some_and(|new| new.is_executable())
            || is_build_file(&file.path)
            || is_code(&String::from_utf8_lossy(&file.path));
        if runs && trust.covers(&file.path) {
            code.push(shown(&file.path));
        }
    }
    if code.len() > FILES_NAMED {
        let more = code.split_off(FILES_NAMED).len();
        code.push(format!("{more} more"));
    }
    if !code.is_empty() {
        lines.push(format!(
            "These trusted files are code, or choose what is installed: {}.",
            with_and(code)
        ));
    }
    lines.push(
        "An agent can add or change any trusted file unread, and other agents may read it. If the tests \
         run such a file, it later runs with all their secrets."
            .to_owned(),
    );
    if let Some(model) = reviewer {
        lines.push(format!(
            "{model} must approve the paths that you add. Agents that run as your user could read its key, \
             and approve in its name."
        ));
    }
    Ok(lines)
}

/// Says which of the last changes of a branch were within the trusted paths.
fn trusted_history(
    session: &Session,
    tip: Option<Oid>,
    trust: &TrustedPaths,
) -> Result<Vec<String>> {
    let objects = session.loaded.objects();
    let mut compared = 0;
    let mut lines = Vec::new();
    let history = tip
        .into_iter()
        .flat_map(|tip| objects.first_parent_line(tip));
    for step in history.take(LAST_CHANGES) {
        let (commit, parents) = step?;
        let Some(&parent) = parents.first() else {
            break;
        };
        // A shallow clone ends here.
        if !objects.contains(parent)? {
            break;
        }
        compared += 1;
        let paths = objects.changed_paths(Some(parent), Some(commit))?;
        if !paths.is_empty() && trust.covers_all(&paths) {
            let title = objects.commit_head(commit)?.title;
            lines.push(format!(
                "  {} {}",
                commit.short(),
                Untrusted(&title).quoted()
            ));
        }
    }
    let last = counted(compared, "change");
    let heading = match lines.len() {
        0 => format!("Of the last {last}, none would have landed without an approval."),
        count => format!("Of the last {last}, {count} would have landed without an approval:"),
    };
    lines.insert(0, heading);
    Ok(lines)
}
