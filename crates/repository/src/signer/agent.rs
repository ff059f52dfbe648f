//! Signs with a key that an ssh-agent holds. The private key never enters this process.

use std::io;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use ssh_key::{Algorithm, Signature};

use super::agent_protocol::{self, AgentError};
use super::{SignerError, fingerprint, ssh_public};

/// How long to wait for an answer of the agent. The agent may ask its user to confirm.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// A key in an agent. Every signature uses a new connection, so that the agent may restart.
#[derive(Debug, Clone)]
pub struct AgentKey {
    socket: PathBuf,
    public: [u8; 32],
    timeout: Duration,
}

impl AgentKey {
    /// Returns the key `public` in the agent that listens on `socket`.
    pub(super) fn at(socket: &Path, public: [u8; 32]) -> Result<Self, SignerError> {
        Self::open_with_timeout(socket, public, DEFAULT_TIMEOUT)
    }

    fn open_with_timeout(
        socket: &Path,
        public: [u8; 32],
        timeout: Duration,
    ) -> Result<Self, SignerError> {
        let key = Self {
            socket: socket.to_owned(),
            public,
            timeout,
        };
        if key.with_timeout(Self::is_held)? {
            return Ok(key);
        }
        Err(SignerError::NotHeld {
            socket: key.socket,
            key: fingerprint(public),
        })
    }

    fn is_held(&self) -> Result<bool, SignerError> {
        match agent_protocol::holds(self.connect()?, &ssh_public(self.public)) {
            // A locked agent answers with a failure or with an empty list.
            Err(AgentError::Refused) => Ok(false),
            answer => answer.map_err(|error| self.failed(error)),
        }
    }

    /// Talks with the agent, and gives up after `self.timeout`.
    ///
    /// The conversation has a thread of its own. A time-out of the socket is not enough: it does
    /// not cover the connection, and an agent can send one byte at a time.
    fn with_timeout<T: Send + 'static>(
        &self,
        talk: impl FnOnce(&Self) -> Result<T, SignerError> + Send + 'static,
    ) -> Result<T, SignerError> {
        let (answer, answered) = mpsc::channel();
        let key = self.clone();
        // After a time-out the receiver is gone and `send` fails, which is harmless.
        thread::spawn(move || answer.send(talk(&key)));
        match answered.recv_timeout(self.timeout) {
            Ok(result) => result,
            Err(_) => Err(SignerError::AgentSilent {
                socket: self.socket.clone(),
                waited: self.timeout,
            }),
        }
    }

    /// Returns the public half.
    pub(super) fn public(&self) -> [u8; 32] {
        self.public
    }

    /// Returns the agent's signature of `data`. The signature is not verified yet.
    pub(super) fn sign(&self, data: &[u8]) -> Result<[u8; 64], SignerError> {
        let data = data.to_owned();
        self.with_timeout(move |key| {
            let reply = agent_protocol::sign(key.connect()?, &ssh_public(key.public), &data);
            key.raw(&reply.map_err(|error| key.failed(error))?)
        })
    }

    fn raw(&self, signature: &Signature) -> Result<[u8; 64], SignerError> {
        let algorithm = signature.algorithm();
        if algorithm != Algorithm::Ed25519 {
            return Err(self.bad_answer(format!("its type is {algorithm}")));
        }
        let bytes = signature.as_bytes();
        bytes
            .try_into()
            .map_err(|_| self.bad_answer(format!("its length is {}", bytes.len())))
    }

    fn connect(&self) -> Result<UnixStream, SignerError> {
        self.open_socket()
            .map_err(|source| self.unreachable(source))
    }

    fn open_socket(&self) -> io::Result<UnixStream> {
        let stream = UnixStream::connect(&self.socket)?;
        // This ends the thread of a conversation that nobody waits for any more.
        let limit = Some(self.timeout * 2);
        stream.set_read_timeout(limit)?;
        stream.set_write_timeout(limit)?;
        Ok(stream)
    }

    fn failed(&self, error: AgentError) -> SignerError {
        match error {
            AgentError::Refused => SignerError::AgentRefused {
                socket: self.socket.clone(),
                key: fingerprint(self.public),
            },
            AgentError::Connection(source) => self.unreachable(source),
            other => self.bad_answer(other.to_string()),
        }
    }

    fn unreachable(&self, source: io::Error) -> SignerError {
        SignerError::AgentUnreachable {
            socket: self.socket.clone(),
            source,
        }
    }

    fn bad_answer(&self, problem: String) -> SignerError {
        SignerError::AgentAnswer {
            socket: self.socket.clone(),
            problem,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;
    use std::os::unix::net::UnixListener;
    use std::time::Instant;

    use super::*;

    /// Asks an agent that treats its connection like this, with a short timeout.
    fn ask(agent: impl FnOnce(UnixListener) + Send + 'static) -> SignerError {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("agent");
        let listener = UnixListener::bind(&socket).unwrap();
        thread::spawn(move || agent(listener));
        let start = Instant::now();
        let timeout = Duration::from_millis(300);
        let error = AgentKey::open_with_timeout(&socket, [1; 32], timeout).unwrap_err();
        assert!(start.elapsed() >= timeout && start.elapsed() < timeout * 20);
        error
    }

    #[test]
    fn a_silent_or_slow_agent_is_an_error_after_a_time_limit() {
        let never_accepts = ask(|listener| {
            thread::sleep(Duration::from_secs(5));
            drop(listener);
        });
        let sends_a_byte_at_a_time = ask(|listener| {
            let (mut stream, _) = listener.accept().unwrap();
            while stream.write_all(&[0]).is_ok() {
                thread::sleep(Duration::from_millis(200));
            }
        });
        for error in [never_accepts, sends_a_byte_at_a_time] {
            assert!(matches!(error, SignerError::AgentSilent { .. }), "{error}");
            assert!(error.to_string().contains("did not answer within 0.3 s"));
            assert!(
                error
                    .hint()
                    .map(|it| it.text)
                    .unwrap()
                    .contains("ssh-add -l")
            );
        }
    }
}
