# Builds and tests on a Mac with the README's two commands. It is not part of the gate, because .ci/run needs Linux.
name: macOS

on:
  schedule:
    - cron: '29 3 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: macos-15
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: '26'
      - run: npm ci
      - run: npm test
