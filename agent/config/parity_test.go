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
func (w *hclWriter) value(n *node, f *field) string {
	switch n.kind {
	case list:
		var items []string
		elem := freeValue
		for _, form := range []*field{f, f.other} {
			if form != nil && form.kind == listKind {
				elem = form.elem
			}
		}
		for _, item := range n.items {
			items = append(items, w.value(item, elem))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case mapping:
		var items []string
		for _, e := range n.entries {
			name, k := hclString(e.key), f.compound().key(e.key)
			if k == nil {
				k = freeValue
			} else {
				name = k.hclName
			}
			items = append(items, name+" = "+w.value(e.value, k))
		}
		return "{ " + strings.Join(items, ", ") + " }"
	}
	return hclString(n.text)
}

// body formats the keys of a mapping.
func (w *hclWriter) body(n *node, f *field, without string) {
	for _, e := range n.entries {
		k := f.key(e.key)
		switch {
		case e.key == without:
		case k == nil:
			w.line(e.key + " = " + w.value(e.value, cmp.Or(f.elem, freeValue)))
		case k.keyed && e.value.kind == mapping:
			for _, job := range e.value.entries {
				w.block(k.block+" "+hclString(job.key), job.value, k.elem, "")
			}
		case k.block != "" && k.label != "" && e.value.kind == list && len(e.value.items) > 0:
			for _, item := range e.value.items {
				w.block(k.block+" "+hclString(item.get(k.label).text), item, k.elem, k.label)
			}
		case k.pairs && len(e.value.items) > 0:
			w.line(k.hclName + " {")
			for _, item := range e.value.items {
				value := `env(` + hclString(textOr(item.get("fromEnvVar"), "")) + `)`
				if v := item.get("value"); v != nil {
					value = hclString(v.text)
				}
				if v := item.get("fromFile"); v != nil {
					value = "file(" + hclString(v.text) + ")"
				}
				if v := item.get("secret"); v != nil {
					value = "{ value = " + value + ", secret = " + v.text + " }"
				} else if v := item.get("default"); v != nil {
					value = "{ value = " + value + ", default = " + hclString(v.text) + " }"
				}
				w.line("  " + item.get("key").text + " = " + value)
			}
			w.line("}")
		case k.kind == secretKind && e.value.get("fromEnvVar") != nil && len(e.value.entries) == 1:
			w.line(k.hclName + " = env(" + hclString(e.value.get("fromEnvVar").text) + ")")
		case k.kind == secretKind && e.value.get("fromFile") != nil && len(e.value.entries) == 1:
			w.line(k.hclName + " = file(" + hclString(e.value.get("fromFile").text) + ")")
		case k.block != "" && e.value.kind == mapping && k.kind == eitherKind:
			w.block(k.block, e.value, k.other, "")
		case k.block != "" && e.value.kind == mapping:
			w.block(k.block, e.value, k, "")
		default:
			w.line(k.hclName + " = " + w.value(e.value, k))
		}
	}
}

func (w *hclWriter) block(head string, n *node, f *field, without string) {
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
		src := &source{name: name, text: []byte(text)}
		root, problems := parseYAML(src)
		if root == nil || len(problems) > 0 || root.kind != mapping {
			return
		}
		host := testHost{root: true}
		fromYAML, _ := loadFiles(t, host, append([]goldenFile{{"a.yaml", text}}, others...)...)
		if fromYAML == nil {
			return
		}
		plain := &node{kind: mapping}
		for _, e := range root.entries {
			if !strings.HasPrefix(e.key, "x-") {
				plain.entries = append(plain.entries, e)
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
