//! The output of a reviewer program, whose prompt had the check words `w1` and `w2`.

use git_quorum_core::ledger::limits;
use git_quorum_repository::repo::is_unprintable;
use git_quorum_team::reviewer_answer::signed_text_of;

/// An entry can hold the text of each verdict, and the text begins with a blocking finding if and
/// only if the verdict rejects. No output has a verdict for words that it cannot know.
pub fn check(input: &[u8]) {
    let unknown = ["w1".to_owned(), "\0".repeat(input.len() + 1)];
    assert_eq!(signed_text_of(input, &unknown), None);

    let words = ["w1".to_owned(), "w2".to_owned()];
    let Some((rejects, text)) = signed_text_of(input, &words) else {
        return;
    };
    assert!(text.len() <= limits::TEXT_BYTES);
    assert!(!text.replace(['\n', '\t'], "").contains(is_unprintable));
    assert_eq!(text.starts_with("blocking: "), rejects);
    assert!(rejects || !text.contains("\nblocking: "));
    assert!(text.lines().last().unwrap().starts_with("checked: "));
}

pub fn seeds() -> Vec<Vec<u8>> {
    let finding = r#"{"blocking":true,"file":"a.py","line":7,"what":"It\ncrashes.","when":"Now."}"#;
    let answer = format!(r#"{{"words":["w1","w2"],"summary":"Read.","findings":[{finding}]}}"#);
    let note = answer.replace("true", "false");
    let fenced = format!("log\n{{\"level\":1}}\n```json\n{note}\n```\n");
    let both = format!("{note}\n{answer}");
    [answer, note, fenced, both].map(String::into_bytes).into()
}
