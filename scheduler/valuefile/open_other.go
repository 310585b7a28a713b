//go:build !unix

package valuefile

import "os"

// open needs no protection against a race, because jobs run as the agent's user on this system.
func open(path string) (*os.File, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errNotRegular
	}
	return os.Open(path)
}
