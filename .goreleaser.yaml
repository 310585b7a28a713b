# The files of a release. "make release" runs GoReleaser with this file, and sets VERSION, TARGET and
# SOURCE_DATE_EPOCH. Builds are reproducible: they contain no paths, and every timestamp is that epoch.
version: 2
project_name: yacron2
dist: .cache/release/dist

# Snapshots need neither a tag nor a remote, and publish nothing.
snapshot:
  version_template: "{{ .Env.VERSION }}"

before:
  hooks:
    - go run ./tools/release -version={{ .Version }} -target={{ .Env.TARGET }} -epoch={{ .Env.SOURCE_DATE_EPOCH }} -out=.cache/release/files

# One build per target, because only a whole build can be skipped. tools/release reads the IDs.
builds:
  - &build
    id: linux/amd64
    targets: [linux_amd64_v1]
    skip: '{{ not (eq .Env.TARGET "" "linux/amd64") }}'
    env: [CGO_ENABLED=0, GOFLAGS=, GOEXPERIMENT=]
    flags: [-trimpath, -buildvcs=false, -gcflags=all=-dwarf=false]
    ldflags: ["-s -w -X github.com/yacron2/yacron2/internal/version.release={{ .Version }}"]
    mod_timestamp: "{{ .Env.SOURCE_DATE_EPOCH }}"
  - {<<: *build, id: linux/arm64, targets: [linux_arm64_v8.0], skip: '{{ not (eq .Env.TARGET "" "linux/arm64") }}'}
  - {<<: *build, id: linux/arm, targets: [linux_arm_7], skip: '{{ not (eq .Env.TARGET "" "linux/arm") }}'}
  - {<<: *build, id: darwin/amd64, targets: [darwin_amd64_v1], skip: '{{ not (eq .Env.TARGET "" "darwin/amd64") }}'}
  - {<<: *build, id: darwin/arm64, targets: [darwin_arm64_v8.0], skip: '{{ not (eq .Env.TARGET "" "darwin/arm64") }}'}
  - {<<: *build, id: windows/amd64, targets: [windows_amd64_v1], skip: '{{ not (eq .Env.TARGET "" "windows/amd64") }}'}
  - {<<: *build, id: freebsd/amd64, targets: [freebsd_amd64_v1], skip: '{{ not (eq .Env.TARGET "" "freebsd/amd64") }}'}

archives:
  - name_template: "yacron2_{{ .Version }}_{{ .Os }}_{{ .Arch }}{{ with .Arm }}v{{ . }}{{ end }}"
    wrap_in_directory: true
    formats: [tar.gz]
    format_overrides: [{goos: windows, formats: [zip]}]
    builds_info: {owner: root, group: root, mode: 0755}
    files: [{src: .cache/release/files/common, dst: ., info: {owner: root, group: root}}]

nfpms:
  - formats: [deb, rpm, apk]
    file_name_template: "{{ .ConventionalFileName }}"
    section: admin
    priority: optional
    maintainer: The yacron2 authors <yacron2@localhost>
    description: |
      Cron agent, alone or as a cluster
      Runs jobs at times, from YAML, HCL and crontab files. Several agents
      form a cluster that decides for each firing which of them runs it.
    license: MIT AND Apache-2.0 AND BSD-2-Clause AND BSD-3-Clause AND ISC AND MPL-2.0 # the program and its linked modules
    suggests: [ca-certificates, tzdata]
    contents:
      - {dst: /etc/yacron2.d, type: dir}
      - {dst: /usr/share/yacron2, type: dir}
      - {dst: /usr/share/doc/yacron2, type: dir}
      - {src: .cache/release/files/package/agent.yaml, dst: /usr/share/yacron2/agent.yaml}
      - {src: .cache/release/files/common/yacron2.service, dst: /usr/lib/systemd/system/yacron2.service}
      - {dst: /usr/lib/systemd/system/yacron2.service.d, type: dir}
      - {src: .cache/release/files/common/yacron2.service.d/ordering.conf, dst: /usr/lib/systemd/system/yacron2.service.d/ordering.conf}
      - {src: .cache/release/files/common/yacron2.1.gz, dst: /usr/share/man/man1/yacron2.1.gz}
      - {src: .cache/release/files/common/completion/yacron2.bash, dst: /usr/share/bash-completion/completions/yacron2}
      - {src: .cache/release/files/common/completion/yacron2.fish, dst: /usr/share/fish/vendor_completions.d/yacron2.fish}
      - {src: .cache/release/files/common/completion/yacron2.zsh, dst: /usr/share/zsh/vendor-completions/_yacron2, packager: deb}
      - {src: .cache/release/files/common/completion/yacron2.zsh, dst: /usr/share/zsh/site-functions/_yacron2, packager: rpm}
      - {src: .cache/release/files/common/completion/yacron2.zsh, dst: /usr/share/zsh/site-functions/_yacron2, packager: apk}
      - {src: .cache/release/files/common/LICENSE, dst: /usr/share/doc/yacron2/copyright}
      - {src: .cache/release/files/common/THIRD_PARTY_LICENSES.txt, dst: /usr/share/doc/yacron2/THIRD_PARTY_LICENSES.txt}
      - {src: .cache/release/files/common/CHANGELOG.md, dst: /usr/share/doc/yacron2/CHANGELOG.md}
      - {src: .cache/release/files/common/CHANGELOG-OLDER.md, dst: /usr/share/doc/yacron2/CHANGELOG-OLDER.md}
      - {src: .cache/release/files/common/example, dst: /usr/share/doc/yacron2/examples, type: tree}
    scripts:
      postinstall: .cache/release/files/package/postinst
      preremove: .cache/release/files/package/prerm
      postremove: .cache/release/files/package/postrm
    apk:
      scripts: {postupgrade: .cache/release/files/package/postinst}
    rpm:
      buildhost: localhost
    overrides:
      deb:
        file_name_template: "yacron2_{{ .Version }}_{{ if .Arm }}armhf{{ else }}{{ .Arch }}{{ end }}"

# CycloneDX, without the two optional fields that differ between builds. syft cannot find the version of
# the main module.
sboms:
  - artifacts: binary
    documents: ["yacron2_{{ .Version }}_{{ .Os }}_{{ .Arch }}{{ with .Arm }}v{{ . }}{{ end }}.cdx.json"]
    env: [SYFT_CHECK_FOR_APP_UPDATE=false, SYFT_FORMAT_PRETTY=true, SYFT_FILE_METADATA_SELECTION=none]
    cmd: bash
    args:
      - -o
      - pipefail
      - -c
      - syft scan file:$artifact --source-name yacron2 --source-version {{ .Version }}
        --override-default-catalogers go-module-binary-cataloger --output cyclonedx-json |
        sed -E '/^ *"(serialNumber|timestamp)":/d; s/"UNKNOWN"/"{{ .Version }}"/' >$document

checksum:
  name_template: SHA256SUMS
