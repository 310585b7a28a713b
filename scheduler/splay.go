package scheduler

import (
	"crypto/sha256"
	"encoding/binary"
	"time"
)

// SplayOn returns how long a node delays the job's scheduled starts. The delay is a whole number of seconds
// below Splay. It depends only on Splay, the job name and the node name, so any node can compute the delay of
// any other node.
func (j *Job) SplayOn(node string) time.Duration {
	seconds := int64(j.Splay / time.Second)
	if seconds <= 0 {
		return 0
	}
	sum := sha256.Sum256([]byte(j.Name + "\x00" + node))
	return time.Duration(int64(binary.BigEndian.Uint32(sum[:]))%seconds) * time.Second
}
