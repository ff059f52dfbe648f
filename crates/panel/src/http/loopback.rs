//! A server on loopback, as its clients see it.

use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::time::Duration;

pub(crate) fn origin(port: u16) -> String {
    format!("http://127.0.0.1:{port}")
}

/// Returns whether a server accepts a connection, and then lets the time pass without a response.
/// A refused connection says nothing, because a sandbox may have a loopback of its own.
pub(crate) fn is_silent(port: u16, timeout: Duration) -> bool {
    let ask = || -> io::Result<()> {
        let mut stream = TcpStream::connect_timeout(&(Ipv4Addr::LOCALHOST, port).into(), timeout)?;
        stream.set_read_timeout(Some(timeout))?;
        stream.write_all(b"HEAD / HTTP/1.0\r\n\r\n")?;
        stream.read_exact(&mut [0])
    };
    ask().is_err_and(|error| matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut))
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn a_port_is_silent_only_while_nobody_reads_its_requests() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        assert!(is_silent(port, Duration::from_millis(20)));
        std::thread::spawn(move || listener.incoming().for_each(drop));
        assert!(!is_silent(port, Duration::from_secs(120)));
    }
}
