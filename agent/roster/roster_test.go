package roster

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/core/register"
)

var noon = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

// rosterOf returns a roster with the voters and the other members that two words name by their letters.
func rosterOf(voters, others string) *Roster {
	r := &Roster{ID: "id", Version: 1}
	for name := range strings.SplitSeq(voters+others, "") {
		r.Members = append(r.Members, Member{Name: name, Key: newIdentity(name).key(), Address: name + ":1", Vote: strings.Contains(voters, name)})
	}
	return r
}

func storeOf(nodes string) register.Members {
	return register.Members{Version: 7, Nodes: strings.Split(nodes, "")}
}

// votes writes a voter in upper case, and one that is leaving in brackets.
func votes(r *Roster) (text string) {
	for _, m := range r.Members {
		switch {
		case m.Leaving:
			text += "[" + m.Name + "]"
		case m.Vote:
			text += strings.ToUpper(m.Name)
		default:
			text += m.Name
		}
	}
	return text
}

func TestAdvance(t *testing.T) {
	for _, tt := range []struct {
		why, voters, others, ready string
		stores, want               []string
	}{
		{"the second node waits", "a", "b", "b", []string{"a"}, []string{"Ab"}},
		{"so do two, unless both are ready", "a", "bc", "c", []string{"a"}, []string{"Abc"}},
		{"one voter becomes three", "a", "bc", "bc", []string{"a"}, []string{"ABC"}},
		{"a fourth does not wait", "abc", "de", "d", []string{"cba"}, []string{"ABCDe"}},
		{"a name returns only after it has left the store", "ab", "c", "c", []string{"abc", "ab"}, []string{"ABc", "ABC"}},
		{"two voters become one", "ba", "", "", []string{"abc", "ab", "ab", "a"}, []string{"BA", "[b]A", "[b]A", "bA"}},
	} {
		r := rosterOf(tt.voters, tt.others)
		for i, store := range tt.stores {
			r.advance("a", storeOf(store), func(m Member) bool { return strings.Contains(tt.ready, m.Name) }, noon)
			if got := votes(r); got != tt.want[i] {
				t.Errorf("%s: %s with the store %s, want %s", tt.why, got, store, tt.want[i])
			}
		}
	}

	r := rosterOf("ab", "")
	r.Invitations = []Invitation{{Name: "c", Expires: noon.Add(time.Hour), Replaces: true}}
	r.advance("a", storeOf("ab"), nil, noon)
	if votes(r) != "AB" {
		t.Errorf("during a replacement: %s", votes(r))
	}
	r.advance("a", storeOf("ab"), nil, noon.Add(time.Hour))
	if votes(r) != "A[b]" {
		t.Errorf("after its invitation has expired: %s", votes(r))
	}
}

func TestRemove(t *testing.T) {
	for _, tt := range []struct {
		voters, store, answering, name string
		force                          bool
		refusal                        string
	}{
		{"abc", "abc", "abc", "x", false, "no member"},
		{"abc", "abc", "", "z", false, ""},
		{"a", "a", "a", "a", true, "only node"},
		{"abc", "abc", "abc", "c", false, "-force"},
		{"abc", "abc", "ab", "c", true, ""},
		{"abc", "abc", "ac", "c", true, "no majority"},
		{"abc", "abc", "aBc", "c", true, "no majority"}, // B has other jobs
		{"abcd", "abcd", "abc", "d", false, ""},
		{"abcd", "abcd", "abd", "d", false, "the nodes that are down"}, // the store needs d
		{"abd", "abcd", "abd", "d", true, "has not finished"},
		{"abcde", "abcde", "abce", "e", false, ""},
		{"abcde", "abcde", "abe", "e", false, "no majority"},
	} {
		r, jobSets := rosterOf(tt.voters, "z"), map[string]string{}
		for name := range strings.SplitSeq(tt.answering, "") {
			jobSets[strings.ToLower(name)] = map[bool]string{true: "same", false: "other"}[name == strings.ToLower(name)]
		}
		before := r.clone()
		err := r.remove(tt.name, tt.force, storeOf(tt.store), jobSets)
		if tt.refusal != "" {
			assert.ErrorContains(t, err, tt.refusal, "removal %+v", tt)
			assert.Equal(t, votes(before), votes(r), "members after the refused removal %+v", tt)
			continue
		}
		assert.NoError(t, err, "removal %+v", tt)
		assert.Nil(t, r.byName(tt.name), "member after the removal %+v", tt)
		assert.Equal(t, []Key{before.byName(tt.name).Key}, r.Removed, "revoked keys after the removal %+v", tt)
	}
}

func TestMerge(t *testing.T) {
	old := rosterOf("abc", "")
	newer, moved, recovered, foreign := old.clone(), old.clone(), old.clone(), rosterOf("x", "")
	newer.Version = 9
	newer.drop(func(m Member) bool { return m.Name == "c" })
	moved.Members[1].Address, moved.Members[1].Moves = "elsewhere:1", 1
	recovered.recover("c", []string{"c"}, noon)
	foreign.ID, foreign.Version = "other", 99

	for _, r := range []*Roster{newer.merge(moved), moved.merge(newer), moved.merge(newer).merge(old).merge(foreign).merge(nil)} {
		if got := r.String(); got != "a at a:1, b at elsewhere:1" || r.Version != 9 {
			t.Errorf("version %d: %s", r.Version, got)
		}
	}
	merged := newer.merge(recovered)
	assert.Equal(t, "C", votes(merged), "a recovery should take precedence over all changes of the lost nodes")
	assert.Len(t, merged.Removed, 2, "revoked keys after the recovery")
	assert.NotZero(t, merged.Store.Fence, "fence after the recovery")
	sameVersion := newer.clone()
	sameVersion.Members[0].Vote = false
	if a, b := newer.merge(sameVersion), sameVersion.merge(newer); votes(a) != votes(b) {
		t.Errorf("two rosters of one version do not converge: %s, %s", votes(a), votes(b))
	}
}

func TestRecoverWithoutAVoter(t *testing.T) {
	r := rosterOf("a", "bc")
	r.recover("c", []string{"b", "c"}, noon)
	if votes(r) != "bC" || !slices.Equal(r.Store.Nodes, []string{"c"}) {
		t.Errorf("%s, with the store %v", votes(r), r.Store)
	}
}
