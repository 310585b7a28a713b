package status

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
)

func TestStatusNamesAnEnvFileThatDiffers(t *testing.T) {
	migrate := api.ChangedJob{Job: "migrate", Keys: []string{"environment"}, EnvFile: "/srv/app/.env"}
	differences := []api.Differences{{Node: "b", Changed: []api.ChangedJob{migrate}}, {Node: "c", Changed: []api.ChangedJob{migrate}}}
	assert.Contains(t, envFileAdvice(differences), "these jobs: migrate (env_file /srv/app/.env). ", "advice")

	for name, other := range map[string]api.Differences{
		"missing job":  {Missing: []string{"backup"}},
		"no env_file":  {Changed: []api.ChangedJob{{Job: "backup", Keys: []string{"environment"}}}},
		"a second key": {Changed: []api.ChangedJob{{Job: "migrate", Keys: []string{"command", "environment"}, EnvFile: "/srv/app/.env"}}},
	} {
		assert.Empty(t, envFileAdvice([]api.Differences{differences[0], other}), "advice with %s", name)
	}
}
