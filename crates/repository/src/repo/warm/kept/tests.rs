use std::os::unix::fs::symlink;
use std::time::{Duration, SystemTime};

use walkdir::WalkDir;

use super::*;

fn write_all(top: &Path, files: &[(&str, &str)]) {
    fs::create_dir_all(top).unwrap();
    for (name, text) in files {
        let path = top.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
}

fn relative(top: &Path, paths: impl IntoIterator<Item = PathBuf>) -> Vec<String> {
    let mut names = Vec::new();
    for path in paths {
        names.push(path.strip_prefix(top).unwrap().display().to_string());
    }
    names.sort();
    names
}

/// Returns the files that are in a cache after it was pruned.
fn pruned(cache: &[(&str, &str)], project: &[(&str, &str)]) -> Vec<String> {
    let top = tempfile::tempdir().unwrap();
    let cache_path = top.path().join("cache");
    write_all(&cache_path, cache);
    write_all(&top.path().join("files"), project);
    prune_cache(&cache_path, &top.path().join("files")).unwrap();
    let entries = WalkDir::new(&cache_path).into_iter().map(Result::unwrap);
    let files = entries.filter(|it| it.file_type().is_file());
    relative(&cache_path, files.map(|it| it.into_path()))
}

#[test]
fn downloads_stay() {
    let downloads = [
        "bun/six@1/index.js",
        "cargo/registry/cache/six.crate",
        "gradle/caches/modules-2/six.jar",
        "maven/repository/six/1/six.jar",
        "npm/_cacache/six",
        "pip/http-v2/six",
        "uv/sdists-v9/pypi/six/six.whl",
    ];
    assert_eq!(pruned(&downloads.map(|name| (name, "")), &[]), downloads);
}

#[test]
fn build_output_test_results_and_unknown_caches_go() {
    let others = [
        "bazel/result",
        "bun/@T@0123/index.js",
        "cargo/bin/installed",
        "file",
        "gradle/caches/build-cache-1/result",
        "gradle/init.d/script.gradle",
        "maven/repository/app/1/app.jar",
        "maven/repository/app/maven-metadata-local.xml",
        "npm/_npx/installed",
        "uv/sdists-v9/editable/app/app.whl",
        "uv/sdists-v9/path/app/app.whl",
        "yarn/v6/.tmp/copy",
    ];
    assert_eq!(pruned(&others.map(|name| (name, "")), &[]), [""; 0]);
}

#[test]
fn a_wheel_stays_only_if_its_source_was_downloaded() {
    let cache = [
        ("pip/wheels/a/origin.json", r#"{"url": "https://a.test"}"#),
        ("pip/wheels/b/origin.json", r#"{"url": "file:///b.tar.gz"}"#),
        ("pip/wheels/b/b.whl", ""),
    ];
    assert_eq!(pruned(&cache, &[]), ["pip/wheels/a/origin.json"]);
}

#[test]
fn go_keeps_its_builds_without_test_results_unless_the_project_has_c() {
    let cache = [("go-build/00/a", ""), ("go-mod/six", "")];
    assert_eq!(
        pruned(&cache, &[("a/a.go", "print(\"C\")")]),
        ["go-build/00/a", "go-build/testexpire.txt", "go-mod/six"]
    );
    for source in [
        "import \"C\"\n",
        "import (\n\t\"C\"\n)\n",
        "import (\r\n\t\"C\"\r\n)\r\n",
    ] {
        assert_eq!(pruned(&cache, &[("a/a.go", source)]), ["go-mod/six"]);
    }
}

#[test]
fn only_an_archive_of_the_project_itself_ends_the_cache_of_npm() {
    let cache = [("npm/_cacache/a", "")];
    assert_eq!(pruned(&cache, &[("vendor/a.tgz", "")]), [""; 0]);
    let manifest = r#"{"dependencies": {"a": "file:vendor/a.tar.gz"}}"#;
    assert_eq!(pruned(&cache, &[("package.json", manifest)]), [""; 0]);
    assert_eq!(pruned(&cache, &[("node_modules/a/a.tgz", "")]).len(), 1);
}

#[test]
fn a_package_goes_if_the_project_has_edited_it_through_a_hard_link() {
    let minute = Duration::from_secs(60);
    for package in ["bun/six@1", "bun/@scope/six@1", "uv/archive-v0/six"] {
        for (written, stays) in [
            (SystemTime::now() - minute, true),
            (SystemTime::now() + minute, false),
        ] {
            let top = tempfile::tempdir().unwrap();
            let cache = top.path().join("cache");
            let project = top.path().join("files");
            write_all(&cache.join(package), &[("lib/a", "")]);
            write_all(&cache, &[("bun/other@1/a", "")]);
            write_all(&project, &[]);
            let installed = project.join("a");
            fs::hard_link(cache.join(package).join("lib/a"), &installed).unwrap();
            let file = fs::File::open(installed).unwrap();
            file.set_modified(written).unwrap();
            prune_cache(&cache, &project).unwrap();
            assert_eq!(cache.join(package).exists(), stays, "{package}");
            assert!(cache.join("bun/other@1/a").exists());
        }
    }
}

#[test]
fn no_link_is_followed() {
    let top = tempfile::tempdir().unwrap();
    let path = |name| top.path().join(name);
    write_all(top.path(), &[("outside/a", "mine"), ("files/a", "")]);
    fs::create_dir_all(path("one/go-build")).unwrap();
    fs::create_dir(path("two")).unwrap();
    symlink(path("outside/a"), path("one/go-build/testexpire.txt")).unwrap();
    for link in ["two/go-build", "two/cargo", "three"] {
        symlink(path("outside"), path(link)).unwrap();
    }
    for cache in ["one", "two", "three"] {
        prune_cache(&path(cache), &path("files")).unwrap();
    }
    assert_eq!(children(&path("outside")).unwrap(), [path("outside/a")]);
    assert_eq!(fs::read_to_string(path("outside/a")).unwrap(), "mine");
}

#[test]
fn a_package_stays_compiled_only_if_all_its_units_come_from_downloads() {
    let top = tempfile::tempdir().unwrap();
    let downloaded = "out.d: /cache/cargo/registry/src/lib.rs\n";
    write_all(
        top.path(),
        &[
            ("build/a-sys/01/fingerprint/lib", ""),
            ("build/a-sys/01/out/a_sys-01.d", downloaded),
            ("build/a-sys/02/fingerprint/run", ""),
            ("build/a-sys/02/run/stdout", ""),
            ("build/a-sys/02/out/native.d", "native.o: native.c\n"),
            // The project has a crate with the name of one that it downloads.
            ("build/app/03/fingerprint/lib", ""),
            ("build/app/03/out/app-03.d", downloaded),
            ("build/app/04/fingerprint/lib", ""),
            ("build/app/04/out/app-04.d", "out.d: src/lib.rs\n"),
            ("build/other-tool/05/out/a.d", downloaded),
        ],
    );
    let mut found = Vec::new();
    for package in children(&top.path().join("build")).unwrap() {
        found.extend(compiled_downloads(&package, Path::new("/cache")).unwrap());
    }
    assert_eq!(
        relative(top.path(), found),
        ["build/a-sys/01", "build/a-sys/02"]
    );
}

#[test]
fn the_same_holds_for_the_layout_of_an_older_cargo() {
    let top = tempfile::tempdir().unwrap();
    let downloaded = "out.d: /the\\ cache/cargo/registry/src/lib.rs\n";
    write_all(
        top.path(),
        &[
            (".fingerprint/a-sys-01/lib", ""),
            (".fingerprint/a-sys-02/run", ""),
            ("deps/a_sys-01.d", downloaded),
            ("deps/liba_sys-01.rlib", ""),
            ("build/a-sys-02/out/made.rs", ""),
            // The project has a crate with the name of one that it downloads.
            (".fingerprint/app-03/lib", ""),
            (".fingerprint/app-04/lib", ""),
            ("deps/app-03.d", downloaded),
            ("deps/app-04.d", "out.d: src/lib.rs\n"),
            (".fingerprint/vendored-05/build", ""),
            ("build/vendored-05/build-05.d", "out.d: /files/vendor/b.rs"),
            (".fingerprint/unknown-06/run", ""),
        ],
    );
    let found = compiled_downloads(&top.path().join(".fingerprint"), Path::new("/the cache"));
    assert_eq!(
        relative(top.path(), found.unwrap()),
        [
            ".fingerprint/a-sys-01",
            ".fingerprint/a-sys-02",
            "build/a-sys-02",
            "deps/a_sys-01.d",
            "deps/liba_sys-01.rlib"
        ]
    );
}
