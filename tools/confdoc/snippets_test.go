package main

import (
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run/cgroup"
	"github.com/yacron2/yacron2/test/lib/testutil"
	"github.com/yacron2/yacron2/tools/hclform"
)

// The documentation's configuration stands in fenced blocks with the language yaml, hcl
// or crontab. A comment in the lines before a block says how it is to be read:
//
//	<!-- file: NAME -->       the block is this file, which later ones of the page may name
//	<!-- refused: TEXT -->    it does not load, and an error or its hint holds the text
//	<!-- needs: PATH... -->   it names these files, whose contents do not matter
//
// Each YAML block is compared with its generated HCL form, and with a crontab block before it.
// Only configuration.md has blocks of HCL, which are compared with the YAML block before them.

type snippet struct {
	page, language, text string
	line                 int
	file, refused        string
	needs                []string
}

var directive = regexp.MustCompile(`^<!-- (file:|refused:|needs:) (.*) -->$`)

// snippetsOf returns the blocks of a page in order.
func snippetsOf(t *testing.T, page string) []snippet {
	t.Helper()
	data, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	var list []snippet
	var next snippet
	fence := ""
	for i, line := range strings.Split(string(data), "\n") {
		switch m := directive.FindStringSubmatch(line); {
		case fence != "" && line == "```":
			if fence == "yaml" || fence == "hcl" || fence == "crontab" {
				list = append(list, next)
			}
			fence, next = "", snippet{}
		case fence != "":
			next.text += line + "\n"
		case strings.HasPrefix(line, "```"):
			fence = strings.TrimPrefix(line, "```")
			next.page, next.line, next.language = page, i+2, fence
			if fence == "" {
				fence = "text"
			}
		case m != nil:
			switch m[1] {
			case "file:":
				next.file = m[2]
			case "refused:":
				next.refused = m[2]
			case "needs:":
				next.needs = strings.Fields(m[2])
			}
		case regexp.MustCompile(`^( {4}|\t)(jobs|web|cluster|defaults|include|logging):`).MatchString(line):
			t.Errorf("%s:%d: configuration that is not in a fenced block is not tested", page, i+1)
		}
	}
	return list
}

// name is the file that a block is written to.
func (s snippet) name() string {
	if s.file != "" {
		return s.file
	}
	return map[string]string{"yaml": "a.yaml", "hcl": "a.hcl", "crontab": "crontab"}[s.language]
}

// machineFiles moves the crontabs that a page names away from those of this machine.
var machineFiles = strings.NewReplacer("/etc/cron", "/nonexistent/cron", "/var/spool/cron", "/nonexistent/cron")

// asHCL returns the generated form of a YAML block.
func (s snippet) asHCL(t *testing.T) snippet {
	t.Helper()
	text, err := hclform.FromYAML(s.text)
	assert.NoError(t, err, "converting %s:%d to HCL", s.page, s.line)
	s.language, s.text, s.file = "hcl", text, hclform.Name(s.file)
	return s
}

func TestSnippets(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	pages, err := filepath.Glob(filepath.Join(root, "website", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	pages = append(pages, filepath.Join(root, "README.md"), filepath.Join(root, "CONTRIBUTING.md"))
	count := 0
	for _, page := range pages {
		t.Run(filepath.Base(page), func(t *testing.T) {
			all := snippetsOf(t, page)
			count += len(all)
			t.Chdir(t.TempDir())
			for i, s := range all {
				switch {
				case s.refused != "":
					checkRefused(t, s)
				case s.language == "crontab":
					checkGroup(t, all[i:min(i+2, len(all))])
				case s.language == "yaml":
					checkGroup(t, []snippet{s, s.asHCL(t)})
				case filepath.Base(page) == "configuration.md" && i > 0:
					checkGroup(t, all[i-1:i+1])
				default:
					t.Errorf("%s:%d: show only YAML; the site generates the HCL form", s.page, s.line)
				}
			}
		})
	}
	if count < 20 {
		t.Errorf("only %d blocks were found", count)
	}
}

func write(t *testing.T, s snippet) string {
	t.Helper()
	for _, path := range s.needs {
		local := strings.TrimPrefix(path, "/") // An absolute path is moved into the test's directory.
		s.text = strings.ReplaceAll(s.text, path, local)
		testutil.Must(t, os.MkdirAll(filepath.Dir(local), 0o700))
		testutil.Must(t, os.WriteFile(local, []byte("#!/bin/sh\n"), 0o600))
	}
	if err := os.WriteFile(s.name(), []byte(machineFiles.Replace(s.text)), 0o600); err != nil {
		t.Fatal(err)
	}
	return s.name()
}

func checkRefused(t *testing.T, s snippet) {
	t.Helper()
	cfg, ds := config.Load(config.Sources{Files: []string{write(t, s)}, Host: docHost{}})
	if cfg != nil || !strings.Contains(ds.Error(), s.refused) {
		t.Errorf("%s:%d: it loads, or nothing is said about %q: %v", s.page, s.line, s.refused, ds)
	}
}

// checkGroup loads the blocks of a group, each from its own file, and compares them.
func checkGroup(t *testing.T, group []snippet) {
	t.Helper()
	var first *config.Config
	for _, s := range group {
		cfg := load(t, config.Sources{Files: []string{write(t, s)}})
		if cfg == nil {
			t.Errorf("%s:%d does not load:\n%s", s.page, s.line, s.text)
			return
		}
		if first == nil {
			first = cfg
			continue
		}
		same(t, first, cfg, s.page)
	}
}

// load loads a valid configuration. It allows warnings only about files, variables and tags that this
// machine lacks.
func load(t *testing.T, sources config.Sources) *config.Config {
	t.Helper()
	sources.Host, sources.CheckTemplate = docHost{}, report.CheckTemplate
	cfg, ds := config.Load(sources)
	for _, d := range ds {
		missing := strings.Contains(d.Message, "cannot be read") || strings.Contains(d.Message, "is not set") || strings.Contains(d.Message, "no such file") ||
			d.Key == "nodes" || // its tags
			d.Key == "defaults" && strings.HasPrefix(filepath.Base(d.File), "_") // the files that include it
		assert.NotEqual(t, config.Error, d.Severity, "the example should load: %v", d)
		if !missing {
			assert.NotEqual(t, config.Warning, d.Severity, "the example should not cause a warning: %v", d)
		}
	}
	return cfg
}

// same compares two configurations, whatever files they come from.
func same(t *testing.T, a, b *config.Config, where string) {
	t.Helper()
	if a.JobSetID != b.JobSetID {
		t.Errorf("%s: two job-set ids", where)
	}
	x, y := *a, *b
	x.Files, y.Files, x.Jobs, y.Jobs = nil, nil, nil, nil
	x.JobFiles, y.JobFiles = nil, nil
	x.Ambiguities, y.Ambiguities = config.Ambiguities{}, config.Ambiguities{}
	if !reflect.DeepEqual(x, y) {
		t.Errorf("%s: two configurations:\n%+v\n%+v", where, x, y)
	}
}

// Every example loads, and each YAML file has an equivalent HCL file.
func TestExamples(t *testing.T) {
	t.Chdir(testutil.CopyDir(t, "../../example"))
	groups := map[string]map[string]*config.Config{}
	err := filepath.WalkDir(".", func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir():
			switch {
			case strings.HasSuffix(path, ".d"):
				load(t, config.Sources{Dirs: []string{path}})
			case path != ".":
				return fs.SkipDir // a deployment, which test/deploy tests as one
			}
			return nil
		}
		switch ext := filepath.Ext(path); ext {
		case ".yaml", ".hcl", ".crontab":
			base := strings.TrimSuffix(path, ext)
			if groups[base] == nil {
				groups[base] = map[string]*config.Config{}
			}
			if groups[base][ext] = load(t, config.Sources{Files: []string{path}}); groups[base][ext] == nil {
				t.Errorf("%s does not load", path)
			}
		case ".md", ".env":
		default:
			t.Errorf("%s: what is this?", path)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(groups) < 4 {
		t.Errorf("only %d examples", len(groups))
	}
	for base, forms := range groups {
		if strings.Contains(base, ".d"+string(filepath.Separator)) {
			continue // shows several languages in one directory
		}
		for _, ext := range []string{".yaml", ".hcl"} {
			if forms[ext] == nil {
				t.Errorf("%s%s is missing", base, ext)
				return
			}
		}
		for _, form := range forms {
			same(t, forms[".yaml"], form, base)
		}
	}
}

// docHost is a machine where the agent is root and the documented users exist.
type docHost struct{ config.System }

func (docHost) Hostname() (string, error)       { return "yacron-a", nil }
func (docHost) CheckLimits(cgroup.Limits) error { return nil }
func (docHost) Root() bool                      { return true }
func (docHost) LookupUser(name string, _ config.LookupScope) (config.Account, error) {
	if name != "backup" && name != "www-data" {
		return config.Account{}, user.UnknownUserError(name)
	}
	id := new(uint32(34))
	return config.Account{UID: id, GID: id, Groups: []uint32{*id}, Login: name, Home: "/var/" + name}, nil
}
