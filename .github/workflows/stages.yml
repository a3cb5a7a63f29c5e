# Runs stages of .ci/run where they expect to be: as root on Debian 12, with the right to make namespaces and mounts.
name: stages

on:
  workflow_call:
    inputs:
      stages:
        description: Arguments of .ci/run
        type: string
        required: true
      timeout-minutes:
        type: number
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.timeout-minutes }}
    container:
      image: debian:12
      options: --privileged --init --volume /dev:/dev
    steps:
      - name: Install what the stages take for granted
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates curl e2fsprogs gcc git iproute2 libc6-dev libicu72 openssl patch procps python3 \
            xz-utils zlib1g-dev
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          # The upgrade stages build older commits.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v5
        with:
          node-version: 22
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Run the stages
        env:
          STAGES: ${{ inputs.stages }}
        run: echo "$STAGES" | xargs .ci/run
