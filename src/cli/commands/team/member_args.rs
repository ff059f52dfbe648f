//! The members that `team new` is given: `NAME` or `NAME=KEY`.

use git_quorum_core::charter::{MemberName, PublicKey};
use git_quorum_repository::hint::{Hint, Rank};
use git_quorum_team::setup::team::Elsewhere;
use git_quorum_team::{Code, Error, Result, parse_name, pasted_key};

#[derive(Default)]
pub(super) struct Members {
    pub here: Vec<MemberName>,
    pub elsewhere: Vec<Elsewhere>,
}

impl Members {
    pub(crate) fn parse(arguments: &[String]) -> Result<Self> {
        let mut members = Self::default();
        let mut words = arguments.iter().map(|it| it.trim()).peekable();
        while let Some(word) = words.next() {
            let Some((before, mut text)) = word.split_once('=') else {
                members.here.push(parse_name(word)?);
                continue;
            };
            let name = parse_name(before.trim_matches(['"', '\'', '“', '‘', '`', ' ']))?;
            // Without quotes, the shell splits the line of a key into its type, digits and comment.
            if text.ends_with("ssh-ed25519")
                && let Some(digits) = words.next_if(|it| it.starts_with("AAAA"))
            {
                text = digits;
                words.next_if(|it| *it == name.as_str() || (it.contains('@') && !it.contains('=')));
                if let Some(unclear) = words.next_if(|it| !it.contains('=')) {
                    let message = format!(
                        "{unclear:?} could be a member, or a comment on the key of {name}."
                    );
                    let hint = format!("put quotes around the key: {name}='ssh-ed25519 ...'");
                    return Err(Error::new(Code::Usage, message).hint(hint));
                }
            }
            let key = pasted_key(text).map_err(|mut error| {
                error.message = format!("The key of {name} cannot be used. {}", error.message);
                let words = format!("take the line that this prints for {name}");
                let request = format!("git quorum join --as {name} --request");
                error.hint(Hint::after(&words, request).ranked(Rank::Usual))
            })?;
            members.elsewhere.push(Elsewhere { name, key });
        }
        Ok(members)
    }

    /// Adds the members that an option gives as `NAME` or `NAME=KEY`, and returns their names. A
    /// `NAME` may also be a member already.
    pub(crate) fn include(&mut self, words: &[String]) -> Result<Vec<MemberName>> {
        let mut names = Vec::new();
        for word in words {
            let given = Self::parse(std::slice::from_ref(word))?;
            for name in given.here {
                if !self.has(&name) {
                    self.here.push(name.clone());
                }
                names.push(name);
            }
            names.extend(given.elsewhere.iter().map(|it| it.name.clone()));
            self.elsewhere.extend(given.elsewhere);
        }
        Ok(names)
    }

    /// If all members have keys, the one with this clone's `own` key is here.
    pub(crate) fn find_own(&mut self, own: Option<PublicKey>) {
        if self.here.is_empty()
            && let Some(index) = self.elsewhere.iter().position(|it| Some(it.key) == own)
        {
            self.here.push(self.elsewhere.remove(index).name);
        }
    }

    fn has(&self, name: &MemberName) -> bool {
        self.here.contains(name) || self.elsewhere.iter().any(|it| it.name == *name)
    }

    /// Parses names that an option gives. Each must be one of these members.
    pub(crate) fn named(&self, words: &[String]) -> Result<Vec<MemberName>> {
        let mut names = Vec::new();
        for word in words {
            let name = parse_name(word)?;
            if !self.has(&name) {
                let message = format!("{name} is not among the members of the new team.");
                let hint = "name every member as an argument, also one that an option names";
                return Err(Error::new(Code::Usage, message).hint(hint));
            }
            names.push(name);
        }
        Ok(names)
    }
}
