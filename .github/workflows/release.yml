name: Release

# The tag is made here, not pushed by hand: it points to a commit whose
# action.yml names the image by digest, and that is only known once the image
# has been built. main keeps `image: Dockerfile`. .ci/release builds and verifies the
# artifacts, and internal/tools/release tags them. A run that failed can be run again.
on:
  workflow_dispatch:
    inputs:
      version:
        description: "The version to release, such as 1.2.3"
        required: true

permissions:
  contents: read

concurrency: release

env:
  VERSION: ${{ inputs.version }}

jobs:
  check:
    uses: ./.github/workflows/ci.yml

  full:
    uses: ./.github/workflows/full.yml
    with:
      skip: exploration # new seeds find old, rare bugs; the weekly run draws them

  vulnerabilities:
    uses: ./.github/workflows/vulnerabilities.yml

  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      major: ${{ steps.version.outputs.major }}
      image: ${{ steps.version.outputs.image }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version-file: go.mod
          cache: false # what is released is made of nothing that another run left
      - name: Refuse another branch, and what is released already
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          if [ "$GITHUB_REF" != refs/heads/main ]; then
            echo "::error::releases are made from main, not from $GITHUB_REF"
            exit 1
          fi
          if gh release view "v$VERSION" >/dev/null 2>&1; then
            echo "::error::v$VERSION is released: building it again would move the tag of its image, and action.yml names the old one"
            exit 1
          fi
      - name: Refuse to start without the App that pushes the tags
        if: vars.RELEASE_APP_ID == ''
        run: echo "::error::set the repository variable RELEASE_APP_ID; see docs/contributing/releasing.md" && exit 1
      - name: Refuse outdated resource schemas
        run: bash .ci/schemas check
      - name: Check the version and the changelog
        id: version
        run: go run ./internal/tools/release check "$VERSION" "$GITHUB_REPOSITORY" >>"$GITHUB_OUTPUT"

  # Builds, signs and attests one of the two images. It may write packages, and
  # nothing in the repository. Tags that move are set when both are there.
  image:
    needs: [check, full, vulnerabilities, version]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    permissions:
      contents: read
      packages: write
      id-token: write # signatures and attestations without a key
      attestations: write
    strategy:
      matrix:
        target: [full, slim]
    env:
      IMAGE: ${{ needs.version.outputs.image }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      # The packages of the other architecture are installed by its own programs.
      - uses: docker/setup-qemu-action@29109295f81e9208d7d86ff1c6c12d2833863392 # v3.6.0
      - uses: docker/setup-buildx-action@e468171a9de216ec08956ac3ada2f0791b6bd435 # v3.11.1
      - uses: docker/login-action@5e57cd118135c172c3672efd75eb46360885c0ef # v3.6.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      - name: Build and push
        id: build
        env:
          TARGET: ${{ matrix.target }}
        run: |
          bash .ci/release "$TARGET"
          echo "digest=$(<"dist/digest-$TARGET")" >>"$GITHUB_OUTPUT"
      - uses: sigstore/cosign-installer@d58896d6a1865668819e1d91763c7751a165e159 # v3.9.2
      - name: Sign, and take out the bill of materials
        env:
          DIGEST: ${{ steps.build.outputs.digest }}
          TARGET: ${{ matrix.target }}
        run: |
          cosign sign --yes --recursive "$IMAGE@$DIGEST" # the manifest of each architecture, too
          docker buildx imagetools inspect "$IMAGE@$DIGEST" --format '{{ json (index .SBOM "linux/amd64").SPDX }}' >"dist/sbom-$TARGET.spdx.json"
          grep -q '"spdxVersion"' "dist/sbom-$TARGET.spdx.json"
      - uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ${{ needs.version.outputs.image }}
          subject-digest: ${{ steps.build.outputs.digest }}
          push-to-registry: true
      - uses: actions/attest-sbom@4651f806c01d8637787e274ac3bdf724ef169f34 # v3.0.0
        with:
          subject-name: ${{ needs.version.outputs.image }}
          subject-digest: ${{ steps.build.outputs.digest }}
          sbom-path: dist/sbom-${{ matrix.target }}.spdx.json
          push-to-registry: true
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: release-${{ matrix.target }}
          path: |
            dist/sbom-${{ matrix.target }}.spdx.json
            dist/digest-${{ matrix.target }}
          if-no-files-found: error
          retention-days: 1

  binaries:
    needs: [check, full, vulnerabilities, version]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    permissions:
      contents: read
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          # The Dockerfile's version. go.mod would select its first patch release.
          go-version: "1.26"
          check-latest: true
          cache: false
      - uses: goreleaser/goreleaser-action@e435ccd777264be153ace6237001ef4d979d3a7a # v6.4.0
        with:
          version: "~> v2"
          install-only: true
      - run: bash .ci/release binaries
      - uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-checksums: dist/checksums.txt
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: release-binaries
          path: |
            dist/*.tar.gz
            dist/checksums.txt
          if-no-files-found: error
          retention-days: 1

  # Pulls the images without credentials, as a user's runner does.
  verify:
    needs: [version, image, binaries]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    env:
      IMAGE: ${{ needs.version.outputs.image }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version-file: go.mod
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with:
          path: dist
          pattern: release-*
          merge-multiple: true
      - run: bash .ci/release verify

  publish:
    needs: [version, verify]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: release
    permissions:
      contents: read
      packages: write # the tags that move
    env:
      MAJOR: ${{ needs.version.outputs.major }}
      IMAGE: ${{ needs.version.outputs.image }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      # GitHub refuses a tag from GITHUB_TOKEN if its workflow files match no branch's tip, as happens
      # when a change to a workflow is merged during the release.
      - id: app
        uses: actions/create-github-app-token@67018539274d69449ef7c02e8e71183d1719ab42 # v2.1.4
        with:
          app-id: ${{ vars.RELEASE_APP_ID }}
          private-key: ${{ secrets.RELEASE_APP_KEY }}
          permission-contents: write # the tags and the release
          permission-workflows: write
      - name: Let git and gh use the App's token
        env:
          GH_TOKEN: ${{ steps.app.outputs.token }}
        run: |
          echo "GH_TOKEN=$GH_TOKEN" >>"$GITHUB_ENV"
          gh auth setup-git
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version-file: go.mod
          cache: false # what is released is made of nothing that another run left
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with:
          path: ${{ runner.temp }}/artifacts
          pattern: release-*
          merge-multiple: true
      - name: Tag the commit that pins the images and binaries
        run: go run ./internal/tools/release tag "$VERSION" "$IMAGE" "$RUNNER_TEMP/artifacts"
      - name: Release
        run: |
          if ! gh release view "v$VERSION" >/dev/null 2>&1; then
            go run ./internal/tools/release notes "$VERSION" >"$RUNNER_TEMP/notes.md"
            gh release create "v$VERSION" --verify-tag --title "v$VERSION" --notes-file "$RUNNER_TEMP/notes.md" \
              "$RUNNER_TEMP"/artifacts/{sbom-*.spdx.json,*.tar.gz,checksums.txt}
          fi
      - id: newest
        run: go run ./internal/tools/release newest "$VERSION" >>"$GITHUB_OUTPUT"
      - uses: docker/setup-buildx-action@e468171a9de216ec08956ac3ada2f0791b6bd435 # v3.11.1
      - uses: docker/login-action@5e57cd118135c172c3672efd75eb46360885c0ef # v3.6.0
        with:
          registry: ghcr.io
          username: ${{ github.actor }}
          password: ${{ github.token }}
      # Last, when everything that they lead to is there.
      - name: Move the tags of the major version
        if: steps.newest.outputs.newest == 'true'
        run: |
          docker buildx imagetools create --tag "$IMAGE:$MAJOR" "$IMAGE@$(<"$RUNNER_TEMP/artifacts/digest-full")"
          docker buildx imagetools create --tag "$IMAGE:$MAJOR-slim" "$IMAGE@$(<"$RUNNER_TEMP/artifacts/digest-slim")"
          go run ./internal/tools/release move "$VERSION"
