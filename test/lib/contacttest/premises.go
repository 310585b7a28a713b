package contacttest

import (
	"time"

	"github.com/stretchr/testify/assert"
)

// premise is one case of the suite.
type premise struct {
	name         string
	check        func(*cluster)
	needsVoters  bool // The case does not apply to a single witness.
	startsRunner bool // The runner has never run when check is called.
}

var premises = []premise{
	// Step 1: the runner counts from a message that a majority has acknowledged.
	{name: "a contact needs a majority or the store", check: contactNeedsMajority},
	{name: "a contact needs an answer on a one-way link", check: contactNeedsAnswer},
	{name: "the age counts from when the message was sent", check: ageCountsFromSending},
	{name: "the age of a reused contact grows", check: ageOfReusedContact},

	// Step 2: the observer confirms only a period without such a message.
	{name: "the time is noted before the acknowledgement arrives", check: timeIsNotedFirst},
	{name: "the absence ends at the start of the call", check: absenceEndsAtCall},
	{name: "an absence needs a majority or the store", check: absenceNeedsMajority},
	{name: "the voter that heard the runner last decides if it answers first", check: sharedVoterAnswersFirst, needsVoters: true},
	{name: "the voter that heard the runner last decides if it answers last", check: sharedVoterAnswersLast, needsVoters: true},
	{name: "a restarted node vouches only for the time since its start", check: restartForgetsContacts},
	{name: "an observer that does not hear the runner is contradicted", check: observerIsContradicted},
	{name: "an observer that has never heard the runner is contradicted", check: runnerIsNew, startsRunner: true},
	{name: "a successor with the same name does not hide the last contact", check: runnerIsReplaced},

	// Liveness: a healthy run continues, and a lost run is given up.
	{name: "different jobs, a drain and a wrong clock do not prevent a contact", check: contactDespiteDisagreement},
	{name: "contact returns after a cut", check: contactReturns},
	{name: "a crashed runner is confirmed as absent", check: crashedRunnerIsAbsent},
	{name: "a runner that is cut off is confirmed as absent", check: isolatedRunnerIsAbsent},
	{name: "a majority is enough", check: majorityIsEnough, needsVoters: true},
}

// The runner still reaches all workers and a minority of the voters.
func contactNeedsMajority(c *cluster) {
	c.cut(c.Runner, c.majorityWithout(c.Runner)...)
	_, err := c.tryContact(c.Runner)
	assert.Error(c.t, err, "contact just after the cut")
	pass(settleTime)
	_, err = c.tryContact(c.Runner)
	assert.Error(c.t, err, "contact after the runner has noticed the cut")
}

func contactNeedsAnswer(c *cluster) {
	for _, witness := range c.majorityWithout(c.Runner) {
		c.net.Cut(witness, c.Runner)
	}
	_, err := c.tryContact(c.Runner)
	assert.Error(c.t, err, "contact without an answer")
}

func ageCountsFromSending(c *cluster) {
	for _, witness := range c.Witnesses {
		c.net.slowDown(witness, c.Runner)
	}
	c.makeContact()
	assert.GreaterOrEqual(c.t, time.Since(c.lastContact), slowLatency, "the time since the message was sent should include the slow answer")
}

func ageOfReusedContact(c *cluster) {
	c.makeContact()
	c.cut(c.Runner, c.Witnesses...)
	cutAt := time.Now()
	for time.Since(cutAt) < settleTime {
		pass(time.Second)
		if sent, err := c.tryContact(c.Runner); err == nil {
			assert.LessOrEqual(c.t, sent, cutAt, "the acknowledged message should have been sent before the cut")
		}
	}
}

// The observer asks while the acknowledgements are still on their way to the runner.
func timeIsNotedFirst(c *cluster) {
	for _, witness := range c.Witnesses {
		c.net.slowDown(witness, c.Runner)
	}
	c.lastContact = time.Now()
	result := make(chan error, 1)
	go func() {
		_, err := c.tryContact(c.Runner)
		result <- err
	}()
	pass(slowLatency / 2)
	c.checkAbsence()
	assert.NoError(c.t, <-result, "the runner should make contact")
}

func absenceEndsAtCall(c *cluster) {
	c.makeContact()
	c.cut(c.Runner, c.Witnesses...)
	pass(settleTime)
	for _, witness := range c.Witnesses {
		c.net.slowDown(c.Observer, witness)
	}
	c.checkAbsence()
}

func absenceNeedsMajority(c *cluster) {
	c.cut(c.Observer, c.majorityWithout(c.Observer)...)
	_, err := c.tryAbsence()
	assert.Error(c.t, err, "absence just after the cut")
	pass(settleTime)
	_, err = c.tryAbsence()
	assert.Error(c.t, err, "absence after the observer has noticed the cut")
}

func sharedVoterAnswersFirst(c *cluster) { askOverlappingMajority(c, c.Witnesses[1]) }
func sharedVoterAnswersLast(c *cluster)  { askOverlappingMajority(c, c.Witnesses[2]) }

// askOverlappingMajority lets the runner's and the observer's majorities share only one voter. The observer gets its
// first answer from Witnesses[2] and its second from Witnesses[1]. One of these two, unaware, has missed the contact.
func askOverlappingMajority(c *cluster, unaware string) {
	c.cut(c.Runner, unaware)
	c.makeContact()
	c.cut(c.Observer, c.Witnesses[0])
	c.net.slowDown(c.Witnesses[1], c.Observer)
	pass(time.Second)
	c.checkAbsence()
}

// The notes on contacts are in the memory of the voters, or of the observer on a lease backend. The runner is
// replaced, so that the store does not keep its heartbeat either.
func restartForgetsContacts(c *cluster) {
	c.makeContact()
	c.replace(c.Runner)
	for _, name := range without(c.Nodes, c.Runner) {
		c.start(c.process(name))
	}
	pass(settleTime)
	c.checkAbsenceLasts(settleTime)
}

func observerIsContradicted(c *cluster) {
	c.cut(c.Runner, c.Observer)
	pass(settleTime)
	c.makeContact()
	c.checkAbsence()
}

func runnerIsNew(c *cluster) {
	c.cut(c.Runner, c.Observer)
	c.start(c.process(c.Runner))
	pass(settleTime)
	c.makeContact()
	c.checkAbsence()

	c.crash(c.Runner)
	pass(settleTime)
	c.checkAbsenceLasts(settleTime)
}

// The run may continue on the old host, for example after a pod was replaced in a partition. The successor's contacts
// do not count for that run.
func runnerIsReplaced(c *cluster) {
	c.cut(c.Runner, c.Observer)
	pass(settleTime)
	c.makeContact()
	c.replace(c.Runner)
	pass(settleTime)
	c.checkAbsence()

	pass(settleTime)
	_, err := c.tryContact(c.Runner)
	assert.NoError(c.t, err, "the successor should make contact")
	c.checkAbsenceLasts(settleTime)
}

func contactDespiteDisagreement(c *cluster) {
	p := c.process(c.Runner)
	p.JobSetID = "v1:different"
	p.Now = func() time.Time { return time.Now().Add(10 * time.Minute) }
	c.start(p)
	for _, n := range c.nodes {
		n.SetDrained([]string{c.Runner})
	}
	pass(settleTime)
	c.makeContact()
	c.checkAbsence()
}

func contactReturns(c *cluster) {
	heal := c.cut(c.Runner, c.Witnesses...)
	pass(settleTime)
	heal()
	pass(settleTime)
	c.makeContact()
	c.checkAbsence()
}

func crashedRunnerIsAbsent(c *cluster) {
	c.makeContact()
	c.crash(c.Runner)
	pass(settleTime)
	c.checkAbsenceLasts(settleTime)
	pass(settleTime)
	c.checkAbsenceLasts(2 * settleTime) // The first question must not count as a contact.
}

// The runner keeps trying, and the observer makes contact for a run of its own.
func isolatedRunnerIsAbsent(c *cluster) {
	c.makeContact()
	c.cut(c.Runner, c.Witnesses...)
	for time.Since(c.lastContact) < settleTime {
		_, _ = c.tryContact(c.Runner) // A recent contact may be reused.
		pass(time.Second)
	}
	_, err := c.tryContact(c.Observer)
	assert.NoError(c.t, err, "the observer should make contact")
	c.checkAbsenceLasts(settleTime)
}

func majorityIsEnough(c *cluster) {
	c.crash(c.Witnesses[1])
	c.makeContact()
	c.checkAbsence()
}
