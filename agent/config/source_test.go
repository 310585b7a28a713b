package config

import (
	"encoding/binary"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
)

// The caret is in the last line of each text.
func TestMaskedLine(t *testing.T) {
	const token, job, api = "web:\n authToken:\n", "jobs:\n- name: a\n", "cluster:\n kubernetes:\n  "
	const hook = "heartbeat {\n"
	for _, tt := range []struct {
		dialect    tree.Dialect
		text       string
		caret      int
		want       string
		wantsCaret int
	}{
		{tree.YAML, token + "    value: hunter2", 4, "    value: ***", 4},
		{tree.YAML, token + "    value: hunter2", 13, "    value: ***", 11},
		{tree.YAML, token + `  {value: "a, b", x: 1}`, 18, `  {value: ***, ***: ***}`, 15},
		{tree.YAML, token + `  {value: a, fromFile: b}`, 13, `  {value: ***, fromFile: b}`, 15},
		{tree.YAML, token + "  {café}", 0, "  {***}", 0},
		{tree.YAML, token + "  value: |\n   fromFile: a", 0, "   ***", 0},
		{tree.YAML, token + "  value: |\n   a\n\n  fromFile: a", 0, "  fromFile: a", 0},
		{tree.YAML, token + "  fromEnvVar: 'A' # was hunter2", 0, "  fromEnvVar: 'A' # ***", 0},
		{tree.YAML, "web:\n headers:\n" + strings.Repeat("  A: b\n", 3000) + "  ui: b", 0, "  ui: ***", 0},
		{tree.YAML, "web:\n headers:\n" + strings.Repeat("  A: b\n", 3000) + " ui: b", 0, " ui: b", 0},
		{tree.YAML, `{"web":{"ui":1,"authToken":"a"}}`, 0, `{"web":{"ui":1,"authToken":***}}`, 0},
		{tree.YAML, job + `  command: curl -H "Authorization: Bearer abc"`, 0, `  command: curl -H "Authorization: ***`, 0},
		{tree.YAML, job + `  command: "DB_PASSWORD=abc backup"`, 0, `  command: "DB_PASSWORD=***`, 0},
		{tree.YAML, job + "  command: |\n    echo {\n    date", 0, "    date", 0},
		{tree.YAML, job + "  after:\r\n  - a\r\n  - b\r", 0, "  - b", 0},
		{tree.YAML, job + "  comand: x", 0, "  comand: ***", 0},
		{tree.YAML, "command: x", 0, "command: ***", 0},
		{tree.YAML, api + "apiServer: https://u:p@h:1/x", 27, "  apiServer: https://***@h:1/x", 27},
		{tree.YAML, api + "apiServer: https://u:p@ss@h:1/x", 0, "  apiServer: https://***@h:1/x", 0},
		{tree.YAML, api + "apiServer: https://u:pa/ss@h:1/x", 0, "  apiServer: https://***@h:1/x", 0},
		{tree.YAML, api + "apiServer: https://u:7/hunter2@h", 0, "  apiServer: https://***@h", 0},
		{tree.YAML, api + "apiServer: https://h:1/@x https://[::1]/@x", 0, "  apiServer: https://h:1/@x https://[::1]/@x", 0},
		{tree.HCL, hook + `url = "https://h/s"  # c`, 21, `url = ***  # ***`, 11},
		{tree.HCL, hook + `url = env("URL")`, 6, `url = env("URL")`, 6},
		{tree.HCL, `job "a" { environment = { key = "b" } }`, 2, `job "a" { environment = { key = *** } }`, 2},
		{tree.HCL, "job \"a\" {\ncommand = <<E\n}\nE\nnice = 1", 0, "nice = 1", 0},
		{tree.HCL, "job \"a\" {\ncommand = <<E\nA = 1", 0, "***", 0},
		{tree.Crontab, "PASS = secret word", 0, "PASS = ***", 0},
		{tree.Crontab, "CRON_TZ=Nowhere", 8, "CRON_TZ=Nowhere", 8},
	} {
		src := &tree.Source{Text: []byte(tt.text), Dialect: tt.dialect}
		got, caret := maskedLine(src, strings.Count(tt.text, "\n")+1, tt.caret)
		if string(got) != tt.want || caret != tt.wantsCaret {
			t.Errorf("%.200s\ngot  %s, %d\nwant %s, %d", tt.text, string(got), caret, tt.want, tt.wantsCaret)
		}
	}
}

func TestNumbers(t *testing.T) {
	for text, want := range map[string]int{"0": 0, "+5": 5, "-1": -1, "007": 7, "1_000": 1000} {
		got, ok := parseInt(text)
		assert.True(t, ok, "parseInt should accept %q", text)
		assert.Equal(t, want, got, "parseInt(%q)", text)
	}
	for _, text := range []string{"", "+", "_1", "1_", "1.0", "1e3", "0x1", "--1", "+-1", "99999999999999999999", " 1", "١"} {
		if got, ok := parseInt(text); ok {
			t.Errorf("%q is %d", text, got)
		}
	}
	for text, want := range map[string]float64{"0": 0, "1.5": 1.5, "1e3": 1000, ".5": 0.5, "5.": 5, "1_0.2_5": 10.25, "-3": -3} {
		got, ok := parseFloat(text)
		assert.True(t, ok, "parseFloat should accept %q", text)
		assert.Equal(t, want, got, "parseFloat(%q)", text)
	}
	for _, text := range []string{"", "1,5", "0x1p2", "1__0", "_1", "1_.5", "e3", "one", " 1"} {
		if got, ok := parseFloat(text); ok {
			t.Errorf("%q is %v", text, got)
		}
	}
	if got := seconds(1e-12); got != 1 {
		t.Errorf("what is above zero became %v", got)
	}
	if got, _ := parseFloat("inf"); seconds(got) != forever {
		t.Errorf("inf became %v", seconds(got))
	}
}

// UTF-16 files load like UTF-8 files.
func TestUTF16(t *testing.T) {
	const text = "jobs:\r\n  - {name: Über 🕒, command: x, schedule: '@daily'}\r\n"
	for _, order := range []binary.AppendByteOrder{binary.LittleEndian, binary.BigEndian} {
		var encoded []byte
		for _, unit := range utf16.Encode([]rune("\ufeff" + text)) {
			encoded = order.AppendUint16(encoded, unit)
		}
		cfg := mustLoad(t, testHost{}, yamlFile(string(encoded)))
		assert.Equal(t, "Über 🕒", cfg.Jobs[0].Name, "job name in %v", order)
	}
}

// The scanner also reads files that the parsers reject, so it must cope with any text.
func TestHiddenSpansOfArbitraryText(t *testing.T) {
	pieces := strings.Split("jobs~job~command~value~é~\xff~: ~ = ~- ~ ~\t~\n~\n  ~\r~{~}~[~]~,~\"~'~\\~#~&~|~<<E\n~E~---~://u@~env(\"", "~")
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 20_000 {
		src := &tree.Source{Dialect: []tree.Dialect{tree.YAML, tree.HCL}[i%2]}
		for range random.IntN(20) {
			src.Text = append(src.Text, pieces[random.IntN(len(pieces))]...)
		}
		end := 0
		for _, hidden := range hiddenFrom(src, 0) {
			switch {
			case hidden.from < end:
				t.Fatalf("%q: the spans %v overlap or are out of order", src.Text, hiddenFrom(src, 0))
			case hidden.to <= hidden.from:
				t.Fatalf("%q: the span %v is empty", src.Text, hidden)
			case hidden.to > len(src.Text):
				t.Fatalf("%q: a span ends at %d, want at most %d", src.Text, hidden.to, len(src.Text))
			}
			end = hidden.to
		}
		if line, caret := diag.Excerpt(src, 1+random.IntN(2), random.IntN(20), maskedLine); caret < -1 || !utf8.ValidString(line) {
			t.Fatalf("%q has the excerpt %q, %d", src.Text, line, caret)
		}
	}
}
