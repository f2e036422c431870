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
    uses: ./.github/workflows/suite.yml
    with:
      suite: gate

  changed:
    if: github.event_name == 'pull_request'
    uses: ./.github/workflows/nightly.yml
    with:
      base: ${{ github.event.pull_request.base.sha }}
