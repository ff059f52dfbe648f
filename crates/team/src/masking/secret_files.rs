//! The files in which tools keep secrets that have no known format, such as passwords.

/// How the paths of such files end, in whole names. `docs/reference/masking.md` lists them.
const PATHS: [&str; 13] = [
    ".aws/credentials",
    ".cargo/credentials.toml",
    ".dev.vars",
    ".env",
    ".git-credentials",
    ".netrc",
    ".pgpass",
    ".pypirc",
    ".streamlit/secrets.toml",
    ".vault-token",
    "_netrc",
    "config/master.key",
    "terraform.tfstate",
];

/// The words after such a name that make it an example, a template, or an encrypted copy.
const HARMLESS: &str = "default defaults demo dist example examples j2 sample schema template tmpl \
                        tpl age asc enc encrypted gpg sops vault";

/// Returns whether a file has a well-known name for secrets. A name also counts with further endings,
/// as in `.env.local` and `terraform.tfstate.backup`.
pub(crate) fn has_name_for_secrets(path: &[u8]) -> bool {
    let rooted = format!("/{}", String::from_utf8_lossy(path).to_ascii_lowercase());
    PATHS.iter().any(|known| {
        let Some((directory, endings)) = rooted.rsplit_once(known) else {
            return false;
        };
        let mut words = endings.split(['.', '-', '_']);
        directory.ends_with('/')
            && words.next() == Some("")
            && !endings.contains('/')
            && !words.any(|word| HARMLESS.split(' ').any(|harmless| harmless == word))
    })
}

/// Returns whether a file has more than comments and names without values.
pub(crate) fn has_values(text: &str) -> bool {
    text.lines().any(|line| {
        let value = line.split_once('=').map_or(line, |(_, value)| value);
        !line.trim_start().starts_with('#') && value.contains(char::is_alphanumeric)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_counts_with_its_variants_but_not_as_an_example() {
        let secret = ".env api/.env .ENV .env.local .env.production.local .env-prod .env_old \
                      .netrc home/.aws/credentials config/master.key infra/terraform.tfstate.backup";
        for path in secret.split(' ') {
            assert!(has_name_for_secrets(path.as_bytes()), "{path}");
        }
        let harmless = ".env.example .env.production.sample .env.dist .env-template .env.vault \
                        .envrc .environment env example.env .env/pyvenv.cfg src/credentials master.key";
        for path in harmless.split(' ') {
            assert!(!has_name_for_secrets(path.as_bytes()), "{path}");
        }
    }

    #[test]
    fn a_file_without_values_has_no_secrets() {
        assert!(!has_values("# KEY=abc\r\n\r\nKEY=\r\nPW=\"\"\r\n"));
    }
}
