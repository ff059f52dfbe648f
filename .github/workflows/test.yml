# Runs the formatter, the linter and the quick tests. `.ci/run` has all checks before a merge.
# This workflow has never run on GitHub. `.ci/lint-ci-files` checks its syntax.
name: test

on:
  pull_request:
  push:
    branches: [main]

permissions: {}

env:
  # Each release of Rust adds lints, so we raise this version together with their fixes.
  RUSTUP_TOOLCHAIN: 1.100.1

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      - name: Install Rust
        run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal --component clippy,rustfmt

      - name: Check the format
        run: cargo fmt --all --check

      - name: Lint
        run: cargo clippy --locked --workspace --features ci,mcp --all-targets -- -D warnings

      - name: Test
        run: cargo test --locked
