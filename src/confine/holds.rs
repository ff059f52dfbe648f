//! What the confinement was seen to block on this machine.

/// Each field is true if a confined process tried this on a decoy and was refused.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Holds {
    /// Reading a file outside the allowed paths.
    pub reading: bool,
    /// Emptying a file that is not writable.
    pub truncating: bool,
    /// Connecting to a Unix socket of another program, by path or by abstract name.
    pub sockets: bool,
    /// Sending a signal to another program.
    pub signals: bool,
}

impl Holds {
    /// Whether a confined command can neither read nor empty a key.
    pub fn protects_files(self) -> bool {
        self.reading && self.truncating
    }

    /// Returns one line for people, without a full stop.
    pub fn describe(self) -> String {
        if !self.reading {
            return "commands cannot be confined here: that needs Linux 6.2 or later with Landlock"
                .to_owned();
        }
        let attempts = [
            (self.reading, "read keys"),
            (self.truncating, "truncate keys"),
            (self.sockets, "connect to socket files"),
            (self.signals, "signal other programs"),
        ];
        let list = |is_blocked: bool, last_word: &str| {
            let chosen = attempts.iter().filter(|attempt| attempt.0 == is_blocked);
            let names: Vec<_> = chosen.map(|attempt| attempt.1).collect();
            match names.split_last() {
                Some((last, others @ [_, ..])) => {
                    format!("{} {last_word} {last}", others.join(", "))
                }
                _ => names.concat(),
            }
        };
        let (blocked, open) = (list(true, "or"), list(false, "and"));
        if open.is_empty() {
            return format!("a confined command cannot {blocked}");
        }
        format!("a confined command cannot {blocked}, but on this kernel it can {open}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_names_what_is_blocked_and_what_is_not() {
        let mut holds = Holds::default();
        assert!(holds.describe().starts_with("commands cannot be confined"));
        holds.reading = true;
        assert!(!holds.protects_files());
        holds.truncating = true;
        assert!(holds.protects_files());
        assert_eq!(
            holds.describe(),
            "a confined command cannot read keys or truncate keys, but on this kernel it can \
             connect to socket files and signal other programs"
        );
        (holds.sockets, holds.signals) = (true, true);
        assert_eq!(
            holds.describe(),
            "a confined command cannot read keys, truncate keys, connect to socket files or \
             signal other programs"
        );
    }
}
