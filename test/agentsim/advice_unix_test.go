//go:build unix

package agentsim

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// adviceCase is a kind of problem whose suggested command is tried.
type adviceCase struct {
	name   string
	places string
	// problem is the code of the problem, or its kind.
	problem string
	// cause brings the problem about. fix, which may be nil, is what the advice asks for before its command.
	cause func(*fleet) (fix func())
	says  string
}

var adviceCases = []adviceCase{
	{"failure", "single confined lease", "failure", failingJob(object{}), "yacron2 repair j -from"},
	{"failure-everynode", "worker lease", "failure", failingJob(object{"clusterPolicy": everyNode}), "yacron2 repair j -from"},
	{"failure-local", "confined lease", "failure", failingJob(object{"clusterPolicy": localPolicy}), "yacron2 repair j -from"},
	{"failure-step", "single worker lease", "failure", failingJob(object{"after": []string{"first"}}), "yacron2 repair j -from"},
	{"no-remote-start", "voter", "failure", withoutRemoteStart(failingJob(object{})), "on a: yacron2 repair j -from"},
	{"no-remote-start", "confined", "failure", withoutRemoteStart(failingJob(object{})), "on a: yacron2 run j -at"},
	{"no-remote-start-owner", "voter", "failure", withoutRemoteStart(failingJob(object{"nodes": []string{}})), "on a: yacron2 repair j -from"},
	{"no-remote-start-step", "worker lease", "failure", withoutRemoteStart(failingJob(object{"after": []string{"first"}})), "yacron2 repair j -from"},
	{"read-on-the-victim", "confined", "failure", readOnVictim(failingJob(object{})), "on b: yacron2 repair j -from"},
	{"read-on-the-victim-local", "confined", "failure", readOnVictim(failingJob(object{"clusterPolicy": localPolicy})), "yacron2 repair j -from"},
	{"read-on-the-victim-no-remote-start", "confined", "failure", readOnVictim(withoutRemoteStart(failingJob(object{}))), "on a: yacron2 run j -at"},
	{"failure-host-down", "confined", "failure", func(f *fleet) func() {
		fix := failingJob(object{"clusterPolicy": localPolicy})(f)
		powerOn := f.powerOff()
		return func() { powerOn(); fix() }
	}, "Once a is back"},
	{"missed-host-down", "confined lease", api.ConditionMissed, func(f *fleet) func() {
		f.defineOnVictim(object{"schedule": everyMinute})
		powerOn := f.powerOff()
		sleep(2 * time.Minute)
		return powerOn
	}, "Once a is back"},
	{"not-ready", "single worker", api.CodeNotReady, func(f *fleet) func() {
		f.defineOnVictim(object{"schedule": notDue, "command": f.victim.file("new"), "clusterPolicy": everyNode})
		return nil
	}, "yacron2 why j"},
	{"no-node", "voter", api.CodeNoNode, func(f *fleet) func() {
		f.setOnlyJob(object{"schedule": notDue, "command": "0", "nodes": []string{"misspelled"}})
		return nil
	}, "members"},
	{"max-runtime", "single confined lease", api.CodeSLA, hangingJob(object{"sla": object{"maxRuntimeSeconds": 10}}), "yacron2 cancel j"},
	{"no-success", "single worker lease", api.CodeNoSuccess, hangingJob(object{}), "yacron2 cancel j"},
	{"since-success", "single lease", api.CodeSLA, func(f *fleet) func() {
		f.defineOnVictim(object{"schedule": notDue, "sla": object{"maxTimeSinceSuccessSeconds": 10}})
		return nil
	}, "yacron2 run j"},
	{"reload-failed", "single confined", "reload-failed", func(f *fleet) func() {
		f.breakJobFile()
		return func() { f.writeJobs(f.victim) }
	}, "reload"},
	{"undelivered", "single voter lease", "undelivered", func(f *fleet) func() {
		f.victim.sendProblemsTo(object{"fromFile": f.victim.file("url")})
		f.failOnce()
		return func() { f.victim.writeText("url", "http://"+webhook) }
	}, "report test"},
	{"interrupted", "voter confined lease", api.CodeInterrupted, loseVictim, "cluster remove a"},
	{"interrupted-forbid", "voter confined lease", api.CodeInterrupted, func(f *fleet) func() {
		f.defineOnVictim(object{"schedule": everyMinute, "concurrencyPolicy": "Forbid", "command": lastsAnHour})
		sleep(70 * time.Second)
		return loseVictim(f)
	}, "yacron2 cancel j -lost"},
	{"member-missing", "voter worker lease", api.CodeMemberMissing, loseVictim, "cluster remove a"},
	{"static-peers", "static", api.CodeMemberMissing, func(f *fleet) func() {
		f.powerOff()
		return func() {
			f.members = f.others(f.victim)
			f.spare.writeTags(safeTag, sharedTag)
		}
	}, "cluster.peers"},
	{"read-on-a-worker", "worker", api.CodeMemberMissing, func(f *fleet) func() {
		f.spare.crash(false)
		f.spare = f.victim
		return nil
	}, "on c: yacron2 cluster remove b"},
	{"no-quorum", "voter", "no-quorum", loseMajority, "(a, c) are gone for good"},
	{"member-missing-no-quorum", "voter", api.CodeMemberMissing, loseMajority, "cluster recover"},
}

// defineOnVictim leaves one job, j, which runs on the victim. A step gets a first job too.
func (f *fleet) defineOnVictim(keys object) {
	job := object{"name": "j", "schedule": "3 * * * *", "command": "0"}
	maps.Copy(job, keys)
	isLocal := job["clusterPolicy"] == localPolicy
	if f.spare != nil && !isLocal && job["nodes"] == nil {
		job["nodes"] = []string{ownTag}
	}
	jobs := []object{{"name": "first", "schedule": job["schedule"], "command": "0"}, job}
	if job["after"] != nil {
		delete(job, "schedule")
	}
	f.victim.writeText(crontabFile, "")
	for _, n := range f.hosts {
		own := jobs
		if isLocal && n != f.victim {
			own = jobs[:1]
		}
		n.write("jobs.yaml", object{"jobs": own})
		testutil.Must(f.t, n.reload())
	}
	sleep(time.Minute)
}

func failingJob(keys object) func(*fleet) func() {
	return func(f *fleet) func() {
		f.defineOnVictim(edited(keys, object{"command": failsSoon}))
		return func() { f.defineOnVictim(keys) }
	}
}

func hangingJob(keys object) func(*fleet) func() {
	maps.Copy(keys, object{"schedule": everyMinute, "concurrencyPolicy": "Forbid", "command": lastsAnHour})
	return func(f *fleet) func() {
		for _, n := range f.hosts {
			n.write("health.yaml", object{"health": object{"minGrace": "1m"}})
		}
		f.defineOnVictim(object{"schedule": everyMinute})
		f.defineOnVictim(keys)
		return nil
	}
}

func withoutRemoteStart(cause func(*fleet) func()) func(*fleet) func() {
	return func(f *fleet) func() {
		tokens := []object{{"name": "admin", "scope": "admin", "value": token}}
		f.victim.write("web.yaml", object{"web": object{"listen": []string{}, "tokens": tokens, "remoteStart": false}})
		return cause(f)
	}
}

func readOnVictim(cause func(*fleet) func()) func(*fleet) func() {
	return func(f *fleet) func() {
		f.spare = f.victim
		return cause(f)
	}
}

func loseVictim(f *fleet) func() {
	f.powerOff()
	return nil
}

func loseMajority(f *fleet) func() {
	f.hosts[2].crash(false)
	return loseVictim(f)
}

// TestSuggestedCommandsWork reads each kind of problem, usually on a node that does not have it, and follows the advice.
func TestSuggestedCommandsWork(t *testing.T) {
	testutil.Costly(t)
	term := newTerminal(t)
	term.pause = 100 * time.Millisecond
	all := append([]place{{setup: setup{name: "static", size: 4}}}, places...)
	for _, c := range adviceCases {
		for _, p := range all {
			if !slices.Contains(strings.Fields(c.places), p.name) {
				continue
			}
			t.Run(p.name+"-"+c.name, func(t *testing.T) {
				if p.size > 1 {
					testutil.Long(t, "a cluster takes seconds")
				}
				playFleet(t, p, func(f *fleet) { f.followAdvice(term, c) })
			})
		}
	}
}

// suggestion matches a command, and the node that the advice names for it.
var suggestion = regexp.MustCompile("(?:, on (\\w+))?(?:: |, run `)(yacron2 [^`]+)")

func (f *fleet) followAdvice(term *terminal, c adviceCase) {
	fix := c.cause(f)
	sleep(90 * time.Second)
	reader := cmp.Or(f.spare, f.victim)
	problems := get[[]api.OpenProblem](reader, "/problems")
	i := slices.IndexFunc(problems, func(p api.OpenProblem) bool { return p.Code == c.problem || p.Kind == c.problem })
	if i < 0 {
		f.t.Fatalf("the problems are %+v", problems)
	}
	advice := cmp.Or(problems[i].Repair, problems[i].Cause)
	parts := suggestion.FindStringSubmatch(advice)
	if parts == nil || !strings.Contains(advice, c.says) {
		f.t.Fatalf("the advice %q lacks a command or %q", advice, c.says)
	}
	if named := slices.IndexFunc(f.hosts, func(n *node) bool { return n.name == parts[1] }); named >= 0 {
		reader = f.hosts[named]
	}
	if fix != nil {
		fix()
		sleep(30 * time.Second)
	}
	if result := term.run(reader, parts[2]); result.code != 0 {
		f.t.Errorf("%q ends with code %d on %s:\n%s", advice, result.code, reader, result.output)
	}
}
