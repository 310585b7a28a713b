//go:build unix

package agentsim

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// withTerminal is inPlaces for a script that types commands.
func withTerminal(t *testing.T, names string, script func(*fleet, *terminal)) {
	terminals := make(map[string]*terminal)
	for name := range strings.FieldsSeq(names) {
		terminals[name] = newTerminal(t)
	}
	inPlaces(t, names, func(f *fleet) { script(f, terminals[f.name]) })
}

// expect runs a command, and checks its exit code and parts of its output.
func (term *terminal) expect(n *node, line string, code int, parts ...string) {
	n.t.Helper()
	got := term.run(n, "yacron2 "+line)
	isMissing := func(part string) bool { return !strings.Contains(got.output, part) }
	if got.code != code || slices.ContainsFunc(parts, isMissing) {
		n.t.Errorf("%s on %s: exit code %d, want %d with %q:\n%s", line, n, got.code, code, parts, got.output)
	}
}

func TestSilenceSurvivesACrashOfAllNodes(t *testing.T) {
	withTerminal(t, "single voter lease", func(f *fleet, term *terminal) {
		term.expect(f.victim, "silence -for 4m -by ops -note known *", 0, "Silenced * until", "yacron2 unsilence '*'")
		f.failOnce()
		f.expectTitles(time.Minute)
		for _, n := range f.hosts {
			n.crash(false)
		}
		for _, n := range f.hosts {
			n.start()
		}
		f.expectTitles(150 * time.Second)
		for _, n := range f.hosts {
			term.expect(n, "status", 0, "All is well.", "failing (silenced)", "ops", "known")
		}
		f.expectTitles(90*time.Second, "Job j failed")
		term.expect(f.victim, "status", 1)
	})
}

func TestSilenceSurvivesAChangeOfTheSender(t *testing.T) {
	withTerminal(t, "voter lease", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": notDue, "command": failsSoon})
		sleep(10 * time.Second)
		f.spare.shutDown()
		term.expect(f.victim, "silence *", 0)
		f.victim.mustPost("/jobs/j/start", nil)
		f.expectTitles(40 * time.Second)
		f.victim.shutDown()
		f.spare.start() // It has missed the silence, and the node that created it is gone.
		f.expectTitles(2 * time.Minute)

		term.expect(f.spare, "unsilence j", 1, "there is no silence of j", "yacron2 unsilence '*'")
		term.expect(f.spare, "unsilence *", 0)
		f.expectTitles(time.Minute, "Job j failed")
		f.victim.start() // It has missed the end of the silence.
		sleep(30 * time.Second)
		for _, n := range f.hosts {
			term.expect(n, "status", 1)
		}
		term.expect(f.victim, "actions", 0, " silence ", " unsilence ")
	})
}

func TestSilenceSurvivesTheLossOfAllDisksWithALease(t *testing.T) {
	withTerminal(t, "lease", func(f *fleet, term *terminal) {
		term.expect(f.victim, "silence every*", 0)
		for _, n := range f.hosts {
			n.crash(true)
		}
		for _, n := range f.hosts {
			n.start()
			sleep(10 * time.Second)
			if got := get[[]api.Silence](n, "/silences"); len(got) != 1 {
				f.t.Errorf("%s has the silences %+v", n, got)
			}
		}
	})
}

func TestSilencedHostCanBeStopped(t *testing.T) {
	withTerminal(t, "voter confined lease", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": "0", "clusterPolicy": everyNode})
		f.victim.writeCrontab(everyMinute)
		testutil.Must(f.t, f.victim.reload())
		sleep(30 * time.Second)
		term.expect(f.spare, "silence -for 8m -node a", 0, "Silenced node a until")
		f.victim.crash(false)
		f.expectTitles(7 * time.Minute)
		term.expect(f.spare, "status", 0, "Silenced problems:")
		f.expectTitles(2*time.Minute, "Node a does not answer")
		term.expect(f.spare, "status", 3)
	})
}

func TestSilencedHostHidesNoSharedJob(t *testing.T) {
	withTerminal(t, "voter", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": "0", "nodes": []string{ownTag}})
		sleep(30 * time.Second)
		term.expect(f.spare, "silence -node a", 0)
		f.victim.shutDown()
		f.expectTitles(7*time.Minute, "Job j ")
		term.expect(f.spare, "status", 1)
	})
}

func TestLostMajorityCannotBeSilenced(t *testing.T) {
	withTerminal(t, "voter", func(f *fleet, term *terminal) {
		term.expect(f.victim, "silence *", 0)
		for _, n := range f.hosts {
			term.expect(f.victim, "silence -node "+n.name, 0)
		}
		for _, n := range f.hosts[1:] {
			n.crash(false)
		}
		sleep(2 * time.Minute)
		if sent := summaries(f.sentProblems()); len(sent) != 1 || !strings.Contains(sent[0], "no-quorum") {
			f.t.Errorf("sent %q", sent)
		}
		term.expect(f.victim, "status", 3, "Stopped without a majority")
	})
}

func TestConfinedWorkerOnlyReadsSilences(t *testing.T) {
	withTerminal(t, "confined", func(f *fleet, term *terminal) {
		term.expect(f.victim, "silence -node a", 1, "ask a voter")
		f.victim.shutDown()
		term.expect(f.spare, "silence -node a -note maintenance", 0, "not in effect yet on a")
		f.victim.start()
		sleep(20 * time.Second)
		term.expect(f.victim, "status", 0, "maintenance")
		term.expect(f.victim, "unsilence -node a", 1, "ask a voter")
	})
}

func TestSilenceRejectsMistakes(t *testing.T) {
	withTerminal(t, "single", func(f *fleet, term *terminal) {
		term.expect(f.victim, "silence", 2, "specify a job name pattern")
		term.expect(f.victim, "silence -node= *", 2, "-node is empty")
		term.expect(f.victim, "silence -for 91d *", 2, "must be 1s to 90d")
		term.expect(f.victim, "silence * -note "+strings.Repeat("x", 501), 2, "500 characters")
		term.expect(f.victim, "silence misspelled", 1, "no job matches 'misspelled'")
		term.expect(f.victim, "silence -node misspelled", 1, "no node 'misspelled'")
	})
}
