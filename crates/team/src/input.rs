//! Names, keys and numbers, as callers give them.

use std::path::Path;

use git_quorum_core::charter::{KeyError, MemberName, NameError, PublicKey};
use git_quorum_core::ledger::Dag;
use git_quorum_repository::hint::Hint;
use git_quorum_repository::quote::shell_word;
use git_quorum_repository::repo::Repo;
use git_quorum_repository::signer::read_public;

use crate::Code;
use crate::error::{Error, Result};
use crate::hints;

/// Parses the name of a member.
pub fn parse_name(text: &str) -> Result<MemberName> {
    text.parse()
        .map_err(|e: NameError| Error::new(Code::BadName, e.to_string()))
}

/// Parses a public key as a `.pub` file holds it. A comment is allowed.
pub(crate) fn parse_key(text: &str) -> Result<PublicKey> {
    let words: Vec<_> = text.split_whitespace().take(2).collect();
    let key = words.join(" ").parse();
    key.map_err(|error: KeyError| {
        let shown: String = text.chars().take(100).collect();
        Error::new(Code::Key, format!("{shown:?}: {error}."))
    })
}

/// Reads a public key from a file, and checks that a charter may list it.
pub fn public_key(path: &Path) -> Result<PublicKey> {
    let bytes = read_public(path)?;
    PublicKey::admit(bytes).map_err(|e| Error::new(Code::Key, format!("{}: {e}.", path.display())))
}

/// Parses a name, which must have entries here or be in a charter. Otherwise a misspelled name
/// would look like a member without entries.
pub(crate) fn known_author(dag: &Dag, typed: &str) -> Result<MemberName> {
    let name = parse_name(typed)?;
    if dag.authors().any(|author| *author == name) {
        return Ok(name);
    }
    for (_, entry) in dag.entries() {
        if let Some(node) = dag.charter(entry.charter)
            && node.charter.member(&name).is_some()
        {
            return Ok(name);
        }
    }
    let message = format!("No member {name} is known here.");
    Err(Error::new(Code::NoSuchMember, message).hint(hints::show_charter()))
}

/// Reads a number from Git's settings.
pub(crate) fn number_in_settings(repo: &Repo, key: &'static str, default: usize) -> Result<usize> {
    let Some(text) = repo.config(key)? else {
        return Ok(default);
    };
    text.trim().parse().map_err(|_| {
        let message = format!("{key} must be a number, and is {text:?}.");
        let value = default.to_string();
        Error::new(Code::BadInput, message).hint(Hint::command(format!(
            "git config {key} {}",
            shell_word(&value)
        )))
    })
}
