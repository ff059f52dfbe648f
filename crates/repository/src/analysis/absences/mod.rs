//! How many members may be away while changes still land (`ledger-spec/duties.md`, "Absences").

use std::collections::BTreeMap;

use git_quorum_core::charter::ApprovalThreshold;
use git_quorum_core::charter::{Charter, Condition, Member, MemberName, RefPattern, Threshold};

use crate::wording::{and_more, counted, describe_scope};

/// How many narrower conditions are named.
const NAMED: usize = 3;

/// Returns how many members may be away, whoever they are, so that each of the others can still
/// land a change without an override. `None` if some member cannot, even with everybody present.
pub fn may_be_away(charter: &Charter) -> Option<usize> {
    let mut fewest = fewest_to_block_quorum(charter);
    for condition in charter.rules().conditions() {
        if is_for_every_change(charter, condition) {
            fewest = fewest.min(fewest_to_block(charter, condition));
        }
    }
    fewest.checked_sub(1)
}

/// Returns that figure in a sentence, followed by the narrower conditions that allow fewer.
pub fn describe_absences(charter: &Charter) -> String {
    let Some(away) = may_be_away(charter) else {
        return "Some members cannot get the approvals and checks that a change needs, even if \
                nobody is away."
            .to_owned();
    };
    let mut text = match away {
        0 => "No member may be away".to_owned(),
        _ => format!("{} may be away", counted(away, "member")),
    };
    let has_approval_rule = !charter.policy().approval.is_quorum();
    let mut tightest = None;
    let mut narrower = Vec::new();
    for condition in charter.rules().conditions() {
        let allowed = fewest_to_block(charter, condition).saturating_sub(1);
        let name = &condition.name;
        if allowed < away {
            let scope = describe_scope(condition);
            narrower.push(format!("{allowed} for {scope} (`{name}`)"));
        } else if allowed == away && is_for_every_change(charter, condition) {
            tightest = Some(name);
        }
    }
    match tightest {
        Some(name) if fewest_to_block_quorum(charter) > away + 1 => {
            text += &format!(", because so few can satisfy `{name}`.");
        }
        // That would also seem to be about members who only propose.
        _ if away == 0 && has_approval_rule => text.clear(),
        _ => text += " without holding up changes.",
    }
    if !narrower.is_empty() {
        let more = and_more(narrower.len().saturating_sub(NAMED));
        narrower.truncate(NAMED);
        text += &format!(" Some changes allow fewer: {}{more}.", narrower.join("; "));
    }
    if has_approval_rule {
        text += &format!(" {}", describe_absences_of_holders(charter));
    }
    text.trim_start().to_owned()
}

fn describe_absences_of_holders(charter: &Charter) -> String {
    let away = match spare_holders(charter, charter.approval_of_changes()) {
        0 => "If one of those who approve is away, some changes must wait.".to_owned(),
        count => format!("{count} of those who approve may be away."),
    };
    let keys = match spare_holders(charter, charter.approval_of_charters()) {
        0 => "If one of them loses a key, the team needs a recovery.".to_owned(),
        count => format!("{count} of them may lose a key without a recovery."),
    };
    format!("{away} {keys}")
}

/// Returns how many holders of a rule may be missing without blocking its approvals.
fn spare_holders<'a>(charter: &'a Charter, threshold: ApprovalThreshold<'a>) -> usize {
    fewest_to_block_approval(charter, threshold).saturating_sub(1)
}

/// Says which machines must run. They are also needed after their members have approved.
pub fn describe_machines(charter: &Charter) -> String {
    let Threshold { n, q, .. } = charter.threshold();
    let who = match charter.voters().next() {
        Some(voter) if n == 1 && charter.members().len() > 1 => voter.name.to_string(),
        _ => format!("{q} of {}", counted(n, "voter")),
    };
    let mut text =
        format!("Votes follow the last approval, so a change lands only while {who} can sync.");
    if charter.policy().overriders.is_some() {
        text += " An override replaces approvals, but not those votes.";
    }
    text
}

fn is_for_every_change(charter: &Charter, condition: &Condition) -> bool {
    let is_covered = |refs: &RefPattern| condition.refs.iter().any(|it| it.matches(refs.as_str()));
    !condition.charter
        && condition.paths.is_empty()
        && (condition.refs.is_empty() || charter.protected().iter().all(is_covered))
}

/// Returns the fewest absences that leave a change without its approvals or its votes.
fn fewest_to_block_quorum(charter: &Charter) -> usize {
    let to_block_votes = fewest_absences(charter, charter.threshold().q, |_, member| {
        member.vote.then_some(&member.name)
    });
    to_block_votes.min(fewest_to_block_approval(
        charter,
        charter.approval_of_changes(),
    ))
}

fn fewest_to_block_approval<'a>(charter: &'a Charter, threshold: ApprovalThreshold<'a>) -> usize {
    fewest_absences(charter, threshold.needed(), |author, member| {
        let counts = threshold.accepts(member, Some(&author.domain));
        counts.then_some(threshold.group_of(member))
    })
}

fn fewest_to_block(charter: &Charter, condition: &Condition) -> usize {
    fewest_absences(charter, condition.count, |author, member| {
        let counts = condition.accepts(member, Some(&author.domain));
        counts.then_some(&member.domain)
    })
}

/// Returns the fewest absences that leave some present author with fewer than `needed` groups, or
/// the number of members if none do. `group_of` says in which group a member counts for an author.
fn fewest_absences<'a>(
    charter: &'a Charter,
    needed: usize,
    group_of: impl Fn(&Member, &'a Member) -> Option<&'a MemberName>,
) -> usize {
    let mut fewest = charter.members().len();
    for author in charter.members() {
        let mut groups = BTreeMap::<_, usize>::new();
        for group in charter
            .members()
            .iter()
            .filter_map(|it| group_of(author, it))
        {
            *groups.entry(group).or_default() += 1;
        }
        let to_lose = (groups.len() + 1).saturating_sub(needed);
        // The author is present, so her group stays.
        if let Some(own) = group_of(author, author) {
            groups.remove(own);
        }
        let mut sizes = Vec::from_iter(groups.into_values());
        sizes.sort_unstable();
        if let Some(smallest) = sizes.get(..to_lose) {
            fewest = fewest.min(smallest.iter().sum());
        }
    }
    fewest
}
