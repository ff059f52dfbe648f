//! Prints the output of a command that runs on proposed files.

use std::io::Write as _;

use git_quorum_repository::quote;

/// After how many bytes a line of output is broken.
const LINE_BYTES: usize = 1 << 16;

/// Prints each line to standard error, after a `|`. Proposed code writes these lines, so they must
/// not pass for lines of this program.
#[derive(Default)]
pub(crate) struct QuotedOutput {
    line: Vec<u8>,
}

impl QuotedOutput {
    pub(crate) fn print(&mut self, chunk: &[u8]) {
        for part in chunk.split_inclusive(|byte| *byte == b'\n') {
            self.line.extend_from_slice(part);
            if part.ends_with(b"\n") || self.line.len() >= LINE_BYTES {
                self.end_line();
            }
        }
    }

    fn end_line(&mut self) {
        let text = quote::line(String::from_utf8_lossy(&self.line).trim_end());
        // A closed standard error must not stop the command.
        let _ = writeln!(std::io::stderr(), "    | {text}");
        self.line.clear();
    }
}

impl Drop for QuotedOutput {
    fn drop(&mut self) {
        if !self.line.is_empty() {
            self.end_line();
        }
    }
}
