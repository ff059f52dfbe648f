# docs/panels/action.md explains how to use this action, and tests/action/run tests it.
name: git-quorum preview
description: Reviews a pull request with agent programs, and keeps the result in one comment.

inputs:
  reviewers:
    description: One value of --reviewer on each line. The default is the installed agent programs.
    default: ""
  token:
    description: The token that reads the request and writes the comment.
    default: ${{ github.token }}
  release-file:
    description: The URL or path of a release's tarball. Without it, the action builds git-quorum.
    default: ""
  release-sha256:
    description: The checksum of that file, from the release's SHA256SUMS.
    default: ""

# Values reach the scripts only as variables, so no shell interprets them.
runs:
  using: composite
  steps:
    - name: Unpack git-quorum
      if: inputs.release-file != '' || inputs.release-sha256 != ''
      shell: bash
      env:
        RELEASE_FILE: ${{ inputs.release-file }}
        RELEASE_SHA256: ${{ inputs.release-sha256 }}
      run: bash "$GITHUB_ACTION_PATH/packaging/action/unpack"

    - name: Identify the sources
      id: sources
      if: inputs.release-file == ''
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/packaging/action/cache-key" >>"$GITHUB_OUTPUT"

    - name: Restore an earlier build
      id: cache
      if: inputs.release-file == ''
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        key: ${{ steps.sources.outputs.key }}
        path: ${{ runner.temp }}/git-quorum

    - name: Build git-quorum
      if: inputs.release-file == '' && steps.cache.outputs.cache-hit != 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/packaging/action/build"

    # This comes before the review, because an objection fails the job.
    - name: Save the build
      if: inputs.release-file == '' && steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        key: ${{ steps.sources.outputs.key }}
        path: ${{ runner.temp }}/git-quorum

    # A push only fills the cache. Requests can read that of their target, but not each other's.
    - name: Review the request
      if: github.event_name != 'push'
      shell: bash
      env:
        GITHUB_TOKEN: ${{ inputs.token }}
        REVIEWERS: ${{ inputs.reviewers }}
      run: bash "$GITHUB_ACTION_PATH/packaging/action/review"
