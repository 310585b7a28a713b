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
		"seven77 äöüäöüä":                     "seven77 äöüäöüä",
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
