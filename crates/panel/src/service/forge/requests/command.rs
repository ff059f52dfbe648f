//! The commands that people give on the page of a request.

use git_quorum_forge::{Account, Answer, Post, PostKind, text};

use super::near_miss::is_near_miss;
use super::verb::{PREFIX, Verb};

/// How many commands of one post are read.
const PER_POST: usize = 5;

/// Gitea keeps only about 200 characters of a comment as it was written. It cannot show an edit
/// further down that was made in the same second.
const START_CHARS: usize = 180;

/// A command, which need not be valid. Its texts are untrusted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Command {
    /// `None` if the first word is none that the panel knows.
    pub verb: Option<Verb>,
    /// In lower case. It is empty for a verb that takes none.
    pub code: String,
    pub why: String,
    pub author: Account,
    pub may_write: Answer,
    pub place: Place,
    /// The id of its post, and its position among the commands there.
    pub post: u64,
    index: usize,
    pub url: String,
    /// Whether its post is a plain comment that somebody has edited.
    pub is_edited: bool,
    /// Whether its verb and its code are within the first [`START_CHARS`] of its post.
    pub is_near_start: bool,
}

/// The kind of post that has a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Place {
    Comment,
    Review,
    Reply,
}

impl Place {
    /// Ledgers and markers hold these words.
    pub(crate) fn word(self) -> &'static str {
        match self {
            Self::Comment => "Comment",
            Self::Review => "Review",
            Self::Reply => "Reply",
        }
    }
}

impl Command {
    /// Returns the commands of a post, as yet without what only the forge can tell.
    pub(crate) fn all_in(post: &Post) -> Vec<Self> {
        let mut commands = Self::all_in_part(post, &post.body);
        let start = String::from_iter(post.body.chars().take(START_CHARS));
        for (command, early) in commands.iter_mut().zip(Self::all_in_part(post, &start)) {
            command.is_near_start = early.verb == command.verb && early.code == command.code;
        }
        if commands.is_empty() && is_near_miss(&post.body) {
            commands.push(Self::parse(post, 0, ""));
        }
        commands
    }

    /// Names the command within its request.
    pub(crate) fn key(&self) -> String {
        format!("{}-{}-{}", self.place.word(), self.post, self.index)
    }

    fn all_in_part(post: &Post, body: &str) -> Vec<Self> {
        let texts = text::commands(body, PREFIX);
        let read = texts.iter().take(PER_POST).enumerate();
        read.map(|(index, text)| Self::parse(post, index, text))
            .collect()
    }

    fn parse(post: &Post, index: usize, text: &str) -> Self {
        let (word, rest) = first_word(text);
        let verb = Verb::ALL.into_iter().find(|it| it.word() == word);
        let (code, why) = match verb {
            None | Some(Verb::Dispute) => (String::new(), rest),
            Some(_) => first_word(rest.trim_start()),
        };
        Self {
            verb,
            code,
            why: without_trailer(why, verb),
            author: post.author.clone(),
            may_write: Answer::Unknown,
            place: match post.kind {
                PostKind::Comment => Place::Comment,
                PostKind::Review { .. } => Place::Review,
                _ => Place::Reply,
            },
            post: post.id,
            index,
            url: post.url.clone(),
            is_edited: false,
            is_near_start: false,
        }
    }
}

/// Cuts off what a mail program or a bot has appended, because a reason is signed and published.
/// Only a dispute goes on after the command's paragraph, and it may quote its evidence.
fn without_trailer(why: &str, verb: Option<Verb>) -> String {
    let mut own = Vec::new();
    let mut lines = why.lines().peekable();
    while let Some(line) = lines.next() {
        // A mail program wraps "On DATE, NAME wrote:" if it is long.
        let wrapped = lines.peek().filter(|it| !it.starts_with("On "));
        let introduces_mail = line.starts_with("On ")
            && (line.ends_with("wrote:") || wrapped.is_some_and(|it| it.ends_with("wrote:")));
        let is_separator =
            line == "-- " || line.starts_with("_____") || line.starts_with("-----Original");
        // The first line is the rest of the command's own line.
        let ends_paragraph = (line.trim().is_empty() && !own.is_empty())
            || line.trim_end() == "--"
            || line.trim_start().starts_with('>')
            || line.trim_start().starts_with("<!--");
        if is_separator || introduces_mail || (ends_paragraph && verb != Some(Verb::Dispute)) {
            break;
        }
        own.push(line);
    }
    own.join("\n").trim().to_owned()
}

/// Returns the first word in lower case and without punctuation around it, and the rest.
fn first_word(text: &str) -> (String, &str) {
    let (word, rest) = text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()));
    let bare = word.trim_matches(|it: char| it.is_ascii_punctuation());
    (bare.to_lowercase(), rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_dispute_goes_on_after_its_paragraph_and_never_into_a_quoted_mail() {
        let mail = "\r\n \r\nBea, 555 0100\r\n\r\n________________\r\nFrom: Ann";
        for (command, why) in [
            ("accept 1234abcd We fix\r\nit later.", "We fix\nit later."),
            ("dismiss 1234abcd\r\nIt is fine.", "It is fine."),
            ("waive 1234abcd Flaky.\r\n--\r\nBea", "Flaky."),
            ("waive 1234abcd", ""),
            ("dispute No.", "No.\n \nBea, 555 0100"),
        ] {
            let mut post = Post::default();
            post.body = format!("/quorum {command}{mail}");
            assert_eq!(Command::all_in(&post)[0].why, why, "{command}");
        }
    }
}
