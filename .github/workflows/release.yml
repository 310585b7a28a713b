name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  gate:
    uses: ./.github/workflows/gate.yml

  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: golang:1.27-bookworm
      options: --privileged # mmdebstrap mounts file systems
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - name: Check that the tag names the version in the source
        run: grep -Fx "const Source = \"${GITHUB_REF_NAME#v}\"" internal/version/version.go
      - run: .ci/install release
      - run: make release
      - uses: actions/upload-artifact@b7c566a772e6b6bfb58ed0dc250532a479d7789f # v6
        with:
          name: dist
          path: dist
          if-no-files-found: error

  # Only this job may write to the repository, and it runs none of the repository's code.
  draft:
    needs: [gate, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      attestations: write
      id-token: write # to sign the attestation
    steps:
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7
        with:
          name: dist
          path: dist
      - name: Attest the files
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-path: dist/*
      - name: Attach the files to a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: >-
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "yacron2 ${GITHUB_REF_NAME#v}"
          --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)." dist/*

  # Publishes the images of the build job under one name, from which each machine gets its own architecture.
  image:
    needs: [gate, build]
    runs-on: ubuntu-24.04 # has Podman
    timeout-minutes: 15
    permissions:
      packages: write
      attestations: write
      id-token: write # to sign the attestation
    env:
      REGISTRY: ghcr.io
    steps:
      - uses: actions/download-artifact@37930b1c2abaa49bbe596cd826c3c89aef350131 # v7
        with:
          name: dist
          path: dist
      - name: Log in to the registry
        env:
          TOKEN: ${{ github.token }}
        run: podman login --username "$GITHUB_ACTOR" --password-stdin "$REGISTRY" <<<"$TOKEN"
      - name: Publish the image
        id: publish
        run: |
          version=${GITHUB_REF_NAME#v}
          image=$REGISTRY/${GITHUB_REPOSITORY,,}:$version # image names must be lower-case
          podman manifest create "$image"
          for arch in amd64 arm64; do
            podman manifest add "$image" "oci-archive:$PWD/dist/yacron2_${version}_linux_$arch.oci.tar"
          done
          podman manifest push --all --format oci --digestfile digest "$image" "docker://$image"
          printf 'name=%s\ndigest=%s\n' "${image%:*}" "$(cat digest)" >>"$GITHUB_OUTPUT"
      - name: Attest the image
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ${{ steps.publish.outputs.name }}
          subject-digest: ${{ steps.publish.outputs.digest }}
