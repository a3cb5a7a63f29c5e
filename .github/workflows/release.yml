name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+*"]

permissions:
  contents: read

jobs:
  gate:
    uses: ./.github/workflows/stages.yml
    with:
      stages: gate
      timeout-minutes: 60

  # On Debian 12: its C library is the oldest that the program runs with, and its packages go into the image.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container: debian:12
    steps:
      - name: Install what eng/release needs
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl gcc git libc6-dev libicu72 python3 umoci xz-utils zlib1g-dev \
            gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user-static
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - run: eng/release artifacts/upload
      - uses: actions/upload-artifact@v4
        with:
          name: release
          path: artifacts/upload
          if-no-files-found: error

  draft:
    needs: [gate, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: release
      - name: The files are intact, and of this tag
        run: sha256sum -c SHA256SUMS && test -f "veche_${GITHUB_REF_NAME#v}_amd64.deb"
      - name: Attach them to a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          PRERELEASE: ${{ contains(github.ref_name, '-') }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --prerelease="$PRERELEASE" --title "Veche ${GITHUB_REF_NAME#v}" --notes "See CHANGELOG.md." ./*
