package deploy

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

// compose is the subset of the compose format that this project uses.
type compose struct {
	Name     string              `yaml:"name"`
	Services map[string]*service `yaml:"services"`
	Volumes  map[string]any      `yaml:"volumes"`

	dir string // of the file
}

// service is a service of a compose file. Unknown keys are errors, so that the test ignores no setting.
type service struct {
	Build       *build               `yaml:"build"`
	Image       string               `yaml:"image"`
	Entrypoint  []string             `yaml:"entrypoint"`
	Command     []string             `yaml:"command"`
	Environment map[string]string    `yaml:"environment"`
	Volumes     []string             `yaml:"volumes"`
	Ports       []string             `yaml:"ports"`
	Hostname    string               `yaml:"hostname"`
	DependsOn   any                  `yaml:"depends_on"`
	Healthcheck map[string]any       `yaml:"healthcheck"`
	Grace       string               `yaml:"stop_grace_period"`
	Unknown     map[string]yaml.Node `yaml:",inline"`
}

// build says how the image of a service is made.
type build struct {
	Context string            `yaml:"context"`
	Args    map[string]string `yaml:"args"`
}

// readCompose reads a compose file of the repository and interpolates the variables.
func readCompose(t *testing.T, name string, variables map[string]string) *compose {
	t.Helper()
	path, err := filepath.Abs(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	c := &compose{dir: filepath.Dir(path)}
	require.NoError(t, yaml.Unmarshal([]byte(interpolate(string(text), variables)), c), "parsing %s", name)
	for s, service := range c.Services {
		for key := range service.Unknown {
			t.Errorf("%s: the test does not support %s.%s", name, s, key)
		}
		if b := service.Build; b != nil {
			if _, err := os.Stat(filepath.Join(c.dir, b.Context, "Dockerfile")); err != nil {
				t.Errorf("%s: %s has no Dockerfile: %v", name, s, err)
			}
			if service.Image != "" {
				t.Errorf("%s: %s names its image, but parallel builds of one name fail on some versions of Docker", name, s)
			}
			if b.Args["PROGRAM"] != "source" {
				t.Errorf("%s: %s needs a program that was built before", name, s)
			}
		}
		for _, v := range service.Volumes {
			c.volume(t, v)
		}
	}
	if len(c.Services) == 0 {
		t.Fatalf("%s has no services", name)
	}
	return c
}

var variable = regexp.MustCompile(`\$\$|\$\{(\w+)(?::-([^}]*))?\}`)

// interpolate replaces variables as compose does.
func interpolate(text string, variables map[string]string) string {
	return variable.ReplaceAllStringFunc(text, func(found string) string {
		if found == "$$" {
			return "$"
		}
		m := variable.FindStringSubmatch(found)
		if value := variables[m[1]]; value != "" {
			return value
		}
		return m[2]
	})
}

// volume is a bind mount from the repository or a named volume.
type volume struct {
	file, name, to string
	readOnly       bool
}

func (c *compose) volume(t *testing.T, text string) volume {
	t.Helper()
	require.Regexp(t, `^[^:]*:[^:]*(:ro)?$`, text, "a volume should be SOURCE:TARGET or SOURCE:TARGET:ro")
	parts := strings.Split(text, ":")
	v := volume{to: parts[1], readOnly: len(parts) == 3}
	if parts[0] == "/var/run/docker.sock" { // It belongs to the host.
		return v
	}
	if !strings.HasPrefix(parts[0], ".") {
		if _, known := c.Volumes[parts[0]]; !known {
			t.Fatalf("volume %q is not declared", text)
		}
		v.name = parts[0]
		return v
	}
	v.file = filepath.Join(c.dir, parts[0])
	if _, err := os.Stat(v.file); err != nil {
		t.Fatal(err)
	}
	return v
}

// dependencies returns the services that must complete successfully before this one starts.
func (s *service) dependencies() []string {
	var names []string
	conditions, _ := s.DependsOn.(map[string]any)
	for name, how := range conditions {
		if fmt.Sprint(how) == fmt.Sprint(map[string]any{"condition": "service_completed_successfully"}) {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// image holds the Dockerfile's settings for starting a container.
type image struct{ entrypoint, command, healthcheck []string }

var instruction = regexp.MustCompile(`(?m)^(ENTRYPOINT|CMD|HEALTHCHECK) .*?(\[.*\])$`)

func readImage(t *testing.T) image {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "Dockerfile"))
	if err != nil {
		t.Fatal(err)
	}
	var i image
	for _, m := range instruction.FindAllSubmatch(text, -1) {
		var words []string
		require.NoError(t, json.Unmarshal(m[2], &words), "parsing %s", m[0])
		switch string(m[1]) {
		case "ENTRYPOINT":
			i.entrypoint = words
		case "CMD":
			i.command = words
		case "HEALTHCHECK":
			i.healthcheck = words
		}
	}
	require.NotNil(t, i.entrypoint, "ENTRYPOINT of the Dockerfile")
	require.NotNil(t, i.command, "CMD of the Dockerfile")
	require.NotNil(t, i.healthcheck, "HEALTHCHECK of the Dockerfile")
	return i
}

// commandLine returns the command line of a service.
func (s *service) commandLine(i image) []string {
	switch {
	case s.Build == nil:
		return s.Command
	case s.Entrypoint != nil:
		return append(slices.Clone(s.Entrypoint), s.Command...)
	case s.Command != nil:
		return append(slices.Clone(i.entrypoint), s.Command...)
	}
	return append(slices.Clone(i.entrypoint), i.command...)
}

// The build context is sufficient to compile the program.
func TestBuildContext(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, ".dockerignore"))
	if err != nil {
		t.Fatal(err)
	}
	visible := strings.Split(string(text), "\n")
	cmd := exec.Command("go", "list", "-deps", "-f", "{{if not .Standard}}{{if .Module.Main}}{{.ImportPath}}{{end}}{{end}}", ".")
	cmd.Dir = root
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	packages := strings.Fields(string(out))
	if len(packages) < 10 {
		t.Fatalf("the program consists of %q", packages)
	}
	for _, path := range packages {
		folder := strings.Split(path, "/")
		if len(folder) > 3 && !slices.Contains(visible, "!"+folder[3]) {
			t.Errorf(".dockerignore hides %s", path)
		}
	}
}

func TestInterpolate(t *testing.T) {
	for text, want := range map[string]string{
		"$$node": "$node", "${A:-x}": "1", "${B:-x y}": "x y", "${B}": "", "$A": "$A", "a$$${A}": "a$1",
	} {
		if got := interpolate(text, map[string]string{"A": "1"}); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}
