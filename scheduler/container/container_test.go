package container

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	containers "github.com/moby/moby/api/types/container"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The tests with real engines are in test/containers.

// listed describes a container. replica is "PROJECT/SERVICE/NUMBER", or "".
func listed(name, replica string, state containers.ContainerState) containers.Summary {
	s := containers.Summary{ID: name, Names: []string{"/" + name}, State: state, Labels: map[string]string{}}
	if parts := strings.Split(replica, "/"); len(parts) == 3 {
		s.Labels = map[string]string{projectLabel: parts[0], serviceLabel: parts[1], numberLabel: parts[2]}
	}
	return s
}

func TestResolve(t *testing.T) {
	oneOff := listed("shop-app-run", "shop/app/0", containers.StateRunning)
	oneOff.Labels[oneOffLabel] = "True"
	all := []containers.Summary{
		oneOff,
		listed("shop-app-1", "shop/app/1", containers.StateExited),
		listed("shop-app-10", "shop/app/10", containers.StateRunning),
		listed("shop-app-2", "shop/app/2", containers.StateRunning),
		listed("blog-app-1", "blog/app/1", containers.StateExited),
		listed("shop-cache-1", "shop/cache/1", containers.StateRunning),
		listed("cache", "", containers.StateRunning),
		listed("mail", "shop/mail/1", containers.StateRunning),
		listed("db0123", "", containers.StateRunning),
	}
	for _, c := range []struct{ project, name, want string }{
		{"", "shop/app", "shop-app-2"},
		{"", "shop-app-10", "shop-app-10"},
		{"", "mail", "mail"},
		{"shop", "app", "shop-app-2"},
		{"shop", "cache", "shop-cache-1"},
		{"blog", "mail", "mail"},
		{"blog", "app", "the container app is not running"},
		{"", "app", "the name app is ambiguous: it can mean blog/app or shop/app"},
		{"", "cache", "the name cache is ambiguous: it can mean shop/cache or the container cache"},
		{"", "db", "there is no container or Compose service db"},
	} {
		got, err := catalog{all: all, ownProject: c.project}.resolve(c.name)
		if err != nil {
			got = err.Error()
		}
		assert.Equal(t, c.want, got, "%s in the project %q", c.name, c.project)
	}
}

func TestStateFileSurvivesAnIncompleteLine(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run")
	require.NoError(t, os.WriteFile(path, []byte(`{"request":{"run":"1"}}`+"\n"+`{"signalled":true,"res`), 0o600))
	require.NoError(t, stateFile(path).add(state{Begun: true}))
	got, err := stateFile(path).read()
	require.NoError(t, err)
	assert.Equal(t, state{Request: request{RunID: "1"}, Begun: true}, got)
}

func TestLoginFor(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("DOCKER_CONFIG", dir)
	const config = `{"auths": {"https://index.docker.io/v1/": {"auth": "aHViOmE6Yg=="}, "https://old.example.com": {"auth": "b2xkOmM="}},
		"credHelpers": {"cloud.example.com": "missing-in-test"}}`
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config.json"), []byte(config), 0o600))
	for domain, want := range map[string]string{"docker.io": "hub a:b", "old.example.com": "old c", "other.example.com": " "} {
		login, err := loginFor(t.Context(), domain)
		require.NoError(t, err)
		assert.Equal(t, want, login.Username+" "+login.Password, "login for %s", domain)
	}
	_, err := loginFor(t.Context(), "cloud.example.com")
	assert.ErrorContains(t, err, "docker-credential-missing-in-test")
}
