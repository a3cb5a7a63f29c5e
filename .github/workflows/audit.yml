# Ordinary builds leave the NuGet audit off: it needs the network, and a new advisory would fail a build that no one has changed.
name: audit

on:
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  nuget:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      # Warnings are errors here, so a known vulnerability in a direct or transitive package fails the restore.
      - run: dotnet restore Veche.slnx -p:NuGetAudit=true -p:NuGetAuditMode=all -p:NuGetAuditLevel=low
