//! Asks at a terminal which members are people. The audit tells their approvals from those of
//! programs.

use std::collections::BTreeSet;
use std::io;

use git_quorum_core::charter::MemberName;
use git_quorum_repository::wording::with_commas;

use super::{environment, shell};

/// Asks which of these members are people. Returns an empty set if no prompt is possible, so that
/// scripts never wait for input.
pub(crate) fn ask(members: &[MemberName]) -> BTreeSet<MemberName> {
    if members.is_empty() || shell::is_json() || !may_ask() {
        return BTreeSet::new();
    }
    let names = with_commas(members);
    eprintln!("Which members are people, not programs? The audit tells them apart.");
    loop {
        eprint!("Names of {names}, or \"all\", or nothing: ");
        let mut answer = String::new();
        // A closed terminal counts as an empty answer.
        if io::stdin().read_line(&mut answer).is_err() {
            return BTreeSet::new();
        }
        match people_in(&answer, members) {
            Ok(people) => return people,
            Err(word) => eprintln!("{word:?} is none of them."),
        }
    }
}

/// Whether there is a terminal, and Git's own setting permits questions.
fn may_ask() -> bool {
    let is_forbidden = std::env::var_os("GIT_TERMINAL_PROMPT").is_some_and(|value| value == "0");
    environment::has_terminal() && !is_forbidden
}

/// Reads the answer. Returns the first word that names no member as an error.
fn people_in<'a>(answer: &'a str, members: &[MemberName]) -> Result<BTreeSet<MemberName>, &'a str> {
    let mut people = BTreeSet::new();
    for word in answer.split([' ', ',', '\t', '\r', '\n']) {
        match members.iter().find(|member| member.as_str() == word) {
            Some(member) => {
                people.insert(member.clone());
            }
            None if word == "all" => people.extend(members.iter().cloned()),
            None if word.is_empty() => {}
            None => return Err(word),
        }
    }
    Ok(people)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_names_members_or_all_of_them() {
        let members = ["alice", "bob"].map(|name| name.parse::<MemberName>().unwrap());
        let people = |answer| people_in(answer, &members).map(|people| people.len());
        assert_eq!(people("all\n"), Ok(2));
        assert_eq!(people("bob, alice\r\n"), Ok(2));
        assert_eq!(people("bob"), Ok(1));
        assert_eq!(people("\n"), Ok(0));
        assert_eq!(people("bob eve"), Err("eve"));
    }
}
