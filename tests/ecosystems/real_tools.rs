//! One test for each project of `projects.toml`. Only `.ci/full` runs them. Most download one
//! small package.

use super::sees_each_edit;

#[test]
#[ignore = "takes long"]
fn make_sees_each_edit() {
    sees_each_edit("make");
}

#[test]
#[ignore = "takes long"]
fn cargo_sees_each_edit() {
    sees_each_edit("cargo");
}

#[test]
#[ignore = "takes long"]
fn go_sees_each_edit() {
    sees_each_edit("go");
}

#[test]
#[ignore = "takes long"]
fn go_sees_an_edit_of_a_header_in_another_directory() {
    sees_each_edit("cgo");
}

#[test]
#[ignore = "takes long"]
fn npm_sees_each_edit() {
    sees_each_edit("npm");
}

#[test]
#[ignore = "takes long"]
fn pnpm_sees_each_edit() {
    sees_each_edit("pnpm");
}

#[test]
#[ignore = "takes long"]
fn yarn_sees_each_edit() {
    sees_each_edit("yarn");
}

#[test]
#[ignore = "takes long"]
fn yarn_classic_sees_each_edit() {
    sees_each_edit("yarn-classic");
}

#[test]
#[ignore = "takes long"]
fn bun_sees_each_edit() {
    sees_each_edit("bun");
}

#[test]
#[ignore = "takes long"]
fn pip_sees_each_edit() {
    sees_each_edit("pip");
}

#[test]
#[ignore = "takes long"]
fn uv_sees_each_edit() {
    sees_each_edit("uv");
}

#[test]
#[ignore = "takes long"]
fn poetry_sees_each_edit() {
    sees_each_edit("poetry");
}

#[test]
#[ignore = "takes long"]
fn maven_sees_each_edit() {
    sees_each_edit("maven");
}

#[test]
#[ignore = "takes long"]
fn gradle_sees_each_edit() {
    sees_each_edit("gradle");
}
