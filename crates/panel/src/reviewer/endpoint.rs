//! A model on a server of the user's choice, written `MODEL@URL`.
//!
//! The URL is a part of the setting `model`. So it is signed and moves with the panel, and whatever
//! replaces the model also replaces its server.

use git_quorum_forge::{GitAddress, UrlParts};
use git_quorum_team::{Code, Error, Result};

use super::settings::ReviewerSettings;

const EXAMPLE: &str = "llm:MODEL@http://127.0.0.1:8080/v1";

/// The parts of `MODEL@URL`.
#[derive(Clone, Copy)]
pub(crate) struct Endpoint<'a> {
    model: &'a str,
    url: &'a str,
    parts: UrlParts<'a>,
}

impl<'a> Endpoint<'a> {
    /// Returns `None` unless an HTTP URL follows an `@`, because names of models also contain `@`.
    pub(crate) fn parse(text: &'a str) -> Option<Self> {
        text.match_indices('@').find_map(|(index, _)| {
            let (model, rest) = text.split_at(index);
            let url = rest.strip_prefix('@')?;
            let parts = GitAddress::parse(url).http()?;
            Some(Self { model, url, parts })
        })
    }

    /// The errors do not repeat the URL, because it may contain a password.
    fn check(self) -> Result<()> {
        if self.model.is_empty() || self.parts.server.is_empty() {
            return Err(invalid("An endpoint needs a model and a host."));
        }
        if self.parts.login.is_some() {
            return Err(invalid(
                "The URL of an endpoint must not contain a login, because other users of this \
                 machine can see it.",
            ));
        }
        Ok(())
    }
}

impl ReviewerSettings {
    /// Makes a preset call the server that its model names. Other settings stay as they are.
    pub(super) fn with_endpoint(self) -> Result<Self> {
        let Some(endpoint) = self.model.as_deref().and_then(Endpoint::parse) else {
            return Ok(self);
        };
        endpoint.check()?;
        let Some(mut command) = self.endpoint_command.clone() else {
            return Err(invalid("Only the preset llm can call an endpoint."));
        };
        command.args.push(endpoint.url.to_owned());
        Ok(Self {
            command: Some(command),
            model: Some(endpoint.model.to_owned()),
            // The login and the keys belong to the preset's usual provider.
            login_args: None,
            api_keys: None,
            provider_variables: None,
            ..self
        })
    }
}

fn invalid(why: &str) -> Error {
    Error::new(Code::BadConfig, format!("{why} Write it as {EXAMPLE}."))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn completed(preset: &str, model: &str) -> Result<ReviewerSettings> {
        let own = ReviewerSettings {
            model: Some(model.to_owned()),
            ..ReviewerSettings::default()
        };
        own.with_preset(preset)
    }

    #[test]
    fn a_model_without_a_url_keeps_its_name_and_its_login() {
        for model in ["large@20250514", "@cf/org/small", "org/small:1b", "a@httpd"] {
            for preset in ["claude", "llm"] {
                let settings = completed(preset, model).unwrap();
                assert_eq!(settings.model.as_deref(), Some(model));
                assert!(settings.login_args.is_some(), "{preset}:{model}");
            }
        }
    }

    #[test]
    fn an_endpoint_is_the_last_argument_and_has_neither_login_nor_key() {
        for (model, url) in [
            ("small", "http://127.0.0.1:8080/v1"),
            ("@cf/small:1b@q4", "HTTPS://[::1]/@team/v1"),
        ] {
            let settings = completed("llm", &format!("{model}@{url}")).unwrap();
            assert_eq!(settings.model.as_deref(), Some(model));
            assert_eq!(settings.keys().count(), 0);
            assert_eq!(settings.login_args, None);
            let args = settings.command.unwrap().args;
            assert_eq!(args[..2], ["openai", "endpoint"]);
            assert_eq!(args.last().unwrap(), url);
        }
    }

    #[test]
    fn a_wrong_endpoint_is_refused_without_repeating_it() {
        for (preset, model, why) in [
            ("claude", "small@http://localhost/v1", "Only the preset llm"),
            ("llm", "@http://localhost/v1", "needs a model"),
            ("llm", "small@http:///localhost", "and a host"),
            ("llm", "small@http://ann:sesame@localhost/v1", "a login"),
            ("llm", "small@http://ann:ses/ame@localhost/v1", "a login"),
        ] {
            let message = completed(preset, model).unwrap_err().message;
            assert!(message.contains(why), "{message}");
            assert!(!message.contains("localhost"), "{message}");
        }
    }

    #[test]
    fn an_own_command_gets_the_model_as_it_is_written() {
        let own = ReviewerSettings {
            preset: Some("llm".to_owned()),
            command: Some("own {model}".parse().unwrap()),
            model: Some("small@http://localhost/v1".to_owned()),
            ..ReviewerSettings::default()
        };
        let settings = own.clone().with_preset("a").unwrap();
        assert_eq!(settings.command, own.command);
        assert_eq!(settings.model, own.model);
    }
}
