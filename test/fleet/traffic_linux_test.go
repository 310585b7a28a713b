package fleet

import (
	"os/exec"
	"regexp"
	"strconv"
	"strings"

	"github.com/stretchr/testify/require"
)

// The benchmark measures the traffic of two bystanders. Both run their own jobs. The second worker also belongs to the pool of a
// Leader job that runs every minute.
const plainHost, pooledHost = "batch0045", "web0010"

// meteredHosts has the source address from which each of those workers connects.
var meteredHosts = map[string]string{plainHost: "127.0.0.20", pooledHost: "127.0.0.10"}

// headerBytes is the size of the IPv4 and TCP headers of a packet, with timestamps.
const headerBytes = 52

// These maps give the weights of the counters that ss prints.
var (
	ipBytes       = map[string]float64{"bytes_sent": 1, "bytes_received": 1, "segs_out": headerBytes, "segs_in": headerBytes}
	receivedBytes = map[string]float64{"bytes_received": 1}
)

// counter identifies one counter of a connection.
type counter struct{ localAddress, name string }

var counterPattern = regexp.MustCompile(`\b(\w+):(\d+)\b`)

// meter returns a function that sums up a worker's traffic from now on. It omits the connections that are closed meanwhile.
func (f *fleet) meter(host string) func(weights map[string]float64) float64 {
	before := f.countersOf(host)
	return func(weights map[string]float64) (total float64) {
		for c, value := range f.countersOf(host) {
			total += weights[c.name] * (value - before[c])
		}
		return total
	}
}

func (f *fleet) countersOf(host string) map[counter]float64 {
	sockets, err := exec.Command("ss", "--tcp", "--info", "--numeric", "--oneline", "--no-header", "src", meteredHosts[host]).Output()
	require.NoError(f.b, err, "ss, which is part of iproute2")
	counters := make(map[counter]float64)
	for line := range strings.Lines(string(sockets)) {
		localAddress := strings.Fields(line)[3]
		for _, match := range counterPattern.FindAllStringSubmatch(line, -1) {
			counters[counter{localAddress, match[1]}], err = strconv.ParseFloat(match[2], 64)
			require.NoError(f.b, err)
		}
	}
	require.NotEmpty(f.b, counters, "the connections of %s", host)
	return counters
}
