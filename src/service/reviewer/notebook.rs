//! Takes the outputs out of a Jupyter notebook. They are often plots, and most of its bytes.

use serde_json::Value;

use super::binaries::has_ending;

/// A notebook as reviewers read it.
pub(super) struct Notebook {
    /// Its JSON, without outputs and execution counts.
    pub text: String,
    pub had_outputs: bool,
}

pub(super) fn has_notebook_name(path: &[u8]) -> bool {
    has_ending(path, "ipynb")
}

impl Notebook {
    /// Parses a notebook. An empty file stays empty. Returns `None` for anything else.
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        if bytes.is_empty() {
            return Some(Self {
                text: String::new(),
                had_outputs: false,
            });
        }
        let mut notebook: Value = serde_json::from_slice(bytes).ok()?;
        let mut had_outputs = false;
        for cell in notebook.get_mut("cells")?.as_array_mut()? {
            let fields = cell.as_object_mut()?;
            fields.remove("execution_count");
            if let Some(outputs) = fields.remove("outputs") {
                had_outputs |= !outputs.as_array()?.is_empty();
            }
        }
        Some(Self {
            text: format!("{notebook:#}\n"),
            had_outputs,
        })
    }
}
