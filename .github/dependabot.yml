version: 2
updates:
  - package-ecosystem: gomod
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    groups:
      aws:
        patterns: ["github.com/aws/*"]
      other:
        patterns: ["*"]
        exclude-patterns: ["github.com/aws/*"]
  - package-ecosystem: github-actions
    directories: [/, /assembly, /synth]
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    groups:
      actions:
        patterns: ["*"]
  - package-ecosystem: docker
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
  - package-ecosystem: npm
    directory: /examples/shop
    schedule: { interval: monthly }
    cooldown: { default-days: 7 }
    groups:
      example:
        patterns: ["*"]
