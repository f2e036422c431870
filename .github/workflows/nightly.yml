# Runs every suite of .ci/steps.sh on a machine of its own, each night and before a release.
name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
  workflow_call:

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
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          suites=$(.ci/run --list | sed -n 's/^\([a-z0-9]\+\): .*/\1/p' | grep -vx setup | jq -Rnc '[inputs]')
          echo "suites=$suites" >> "$GITHUB_OUTPUT"

  suite:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    uses: ./.github/workflows/suite.yml
    with:
      suite: ${{ matrix.suite }}
