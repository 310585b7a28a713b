package render

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestSecondsText(t *testing.T) {
	for seconds, want := range map[float64]string{0: "0s", 0.0123: "12ms", 0.9: "900ms", 1.26: "1.3s", 59.94: "59.9s", 61.4: "1m1s", 7322: "2h2m2s"} {
		if got := Seconds(&seconds); got != want {
			t.Errorf("%v is %q, want %q", seconds, got, want)
		}
	}
	if got := Seconds(nil); got != "" {
		t.Errorf("nothing is %q", got)
	}
}

var noon = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

func TestPlain(t *testing.T) {
	for text, want := range map[string]string{
		"": "", "plain ü 日本 🕐": "plain ü 日本 🕐", "a\nb\tc": "a b c", "\x1b[31m": `\x1b[31m`,
		"\u202egnp": `\u202egnp`, "\x00\x7f": `\x00\x7f`, "\xff": `\ufffd`,
		"👨\u200d👩\u200d👧 a\u00a0b": "👨\u200d👩\u200d👧 a\u00a0b", "\u009b31m": `\u009b31m`,
	} {
		if got := Plain(text); got != want {
			t.Errorf("%q shows as %q, want %q", text, got, want)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.String().Draw(t, "text")
		got := Plain(text)
		for _, r := range got {
			if unprintable(r) {
				t.Fatalf("%q shows as %q", text, got)
			}
		}
		if Plain(got) != got {
			t.Fatalf("%q is not stable: %q", text, got)
		}
	})
}

func TestAgo(t *testing.T) {
	for _, test := range []struct {
		d    time.Duration
		want string
	}{
		{-time.Hour, "now"}, {0, "now"}, {999 * time.Millisecond, "now"}, {time.Second, "1s ago"}, {119 * time.Second, "119s ago"},
		{2 * time.Minute, "2m ago"}, {119 * time.Minute, "119m ago"}, {2 * time.Hour, "2h ago"}, {47 * time.Hour, "47h ago"}, {400 * 24 * time.Hour, "400d ago"},
	} {
		if got := Ago(noon.Add(-test.d), noon); got != test.want {
			t.Errorf("%v before is %q, want %q", test.d, got, test.want)
		}
	}
	if got := Ago(time.Time{}, noon); got != "" {
		t.Errorf("never is %q", got)
	}
}

func TestNearest(t *testing.T) {
	names := []string{"members", "leader", "validate", "version"}
	for word, want := range map[string]string{
		"member": "members", "memebrs": "members", "laeder": "leader", "valid": "", "validat": "validate", "x": "", "": "",
	} {
		if got := Nearest(word, names); got != want {
			t.Errorf("near %q is %q, want %q", word, got, want)
		}
	}
}

func TestASCIIControls(t *testing.T) {
	for text, want := range map[string]string{
		`"ü 日本"`: `"ü 日本"`, "\"a\x7f\u009b31mü\"": `"a\u007f\u009b31mü"`,
	} {
		if got := string(ASCIIControls([]byte(text))); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}
