name: ci

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: debian:12
      # The tests of real processes make network namespaces, and mount disks that can fail.
      options: --privileged --init
    env:
      CCACHE_DIR: /ccache
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates bzip2 git zstd
      - uses: actions/checkout@v4
      # With this, ./dev fetches GCC, CMake and Node.js.
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/cache@v4
        with:
          path: /ccache
          key: ccache-${{ github.sha }}
          restore-keys: ccache-
      - run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: logs
          path: build/log
