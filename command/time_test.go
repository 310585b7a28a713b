package command

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/command/base"
)

// Go's zero time is not taken for an option that was not given. No request is sent.
func TestZeroTimeIsRefused(t *testing.T) {
	for _, line := range []string{
		"job run j -at", "job run j -from", "job run j -from=2026-01-01 -to", "job pause j -until",
		"why j -at", "chain show j -at", "chain retry j -at", "chain approve j -at", "next -schedule=@daily -from",
	} {
		for _, at := range []string{"0001-01-01", "0001-01-01T00:00:00Z", "0000-12-31 23:00:00-01:00", "0001-01-01T00:00:00.000000001Z"} {
			run(t, map[string]string{base.EnvAddress: nobody}, append(strings.Fields(line), at)...).expect(t, base.ExitMisuse, nil, []string{"must be after the year 1"})
		}
	}
}
