# Runs every suite of .ci/steps.sh on a machine of its own, each night and before a release. Given a base commit, it runs only the
# suites whose inputs have changed.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  workflow_call:
    inputs:
      base:
        type: string
        default: ''

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - id: list
        shell: bash
        env:
          BASE: ${{ inputs.base }}
        run: |
          suites=$(.ci/run --list "$BASE" | sed -n '/^setup:/d; s/^\([a-z0-9]\+\): .*/\1/p' | jq -Rnc '[inputs]')
          echo "suites=$suites" >> "$GITHUB_OUTPUT"

  suite:
    needs: list
    if: needs.list.outputs.suites != '[]'
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    uses: ./.github/workflows/suite.yml
    with:
      suite: ${{ matrix.suite }}
