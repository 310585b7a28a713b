package container

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	containers "github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// The labels that Compose gives to containers.
const (
	projectLabel = "com.docker.compose.project"
	serviceLabel = "com.docker.compose.service"
	numberLabel  = "com.docker.compose.container-number"
	oneOffLabel  = "com.docker.compose.oneoff"
)

var validName = lazyregexp.New(`^([a-z0-9][a-z0-9_-]*/)?[a-zA-Z0-9_.-]+$`)

// IsName reports whether a text has the form of a container's name, of a service, or of PROJECT/SERVICE.
func IsName(text string) bool { return validName().MatchString(text) }

// errAmbiguous is the one error of catalog.resolve that waiting does not cure.
var errAmbiguous = errors.New("is ambiguous")

// catalog lists the containers of an engine.
type catalog struct {
	// all includes stopped containers. Otherwise, a name would refer to the service of a different project while the
	// intended service is being redeployed.
	all        []containers.Summary
	ownProject string // the Compose project of this process, or ""
}

func readCatalog(ctx context.Context, engine *client.Client) (catalog, error) {
	list, err := engine.ContainerList(ctx, client.ContainerListOptions{All: true})
	c := catalog{all: list.Items}
	for _, candidate := range c.all {
		if candidate.ID == ownID() {
			c.ownProject = candidate.Labels[projectLabel]
		}
	}
	return c, err
}

// ownMount matches a line of mountinfo for a file that an engine provides from the directory of a container.
var ownMount = lazyregexp.New(`/([0-9a-f]{64})/\S* /etc/(?:hostname|hosts|resolv\.conf) `)

// ownID returns the ID of the container in which this process runs, or "".
var ownID = sync.OnceValue(func() string {
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // Without /proc, the agent does not know its project.
	if match := ownMount().FindSubmatch(mounts); match != nil {
		return string(match[1])
	}
	return ""
})

// resolve returns the ID of the running container that a job's key container means.
func (c catalog) resolve(name string) (id string, err error) {
	found := c.replicas(c.ownProject + "/" + name)
	if len(found) == 0 {
		found = c.matches(name)
	}
	if len(found) == 0 {
		return "", fmt.Errorf("there is no container or Compose service %s", name)
	}
	var meanings []string
	for _, candidate := range found {
		meanings = append(meanings, cmp.Or(serviceOf(candidate), "the container "+name))
	}
	slices.Sort(meanings)
	if meanings = slices.Compact(meanings); len(meanings) > 1 {
		return "", fmt.Errorf("the name %s %w: it can mean %s", name, errAmbiguous, strings.Join(meanings, " or "))
	}
	running := slices.DeleteFunc(found, func(s containers.Summary) bool { return s.State != containers.StateRunning })
	if len(running) == 0 {
		return "", fmt.Errorf("the container %s is not running", name)
	}
	return slices.MinFunc(running, func(a, b containers.Summary) int { return cmp.Compare(numberOf(a), numberOf(b)) }).ID, nil
}

// replicas returns the containers of PROJECT/SERVICE.
func (c catalog) replicas(service string) []containers.Summary {
	return slices.DeleteFunc(slices.Clone(c.all), func(s containers.Summary) bool { return serviceOf(s) != service })
}

// matches returns the containers that a name can mean. It does not ask the engine, which would also accept the beginning of an
// ID, such as "db".
func (c catalog) matches(name string) (found []containers.Summary) {
	for _, s := range c.all {
		service := serviceOf(s)
		if service == name || strings.HasSuffix(service, "/"+name) || slices.Contains(s.Names, "/"+name) {
			found = append(found, s)
		}
	}
	return found
}

// serviceOf returns PROJECT/SERVICE, or "" if the container is not a replica of a service.
func serviceOf(s containers.Summary) string {
	if s.Labels[serviceLabel] == "" || strings.EqualFold(s.Labels[oneOffLabel], "true") {
		return ""
	}
	return s.Labels[projectLabel] + "/" + s.Labels[serviceLabel]
}

func numberOf(s containers.Summary) int {
	number, _ := strconv.Atoi(s.Labels[numberLabel]) // Other containers count as 0.
	return number
}

// surveyLimit is how long a hung engine can delay the check of a node's readiness.
const surveyLimit = 2 * time.Second

// Survey finds out which jobs cannot start on this node. It asks the engine once, at the first call. The zero value is ready
// for use.
type Survey struct {
	asked   bool
	catalog catalog
	err     error
}

// Obstacle returns why a job with the given key container cannot start, or "". name is "" for a job with an image.
func (s *Survey) Obstacle(name string) string {
	if !s.asked {
		s.asked, s.err = true, s.ask()
	}
	err := s.err
	if err == nil && name != "" {
		_, err = s.catalog.resolve(name)
	}
	if err != nil {
		return orNoAnswer(err).Error()
	}
	return ""
}

func (s *Survey) ask() error {
	ctx, cancel := context.WithTimeout(context.Background(), surveyLimit)
	defer cancel()
	engine, err := connectDefault(ctx)
	if err != nil {
		return err
	}
	defer engine.Close()
	s.catalog, err = readCatalog(ctx, engine)
	return err
}
