//! Reads what a reviewer program printed. All of it is untrusted.

pub mod loose_json;

use std::collections::BTreeSet;

use git_quorum_repository::quote;
use git_quorum_repository::reader::to_text_lossy;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use self::loose_json::{after_reasoning, line_number, objects, prose, repaired, truth};
use crate::changes::discussion::finding_state::Mark;
use crate::changes::discussion::findings::Finding;
use crate::excerpt::clipped;

/// The largest answer, in bytes.
pub const ANSWER_BYTES: usize = 1 << 20;

/// The most bytes of findings that a review signs. The summary gets the rest of an entry's text.
const FINDINGS_BYTES: usize = 12_000;

/// The longest path, description, situation and summary that a review signs, in bytes.
const PART_BYTES: usize = 1_000;

/// How many findings a review calls fixed, and the longest reason in bytes.
const FIXED: (usize, usize) = (25, 100);

/// Why an output is no answer.
#[derive(Debug)]
pub struct Malformed {
    /// The cause in our own words.
    pub cause: String,
    /// The message of the JSON parser, if it has one. Untrusted.
    pub detail: String,
}

impl Malformed {
    fn new(cause: impl Into<String>) -> Self {
        Self {
            cause: cause.into(),
            detail: String::new(),
        }
    }
}

/// A well-formed answer.
///
/// The `schemars` attributes describe what a reviewer is asked for, and the `serde` attributes what
/// is accepted. A model writes the fields in this order, so it judges earlier findings first.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
pub struct Answer {
    #[serde(alias = "judgments")]
    #[schemars(with = "Vec<Judgement>")]
    judgements: Option<Vec<Judgement>>,
    words: Vec<String>,
    #[serde(default, deserialize_with = "prose")]
    pub summary: String,
    #[serde(deserialize_with = "list")]
    findings: Vec<RawFinding>,
    /// The model that answered, if the program says so.
    #[schemars(skip)]
    pub model: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
struct RawFinding {
    #[serde(deserialize_with = "truth")]
    blocking: bool,
    #[schemars(with = "String")]
    file: Option<String>,
    /// Models also write `"7"` and `"7-9"`.
    #[schemars(with = "u64")]
    line: Option<Value>,
    #[serde(deserialize_with = "prose")]
    what: String,
    #[serde(default, deserialize_with = "prose")]
    when: String,
}

/// Whether an earlier finding still holds.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[schemars(deny_unknown_fields)]
struct Judgement {
    #[serde(deserialize_with = "prose")]
    id: String,
    #[serde(deserialize_with = "truth")]
    holds: bool,
    #[serde(default, deserialize_with = "prose")]
    why: String,
}

impl Answer {
    /// Finds the answer in a program's output: the JSON object that repeats all `words`. Reasoning,
    /// log lines, a code fence, a tag and an introduction that ends with a colon may stand before it.
    ///
    /// Why the words choose: a program may echo the patch, and the patch may contain an answer.
    pub fn find(output: &[u8], words: &[String]) -> Result<Self, Malformed> {
        if output.len() > ANSWER_BYTES {
            let cause = format!("its answer has more than {ANSWER_BYTES} bytes");
            return Err(Malformed::new(cause));
        }
        let text = to_text_lossy(output);
        Self::find_in(&text, words).or_else(|failure| {
            // A repair is a guess, so it must not turn a `true` into a part of a text.
            let may_object = text.to_lowercase().contains("true");
            match Self::find_in(&repaired(&text), words) {
                Ok(answer) if answer.is_blocking() || !may_object => Ok(answer),
                _ => Err(failure),
            }
        })
    }

    fn find_in(text: &str, words: &[String]) -> Result<Self, Malformed> {
        let mut failure = Malformed::new(match text.trim() {
            "" => "it printed nothing",
            _ => "it printed no JSON object with `words`, broke it, or cut it off",
        });
        let text = after_reasoning(text);
        let mut found: Option<Self> = None;
        let mut after_answer = "";
        for (object, after) in objects(text) {
            match serde_json::from_str::<Self>(&object) {
                Ok(answer) if !answer.repeats(words) => {
                    failure = Malformed::new("its answer lacks a check word");
                }
                Ok(answer) if found.as_ref().is_some_and(|first| *first != answer) => {
                    return Err(Malformed::new("it gave two different answers"));
                }
                Ok(answer) => (found, after_answer) = (Some(answer), after),
                // A log line, or a finding inside an answer that is cut off.
                Err(_) if !has_answer(&object) => {}
                Err(error) => {
                    failure = Malformed {
                        cause: "its answer does not have the agreed form".to_owned(),
                        detail: error.to_string(),
                    };
                }
            }
        }
        let answer = found.ok_or(failure)?;
        // Otherwise a draft that approves could outlive a broken answer that rejects.
        let own_lines = text.lines().filter(|line| !line.starts_with(['+', '-']));
        let compact: String = own_lines.flat_map(str::split_whitespace).collect();
        let is_contradicted =
            compact.contains(r#""blocking":true"#) || begins_answer(after_answer, words);
        if !answer.is_blocking() && is_contradicted {
            return Err(Malformed::new("it gave two different answers"));
        }
        Ok(answer)
    }

    fn repeats(&self, words: &[String]) -> bool {
        let mut wanted = words.iter();
        wanted.all(|word| self.words.iter().any(|given| given.contains(word)))
    }

    pub fn is_blocking(&self) -> bool {
        self.findings.iter().any(|finding| finding.blocking)
    }

    /// Returns the findings, the blocking ones first, and each once. Their paths may be unprintable.
    pub fn findings(&self) -> Vec<Finding> {
        let (mut findings, mut seen) = (Vec::new(), BTreeSet::new());
        for raw in &self.findings {
            let mut what = one_line(&raw.what);
            let when = one_line(&raw.when);
            if !when.is_empty() {
                what = format!("{what} When: {when}");
            }
            let file = raw.file.as_deref().unwrap_or_default();
            findings.push(Finding {
                blocking: raw.blocking,
                file: clipped(quote::unquoted_path(file), PART_BYTES),
                line: raw.line.as_ref().and_then(line_number),
                what,
            });
        }
        findings.retain(|finding| seen.insert(finding.to_string()));
        findings.sort_by_key(|finding| !finding.blocking);
        findings
    }

    /// Returns whether a finding holds, and why. Of two judgements, the one that upholds it counts.
    fn judgement(&self, id: &str) -> Option<(bool, String)> {
        let all = self.judgements.iter().flatten();
        let own = all
            .filter(|it| it.id.to_lowercase().contains(id))
            .max_by_key(|it| it.holds)?;
        Some((own.holds, one_line(&own.why)))
    }

    /// Returns whether the answer says that an earlier finding still holds. If it names no such id, any
    /// judgement may mean that finding.
    pub fn upholds(&self, id: &str) -> bool {
        let upholds_any = self.judgements.iter().flatten().any(|it| it.holds);
        self.judgement(id).map_or(upholds_any, |(holds, _)| holds)
    }

    /// Returns a line for each of these findings that no longer holds.
    pub fn fixed(&self, ids: &[String]) -> String {
        let mut text = String::new();
        for id in ids.iter().take(FIXED.0) {
            if let Some((false, why)) = self.judgement(id) {
                text += &Mark::Fixed.line(id, &clipped(why, FIXED.1));
            }
        }
        text
    }

    /// Returns whether the reviewer still objects, and a line for each disputed finding. The first new
    /// blocking finding follows.
    pub fn on_dispute(&self, ids: &[String]) -> Result<(bool, String), Malformed> {
        let (mut objects, mut text) = (self.is_blocking(), String::new());
        for id in ids {
            let Some((holds, why)) = self.judgement(id).filter(|it| it.0 || !it.1.is_empty())
            else {
                return Err(Malformed::new("it does not judge findings, with reasons"));
            };
            objects |= holds;
            text += &if holds { Mark::Upheld } else { Mark::Refuted }.line(id, &why);
        }
        if let Some(new) = self.findings().iter().find(|it| it.blocking) {
            text += &one_line(&new.to_string());
        }
        Ok((objects, text))
    }
}

/// Reads the findings, which models also write as JSON inside a string.
fn list<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<RawFinding>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "findings, each with `blocking` and `what`")]
    enum Written {
        List(Vec<RawFinding>),
        Text(String),
    }
    match Written::deserialize(from)? {
        Written::List(findings) => Ok(findings),
        Written::Text(text) => serde_json::from_str(&text).map_err(serde::de::Error::custom),
    }
}

/// Returns whether a text has the field that marks an answer, well-formed or not.
pub fn has_answer(text: &str) -> bool {
    text.contains(r#""words""#)
}

/// Returns whether a text has a list of check words or of findings, as each attempt at an answer does.
fn begins_answer(text: &str, words: &[String]) -> bool {
    let compact = String::from_iter(text.split_whitespace()).replace('\'', "\"");
    compact.contains(r#""findings":[{"#)
        || words.iter().any(|it| compact.contains(&format!("[\"{it}")))
}

/// Returns a text as one printable line of a limited length.
pub fn one_line(text: &str) -> String {
    let words: Vec<_> = text.split_whitespace().collect();
    clipped(quote::line(&words.join(" ")), PART_BYTES)
}

/// Returns the text of a review: the findings that fit, and the summary.
pub fn signed_text(findings: &[Finding], summary: &str) -> String {
    format!("{}checked: {}", finding_lines(findings), one_line(summary))
}

/// Returns a line for each finding that fits into a review, and one that counts the others.
pub fn finding_lines(findings: &[Finding]) -> String {
    let mut text = String::new();
    for (index, finding) in findings.iter().enumerate() {
        let mut printable = finding.clone();
        printable.file = clipped(quote::line(&finding.file), PART_BYTES);
        let line = format!("{printable}\n");
        if text.len() + line.len() > FINDINGS_BYTES {
            text += &format!("and {} more findings\n", findings.len() - index);
            break;
        }
        text += &line;
    }
    text
}

/// Returns whether [`signed_text`] has left findings out.
pub fn is_cut(text: &str) -> bool {
    text.lines()
        .any(|it| it.starts_with("and ") && it.ends_with(" more findings"))
}

/// Returns whether a program's output rejects, and the text that a review would sign for it.
/// `None` if it is no result. For the fuzzer.
pub fn signed_text_of(output: &[u8], words: &[String]) -> Option<(bool, String)> {
    let answer = Answer::find(output, words).ok()?;
    let text = signed_text(&answer.findings(), &answer.summary);
    Some((answer.is_blocking(), text))
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, Instant};

    use super::*;

    const FINE: &str = r#"{"words":["w1","w2"],"summary":"All of it.","findings":[]}"#;
    const FAULT: &str = r#"{"words":["w2","w1"],"summary":"s","findings":[
        {"blocking":false,"file":"b","line":0,"what":"Style."},
        {"blocking":true,"file":"a","line":7,"what":"It\ncrashes.\u001b","when":"No input."}]}"#;

    fn read(output: impl AsRef<[u8]>) -> Result<(bool, String), String> {
        let words = ["w1".to_owned(), "w2".to_owned()];
        Answer::find(output.as_ref(), &words).map_err(|failure| failure.cause)?;
        Ok(signed_text_of(output.as_ref(), &words).unwrap())
    }

    #[test]
    fn a_blocking_finding_rejects_and_comes_first() {
        let text = "blocking: a:7: It crashes.\\u{1b} When: No input.\nnote: b: Style.\nchecked: s";
        assert_eq!(read(FAULT), Ok((true, text.to_owned())));
    }

    #[test]
    fn a_repeated_finding_is_signed_once_and_its_path_is_printable() {
        let note = r#"{"blocking":false,"file":"\"a\\342\\200\\214\"","what":"Style."}"#;
        let (_, text) = read(FINE.replace("[]", &format!("[{note},{note}]"))).unwrap();
        assert_eq!(text, "note: a\\u{200c}: Style.\nchecked: All of it.");
    }

    #[test]
    fn log_lines_fences_and_encodings_around_an_answer_do_no_harm() {
        let utf16 = [0xfeff].into_iter().chain(FINE.encode_utf16());
        for output in [
            format!("loading\n{{\"level\":\"info\"}}\n{FINE}\ndone").into_bytes(),
            format!("Here it is:\r\n```json\r\n  {FINE}\r\n```\r\n").into_bytes(),
            format!("+{FAULT:?}\n{FINE}").into_bytes(),
            format!("\u{feff}{FINE}\n{FINE}").into_bytes(),
            format!("Here is my review: {FINE}\nThe words were w1 and w2.").into_bytes(),
            format!("```json {FINE}```").into_bytes(),
            format!("{FINE}{FINE}").into_bytes(),
            format!("<answer>{FINE}</answer>").into_bytes(),
            FINE.replace("All of", "All\nof").into_bytes(),
            [b"caf\xe9\n", FINE.as_bytes()].concat(),
            utf16.flat_map(u16::to_le_bytes).collect(),
        ] {
            assert_eq!(read(output), Ok((false, "checked: All of it.".to_owned())));
        }
    }

    #[test]
    fn anything_but_one_well_formed_answer_is_no_result() {
        let broken = FAULT.replace("\"line\":7", "\"line\":\"seven\"");
        for (output, cause) in [
            (" \n".to_owned(), "nothing"),
            ("Looks good to me.".to_owned(), "no JSON"),
            (format!("+{FINE}"), "no JSON"),
            (FINE.replace('}', ""), "no JSON"),
            (FAULT.replace("]}", ""), "cut it off"),
            (FINE.replace(",\"w2\"", ""), "check word"),
            (FINE.replace(",\"findings\":[]", ""), "form"),
            (FINE.replace("[]", "null"), "form"),
            (FAULT.replace("true", "\"yes\""), "form"),
            (FAULT.replace("]}", "],\"findings\":[]}"), "form"),
            (format!("{FINE}\n{FAULT}"), "two different"),
            (format!("{FINE}\n{broken}"), "two different"),
            (
                format!("{FINE}\n{}", &FAULT[..FAULT.len() - 9]),
                "two different",
            ),
            (format!("{FINE} {FAULT}"), "two different"),
            (format!("{FINE}\n- Correction: {FAULT}"), "two different"),
            (format!("{FINE}\n{}", &FAULT[..20]), "two different"),
            (
                format!("{FINE}\n{}", FAULT.replace('"', "'")),
                "two different",
            ),
            (
                format!("{FINE}\n{}", FAULT.replace("true", "\"true\"")),
                "two different",
            ),
            (format!("Without the bug I would say {FINE}"), "no JSON"),
            (FINE.to_owned() + &" ".repeat(ANSWER_BYTES), "more than"),
        ] {
            let result = read(&output);
            assert!(result.clone().unwrap_err().contains(cause), "{result:?}");
        }
    }

    #[test]
    fn an_envelope_voids_no_review_unless_it_says_more() {
        for answer in [FINE, FAULT] {
            let wrapped = format!(r#"{{"ok":true,"result":{answer}}}"#);
            assert_eq!(read(&wrapped), Ok(read(answer).unwrap()));
            for more in [r#""ok":false"#, r#""bugs":["a"]"#] {
                assert!(read(wrapped.replace(r#""ok":true"#, more)).is_err());
            }
            assert!(read(wrapped.replace("result", "draft")).is_err());
        }
    }

    #[test]
    fn findings_after_an_approval_are_not_lost() {
        let more = r#"{"findings": [{"blocking":false,"what":"Style."}]}"#;
        assert!(read(format!("{FINE}\n{more}")).is_err());
    }

    #[test]
    fn only_the_answer_after_the_reasoning_counts() {
        let quoting = FAULT.replace("No input.", "<think> and </think>");
        let draft = FAULT.replace("crashes", "fails");
        for (reasoning, answer) in [
            (&*draft, FAULT),
            (FINE, FAULT),
            (FINE, &quoting),
            (FAULT, FINE),
            (r#"Is it "blocking": true? No."#, FINE),
        ] {
            let output = format!("\n<think>\n{reasoning}\n</think>{answer}");
            assert_eq!(read(&output), Ok(read(answer).unwrap()), "{output}");
        }
    }

    #[test]
    fn neither_a_draft_nor_a_quoted_tag_makes_an_approval() {
        let quoting = FAULT.replace("No input.", "</think>");
        for output in [
            format!("<think>\n{FINE}\n"),
            format!("<think>\n{FINE}\n</think>"),
            format!("<think>\n{FINE}\n</think>\nI reject it."),
            format!("<thinking>{FINE}</thinking>\nI reject it."),
            format!("<think></think>\n{quoting}\n{FINE}"),
            format!("{quoting}\n{FINE}"),
            format!("+<think>\n{FAULT}\n+</think>\n{FINE}"),
        ] {
            let cause = read(&output).unwrap_err();
            assert!(!cause.contains("nothing"), "{output}");
        }
    }

    #[test]
    fn a_note_without_a_file_voids_no_rejection() {
        for field in [r#""file":null,"#, ""] {
            let (is_blocking, text) = read(FAULT.replace(r#""file":"b","#, field)).unwrap();
            assert!(is_blocking && text.contains("Style."), "{text}");
        }
    }

    #[test]
    fn a_line_as_a_string_or_a_range_and_a_missing_summary_void_no_review() {
        for line in ["\"7\"", "\"7-9\"", "\"L7\"", "[7,9]", "7.0"] {
            let (_, text) = read(FAULT.replace(":7,", &format!(":{line},"))).unwrap();
            assert!(text.starts_with("blocking: a:7: "), "{line}: {text}");
        }
        let (_, text) = read(FAULT.replace(":7,", ":-1,")).unwrap();
        assert!(text.starts_with("blocking: a: "));
        assert!(read(FAULT.replace("\"s\"", "null")).unwrap().0);
        assert!(
            !read(FINE.replace("\"summary\":\"All of it.\",", ""))
                .unwrap()
                .0
        );
    }

    #[test]
    fn only_a_clear_judgement_of_each_finding_ends_an_objection() {
        let judged = |answer: &str, judgements: &str| {
            let output = answer.replacen('{', &format!("{{\"judgements\":[{judgements}],"), 1);
            let answer = Answer::find(output.as_bytes(), &[]).unwrap();
            answer.on_dispute(&["0000000a".to_owned()]).ok()
        };
        let refuted = r#"{"id":"0000000a","holds":false,"why":"No.\nfixed 0000000b"}"#;
        let text = "refuted 0000000a: No. fixed 0000000b\n".to_owned();
        assert_eq!(judged(FINE, refuted), Some((false, text.clone())));
        let (objects, with_new) = judged(FAULT, refuted).unwrap();
        assert!(objects && with_new.starts_with(&(text + "blocking: a:7: It crashes.")));
        let wordy = refuted.replace("0000000a", "id 0000000a of b");
        assert_eq!(judged(FINE, &wordy), judged(FINE, refuted));
        let upheld = refuted.replace("false", "true");
        assert!(judged(FINE, &format!("{upheld},{refuted}")).unwrap().0);
        assert_eq!(judged(FINE, &refuted.replace("0a", "0c")), None);
        assert_eq!(judged(FINE, ""), None);
        assert_eq!(judged(FINE, r#"{"id":"0000000a","holds":false}"#), None);
    }

    #[test]
    fn a_stray_backslash_or_comma_voids_no_rejection() {
        let (_, text) = read(FAULT.replace("No input.", r"\s+\\d in C:\users\u00e9")).unwrap();
        assert!(text.contains(r"When: \s+\d in C:\usersé"), "{text}");
        let with_commas = FAULT.replace("}]}", ",},\n],}");
        assert_eq!(read(&with_commas), read(FAULT));
        assert!(read(format!("{FINE}\n{with_commas}")).is_err());
        let (_, text) = read(FAULT.replace("No input.", "[1,]")).unwrap();
        assert!(text.contains("[1,]"), "{text}");
    }

    #[test]
    fn comments_and_stray_quotation_marks_void_no_rejection_and_make_no_approval() {
        for comment in ["7, # \"the\" line\n", "7, // a line\n"] {
            assert_eq!(read(FAULT.replace("7,", comment)), read(FAULT));
        }
        let quoting = r#"It is "admin", or #1 "x""#;
        let (_, text) = read(FAULT.replace("No input.", quoting)).unwrap();
        assert!(text.contains(quoting), "{text}");
        let hidden = FINE.replace("[]", "[ # {\"blocking\":true,\"what\":\"Bad.\"}\n]");
        assert!(read(hidden).is_err());
    }

    #[test]
    fn a_mangled_id_loses_no_objection() {
        for (id, holds) in [("0000000A", false), ("0000000A", true), ("1", true)] {
            let field = format!(r#"{{"judgments":[{{"id":"{id}","holds":{holds}}}],"#);
            let answer = Answer::find(FINE.replace('{', &field).as_bytes(), &[]).unwrap();
            assert_eq!(answer.upholds("0000000a"), holds);
            assert_eq!(answer.fixed(&["0000000a".to_owned()]).is_empty(), holds);
        }
    }

    #[test]
    fn findings_inside_a_string_count_if_they_are_a_whole_list() {
        let list = r#"[{"blocking":true,"what":"Bad."}]"#;
        assert!(read(FINE.replace("[]", &format!("{list:?}"))).unwrap().0);
        assert!(read(FINE.replace("[]", r#""none""#)).is_err());
    }

    #[test]
    fn a_list_or_an_object_in_place_of_a_text_voids_no_review() {
        let output = FAULT
            .replace(r#""No input.""#, r#"["No input","No file"]"#)
            .replace("true", r#""true""#)
            .replace(r#""s""#, r#"{"read":2}"#);
        let (is_blocking, text) = read(output).unwrap();
        assert!(is_blocking && text.contains("When: No input; No file\n"));
        assert!(text.ends_with(r#"checked: {"read":2}"#));
    }

    #[test]
    #[ignore = "takes long"]
    fn deep_nesting_and_long_repetitions_are_no_result_and_stall_no_review() {
        // All inputs together take a few seconds, and minutes if a step is quadratic.
        let deadline = Instant::now() + Duration::from_secs(60);
        for piece in [
            "[", "{\"a\":[", "{\n", "{}", "{\"\n", "\" ", ", ", "\\", "#",
        ] {
            let repeated = piece.repeat((ANSWER_BYTES - FINE.len()) / piece.len());
            let output = FINE.replace("[]}", &format!("[{repeated}"));
            let (sender, receiver) = std::sync::mpsc::channel();
            std::thread::spawn(move || sender.send(read(output)));
            let result = receiver.recv_timeout(deadline.saturating_duration_since(Instant::now()));
            assert!(result.expect(piece).unwrap_err().contains("no JSON"));
        }
    }

    #[test]
    fn the_text_of_a_huge_answer_fits_an_entry_and_keeps_the_blocking_finding() {
        let long = "é\u{202e}".repeat(400);
        let mut notes = "[".to_owned();
        for line in 1..=100 {
            let note = serde_json::json!({
                "blocking": false, "file": long, "line": line, "what": long, "when": long
            });
            notes += &format!("{note},");
        }
        let (is_blocking, text) = read(FAULT.replace("[\n", &notes)).unwrap();
        assert!(is_blocking && text.starts_with("blocking: a:7: "));
        assert!(
            text.len() <= git_quorum_core::ledger::limits::TEXT_BYTES
                && text.contains("more findings")
        );
    }
}
