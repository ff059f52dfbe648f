//! One hook in a hooks directory: installs our script there, and later restores what was there.
//!
//! A hook that was there before is kept beside ours and runs after it. A hook manager that is
//! installed later may move our script. So the script is looked for where such managers put it.

use std::fs;
use std::path::{Path, PathBuf};

use git_quorum_repository::repo::{CLONE_HOOKS, FileKind, ORIGINAL_SUFFIX, Sharing, is_executable};

use super::error::InstallError;
use super::hook_kind::{HookKind, look};
use super::layout::{Home, InstallLayout};
use super::script::Filling;
use super::{relay, script};

/// A word in the scripts of managers that run the hook that they moved to `.legacy` (pre-commit,
/// prek).
const RUNS_LEGACY: &[u8] = b"hook-impl";

/// One hook, by its event and its directory.
#[derive(Debug, Clone)]
pub(super) struct HookFile {
    event: &'static str,
    hooks: PathBuf,
    chained: PathBuf,
    home: Home,
    sharing: Sharing,
}

impl HookFile {
    /// The hook in the repository's own hooks directory.
    pub(crate) fn new(layout: &InstallLayout, event: &'static str) -> Self {
        Self {
            event,
            hooks: layout.own_hooks(),
            chained: layout.chained_hook(event),
            home: layout.home,
            sharing: layout.sharing,
        }
    }

    /// The hook in our own directory.
    pub(crate) fn in_ours(layout: &InstallLayout, event: &'static str) -> Self {
        Self {
            hooks: layout.hooks(),
            ..Self::new(layout, event)
        }
    }

    /// Where Git looks for the hook.
    pub(crate) fn hook(&self) -> PathBuf {
        self.hooks.join(self.event)
    }

    /// Where the hook that was there before is kept.
    fn original(&self) -> PathBuf {
        self.beside(ORIGINAL_SUFFIX)
    }

    /// Where managers move a hook that they still run.
    pub(crate) fn legacy(&self) -> PathBuf {
        self.beside("legacy")
    }

    fn beside(&self, suffix: &str) -> PathBuf {
        self.hooks.join(format!("{}.{suffix}", self.event))
    }

    /// Where managers move our script when they take its place: pre-commit and prek, which still
    /// run it, and lefthook, which does not.
    fn displaced(&self) -> [PathBuf; 2] {
        [self.legacy(), self.beside("old")]
    }

    /// Whether somebody else's hook is in the place where Git looks.
    pub(crate) fn is_foreign(&self) -> bool {
        !matches!(look(&self.hook()), HookKind::Nothing | HookKind::Ours)
    }

    /// Whether the file is empty, as one of our scripts may be after a crash.
    pub(crate) fn is_emptied(&self) -> bool {
        self.hook().metadata().is_ok_and(|it| it.len() == 0)
    }

    /// Whether somebody else's hook, if there is one, can run after ours under its own name. Under
    /// another name, a hook that chooses its checks by its name would accept everything.
    pub(crate) fn can_be_chained(&self) -> bool {
        !self.is_badly_chained() && look(&self.hook()) != HookKind::Other
    }

    /// Whether an earlier release has moved a hook that works only in its own place.
    fn is_badly_chained(&self) -> bool {
        look(&self.original()) == HookKind::Other
    }

    /// Whether somebody else's hook needs the place, so that our script cannot be installed.
    pub(crate) fn is_taken(&self) -> bool {
        look(&self.hook()) == HookKind::Other && !self.manager_runs_ours()
    }

    /// Returns the hook that we moved, if it may no longer do its work because of that.
    pub(crate) fn silenced(&self) -> Option<PathBuf> {
        let original = self.original();
        if self.is_badly_chained() && is_executable(&original) {
            return Some(original);
        }
        None
    }

    /// Refuses if our script and somebody else's hook cannot both run.
    pub(crate) fn require_chainable(&self) -> Result<(), InstallError> {
        if let Some(original) = self.silenced() {
            return Err(InstallError::ForeignHook(original));
        }
        if self.is_taken() {
            return Err(InstallError::ForeignHook(self.hook()));
        }
        Ok(())
    }

    /// Installs a script like [`Self::put`], unless somebody else's hook needs the place. If an
    /// earlier release has moved such a hook, it gets its place back.
    pub(crate) fn put_unless_taken(
        &self,
        template: &str,
        program: &Path,
        changes: &mut Vec<String>,
    ) -> Result<(), InstallError> {
        if self.is_badly_chained() {
            self.restore(changes)?;
        }
        if self.is_taken() {
            return self.check_room();
        }
        self.put(template, program, changes)
    }

    /// Refuses if somebody else's hook has the place, and so did another one that we have moved.
    pub(crate) fn check_room(&self) -> Result<(), InstallError> {
        let original = self.original();
        // The manager that has displaced our script would have moved the original there without us.
        let has_other_place =
            !self.is_taken() && self.displaced().iter().any(|it| script::is_ours(it));
        if self.is_foreign()
            && script::exists(&original)
            && !self.is_copy_of_original()
            && !has_other_place
        {
            let hook = self.hook();
            return Err(InstallError::TwoHooks { hook, original });
        }
        Ok(())
    }

    /// Whether somebody else's hook runs for this event, in its place or after ours.
    pub(crate) fn runs_foreign_hook(&self) -> bool {
        is_executable(&self.original()) || (self.is_foreign() && is_executable(&self.hook()))
    }

    /// Returns where our script is. `None` if Git does not run it.
    pub(crate) fn active_script(&self) -> Option<PathBuf> {
        let runs = |path: &Path| script::is_ours(path) && is_executable(path);
        let hook = self.hook();
        if runs(&hook) {
            return Some(hook);
        }
        let legacy = self.legacy();
        if self.manager_runs_ours() && runs(&legacy) {
            return Some(legacy);
        }
        None
    }

    /// Whether a manager has taken our place, and runs our script from where it moved it.
    pub(crate) fn manager_runs_ours(&self) -> bool {
        let hook = self.hook();
        let start = script::start_of(&hook);
        is_executable(&hook) && contains(&start, RUNS_LEGACY) && script::is_ours(&self.legacy())
    }

    /// Installs a script of ours that calls `program`, and then the hook that was here before.
    pub(crate) fn put(
        &self,
        template: &str,
        program: &Path,
        changes: &mut Vec<String>,
    ) -> Result<(), InstallError> {
        let place = if self.manager_runs_ours() {
            self.drop_copy_of_original()?;
            self.legacy()
        } else {
            self.make_room(changes)?;
            self.hook()
        };
        let mut filling = Filling::new(program, self.sharing);
        let original = self.original();
        let has_original = script::exists(&original);
        if has_original {
            let relay = relay::to_original(&self.hook(), &original, &look(&original), self.home)?;
            script::write_file(&self.chained, &relay, FileKind::Script, self.sharing)?;
            filling.chained = Some(&self.chained);
        }
        let text = script::filled(template, filling)? + &added_lines(&place);
        script::write(&place, &text, self.sharing, changes)?;
        if !has_original {
            script::remove(&self.chained)?;
        }
        Ok(())
    }

    /// Keeps somebody else's hook as the original, and removes displaced copies of our script.
    fn make_room(&self, changes: &mut Vec<String>) -> Result<(), InstallError> {
        self.check_room()?;
        let (hook, original) = (self.hook(), self.original());
        let foreign = self.is_foreign();
        self.drop_copy_of_original()?;
        for displaced in self.displaced().iter().filter(|path| script::is_ours(path)) {
            // The manager that took our place would have moved the original there without us.
            if foreign && script::exists(&original) {
                script::rename(&original, displaced)?;
            } else {
                script::remove(displaced)?;
            }
            changes.push(format!("removed our script from {}", displaced.display()));
        }
        if !foreign {
            return Ok(());
        }
        // The hook also stays in its place until ours replaces it, so that the place is never empty.
        if fs::hard_link(&hook, &original).is_err() {
            script::rename(&hook, &original)?;
        }
        changes.push(format!(
            "moved {} to {}",
            hook.display(),
            original.display()
        ));
        Ok(())
    }

    /// Removes the original if its manager has put the same hook in the place again.
    fn drop_copy_of_original(&self) -> Result<(), InstallError> {
        if self.is_copy_of_original() {
            script::remove(&self.original())?;
        }
        Ok(())
    }

    /// Files that cannot be read count as different, so that the original stays.
    fn is_copy_of_original(&self) -> bool {
        match (fs::read(self.hook()), fs::read(self.original())) {
            (Ok(hook), Ok(original)) => hook == original,
            _ => false,
        }
    }

    /// Removes our script, restores the original, and removes the script that runs the original.
    pub(crate) fn restore(&self, changes: &mut Vec<String>) -> Result<(), InstallError> {
        self.take_away(changes)?;
        if script::is_ours(&self.chained) && script::remove(&self.chained)? {
            changes.push(format!("removed {}", self.chained.display()));
        }
        Ok(())
    }

    /// Removes our script, wherever it is, and restores the original in its place.
    pub(crate) fn take_away(&self, changes: &mut Vec<String>) -> Result<(), InstallError> {
        let original = self.original();
        self.drop_copy_of_original()?;
        let places = std::iter::once(self.hook()).chain(self.displaced());
        for place in places.filter(|path| script::is_ours(path)) {
            if !added_lines(&place).is_empty() {
                let copy = self.beside("edited");
                fs::copy(&place, &copy).map_err(InstallError::write(&copy))?;
                changes.push(format!(
                    "kept the lines that were added to {} in {}",
                    place.display(),
                    copy.display()
                ));
            }
            if script::exists(&original) {
                self.move_original_back(&place, changes)?;
            } else {
                script::remove(&place)?;
                changes.push(format!("removed {}", place.display()));
            }
        }
        self.restore_lost_original(changes)
    }

    /// Restores the original if our script is already gone: somebody removed the script, or an
    /// installation stopped in the middle.
    fn restore_lost_original(&self, changes: &mut Vec<String>) -> Result<(), InstallError> {
        let (hook, original) = (self.hook(), self.original());
        if !script::exists(&original) {
            return Ok(());
        }
        if script::exists(&hook) {
            changes.push(format!(
                "left {}, because {} has taken its place",
                original.display(),
                hook.display()
            ));
            return Ok(());
        }
        self.move_original_back(&hook, changes)
    }

    fn move_original_back(&self, to: &Path, changes: &mut Vec<String>) -> Result<(), InstallError> {
        let from = self.original();
        script::rename(&from, to)?;
        changes.push(format!("moved {} back to {}", from.display(), to.display()));
        Ok(())
    }
}

fn contains(text: &[u8], words: &[u8]) -> bool {
    text.windows(words.len()).any(|window| window == words)
}

/// Returns what somebody has appended to one of our scripts for clones.
fn added_lines(path: &Path) -> String {
    // A file that cannot be read is not ours.
    let text = fs::read_to_string(path).unwrap_or_default();
    for (_, template) in CLONE_HOOKS {
        if let Some(end) = template.get(template.len().saturating_sub(80)..)
            && let Some((_, added)) = text.rsplit_once(end)
        {
            return added.to_owned();
        }
    }
    String::new()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;
    use std::process::Command;

    use git_quorum_repository::repo::testing::{Sandbox, release_programs};

    use super::*;

    const EVENT: &str = "pre-receive";

    /// A server's hook in fixture over one that is there.
    struct Fixture {
        sandbox: Sandbox,
        layout: InstallLayout,
        file: HookFile,
    }

    impl Fixture {
        fn new() -> Self {
            let sandbox = Sandbox::new();
            let layout = InstallLayout::of(&sandbox.bare("server")).unwrap();
            let file = HookFile::new(&layout, EVENT);
            Self {
                sandbox,
                layout,
                file,
            }
        }

        fn write(&self, path: &Path, text: &str) {
            script::write_file(path, text, FileKind::Script, Sharing::Umask).unwrap();
        }

        fn put(&self) -> Vec<String> {
            let mut changes = Vec::new();
            let ours = format!(
                "#!/bin/sh\n{}\nchained=@CHAINED@\necho ours\ntest -z \"$chained\" || exec \"$chained\" \"$@\"\n",
                script::MARK
            );
            self.file.put(&ours, Path::new("/x"), &mut changes).unwrap();
            changes
        }

        fn run(&self, path: &Path) -> (String, i32) {
            release_programs(self.sandbox.path());
            let output = Command::new(path)
                .args(["a b", "c"])
                .env("PATH", "/usr/bin:/bin")
                .output()
                .unwrap();
            (
                String::from_utf8_lossy(&output.stdout)
                    .replace('\n', " ")
                    .trim_end()
                    .to_owned(),
                output.status.code().unwrap(),
            )
        }
    }

    #[test]
    fn an_existing_hook_runs_after_ours_with_its_arguments_and_its_status_counts() {
        let fixture = Fixture::new();
        let hook = fixture.file.hook();
        assert_eq!(
            fixture.run({
                fixture.put();
                &hook
            }),
            ("ours".to_owned(), 0)
        );
        fixture.file.restore(&mut Vec::new()).unwrap();
        assert!(!hook.exists() && !fixture.layout.chained_hook(EVENT).exists());

        let shell = "#!/bin/sh -e\nbasename \"$0\"\necho \"$#:$1\"\nfalse\necho unreached\n";
        fixture.write(&hook, shell);
        fixture.put();
        assert!(fixture.put().is_empty());
        assert_eq!(fixture.run(&hook), ("ours pre-receive 2:a b".to_owned(), 1));
        fixture.file.restore(&mut Vec::new()).unwrap();
        assert_eq!(fs::read_to_string(&hook).unwrap(), shell);
    }

    /// Git ignores a hook without its run bit, and a manager cannot start one.
    #[test]
    fn a_script_without_its_run_bit_is_not_active_and_gets_it_back() {
        use std::os::unix::fs::PermissionsExt as _;
        let fixture = Fixture::new();
        let hook = fixture.file.hook();
        let check = |script: &Path| {
            assert_eq!(fixture.file.active_script(), Some(script.to_owned()));
            fs::set_permissions(script, fs::Permissions::from_mode(0o644)).unwrap();
            assert_eq!(fixture.file.active_script(), None);
            fixture.put();
            assert_eq!(fixture.file.active_script(), Some(script.to_owned()));
        };
        fixture.put();
        check(&hook);
        fs::rename(&hook, fixture.file.legacy()).unwrap();
        let manager = "#!/bin/sh\n# hook-impl\nexec \"$0.legacy\"\n";
        fixture.write(&hook, manager);
        check(&fixture.file.legacy());
    }

    #[test]
    fn a_link_that_an_earlier_release_chained_still_runs_and_is_restored() {
        let fixture = Fixture::new();
        let hook = fixture.file.hook();
        let target = fixture.sandbox.path().join("host-hook");
        fixture.write(&target, "#!/bin/sh\necho host $#\nexit 3\n");
        fs::create_dir_all(hook.parent().unwrap()).unwrap();
        fs::remove_file(&hook).ok();
        symlink(&target, &hook).unwrap();
        assert!(fixture.file.require_chainable().is_err());
        fixture.put();
        assert_eq!(fixture.file.silenced(), Some(fixture.file.original()));
        assert!(fixture.put().is_empty());
        assert_eq!(fixture.run(&hook), ("ours host 2".to_owned(), 3));
        fixture.file.restore(&mut Vec::new()).unwrap();
        assert_eq!(fs::read_link(&hook).unwrap(), target);
    }

    #[test]
    fn a_hook_manager_that_replaces_our_hook_still_runs_the_original_one() {
        let fixture = Fixture::new();
        let hook = fixture.file.hook();
        let old = hook.with_extension("old");
        fixture.write(&hook, "#!/bin/sh\necho first\n");
        fixture.put();
        fs::rename(&hook, &old).unwrap();
        fixture.write(&hook, "#!/bin/sh\necho second\n");
        assert_eq!(fixture.file.active_script(), None);
        fixture.put();
        assert_eq!(fixture.run(&hook), ("ours second".to_owned(), 0));
        assert_eq!(fixture.run(&old), ("first".to_owned(), 0));
        fixture.file.restore(&mut Vec::new()).unwrap();
        assert_eq!(
            (fixture.run(&hook).0, fixture.run(&old).0),
            ("second".to_owned(), "first".to_owned())
        );
    }

    #[test]
    fn a_hook_manager_that_runs_our_hook_stays_in_place() {
        let fixture = Fixture::new();
        let hook = fixture.file.hook();
        fixture.put();
        fs::rename(&hook, fixture.file.legacy()).unwrap();
        let manager = "#!/bin/sh\n# hook-impl\nexec \"$0.legacy\"\n";
        fixture.write(&hook, manager);
        assert_eq!(fixture.file.active_script(), Some(fixture.file.legacy()));
        assert!(fixture.put().is_empty());
        assert_eq!(fixture.run(&hook), ("ours".to_owned(), 0));
        fixture.file.restore(&mut Vec::new()).unwrap();
        assert!(!fixture.file.legacy().exists());
        assert_eq!(fs::read_to_string(&hook).unwrap(), manager);
    }
}
