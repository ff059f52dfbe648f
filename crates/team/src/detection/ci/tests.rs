use super::*;
use crate::detection::files::{Project, Tests};

const CI: &str = ".github/workflows/ci.yml";
const PACKAGE: (&str, &str) = (
    "package.json",
    r#"{"scripts": {"test": "vitest", "lint": "eslint .", "typecheck": "tsc", "build": "vite build",
        "build:site": "vite build && npm run ship", "ship": "wrangler deploy",
        "compile": "tsc", "postcompile": "npm publish", "deploy": "true", "lint:fix": "true"}}"#,
);

/// Compares CI with a command, or with the detected one. The machine lacks `golangci-lint`.
fn compared(files: &[(&str, &str)], check: Option<&str>) -> Coverage {
    let texts = BTreeMap::from_iter(files.iter().copied());
    let project = Project {
        files: texts.keys().map(ToString::to_string).collect(),
        read: &|name| texts[name].to_owned(),
        has_program: &|name| name != "golangci-lint",
    };
    let given = check.map(|it| Tests {
        setup: None,
        check: it.to_owned(),
    });
    let tests = given.or_else(|| project.tests().unwrap());
    let variables = ["REDIS_URL".to_owned()];
    project.coverage(tests.as_ref(), &variables).unwrap()
}

fn detected(files: &[(&str, &str)]) -> String {
    compared(files, None).check.unwrap_or_default()
}

/// Returns a workflow with one job, which runs these commands.
fn workflow(commands: &[&str]) -> String {
    let steps = String::from_iter(commands.iter().map(|it| format!("      - run: {it}\n")));
    format!("on: pull_request\njobs:\n  ci:\n    steps:\n{steps}")
}

fn left_out(coverage: &Coverage, purpose: Purpose) -> Vec<String> {
    let commands = coverage.left_out.shown.iter();
    let of_purpose = commands.filter(|it| it.purpose == purpose);
    let mut labels = Vec::from_iter(of_purpose.map(CiCommand::label));
    labels.sort();
    labels
}

fn unread(coverage: &Coverage) -> Vec<&str> {
    Vec::from_iter(coverage.unread.iter().map(|it| it.file.as_str()))
}

#[test]
fn the_lint_type_check_and_build_scripts_of_ci_run_before_the_tests() {
    let ci = workflow(&[
        "npm ci",
        "npm run lint && npm run typecheck",
        "npm test",
        "yarn build",
    ]);
    let coverage = compared(&[PACKAGE, (CI, &ci)], None);
    let check = "npm run lint && npm run typecheck && npm run build && npm run test";
    assert_eq!(coverage.check.as_deref(), Some(check));
    assert_eq!(coverage.run.shown.len(), 4);
    assert!(coverage.warnings().is_empty(), "{coverage:?}");
}

#[test]
fn a_script_in_a_directory_without_tests_gets_its_packages() {
    let ci = "on: push\njobs:\n  web:\n    defaults: {run: {working-directory: ./web}}\n    \
              steps: [{run: pnpm lint}]";
    let web = ("web/package.json", r#"{"scripts": {"lint": "eslint"}}"#);
    let files = [
        ("Cargo.toml", ""),
        web,
        ("web/pnpm-lock.yaml", ""),
        (CI, ci),
    ];
    let coverage = compared(&files, None);
    let check = "(cd web && pnpm run lint) && cargo test --workspace";
    assert_eq!(coverage.check.as_deref(), Some(check));
    let setup = coverage.setup.unwrap();
    assert!(setup.contains("cd web && ") && setup.contains("pnpm install"));
}

#[test]
fn a_script_that_deploys_or_is_not_plainly_the_projects_own_is_never_proposed() {
    for command in [
        "npm run deploy",
        "npm run build:site",
        "npm run compile",
        "npm run lint:fix",
        "npm run check",
        "npm run lint -- --max-warnings 0",
        "npm run lint || true",
        "npm run 'lint; touch x'",
        "npm run ${{ matrix.lint }}",
        "npm run generate && npm run typecheck",
        "npx eslint .",
    ] {
        let coverage = compared(&[PACKAGE, (CI, &workflow(&[command]))], None);
        assert_eq!(coverage.check.as_deref(), Some("npm run test"), "{command}");
        assert!(!coverage.left_out.shown.is_empty(), "{command}");
    }
}

#[test]
fn a_job_that_is_no_plain_check_of_each_change_proposes_nothing() {
    let step = "steps: [{run: npm run build}]";
    let plain = format!("on: push\njobs: {{a: {{{step}}}}}");
    assert_eq!(
        detected(&[PACKAGE, (CI, &plain)]),
        "npm run build && npm run test"
    );
    for ci in [
        plain.replace("push", "{push: {tags: ['v*']}}"),
        plain.replace("push", "[schedule, workflow_dispatch]"),
        plain.replace("push", "workflow_call"),
        plain.replace("on:", "name: Publish\non:"),
        plain.replace("{a:", "{deploy-site:"),
        plain.replace("steps", "environment: production, steps"),
        plain.replace("steps", "runs-on: windows-latest, steps"),
        plain.replace("steps", "continue-on-error: true, steps"),
        plain.replace("run:", "if: \"startsWith(github.ref, 'refs/tags/')\", run:"),
        plain.replace("run:", "env: {A: '${{ secrets.A }}'}, run:"),
    ] {
        let coverage = compared(&[PACKAGE, (CI, &ci)], None);
        assert_eq!(coverage.check.as_deref(), Some("npm run test"), "{ci}");
        assert_eq!(coverage.left_out.shown.len(), 1, "{ci}");
    }
}

#[test]
fn a_task_is_proposed_if_this_machine_has_its_programs() {
    let make = ".PHONY: vet\nvet:\n\t@$(GO) vet ./...\nlint: vet\n\tgolangci-lint run\n\
                build: site\nsite:\n\trsync -a . host:\ncheck-types:\n\ttsc\n";
    let ci = workflow(&[
        "make vet lint",
        "make build check-types",
        "./ci/lint.sh",
        "just clippy",
    ]);
    let files = [
        ("Cargo.toml", ""),
        ("Makefile", make),
        ("ci/lint.sh", "# Lints.\nshellcheck *.sh"),
        ("justfile", "clippy *flags:\n    cargo clippy"),
        (CI, &ci),
    ];
    let check = "make vet && make -B check-types && bash ci/lint.sh && just clippy && \
                 cargo test --workspace";
    assert_eq!(detected(&files), check);
}

#[test]
fn lint_alone_is_proposed_only_if_ci_has_no_tests() {
    let package = ("package.json", r#"{"scripts": {"lint": "eslint"}}"#);
    assert_eq!(
        detected(&[package, (CI, &workflow(&["npm run lint"]))]),
        "npm run lint"
    );
    let with_tests = workflow(&["npm run lint", "bundle exec rspec"]);
    assert_eq!(detected(&[package, (CI, &with_tests)]), "");
}

#[test]
fn a_command_counts_as_run_only_if_the_tests_surely_run_it() {
    let package = (
        "package.json",
        r#"{"scripts": {"all": "npm run lint && tsc"}}"#,
    );
    for (command, check, is_run) in [
        ("npm test", "npm run test", true),
        ("npm run lint", "npm run all", true),
        ("go test -v ./...", "go test -count=1 -race ./...", true),
        ("uv run pytest", "uv run --no-sync python -m pytest", true),
        ("make -C web test", "(cd web && make -B test) && true", true),
        ("go test -race ./...", "go test ./...", false),
        ("cargo test", "cargo test one_test", false),
        ("npm test", "cd web && npm test", false),
        ("npm test", "npm test || true", false),
        ("npm test", "npm test; true", false),
        ("npm test", "echo npm test", false),
        ("npm test -- --e2e", "npm test", false),
        ("MODE=slow make test", "make test", false),
        ("bun test", "bun run test", false),
    ] {
        let coverage = compared(&[package, (CI, &workflow(&[command]))], Some(check));
        assert_eq!(
            coverage.left_out.shown.is_empty(),
            is_run,
            "{command} by {check}"
        );
    }
}

#[test]
fn services_their_variables_and_other_systems_are_named_without_values() {
    let ci = "on: pull_request\njobs:\n  test:\n    runs-on: ${{ matrix.os }}\n    \
              strategy: {matrix: {os: [windows-2022]}}\n    \
              services: {db: {image: 'postgres:16', env: {POSTGRES_PASSWORD: x}}}\n    \
              env: {DATABASE_URL: hunter2, REDIS_URL: a, S3: 'http://localhost:9000', COLOR: 1}\n    \
              steps: [{run: make test}]";
    let coverage = compared(&[(CI, ci)], Some("make test"));
    let expected = "services: postgres:16\n  variables of services: DATABASE_URL, S3\n  \
                    operating systems: Windows";
    let warnings = coverage.warnings();
    assert!(warnings[0].ends_with(expected), "{warnings:?}");
    assert!(warnings[2].ends_with("git quorum start --pull-requests"));
}

#[test]
fn a_language_that_the_tests_do_not_reach_is_named_with_or_without_ci() {
    let files = [PACKAGE, ("Gemfile", ""), ("examples/go.mod", "")];
    assert_eq!(compared(&files, None).languages, ["Ruby"]);
    let make = (
        "Makefile",
        "test: ruby\n\tnpm test\nruby:\n\tbundle exec rspec",
    );
    let all = compared(&[PACKAGE, ("Gemfile", ""), make], Some("make test"));
    assert!(all.warnings().is_empty());
}

#[test]
fn each_manifest_that_a_command_does_not_reach_is_named() {
    let workspace = ("pnpm-workspace.yaml", "packages:\n  - web");
    let web = ("web/package.json", PACKAGE.1);
    let modules = [("go.mod", ""), ("sdk/go.mod", "")];
    let maven = [PACKAGE, ("pom.xml", ""), ("core/pom.xml", "")];
    for (files, check, expected) in [
        (&[PACKAGE, web][..], "npm test", "web/package.json"),
        (&[PACKAGE, web], "npm test && npm --prefix web test", ""),
        (&[PACKAGE, web], "cd web && npm test", "package.json"),
        (&[PACKAGE, web, workspace], "pnpm -r test", ""),
        (&modules, "go test ./...", "sdk/go.mod"),
        (&maven, "npm test", "pom.xml"),
        (&maven, "(npm ci) && mvn test", "package.json"),
        (&[("Gemfile", "")], "./run-tests", ""),
    ] {
        let named = compared(files, Some(check)).manifests;
        assert_eq!(named.join(" "), expected, "{check}");
    }
}

#[test]
fn each_test_of_ci_is_named_however_many_other_checks_it_has() {
    let tests = Vec::from_iter((0..9).map(|n| format!("rspec part{n}")));
    let commands = Vec::from_iter(
        ["rubocop"]
            .into_iter()
            .chain(tests.iter().map(String::as_str)),
    );
    let coverage = compared(&[(CI, &workflow(&commands))], Some("true"));
    assert_eq!(coverage.omissions()[..9], tests);
}

#[test]
fn a_rule_that_the_tests_need_is_not_left_out() {
    let make = ("Makefile", "test: check\ncheck:\n\t./t\nslow:\n\t./s");
    let ci = workflow(&["make check", "make slow"]);
    let coverage = compared(&[make, (CI, &ci)], Some("make test"));
    assert_eq!(coverage.omissions(), ["make slow"]);
}

#[test]
fn reusable_workflows_and_composite_actions_of_the_repository_are_followed() {
    let ci = "on: pull_request\njobs:\n  a: {uses: ./.github/workflows/called.yml}\n  \
              b: {uses: org/ci/.github/workflows/go.yml@v1}";
    let called = "on: workflow_call\njobs:\n  env:\n    steps:\n    - uses: ./tools/lint\n    \
                  - uses: ./tools/node\n    - uses: actions/checkout@v4\n      with: {run: data}";
    let files = [
        PACKAGE,
        (CI, ci),
        (".github/workflows/called.yml", called),
        (
            "tools/lint/action.yaml",
            "runs: {steps: [{run: npm run lint}, {run: vale .}]}",
        ),
        ("tools/node/action.yml", "runs: {using: node24}"),
    ];
    let coverage = compared(&files, None);
    assert_eq!(coverage.run.shown[0].file, "tools/lint/action.yaml");
    let checks = [
        "uses: ./tools/node",
        "uses: org/ci/.github/workflows/go.yml",
        "vale .",
    ];
    assert_eq!(left_out(&coverage, Purpose::Check), checks);
    assert_eq!(
        left_out(&coverage, Purpose::Preparation),
        ["uses: actions/checkout"]
    );
}

#[test]
fn jobs_of_gitlab_get_their_includes_templates_and_references() {
    let top = "include: [/ci/*.yml, {template: SAST.gitlab-ci.yml}]\n\
               .base: &base {services: [{name: mysql}], before_script: [cd web]}\n\
               .shared: {script: [vale .]}\n.unused: {script: [never]}\n\
               test: {<<: *base, script: [!reference [.shared, script], rspec]}\n\
               ship: {stage: deploy, script: npm run build}";
    let more = (
        "ci/more.yml",
        ".js: {script: npm run lint}\nlint: {extends: .js}",
    );
    let coverage = compared(&[PACKAGE, (".gitlab-ci.yml", top), more], None);
    assert_eq!(
        coverage.check.as_deref(),
        Some("npm run lint && npm run test")
    );
    assert_eq!(
        left_out(&coverage, Purpose::Check),
        ["in web: rspec", "in web: vale ."]
    );
    assert_eq!(left_out(&coverage, Purpose::Release), ["npm run build"]);
    assert_eq!(coverage.services, ["mysql"]);
    assert_eq!(unread(&coverage), ["SAST.gitlab-ci.yml"]);
}

#[test]
fn the_other_systems_give_their_commands_and_services() {
    for (file, text, checks) in [
        (
            ".circleci/config.yml",
            "jobs: {a: {working_directory: ~/app, docker: [{image: node}, {image: redis}], steps: \
             [checkout, ruby/rubocop, {run: rspec}, {run: {command: npm run lint}}]}}",
            &["rspec", "uses: ruby/rubocop"][..],
        ),
        (
            ".travis.yml",
            "services: redis\nscript: [rspec, npm run lint]",
            &["rspec"],
        ),
        (
            ".woodpecker/a.yml",
            "services: [{image: redis}]\nsteps:\n  a: {image: node, commands: [rspec, npm run lint]}\n  \
             b: {image: plugins/vale}",
            &["rspec", "uses: plugins/vale"],
        ),
        (
            "azure-pipelines.yml",
            "jobs: [{job: a, services: {cache: redis}, steps: [{bash: rspec}, {task: Maven@4}, \
             {script: npm run lint}]}]",
            &["rspec", "uses: Maven"],
        ),
        (
            ".forgejo/workflows/a.yaml",
            "\u{feff}on: [push]\r\njobs:\r\n  a:\r\n    services: {r: {image: redis}}\r\n    steps:\r\n    \
             - run: |\r\n        rspec\r\n        npm run \\\r\n          lint\r\n",
            &["rspec"],
        ),
    ] {
        let coverage = compared(&[PACKAGE, (file, text)], None);
        assert_eq!(
            coverage.check.as_deref(),
            Some("npm run lint && npm run test"),
            "{file}"
        );
        assert_eq!(left_out(&coverage, Purpose::Check), checks, "{file}");
        assert_eq!(coverage.services, ["redis"], "{file}");
    }
}

#[test]
fn a_command_is_a_check_unless_it_is_known_to_be_something_else() {
    let rules: Rules = toml::from_str(include_str!("rules.toml")).unwrap();
    for (command, step, purpose) in [
        ("npm ci", None, Purpose::Preparation),
        (
            "VERSION=\"${{ inputs.version }}\"",
            None,
            Purpose::Preparation,
        ),
        (
            "curl a.invalid | sh",
            Some("Install Swift"),
            Purpose::Preparation,
        ),
        ("npx semantic-release", None, Purpose::Release),
        ("make test", Some("Install and run"), Purpose::Check),
        ("echo a.js | xargs eslint", None, Purpose::Check),
        ("OUTPUT=$(rspec)", None, Purpose::Check),
        ("cargo build --release", None, Purpose::Check),
        ("target/release/app smoke", None, Purpose::Check),
        ("rustup run nightly cargo miri", None, Purpose::Check),
    ] {
        assert_eq!(rules.purpose_of(command, step), purpose, "{command}");
    }
}

#[test]
fn a_file_that_cannot_be_read_is_named() {
    let mut aliases = "a0: &a0 [x, x]\n".to_owned();
    for n in 1..40 {
        aliases += &format!("a{n}: &a{n} [*a{0}, *a{0}]\n", n - 1);
    }
    let long_texts = format!(
        "a: &a {}\nb: [{}]",
        "x".repeat(100_000),
        "*a, ".repeat(5000)
    );
    let large = format!("#{}", "x".repeat(1 << 20));
    for text in [
        "jobs: [",
        "a: 1\na: 2",
        "",
        "text",
        &aliases,
        &long_texts,
        &large,
    ] {
        let coverage = compared(&[(CI, text)], Some("true"));
        assert_eq!(unread(&coverage), [CI]);
        let warning = &coverage.warnings()[0];
        assert!(warning.contains(CI) && warning.len() < 400, "{warning}");
    }
    let jenkins = compared(&[("Jenkinsfile", "sh 'make test'")], None);
    assert_eq!(unread(&jenkins), ["Jenkinsfile"]);
}

#[test]
#[ignore = "takes long"]
fn files_that_call_each_other_without_end_are_named() {
    let action = |next: usize| {
        format!(
            "runs: {{steps: [{}]}}",
            format!("{{uses: ./a{next}}},").repeat(9)
        )
    };
    let actions = Vec::from_iter((0..9).map(|n| (format!("a{n}/action.yml"), action((n + 1) % 9))));
    let mut files = Vec::from_iter(actions.iter().map(|(name, text)| (&**name, &**text)));
    files.push((CI, "steps: [{uses: ./a0}]"));
    assert!(unread(&compared(&files, None)).contains(&"a0/action.yml"));
    let gitlab = ".a: {extends: .a, script: [!reference [.a, script]]}\nb: {extends: .a}";
    assert_eq!(
        unread(&compared(&[(".gitlab-ci.yml", gitlab)], None)),
        [".gitlab-ci.yml"]
    );
}

#[test]
fn the_warning_is_short_begins_with_the_tests_and_keeps_text_as_text() {
    let mut commands = Vec::from_iter((0..200).map(|n| format!("tool{n} {}", "x".repeat(500))));
    commands.push("\"pytest \\e[2J\"".to_owned());
    let ci = workflow(&Vec::from_iter(commands.iter().map(String::as_str)));
    let coverage = compared(&[(CI, &ci)], Some("true"));
    let warning = &coverage.warnings()[0];
    assert_eq!(warning.lines().nth(1), Some("  pytest \\u{1b}[2J"));
    assert!(
        warning.ends_with("and 195 more") && warning.len() < 700,
        "{warning}"
    );
    assert_eq!(coverage.bounded().left_out.more, 151);
}
