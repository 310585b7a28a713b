package api

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"fmt"
	"slices"
	"time"
	"unicode/utf16"
	"unicode/utf8"
)

// Marshal encodes v as JSON that contains only ASCII, so that no reader can mistake the encoding. Other
// characters are escaped as \uXXXX, using surrogate pairs where necessary.
func Marshal(v any) ([]byte, error) {
	data, err := encode(v)
	if err != nil {
		return nil, err
	}
	return ascii(data), nil
}

// encode is json.Marshal without HTML escaping.
func encode(v any) ([]byte, error) {
	return jsonv2.Marshal(v, json.DefaultOptionsV1(), jsontext.EscapeForHTML(false))
}

// ascii escapes the non-ASCII characters of a JSON text. They occur inside strings
// only, and the encoder has made them valid UTF-8.
func ascii(data []byte) []byte {
	if !slices.ContainsFunc(data, func(c byte) bool { return c >= utf8.RuneSelf }) {
		return data
	}
	out := make([]byte, 0, len(data))
	for _, r := range string(data) {
		if r < utf8.RuneSelf {
			out = utf8.AppendRune(out, r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			out = fmt.Appendf(out, `\u%04x`, unit)
		}
	}
	return out
}

func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

const expiryLayout = "2006-01-02T15:04:05.000000Z"

// Instant is a point in time on the wire, with a resolution of one microsecond. The
// zero time is null.
type Instant struct{ time.Time }

// At returns the instant of t.
func At(t time.Time) Instant { return Instant{t} }

// String returns the wire form without quotes: RFC 3339 with offset +00:00, and with
// six decimals unless they are all zero. The zero time gives "".
func (i Instant) String() string {
	if i.IsZero() {
		return ""
	}
	return string(i.appendText(make([]byte, 0, instantSize)))
}

// instantSize is the largest size of an encoded Instant.
const instantSize = len(`"2006-01-02T15:04:05.000000+00:00"`)

// appendText appends the wire form. It adapts time.RFC3339, which package time formats several times as fast as other layouts.
func (i Instant) appendText(text []byte) []byte {
	t := i.UTC()
	if t.Year() > 9999 { // RFC 3339 has four digits for the year, and a client would reject the whole response.
		t = time.Date(9999, time.December, 31, 23, 59, 59, 0, time.UTC)
	} else if t.Year() < 0 {
		t = time.Date(0, time.January, 1, 0, 0, 0, 0, time.UTC)
	}
	text = bytes.TrimSuffix(t.AppendFormat(text, time.RFC3339), []byte("Z"))
	if t.Nanosecond() >= int(time.Microsecond) {
		text = t.AppendFormat(text, ".000000")
	}
	return append(text, "+00:00"...)
}

// MarshalJSON implements json.Marshaler.
func (i Instant) MarshalJSON() ([]byte, error) {
	if i.IsZero() {
		return []byte("null"), nil
	}
	return append(i.appendText(append(make([]byte, 0, instantSize), '"')), '"'), nil
}

// UnmarshalJSON implements json.Unmarshaler. It takes any RFC 3339 text, and null.
func (i *Instant) UnmarshalJSON(data []byte) error { return parseInstant(data, &i.Time) }

// Expiry is a time in the format used by Lease, which always has six decimals and the suffix Z. The zero time
// is null.
type Expiry struct{ time.Time }

// String returns the wire form without quotes, "" for the zero time.
func (e Expiry) String() string {
	if e.IsZero() {
		return ""
	}
	return e.UTC().Format(expiryLayout)
}

// MarshalJSON implements json.Marshaler.
func (e Expiry) MarshalJSON() ([]byte, error) { return quoteOrNull(e.String()), nil }

// UnmarshalJSON implements json.Unmarshaler. It takes any RFC 3339 text, and null.
func (e *Expiry) UnmarshalJSON(data []byte) error { return parseInstant(data, &e.Time) }

// quoteOrNull quotes s, which must need no escapes; "" gives null.
func quoteOrNull(s string) []byte {
	if s == "" {
		return []byte("null")
	}
	return []byte(`"` + s + `"`)
}

func parseInstant(data []byte, t *time.Time) error {
	if string(data) == "null" {
		*t = time.Time{}
		return nil
	}
	var parsed time.Time
	if parsed.UnmarshalJSON(data) == nil { // This is much faster, but does not accept escapes.
		*t = parsed.UTC()
		return nil
	}
	var s string
	if err := json.Unmarshal(data, &s); err != nil {
		return fmt.Errorf("an instant must be a string or null, not %s", data)
	}
	parsed, err := time.Parse(time.RFC3339Nano, s)
	if err != nil {
		return fmt.Errorf("instant %q is not in RFC 3339 form", s)
	}
	*t = parsed.UTC()
	return nil
}

// NullString is a string whose empty value is null on the wire.
type NullString string

// MarshalJSON implements json.Marshaler.
func (s NullString) MarshalJSON() ([]byte, error) {
	if s == "" {
		return []byte("null"), nil
	}
	return encode(string(s))
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *NullString) UnmarshalJSON(data []byte) error {
	if string(data) == "null" {
		*s = ""
		return nil
	}
	return json.Unmarshal(data, (*string)(s))
}
