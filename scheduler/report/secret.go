package report

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/readfile"
	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/internal/sensitive"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Secret is the source of a secret; at most one field is set. It is printed, logged and marshalled
// without its value.
type Secret struct {
	Value      string
	FromFile   string // path; the content is trimmed
	FromEnvVar string
}

// errSecretEmpty means that the source of a secret exists but is empty.
var errSecretEmpty = errors.New("the secret is empty")

// IsSet reports whether there is a source at all.
func (s Secret) IsSet() bool { return s != Secret{} }

// Resolve reads the secret. Errors never contain its value.
func (s Secret) Resolve() (string, error) { return s.resolveWith(os.Open) }

// ResolveForReport is like Resolve, for the secret of a receiver. It prevents the account that owns the secret's file
// from using a link to make the agent send one of root's files.
func (s Secret) ResolveForReport() (string, error) { return s.resolveWith(safefile.OpenReadable) }

func (s Secret) resolveWith(open readfile.Opener) (string, error) {
	switch {
	case s.Value != "":
		return s.Value, nil
	case s.FromFile != "":
		b, err := readfile.Trusted(open, s.FromFile, readfile.MaxCredential)
		if err != nil {
			return "", err
		}
		if v := readfile.Value(b); v != "" {
			return v, nil
		}
		return "", fmt.Errorf("file %s: %w", s.FromFile, errSecretEmpty)
	case s.FromEnvVar != "":
		v, ok := os.LookupEnv(s.FromEnvVar)
		if !ok {
			return "", fmt.Errorf("the environment variable %s is not set", s.FromEnvVar)
		}
		if v != "" {
			return v, nil
		}
		return "", fmt.Errorf("environment variable %s: %w", s.FromEnvVar, errSecretEmpty)
	}
	return "", errSecretEmpty
}

// String names the source, never the value.
func (s Secret) String() string {
	switch {
	case s.Value != "":
		return "(value, hidden)"
	case s.FromFile != "":
		return "(file " + s.FromFile + ")"
	case s.FromEnvVar != "":
		return "(environment variable " + s.FromEnvVar + ")"
	}
	return "(none)"
}

// GoString keeps %#v from showing the value.
func (s Secret) GoString() string { return "report.Secret" + s.String() }

// MarshalText keeps encoders from showing the value.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// key identifies the source without reading it. It may contain the secret: use it only as a map key.
func (s Secret) key() string { return s.Value + "\x00" + s.FromFile + "\x00" + s.FromEnvVar }

// newRedactor hides the secrets in external text, such as library errors and server responses. For
// URLs it also hides each component that may be sensitive.
func newRedactor(secrets ...string) *strings.Replacer {
	var parts, pairs []string
	add := func(part string) {
		if len(part) >= 4 { // shorter ones would hide ordinary words
			parts = append(parts, part)
		}
	}
	for _, s := range secrets {
		add(s)
		add(url.QueryEscape(s))
		add(url.PathEscape(s))
		u, err := url.Parse(s)
		if err != nil || u.Host == "" {
			continue
		}
		if u.User != nil {
			add(u.User.String())
			add(u.User.Username())
			password, _ := u.User.Password()
			add(password)
		}
		add(u.RequestURI())
		add(u.Path)
		add(u.RawQuery)
		for segment := range strings.SplitSeq(u.Path, "/") {
			if len(segment) >= 8 {
				add(segment)
			}
		}
		for _, values := range u.Query() {
			for _, v := range values {
				add(v)
				for item := range strings.SplitSeq(v, ",") { // such as a recipient
					add(item)
				}
			}
		}
	}
	// The first match wins, and one secret may begin with another.
	slices.SortFunc(parts, func(a, b string) int { return len(b) - len(a) })
	for _, part := range parts {
		pairs = append(pairs, part, "(hidden)")
	}
	return strings.NewReplacer(pairs...)
}

// secretSources returns where the secrets of the receivers come from. Webhook headers are not declared as secrets, so
// it includes only those that carry credentials and are long enough. Masking the others would hide texts such as
// application/json.
func (h *Hooks) secretSources() (sources []Secret) {
	for _, d := range h.deliveries("") {
		if d.kind == "webhook" {
			hook := *h.Webhook
			hook.Headers = slices.DeleteFunc(slices.Clone(hook.Headers), func(h Header) bool {
				return !sensitive.Header(h.Name)
			})
			d.sources = slices.DeleteFunc(hook.secrets(), func(s Secret) bool { return s != hook.URL && run.TooShortToMask(s.Value) })
		}
		sources = append(sources, d.sources...)
	}
	return slices.DeleteFunc(sources, func(s Secret) bool { return s == Secret{} })
}

// HasSecrets reports whether a receiver has a secret, without reading any. h may be nil.
func (h *Hooks) HasSecrets() bool { return len(h.secretSources()) > 0 }

// Secrets returns the secrets of the receivers, as far as they can be read. h may be nil.
func (h *Hooks) Secrets() (values []string) {
	for _, source := range h.secretSources() {
		if value, err := source.ResolveForReport(); err == nil {
			values = append(values, value)
		}
	}
	return values
}
