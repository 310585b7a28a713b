//go:build unix

package agentsim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// In these tests, the job is on the victim, and the commands are typed on the spare.

func TestShortCommandsActWhereTheJobIs(t *testing.T) {
	for name, keys := range map[string]object{
		"the leader's": {},
		"restricted":   {"nodes": []string{ownTag}},
		"of one node":  {"nodes": []string{ownTag}, "clusterPolicy": everyNode},
	} {
		t.Run(name, func(t *testing.T) {
			withTerminal(t, "voter", func(f *fleet, term *terminal) {
				keys["schedule"], keys["command"] = notDue, lastsAnHour
				f.setOnlyJob(keys)
				f.useShortCommands(term)
			})
		})
	}
}

func TestShortCommandsFindTheJobOfAnotherHost(t *testing.T) {
	withTerminal(t, "worker confined", func(f *fleet, term *terminal) {
		f.defineOnVictim(object{"schedule": notDue, "command": lastsAnHour, "clusterPolicy": localPolicy})
		f.useShortCommands(term)
	})
}

func (f *fleet) useShortCommands(term *terminal) {
	sleep(time.Minute)
	term.expect(f.spare, "run j", 0, "Started j on "+f.victim.name)
	sleep(5 * time.Second)
	term.expect(f.spare, "cancel j", 0, "Cancelled j on "+f.victim.name)
	sleep(5 * time.Second)
	term.expect(f.spare, "cancel j", 1, "not running")
	term.expect(f.spare, "pause j", 0, "Paused j on all nodes")
	term.expect(f.victim, "why j", 0, "does not run (paused)")
	term.expect(f.spare, "pause j -node "+f.victim.name, 0, "Paused j on "+f.victim.name)
	sleep(5 * time.Second)
	assert.Equal(f.t, commandResult{0, "Resumed j on all nodes.\n"}, term.run(f.spare, "yacron2 resume j"))
	assert.NotContains(f.t, term.run(f.victim, "yacron2 why j").output, "paused")
}

func TestRunStartsAPastFiringOnTheOwner(t *testing.T) {
	withTerminal(t, "voter", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": everyMinute, "command": "0"})
		sleep(2 * time.Minute)
		firing := time.Now().UTC().Truncate(time.Minute).Format(time.RFC3339)
		term.expect(f.spare, "run j -again -at "+firing, 0, "Started j on "+f.victim.name)
	})
}

func TestRunWithoutASingleOwnerStartsOnTheConnectedNode(t *testing.T) {
	withTerminal(t, "single voter lease", func(f *fleet, term *terminal) {
		keys := object{"schedule": notDue, "command": lastsAnHour}
		if f.name == "voter" {
			keys["clusterPolicy"] = everyNode
		}
		f.setOnlyJob(keys)
		sleep(time.Minute)
		asked := f.hosts[len(f.hosts)-1]
		term.expect(asked, "run j", 0, "Started j on "+asked.name)
		sleep(5 * time.Second)
		term.expect(asked, "cancel j", 0, "Cancelled j on "+asked.name)
		term.expect(asked, "pause j", 0)
		assert.Equal(f.t, commandResult{0, "Resumed j on all nodes.\n"}, term.run(asked, "yacron2 resume j"))
	})
}

func TestCancelAsksWhichOfSeveralNodes(t *testing.T) {
	withTerminal(t, "voter", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": notDue, "command": lastsAnHour, "clusterPolicy": everyNode, "nodes": []string{sharedTag}})
		sleep(time.Minute)
		term.expect(f.spare, "run j -node all", 0)
		sleep(5 * time.Second)
		term.expect(f.spare, "cancel j", 2, "several nodes: "+f.victim.name+", "+f.spare.name, "-node")
		assert.False(f.t, f.wasCancelled(lastsAnHour), "no run should be cancelled")
		term.expect(f.spare, "cancel j -node "+f.spare.name, 0)
		sleep(5 * time.Second)

		for _, n := range f.hosts {
			n.write("jobs.yaml", object{"jobs": []object{{"name": "other", "schedule": notDue, "command": "0"}}})
			assert.NoError(f.t, n.reload())
		}
		sleep(time.Minute)
		term.expect(f.spare, "cancel j", 0, "Cancelled j on "+f.victim.name)
	})
}

func TestCommandsAfterJobAreTheSame(t *testing.T) {
	withTerminal(t, "voter", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": notDue, "command": lastsAnHour, "nodes": []string{ownTag}})
		sleep(time.Minute)
		term.expect(f.spare, "job run j", 0, "Started j on "+f.victim.name)
		sleep(5 * time.Second)
		term.expect(f.spare, "job cancel j", 0, "Cancelled j on "+f.victim.name)
		term.expect(f.spare, "job pause j", 0, "Paused j on all nodes")
		term.expect(f.victim, "why j", 0, "does not run (paused)")
		term.expect(f.spare, "job resume j", 0, "Resumed j on all nodes")
	})
}

func TestCommandsFailOnANodeThatMayNotRunTheJob(t *testing.T) {
	withTerminal(t, "voter", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0", "nodes": []string{ownTag}})
		sleep(time.Minute)
		term.expect(f.spare, "run j -node "+f.spare.name, 1, "yacron2 run j starts")
		term.expect(f.spare, "pause j -node "+f.spare.name, 1, "may not run j", "yacron2 pause j pauses")
	})
}

func TestResumeNamesThePauseOfAnUnreachableNode(t *testing.T) {
	withTerminal(t, "voter", func(f *fleet, term *terminal) {
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		term.expect(f.victim, "pause j -node "+f.victim.name, 0)
		sleep(time.Minute)
		defer f.cutOff()()
		sleep(time.Minute)
		term.expect(f.spare, "resume j", 0, "on the nodes that were reached", "j is still paused on "+f.victim.name+" until")
	})
}

func TestCancelWaitsForARunOnAnotherNode(t *testing.T) {
	withTerminal(t, "voter confined", func(f *fleet, term *terminal) {
		keys := object{"name": stubborn, "schedule": notDue, "command": lastsAnHour, "killTimeout": 30}
		if f.name == "confined" {
			keys["clusterPolicy"] = localPolicy
		}
		f.defineOnVictim(keys)
		term.expect(f.spare, "run "+stubborn, 0)
		sleep(5 * time.Second)
		term.pause = 3 * time.Second
		term.expect(f.spare, "cancel "+stubborn, 0, "Cancelled "+stubborn+" on "+f.victim.name)
		term.pause = 0
		term.expect(f.victim, "job history "+stubborn, 0, "1 cancelled")
	})
}

func TestPauseFailsIfTheJobsNodeIsCutOff(t *testing.T) {
	withTerminal(t, "voter worker", func(f *fleet, term *terminal) {
		f.defineOnVictim(object{"schedule": notDue})
		reconnect := f.cutOff()
		sleep(time.Minute)
		term.expect(f.spare, "pause j -node "+f.victim.name, 1, "will not take effect")
		term.expect(f.spare, "pause j", 1, "has not reached any node that can run j", "will still take effect")
		term.expect(f.spare, "pause first", 0, "not in effect yet on "+f.victim.name)
		term.expect(f.victim, "resume first", 1, "has not reached any node that can run first")
		reconnect()
		sleep(time.Minute)
		term.expect(f.victim, "why j", 0, "does not run (paused)")
	})
}
