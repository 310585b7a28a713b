package gossip

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// probing feeds consecutive probes to a speed.
type probing struct {
	speed
	now   time.Time
	again bool
}

// run adds a probe for each round trip. A negative round trip is a probe without an answer.
func (p *probing) run(writesFail bool, roundTrips ...time.Duration) {
	for _, took := range roundTrips {
		began := p.now
		p.now = p.now.Add(took.Abs())
		p.again = p.observe(probe{began: began, ended: p.now, answered: took > 0, writeFailed: writesFail})
	}
}

// timeToRecover adds quick probes until the node is no longer slow.
func (p *probing) timeToRecover() time.Duration {
	began := p.now
	for p.slow {
		p.run(false, time.Second)
	}
	return p.now.Sub(began)
}

const lateProbe, doubtfulProbe = 3300 * time.Millisecond, 2200 * time.Millisecond

func TestWhichRoundTripsMakeANodeSlow(t *testing.T) {
	const stall = 7 * time.Second // with the retransmission after five seconds
	for name, c := range map[string]struct {
		roundTrips []time.Duration
		writesFail bool
		slow       bool
	}{
		"late round trips":                   {[]time.Duration{lateProbe, lateProbe}, false, true},
		"doubtful ones, and failing writes":  {slices.Repeat([]time.Duration{doubtfulProbe}, 3), true, true},
		"doubtful ones for a short time":     {[]time.Duration{doubtfulProbe, doubtfulProbe, time.Second}, true, false},
		"doubtful ones, and working writes":  {slices.Repeat([]time.Duration{doubtfulProbe}, 3), false, false},
		"writes that fail for other reasons": {slices.Repeat([]time.Duration{time.Second}, 20), true, false},
		"one stall":                          {[]time.Duration{stall, time.Millisecond}, true, false},
		"separate stalls":                    {[]time.Duration{stall, time.Millisecond, stall, time.Millisecond}, true, false},
		"a partition":                        {[]time.Duration{-stall, -stall, -stall}, true, false},
	} {
		p := probing{now: time.Now()}
		p.run(c.writesFail, c.roundTrips...)
		assert.Equal(t, c.slow, p.slow, "slow after %s", name)
		assert.Equal(t, c.slow, p.again, "further probes after %s", name)
	}
}

func TestProbationGrowsWithEachRelapse(t *testing.T) {
	p := probing{now: time.Now()}
	var probations []time.Duration
	for _, calm := range []time.Duration{0, time.Minute, time.Minute, time.Minute, relapseWithin} {
		p.now = p.now.Add(calm)
		p.run(true, lateProbe, lateProbe)
		probations = append(probations, p.timeToRecover())
	}
	assert.Equal(t, []time.Duration{30 * time.Second, time.Minute, 2 * time.Minute, 2 * time.Minute, 30 * time.Second}, probations, "probations")
}

func TestProbationRestartsAfterABadProbe(t *testing.T) {
	for _, bad := range []time.Duration{doubtfulProbe, -time.Second} {
		p := probing{now: time.Now()}
		p.run(true, lateProbe, lateProbe)
		p.run(false, slices.Repeat([]time.Duration{time.Second}, 20)...)
		p.run(false, bad)
		assert.Equal(t, firstProbation, p.timeToRecover(), "probation after a probe of %v", bad)
	}
}

func TestWhichNodesMeasureTheirLinkAfterASlowExchange(t *testing.T) {
	withJobs := Scope{Keys: []string{"backup"}}
	for name, tt := range map[string]struct {
		brief    *brief
		measures bool
	}{
		"a node that is not confined":    {nil, true},
		"a candidate":                    {&brief{Scope: withJobs}, true},
		"a confined worker without jobs": {&brief{}, false},
		"a bystander":                    {&brief{Scope: withJobs, Bystander: true}, false},
	} {
		doubted := make(chan struct{}, 1)
		l := &link{m: &Manager{creds: new(credentials), speed: &speedWatch{doubted: doubted}}}
		l.known.brief = tt.brief
		l.observeExchange(lateProbe)
		assert.Equal(t, tt.measures, len(doubted) > 0, name)
	}
}
