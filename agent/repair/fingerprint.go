package repair

import (
	"fmt"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler"
)

const fingerprintFormat = "%x-%x"

// Fingerprint returns the text with which a client passes a condition from the plan to the start of a repair.
func Fingerprint(c scheduler.RepairCondition) string {
	return fmt.Sprintf(fingerprintFormat, int64(core.TimeOf(c.PlannedAt)), int64(core.TimeOf(c.KnownUpTo)))
}

// ParseFingerprint is the inverse of Fingerprint.
func ParseFingerprint(text string) (c scheduler.RepairCondition, ok bool) {
	var planned, known int64
	_, err := fmt.Sscanf(text, fingerprintFormat, &planned, &known)
	c = scheduler.RepairCondition{PlannedAt: core.Time(planned).UTC(), KnownUpTo: core.Time(known).UTC()}
	isInRange := planned > 0 && known >= 0 && max(c.PlannedAt.Year(), c.KnownUpTo.Year()) < 9999
	return c, err == nil && isInRange
}
