//! The hint after an error.

use git_quorum_repository::hint::{Hint, Rank};
use git_quorum_team::{Code, Error, Retry};

/// What to do after an error.
pub(crate) fn after(error: &Error) -> Hint {
    let mut hint = usual(error.code);
    // A statement that is signed needs only to be sent. Any other wish is lost with its command.
    if error.is_kept() && error.retry() == Retry::Later && hint.repeats_with.take().is_some() {
        hint.command = Some("git quorum sync".to_owned());
    }
    let offered = match error.offered_hint() {
        // Only after the cause is gone can the command run again.
        Some(cause) if cause.rank < Rank::Action && error.code == Code::Locked => Some(Hint {
            text: format!("{}\n{}", cause.text, hint.text),
            ..hint.clone()
        }),
        offered => offered.cloned(),
    };
    hint.or(offered).or(about_files(error))
}

/// A full disk and a missing permission need different advice, whatever the command did.
fn about_files(error: &Error) -> Option<Hint> {
    let is_about_files = matches!(
        error.code,
        Code::CannotWrite | Code::Io | Code::SignState | Code::WriteFailed
    );
    if !is_about_files {
        return None;
    }
    let words = error.file_obstacle()?.remedy()?;
    Some(Hint::words(words).ranked(Rank::Cause))
}

/// What to do next where the place that fails knows nothing better.
pub(crate) fn usual(code: Code) -> Hint {
    let hint = match code {
        Code::AccessDenied => Hint::both(
            "give git a key or a password that the remote accepts, until this works: git fetch",
            "git fetch",
        ),
        Code::BadCharter => Hint::words(
            "`git quorum charter show --toml` shows the form; `git quorum init -h` lists the rules",
        ),
        Code::BadInput => {
            Hint::words("`git quorum propose -h` and `git quorum review -h` list the limits")
        }
        Code::BadName => Hint::words(
            "a name looks like alice or ci-bot-2; `git quorum charter show` lists the members",
        ),
        Code::BadPath => {
            Hint::words("put the program, the key and the repository where the path is plain text")
        }
        Code::BadRef => Hint::words(
            "name a branch, such as main, or a full ref, such as refs/heads/main or refs/heads/release/*",
        ),
        Code::BadLedger => Hint::after("repair the ledger first", "git quorum verify"),
        Code::BadMember => Hint::words("--member alice=alice.pub,role=security,domain=team-a"),
        Code::RateLimited => Hint::repeating(
            "wait some minutes, then run `git quorum sync`; what was signed is kept here. If this recurs, poll less often: git quorum watch --interval 60",
            "git",
        ),
        Code::Refused => Hint::both(
            "do what the remote asks for; what was signed is kept here, and `git quorum sync` pushes it",
            "git quorum sync",
        ),
        Code::CannotWrite => Hint::words(
            "free disk space there or correct the permissions, and run the command again; what was signed is kept and published then",
        ),
        Code::ForeignHook => Hint::words(
            "there can be one proc-receive hook: move it away if it is not needed, or keep this ledger on another server",
        ),
        Code::HooksNotRun => Hint::words(
            "nothing was changed; `git config --show-origin --get-all core.hooksPath` and `git config --show-origin --get-regexp '^hook[.]'` show what is in the way; if it is a setting of this worktree: git config --worktree --unset core.hooksPath",
        ),
        Code::HooksPath => Hint::words(
            "unset it for this repository, or set it to this repository's own hooks directory",
        ),
        Code::LinkedHooks => Hint::words(
            "replace the link by a directory of this repository, with links to the hooks that are needed",
        ),
        Code::NotBare => Hint::words(
            "run it in the bare repository that people push to; `git remote -v` shows where that is",
        ),
        Code::NotExecutable => Hint::words("the file system must keep executable bits"),
        Code::WriteFailed => Hint::words("run it as the user that owns the repository"),
        Code::Git => Hint::words("do what git asks for, and run the command again"),
        Code::Internal => Hint::words(
            "this is a bug of git-quorum: please report it with the command that was run",
        ),
        Code::Io => Hint::words(
            "check that the file can be read and that its directory can be written, then run the command again",
        ),
        Code::Key => Hint::words(
            "--key FILE names another key, --agent signs with an ssh-agent; `git quorum join --as NAME --request` makes a key",
        ),
        Code::Locked => Hint::repeating(
            "run the command again; what was signed is kept and published then",
            "git",
        ),
        Code::NoDecision => Hint::both(
            "`git quorum status` lists open proposals, `git quorum verify` checks the refs",
            "git quorum verify",
        ),
        Code::NothingToLand => Hint::both(
            "`git quorum charter show` shows it",
            "git quorum charter show",
        ),
        Code::NothingToPropose => Hint::words(
            "commit a change first, or name another commit; `git quorum status` shows what is decided",
        ),
        Code::NoFolder => Hint::words("check the path after -C"),
        Code::NotFound => Hint::words("check the spelling of the name, or run `git fetch` first"),
        Code::NotProtected => Hint::both(
            "`git quorum charter show` lists what is protected",
            "git quorum charter show",
        ),
        Code::NoRemoteRepository => Hint::both(
            "see its address, and correct it: git remote set-url NAME URL",
            "git remote -v",
        ),
        Code::NoRepository => Hint::words("run it inside a clone, or with -C DIR"),
        Code::ObjectFormat => {
            Hint::words("use a newer git-quorum, or a repository in the format sha1 or sha256")
        }
        Code::OtherLedger => {
            Hint::words("ask its creator which id is right; `git quorum status` shows the one here")
        }
        Code::RemoteNotTrusted => Hint::both(
            "compare the key or the certificate with what the remote's operator says, and accept it: git fetch",
            "git fetch",
        ),
        Code::RefMoved => {
            Hint::repeating("something else moved the ref: run the command again", "git")
        }
        Code::RefRefused => Hint::words(
            "a hook in this clone refused it: do what it asks for, then run the command again",
        ),
        Code::BadGenesis => Hint::words(
            "if its format version is not known, install a newer git-quorum\n\
             otherwise the refs under refs/quorum/ were tampered with, or another ledger is pinned in \
             quorum.ledger; ask a member for the ledger id, and join with it in a new clone",
        ),
        Code::SignState => Hint::words(
            "nothing was signed; GIT_QUORUM_STATE names the directory of the sign state",
        ),
        Code::Stale => Hint::words(
            "`git quorum verify` lists the decisions on the chain; propose again if it is still wanted",
        ),
        Code::Transport => Hint::repeating(
            "do what git or the hook asks for; what was signed is kept here, and `git quorum sync` pushes it",
            "git",
        ),
        Code::Unreachable => Hint::repeating(
            "`git remote -v` shows its address; try again when it can be reached, or work with --local and run `git quorum sync` later",
            "git",
        ),
        Code::UpgradeNeeded => Hint::words("install a newer git-quorum"),
        Code::UnknownHook => Hint::words("this command is for hooks only"),
        Code::Usage => Hint::words("git quorum -h"),
        Code::WouldNotCount => {
            Hint::words("`git quorum show ID` shows who proposed it, and its progress")
        }
        Code::WrongKey => Hint::words("give the right one with --key FILE"),
        _ => Hint::words(
            "`git quorum help` lists the commands, `git quorum status` shows what is known here",
        ),
    };
    hint.ranked(Rank::Usual)
}
