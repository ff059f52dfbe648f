name: restore
description: Stands in for actions/cache/restore.
inputs:
  key: { description: The name of the copy. }
  path: { description: The directory. }
outputs:
  cache-hit:
    description: Whether there was a copy.
    value: ${{ steps.copy.outputs.hit }}
runs:
  using: composite
  steps:
    - id: copy
      shell: bash
      run: |
        [ -e "$SEEN/${{ inputs.key }}" ] || exit 0
        cp -a "$SEEN/${{ inputs.key }}" "${{ inputs.path }}"
        echo hit=true >>"$GITHUB_OUTPUT"
