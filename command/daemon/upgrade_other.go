//go:build !linux

package daemon

import (
	"context"
	"io"
	"os"

	"github.com/yacron2/yacron2/internal/version"
)

// Handing running jobs over needs Linux.

var upgradeSignal os.Signal

var runningStatus = "version " + version.Version

func restartSignal() os.Signal { return nil }

func (p *agentProcess) inherit() io.ReadCloser { return nil }

// Upgrade is never called.
func (p *agentProcess) Upgrade(context.Context) error { return nil }
