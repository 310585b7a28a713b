package deploy

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

// workflow is the subset of a GitHub workflow or a composite action that the tests need.
type workflow struct {
	Jobs map[string]workflowJob
	Runs workflowJob // of a composite action
}

type workflowJob struct {
	RunsOn      any `yaml:"runs-on"`
	Permissions map[string]string
	Steps       []workflowStep
}

type workflowStep struct{ Uses string }

func readWorkflow(t *testing.T, path string) (w workflow) {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	require.NoError(t, yaml.Unmarshal(text, &w), "parsing %s", path)
	return w
}

func TestActionsArePinned(t *testing.T) {
	for _, pattern := range []string{".github/workflows/*.yml", ".github/actions/*/action.yml", "example/ci/workflow.yml"} {
		paths, err := filepath.Glob(filepath.Join(root, pattern))
		require.NoError(t, err)
		require.NotEmpty(t, paths, "files that match %s", pattern)
		for _, path := range paths {
			w := readWorkflow(t, path)
			steps := w.Runs.Steps
			for _, job := range w.Jobs {
				steps = append(steps, job.Steps...)
			}
			require.NotEmpty(t, steps, "steps of %s", path)
			for _, step := range steps {
				assert.Regexp(t, `^$|^\./|@[0-9a-f]{40}$`, step.Uses, "%s should name the commit of the action", path)
			}
		}
	}
}

func TestReleaseIsAttested(t *testing.T) {
	jobs := readWorkflow(t, filepath.Join(root, ".github/workflows/release.yml")).Jobs
	attests := func(step workflowStep) bool { return strings.HasPrefix(step.Uses, "actions/attest-build-provenance@") }
	for _, name := range []string{"draft", "image"} {
		assert.True(t, slices.ContainsFunc(jobs[name].Steps, attests), "the job %s should attest what it publishes", name)
		for _, permission := range []string{"attestations", "id-token"} {
			assert.Equal(t, "write", jobs[name].Permissions[permission], "the permission %s of the job %s", permission, name)
		}
	}
	assert.Empty(t, jobs["build"].Permissions, "the job that runs the repository's code should not be able to sign")
}

// A pull request can select any label, so only a runner group can keep it away from the signing key.
func TestCIExampleSeparatesRunners(t *testing.T) {
	jobs := readWorkflow(t, filepath.Join(root, "example/ci/workflow.yml")).Jobs
	for _, name := range []string{"plan", "apply"} {
		assert.Equal(t, map[string]any{"group": "yacron2-" + name}, jobs[name].RunsOn, "the runners of the job %s", name)
	}
}
