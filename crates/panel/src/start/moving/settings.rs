//! Adapts the settings of a moved panel to its machine, without the owner's key
//! (`ledger-spec/steps.md`, "Signed settings").

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use git_quorum_team::Result;
use git_quorum_team::file::replace;
use toml_edit::visit_mut::{self, VisitMut};
use toml_edit::{Formatted, Item, KeyMut};

use super::claim::signer_of;
use crate::service::state::portable::{COMMANDS, OF_MACHINE, OF_TESTER};
use crate::service::state::{Move, PanelHome, SignedSettings};
use crate::start::copies::named_in;
use crate::start::document::{Document, TESTER};
use crate::start::environment::{is_recorded, variables};
use crate::start::owner;
use crate::start::request::Site;

/// Returns whether a panel has moved here, and the owner's key has not.
pub(crate) fn lacks_owner_key(site: &Site<'_>, panel: &PanelHome) -> Result<bool> {
    Ok(Move::read(panel)?.is_some() && !owner::file_of(site, panel)?.exists())
}

/// Returns the settings with the paths and variables of this shell. `copies` has the new path of
/// each copied file, by its old one.
pub(crate) fn adapt(
    site: &Site<'_>,
    (panel, signed): (&PanelHome, &SignedSettings),
    copies: BTreeMap<PathBuf, String>,
) -> Result<Document> {
    let mut document = Document::parse(Some(signed.text()), panel)?;
    let path = variables(site).into_iter().find(|it| it.0 == "PATH");
    let mut relocation = Relocation {
        copies,
        path: path.map(|it| it.1).unwrap_or_default(),
        is_command: false,
    };
    relocation.visit_table_mut(document.table(&[])?);

    // Recording also adds the defaults of newer versions, which only the owner may sign.
    let mut recorded = document.clone();
    let environment = recorded.table(&["environment"])?;
    environment.retain(|name, _| !is_recorded(name));
    recorded.record_environment(site)?;
    let mut tables = vec![(&[][..], &OF_MACHINE[..])];
    if document.tool_settings(site)?.is_some() {
        tables.push((&["testers", TESTER], &OF_TESTER));
    }
    for (table, names) in tables {
        for name in names {
            if let Some(item) = recorded.table(table)?.remove(name) {
                document.table(table)?.insert(name, item);
            }
        }
    }
    Ok(document)
}

/// Writes adapted settings, and signs them with the panel's own key.
pub(crate) fn save(
    site: &Site<'_>,
    (panel, signed): (&PanelHome, &SignedSettings),
    document: &Document,
) -> Result<()> {
    let text = document.text();
    let copies = named_in(site, &text)?;
    replace(&panel.settings(), text.as_bytes())?;
    signed.write_adapted(&panel.settings(), &text, copies, &signer_of(panel)?)
}

/// Corrects the paths in settings.
struct Relocation {
    copies: BTreeMap<PathBuf, String>,
    /// Where a file of a command is looked for if this machine lacks it at its old path.
    path: String,
    /// Whether the visited setting is a command.
    is_command: bool,
}

impl Relocation {
    /// Returns `None` if a path stays as it is.
    fn new_path(&self, old: &Path) -> Option<String> {
        if let Some(copy) = self.copies.get(old) {
            return Some(copy.clone());
        }
        if !self.is_command || !old.is_absolute() || old.exists() {
            return None;
        }
        let name = old.file_name()?;
        let mut candidates = self.path.split(':').map(|it| Path::new(it).join(name));
        let found = candidates.find(|it| it.is_absolute() && it.is_file())?;
        Some(found.display().to_string())
    }
}

impl VisitMut for Relocation {
    fn visit_table_like_kv_mut(&mut self, key: KeyMut<'_>, node: &mut Item) {
        self.is_command = COMMANDS.contains(&key.get());
        visit_mut::visit_table_like_kv_mut(self, key, node);
    }

    fn visit_string_mut(&mut self, node: &mut Formatted<String>) {
        if let Some(path) = self.new_path(Path::new(node.value())) {
            let decor = node.decor().clone();
            *node = Formatted::new(path);
            *node.decor_mut() = decor;
        }
    }
}
