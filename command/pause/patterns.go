package pause

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
)

// targetPatterns returns a pattern for each pause or silence that the selection stands for.
func targetPatterns(c *base.Command) []string {
	if len(c.Selection.Patterns) == 0 && len(c.Selection.Labels) > 0 {
		return []string{"*"}
	}
	return c.Selection.Patterns
}

// changeEach calls change for each pattern, and continues after a failure. If there are several, it first checks all names,
// so that a misspelled name changes nothing. With -format=json, it prints the results of several patterns as one list.
func changeEach(ctx context.Context, c *base.Command, patterns []string, change func(pattern string) error) error {
	if len(patterns) > 1 {
		if err := lookup.CheckNames(ctx, c, patterns); err != nil {
			return err
		}
	}
	stdout, client, code := c.Stdout, c.Client, base.ExitOK
	printsList, results := c.Format == base.FormatJSON && len(patterns) > 1, []json.RawMessage{}
	for _, pattern := range patterns {
		var result bytes.Buffer
		if printsList {
			c.Stdout = &result
		}
		c.Client = client // A change may have pointed it to the host of its job.
		if code = max(code, c.Report(change(pattern))); code == base.ExitMisuse {
			return base.ExitCode(code)
		}
		if result.Len() > 0 {
			results = append(results, result.Bytes())
		}
	}
	if c.Stdout = stdout; printsList {
		return cmp.Or[error](c.JSON(results, "  "), base.ExitCode(code))
	}
	return base.ExitCode(code)
}
