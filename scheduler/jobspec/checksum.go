package jobspec

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

// Checksum identifies what a job runs: its command, its condition, its cleanup and its files. It shows whether these have changed
// since a run. Everybody who may see a run can read it, so it is short, and it omits the logins of URLs.
func (j *Job) Checksum() uint32 {
	sum := sha256.New()
	for _, command := range []Command{j.Command, j.Condition, j.Cleanup} {
		masked := command.Masked()
		_, _ = fmt.Fprintf(sum, "%q%q", masked.Line, masked.Argv) // A hash returns no errors.
	}
	for _, file := range j.Files.All() {
		_, _ = fmt.Fprintf(sum, "%q%q", file.Name, file.Sum)
	}
	return binary.BigEndian.Uint32(sum.Sum(nil))
}
