package container

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/distribution/reference"
	"github.com/moby/moby/api/pkg/authconfig"
	"github.com/moby/moby/api/types/registry"
	"github.com/moby/moby/client"
)

// CheckImage returns what is wrong with the name of an image, or nil.
func CheckImage(name string) error {
	_, err := reference.ParseNormalizedNamed(name)
	return err
}

// provideImage pulls the job's image if it is missing, and returns the image's variables.
func (h *helper) provideImage(ctx context.Context) (env []string, err error) {
	name := h.Request.Image
	image, err := h.engine.ImageInspect(ctx, name)
	if errdefs.IsNotFound(err) {
		h.announce("pulling the image " + name)
		if err := h.pull(ctx, name); err != nil {
			return nil, fmt.Errorf("the image %s cannot be pulled: %w", name, err)
		}
		image, err = h.engine.ImageInspect(ctx, name)
	}
	if err != nil || image.Config == nil {
		return nil, err
	}
	return image.Config.Env, nil
}

func (h *helper) pull(ctx context.Context, name string) error {
	named, err := reference.ParseNormalizedNamed(name)
	if err != nil {
		return err
	}
	login, err := loginFor(ctx, reference.Domain(named))
	if err != nil {
		return err
	}
	var options client.ImagePullOptions
	if login != (registry.AuthConfig{}) {
		options.RegistryAuth, _ = authconfig.Encode(login) // Encoding text cannot fail.
	}
	progress, err := h.engine.ImagePull(ctx, name, options)
	if err != nil {
		return err
	}
	defer progress.Close()
	return progress.Wait(ctx)
}

// dockerConfig is the part of Docker's config.json that "docker login" writes.
type dockerConfig struct {
	Auths       map[string]registry.AuthConfig
	CredsStore  string
	CredHelpers map[string]string
}

// loginFor returns the account's credentials for a registry, or the zero value. Podman then uses its own credentials.
func loginFor(ctx context.Context, domain string) (login registry.AuthConfig, err error) {
	home, _ := os.UserHomeDir() // Only root's service usually lacks HOME.
	file := filepath.Join(cmp.Or(os.Getenv("DOCKER_CONFIG"), filepath.Join(cmp.Or(home, "/root"), ".docker")), "config.json")
	text, err := os.ReadFile(file) //nolint:gosec // the account's own setting
	if errors.Is(err, fs.ErrNotExist) {
		return login, nil
	}
	if err != nil {
		return login, err
	}
	var config dockerConfig
	if json.Unmarshal(text, &config) != nil { // The error could quote a secret.
		return login, fmt.Errorf("%s is not valid JSON", file)
	}

	server := serverOf(domain)
	if program := cmp.Or(config.CredHelpers[server], config.CredHelpers[domain], config.CredsStore); program != "" {
		return loginFromProgram(ctx, "docker-credential-"+program, server)
	}
	for address, stored := range config.Auths {
		if serverOf(address) != server {
			continue
		}
		if pair, _ := base64.StdEncoding.DecodeString(stored.Auth); len(pair) > 0 { // The registry rejects a damaged value.
			stored.Username, stored.Password, _ = strings.Cut(string(pair), ":")
		}
		stored.Auth, stored.ServerAddress = "", server
		return stored, nil
	}
	return login, nil
}

// serverOf returns the name under which Docker stores the credentials for a registry's domain or URL.
func serverOf(address string) string {
	if u, err := url.Parse(address); err == nil && u.Host != "" {
		address = u.Host
	}
	switch address {
	case "docker.io", "index.docker.io", "registry-1.docker.io":
		return "https://index.docker.io/v1/"
	}
	return address
}

// loginFromProgram asks one of Docker's credential helpers.
func loginFromProgram(ctx context.Context, program, server string) (login registry.AuthConfig, err error) {
	cmd := exec.CommandContext(ctx, program, "get")
	cmd.Stdin = strings.NewReader(server)
	output, err := cmd.Output()
	if err != nil && strings.Contains(string(output), "credentials not found") {
		return login, nil
	}
	if err != nil {
		return login, fmt.Errorf("%s: %w", program, err)
	}
	var answer struct{ Username, Secret string }
	if json.Unmarshal(output, &answer) != nil {
		return login, fmt.Errorf("the answer of %s is not valid JSON", program)
	}
	if answer.Username == "<token>" {
		return registry.AuthConfig{ServerAddress: server, IdentityToken: answer.Secret}, nil
	}
	return registry.AuthConfig{ServerAddress: server, Username: answer.Username, Password: answer.Secret}, nil
}
