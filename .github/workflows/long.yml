# The parts of `.ci/long`, every night.
name: long

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    strategy:
      fail-fast: false
      matrix:
        part:
          # A job has six hours. The tests' Kubernetes needs control groups of version 1, which hosted runners lack.
          - tests --partition hash:1/2 -E 'not test(kubernetes::long)'
          - tests --partition hash:2/2 -E 'not test(kubernetes::long)'
          - quic
          - optimized
          - packages
          - targets
          - advisories
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/long ${{ matrix.part }}
