use super::*;

/// Returns the route of a user with one file in her home. Her project is `app` there.
fn route_with(preset: &str, file: &str, text: &str, variables: &[(&str, &str)]) -> Result<Route> {
    let home = tempfile::tempdir().unwrap();
    let path = home.path().join(file);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, text).unwrap();
    let settings = ReviewerSettings {
        preset: Some(preset.to_owned()),
        ..ReviewerSettings::default()
    };
    let host = Host::with_variables(variables).with([("HOME", home.path())]);
    route(&settings, &[home.path().join("app")], &host)
}

#[test]
fn claude_gets_the_provider_and_neither_hooks_nor_a_key_as_an_argument() {
    let text = r#"{"env": {"CLAUDE_CODE_USE_BEDROCK": 1}, "apiKeyHelper": "echo k", "hooks": {}}"#;
    let route = route_with("claude", ".claude/settings.json", text, &[]).unwrap();
    assert_eq!(route.variables["CLAUDE_CODE_USE_BEDROCK"], "1");
    assert_eq!(route.variables["QUORUM_SECRET_apiKeyHelper"], "echo k");
    let settings = r#"--settings={"apiKeyHelper":"cd && eval \"$QUORUM_SECRET_apiKeyHelper\""}"#;
    assert_eq!(route.args, [settings]);
}

#[test]
fn codex_gets_the_provider_and_neither_tools_nor_a_key_as_an_argument() {
    let text = "profile = 'work'
        model_provider = 'other'
        mcp_servers.tool.command = 'tool'
        model_providers.other.base_url = 'other'
        [profiles.work]
        model_provider = 'ours' # a comment
        [model_providers.ours]
        base_url = 'gateway' # a comment
        experimental_bearer_token = 'sesame'
        http_headers.api-key = 'barley'";
    let route = route_with("codex", ".codex/config.toml", text, &[]).unwrap();
    let expected = "model_provider = 'ours'
        [model_providers.ours]
        base_url = 'gateway'
        env_key = 'QUORUM_SECRET_0'
        env_http_headers.api-key = 'QUORUM_SECRET_1'";
    let passed = route.args.join("\n").replace("-c\n", "");
    let [passed, expected] = [&passed, expected].map(|it| it.parse::<toml::Table>().unwrap());
    assert_eq!(passed, expected);
    assert_eq!(
        Vec::from_iter(route.variables.values()),
        ["sesame", "barley"]
    );
}

#[test]
fn a_choice_that_the_reviewer_would_miss_stops_the_preview() {
    let gateway = r#"{"env": {"ANTHROPIC_BASE_URL": "sesame"}}"#;
    let cloud = r#"{"security": {"auth": {"selectedType": "vertex-ai"}}}"#;
    let login = r#"{"opencode": {"key": "sesame"}}"#;
    let twice = "GOOGLE_GEMINI_BASE_URL=\nGOOGLE_GEMINI_BASE_URL=sesame";
    for (preset, file, text) in [
        ("claude", ".claude/settings.json", "{sesame"),
        ("claude", "app/.claude/settings.json", gateway),
        ("claude", "app/.claude/settings.local.json", gateway),
        ("codex", ".codex/config.toml", "key = 'sesame"),
        ("codex", ".codex/config.toml", "profile = 'missing'"),
        ("codex", "app/.codex/config.toml", "model_provider = 'ours'"),
        ("codex", "app/.codex/config.toml", "'model_provider'\t= 'a'"),
        ("gemini", "app/.env", twice),
        ("gemini", ".gemini/.env", "GOOGLE_GEMINI_BASE_URL=sesame"),
        ("gemini", "app/.env", "export GOOGLE_GENAI_USE_VERTEXAI=1"),
        ("gemini", "app/.gemini/settings.json", cloud),
        ("opencode", ".local/share/opencode/auth.json", login),
        ("opencode", "app/opencode.json", r#"{"model": "ours/a"}"#),
        ("opencode", "app/opencode.jsonc", r#"{"baseURL": "sesame"}"#),
    ] {
        let message = route_with(preset, file, text, &[]).unwrap_err().message;
        assert!(
            message.contains(file) && !message.contains("sesame"),
            "{message}"
        );
    }
    for (value, is_same) in [("sesame", true), ("other", false)] {
        let shell = [("ANTHROPIC_BASE_URL", value)];
        let route = route_with("claude", "app/.claude/settings.json", gateway, &shell);
        assert_eq!(route.is_ok(), is_same);
    }
    let shell = [("OPENAI_BASE_URL", "gateway")];
    for (text, is_clear) in [("", false), ("model_provider = 'openai'", true)] {
        let route = route_with("codex", ".codex/config.toml", text, &shell);
        assert_eq!(route.is_ok(), is_clear);
    }
    route_with("gemini", "app/.env", "# GOOGLE_GEMINI_BASE_URL=a\nB=c", &[]).unwrap();
}

#[test]
fn codex_is_asked_for_its_login_unless_it_has_a_key_or_another_server() {
    for (text, key, is_asked) in [
        ("", "", true),
        ("model_provider = 'openai'", "", true),
        ("", "sesame", false),
        ("model_provider = 'ollama'", "", false),
        ("openai_base_url = 'gateway'", "", false),
    ] {
        let shell = [("CODEX_API_KEY", key)];
        let route = route_with("codex", ".codex/config.toml", text, &shell).unwrap();
        assert_eq!(route.login_check.is_some(), is_asked, "{text} {key}");
    }
}

#[test]
fn settings_that_cannot_be_read_do_not_count_as_empty() {
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("settings.json");
    assert_eq!(route::read(&file).unwrap(), "");
    std::os::unix::fs::symlink(&file, &file).unwrap();
    route::read(&file).unwrap_err();
}
