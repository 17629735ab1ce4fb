# Weekly pull requests with new versions.
version: 2
updates:
  - package-ecosystem: npm
    directories: [/, /site]
    schedule: { interval: weekly }
    groups: { packages: { patterns: ['*'] } }
  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: weekly }
    groups: { actions: { patterns: ['*'] } }
