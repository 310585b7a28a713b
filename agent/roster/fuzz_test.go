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
			if again, err := ParseToken(token.encode()); len(token.encode()) <= MaxToken && (err != nil || !reflect.DeepEqual(token, again)) {
				t.Errorf("%+v is read back as %+v, %v", token, again, err)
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
