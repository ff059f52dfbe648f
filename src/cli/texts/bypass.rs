//! Moves of protected refs that nobody decided: the ways out.

use git_quorum_repository::quote::shell_word;
use git_quorum_team::Bypass;

/// Says what has happened to the ref.
pub fn sentence(bypass: &Bypass) -> String {
    let name = &bypass.name;
    match bypass.found {
        Some(found) => format!("{name} is at {}, which NOBODY DECIDED.", found.short()),
        None => format!("{name} was deleted, which NOBODY DECIDED."),
    }
}

/// Says how the members deal with the move, in a line for each way.
pub fn ways_out(bypass: &Bypass) -> String {
    if let Some(proposal) = bypass.proposal {
        let id = proposal.short();
        return format!("Proposal {id} deals with that: git quorum show {id}");
    }
    let onto = shell_word(bypass.name.as_str());
    let undo = match bypass.decided {
        Some(decided) => format!(
            "git quorum propose {} --onto {onto} --rewrite -m TITLE",
            decided.short()
        ),
        None => format!("git quorum propose --delete --onto {onto} -m TITLE"),
    };
    let keep = match (bypass.decided, bypass.found) {
        (_, None) => String::new(),
        (Some(decided), _) if bypass.lacks_decided => format!(
            "To keep it and what was decided: git quorum propose {} --onto {onto} --merge --ratify -m TITLE\n",
            decided.short()
        ),
        _ => format!(
            "To keep it, commit on top of it: git quorum propose --onto {onto} --ratify -m TITLE\n"
        ),
    };
    let loss = match bypass.found {
        Some(_) => "\nUndoing it DROPS the commits that nobody decided.",
        None => "",
    };
    format!("{keep}To undo it: {undo}{loss}")
}
