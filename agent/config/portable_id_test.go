package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPortableIDIgnoresOnlyTheEnvFile(t *testing.T) {
	t.Parallel()
	load := func(keys, variables string) *Config {
		job := oneJob(plainJob + ", parameters: [{name: P, default: x}], " + keys)
		return loadDirectory(t, directoryWith(t, map[string]string{"jobs.yaml": job, "app.env": variables}))
	}
	const keys = "env_file: app.env, environment: {A: 1}"
	want := load("environment: {A: 1}", "").JobSetID
	for _, variables := range []string{"", "A=2\n", "B=1\nP=2\n", "export B=1\n", "export B=$A\n", "B=\"one\nC=two\"\n"} {
		assert.Equal(t, want, load(keys, variables).PortableID, "portable ID with the file %q", variables)
	}
	assert.NotEqual(t, want, load(keys, "B=1\n").JobSetID, "job-set ID with a further variable in the file")
	assert.NotEqual(t, want, load("env_file: app.env, environment: {A: 1, B: 1}", "").PortableID, "portable ID with a further variable in the job")
}
