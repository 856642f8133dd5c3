[[If npm]]
[[If npm]]  # A pull request's first push finds only the default branch's cache. No package code runs here.
[[If npm]]  # Give it the synth job's Node.js version, and any token for a private registry.
[[If npm]]  cache:
[[If npm]]    if: github.event_name == 'schedule'
[[If npm]]    runs-on: ubuntu-latest
[[If npm]]    timeout-minutes: 30
[[If npm]]    steps:
[[If npm]][[FillCache]]
