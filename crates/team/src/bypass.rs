//! A move of a protected ref past the gate, and the ways out.

use git_quorum_core::charter::RefName;
use git_quorum_core::id::{EntryId, Oid};
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;

/// A protected ref with a value that nobody decided. Nothing lands until a decision starts there.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Bypass {
    /// The ref.
    pub name: RefName,
    /// The value that was decided last. `None` if a deletion was.
    pub decided: Option<Oid>,
    /// The value that the ref has. `None` if it is absent.
    pub found: Option<Oid>,
    /// Whether both values are commits, and the ref's value does not contain the decided one.
    pub lacks_decided: bool,
    /// A decision that does not count as approved, and that going back to `decided` would bring in.
    pub doubted: Option<EntryId>,
    /// The change id of an open proposal that ratifies or undoes the move.
    pub proposal: Option<EntryId>,
}

impl Bypass {
    /// Says what has happened to the ref.
    pub fn sentence(&self) -> String {
        let name = &self.name;
        match self.found {
            Some(found) => format!("{name} is at {}, which NOBODY DECIDED.", found.short()),
            None => format!("{name} was deleted, which NOBODY DECIDED."),
        }
    }

    /// Says how the members deal with the move, in a line for each way.
    pub fn ways_out(&self) -> String {
        if let Some(proposal) = self.proposal {
            let id = proposal.short();
            return format!("Proposal {id} deals with that: git quorum show {id}");
        }
        let onto = shell_word(self.name.as_str());
        let ratify = format!(
            "To keep it, commit on top of it: git quorum propose --onto {onto} --ratify -m TITLE"
        );
        if let Some(decision) = self.doubted {
            return format!(
                "Do not go back to the value that was decided last: decision {} on the way there \
                 differs from what was approved, or could not be compared with it.\n{ratify}",
                decision.short()
            );
        }
        let undo = match self.decided {
            Some(decided) => format!(
                "git quorum propose {} --onto {onto} --rewrite -m TITLE",
                decided.short()
            ),
            None => format!("git quorum propose --delete --onto {onto} -m TITLE"),
        };
        let keep = match (self.decided, self.found) {
            (_, None) => String::new(),
            (Some(decided), _) if self.lacks_decided => format!(
                "To keep it and what was decided: git quorum propose {} --onto {onto} --merge --ratify -m TITLE\n",
                decided.short()
            ),
            _ => format!("{ratify}\n"),
        };
        let loss = match self.found {
            Some(_) => "\nUndoing it DROPS the commits that nobody decided.",
            None => "",
        };
        format!("{keep}To undo it: {undo}{loss}")
    }

    pub(crate) fn hint(&self) -> Hint {
        Hint::both(self.ways_out(), "git quorum verify")
    }
}
