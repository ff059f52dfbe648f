# Builds the release files of a tag, and attaches them to a draft. See docs/reference/packages.md.
name: release

on:
  push:
    tags: ["v[0-9]*"]

permissions: {}

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write # to create the draft
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false

      - name: Compare the tag with the version
        run: |
          version=$(cargo pkgid -p git-quorum | sed 's/.*[#@]//')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::Cargo.toml has the version $version, so the tag must be v$version."
            exit 1
          fi

      # It uses no cache, because other workflows could have written one.
      - name: Build the files
        run: packaging/release "$RUNNER_TEMP/files"

      - name: Try the tarball
        working-directory: ${{ runner.temp }}
        run: |
          mkdir unpacked
          tar -C unpacked --strip-components=1 -xf files/git-quorum-*.tar.gz
          PATH=$PWD/unpacked/bin:$PATH git quorum demo

      - name: Create a draft of the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag \
            --notes "CHANGELOG.md lists the changes." "$RUNNER_TEMP"/files/*
