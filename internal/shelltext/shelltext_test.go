package shelltext

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"mvdan.cc/sh/v3/syntax"
)

func TestListHandlesItsOwnFailures(t *testing.T) {
	for text, wantErrExit := range map[string]bool{
		`. ./env && work`:                      false,
		"# comment\na || b\n":                  false,
		`export A=1 && [[ -e x ]] && a | b >c`: false,
		`time a && ! b || c`:                   false,

		``:                      true,
		`a`:                     true,
		`a | b`:                 true,
		`a && b; c`:             true,
		`a && { b; c; }`:        true,
		`(a; b) || c`:           true,
		`a && { b; c; } | d`:    true,
		`a && time { b; c; }`:   true,
		`if a; then b && c; fi`: true,
	} {
		assert.Equal(t, wantErrExit, Analyze(text, true).Options.ErrExit, "-e for %s", text)
	}
}

func TestWhichReadersExcuseTheirWriters(t *testing.T) {
	for text, isExcused := range map[string]bool{
		`a | head >file`:                               true,
		`a | grep x`:                                   true,
		`a | /usr/bin/zgrep -q x`:                      true,
		`a | grep -vq x`:                               true,
		`a | grep -v --max-count=1 x`:                  true,
		`a | grep -vm1 x >file`:                        true,
		`a | grep -e -v`:                               true,
		`a | grep -everbose`:                           true,
		`a | grep -- -v`:                               true,
		`if a | grep -v x; then b; fi`:                 true,
		`if b; then :; elif a | grep -v x; then b; fi`: true,
		`while b && a | grep -v x; do b; done`:         true,
		`until [ "$(a | grep -v x)" ]; do b; done`:     true,
		`! a | grep -v x`:                              true,

		`a | sed 1q`:                           false,
		`a | grep x >file`:                     false,
		`a | grep -v x`:                        false,
		`a | xzgrep -Ev x >/dev/null`:          false,
		`a | grep x --invert-match`:            false,
		`a | grep -v -e -q`:                    false,
		`a | grep -v x || b`:                   false,
		`x=$(a | grep -v x)`:                   false,
		`if b; then a | grep -v x; fi`:         false,
		`if b; then :; else a | grep -v x; fi`: false,
		`while b; do a | grep -v x; done`:      false,
		`if a | grep -v x >file; then b; fi`:   false,
	} {
		assert.Equal(t, !isExcused, Analyze(text, true).Options.Pipefail, "pipefail for %s", text)
	}
}

func TestWritersAreWrappedOnlyIfAnOptionAffectsThem(t *testing.T) {
	for text, isWrapped := range map[string]bool{
		`a | b | grep x`:                   false,
		`f() { a; }; b | head`:             false,
		`set -e; { a; b; } | head`:         false,
		`{ a; } | head; echo $PIPESTATUS`:  false,
		`set -euo pipefail; a | head; a|b`: false,

		`a | head; b | c`:            true,
		`a | { b; c; } | head`:       true,
		`f() { a; }; f | head`:       true,
		`f() { a; }; "$name" | head`: true,
		`. ./lib; a | head`:          true,
	} {
		assert.Equal(t, isWrapped, strings.Contains(Analyze(text, true).Options.Rewritten, " ( "), "whether a writer is wrapped in %s", text)
	}
	assert.Empty(t, Analyze(`{ a; b; } | head`, false).Options.Rewritten, "the text without -e")
}

func TestFindings(t *testing.T) {
	filter, unseen := []Finding{{UncheckedFilter, 2}}, []Finding{{UnseenCode, 2}}
	for text, want := range map[string][]Finding{
		"a\nb | grep -v x":                      filter,
		"a\nx=$(b | grep -v x)":                 filter,
		"a\nc && b | grep -v x >file":           filter,
		"b | grep -v x || c":                    nil,
		"x=$(b | grep -v x) || c":               nil,
		"for x in $(b | grep -v x); do :; done": nil,
		"echo $(b | grep -v x)":                 nil,
		"c <(b | grep -v x)":                    nil,
		"b | grep -v x &":                       nil,
		"set +e; b | grep -v x":                 nil,

		"a\nif [ $? -ne 0 ]; then b; fi":               unseen,
		"a | b\ntest \"$?\" = 0 || c":                  unseen,
		"x=$(a)\ncase $? in 1) b;; esac":               unseen,
		"(a)\nwhile (($?)); do b; done":                unseen,
		"a\ncode=$?\nb\n[[ $code = 0 ]] || c":          unseen,
		"f() { a\nlocal code=$?; ((code)) && b; }; f":  unseen,
		"set +e; a; [ $? = 0 ]; set -e; b\n[ $? = 0 ]": unseen,
		"a\nexit $?":                            nil,
		"a\ncode=$?; exit $code":                nil,
		"a && b\n[ $? = 0 ]":                    nil,
		"a || [ $? = 1 ]":                       nil,
		"a | [ $? = 1 ]":                        nil,
		"! a\n[ $? = 0 ]":                       nil,
		"{ a && b; }\n[ $? = 0 ]":               nil,
		"a\n[ \"$(b || echo $?)\" ]":            nil,
		"if a; then :; else [ $? = 1 ]; fi":     nil,
		"if a; [ $? = 1 ]; then b; fi":          nil,
		"set +o errexit\na\n[ $? = 0 ]":         nil,
		"f() { a; [ $? = 0 ]; }; f || b":        nil,
		"f() { a; [ $? = 0 ]; }; set +e; f":     nil,
		"f() { [ $? = 0 ] || b; }; trap f EXIT": nil,
	} {
		assert.Equal(t, want, Analyze(text, true).Findings, "findings of %q", text)
		assert.Empty(t, Analyze(text, false).Findings, "findings of %q without -e", text)
	}
}

func TestHasStopped(t *testing.T) {
	for text, want := range map[string]bool{
		"a\nb":                   true,
		"for x in a; do b; done": true,
		". ./work":               true,
		"a; exit 0":              true,
		"set +e; a; set -e; b":   true,
		"a; 'unclosed":           true,

		"a":            false,
		"a | b":        false,
		"a && b":       false,
		"a; exit 3":    false,
		"set +e; a; b": false,
	} {
		options := Analyze(text, true).Options
		assert.Equal(t, want, options.HasStopped(3), "whether code 3 means that %q has stopped", text)
	}
}

func TestOwnTrapForErrorsIsNotInherited(t *testing.T) {
	for text, want := range map[string]bool{"a; trap b EXIT": true, "a; trap b err": false, ". ./lib; a": false} {
		assert.Equal(t, want, Analyze(text, true).Options.CanInheritTrap, "-E for %s", text)
	}
}

func TestLimitsOfTheParser(t *testing.T) {
	long := Analyze(strings.Repeat("echo some words\n", 4<<10)+"a | b", true)
	require.NoError(t, long.Err, "a text of 64 KiB")
	assert.True(t, long.Options.Pipefail, "a text of 64 KiB should get pipefail")

	for cause, text := range map[string]string{
		"longer than 1 MiB": "a | " + strings.Repeat("b", maxSize),
		"nesting is deeper": "a | " + strings.Repeat("{ ", maxSize/4),
		"reached EOF":       "a | b 'unclosed",
	} {
		a := Analyze(text, true)
		require.ErrorContains(t, a.Err, cause)
		assert.True(t, a.LosesPipefail, "a pipeline should lose pipefail after the error %q", cause)
	}
	assert.False(t, Analyze("a || b 'unclosed", true).LosesPipefail, "a text without a pipeline should lose nothing")
}

func TestRequiredVariables(t *testing.T) {
	for text, want := range map[string]string{
		`rm -r "cache/$B" ${A} $A`:             "A B",
		`echo $A-x ${B%/} ${#C} ${D:?}`:        "A B C D",
		`echo ${A:-x} ${B-} ${C:=x} ${D:+x}`:   "",
		`[ -z "${A:-}" ] || use $A`:            "",
		`A=$(cat a);B=2; export C=3; x $A$B$C`: "",
		`docker run -e A=$A -e "B=${B}" x`:     "A B",
		`A="Bearer $A" x; B=$C x $B`:           "A C",
		`x --A=1 $A`:                           "A",
		`for A in B; do x $A $B; done`:         "B",
		"# was $A\nx $B # or $C":               "B",
		"  # set A=1, or read B\nx $A $B":      "A B",
		`read -r A B <file; x $A $B`:           "",

		`docker exec db sh -c 'x $A' "'$B'" "\$C" \\$D`: "B D",
		`x '${A-}' $A`:                                           "A",
		"x <<'END'\n$A\nEND\nx <<END\n'$B'\nEND":                 "B",
		`trap 'x $A' EXIT; eval 'x $B'`:                          "A B",
		`/bin/sh -c 'x $A'; exec bash -c '$B'`:                   "A B",
		`timeout 5 sh -c 'x $A'; flock f -c '$B'; nice awk '$C'`: "A B",
		`x '$A' "unclosed`:                                       "A",
	} {
		assert.Equal(t, want, strings.Join(RequiredVariables(text), " "), "variables of %s", text)
	}
}

func TestPrograms(t *testing.T) {
	assert.Equal(t, []string{"a", "./b", "c", "./d"}, Programs(`X=1; a $(./b) | "c" && exec ./d`))
}

// The changes of a text must keep its lines, and each variable that the shell expands.
func FuzzAnalyze(f *testing.F) {
	for _, text := range []string{
		"trap 'a' EXIT; set -e; jobs | b | head\nc | d",
		"x=`a \\`trap b 0\\` \\$A $B | head`; f() { :; }; f | grep -q \"a\\\n$C\"",
		"a <<-END | head; [ $? = 0 ]\n\t\\$A $B `b | head`\n\tEND\n! time a | grep -v b",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s, err := parse(text)
		if err != nil {
			return
		}
		if rewritten := Analyze(text, true).Options.Rewritten; rewritten != "" {
			assert.Equal(t, strings.Count(text, "\n"), strings.Count(rewritten, "\n"), "lines of %q", rewritten)
		}
		expanded := s.withoutLiteralDollars()
		for n := range syntax.Preorder(s.file) {
			if p, ok := n.(*syntax.ParamExp); ok && p.Dollar.IsValid() {
				assert.Equal(t, text[p.Dollar.Offset()], expanded[p.Dollar.Offset()], "the $ of %s in %q", nameOf(p), expanded)
			}
		}
	})
}

func TestTrapInAListRunsAtSIGTERM(t *testing.T) {
	assert.Contains(t, Analyze("trap a EXIT && b", true).Options.Rewritten, trapSIGTERM)
}
