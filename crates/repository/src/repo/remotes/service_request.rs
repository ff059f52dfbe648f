//! Requests to the user's own service. Each is a `git ls-remote` with a header, so it takes the same
//! token and proxy as a fetch. The service answers with made-up refs. One that does not know the
//! header lists its real refs.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::process::Child;
use std::task::Poll;

use git_quorum_core::id::Oid;

use super::transport::{checked, parse_listing};
use crate::interrupt::end_tree;
use crate::repo::process::git::GitCommand;
use crate::repo::{Repo, TransportError};

/// A request that the service may hold for a while. Dropping it hangs up.
pub struct HeldRequest(Child);

impl Repo {
    /// Sends a header, and returns the refs of the response.
    pub fn ask_service(
        &self,
        remote: &str,
        header: &str,
    ) -> Result<BTreeMap<String, Oid>, TransportError> {
        let command = self.service_request(remote, header)?;
        let output = command.limited(self.listing_limit(remote)?).run()?;
        parse_listing(&output.stdout)
    }

    /// Sends a header without waiting. `pattern` must match few refs, because nobody reads Git's
    /// output until it ends.
    pub fn start_request(
        &self,
        remote: &str,
        header: &str,
        pattern: &str,
    ) -> Result<HeldRequest, TransportError> {
        let command = self.service_request(remote, header)?.arg(pattern);
        Ok(HeldRequest(command.start()?))
    }

    fn service_request(&self, remote: &str, header: &str) -> Result<GitCommand, TransportError> {
        self.check_listener(remote)?;
        let key = format!("http.{}.extraHeader", self.fetch_address(remote)?);
        let command = self.git("ls-remote").config(&key, header);
        Ok(command.args(["--quiet", "--", checked(remote)?]))
    }
}

impl HeldRequest {
    /// Returns the refs of the response. `None` after any failure, which a fetch explains better.
    pub fn response(&mut self) -> Poll<Option<BTreeMap<String, Oid>>> {
        match self.0.try_wait() {
            Ok(None) => Poll::Pending,
            Ok(Some(status)) if status.success() => Poll::Ready(self.read_listing()),
            _ => Poll::Ready(None),
        }
    }

    fn read_listing(&mut self) -> Option<BTreeMap<String, Oid>> {
        let mut listing = Vec::new();
        self.0.stdout.take()?.read_to_end(&mut listing).ok()?;
        parse_listing(&listing).ok()
    }
}

impl Drop for HeldRequest {
    fn drop(&mut self) {
        if let Ok(None) = self.0.try_wait() {
            end_tree(self.0.id());
            // The system may list no processes. Then the child at least must end.
            let _ = self.0.kill();
            let _ = self.0.wait();
        }
    }
}
