package kubernetes

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/yacron2/yacron2/lease"
)

// The values of Config.ClientLibrary. They differ only in whether credential plugins are allowed.
const (
	libraryAuto = "auto"
	libraryHTTP = "http"
	libraryOnly = "library"
)

// Config describes the Lease and how to reach it.
type Config struct {
	Identity lease.Identity
	// HolderIdentity is the name under which this node holds the Lease;
	// Identity.NodeName if empty.
	HolderIdentity string

	LeaseName string
	// LeaseNamespace defaults to the namespace of the pod or of the kubeconfig's context.
	LeaseNamespace string

	// Duration is the lifetime of the Lease without a renewal, in whole seconds. RenewDeadline is
	// the timeout of a renewal, and RetryPeriod the interval between renewals.
	Duration, RenewDeadline, RetryPeriod time.Duration

	// Kubeconfig is a file with credentials; if empty, those of the pod are used.
	Kubeconfig string
	// APIServer replaces the address that the credentials come with.
	APIServer string
	// ClientLibrary is auto, http or library; "" is auto. With http, a kubeconfig that
	// gets its credentials from a plugin is an error.
	ClientLibrary string
	// ConnectTimeout bounds one connection attempt with its TLS handshake; 0 is 10 s.
	ConnectTimeout time.Duration

	Logger hclog.Logger // nil: silent
	// WallClock provides the timestamps in the Lease and the floor of a new one; nil means
	// time.Now.
	WallClock func() time.Time

	// In tests, podFiles replaces the directory of the pod's credentials, and environ replaces os.Getenv.
	podFiles string
	environ  func(string) string
}

// complete applies the defaults and validates the configuration.
func (c *Config) complete() error {
	c.HolderIdentity = cmp.Or(c.HolderIdentity, c.Identity.NodeName)
	c.Logger = cmp.Or(c.Logger, hclog.NewNullLogger())
	if c.WallClock == nil {
		c.WallClock = time.Now
	}
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, 10*time.Second)
	c.ClientLibrary = cmp.Or(c.ClientLibrary, libraryAuto)
	var errs []error
	fail := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if c.Identity.InstanceID == "" || c.HolderIdentity == "" {
		fail("a node name and an instance ID are required")
	}
	if len(validation.IsDNS1123Subdomain(c.LeaseName)) > 0 {
		fail("invalid Lease name %q", c.LeaseName)
	}
	if c.LeaseNamespace != "" && len(validation.IsDNS1123Label(c.LeaseNamespace)) > 0 {
		fail("invalid namespace %q", c.LeaseNamespace)
	}
	if c.RetryPeriod <= 0 || c.RenewDeadline <= c.RetryPeriod || c.Duration <= c.RenewDeadline+c.RetryPeriod {
		fail("the lease duration (%s) must be above the renew deadline (%s) plus the retry period (%s), and the deadline above the period",
			c.Duration, c.RenewDeadline, c.RetryPeriod)
	}
	if c.ConnectTimeout < 0 {
		fail("the connect timeout must be above 0, not %s", c.ConnectTimeout)
	}
	switch c.ClientLibrary {
	case libraryAuto, libraryHTTP, libraryOnly:
	default:
		fail("the client library must be %s, %s or %s, not %q", libraryAuto, libraryHTTP, libraryOnly, c.ClientLibrary)
	}
	if c.APIServer != "" && !strings.HasPrefix(c.APIServer, "https://") {
		fail("the address of the API server must begin with https://")
	}
	return errors.Join(errs...)
}

// minDuration is the shortest configurable lease duration. A record with a shorter one was edited
// by hand, and its holder does not renew it that often.
const minDuration = 4 * time.Second

// Timing returns the Manager's timing. The holder renews, and the other nodes read, once per
// retryPeriod.
func Timing(duration, renewDeadline, retryPeriod time.Duration) lease.Timing {
	return lease.Timing{
		Duration:  duration,
		Floor:     2 * lease.ClockMargin,
		Renew:     retryPeriod,
		Observe:   retryPeriod,
		Retry:     retryPeriod,
		Call:      duration, // a write may wait for several others; each request has a shorter timeout
		RenewCall: renewDeadline,
	}
}
