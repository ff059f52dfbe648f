//! URIs in attestations: the place of a repository in the form that SPDX and SLSA use, and the
//! normal form that in-toto asks for (RFC 3986, section 6.2.2.1). Reads text only.

use git_quorum_forge_types::GitAddress;

/// Characters that a URI may contain as they are, beside letters and digits.
const PLAIN: &[u8] = b"-._~:/?#[]@!$&'()*+,;=";

/// Writes the address of a Git repository as a URI. Returns `None` for a relative path, and for an
/// address that only a remote helper understands.
pub fn repository_uri(address: &str) -> Option<String> {
    match GitAddress::parse(address) {
        GitAddress::Url(url) if url.is_ssh() => normal_uri(&format!("git+ssh://{}", url.rest)),
        // Two colons separate a remote helper from its address.
        GitAddress::Url(url) if !url.scheme.contains(':') => normal_uri(&format!("git+{address}")),
        GitAddress::Path(path) if path.starts_with('/') => {
            normal_uri(&format!("git+file://{}", escaped_path(path)))
        }
        GitAddress::Scp { authority, path } => scp_uri(authority, path),
        _ => None,
    }
}

fn scp_uri(authority: &str, path: &str) -> Option<String> {
    let is_ipv6 = authority.matches(':').count() > 1;
    let host = if is_ipv6 {
        authority.to_owned()
    } else {
        authority.replace(['[', ']'], "")
    };
    // ssh reads such a path from the home directory of the user. An address with a scheme says so
    // by a tilde.
    let directory = match path.chars().next()? {
        '/' => "",
        '~' => "/",
        _ => "/~/",
    };
    normal_uri(&format!(
        "git+ssh://{host}{directory}{}",
        escaped_path(path)
    ))
}

/// Returns a URI in normal form: the scheme and the host have lower-case letters, and other
/// characters than those of a URI are escaped. Returns `None` for a text without a scheme.
pub fn normal_uri(text: &str) -> Option<String> {
    let (scheme, rest) = text.trim().split_once(':')?;
    let is_scheme = scheme.starts_with(|first: char| first.is_ascii_alphabetic())
        && scheme
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte));
    if !is_scheme || rest.is_empty() {
        return None;
    }
    let scheme = scheme.to_ascii_lowercase();
    let Some(hierarchy) = rest.strip_prefix("//") else {
        return Some(format!("{scheme}:{}", escaped(rest)));
    };
    let end = hierarchy.find(['/', '?', '#']).unwrap_or(hierarchy.len());
    let (authority, path) = hierarchy.split_at(end);
    // Names of users can have capital letters that matter.
    let (user, host) = match authority.rsplit_once('@') {
        Some((user, host)) => (format!("{}@", escaped(user)), host),
        None => (String::new(), authority),
    };
    let host = escaped(&host.to_lowercase());
    Some(format!("{scheme}://{user}{host}{}", escaped(path)))
}

/// Escapes what a URI cannot contain. Keeps what is escaped already.
fn escaped(text: &str) -> String {
    let mut safe = String::with_capacity(text.len());
    let mut rest = text.as_bytes();
    while let [byte, after @ ..] = rest {
        rest = after;
        match (byte, after) {
            (b'%', [high, low, beyond @ ..])
                if high.is_ascii_hexdigit() && low.is_ascii_hexdigit() =>
            {
                let digits = [*high, *low].map(|digit| char::from(digit.to_ascii_uppercase()));
                safe.push('%');
                safe.extend(digits);
                rest = beyond;
            }
            (byte, _) if byte.is_ascii_alphanumeric() || PLAIN.contains(byte) => {
                safe.push(char::from(*byte));
            }
            (byte, _) => safe.push_str(&format!("%{byte:02X}")),
        }
    }
    safe
}

/// Escapes a path of a file system, in which `%`, `?` and `#` have no meaning.
fn escaped_path(path: &str) -> String {
    let plain = path.replace('%', "%25");
    escaped(&plain.replace('?', "%3F").replace('#', "%23"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_becomes_a_uri_in_normal_form() {
        for (address, uri) in [
            ("https://host/x.git", "git+https://host/x.git"),
            (
                "HTTPS://Git.Example.ORG/Team/X",
                "git+https://git.example.org/Team/X",
            ),
            ("https://host/a b%2fc", "git+https://host/a%20b%2Fc"),
            ("ssh://Bob@HOST:22/x", "git+ssh://Bob@host:22/x"),
            ("git+ssh://host/x", "git+ssh://host/x"),
            ("file:///srv/x y.git", "git+file:///srv/x%20y.git"),
            // ssh reads such a path from the home directory.
            ("git@Host:team/x.git", "git+ssh://git@host/~/team/x.git"),
            ("git@host:/srv/x.git", "git+ssh://git@host/srv/x.git"),
            ("host:~bob/x", "git+ssh://host/~bob/x"),
            ("git@[::1]:x", "git+ssh://git@[::1]/~/x"),
            ("[git@host:2222]:/x", "git+ssh://git@host:2222/x"),
            (
                "/srv/my 100% repo#1",
                "git+file:///srv/my%20100%25%20repo%231",
            ),
            ("/srv/gr\u{fc}n", "git+file:///srv/gr%C3%BCn"),
        ] {
            assert_eq!(repository_uri(address).as_deref(), Some(uri), "{address}");
        }
        for address in [
            "../x.git",
            "./a:b",
            "",
            "host:",
            "helper::https://host/x",
            "a::b",
        ] {
            assert_eq!(repository_uri(address), None, "{address}");
        }
    }

    #[test]
    fn a_text_without_a_scheme_is_no_uri() {
        let normal = |text| normal_uri(text);
        assert_eq!(normal("URN:x:Y z").as_deref(), Some("urn:x:Y%20z"));
        assert_eq!(
            normal("https://EXAMPLE.org").as_deref(),
            Some("https://example.org")
        );
        for text in ["", "example.org/x", "a b:c", "1a:b", "urn:"] {
            assert_eq!(normal(text), None, "{text}");
        }
    }
}
