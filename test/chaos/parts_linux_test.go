package chaos

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/chaos/judge"
)

// A run of these jobs has several processes, so they have their own journal.
const partsJournal = "parts-journal"

// hasParts reports whether a setup has the jobs with the keys if, finally and alertAfter. The previous version refuses
// those keys.
func (s setup) hasParts() bool { return s.Pipeline && !s.Upgrades }

// jobsWithParts returns the jobs with those keys, if a setup has them.
func (s setup) jobsWithParts() (jobs []object) {
	if !s.hasParts() {
		return nil
	}
	for _, policy := range []string{judge.Leader, judge.EveryNode} {
		jobs = append(jobs, object{
			"name": "parts-" + policy, "clusterPolicy": policy, "schedule": "*/5 * * * * * *", "startingDeadline": 5, "alertAfter": "30s",
			"if":      partScript(judge.Condition, 0.2, "s % 20 == 5"),
			"command": partScript(judge.Command, 1, "s % 20 == 10"),
			"finally": partScript(judge.Cleanup, 1, "0"),
		})
	}
	return jobs
}

// partScript returns the script of a part, which logs its start and its end. fails is as in job.
func partScript(part string, seconds float64, fails string) string {
	return fmt.Sprintf(`set +e; cd "$%s"
log() { echo "$1 $YACRON2_RUN_ID $(date +%%s%%N) $2" >>%s; }
log start "$YACRON2_JOB_NAME%s $YACRON2_FIRING $YACRON2_ATTEMPT $%s"
s=${YACRON2_FIRING##*:}; s=$((1${s%%Z} - 100)); code=$((%s))
sleep %g
log end $code; exit $code`, dirVariable, partsJournal, part, nodeVariable, fails, seconds)
}

// checkPartsHaveRun fails the test if the rules about parts have had nothing to judge.
func checkPartsHaveRun(t *testing.T, s setup, e *judge.Evidence) {
	if s.hasParts() {
		hasCleanup := slices.ContainsFunc(e.Parts, func(r judge.Run) bool { return r.Is(judge.Cleanup) })
		assert.True(t, hasCleanup, "whether any cleanup has run")
	}
}
