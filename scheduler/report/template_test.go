package report

import (
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func sampleVariables() map[string]any {
	return map[string]any{
		"name": "nightly", "command": []string{"tar", "-c"}, "success": false, "exit_code": 3,
		"fail_reason": "why", "stdout": "a<b>&'\"\nline 2", "stderr": nil,
		"environment": variables{"HOSTNAME": "h1", "A": "b"},
	}
}

func TestTemplates(t *testing.T) {
	for _, c := range [][2]string{
		{"plain {{ name }}", "plain nightly"},
		{"{{ stdout }}|{{ stderr }}", "a<b>&'\"\nline 2|None"},
		{"one\n", "one"},
		{"{% macro f(n) %}{% if n > 0 %}{{ f(n - 1) }}{% else %}end{% endif %}{% endmacro %}{{ f(200) }}", "end"},
		{"two\n\n", "two\n"},
		{"{{ no_such_name }}|{{ no_such_name.attr }}|{{ no_such_name['x'] }}", "||"},
		{"{{ stderr.attr }}|{{ stderr['x'] }}", "|"},
		{"{{ environment.HOSTNAME }} {{ environment['A'] }} {{ environment.MISSING }}|", "h1 b |"},
		{"{{ environment.MISSING.deeper }}|", "|"},
		{"{% if environment.HOSTNAME %}yes{% endif %}{% if environment.MISSING %}no{% endif %}", "yes"},
		{"{% if stderr %}yes{% else %}no{% endif %}", "no"},
		{"{% if stderr is none %}none{% endif %} {% if stdout is none %}none{% else %}some{% endif %}", "none some"},
		{"{{ stderr == none }} {{ stderr != none }} {{ stdout == none }} {{ stdout is not none }} {{ 'none' }} none", "True False False True none none"},
		{"ä\r\n\r\n{% set x = none %}{{ x == none }} {{ x is none }} {{ x }} {{ [x]|tojson }}", "ä\n\nTrue True None [null]"},
		{"{{ command[5] is defined }} {{ command[5]|default('d') }} {{ command[5]|trim }}|", "False d |"},
		{"{% if 'x' in stderr %}yes{% else %}no{% endif %} {{ stderr|length }}", "no 0"},
		{"{% if nothing is defined %}yes{% else %}no{% endif %} {{ stderr is defined }} {{ nothing is not defined }}", "no True True"},
		{"{{ nothing|default('d') }} {{ stderr|default('d') }} {{ stderr|d('d', true) }} {{ stdout|default('d')|length }}", "d None d 14"},
		{"{{ nothing|trim }}|{{ nothing|indent }}|{{ stderr|trim }}|{{ stderr|indent(2) }}|{{ ' a '|trim }}", "||None|None|a"},
		{"{% for x in nothing %}x{% endfor %}{% for x in stderr %}x{% endfor %}.", "."},
		{"{{ success }} {{ exit_code }} {{ exit_code + 1 }} {{ exit_code == 3 }}", "False 3 4 True"},
		{"{{ stdout|tojson }}", `"a\u003cb\u003e\u0026\u0027\"\nline 2"`},
		{"{{ stderr|tojson }} {{ {'a': stderr, 'b': stdout[:1]}|tojson }}", `null {"a":null,"b":"a"}`},
		{"{{ command }} {{ command|join(' ') }}", "['tar', '-c'] tar -c"},
		{"{% for l in stdout.splitlines() %}[{{ l }}]{% endfor %}", "[a<b>&'\"][line 2]"},
		{"{% set x = 3 %}{{ x }}{% for i in range(2) %} {{ loop.index }}{{ i }}{% endfor %}", "3 10 21"},
		{"{% macro m(a) %}<{{ a }}>{% endmacro %}{{ m(name) }}", "<nightly>"},
		{"{{ name|upper }} {{ name ~ '!' }} {{ 'x' if success else 'y' }}", "NIGHTLY nightly! y"},
		{"{# comment #}{% raw %}{{ raw }}{% endraw %}", "{{ raw }}"},
		{"{%- if not success -%} failed {%- endif %}", "failed"},
		{"ünïcode {{ 'ä' }}", "ünïcode ä"},
		{"", ""},
	} {
		compiled, err := compile(c[0])
		if !assert.NoError(t, err, "compiling %q", c[0]) {
			continue
		}
		got, err := compiled.render(sampleVariables())
		if err != nil || got != c[1] {
			t.Errorf("%q: got %q, want %q; %v", c[0], got, c[1], err)
		}
	}
}

func TestBrokenTemplates(t *testing.T) {
	for text, want := range map[string]string{
		"{{ name":             "}}",
		"{% if success %}":    "endif",
		"{% nonsense %}":      "nonsense",
		"{{ name|nonsense }}": `unknown filter "nonsense" (line 1)`,
		"a\n{% if name is nonsense %}{% endif %}":     `unknown test "nonsense" (line 2)`,
		"a\n{% if name is not nonsense %}{% endif %}": `unknown test "nonsense" (line 2)`,
		"{{ }}":       "",
		"{% endif %}": "",
	} {
		err := CheckTemplate(text)
		if !assert.ErrorContains(t, err, want, "checking %q", text) {
			continue
		}
		if len(text) > 12 {
			assert.NotContains(t, err.Error(), text, "the error should not repeat the template")
		}
	}
}

func TestTemplatesThatFailWhenUsed(t *testing.T) {
	testutil.Costly(t)
	for _, text := range []string{
		"{% include '/etc/passwd' %}",
		"{% include name %}",
		"{% import 'x' as y %}{{ y }}",
		"{{ name.no_such_method() }}",
		"{% macro f() %}{{ f() }}{% endmacro %}{{ f() }}",
		"{% macro f() %}{{ f()|default('') }}{{ f() }}{% endmacro %}{{ f() }}",
		"{% block b %}{{ self.b() }}{% endblock %}",
		"{% include 'template' %}",
		"{% extends 'template' %}",
		"{% for x in [1] recursive %}{{ loop([1]) }}{% endfor %}",
		"{% for i in range(100000) %}{{ 'xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx' }}{% endfor %}",
	} {
		compiled, err := compile(text)
		if err != nil {
			continue // even better
		}
		if got, err := compiled.render(sampleVariables()); err == nil {
			t.Errorf("%q: rendered %.50q", text, got)
		}
	}
}

func TestTemplateIsSafeForConcurrentUse(t *testing.T) {
	compiled, err := compile("{% set x = n %}{% for i in range(20) %}{{ x }}{{ undefined_thing }}{% endfor %}")
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	for _, n := range []string{"a", "b", "c", "d"} {
		wg.Go(func() {
			for range 50 {
				if got, err := compiled.render(map[string]any{"n": n}); err != nil || got != strings.Repeat(n, 20) {
					t.Errorf("got %q, %v", got, err)
				}
			}
		})
	}
	wg.Wait()
}

func FuzzCompile(f *testing.F) {
	f.Add("{{ name|upper }} {% if a.b is not none %}{{ x['y'] }}{% endif %}")
	f.Add("{% for l in stdout.splitlines() %}{{ loop.index }}{% endfor %}")
	f.Fuzz(func(t *testing.T, text string) {
		if len(text) > 200 || strings.Contains(text, "range") || strings.Contains(text, "*") {
			return // no work without end
		}
		compiled, err := compile(text)
		if err != nil {
			return
		}
		compiled.render(sampleVariables())
	})
}
