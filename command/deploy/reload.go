package deploy

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
)

// ReloadCommand defines "yacron2 reload".
func ReloadCommand(c *base.Command) base.Action {
	c.Describe("Reload the configuration", "[options]", `
Reloads the agent's configuration and waits for the result. If there are errors,
they are printed and nothing changes. If only the applied jobs have errors, the
host's settings are reloaded and all jobs stay unchanged. Current runs keep
their old definition.

Exit codes: 0 reloaded, 1 invalid configuration or the request failed, 2 invalid
usage.`)
	c.FormatFlag()
	return func(ctx context.Context) error {
		status, err := reload(ctx, c)
		failed := status.State != api.ConfigLoaded
		return cmp.Or(c.Show(status, err, func() {
			writeProblems(c.Env, config.Warning, status.Warnings)
			if failed {
				writeProblems(c.Env, config.Error, status.Errors)
				c.Errorf("reload failed, %s: %s", health.AfterFailedReload(status.SettingsLoaded), render.Count(len(status.Errors), "error"))
			} else {
				c.Printf("Reloaded: %s, job set %s\n", render.Count(status.Jobs, "job"), render.Plain(status.JobSetID))
			}
		}), base.FailedIf(failed))
	}
}

// reload asks the agent to reload. The agent also watches its files, so an edit that adds the first token can close the
// API after this command has looked for the owner token. A second attempt then finds that token.
func reload(ctx context.Context, c *base.Command) (api.ConfigStatus, error) {
	status, err := c.Client.Reload(ctx)
	response, answered := errors.AsType[*api.Error](err)
	refused := answered && response.StatusCode == http.StatusUnauthorized
	tokenGiven := c.HasToken || c.Token != ""
	if !refused || tokenGiven || base.OwnerToken(c.Client.Address()) == "" {
		return status, err
	}
	if err := c.Connect(ctx); err != nil {
		return status, err
	}
	defer c.Disconnect()
	return c.Client.Reload(ctx)
}

// writeProblems writes what an agent found in its files, in the form of validate.
func writeProblems(e base.Env, severity config.Severity, list []api.Problem) {
	for _, p := range list {
		d := config.Diagnostic{Severity: severity, File: p.File, Line: p.Line, Column: p.Column, Job: p.Job, Message: p.Message}
		e.Notef("%s", d.Error())
		if p.Source != "" {
			e.Notef("  %d | %s", p.Line, p.Source)
		}
		if p.Hint != "" {
			e.Notef("  hint: %s", p.Hint)
		}
	}
}
