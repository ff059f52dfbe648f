//! What the confinement was seen to block on this machine.

/// Each field is true if a confined process tried this on a decoy and failed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Holds {
    /// Reading a file outside the allowed paths.
    pub reading: bool,
    /// Emptying a file that is not writable.
    pub truncating: bool,
    /// Connecting to a Unix socket of another program, by path or by abstract name.
    pub sockets: bool,
    /// Sending a signal to another program.
    pub signals: bool,
    /// Finding a socket file that is covered as those of systemd, D-Bus and Docker are.
    pub services: bool,
}

impl Holds {
    /// Whether a confined command can neither read nor empty a key.
    pub fn protects_files(self) -> bool {
        self.reading && self.truncating
    }

    /// Returns what a confined job can still reach, in sentences. `None` if all decoys were safe.
    pub fn gaps(self) -> Option<String> {
        let mut sentences = Vec::new();
        if !self.sockets && self.services {
            sentences.push(
                "The sockets of systemd, D-Bus and Docker, and those in /tmp, are hidden from jobs. \
                 A job can still connect to any other socket, and ask the program there to read a \
                 key. Linux 7.1 blocks that.",
            );
        } else if !self.sockets {
            sentences.push(
                "A job can still connect to the sockets of other programs, and ask systemd or \
                 Docker to read a key. User namespaces would hide these two, and Linux 7.1 blocks \
                 all sockets.",
            );
        }
        if !self.signals {
            sentences.push("A job can also signal your other programs. Linux 6.12 blocks that.");
        }
        (!sentences.is_empty()).then(|| sentences.join(" "))
    }

    /// Returns one line for people, without a full stop.
    pub fn describe(self) -> String {
        if !self.reading {
            return "commands cannot be confined here: that needs Linux 6.2 or later with Landlock"
                .to_owned();
        }
        let attempts = [
            (self.reading, "open keys"),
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
    fn a_gap_is_named_until_a_decoy_shows_that_it_is_closed() {
        let mut holds = Holds {
            reading: true,
            truncating: true,
            ..Holds::default()
        };
        let gaps = holds.gaps().unwrap();
        assert!(gaps.contains("ask systemd or Docker") && gaps.contains("signal"));
        (holds.services, holds.signals) = (true, true);
        let gaps = holds.gaps().unwrap();
        assert!(gaps.contains("any other socket") && !gaps.contains("signal"));
        holds.sockets = true;
        assert_eq!(holds.gaps(), None);
    }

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
            "a confined command cannot open keys or truncate keys, but on this kernel it can \
             connect to socket files and signal other programs"
        );
        (holds.sockets, holds.signals) = (true, true);
        assert_eq!(
            holds.describe(),
            "a confined command cannot open keys, truncate keys, connect to socket files or \
             signal other programs"
        );
    }
}
