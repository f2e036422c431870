# Proposes dependency updates, in one pull request for each ecosystem. In the gate, `npm ci --engine-strict` rejects a package
# that needs a newer Node.js than Jackdaw does.
version: 2

updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # Most malicious releases are withdrawn within days. Security updates do not wait.
    cooldown:
      default-days: 7
    versioning-strategy: increase
    groups:
      npm:
        patterns: ['*']
      npm-security:
        applies-to: security-updates
        patterns: ['*']
    ignore:
      # The workspaces.
      - dependency-name: '@jackdaw/*'

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ['*']

  - package-ecosystem: docker
    directory: /deploy
    schedule:
      interval: monthly
    groups:
      images:
        patterns: ['*']
    ignore:
      # The image stays on one long-term support release, which the gate also tests.
      - dependency-name: node
        update-types: ['version-update:semver-major']
