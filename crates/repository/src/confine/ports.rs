//! Lists the TCP ports on which programs of this machine listen.

use std::collections::BTreeSet;
use std::{fs, io};

/// The state of a listening socket in the kernel's tables.
const LISTEN: &str = "0A";

/// Returns the ports, whatever their addresses. Only Linux has the tables.
pub fn listening_ports() -> io::Result<BTreeSet<u16>> {
    let mut ports = BTreeSet::from_iter(listening_in(&fs::read_to_string("/proc/net/tcp")?));
    match fs::read_to_string("/proc/net/tcp6") {
        Ok(table) => ports.extend(listening_in(&table)),
        // The kernel has no IPv6.
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(error),
    }
    Ok(ports)
}

fn listening_in(table: &str) -> impl Iterator<Item = u16> {
    table.lines().filter_map(|row| {
        let [_, local, _, LISTEN, ..] = Vec::from_iter(row.split_whitespace())[..] else {
            return None;
        };
        u16::from_str_radix(local.rsplit_once(':')?.1, 16).ok()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_listening_sockets_count() {
        let table = "  sl  local_address rem_address   st tx_queue rx_queue
   0: 0100007F:1538 00000000:0000 0A 00000000:00000000
   1: 0100007F:9C40 0100007F:1538 01 00000000:00000000
   2: 00000000000000000000000001000000:0050 00000000000000000000000000000000:0000 0A 0:0";
        assert_eq!(Vec::from_iter(listening_in(table)), [5432, 80]);
    }
}
