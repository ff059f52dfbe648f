//! Who wrote a change (`ledger-spec/records.md`, section 6).

use std::collections::BTreeSet;

use git_quorum_audit::authors::Authors;
use git_quorum_core::charter::MemberName;
use git_quorum_core::consensus::Tally;
use git_quorum_core::id::EntryId;

use super::commits::Commits;
use super::record::ChangeRecord;
use super::testimony::Testimony;
use crate::Result;
use crate::changes::forge::request::is_web_address;
use crate::changes::messages::notice_format::Observation;
use crate::changes::versions::notices::claim_of;
use crate::changes::workspace::squash_text::Message;
use crate::evidence::merges::commits::RequestFact;

/// The trailers with which agents and people take credit.
const CREDITS: [&str; 3] = ["Co-authored-by", "Assisted-by", "Generated-by"];

/// The most co-authors in a record.
const CO_AUTHORS: usize = 16;

/// Sets the author, the branch and the request of a record.
pub(super) fn add_author(
    record: &mut ChangeRecord,
    testimony: &Testimony<'_>,
    observation: Option<&Observation>,
) {
    let Testimony { tally, facts, .. } = *testimony;
    let proposer = &facts.proposer.name;
    match (tally.named_request(facts.proposal), observation) {
        (None, _) => {
            record.author = proposer.to_string();
            let claim = claim_of(tally, facts.proposal).unwrap_or_default();
            record.branch = claim.branch.map(str::to_owned);
            record.program = claim.program.map(str::to_owned);
        }
        (Some(_), Some(seen)) => {
            record.author.clone_from(&seen.author.login);
            record.author_account = Some(seen.author.id.clone());
            record.branch.clone_from(&seen.branch);
        }
        (Some(named), None) if testimony.witnesses.confirm(&[proposer]) => {
            record.author.clone_from(&named.login);
            record.author_account = Some(named.account.as_str().to_owned());
        }
        (Some(named), None) => record.author = format!("{} (according to {proposer})", named.login),
    }
    // Any member can bind a local change to a request, so the observation comes first.
    record.request = match observation {
        Some(seen) => Some(RequestFact {
            number: seen.number,
            author: record.author.clone(),
            url: is_web_address(&seen.url).then(|| seen.url.clone()),
        }),
        None => RequestFact::of(tally, facts.proposal),
    };
}

/// Adds what the commits of a change in direct mode show about its authors.
pub(super) fn add_authors_of_commits(
    record: &mut ChangeRecord,
    tally: &Tally,
    commits: &dyn Commits,
    id: EntryId,
) -> Result<()> {
    if tally.is_for_forge(id) {
        return Ok(());
    }
    record.sources = commits.sources(tally, id)?;
    record.further_authors = authors_of(record, tally, id).besides_proposer();
    // A new ref has no commits of its own.
    if let Some(first) = tally.ref_change(tally.first_version(id))
        && let Some((from, to)) = first.from.zip(first.to)
    {
        record.git_authors = commits.authors(Some(from), to)?;
    }
    Ok(())
}

pub(super) fn authors_of<'a>(
    record: &'a ChangeRecord,
    tally: &'a Tally,
    id: EntryId,
) -> Authors<'a> {
    Authors {
        tally,
        change: id,
        sources: &record.sources,
    }
}

/// Returns whether the author line of a commit has exactly the name of a change's proposer. An agent's
/// worktree has its own name, but keeps its owner's address.
pub(super) fn names_proposer(author: &str, proposer: &str) -> bool {
    author.split('<').next().map(str::trim) == Some(proposer)
}

/// Returns whether the author line of a commit seems to name a member: as its name or the local part
/// of its address, or as a word of those. The number of a new key does not count.
pub(super) fn names_member(author: &str, member: &MemberName) -> bool {
    let (stem, _) = MemberName::split_number(member.as_str());
    let (name, address) = author.split_once('<').unwrap_or((author, ""));
    let local_part = address.split(['@', '>']).next().unwrap_or_default();
    [name.trim(), local_part].into_iter().any(|text| {
        let mut words = text.split(|c: char| !c.is_alphanumeric()).chain([text]);
        words.any(|it| it.eq_ignore_ascii_case(stem))
    })
}

/// Returns the author that the commit of a record names. A tool is the author of a renewal's merge,
/// so the first version counts if it is here.
pub(super) fn git_author(
    tally: &Tally,
    commits: &dyn Commits,
    record: &ChangeRecord,
) -> Option<String> {
    let proposed = match record.change_id {
        Some(id) if !tally.is_for_forge(id) => tally.ref_change(id)?.to,
        _ => None,
    };
    let head = proposed
        .into_iter()
        .chain(record.commit)
        .find_map(|it| commits.head(it).ok())?;
    Some(head.author)
}

/// Returns the names in the trailers of the commits that a record stands for.
pub(super) fn co_authors(
    tally: &Tally,
    commits: &dyn Commits,
    record: &ChangeRecord,
) -> Vec<String> {
    let Some(commit) = record.commit else {
        return Vec::new();
    };
    let from = match record.proposal.and_then(|id| tally.ref_change(id)) {
        Some(change) if change.to == Some(commit) => change.from,
        _ => None,
    };
    let mut messages = commits.messages(from, commit);
    for rebased in record.merge().into_iter().flat_map(|it| &it.intermediate) {
        messages.extend(commits.messages(None, *rebased));
    }
    let names = BTreeSet::from_iter(messages.iter().flat_map(|it| credited_in(it)));
    names.into_iter().take(CO_AUTHORS).collect()
}

fn credited_in(message: &str) -> Vec<String> {
    let mut names = Vec::new();
    for footer in Message::parse(message).body.footers {
        let (key, person) = footer.parts();
        let name = person.split(['<', '\n']).next().unwrap_or_default().trim();
        if CREDITS.iter().any(|it| it.eq_ignore_ascii_case(key)) && !name.is_empty() {
            names.push(name.to_owned());
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_git_author_names_a_member_by_a_whole_word_of_its_name_or_address() {
        let ann = "ann-2".parse().unwrap();
        for author in ["Ann Lee <a@x.org>", "A. Lee <7+ann@x.org>", "ann <>"] {
            assert!(names_member(author, &ann), "{author}");
        }
        for author in ["Joanna <anna@x.org>", "Ben <ben@ann.org>", ""] {
            assert!(!names_member(author, &ann), "{author}");
        }
    }

    #[test]
    fn an_agent_with_its_owners_address_is_known_by_its_name() {
        assert!(names_proposer("coder <ann@x.org>", "coder"));
        assert!(!names_proposer("Ann Lee <coder@x.org>", "coder"));
    }

    #[test]
    fn only_trailers_name_co_authors() {
        let trailers =
            "Fix\n\nCo-Authored-By: Agent 4 <a@example.org>\nFixes: 7\nAssisted-by: bot\n";
        assert_eq!(credited_in(trailers), ["Agent 4", "bot"]);
        for other in [
            "Co-authored-by: a title",
            "Fix\n\nCo-authored-by: quoted\n\nis what it wrote.",
            "Fix\n\nCo-authored-by: <a@example.org>",
        ] {
            assert!(credited_in(other).is_empty(), "{other}");
        }
    }
}
