package inspect

import (
	"fmt"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/health"
)

// ambiguousSettings returns one problem for all ambiguous settings of the configuration in effect, or none.
func ambiguousSettings(cfg *config.Config, node string) []health.Problem {
	first, count := cfg.Ambiguities.Summary()
	if count == 0 {
		return nil
	}
	subject := "A setting is ambiguous"
	if count > 1 {
		subject = fmt.Sprintf("%d settings are ambiguous, and this is the first", count)
	}
	p := health.Trouble(health.CodeAmbiguous, node, subject+": "+health.ConfigText(describe.Problems(config.Diagnostics{first})[0]))
	p.Repair = health.Repair(p.Code, node)
	return []health.Problem{p}
}
