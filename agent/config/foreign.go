package config

import "regexp"

// foreignFormats detects files of other programs. No valid configuration matches these patterns.
var foreignFormats = []struct {
	dialect dialect
	mark    func() *regexp.Regexp // the first group is the word to point at
	all     func() *regexp.Regexp // must match as well, unless nil
	name    string
	hint    string
}{
	{yamlDialect, lazyRegexp(`(?m)^["']?(apiVersion)["']?[ \t]*:`), lazyRegexp(`(?m)^["']?kind["']?[ \t]*:`),
		"a Kubernetes manifest", "mount a ConfigMap as files, and pass its directory or one of its files"},
	{yamlDialect, lazyRegexp(`(?m)^["']?(services)["']?[ \t]*:[ \t]*(?:#.*)?\r?$`), nil,
		"a Docker Compose file", "write the jobs in a separate file, and mount it into the container"},
	{yamlDialect, lazyRegexp(`(?m)^["']?(on)["']?[ \t]*:`), lazyRegexp(`(?m)^[ \t]+runs-on[ \t]*:`),
		"a GitHub Actions workflow", "write a job with name, schedule and command for each step"},
	{yamlDialect, lazyRegexp(`(?m)^[ \t]*-?[ \t]*(hosts)[ \t]*:`), lazyRegexp(`(?m)^[ \t]+(?:tasks|roles)[ \t]*:`),
		"an Ansible playbook", "write a job with name, schedule and command for each task"},
	{hclDialect, lazyRegexp(`(?m)^[ \t]*(group|task)[ \t]+"[^"\n]*"[ \t]*\{`), lazyRegexp(`(?m)^[ \t]*job[ \t]+"`),
		"a Nomad job", `write job "NAME" { schedule = "..." command = "..." }`},
	{hclDialect, lazyRegexp(`(?m)^(terraform|resource|provider|variable|module|data|output|locals)(?:[ \t]+"[^"\n]*")*[ \t]*\{`), nil,
		"a Terraform file", `write job "NAME" { schedule = "..." command = "..." }`},
}

// foreignFormat names the program that a file belongs to, if it is known and not this one.
func foreignFormat(src *source) Diagnostics {
	for _, f := range foreignFormats {
		if f.dialect != src.dialect {
			continue
		}
		if at := f.mark().FindSubmatchIndex(src.text); at != nil && (f.all == nil || f.all().Match(src.text)) {
			return problems(src.place(at[2]), "this is "+f.name+", not a yacron2 configuration", f.hint)
		}
	}
	return nil
}
