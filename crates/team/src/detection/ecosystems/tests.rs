use super::*;

const RULES: &str = include_str!("../ecosystems.toml");
const CI: &str = ".github/workflows/ci.yml";
const SCRIPT: &str = r#"{"scripts": {"test": "vitest"}}"#;
const VENV: &str = "python3 -m venv .venv && echo '*' >.venv/.gitignore && \
                    .venv/bin/pip install";

/// Returns the setup and the check of a project, on a machine that has every program.
fn found(files: &[(&str, &str)]) -> (String, String) {
    let texts = BTreeMap::from_iter(files.iter().copied());
    let project = Project {
        files: texts.keys().map(|name| name.to_string()).collect(),
        read: &|name| texts[name].to_owned(),
        has_program: &|_| true,
    };
    let tests = project.tests().unwrap();
    tests.map_or_else(Default::default, |it| {
        (it.setup.unwrap_or_default(), it.check)
    })
}

#[track_caller]
fn assert_finds(files: &[(&str, &str)], setup: &str, check: &str) {
    assert_eq!(found(files), (setup.to_owned(), check.to_owned()));
}

#[test]
fn each_fact_and_part_that_a_rule_names_exists() {
    let rules: Rules = toml::from_str(RULES).unwrap();
    for line in RULES.lines().filter(|line| !line.starts_with('#')) {
        for rest in line.replace("\"!@", "\"@").split("\"@").skip(1) {
            let name = rest.split('"').next().unwrap();
            assert!(rules.facts.contains_key(name), "{name}");
        }
        for name in line.split('{').skip(1).filter_map(|it| it.split_once('}')) {
            let is_table = name.0.is_empty() || name.0.starts_with(' ');
            assert!(is_table || rules.parts.contains_key(name.0), "{name:?}");
        }
    }
}

#[test]
fn the_lock_file_names_the_package_manager() {
    for (lock, install, check) in [
        ("package-lock.json", "npm ci", "npm run test"),
        ("pnpm-lock.yaml", "pnpm install", "pnpm run test"),
        ("yarn.lock", "yarn install", "yarn run test"),
        ("bun.lock", "bun install", "bun run test"),
        ("none", "npm install", "npm run test"),
    ] {
        assert_finds(&[("package.json", SCRIPT), (lock, "")], install, check);
    }
}

#[test]
fn a_command_that_would_test_nothing_is_not_proposed() {
    for script in ["echo no test specified && exit 1", "echo ok", "exit 0"] {
        let package = format!(r#"{{"scripts": {{"test": "{script}"}}}}"#);
        assert_finds(&[("package.json", &package)], "", "");
    }
    for file in [
        ("go.mod", ""),
        ("pom.xml", ""),
        ("Makefile", "latest:\n"),
        ("CMakeLists.txt", "project(a)"),
        ("meson.build", "project('a')"),
        ("pyproject.toml", "[project]\nname = 'a'"),
        ("package.json", "{ malformed"),
        ("examples/a/Cargo.toml", ""),
    ] {
        assert_finds(&[file], "", "");
    }
}

#[test]
fn a_workspace_is_tested_whole_and_once() {
    let cargo = [("Cargo.toml", "[workspace]"), ("part/Cargo.toml", "")];
    assert_finds(&cargo, "", "cargo test --workspace");
    let pnpm = [
        ("package.json", r#"{"scripts": {"build": "tsc -b"}}"#),
        ("pnpm-workspace.yaml", "packages:\n  - packages/*"),
        ("packages/a/package.json", SCRIPT),
        (CI, "  steps:\n  - run: pnpm build\n  - run: pnpm -r test"),
    ];
    let setup = "pnpm install && pnpm run build";
    assert_finds(&pnpm, setup, "pnpm --recursive run test");
}

#[test]
fn each_language_and_each_module_is_tested() {
    let files = [
        ("go.mod", ""),
        ("a_test.go", ""),
        ("sdk/go.mod", ""),
        ("sdk/b_test.go", ""),
        ("web ui/package.json", SCRIPT),
    ];
    assert_finds(
        &files,
        "cd 'web ui' && npm install",
        "(go test -v -count=1 $(go list ./... | grep -v /node_modules/)) && (cd sdk && go test -v -count=1 ./...) && (cd 'web ui' && npm run test)",
    );
}

#[test]
fn a_go_workspace_names_its_modules_at_any_depth() {
    let files = ["go.work", "a/go.mod", "a/a_test.go", "b/c/d/go.mod"].map(|it| (it, ""));
    assert_finds(
        &files,
        "",
        "go test -v -count=1 $(go list -m | sed 's|$|/...|')",
    );
}

#[test]
fn test_programs_that_ctest_does_not_know_are_run_by_name() {
    let cmake = ("CMakeLists.txt", "project(a)\nadd_executable(a_tests t.c)");
    assert_eq!(
        found(&[cmake]).1,
        "cmake --build .build -j 4 && .build/a_tests"
    );
}

#[test]
fn the_named_package_manager_beats_a_stray_lock_file() {
    let package = r#"{"packageManager": "npm@11", "scripts": {"test": "t", "postinstall": "p"}}"#;
    let files = [
        ("package.json", package),
        ("yarn.lock", ""),
        ("package-lock.json", ""),
    ];
    assert_finds(&files, "npm ci", "npm run test");
}

#[test]
fn an_application_gets_its_dependencies_and_is_not_installed() {
    let files = [
        ("pyproject.toml", "[project]\nname = 'a'"),
        ("main.py", ""),
        ("test_a.py", ""),
    ];
    assert!(
        found(&files)
            .0
            .ends_with("pip install -r .venv/list pytest")
    );
}

#[test]
fn a_byte_order_mark_hides_no_script() {
    assert_eq!(
        found(&[("package.json", &format!("\u{feff}{SCRIPT}"))]).1,
        "npm run test"
    );
}

#[test]
fn a_line_that_no_charter_can_hold_is_not_proposed() {
    let modules = (0..50).flat_map(|n| [format!("m{n}/go.mod"), format!("m{n}/a_test.go")]);
    let names = Vec::from_iter(modules);
    assert_finds(&Vec::from_iter(names.iter().map(|it| (&**it, ""))), "", "");
}

#[test]
fn python_projects_get_their_packages() {
    let uv = ("pyproject.toml", "[dependency-groups]\ntests = ['pytest']");
    assert_finds(
        &[uv, ("uv.lock", "name = \"pytest\"")],
        "uv sync --group tests",
        "uv run --no-sync python -m pytest",
    );
    let poetry = "[tool.poetry.group.dev.dependencies]\npytest = '*'";
    assert_finds(
        &[("pyproject.toml", poetry)],
        "poetry install",
        "poetry run python -m pytest",
    );
    let tox = ("tox.ini", "[testenv]");
    assert_finds(&[tox], "", "tox -e py");
    let pip = "[project]\nname = 'a'\noptional-dependencies.test = ['mock']";
    assert_finds(
        &[("pyproject.toml", pip), ("tests/test_a.py", "")],
        &format!("{VENV} -e . -e '.[test]' pytest"),
        ". .venv/bin/activate && python -m pytest",
    );
    assert_finds(
        &[("manage.py", ""), ("requirements.txt", "Django")],
        &format!("{VENV} -r requirements.txt"),
        ". .venv/bin/activate && python manage.py test",
    );
}

#[test]
fn java_and_c_projects_use_their_build_tools() {
    let test = ("src/test/java/A.java", "");
    assert_finds(&[("pom.xml", ""), test], "", "mvn --batch-mode test");
    let gradle = [("build.gradle.kts", ""), ("gradlew", ""), test];
    assert_finds(&gradle, "", "sh ./gradlew --no-daemon test");
    let cmake = "project(a)\noption(A_BUILD_TESTS \"\" OFF)\nadd_test(NAME t COMMAND t)";
    let (setup, check) = found(&[("CMakeLists.txt", cmake)]);
    assert!(setup.starts_with("cmake -S . -B .build"));
    assert!(setup.contains(" -DA_BUILD_TESTS=ON ") && check.starts_with("ctest"));
    let meson = found(&[("meson.build", "project('a')\ntest('t', t)")]);
    assert!(meson.1.starts_with("meson test"));
}

#[test]
fn a_task_counts_if_ci_runs_it_or_nothing_else_is_known() {
    let make = ("Makefile", ".PHONY: all test\ntest: all");
    let ci = (CI, "- run: make test");
    assert_finds(&[("Makefile", "test: all")], "", "make -B test");
    assert_finds(&[make], "", "make test");
    assert_finds(&[make, ("Cargo.toml", "")], "", "cargo test --workspace");
    assert_finds(&[make, ("Cargo.toml", ""), ci], "", "make test");
    let uv = [make, ci, ("uv.lock", ""), ("conftest.py", "")];
    assert_eq!(found(&uv).1, "uv run --no-sync make test");
    // Here CI runs the target of a Makefile that CMake writes.
    let cmake = ("CMakeLists.txt", "project(a)\nenable_testing()");
    let generated = found(&[make, cmake, (CI, "cmake ..\nmake test")]);
    assert!(generated.1.starts_with("ctest"));
}

#[test]
fn requirements_with_hashes_are_installed_alone() {
    let (setup, _) = found(&[
        ("requirements.txt", "six==1 --hash=sha256:0"),
        ("test_a.py", ""),
    ]);
    let end = "install -r requirements.txt && .venv/bin/pip install pytest";
    assert!(setup.ends_with(end), "{setup}");
}

#[test]
fn a_site_of_django_below_the_top_gets_the_requirements_of_the_top() {
    let (setup, _) = found(&[("requirements.txt", "Django"), ("site/manage.py", "")]);
    assert!(
        setup.contains("--show-toplevel)/requirements.txt"),
        "{setup}"
    );
}

#[test]
fn a_directory_of_requirements_is_installed() {
    let (setup, _) = found(&[("requirements/base.txt", "six"), ("test_a.py", "")]);
    assert!(setup.contains(" -r requirements/base.txt"), "{setup}");
}

#[test]
fn cargo_also_tests_without_features_if_ci_does() {
    let ci = "run: cargo test\nrun: cargo test --all-features";
    let check = "cargo test --workspace && cargo test --workspace --all-features";
    assert_finds(&[("Cargo.toml", ""), (CI, ci)], "", check);
}

#[test]
fn maven_packages_modules_if_ci_does() {
    let files = [
        ("pom.xml", "<modules>"),
        ("a/src/test/A.java", ""),
        (CI, "run: mvn -B verify"),
    ];
    assert_finds(&files, "", "mvn --batch-mode verify");
}

#[test]
fn what_a_project_or_its_ci_says_beside_the_manifest_reaches_the_commands() {
    let workspace = r#"{"workspaces": ["b"], "scripts": {"test": "node t.js"}}"#;
    for (files, part) in [
        (
            &[
                ("Cargo.toml", ""),
                ("Cargo.lock", ""),
                (CI, "cargo test --locked"),
            ][..],
            "--workspace --locked",
        ),
        (
            &[("package.json", workspace), (CI, "npm test --workspaces")],
            "test && npm run test --workspaces",
        ),
        (&[("Pipfile", "pytest = '*'")], "pipenv install --dev"),
        (&[("pytest.ini", ""), (".gitmodules", "")], "--ignore="),
    ] {
        let (setup, check) = found(files);
        let both = format!("[{setup}] {check}");
        assert!(both.contains(part), "{both}");
    }
}

#[test]
fn a_lock_file_that_is_left_over_does_not_count_and_a_wrapper_gets_its_shell() {
    let locks = [
        ("package.json", SCRIPT),
        ("package-lock.json", ""),
        ("yarn.lock", ""),
        (CI, "- run: npm ci"),
    ];
    assert_eq!(found(&locks).1, "npm run test");
    let gradle = [
        ("build.gradle", ""),
        ("src/test/A.java", ""),
        ("gradlew", "#!/usr/bin/env bash"),
    ];
    assert_eq!(found(&gradle).1, "bash ./gradlew --no-daemon test");
}

#[test]
fn a_target_in_an_included_file_counts() {
    let make = [("Makefile", "include mk/a.mk"), ("mk/a.mk", "test:")];
    assert_eq!(found(&make).1, "make -B test");
}

#[test]
fn no_project_is_left_out_for_its_depth_a_part_of_its_name_or_a_rule_that_builds_it() {
    let make = ("Makefile", "test:\nbuild:\n\tcd web && npm run build");
    for directory in ["a/b/c/d", "template-engine", "web"] {
        let check = found(&[make, (&format!("{directory}/package.json"), SCRIPT)]).1;
        assert_eq!(
            check,
            format!("make -B test && (cd {directory} && npm run test)")
        );
    }
}

#[test]
fn an_installer_is_as_strict_about_its_lock_file_as_ci() {
    let uv = [("uv.lock", "name = \"pytest\""), ("conftest.py", "")];
    let tox = [uv[0], uv[1], ("tox.ini", "runner = uv-venv-lock-runner")];
    let yarn = [
        ("package.json", SCRIPT),
        ("yarn.lock", "# yarn lockfile v1"),
    ];
    let bun = [("package.json", SCRIPT), ("bun.lock", "")];
    let pipenv = [("Pipfile", "pytest = '*'"), ("Pipfile.lock", "")];
    for (files, step, end) in [
        (&uv[..], "run: uv sync", "uv sync"),
        (&uv, "run: uv sync --locked", "uv sync --locked"),
        (&uv, "run: uv lock --check", "uv sync --locked"),
        (&uv, "run: uv sync, env: {UV_LOCKED: 1}", "uv sync --locked"),
        (&uv, "run: uv run --frozen pytest", "uv sync --frozen"),
        (&tox, "run: tox", "uv sync --locked"),
        (&yarn, "run: yarn", "yarn install"),
        (&yarn, "run: yarn --frozen-lockfile", "--frozen-lockfile"),
        (&bun, "run: bun ci", "bun install --frozen-lockfile"),
        (&pipenv, "run: pipenv install --deploy", "--dev --deploy"),
    ] {
        let ci = format!("on: push\njobs:\n  ci:\n    steps: [{{{step}}}]");
        let (setup, _) = found(&[files, &[(CI, &ci)]].concat());
        assert!(setup.ends_with(end), "{step}: {setup}");
    }
}
