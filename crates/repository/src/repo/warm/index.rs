//! Writes Git's index for the files of a job (`gitformat-index`, version 2).
//!
//! With the dates and sizes in it, Git takes the files for unchanged and hashes none. `git
//! update-index` would hash all of them, and would have to run in the job's directory.

use git_quorum_core::id::ObjectFormat;
use sha1_checked::Digest as _;
use sha2::{Digest as _, Sha256};

use super::contents::{Contents, key_below};
use crate::repo::objects::export::listing::Part;

/// The longest name whose length an entry states.
const NAME_BYTES: usize = 0xfff;

/// Returns the index of a part whose top directory has the key `top`.
pub(super) fn encode(part: &Part, top: &[u8], present: &Contents) -> Vec<u8> {
    let user = u64::from(rustix::process::geteuid().as_raw());
    let group = u64::from(rustix::process::getegid().as_raw());
    let mut index = b"DIRC".to_vec();
    push_numbers(&mut index, &[2, part.files.len() as u64]);
    for (path, file) in &part.files {
        let start = index.len();
        let entry = present.entries.get(&key_below(top, path));
        let modified = entry.map(|it| it.modified).unwrap_or_default();
        // Git compares the content of a file without a stamp.
        let stamp = entry.and_then(|it| it.stamp).unwrap_or_default();
        for time in [stamp.changed, modified] {
            push_numbers(&mut index, &[time.as_secs(), time.subsec_nanos().into()]);
        }
        let mode = if file.mode == 0o100_664 {
            0o100_644
        } else {
            file.mode
        };
        push_numbers(
            &mut index,
            &[0, stamp.inode, mode.into(), user, group, stamp.size],
        );
        index.extend(file.oid.bytes());
        index.extend((path.len().min(NAME_BYTES) as u16).to_be_bytes());
        index.extend(path);
        let padding = 8 - (index.len() - start) % 8;
        index.resize(index.len() + padding, 0);
    }
    let checksum = match part.commit.format() {
        ObjectFormat::Sha1 => sha1_checked::Sha1::digest(&index).to_vec(),
        _ => Sha256::digest(&index).to_vec(),
    };
    index.extend(checksum);
    index
}

/// Appends the lower 32 bits of each number, as Git does.
fn push_numbers(index: &mut Vec<u8>, numbers: &[u64]) {
    for number in numbers {
        index.extend((*number as u32).to_be_bytes());
    }
}
