package health

import (
	"strings"
	"testing"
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
		if !strings.Contains(p.Cause, b.Untrusted) || !strings.HasPrefix(p.Repair, "Renew") {
			t.Errorf("%s: %s", p.Cause, p.Repair)
		}
	}
}
