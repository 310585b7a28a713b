# The Debian package, for nfpm. What stands in braces is filled in by this command.
name: yacron2
arch: {{.Arch}}
platform: linux
version: {{.Version}}
mtime: {{.Time}}
section: admin
priority: optional
maintainer: The yacron2 authors <yacron2@localhost>
description: |
  Cron agent, alone or as a cluster
  Runs jobs at times, from YAML, HCL and crontab files. Several agents
  form a cluster that decides for each firing which of them runs it.
homepage: https://github.com/yacron2/yacron2
license: MIT
suggests: [ca-certificates, tzdata]
contents:
  - {src: "{{.Program}}", dst: /usr/bin/yacron2, file_info: {mode: 0755, mtime: {{.Time}}}}
  - {src: "{{.Dir}}/yacron2.service", dst: /usr/lib/systemd/system/yacron2.service, file_info: {mode: 0644, mtime: {{.Time}}}}
  - {dst: /etc/yacron2.d, type: dir, file_info: {mode: 0755, mtime: {{.Time}}}}
  - {src: "{{.Dir}}/agent.yaml", dst: /usr/share/yacron2/agent.yaml, file_info: {mode: 0644, mtime: {{.Time}}}}
  - {src: "{{.Dir}}/yacron2.1.gz", dst: /usr/share/man/man1/yacron2.1.gz, file_info: {mode: 0644, mtime: {{.Time}}}}
  - {src: "{{.Dir}}/completion/yacron2.bash", dst: /usr/share/bash-completion/completions/yacron2, file_info: {mode: 0644, mtime: {{.Time}}}}
  - {src: "{{.Dir}}/completion/yacron2.zsh", dst: /usr/share/zsh/vendor-completions/_yacron2, file_info: {mode: 0644, mtime: {{.Time}}}}
  - {src: "{{.Dir}}/completion/yacron2.fish", dst: /usr/share/fish/vendor_completions.d/yacron2.fish, file_info: {mode: 0644, mtime: {{.Time}}}}
  - {src: "{{.Dir}}/LICENSE", dst: /usr/share/doc/yacron2/copyright, file_info: {mode: 0644, mtime: {{.Time}}}}
  - {src: "{{.Dir}}/THIRD_PARTY_LICENSES.txt", dst: /usr/share/doc/yacron2/THIRD_PARTY_LICENSES.txt, file_info: {mode: 0644, mtime: {{.Time}}}}
  - {src: "{{.Dir}}/CHANGELOG.md", dst: /usr/share/doc/yacron2/CHANGELOG.md, file_info: {mode: 0644, mtime: {{.Time}}}}
  - {src: "{{.Dir}}/example/", dst: /usr/share/doc/yacron2/examples, type: tree}
scripts:
  postinstall: "{{.Dir}}/postinst"
  preremove: "{{.Dir}}/prerm"
  postremove: "{{.Dir}}/postrm"
