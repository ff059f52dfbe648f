//! `git quorum charter rotate`: proposes another key for a member.

use super::edit_args::{EditArgs, propose};
pub(crate) use super::propose::DATA;
use git_quorum_core::charter::MemberName;
use git_quorum_team::charter::edit::CharterEdit;
use git_quorum_team::{parse_name, pasted_key};

use crate::cli::CommandResult;
use crate::cli::table::Examples;

/// Propose a new key for a member whose key was lost or stolen.
///
/// A name belongs to one key for ever, so the member gets a new name too. Everything else stays:
/// vote, roles, kind, domain, and the rules that name the member.
///
/// `git quorum join --as NAME --request --new-key` gives the member this command, ready to run.
#[derive(Debug, clap::Args)]
pub(crate) struct RotateArgs {
    /// The member.
    name: String,
    /// The new public key: a file, or the line that the file holds.
    #[arg(value_name = "KEY", required = true)]
    public: Vec<String>,
    /// The new name [default: the old name with the next number, as alice-2].
    #[arg(long, value_name = "NAME")]
    new_name: Option<String>,
    #[command(flatten)]
    edit: EditArgs,
}

pub(crate) const EXAMPLES: Examples = &[(
    "git quorum charter rotate dave new.pub",
    "Replace dave's lost key. His new name is dave-2.",
)];

pub(crate) fn run(args: RotateArgs) -> CommandResult {
    let member = parse_name(&args.name)?;
    let name = match &args.new_name {
        Some(name) => parse_name(name)?,
        None => parse_name(&next_name(&args.name))?,
    };
    let key = pasted_key(&args.public.join(" "))?;
    propose(CharterEdit::Rotate { member, name, key }, args.edit)
}

/// The name with the next number: dave, dave-2, dave-3.
fn next_name(name: &str) -> String {
    let (stem, number) = MemberName::split_number(name);
    match number.and_then(|number| number.checked_add(1)) {
        Some(next) => format!("{stem}-{next}"),
        None => format!("{name}-2"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_name_has_the_next_number() {
        assert_eq!(next_name("dave"), "dave-2");
        assert_eq!(next_name("dave-2"), "dave-3");
        assert_eq!(next_name("team-a"), "team-a-2");
    }
}
