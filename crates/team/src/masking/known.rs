//! Masks credentials of a known format: tokens, private keys, and the logins in addresses.

use std::ops::Range;

use super::MASK;
use super::addresses::logins_in;
use super::tokens::{Alphabet, tokens_in};

/// How the first line of a private key ends, in PEM, OpenSSH and OpenPGP.
const KEY_HEADERS: [&str; 2] = ["PRIVATE KEY-----", "PRIVATE KEY BLOCK-----"];

/// The lines of a private key have 64 or 70 characters, except for the last.
const SHORTEST_KEY_LINE: usize = 60;

/// Masks the credentials of known formats. Keeps all lines, because rules read the lines of a review.
pub(super) fn mask_known(text: &str) -> String {
    let mut masked = text.to_owned();
    for find in [private_keys_in, logins_in, tokens_in] {
        masked = hide(&masked, find(&masked));
    }
    masked
}

pub fn has_known_credential(text: &str) -> bool {
    mask_known(text) != text
}

/// Replaces each line of these parts of a text. The parts are ordered by their starts.
fn hide(text: &str, parts: Vec<Range<usize>>) -> String {
    let mut masked = String::new();
    let mut done = 0;
    for part in parts {
        // There is no gap before a part that begins inside the previous one.
        let (Some(gap), Some(secret)) = (text.get(done..part.start), text.get(part.clone())) else {
            continue;
        };
        masked += gap;
        masked += &Vec::from_iter(secret.split('\n').map(|_| MASK)).join("\n");
        done = part.end;
    }
    masked + text.get(done..).unwrap_or_default()
}

/// Returns where a text has the content of a private key. A header alone is no key.
pub(super) fn private_keys_in(text: &str) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    for (start, _) in text.match_indices("-----BEGIN ") {
        let (_, rest) = text.split_at(start);
        let block = rest.split("-----END ").next().unwrap_or_default();
        if !KEY_HEADERS.iter().any(|header| block.contains(header)) {
            continue;
        }
        let lines = key_lines(block);
        let (Some(first), Some(last)) = (lines.first(), lines.last()) else {
            continue;
        };
        // Without a footer, the writer's own words may follow the key.
        let has_footer = block.len() < rest.len();
        let end = if has_footer {
            block.trim_end().len()
        } else {
            last.end
        };
        found.push(start + first.start..start + end);
    }
    found
}

/// Returns where a text has long runs of Base64.
fn key_lines(text: &str) -> Vec<Range<usize>> {
    let mut lines = Vec::new();
    let mut start = 0;
    for piece in text.split_inclusive(|letter| !Alphabet::Base64.has(letter)) {
        let run = piece.trim_end_matches(|letter| !Alphabet::Base64.has(letter));
        if run.len() >= SHORTEST_KEY_LINE {
            lines.push(start..start + run.len());
        }
        start += piece.len();
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_loses_its_password_and_over_http_its_user_too() {
        for (text, masked) in [
            ("postgres://app:sesame@db/app", "postgres://app:***@db/app"),
            ("redis://:sesame@db:6379", "redis://:***@db:6379"),
            ("amqp://a:se/sa#me@h/v", "amqp://a:***@h/v"),
            ("smtp://a@b.org:se@same@h", "smtp://a@b.org:***@h"),
            ("(https://ann:sesame@h/x)", "(https://***@h/x)"),
            ("https://sesame:x-oauth-basic@h", "https://***@h"),
            (r"url:\nhttps://sesame@h", r"url:\nhttps://***@h"),
            ("https://sesame:@h", "https://***@h"),
            ("mysql://a:$esame1@h", "mysql://a:***@h"),
            (
                "docker://a:sesame@h/i@sha256:c5",
                "docker://a:***@h/i@sha256:c5",
            ),
            ("git+HTTPS://sesame@h é", "git+HTTPS://***@h é"),
        ] {
            assert_eq!(mask_known(text), masked);
            assert_eq!(mask_known(masked), masked);
        }
    }

    #[test]
    fn a_private_key_keeps_its_lines_and_the_words_around_it() {
        // The parts are joined here, so that no scanner takes this file for a leak.
        let label = ["OPENSSH PRIVATE", " KEY-----"].concat();
        let line = "b3Bl".repeat(17);
        let whole = format!("See\n-----BEGIN {label}\n{line}\nAB==\n-----END {label}\nRemove it.");
        let masked = format!("See\n-----BEGIN {label}\n***\n***\n-----END {label}\nRemove it.");
        assert_eq!(mask_known(&whole), masked);
        let cut = format!("-----BEGIN {label} {line} and so on");
        assert_eq!(
            mask_known(&cut),
            format!("-----BEGIN {label} *** and so on")
        );
        for harmless in [
            format!("Files that begin with -----BEGIN {label} are refused."),
            format!("-----BEGIN CERTIFICATE-----\n{line}\n-----END CERTIFICATE-----"),
        ] {
            assert_eq!(mask_known(&harmless), harmless);
        }
    }

    #[test]
    fn ordinary_references_stay_as_they_were_written() {
        for text in [
            "https://docs.google.com/document/d/1Qx7Lm2Vb9Rt4Kp8Zs3Yn6Hc1Jd5Wf0Ga_uE-oT2iB4/edit",
            "https://www.figma.com/design/q7Zp2Lx9Vb4Rt6Ym1Kd8Ws/App?node-id=1-2&t=Hn5Jc0Fg7Ue2",
            "https://a.sharepoint.com/:w:/g/EaB3dE5fG7hJ9kL1mN3pQ5rS7tU9vW1xY3zA5bC7dE9f?e=a@b",
            "https://lore.kernel.org/git/CAq7Zp2Lx9Vb4Rt6Ym1Kd8Ws3Hn5Jc0Fg7Ue2Ao@mail.example.org/",
            "Change-Id: I8a4c5dd04eadb2a5b45d747de0097a60d0907947",
            "SHA256:q7Zp2/Lx9Vb4Rt6Ym1Kd8+Ws3Hn5Jc0Fg7Ue2Ao4Bi6",
            "sha512-q7Zp2/Lx9Vb4Rt6Ym1Kd8+Ws3Hn5Jc0Fg7Ue2Aoq7Zp2/Lx9Vb4Rt6Ym1Kd8+Ws3Hn5Jc0Fg7Ue2Ao==",
            "<!--renovate-debug:eyJjcmVhdGVkSW5WZXIiOiIzNy4wLjMiLCJ1cGRhdGVkSW5WZXIiOiIzNy4wIn0=-->",
            "ASIA_PACIFIC_SOUTHEAST1, npm_config_cache_directory, glpat-rotation-for-all-groups",
            "ssh://alice@host/r, http://localhost:3000/@scope/a, http://[::1]/@a, http://h?to=a@b",
            "postgres://app:$PASSWORD@db, https://user:<token>@host:port/a@b, mysql://a:${PW}@h",
            "https://oauth2:$TOKEN@h, https://gitlab-ci-token:${CI_JOB_TOKEN}@h, https://$token@h",
            "https://$GH_TOKEN:x-oauth-basic@h, s3://app:$S3_KEY@h",
            "docker://alpine:3.19@sha256:c5b1261d6d3e, oci://h:5000/a/b:v1@sha256:c5b1261d6d3e",
            "See the FAQ.Then xai-grok-4-fast-reasoning, glc_context_create and gsk_render_node_ref",
        ] {
            assert_eq!(mask_known(text), text);
        }
    }

    /// Prints the lines that change, so that one can see whether they hold a credential.
    #[test]
    #[ignore = "needs a repository in MASKING_HISTORY"]
    fn hardly_any_commit_message_of_a_project_changes() {
        let Some(repository) = std::env::var_os("MASKING_HISTORY") else {
            return;
        };
        let log = std::process::Command::new("git")
            .current_dir(repository)
            .args(["log", "-10000", "-z", "--format=%B"])
            .output()
            .unwrap();
        assert!(log.status.success(), "{log:?}");
        let log = String::from_utf8_lossy(&log.stdout);
        let mut messages = Vec::from_iter(log.split_terminator('\0'));
        let total = messages.len();
        messages.retain(|message| mask_known(message) != *message);
        for message in &messages {
            let masked = mask_known(message);
            for (old, new) in message.lines().zip(masked.lines()) {
                if old != new {
                    println!("- {old}\n+ {new}");
                }
            }
        }
        println!("{} of {total} messages change", messages.len());
        assert!(messages.len() * 1000 <= total);
    }
}
