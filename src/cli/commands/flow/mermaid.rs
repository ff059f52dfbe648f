//! The choreography as a flowchart of Mermaid, which forges draw in Markdown.

use git_quorum_team::charter::flow::FlowView;

use crate::cli::texts::flow::{deed, terms};

/// Returns the chart. The steps of the member that was asked about have a thick frame.
pub(crate) fn diagram(view: &FlowView) -> String {
    let mut lines = vec!["flowchart LR".to_owned(), "start([a change])".to_owned()];
    for (place, step) in view.steps.iter().enumerate() {
        let mut label = vec![format!("{}: {}", step.name, deed(step))];
        label.extend(terms(step));
        let label_lines: Vec<_> = label.iter().map(|line| escaped(line)).collect();
        lines.push(format!("s{place}[\"{}\"]", label_lines.join("<br>")));
        if step.after.is_empty() {
            lines.push(format!("start --> s{place}"));
        }
        for (earlier, other) in view.steps.iter().enumerate() {
            if step.after.contains(&other.name) {
                lines.push(format!("s{earlier} --> s{place}"));
            }
        }
        if let Some(part) = &view.part
            && step.by.contains(&part.member)
        {
            lines.push(format!("style s{place} stroke-width:4px"));
        }
    }
    lines.join("\n    ") + "\n"
}

/// Writes each character that could be markup as an entity of Mermaid. Members write patterns and
/// commands.
fn escaped(text: &str) -> String {
    let mut safe = String::new();
    for c in text.chars() {
        if c.is_ascii_alphanumeric() || " ,.:/-'".contains(c) {
            safe.push(c);
        } else {
            safe += &format!("#{};", u32::from(c));
        }
    }
    safe
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_cannot_leave_its_label() {
        assert_eq!(
            escaped("a\"]\n<b>`#x;"),
            "a#34;#93;#10;#60;b#62;#96;#35;x#59;"
        );
    }
}
