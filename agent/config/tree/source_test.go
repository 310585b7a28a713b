package tree

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSnakeCase(t *testing.T) {
	for name, want := range map[string]string{
		"captureStdout": "capture_stdout", "sessionTTL": "session_ttl", "fromEnvVar": "from_env_var", "env_file": "env_file", "ui": "ui",
		"maxSizeMB": "max_size_mb", "dayOfMonth": "day_of_month", "apiServer": "api_server",
	} {
		assert.Equal(t, want, SnakeCase(name), "snakeCase(%q)", name)
	}
}
