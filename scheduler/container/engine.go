package container

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/moby/moby/client"
)

var (
	errNoEngine = errors.New("no socket of Docker or Podman was found: mount it, or set DOCKER_HOST")
	errNoAnswer = errors.New("the container engine does not answer")
)

// engineHost returns the address of this account's engine.
func engineHost() (string, error) {
	if host := os.Getenv(client.EnvOverrideHost); host != "" {
		if !strings.HasPrefix(host, "unix://") && !strings.HasPrefix(host, "tcp://") {
			return "", errors.New("DOCKER_HOST must begin with unix:// or tcp://")
		}
		return host, nil
	}
	sockets := []string{"/var/run/docker.sock", "/run/podman/podman.sock"}
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" { // A rootless engine takes precedence.
		sockets = append([]string{filepath.Join(dir, "docker.sock"), filepath.Join(dir, "podman", "podman.sock")}, sockets...)
	}
	for _, socket := range sockets {
		if _, err := os.Stat(socket); err == nil { //nolint:gosec // The agent's own environment names the directory.
			return "unix://" + socket, nil
		}
	}
	return "", errNoEngine
}

// connect returns a client, which the caller must close. It negotiates the version of the API for each client, because the
// engine may have been upgraded.
func connect(ctx context.Context, host string) (*client.Client, error) {
	engine, err := client.New(client.WithTLSClientConfigFromEnv(), client.WithHost(host))
	if err != nil {
		return nil, err
	}
	if _, err := engine.Ping(ctx, client.PingOptions{NegotiateAPIVersion: true}); err != nil {
		engine.Close()
		return nil, fmt.Errorf("the container engine cannot be reached: %w", err)
	}
	return engine, nil
}

// connectDefault is connect for the result of engineHost.
func connectDefault(ctx context.Context) (*client.Client, error) {
	host, err := engineHost()
	if err != nil {
		return nil, err
	}
	return connect(ctx, host)
}

// orNoAnswer replaces the error of a request that has reached its deadline.
func orNoAnswer(err error) error {
	if errors.Is(err, context.DeadlineExceeded) {
		return errNoAnswer
	}
	return err
}
