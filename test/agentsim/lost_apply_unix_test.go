//go:build unix

package agentsim

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/bundle"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestLostApplySectionIsReported(t *testing.T) {
	testutil.Costly(t)
	const jobs = "jobs: [{name: invoices, schedule: '* * * * *', command: '0'}]"
	for name, repair := range map[string]func(*node){
		"restored":   (*node).enableApply,
		"taken-over": func(n *node) { n.writeText("invoices.yaml", jobs) },
		"renamed-later": func(n *node) { // Versions before 0.8 leave the same files.
			n.writeText("invoices.yaml", jobs)
			testutil.Must(n.t, n.reload())
			n.writeText("invoices.yaml", strings.Replace(jobs, "invoices", "bills", 1))
		},
		"discarded": func(n *node) { testutil.Must(n.t, os.RemoveAll(n.dataDir()+"/apply")) },
	} {
		t.Run(name, func(t *testing.T) {
			playFleet(t, places[0], func(f *fleet) {
				n := f.victim
				expectReport := func(where string, problems []problem) {
					if !slices.ContainsFunc(problems, func(p problem) bool { return strings.Contains(p.Cause, "restore apply.yaml") }) {
						f.t.Errorf("%s has only %q, want the lost apply.yaml", where, summaries(problems))
					}
				}
				n.applyFirstVersion(jobs)
				n.remove("apply.yaml")
				testutil.Must(f.t, n.reload())
				sleep(sentWithin)
				expectReport("onProblem", f.sentProblems())

				n.shutDown()
				n.start()
				sleep(time.Minute)
				expectReport("the restarted agent", n.problems())

				repair(n)
				testutil.Must(f.t, n.reload())
				sleep(overWithin)
				f.expectAllWell("after the repair")
			})
		})
	}
}

func (n *node) applyFirstVersion(jobs string) {
	n.enableApply()
	testutil.Must(n.t, n.reload())
	archive, err := bundle.Pack(map[string][]byte{"jobs.yaml": []byte(jobs)})
	testutil.Must(n.t, err)
	statement := bundle.Statement{Cluster: get[api.ApplyStatus](n, "/apply").Cluster, Version: 1, Content: bundle.Hash(archive)}
	signed, err := bundle.Sign(statement, n.signer(), time.Now())
	testutil.Must(n.t, err)
	signed.Content = archive
	testutil.Must(n.t, n.running.call(http.MethodPost, "/apply", signed, nil))
}
