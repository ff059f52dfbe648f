//! Takes the outputs out of a Jupyter notebook. They are often plots, and most of its bytes.

use git_quorum_team::changes::hazards::binaries::has_ending;
use serde_json::Value;

/// The most commas and opening brackets in a notebook that is parsed. Each can cost hundreds of
/// bytes, as a value or as indentation.
const MOST_SEPARATORS: usize = 500_000;

/// A notebook as reviewers read it.
pub(super) struct Notebook {
    /// Its JSON, without outputs and execution counts. `None` for an empty file.
    json: Option<Value>,
    pub had_outputs: bool,
}

pub(super) fn has_notebook_name(path: &[u8]) -> bool {
    has_ending(path, "ipynb")
}

impl Notebook {
    /// Parses a notebook or an empty file. Returns `None` for anything else, and if it has too many
    /// values.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        if bytes.is_empty() {
            return Some(Self {
                json: None,
                had_outputs: false,
            });
        }
        let separators = bytes.iter().filter(|it| matches!(it, b',' | b'[' | b'{'));
        if separators.count() > MOST_SEPARATORS {
            return None;
        }
        let mut json: Value = serde_json::from_slice(bytes).ok()?;
        let mut had_outputs = false;
        for cell in json.get_mut("cells")?.as_array_mut()? {
            let fields = cell.as_object_mut()?;
            fields.remove("execution_count");
            if let Some(outputs) = fields.remove("outputs") {
                had_outputs |= !outputs.as_array()?.is_empty();
            }
        }
        Some(Self {
            json: Some(json),
            had_outputs,
        })
    }

    /// Returns its JSON with one value on each line.
    pub(crate) fn text(&self) -> String {
        match &self.json {
            Some(json) => format!("{json:#}\n"),
            None => String::new(),
        }
    }
}
