package roster

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"

	"github.com/yacron2/yacron2/internal/readfile"
)

const (
	tokenPrefix = "yacron2-join-1." //nolint:gosec // not a secret
	maxContacts = 3                 // members in a token
	// MaxToken is the size limit of a token, in bytes.
	MaxToken = 16 << 10
)

// Token is an invitation as the invited node gets it.
type Token struct {
	Name     string    `json:"n"`
	Secret   string    `json:"s"`
	Contacts []contact `json:"m"`

	// These fields tell "cluster join" what to prepare. The voters rely only on the stored Invitation.
	Confined bool `json:"f,omitempty"`
	Reusable bool `json:"r,omitempty"` // Name is a pattern

	// Member is set if the named node was already a member, and is that member's key. Such a token has no Invitation, so
	// it cannot admit any other key.
	Member Key `json:"k,omitempty"`

	// Signers is the hash of the inviting node's apply.signers, so that no other member can add a key to the copy of
	// the new node. Cluster is the ID that the signers sign for. Both are "" without an apply section.
	Signers string `json:"h,omitempty"`
	Cluster string `json:"c,omitempty"`
}

// contact is a member's address, and the public key that the member must present.
type contact struct {
	Name    string `json:"n,omitempty"` // may be empty
	Address string `json:"a"`
	Key     Key    `json:"k"`
}

// encode returns the token as one word.
func (t *Token) encode() string {
	data, _ := json.Marshal(t) //nolint:gosec // only strings, and the secret is its purpose
	return tokenPrefix + base64.RawURLEncoding.EncodeToString(data)
}

// ParseToken parses the output of "yacron2 cluster invite". The token may be in UTF-16, in quotes, or wrapped over
// several lines. Errors never contain the token.
func ParseToken(text string) (*Token, error) {
	text = strings.Join(strings.Fields(string(readfile.UTF8([]byte(text)))), "")
	encoded, ok := strings.CutPrefix(strings.Trim(text, "\"'`“”‘’"), tokenPrefix)
	if !ok {
		return nil, errors.New("this is not a token from yacron2 cluster invite: it must begin with yacron2-join")
	}
	var t Token
	data, err := base64.RawURLEncoding.DecodeString(encoded[:min(len(encoded), MaxToken)])
	err = errors.Join(err, json.Unmarshal(data, &t))
	for _, c := range t.Contacts {
		err = errors.Join(err, checkAddress(c.Address), c.Key.validate())
	}
	hasCredentials := CheckName(t.Name) == nil && t.Secret != ""
	hasContacts := len(t.Contacts) > 0 && len(t.Contacts) <= maxContacts
	if err != nil || !hasCredentials || !hasContacts {
		return nil, errors.New("the token is incomplete or damaged: copy it again")
	}
	return &t, nil
}

// hash returns the form in which a secret is stored. It needs no salt, because a secret has 128 random bits.
func hash(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}
