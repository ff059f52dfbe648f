//! One test for each project of `projects.toml`. Only `.ci/full` runs them. Most download one
//! small package.

mod settings;

use super::sees_each_edit;

#[test]
fn make_sees_each_edit() {
    sees_each_edit("make");
}

#[test]
fn cargo_sees_each_edit() {
    sees_each_edit("cargo");
}

#[test]
fn go_sees_each_edit() {
    sees_each_edit("go");
}

#[test]
fn go_sees_an_edit_of_a_header_in_another_directory() {
    sees_each_edit("cgo");
}

#[test]
fn npm_sees_each_edit() {
    sees_each_edit("npm");
}

#[test]
fn pnpm_sees_each_edit() {
    sees_each_edit("pnpm");
}

#[test]
fn yarn_sees_each_edit() {
    sees_each_edit("yarn");
}

#[test]
fn yarn_classic_sees_each_edit() {
    sees_each_edit("yarn-classic");
}

#[test]
fn bun_sees_each_edit() {
    sees_each_edit("bun");
}

#[test]
fn pip_sees_each_edit() {
    sees_each_edit("pip");
}

#[test]
fn uv_sees_each_edit() {
    sees_each_edit("uv");
}

#[test]
fn poetry_sees_each_edit() {
    sees_each_edit("poetry");
}

#[test]
fn maven_sees_each_edit() {
    sees_each_edit("maven");
}

#[test]
fn gradle_sees_each_edit() {
    sees_each_edit("gradle");
}
