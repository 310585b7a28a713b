package config

import (
	"bytes"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// yamlPartCases are texts with several parts of 64 bytes, and whether these can be parsed separately.
var yamlPartCases = func() map[string]bool {
	jobs := strings.Repeat("  - name: a\n    command: |+\n      - x\n\n  # comment\n", 6)
	return map[string]bool{
		"jobs:\n" + jobs: true,
		"\ufeff---\njobs: # all\n\n" + jobs + "web:\n  listen:\n" + jobs:       true,
		strings.ReplaceAll("jobs:\n"+jobs, "\n", "\r\n"):                       true,
		"jobs:\n" + strings.Repeat("- {name: a, command: b}\n", 9) + "x: 1\n":  true,
		"x-a: &a {b: c}\njobs:\n" + jobs + "  - <<: *a\n" + jobs + "x-b: *a\n": true,
		"x-a: &a 1\njobs:\n  - &a 2\n" + jobs + "  - *a\n":                     false,
		"x-a: &a 1\njobs:\n  - &a b: 2\n" + jobs + "  - *a\n":                  false,
		"jobs:\n  - \"quoted\n" + jobs + "  \"\n":                              false,
		"x: \"\njobs:\n" + jobs + "\"\n":                                       false,
		"jobs:\n" + jobs + "  - a: \"\u2028\"\n" + jobs:                        false,
		"jobs:\n" + jobs + "  - a\r  - b\n" + jobs:                             false,
		"jobs:\n" + jobs + "...\n" + jobs:                                      false,
		"jobs:\n" + jobs + "jobs:\n" + jobs:                                    false,
		"jobs:\n" + jobs + "  - {a: 1, a: 2}\n" + jobs:                         false,
	}
}()

// parsedInParts reports whether a text can be parsed in parts, and checks that the tree is that of the whole text.
func parsedInParts(t *testing.T, text string) bool {
	src := &source{name: "a.yaml", text: []byte(text)}
	got := parseYAMLParts(src, 64)
	if got == nil {
		return false
	}
	c := newYAMLConverter(src)
	if want, err := c.document(bytes.NewReader(src.text)); err != nil || len(c.problems) > 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("%q: the parts differ from the whole, which has the problems %v, %v", text, err, c.problems)
	}
	return true
}

func TestYAMLParts(t *testing.T) {
	for text, want := range yamlPartCases {
		if got := parsedInParts(t, text); got != want {
			t.Errorf("%q: parsed in parts: %v", text, got)
		}
	}
}

func FuzzYAMLParts(f *testing.F) {
	for text := range yamlPartCases {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) { parsedInParts(t, text) })
}

func TestErrorsOfALongFileKeepTheirLines(t *testing.T) {
	var text strings.Builder
	text.WriteString("jobs:\n")
	for i := range 5000 {
		key := map[bool]string{true: "enabeld", false: "enabled"}[i%2000 == 999]
		fmt.Fprintf(&text, "  - {name: job-%d, command: x, schedule: '* * * * *', %s: no}\n", i, key)
	}
	_, ds := Load(Sources{Inline: []Inline{{"a.yaml", text.String()}}, Host: testHost{}})
	var got []string
	for _, d := range ds {
		got = append(got, fmt.Sprint(d.Line, " ", d.Key))
	}
	if want := "1001 jobs[999].enabeld, 3001 jobs[2999].enabeld, 5001 jobs[4999].enabeld"; strings.Join(got, ", ") != want {
		t.Errorf("got %q, want %s", got, want)
	}
}
