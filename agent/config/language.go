package config

import (
	"path/filepath"
	"regexp"
	"strings"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// languageOf selects the parser by file name or, failing that, by content.
func languageOf(name string, text []byte) tree.Dialect {
	switch ext := strings.ToLower(filepath.Ext(name)); {
	case ext == ".hcl":
		return tree.HCL
	case isCrontabName(name), ext != ".yml" && ext != ".yaml" && crontab.Detect(text, true):
		return tree.Crontab
	}
	return tree.YAML
}

func isCrontabName(name string) bool {
	lower := strings.ToLower(name)
	return lower == "crontab" || strings.HasSuffix(lower, ".crontab") || strings.HasSuffix(lower, ".cron")
}

// foreignFormats detects files of other programs. No valid configuration matches these patterns.
var foreignFormats = []struct {
	dialect tree.Dialect
	mark    func() *regexp.Regexp // the first group is the word to point at
	all     func() *regexp.Regexp // must match as well, unless nil
	name    string
	hint    string
}{
	{tree.YAML, lazyregexp.New(`(?m)^["']?(apiVersion)["']?[ \t]*:`), lazyregexp.New(`(?m)^["']?kind["']?[ \t]*:`),
		"a Kubernetes manifest", "mount a ConfigMap as files, and pass its directory or one of its files"},
	{tree.YAML, lazyregexp.New(`(?m)^["']?(services)["']?[ \t]*:[ \t]*(?:#.*)?\r?$`), nil,
		"a Docker Compose file", "write the jobs in a separate file, and mount it into the container"},
	{tree.YAML, lazyregexp.New(`(?m)^["']?(on)["']?[ \t]*:`), lazyregexp.New(`(?m)^[ \t]+runs-on[ \t]*:`),
		"a GitHub Actions workflow", "write a job with name, schedule and command for each step"},
	{tree.YAML, lazyregexp.New(`(?m)^[ \t]*-?[ \t]*(hosts)[ \t]*:`), lazyregexp.New(`(?m)^[ \t]+(?:tasks|roles)[ \t]*:`),
		"an Ansible playbook", "write a job with name, schedule and command for each task"},
	{tree.HCL, lazyregexp.New(`(?m)^[ \t]*(group|task)[ \t]+"[^"\n]*"[ \t]*\{`), lazyregexp.New(`(?m)^[ \t]*job[ \t]+"`),
		"a Nomad job", `write job "NAME" { schedule = "..." command = "..." }`},
	{tree.HCL, lazyregexp.New(`(?m)^(terraform|resource|provider|variable|module|data|output|locals)(?:[ \t]+"[^"\n]*")*[ \t]*\{`), nil,
		"a Terraform file", `write job "NAME" { schedule = "..." command = "..." }`},
}

// foreignFormat names the program that a file belongs to, if it is known and not this one.
func foreignFormat(src *tree.Source) Diagnostics {
	head := src.Text[:min(len(src.Text), 64<<10)] // the patterns take seconds for the largest files
	for _, f := range foreignFormats {
		if f.dialect != src.Dialect {
			continue
		}
		if at := f.mark().FindSubmatchIndex(head); at != nil && (f.all == nil || f.all().Match(head)) {
			return diag.OneError(src.Position(at[2]), "this is "+f.name+", not a yacron2 configuration", f.hint)
		}
	}
	return nil
}
