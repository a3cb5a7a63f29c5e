name: pull request

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  gate:
    uses: ./.github/workflows/stages.yml
    with:
      stages: gate
      timeout-minutes: 60

  # .ci/run is written for Linux, so this job calls dotnet itself.
  smoke:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-2025, macos-15]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - name: The command builds and starts
        run: dotnet run -c Release --project src/Veche.Cli -- version
      - name: The embedded engine replicates
        run: dotnet run -c Release --project samples/Veche.Samples.Counter | grep -w 55
      - name: The log works on this file system
        run: dotnet test -c Release --project tests/engine/Veche.Log.Tests
      - name: Clusters start, serve and fail over
        run: dotnet test -c Release --project tests/clients/Veche.Testing.Tests
