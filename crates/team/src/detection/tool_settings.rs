//! The registries, proxies and toolchain versions of the owner, without her logins.
//!
//! Code that nobody has read gets these. So only listed settings pass, and a doubtful one does not.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::path::Path;

use git_quorum_repository::quote;
use serde::Deserialize;

use super::patterns::{lines_of, matches, table, words};
use crate::Result;
use crate::host::Host;
use crate::host::toolchains::in_home;
use crate::masking::is_name_of_secret;

/// Some registries have a token in the path of their address. No name is as long, in bytes.
const TOKEN_BYTES: usize = 16;

#[derive(Deserialize)]
struct Table {
    variables: Vec<String>,
    logins: Vec<String>,
    files: Vec<Files>,
}

#[derive(Deserialize)]
struct Files {
    paths: Vec<String>,
    keys: String,
}

/// What the tests get of the settings of the owner's tools.
#[derive(Debug, Default)]
pub struct ToolSettings {
    pub variables: BTreeMap<String, String>,
    /// The text for each path in the home of a job.
    pub home: BTreeMap<String, String>,
    /// The variables and files that may have a login which the tests do not get.
    pub left_out: BTreeSet<String>,
}

impl ToolSettings {
    /// Reads her variables and files. `secrets` are the variables that she has given to the tests.
    pub fn read(host: &Host, secrets: &[String]) -> Result<Self> {
        let table: Table = table(include_str!("tool_settings.toml"))?;
        let mut found = Self::default();
        for (name, value) in &host.environment {
            let name = name.to_string_lossy().into_owned();
            if secrets.contains(&name) {
                continue;
            }
            if table.logins.iter().any(|it| matches(it, &name)) {
                found.left_out.insert(name);
            } else if table.variables.iter().any(|it| matches(it, &name))
                && let Some(value) = found.without_login(&name, &value.to_string_lossy())
            {
                found.variables.insert(name, value);
            }
        }
        for Files { paths, keys } in &table.files {
            for path in paths {
                found.add_file(host, path, keys, secrets);
            }
        }
        Ok(found)
    }

    /// Adds the toolchain that `rustup override` has chosen for her clone. A job runs elsewhere.
    pub fn add_rustup_override(&mut self, host: &Host, clone: &Path) {
        // Without a file that can be read, rustup has no overrides either.
        let file = in_home(host, ".rustup/settings.toml");
        let text = file.and_then(|it| std::fs::read_to_string(it).ok());
        let settings = text.and_then(|it| it.parse::<toml::Table>().ok());
        let overrides = settings.as_ref().and_then(|it| it.get("overrides"));
        let mut chosen = clone
            .ancestors()
            .filter_map(|it| overrides?.get(it.to_str()?)?.as_str());
        if let Some(toolchain) = chosen.next() {
            let variable = self.variables.entry("RUSTUP_TOOLCHAIN".to_owned());
            variable.or_insert(toolchain.to_owned());
        }
    }

    fn add_file(&mut self, host: &Host, path: &str, keys: &str, secrets: &[String]) {
        let Some(file) = in_home(host, path) else {
            return;
        };
        let source = quote::path(&file);
        let text = match std::fs::read(&file) {
            Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
            Err(error) if error.kind() == ErrorKind::NotFound => return,
            Err(_) => {
                self.left_out.insert(source);
                return;
            }
        };
        let kept = if path.ends_with(".xml") {
            self.maven_settings(&source, &text, keys)
        } else {
            self.kept_lines(&source, &lines_of(path, &text), keys, secrets)
        };
        if kept.lines().any(|line| !line.starts_with('[')) {
            self.home.insert(path.to_owned(), kept);
        }
    }

    /// Returns the headings, and the settings with these keys.
    fn kept_lines(
        &mut self,
        file: &str,
        lines: &[String],
        keys: &str,
        secrets: &[String],
    ) -> String {
        let (mut kept, mut is_wanted) = (String::new(), false);
        for line in lines {
            let text = line.trim();
            if text.is_empty() || text.starts_with(['#', ';']) {
                continue;
            }
            let (word, value) = text.split_once(['=', ' ']).unwrap_or((text, ""));
            let key = word.trim_matches(['"', ':']);
            let value = value.trim_matches(['=', ' ', '"']);
            // An indented line continues a setting, in YAML and in the files of pip.
            let is_continued = is_wanted && line.starts_with([' ', '\t']);
            is_wanted = is_continued || matches(keys, key);
            if matches("[*]", text) || secrets.iter().any(|it| value == format!("${{{it}}}")) {
                kept += &format!("{line}\n");
            } else if key.rsplit(['.', ':']).next().is_some_and(is_name_of_secret) {
                self.left_out.insert(file.to_owned());
            } else if is_wanted {
                // The name of a scope of npm has an `@`, and is no login.
                let start = if is_continued { "" } else { word };
                let rest = line.strip_prefix(start).unwrap_or(line);
                if let Some(rest) = self.without_login(file, rest) {
                    kept += &format!("{start}{rest}\n");
                }
            }
        }
        kept
    }

    /// Returns the mirrors and proxies of Maven, with the elements that `keys` match.
    fn maven_settings(&mut self, file: &str, text: &str, keys: &str) -> String {
        let parts = text.split("<!--");
        let text = String::from_iter(parts.map(|it| it.split_once("-->").map_or(it, |it| it.1)));
        if text.contains("<server>") || text.contains("<password>") {
            self.left_out.insert(file.to_owned());
        }
        let mut lists = String::new();
        for (list, item) in [("mirrors", "mirror"), ("proxies", "proxy")] {
            let mut items = String::new();
            for element in elements(&text, item) {
                let mut fields = String::new();
                for key in keys.split('|') {
                    let values = elements(element, key);
                    fields.extend(values.iter().map(|value| tagged(key, value)));
                }
                items += &tagged(item, &self.without_login(file, &fields).unwrap_or_default());
            }
            lists += &tagged(list, &items);
        }
        tagged("settings", &lists)
    }

    /// Removes the logins from the addresses in a value. `None` if it may still have one.
    fn without_login(&mut self, source: &str, value: &str) -> Option<String> {
        let plain = quote::without_credentials(value);
        let is_doubtful = plain.contains(['@', '?', '$']) || words(&plain, "").any(is_token);
        if is_doubtful || plain != value {
            self.left_out.insert(source.to_owned());
        }
        (!is_doubtful).then_some(plain)
    }
}

fn is_token(word: &str) -> bool {
    word.len() >= TOKEN_BYTES && word.contains(char::is_numeric)
}

/// Returns the content of each XML element with this name.
fn elements<'a>(text: &'a str, name: &str) -> Vec<&'a str> {
    let (start, end) = (format!("<{name}>"), format!("</{name}>"));
    let rests = text.split(&start).skip(1);
    Vec::from_iter(rests.filter_map(|rest| Some(rest.split_once(&end)?.0)))
}

/// Returns an XML element, or nothing if it has no content.
fn tagged(name: &str, content: &str) -> String {
    if content.is_empty() {
        return String::new();
    }
    format!("<{name}>{content}</{name}>")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads the settings of a user who has given the tests `NPM_TOKEN`.
    fn read(variables: &[(&str, &str)], files: &[(&str, &str)]) -> ToolSettings {
        let home = tempfile::tempdir().unwrap();
        for (path, text) in files {
            let file = home.path().join(path);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, text).unwrap();
        }
        let own = [("HOME", home.path().to_str().unwrap())];
        let host = Host::with_variables(&[&own, variables].concat());
        ToolSettings::read(&host, &["NPM_TOKEN".to_owned()]).unwrap()
    }

    #[test]
    fn the_toolchain_that_rustup_has_for_her_clone_reaches_the_tests() {
        let home = tempfile::tempdir().unwrap();
        let text = "[overrides]\n'/a' = 'outer'\n'/a/b' = 'inner'";
        std::fs::write(home.path().join("settings.toml"), text).unwrap();
        let host = Host::with_variables(&[("RUSTUP_HOME", home.path().to_str().unwrap())]);
        for (clone, toolchain) in [("/a/b/c", Some("inner")), ("/other", None)] {
            let mut found = ToolSettings::default();
            found.add_rustup_override(&host, Path::new(clone));
            assert_eq!(
                found.variables.get("RUSTUP_TOOLCHAIN").map(String::as_str),
                toolchain
            );
        }
    }

    #[test]
    fn a_file_is_read_where_her_variable_puts_it() {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "registry=https://a.test").unwrap();
        let found = read(
            &[("NPM_CONFIG_USERCONFIG", file.path().to_str().unwrap())],
            &[],
        );
        assert!(found.home[".npmrc"].contains("a.test"));
    }

    #[test]
    fn variables_pass_without_their_logins() {
        let variables = [
            ("GOPROXY", "https://a.test,direct"),
            ("PIP_INDEX_URL", "https://me:sesame@a.test/simple"),
            ("PYENV_VERSION", "3.12.1"),
            ("ALL_PROXY", "socks5://me:sesame@a.test"),
            ("UV_INDEX", "https://a.test/x7Kq92LmPz04RtYw/simple"),
            ("UV_INDEX_URL", "https://a.test/?key=sesame"),
            ("NODE_AUTH_TOKEN", "sesame"),
            ("NPM_TOKEN", "sesame"),
            ("OTHER", "sesame"),
            ("TEST_DATABASE_URL", "postgres://a.test"),
        ];
        let found = read(&variables, &[]);
        assert_eq!(
            Vec::from_iter(found.variables.values()),
            ["https://a.test,direct", "https://a.test/simple", "3.12.1"]
        );
        assert_eq!(
            Vec::from_iter(found.left_out).join(" "),
            "ALL_PROXY NODE_AUTH_TOKEN PIP_INDEX_URL TEST_DATABASE_URL UV_INDEX UV_INDEX_URL"
        );
    }

    #[test]
    fn files_keep_addresses_and_versions_and_lose_logins() {
        for (path, text, kept) in [
            (
                ".npmrc",
                "# sesame\n@auth0:registry=https://a.test\n//a.test/:_authToken=sesame\n\
                 //b.test/:_authToken=${NPM_TOKEN}\nfund=false\n",
                "@auth0:registry=https://a.test\n//b.test/:_authToken=${NPM_TOKEN}\n",
            ),
            (
                ".yarnrc.yml",
                "npmScopes:\n  my:\n    npmAuthToken: sesame\n    npmRegistryServer: https://a.test\n",
                "npmScopes:\n  my:\n    npmRegistryServer: https://a.test\n",
            ),
            (
                ".config/pip/pip.conf",
                "[global]\nextra-index-url =\n  https://me:sesame@a.test\nclient-cert =\n  sesame\n",
                "[global]\nextra-index-url =\n  https://a.test\n",
            ),
            (
                ".config/uv/uv.toml",
                "[[index]]\n# sesame\nurl = 'https://me:sesame@a.test'\n",
                "index = [{url = \"https://a.test\"}]\n",
            ),
            (
                ".cargo/config.toml",
                "[registries.my]\nindex = 'sparse+https://a.test/'\ntoken = 'sesame'\n",
                "registries.my.index = \"sparse+https://a.test/\"\n",
            ),
            (
                ".config/mise/config.toml",
                "[tools]\nnode = '22'\n[env]\nA_KEY = 'sesame'\n",
                "tools.node = \"22\"\n",
            ),
            (
                ".m2/settings.xml",
                "<settings><!-- <mirror><id>old</id></mirror> --><proxies><proxy>\n\
                 <host>a.test</host><password>sesame</password></proxy></proxies></settings>",
                "<settings><proxies><proxy><host>a.test</host></proxy></proxies></settings>",
            ),
        ] {
            let found = read(&[], &[(path, text)]);
            assert_eq!(found.home[path], kept);
            assert!(found.left_out.first().unwrap().ends_with(path), "{path}");
        }
        let unrelated = read(&[], &[(".pip/pip.conf", "[global]\ntimeout = 9\n")]);
        assert!(unrelated.home.is_empty() && unrelated.left_out.is_empty());
    }
}
