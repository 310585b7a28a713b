package run

import (
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestMask(t *testing.T) {
	const key = "-----BEGIN KEY-----\nMIIEvQIBADAN\nAB==\n"
	secrets := []string{"hunter2hunter2", "hunter2hunter2-and-more", "and-more-still", "seven77", "äöüäöüä", key, "abcd\nefgh", ""}
	for text, want := range map[string]string{
		"a hunter2hunter2 b hunter2hunter2":   "a *** b ***",
		"hunter2hunter2-and-more!":            "***!",
		"hunter2hunter2-and-more-still!":      "***!",
		"\x1b[31mhunt\x1b(B\x1b[mer2hunter2!": "\x1b[31m***!",
		"hunt\x1b[mer\x1b[":                   "hunt\x1b[mer\x1b[",
		"hunter2hunter":                       "hunter2hunter",
		"seven77 äöüäöüä":                     "*** ***",
		"key: " + key:                         "key: ***\n",
		"  MIIEvQIBADAN\r\n":                  "  ***\r\n",
		"abcd\nefgh\nabcd\n":                  "***\nabcd\n",
	} {
		if got := Mask(text, secrets); got != want {
			t.Errorf("%q became %q, want %q", text, got, want)
		}
		for cut := range len(text) {
			s, _, _ := feedAll(Spec{SaveLimit: 10, Secrets: func() []string { return secrets }}, []byte(text), []int{cut, 1, 1})
			if got, _ := s.result(); got.Text != want {
				t.Errorf("%q, cut at %d, became %q, want %q", text, cut, got.Text, want)
			}
		}
	}
}

// Secrets of two letters overlap in many ways. None is left, and nothing else is lost.
func TestMaskLeavesNoSecret(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		secrets := rapid.SliceOfN(rapid.StringMatching(`[ab]{8,10}`), 1, 3).Draw(t, "secrets")
		pieces := rapid.SliceOf(rapid.OneOf(rapid.SampledFrom(secrets), rapid.StringMatching(`[ab.\n]{0,9}`))).Draw(t, "pieces")
		input := strings.Join(pieces, "") + "\n"
		cuts := rapid.SliceOf(rapid.IntRange(0, 12)).Draw(t, "cuts")
		_, _, out := feedAll(Spec{Secrets: func() []string { return secrets }}, []byte(input), cuts)
		present := false
		for _, secret := range secrets {
			present = present || strings.Contains(input, secret)
			if strings.Contains(out, secret) {
				t.Fatalf("%q is in %q", secret, out)
			}
		}
		others := strings.NewReplacer("a", "", "b", "", "*", "")
		if others.Replace(out) != others.Replace(input) {
			t.Fatalf("%q became %q, want only the secrets to change", input, out)
		}
		if !present && out != input {
			t.Fatalf("%q became %q, although it does not contain a secret", input, out)
		}
	})
}

func TestStripEscapes(t *testing.T) {
	for in, want := range map[string]string{
		"":                                      "",
		"plain é":                               "plain é",
		"\x1b[31mred\x1b[0m":                    "red",
		"\x1b[1;38;5;200mx\x1b[K":               "x",
		"\x1b]0;title\x07text":                  "text",
		"\x1b]8;;http://x\x1b\\l\x1b]8;;\x1b\\": "l",
		"\x1b(Bx":                               "x",
		"\x1bcx":                                "x",
		"end\x1b":                               "end",
		"end\x1b[12":                            "end",
		"\x1b[31\nnext":                         "\nnext",
		"\x1b]never ended\nnext":                "\nnext",
		"\x1b\x1b[1mx":                          "x",
		"\x1bé":                                 "é",
	} {
		if got := StripEscapes(in); got != want {
			t.Errorf("%q: got %q, want %q", in, got, want)
		}
	}
}

func FuzzStripEscapes(f *testing.F) {
	f.Add("\x1b[31mred\x1b]0;t\x07\x1b(B")
	f.Fuzz(func(t *testing.T, in string) {
		out := StripEscapes(in)
		if strings.ContainsRune(out, 0x1b) {
			t.Fatalf("%q: an escape is left in %q", in, out)
		}
	})
}
