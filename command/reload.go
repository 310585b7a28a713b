package command

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
)

func reloadCommand(c *command) action {
	c.describe("Reload the configuration", "[options]", `
Reloads the agent's configuration and waits for the result. If there are errors,
they are printed and nothing changes. If only the applied jobs have errors, the
host's settings are reloaded and all jobs stay unchanged. Current runs keep
their old definition.

Exit codes: 0 reloaded, 1 invalid configuration or the request failed, 2 invalid
usage.`)
	c.formatFlag()
	return func(ctx context.Context) error {
		status, err := reload(ctx, c)
		failed := status.State != api.ConfigLoaded
		return cmp.Or(c.show(status, err, func() {
			writeProblems(c.Env, config.Warning, status.Warnings)
			if failed {
				writeProblems(c.Env, config.Error, status.Errors)
				c.errorf("reload failed, %s: %s", health.AfterFailedReload(status.SettingsLoaded), count(len(status.Errors), "error"))
			} else {
				c.printf("Reloaded: %s, job set %s\n", count(status.Jobs, "job"), plain(status.JobSetID))
			}
		}), failedIf(failed))
	}
}

// reload asks the agent to reload. The agent also watches its files, so an edit that adds the first token can close the
// API after this command has looked for the owner token. A second attempt then finds that token.
func reload(ctx context.Context, c *command) (api.ConfigStatus, error) {
	status, err := c.client.Reload(ctx)
	response, answered := errors.AsType[*api.Error](err)
	refused := answered && response.StatusCode == http.StatusUnauthorized
	tokenGiven := c.hasToken || c.token != ""
	if !refused || tokenGiven || ownerToken(c.client.Address()) == "" {
		return status, err
	}
	if err := c.connect(ctx); err != nil {
		return status, err
	}
	defer c.disconnect()
	return c.client.Reload(ctx)
}

// writeProblems writes what an agent found in its files, in the form of validate.
func writeProblems(e Env, severity config.Severity, list []api.Problem) {
	for _, p := range list {
		d := config.Diagnostic{Severity: severity, File: p.File, Line: p.Line, Column: p.Column, Job: p.Job, Message: p.Message}
		e.notef("%s", d.Error())
		if p.Source != "" {
			e.notef("  %d | %s", p.Line, p.Source)
		}
		if p.Hint != "" {
			e.notef("  hint: %s", p.Hint)
		}
	}
}
