//! Applies `--maintainer` and `--remove-maintainer` to the settings of a panel.

use git_quorum_core::charter::Charter;
use git_quorum_forge::{self as api, Account, Answer, Forge};
use git_quorum_repository::quote;
use git_quorum_repository::wording::with_and;
use git_quorum_team::{Error, Note, Result};
use toml_edit::{Array, InlineTable, value};

use super::access::forge_error;
use super::connection::Connection;
use crate::start::document::{Document, MAINTAINERS, PULL_REQUESTS};
use crate::start::guarded_paths;
use crate::start::request::{RequestOptions, names_account, usage};

/// What an owner agrees to when she names a maintainer.
pub(crate) const TRUST: &str = "Maintainers sign nothing, so you trust the forge, and every agent \
                                that uses a maintainer's account.";

/// How to keep the panel's account apart from the maintainers.
pub const OWN_ACCOUNT_ADVICE: &str = "create an account for the panel, give it write \
                                             access, and pass its token: git quorum start \
                                             --token-file FILE";

/// Changes the list of a panel that logs in as `forge` does.
pub(super) fn apply(
    document: &mut Document,
    options: &RequestOptions,
    forge: Option<&Connection>,
) -> Result<()> {
    edit(document, options, forge)?;
    let listed = document.maintainers();
    if let Some(own) = forge.and_then(|it| it.access.own_account_among(&listed)) {
        let message = format!(
            "{} cannot be both a maintainer and the account of the panel's token, because the \
             panel's posts would count as a maintainer's.",
            quote::line(&own.login)
        );
        return Err(usage(message, OWN_ACCOUNT_ADVICE));
    }
    Ok(())
}

/// Changes the list. Without the forge, it can only remove those whom the settings name.
pub(crate) fn edit(
    document: &mut Document,
    options: &RequestOptions,
    forge: Option<&Connection>,
) -> Result<()> {
    let mut listed = document.maintainers();
    let mut removed = Vec::new();
    for name in &options.removed_maintainers {
        removed.push(find_listed(&listed, name, forge.map(|it| &*it.api))?);
    }
    listed.retain(|it| !removed.contains(&it.id));
    for login in &options.maintainers {
        let Some(forge) = forge else {
            let message = "Only the forge can tell which account a login names.";
            return Err(usage(message, "add --pull-requests"));
        };
        add(&mut listed, find_writer(&*forge.api, login)?)?;
    }
    if listed != document.maintainers() {
        store(document, &listed)?;
    }
    Ok(())
}

/// Says so if the charter leaves the maintainers nothing to approve.
pub(crate) fn note_on_charter(document: &Document, charter: &Charter) -> Option<Note> {
    if document.maintainers().is_empty() || guarded_paths::are_divided(charter) {
        return None;
    }
    let warning = "A maintainer's approval meets no requirement, because the charter has your own \
                   rule for the files of CI and agents. To see it: git quorum charter show";
    Some(Note::Install(warning.to_owned()))
}

/// Returns the id of a maintainer. The stored login comes first, because the account may be gone.
fn find_listed(listed: &[Account], name: &str, forge: Option<&dyn Forge>) -> Result<String> {
    if let Some(stored) = listed.iter().find(|it| names_account(name, it)) {
        return Ok(stored.id.clone());
    }
    if let Some(forge) = forge
        && let Some(renamed) = look_up(forge, name)?
        && listed.iter().any(|it| it.id == renamed.id)
    {
        return Ok(renamed.id);
    }
    Err(not_listed(listed, name))
}

fn not_listed(listed: &[Account], name: &str) -> Error {
    let logins = match listed {
        [] => "none".to_owned(),
        _ => with_and(listed.iter().map(|it| &it.login)),
    };
    let message = format!("{name} is not a maintainer. The settings list {logins}.");
    usage(quote::line(&message), "correct --remove-maintainer")
}

fn find_writer(forge: &dyn Forge, login: &str) -> Result<Account> {
    let shown = quote::line(login);
    let Some(account) = look_up(forge, login)? else {
        let message = format!("The forge has no account {shown}, or hides it from the token.");
        return Err(usage(message, "give --maintainer the login of a person"));
    };
    let failed = |error| forge_error(&format!("ask whether {login} may write"), &error);
    // On a public forge, a mistyped login is usually a stranger's.
    if forge.may_write(&account).map_err(failed)? == Answer::No {
        let message = format!("{shown} has no write access, which a maintainer needs.");
        return Err(usage(
            message,
            "check the login, or grant that access first",
        ));
    }
    Ok(account)
}

fn look_up(forge: &dyn Forge, login: &str) -> Result<Option<Account>> {
    match forge.account_named(login) {
        Ok(account) => Ok(Some(account)),
        Err(api::Error::NotFound) => Ok(None),
        Err(error) => Err(forge_error(&format!("look up {login}"), &error)),
    }
}

/// Adds an account, or notes its new login.
fn add(listed: &mut Vec<Account>, new: Account) -> Result<()> {
    // A script that repeats its options must not trust whoever has taken over a login.
    let had_login = |it: &Account| it.id != new.id && it.login.eq_ignore_ascii_case(&new.login);
    if listed.iter().any(had_login) {
        let login = quote::line(&new.login);
        let message = format!("The login {login} has passed from a maintainer to another account.");
        let next = format!("if you mean the new account, add: --remove-maintainer {login}");
        return Err(usage(message, &next));
    }
    match listed.iter_mut().find(|it| it.id == new.id) {
        Some(known) => *known = new,
        None => listed.push(new),
    }
    Ok(())
}

fn store(document: &mut Document, listed: &[Account]) -> Result<()> {
    let table = document.table(&[PULL_REQUESTS])?;
    if listed.is_empty() {
        table.remove(MAINTAINERS);
        return Ok(());
    }
    let entry = |it: &Account| InlineTable::from_iter([("id", &it.id), ("login", &it.login)]);
    table.insert(
        MAINTAINERS,
        value(Array::from_iter(listed.iter().map(entry))),
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::service::state::PanelHome;

    fn account(id: &str, login: &str) -> Account {
        Account {
            id: id.to_owned(),
            login: login.to_owned(),
        }
    }

    fn without(names: &[&str]) -> Result<Vec<Account>> {
        let mut document = Document::parse(None, &PanelHome("panel".into()))?;
        store(&mut document, &[account("12", "bea"), account("7", "carl")])?;
        let options = RequestOptions {
            removed_maintainers: names.iter().map(ToString::to_string).collect(),
            ..RequestOptions::default()
        };
        apply(&mut document, &options, None)?;
        Ok(document.maintainers())
    }

    #[test]
    fn a_maintainer_is_removed_without_the_forge_and_a_typo_is_an_error() {
        assert_eq!(without(&["BEA", "bea"]).unwrap(), [account("7", "carl")]);
        assert_eq!(without(&["12", "carl"]).unwrap(), []);
        assert_eq!(
            without(&["bae"]).unwrap_err().message,
            "bae is not a maintainer. The settings list bea and carl."
        );
    }

    #[test]
    fn authority_follows_the_account_and_not_its_login() {
        let mut listed = vec![account("12", "bea")];
        assert!(add(&mut listed, account("13", "Bea")).is_err());
        add(&mut listed, account("12", "beatrice")).unwrap();
        assert_eq!(listed, [account("12", "beatrice")]);
    }
}
