//! Tries pushes on the scratch branch. Needs no token.

use git_quorum_core::id::Oid;
use git_quorum_repository::quote;
use git_quorum_repository::repo::{Expect, PushReport, PushStatus, RefPush, Repo};
use git_quorum_team::{Code, Error, Result};

use super::names::SCRATCH;

/// What pushes have shown about a reservation. Each is `Ok` if it went as it should.
pub struct Probes {
    /// The forge refuses the user's own login.
    pub refusal: Result<()>,
    /// The landing key logs in, and may write.
    pub login: Result<()>,
}

/// Tries both logins. Leaves nothing on the forge.
pub fn probe(repo: &Repo, remote: &str) -> Result<Probes> {
    let scratch = Scratch::new(repo, remote)?;
    Ok(Probes {
        refusal: scratch.check_refuses_user(),
        login: scratch.check_login(),
    })
}

pub(super) struct Scratch<'a> {
    repo: &'a Repo,
    remote: &'a str,
    commit: Oid,
}

impl<'a> Scratch<'a> {
    pub(super) fn new(repo: &'a Repo, remote: &'a str) -> Result<Self> {
        // Without files it has no workflows, and starts none.
        let tree = repo.object_format().empty_tree();
        let who = "git-quorum <proof@git-quorum.invalid> 1 +0000";
        let raw = format!("tree {tree}\nauthor {who}\ncommitter {who}\n\nTry a push [skip ci]\n");
        let commit = repo.objects()?.write_commit(raw.as_bytes())?;
        Ok(Self {
            repo,
            remote,
            commit,
        })
    }

    fn creation(&self) -> RefPush {
        RefPush {
            name: SCRATCH.to_owned(),
            old: Expect::Absent,
            new: Some(self.commit),
            rewrite: false,
        }
    }

    fn lander(&self) -> Result<Repo> {
        let lander = self.repo.with_landing_key(self.remote)?;
        lander.ok_or_else(|| Error::internal("No landing key is set for the remote."))
    }

    pub(super) fn check_refuses_user(&self) -> Result<()> {
        let report = self.repo.push(self.remote, &[self.creation()], false)?;
        if let Some(PushStatus::RemoteRejected(_)) = report.refs.get(SCRATCH) {
            return Ok(());
        }
        self.remove()?;
        let message = format!(
            "The forge has not refused this clone's own push to {SCRATCH}, so agents can push too."
        );
        let hint = "run `git quorum team reserve`. If this clone logs in with a deploy key, give it an account instead";
        Err(Error::new(Code::Refused, message).hint(hint))
    }

    pub(super) fn check_login(&self) -> Result<()> {
        match self.lander()?.rehearse_push(self.remote, &self.creation()) {
            Ok(_) => Ok(()),
            Err(cause) => {
                let cause = Error::from(cause);
                let message = format!(
                    "The key of the box cannot log in over SSH. {}",
                    cause.message
                );
                let hint = "run `git quorum team reserve`. If the port is blocked, add --ssh-address, which for \
                            GitHub is ssh://git@ssh.github.com:443/OWNER/NAME.git";
                Err(Error::new(cause.code, message).hint(hint))
            }
        }
    }

    /// Leaves the branch on the forge.
    pub(super) fn check_accepts_box(&self) -> Result<()> {
        self.check_login()?;
        let report = self
            .lander()?
            .push(self.remote, &[self.creation()], false)?;
        expect_success(&report, "the push of the box to")
    }

    /// Deletes the branch if it exists. It must have no rule, because Gitea lets nobody delete it then.
    pub(super) fn remove(&self) -> Result<()> {
        let Some(&value) = self.repo.ls_remote(self.remote, &[SCRATCH])?.get(SCRATCH) else {
            return Ok(());
        };
        let deletion = RefPush {
            old: Expect::Is(value),
            new: None,
            ..self.creation()
        };
        expect_success(
            &self.repo.push(self.remote, &[deletion], false)?,
            "the deletion of",
        )
    }
}

fn expect_success(report: &PushReport, what: &str) -> Result<()> {
    if report.is_ok() {
        return Ok(());
    }
    let message = format!(
        "The forge has refused {what} {SCRATCH}: {}",
        quote::line(&report.remote_lines.join(" "))
    );
    Err(Error::new(Code::Refused, message)
        .hint("let deploy keys past any other rule that covers that branch"))
}
