name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

jobs:
  # Fails early if the tag, the versions and the changelog disagree.
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: .ci/release-notes "${GITHUB_REF_NAME#v}"

  # Tests, and packs for all platforms.
  ci:
    needs: check
    uses: ./.github/workflows/ci.yml

  publish:
    needs: ci
    runs-on: ubuntu-latest
    timeout-minutes: 40
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v4
        with:
          name: packages
          path: artifacts/release
      - uses: azure/setup-helm@v4
      - name: Name the version and the registry
        run: |
          echo "RELEASE=${GITHUB_REF_NAME#v}" >>"$GITHUB_ENV"
          echo "REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}" >>"$GITHUB_ENV"
      # Everything is built before anything is pushed.
      - name: Build the images, the chart and the notes
        run: |
          for target in silo dashboard command; do
            docker build --target "$target" --tag "$REGISTRY/cluster-$target:$RELEASE" \
              --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          done
          helm package deploy/helm --destination artifacts/release
          .ci/release-notes "$RELEASE" "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME" >artifacts/notes.md
      - name: Push the images and the chart
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for target in silo dashboard command; do docker push "$REGISTRY/cluster-$target:$RELEASE"; done
          helm push "artifacts/release/cluster-$RELEASE.tgz" "oci://$REGISTRY/charts"
      - name: Create the release
        run: gh release create "$GITHUB_REF_NAME" artifacts/release/* --verify-tag --title "$RELEASE" --notes-file artifacts/notes.md
