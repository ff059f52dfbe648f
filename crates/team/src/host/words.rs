//! A command of the user, as an option or a file of settings has it.

use serde::Deserialize;

/// Words that only a shell understands.
const OPERATORS: [&str; 8] = ["|", "||", "&", "&&", ";", "<", ">", ">>"];

/// A program and its arguments. No shell reads them.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "Written")]
pub struct Words {
    pub program: String,
    pub args: Vec<String>,
}

#[derive(Deserialize)]
#[serde(untagged, expecting = "a command: one string, or a list of strings")]
enum Written {
    Line(String),
    List(Vec<String>),
}

impl TryFrom<Written> for Words {
    type Error = &'static str;

    fn try_from(written: Written) -> Result<Self, Self::Error> {
        let mut words = match written {
            Written::List(words) => words.into_iter(),
            Written::Line(line) => {
                let words = shlex::split(&line).ok_or("a quotation mark is not closed")?;
                if words.iter().any(|word| OPERATORS.contains(&word.as_str())) {
                    return Err("no shell runs this command, so put it into a script");
                }
                words.into_iter()
            }
        };
        Ok(Self {
            program: words.next().ok_or("the command is empty")?,
            args: words.collect(),
        })
    }
}

impl Words {
    /// Returns a command from one of our own tables.
    pub(crate) fn of_row(row: &[&str]) -> Self {
        let mut words = row.iter().map(ToString::to_string);
        Self {
            program: words.next().unwrap_or_default(),
            args: words.collect(),
        }
    }
}

impl std::str::FromStr for Words {
    type Err = &'static str;

    fn from_str(line: &str) -> Result<Self, Self::Err> {
        Written::Line(line.to_owned()).try_into()
    }
}
