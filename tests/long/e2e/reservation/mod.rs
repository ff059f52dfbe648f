//! A forge refuses each push but the landings of the box, and outsiders' requests become changes.

mod on_gitea;
mod on_github;
mod outsiders;

use testutils::fixtures::team::soon;
use testutils::world::Seat;

/// Her clone, and the file `../token`. Dropping the value ends its watcher.
struct Laptop(Seat);

impl Laptop {
    fn new(seat: Seat, token: &str) -> Self {
        std::fs::write(seat.world.path("token"), format!("{token}\n")).unwrap();
        Self(seat)
    }

    /// Makes a team, and returns what the command has printed.
    fn new_team(&self, options: &str) -> String {
        self.0.works(&format!(
            "git quorum team new --yes --no-passphrase --approver ann --check 'test ! -e broken' {options}"
        ))
    }

    /// Waits until her own working tree has a file.
    fn await_file(&self, file: &str) {
        soon(
            || self.0.dir.join(file).exists(),
            || self.0.works("git quorum status"),
        );
    }

    /// Returns whether the forge takes a commit that nobody has approved.
    fn can_bypass(&self, branch: &str) -> bool {
        let push = self.0.sh(&format!(
            "git fetch -q origin && git push --no-verify origin \
             $(git commit-tree -m bypass -p origin/main origin/main^{{tree}}):refs/heads/{branch}"
        ));
        assert!(
            push.code == 0 || push.err.contains("remote rejected"),
            "{}",
            push.err
        );
        push.code == 0
    }

    fn assert_token_is_not_kept(&self) {
        let found = self.0.sh("grep -rlFf ../token ..");
        assert_eq!(found.out, "../token\n");
    }
}

impl Drop for Laptop {
    fn drop(&mut self) {
        self.0.sh("git quorum stop");
    }
}
