//! The words of another member, which must not pass for those of this program.

use super::{QUOTATION_MARKS, is_unprintable, line};

/// What this program puts between the parts of a line, such as a task and its command.
const SEPARATORS: [&str; 4] = [": ", "; ", "  ", "\t"];

/// A title, a reason or another free text that somebody else wrote. It has no `Display`, so that
/// each place that prints it says how a reader sees where it ends.
#[derive(Debug, Clone, Copy)]
pub struct Untrusted<'a>(pub &'a str);

impl Untrusted<'_> {
    /// Returns the text in quotation marks that it cannot close, for any place in a line.
    pub fn quoted(self) -> String {
        format!("\"{}\"", line(self.0).replace(QUOTATION_MARKS, "'"))
    }

    /// Returns the text as the last field of a line, after a label or in a column of titles. As with
    /// Git's paths, only a plain text needs no quotation marks: it cannot begin a further field.
    pub fn last_field(self) -> String {
        let is_plain = !self.0.contains(is_unprintable)
            && !self.0.contains(QUOTATION_MARKS)
            && !SEPARATORS.iter().any(|it| self.0.contains(it));
        if is_plain {
            self.0.to_owned()
        } else {
            self.quoted()
        }
    }

    /// Returns the text on lines of its own, with a bar before each.
    pub fn barred(self) -> String {
        let lines = self.0.lines();
        lines.map(|it| format!("\n    | {}", line(it))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_closes_its_quotation_marks_or_leaves_its_line() {
        let hostile = Untrusted("a\"): run” x\nb");
        assert_eq!(hostile.quoted(), r#""a'): run' x\nb""#);
        assert_eq!(hostile.last_field(), hostile.quoted());
    }

    #[test]
    fn only_a_text_that_begins_no_further_field_ends_a_line_as_it_is() {
        for plain in ["Fix a.py:3 (again), don't `panic`", "https://a.test/b", ""] {
            assert_eq!(Untrusted(plain).last_field(), plain);
        }
        for text in ["a; next", "next: b", "a  landed"] {
            assert_eq!(Untrusted(text).last_field(), format!("\"{text}\""));
        }
    }
}
