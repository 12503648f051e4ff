# The gate's parts side by side, and the README's tests on other systems.
name: gate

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
        parts: [lints docs licences, readme outside, tools, root]
    uses: ./.github/workflows/debian.yml
    with:
      command: .ci/run ${{ matrix.parts }}

  readme:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, ubuntu-24.04-arm]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install
      - run: cargo test --workspace --locked --no-fail-fast
