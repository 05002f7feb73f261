name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test-and-pack:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      # .ci/run installs Debian's packages, and Ubuntu does not have all of them.
      image: debian:12
      # Tests kill processes and wait until they are gone, which takes an init that reaps them.
      options: --init --shm-size=2g
    steps:
      - name: Install what the actions and the SDK need
        run: |
          apt-get update -q
          apt-get install -yq --no-install-recommends bzip2 ca-certificates curl git libicu72 procps
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      # .ci/run installs other programs with npm and micromamba. Without those two, their tests skip.
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Build and test
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/run
      - name: Pack for Linux, Windows and macOS
        run: dotnet pack Cluster.sln --output artifacts/packages -p:ContinuousIntegrationBuild=true -p:AllPlatforms=true
      - uses: actions/upload-artifact@v4
        with:
          name: packages
          path: artifacts/packages/*.nupkg
          if-no-files-found: error

  # The two commands of the README, with nothing but the SDK.
  readme:
    strategy:
      fail-fast: false
      matrix:
        os: [windows-latest, macos-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 40
    defaults:
      run:
        shell: pwsh
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - name: Run the AppHost to the end of its tour
        run: |
          dotnet build src/Cluster.Cli
          $appHost = Start-Process dotnet 'run --project AppHost' -NoNewWindow -PassThru
          $deadline = (Get-Date).AddMinutes(15)
          while (-not (Get-Content .cluster/logs/tour.log -ErrorAction Ignore | Select-String 'Try next:' -Quiet)) {
            if ($appHost.HasExited -or (Get-Date) -gt $deadline) { throw 'The tour did not reach its end.' }
            Start-Sleep 2
          }
          dotnet run --project src/Cluster.Cli --no-build -- down
          if (-not $appHost.WaitForExit(120000)) { throw 'The AppHost did not stop.' }
      - name: Test
        run: dotnet test
