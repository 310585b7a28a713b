package agent

import (
	"errors"
	"fmt"
	"strings"

	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/test/testutil"
)

// members changes the members of a cluster of one, and of one whose two other voters are lost.
func (x *contractRun) members() {
	start := func(others ...string) *testAgent {
		dataDir, ports := x.t.TempDir(), testutil.FreePorts(x.t, 1+len(others))
		address := func(i int) string { return fmt.Sprintf("127.0.0.1:%d", ports[i]) }
		id, err := roster.Found("a", address(0))
		for i, name := range others {
			other, failed := roster.Found(name, address(1+i))
			other.Roster.Members[0].Vote, err = len(others) > 1, errors.Join(err, failed)
			id.Roster.Members = append(id.Roster.Members, other.Roster.Members...)
		}
		if err := errors.Join(err, id.Save(dataDir)); err != nil {
			x.t.Fatal(err)
		}
		return startNode(x.t, "a", fmt.Sprintf("dataDir: %q\ncluster: {advertise: %q, listen: %[2]q}\n", dataDir, address(0)), "", nil)
	}
	ask := func(a *testAgent, route, body string, status int, text string) {
		x.t.Helper()
		method, path, _ := strings.Cut(route, " ")
		if got := x.exchange(a.transport(), method, path, asJSON, body); got.status != status || !strings.Contains(got.body, text) {
			x.t.Errorf("%s %s: %d %s, want %d and %q", route, body, got.status, got.body, status, text)
		}
	}
	alone, a, survivor := startAgent(x.t, contractJobs, ""), start("b"), start("b", "c")
	for _, change := range []string{"invite", "revoke", "remove", "recover"} {
		ask(alone, "POST /cluster/"+change, "", 409, "cluster init")
		ask(a, "POST /cluster/"+change, `{"node": "b"}`, 400, "unknown field")
	}
	ask(alone, "GET /cluster/invitations", "", 409, "cluster init")
	ask(a, "GET /cluster", "", 200, `"vote":false`)
	ask(a, "POST /cluster/invite", `{"name": "c", "ttl": 1e300}`, 409, "30 days")
	ask(a, "POST /cluster/invite", `{"name": "c", "ttl": -1}`, 409, "30 days")
	ask(a, "POST /cluster/invite", `{"name": "c\n"}`, 409, "printable")
	ask(a, "POST /cluster/invite", `{"name": "c"}`, 200, `"token":"yacron2-join`)
	ask(a, "GET /cluster/invitations", "", 200, `[{"name":"c"`)
	ask(a, "POST /cluster/revoke", `{"name": "c"}`, 200, "{}")
	ask(a, "POST /cluster/revoke", `{"name": "c"}`, 409, "no invitation")
	ask(a, "POST /cluster/remove", `{"name": "b"}`, 200, "{}")
	ask(a, "POST /cluster/remove", `{"name": "b"}`, 409, "no member")
	ask(survivor, "POST /cluster/recover", "", 200, `{"survivors":["a"],"lost":["b","c"]}`)
	ask(survivor, "POST /cluster/recover", `{"keep": ["a", "b"]}`, 409, "nothing was changed")
	ask(survivor, "POST /cluster/recover", `{"keep": ["a"]}`, 200, `"lost":["b","c"]`)
	ask(survivor, "POST /cluster/invite", `{"name": "b"}`, 200, `"token"`)
}
