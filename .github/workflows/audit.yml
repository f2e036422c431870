# Checks the locked dependencies for known vulnerabilities. It is not part of the gate, because a new advisory must not block
# unrelated changes.
name: Audit

on:
  schedule:
    - cron: '43 4 * * *'
  push:
    branches: [main]
    paths: [package-lock.json]
  pull_request:
    paths: [package-lock.json]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  audit:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: '26'
      # Development dependencies count too, because the console's libraries are bundled from them.
      - run: npm audit --package-lock-only --audit-level=moderate
