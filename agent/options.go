package agent

import (
	"io"
	"net/http"
	"time"
)

// Options are the options of the command line. They override the configuration; zero values do
// not.
type Options struct {
	// ConfigDirs and ConfigFiles are read in this order and form one configuration.
	ConfigDirs  []string
	ConfigFiles []string
	// Dev runs a built-in single-node configuration instead of files.
	Dev bool

	DataDir   string // "": everything in memory, unless the configuration says otherwise
	LogLevel  string // trace, debug, info, warn or error
	LogFormat string // text or json
	NodeName  string // "": the configured name, else the host name

	// Stdout receives the output of jobs, Stderr the log and the jobs' errors; nil
	// means those of this process.
	Stdout, Stderr io.Writer

	// ProcessMetrics adds the metrics that libraries such as memberlist count for the whole
	// process. Only one agent of a process can have them.
	ProcessMetrics bool

	// For tests:
	now        func() time.Time                // wall clock that peers see; nil: the real one
	wrapAPI    func(http.Handler) http.Handler // nil: none
	maxStreams int                             // event streams that may be open; 0: the default
}
