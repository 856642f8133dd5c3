# Builds the CLI archives that the release workflow attaches and setup/install.sh downloads.
version: 2
project_name: cdkd-action

builds:
  # The flags match the Dockerfile.
  - &cli
    id: cli
    main: ./cmd/cdkd-action
    env: [CGO_ENABLED=0]
    goos: [linux, darwin]
    goarch: [amd64, arm64]
    tags: [release, timetzdata]
    flags: [-trimpath, -buildvcs=false]
    gcflags:
      - all=-dwarf=false
      - github.com/aws/aws-sdk-go-v2/service/...=-l -dwarf=false
      - github.com/aws/aws-sdk-go-v2/service/.../schemas=-dwarf=false
    ldflags: ["-s -w -buildid= -X main.version={{ .Version }}"]
    mod_timestamp: "{{ .CommitTimestamp }}"
  # Without the release tag, the binary has the emulator and the commands demo and smoke-test.
  - <<: *cli
    id: demo
    binary: cdkd-action-demo
    tags: [timetzdata]

archives:
  # Without a version in the name, releases/latest/download is a stable URL.
  - &archive
    id: cli
    ids: [cli]
    name_template: "{{ .ProjectName }}_{{ .Os }}_{{ .Arch }}"
    formats: [tar.gz]
    # Fixed metadata keeps the checksums equal when a release is run again.
    builds_info: &reproducible
      owner: root
      group: root
      mtime: "{{ .CommitDate }}"
    files:
      - { src: LICENSE, info: *reproducible }
      - { src: NOTICE, info: *reproducible }
      - { src: THIRD_PARTY_LICENSES, info: *reproducible } # written by .ci/release
  - <<: *archive
    id: demo
    ids: [demo]
    name_template: "{{ .ProjectName }}-demo_{{ .Os }}_{{ .Arch }}"

checksum:
  name_template: checksums.txt

changelog:
  disable: true

# The workflow creates the release, after it has committed the checksums.
release:
  disable: true
