# The checks that a change must pass. .ci/steps.sh defines them.
name: Gate

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    strategy:
      fail-fast: false
      matrix:
        # The oldest supported release, and the one in the container image.
        node: ['20.19', '24']
    uses: ./.github/workflows/suite.yml
    with:
      suite: gate
      node: ${{ matrix.node }}

  changed:
    if: github.event_name == 'pull_request'
    uses: ./.github/workflows/nightly.yml
    with:
      base: ${{ github.event.pull_request.base.sha }}
