package fleet

import (
	"os/exec"
	"regexp"
	"strconv"

	"github.com/stretchr/testify/require"
)

// The benchmark measures the traffic of two bystanders. Both run their own jobs. The second worker also belongs to the pool of a
// Leader job that runs every minute.
const plainHost, pooledHost = "batch0045", "web0010"

// meteredHosts has the source address from which each of those workers connects.
var meteredHosts = map[string]string{plainHost: "127.0.0.20", pooledHost: "127.0.0.10"}

// headerBytes is the size of the IPv4 and TCP headers of a packet, with timestamps.
const headerBytes = 52

var socketCounter = regexp.MustCompile(`\b(bytes_sent|bytes_received|segs_out|segs_in):(\d+)`)

// trafficOf returns the IP bytes that a worker has sent and received over its open connections.
func (f *fleet) trafficOf(host string) (total int64) {
	sockets, err := exec.Command("ss", "--tcp", "--info", "--numeric", "src", meteredHosts[host]).Output()
	require.NoError(f.b, err, "ss, which is part of iproute2")
	for _, counter := range socketCounter.FindAllStringSubmatch(string(sockets), -1) {
		n, err := strconv.ParseInt(counter[2], 10, 64)
		require.NoError(f.b, err)
		if name := counter[1]; name == "segs_out" || name == "segs_in" {
			n *= headerBytes
		}
		total += n
	}
	require.NotZero(f.b, total, "the traffic of %s", host)
	return total
}
