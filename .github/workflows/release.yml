# Makes a draft release from a tag such as v0.5.0. See docs/internals/releasing.md.
name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

jobs:
  build:
    runs-on: ubuntu-24.04
    container: debian:12
    timeout-minutes: 90
    permissions:
      contents: read
    steps:
      # The container has no git yet, so this downloads the files without their history. The download names its commit (.gitattributes).
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      # The archive and the image get copies of the container's libraries, so these need their security updates first.
      - name: Install the packages
        env:
          DEBIAN_FRONTEND: noninteractive
        run: |
          apt-get update
          apt-get upgrade -y
          tools/install_dependencies.sh arm64
      - name: Build the archives and the images for x86-64 and arm64, and the package
        run: packaging/build_release.py "$GITHUB_REF_NAME" --output release --homepage "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY"
      - uses: actions/upload-artifact@v7
        with:
          name: release
          path: release
          if-no-files-found: error

  # Only this job may write, and it runs no code of the repository.
  attach:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: release
      - name: Attach the files to a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check SHA256SUMS
          gh release create "$GITHUB_REF_NAME" ./* --draft --verify-tag --title "Hayward ${GITHUB_REF_NAME#v}" \
            --notes "[What has changed]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_SHA/CHANGELOG.md)"
