package api

import (
	"encoding/json"
	"maps"
	"math"
	"slices"
	"testing"
	"unicode/utf8"
)

func TestMarshal(t *testing.T) {
	for text, want := range map[string]string{
		"plain":        `"plain"`,
		"a<b>&c":       `"a<b>&c"`,
		"nächtlich":    `"n\u00e4chtlich"`,
		"日本":           `"\u65e5\u672c"`,
		"🕐":            `"\ud83d\udd50"`,
		"a\u2028b":     `"a\u2028b"`,
		"bad \xff end": `"bad \ufffd end"`,
		"\x7f\n\t\"\\": "\"\x7f\\n\\t\\\"\\\\\"",
	} {
		if got, err := Marshal(text); err != nil || string(got) != want {
			t.Errorf("%q is %s (%v), want %s", text, got, err, want)
		}
	}
	if got, err := Marshal(map[string]any{"é": []string{"ü"}}); err != nil || string(got) != `{"\u00e9":["\u00fc"]}` {
		t.Errorf("got %s (%v)", got, err)
	}
	if got, err := Marshal(math.NaN()); err == nil {
		t.Errorf("NaN became %s", got)
	}
}

// The whole basic plane and a sample of the others become ASCII and are read back, in keys and in values.
func TestMarshalRoundTrip(t *testing.T) {
	var all []rune
	for r := range utf8.MaxRune + 1 {
		if r <= 0x10400 || r%97 == 0 || r == utf8.MaxRune {
			all = append(all, r)
		}
	}
	for runes := range slices.Chunk(all, 1<<12) {
		want := map[string]string{string(runes): "", "": string(runes)}
		data, err := Marshal(want)
		if err != nil || slices.Max(data) >= utf8.RuneSelf {
			t.Fatalf("from %U: not ASCII (%v)", runes[0], err)
		}
		var got map[string]string
		if err := json.Unmarshal(data, &got); err != nil || !maps.Equal(got, want) {
			t.Fatalf("from %U: read back differently (%v)", runes[0], err)
		}
	}
}

func FuzzMarshal(f *testing.F) {
	f.Add("nächtlich 🕐")
	f.Add("\xed\xa0\x80")
	f.Fuzz(func(t *testing.T, text string) {
		plain, err := json.Marshal(text)
		if err != nil {
			t.Fatal(err)
		}
		escaped, err := Marshal(text)
		if err != nil {
			t.Fatal(err)
		}
		var a, b string
		if err := json.Unmarshal(plain, &a); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal(escaped, &b); err != nil {
			t.Fatalf("decoding the escaped text %s: %v", escaped, err)
		}
		if a != b {
			t.Fatalf("%q became %q", a, b)
		}
	})
}
