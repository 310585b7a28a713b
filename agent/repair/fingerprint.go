package repair

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler"
)

// Fingerprint returns the text with which a client passes a condition from the plan to the start of a repair.
func Fingerprint(c scheduler.RepairCondition) string {
	text := fmt.Sprintf("%x-%x", int64(core.TimeOf(c.PlannedAt)), int64(core.TimeOf(c.KnownUpTo)))
	if len(c.Done)+len(c.Trials) == 0 {
		return text
	}
	jobs, _ := json.Marshal([2][]string{c.Done, c.Trials}) // Encoding text cannot fail.
	return text + "." + base64.RawURLEncoding.EncodeToString(jobs)
}

// ParseFingerprint is the inverse of Fingerprint.
func ParseFingerprint(text string) (c scheduler.RepairCondition, ok bool) {
	times, encodedJobs, hasJobs := strings.Cut(text, ".")
	var planned, known int64
	_, err := fmt.Sscanf(times, "%x-%x", &planned, &known)
	c = scheduler.RepairCondition{PlannedAt: core.Time(planned).UTC(), KnownUpTo: core.Time(known).UTC()}
	if hasJobs {
		var jobs [2][]string
		data, notBase64 := base64.RawURLEncoding.DecodeString(encodedJobs)
		err = errors.Join(err, notBase64, json.Unmarshal(data, &jobs))
		c.Done, c.Trials = jobs[0], jobs[1]
	}
	isInRange := planned > 0 && known >= 0 && max(c.PlannedAt.Year(), c.KnownUpTo.Year()) < 9999
	return c, err == nil && isInRange
}
