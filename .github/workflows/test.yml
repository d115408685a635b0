# Runs each step of ".ci/run release" as a separate job. This workflow has never run on GitHub.
name: test

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  step:
    name: ${{ matrix.step }}
    strategy:
      fail-fast: false
      matrix:
        step:
          - gofmt
          - repotest
          - catalog
          - vet
          - quick
          - lint
          - scripts
          - install
          - consistency
          - packages
          - commands
          - networks
          - console
          - browser
          - examples
          - warehouse
          - cleanroot
          - upgrade
          - faults
          - race-check
          - race
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # The steps install Debian packages, and create mounts and network namespaces.
    # Test nodes outlive their parents, so an init process must reap them.
    container:
      image: python:3.15-bookworm # setup-python has no builds for Debian
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # the linter and the upgrade tests need the history
          persist-credentials: false
      - uses: ./.github/actions/toolchains
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system --add safe.directory '*'
      - run: bash .ci/run ${{ matrix.step }}
