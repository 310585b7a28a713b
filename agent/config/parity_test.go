package config

import (
	"cmp"
	"os"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config/syntax"
	"github.com/yacron2/yacron2/agent/config/tree"
)

// hclWriter formats a tree as HCL: blocks where the schema has them, and otherwise attributes. Every
// scalar becomes a string.
type hclWriter struct {
	b     strings.Builder
	depth int
}

func (w *hclWriter) line(text string) {
	w.b.WriteString(strings.Repeat("  ", w.depth) + text + "\n")
}

func hclString(s string) string {
	var b strings.Builder
	b.WriteByte('"')
	for i := 0; i < len(s); i++ {
		switch c := s[i]; {
		case c == '"' || c == '\\':
			b.WriteString(`\` + string(c))
		case c == '\n':
			b.WriteString(`\n`)
		case c == '\r':
			b.WriteString(`\r`)
		case c == '\t':
			b.WriteString(`\t`)
		case (c == '$' || c == '%') && strings.HasPrefix(s[i+1:], "{"):
			b.WriteString(string(c) + string(c))
		case c < ' ':
			b.WriteString(`\u` + strconv.FormatInt(int64(0x10000+int64(c)), 16)[1:])
		default:
			b.WriteByte(c)
		}
	}
	return b.String() + `"`
}

// value formats a value as an expression.
func (w *hclWriter) value(n *tree.Node, f *field) string {
	switch n.Kind {
	case tree.List:
		var items []string
		elem := freeValue
		for _, form := range []*field{f, f.other} {
			if form != nil && form.kind == listKind {
				elem = form.elem
			}
		}
		for _, item := range n.Items {
			items = append(items, w.value(item, elem))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case tree.Mapping:
		var items []string
		for _, e := range n.Entries {
			name, k := hclString(e.Key), f.compound().key(e.Key)
			if k == nil {
				k = freeValue
			} else {
				name = k.hclName
			}
			items = append(items, name+" = "+w.value(e.Value, k))
		}
		return "{ " + strings.Join(items, ", ") + " }"
	}
	return hclString(n.Text)
}

// body formats the keys of a mapping.
func (w *hclWriter) body(n *tree.Node, f *field, without string) {
	for _, e := range n.Entries {
		k := f.key(e.Key)
		switch {
		case e.Key == without:
		case k == nil:
			w.line(e.Key + " = " + w.value(e.Value, cmp.Or(f.elem, freeValue)))
		case k.keyed && e.Value.Kind == tree.Mapping:
			for _, job := range e.Value.Entries {
				w.block(k.block+" "+hclString(job.Key), job.Value, k.elem, "")
			}
		case k.block != "" && k.label != "" && e.Value.Kind == tree.List && len(e.Value.Items) > 0:
			for _, item := range e.Value.Items {
				w.block(k.block+" "+hclString(item.Get(k.label).Text), item, k.elem, k.label)
			}
		case k.pairs && len(e.Value.Items) > 0:
			w.line(k.hclName + " {")
			for _, item := range e.Value.Items {
				value := `env(` + hclString(textOr(item.Get("fromEnvVar"), "")) + `)`
				if v := item.Get("value"); v != nil {
					value = hclString(v.Text)
				}
				if v := item.Get("fromFile"); v != nil {
					value = "file(" + hclString(v.Text) + ")"
				}
				if v := item.Get("secret"); v != nil {
					value = "{ value = " + value + ", secret = " + v.Text + " }"
				} else if v := item.Get("default"); v != nil {
					value = "{ value = " + value + ", default = " + hclString(v.Text) + " }"
				}
				w.line("  " + item.Get("key").Text + " = " + value)
			}
			w.line("}")
		case k.kind == secretKind && e.Value.Get("fromEnvVar") != nil && len(e.Value.Entries) == 1:
			w.line(k.hclName + " = env(" + hclString(e.Value.Get("fromEnvVar").Text) + ")")
		case k.kind == secretKind && e.Value.Get("fromFile") != nil && len(e.Value.Entries) == 1:
			w.line(k.hclName + " = file(" + hclString(e.Value.Get("fromFile").Text) + ")")
		case k.block != "" && e.Value.Kind == tree.Mapping && k.kind == eitherKind:
			w.block(k.block, e.Value, k.other, "")
		case k.block != "" && e.Value.Kind == tree.Mapping:
			w.block(k.block, e.Value, k, "")
		default:
			w.line(k.hclName + " = " + w.value(e.Value, k))
		}
	}
}

func (w *hclWriter) block(head string, n *tree.Node, f *field, without string) {
	w.line(head + " {")
	w.depth++
	w.body(n, f, without)
	w.depth--
	w.line("}")
}

// Every valid YAML case, converted to HCL, gives the same configuration and job-set ID.
func TestParity(t *testing.T) {
	count := 0
	check := func(t *testing.T, name, text string, others []goldenFile) {
		src := &tree.Source{Name: name, Text: []byte(text)}
		root, problems := syntax.ParseYAML(src)
		if root == nil || len(problems) > 0 || root.Kind != tree.Mapping {
			return
		}
		host := testHost{root: true}
		fromYAML, _ := loadFiles(t, host, append([]goldenFile{{"a.yaml", text}}, others...)...)
		if fromYAML == nil {
			return
		}
		plain := &tree.Node{Kind: tree.Mapping}
		for _, e := range root.Entries {
			if !strings.HasPrefix(e.Key, "x-") {
				plain.Entries = append(plain.Entries, e)
			}
		}
		var w hclWriter
		w.body(plain, fileKeys, "")
		fromHCL, ds := loadFiles(t, host, append([]goldenFile{{"a.hcl", w.b.String()}}, others...)...)
		require.NotNil(t, fromHCL, "the HCL form of %s should load:\n%s\n%v", name, w.b.String(), ds)
		count++
		if fromYAML.JobSetID != fromHCL.JobSetID {
			t.Errorf("%s: another job-set id from\n%s", name, w.b.String())
		}
		for _, cfg := range []*Config{fromYAML, fromHCL} { // each was loaded from a directory of its own
			cfg.Ambiguities = Ambiguities{} // they name the file
			cfg.PatternDirs = nil
			cfg.envFiles = envFiles{}
			if cfg.Files, cfg.JobFiles = nil, nil; cfg.Apply != nil {
				cfg.Apply.Signers = filepath.Base(cfg.Apply.Signers)
			}
		}
		if !reflect.DeepEqual(fromYAML, fromHCL) {
			t.Errorf("%s: another configuration from\n%s", name, w.b.String())
		}
	}
	t.Chdir(t.TempDir())
	for _, path := range []string{"corpus.golden", "yaml.golden"} {
		for _, c := range readGolden(t, filepath.Join(testdata, path)) {
			if strings.HasSuffix(c.want, "ok") && strings.HasSuffix(c.files[0].name, ".yaml") {
				check(t, c.name, c.files[0].text, c.files[1:])
			}
		}
	}
	cases, err := filepath.Glob(filepath.Join(testdata, "cases", "*.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range cases {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		check(t, filepath.Base(path), string(text), nil)
	}
	if count < 300 {
		t.Errorf("only %d configurations were compared", count)
	}
}

// Equivalent crontab, YAML and HCL files have the same job-set ID.
func TestOneSetInThreeLanguages(t *testing.T) {
	crontab := goldenFile{"x.crontab", "SHELL=/bin/bash\nA = \"b c\"\nCRON_TZ=Europe/Berlin\n*/5 0-6 * * mon-fri echo 50\\% \"$A\"\n@midnight echo ${HOME}\n0 16 1,15 * fri echo pay\n"}
	yaml := goldenFile{"x.yaml", `
defaults:
  shell: /bin/bash
  timezone: Europe/Berlin
  environment: [{key: SHELL, value: ""}, {key: A, value: other}, {key: CRON_TZ, value: x}]
jobs:
  - {name: "x.crontab:6", command: "echo pay", schedule: "0 16 1,15 * FRI", dayMatch: or}
  - {name: "x.crontab:4", command: 'echo 50% "$A"', schedule: "*/5 0-6 * * 1-5"}
  - {name: "x.crontab:5", command: "echo ${HOME}", schedule: {minute: "0", hour: "0"}}
`}
	hcl := goldenFile{"x.hcl", `
defaults {
  shell    = "/bin/bash"
  timezone = "Europe/Berlin"
  environment = { SHELL = "/bin/bash", A = "b c", CRON_TZ = "Europe/Berlin" }
}
job "x.crontab:4" {
  command  = "echo 50% \"$A\""
  schedule = "*/5 00-06 * * mon-fri"
}
job "x.crontab:5" {
  command = "echo $${HOME}"
  schedule {
    hour   = 0
    minute = 0
  }
}
job "x.crontab:6" {
  command   = "echo pay"
  schedule  = "0 16 1,15 * 5"
  day_match = "or"
}
`}
	want := mustLoad(t, testHost{}, crontab).JobSetID
	for _, f := range []goldenFile{yaml, hcl} {
		if got := mustLoad(t, testHost{}, f).JobSetID; got != want {
			t.Errorf("%s has the id %s, the crontab %s", f.name, got, want)
		}
	}
}
