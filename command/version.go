package command

import (
	"context"

	"github.com/yacron2/yacron2/internal/version"
)

// versionCommand prints the version of this binary.
type versionCommand struct{ Meta }

func (c *versionCommand) about() (synopsis, usage, text string) {
	return "Print the version of this program", "", "Prints the version number. Needs no configuration or agent."
}

func (c *versionCommand) run(ctx context.Context) error {
	c.printf("%s\n", version.Version)
	return nil
}
