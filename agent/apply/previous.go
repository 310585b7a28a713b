package apply

import (
	"errors"
	"fmt"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
)

// This file contains what only version 0.11 needs. The next release can delete it.

// ErrPreviousMember means that a member could not load the files, because it runs version 0.11.
var ErrPreviousMember = errors.New("all members must be upgraded first")

// checkPreviousMembers refuses new keys while a member runs version 0.11. The check on the nodes does not cover a member
// that is down or confined.
func (n *Node) checkPreviousMembers(files *config.Bundle) error {
	const listed = 10
	members := n.cfg.MembersBefore("0.12")
	if len(members) == 0 {
		return nil
	}
	key := files.NewKey()
	if key == "" {
		return nil
	}
	if len(members) > listed {
		members = append(members[:listed], "…")
	}
	return fmt.Errorf("%w: version 0.11 cannot load %s, and runs on %s", ErrPreviousMember, key, strings.Join(members, ", "))
}
