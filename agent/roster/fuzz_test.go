package roster

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"
)

func FuzzParseToken(f *testing.F) {
	whole := (&Token{Name: "b", Secret: "s", Contacts: []contact{rosterOf("a", "").Members[0].contact()}}).encode()
	for _, seed := range []string{whole, " " + whole + "\r\n", whole[:len(whole)-3], tokenPrefix, ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if token, err := ParseToken(text); err == nil {
			again, err := ParseToken(token.encode())
			switch {
			case len(token.encode()) > MaxToken:
			case err != nil:
				t.Errorf("cannot read back %+v: %v", token, err)
			case !reflect.DeepEqual(token, again):
				t.Errorf("got %+v after a round trip, want %+v", again, token)
			}
		}
	})
}

// What a file or a message has is refused, or safe to use.
func FuzzRoster(f *testing.F) {
	id, _ := Found("a", "a:1")
	file, _ := json.Marshal(id)
	var sent bytes.Buffer
	_ = (&message{Roster: rosterOf("abc", "d")}).write(&sent)
	f.Add(file)
	f.Add(sent.Bytes())
	f.Fuzz(func(t *testing.T, data []byte) {
		if id, err := parseIdentity(data); err == nil && id.Roster != nil {
			(&state{Identity: id, self: id.key()}).seat()
		}
		if m, err := readMessage(bytes.NewReader(data), maxMessage); err == nil && m.Roster != nil {
			if r := m.Roster.merge(rosterOf("a", "")); r.validate() != nil {
				t.Errorf("the merged roster is not valid: %+v", r)
			}
		}
	})
}
