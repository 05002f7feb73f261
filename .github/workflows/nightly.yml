name: Nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      sections: ${{ steps.list.outputs.sections }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: echo "sections=$(.ci/full --list | jq --raw-input --null-input --compact-output '[inputs]')" >>"$GITHUB_OUTPUT"

  section:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        section: ${{ fromJSON(needs.list.outputs.sections) }}
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      # As in ci.yml. The tests also create network namespaces, mount small disks and run podman, which takes privileges.
      image: debian:12
      options: --init --shm-size=2g --privileged --volume /var/lib/containers
    env:
      SECTION: ${{ matrix.section }}
      CLUSTER_FORBIDDEN_SKIPS: podman|Silos cannot be cut off
    steps:
      - name: Install what the actions and the SDK need
        run: |
          apt-get update -q
          apt-get install -yq --no-install-recommends bzip2 ca-certificates curl git libicu72 procps
      - name: Install podman
        if: matrix.section == 'containers' || matrix.section == 'publish'
        run: apt-get install -yq podman debootstrap
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # Some sections build earlier releases.
          fetch-depth: 0
      - uses: actions/setup-dotnet@v5
        with:
          dotnet-version: 11.0.x
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - name: Run the section
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          .ci/full "$SECTION"
