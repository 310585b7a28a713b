package health

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRecoverySaysWhatBecameOfAMissingHost(t *testing.T) {
	missing := MissingHost(&Host{Name: "b"}, nil, Membership{})
	for want, hosts := range map[string][]Host{
		"Node b is back":                        {{Name: "a"}, {Name: "b"}},
		"Node b is no longer a member":          {{Name: "a"}},
		"Node b is no longer listed as missing": {{Name: "a"}, {Name: "b", Down: true}},
	} {
		var list List
		list.SetHosts(hosts)
		if got := missing.EndTitle(list.EndingOf(&missing)); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestRejectedCertificateIsNamedAsTheCause(t *testing.T) {
	b := Host{Name: "b", Down: true, Untrusted: "its certificate expired"}
	m := Membership{Static: true, Present: []string{"a"}, Missing: []string{"b", "c"}, Untrusted: []Host{b}}
	var list List
	list.Add(Trouble(CodeNoQuorum, "", ""), MissingHost(&b, nil, m))
	list.ExplainLostMajority(m, nil)
	for _, p := range list.Problems {
		assert.Contains(t, p.Cause, b.Untrusted, "cause of %s", p.Code)
		assert.Regexp(t, "^Renew", p.Repair, "repair of %s", p.Code)
	}
}

// The old nodes may have a majority of their own, so the advice must not be to continue without them.
func TestOldNodeIsNamedWithTheUpgradeStep(t *testing.T) {
	b := Host{Name: "b", Down: true, TooOld: true}
	m := Membership{Present: []string{"a"}, Missing: []string{"b", "c"}, TooOld: []string{"b"}}
	var list List
	list.Add(Trouble(CodeNoQuorum, "", ""), MissingHost(&b, nil, m))
	list.ExplainLostMajority(m, nil)
	for _, p := range list.Problems {
		assert.Contains(t, p.Cause, "node b is refused, because it runs a version before 0.12", "cause of %s", p.Code)
		assert.Contains(t, p.Repair, "upgrade all nodes to 0.12 first, or stop all nodes", "repair of %s", p.Code)
	}
	assert.NotContains(t, MissingHost(&Host{Name: "c", Down: true}, nil, m).Repair, "cluster recover", "repair of the other voter")
}
