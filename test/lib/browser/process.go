package browser

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"sync"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// shared is the one Chromium of a test process. Each page has a context of its own in it,
// with its own cache, storage and cookies.
var shared process

type process struct {
	once   sync.Once
	ctx    context.Context
	cancel context.CancelFunc
	err    error
}

// Require skips a test where there is no Chromium, and fails it on a CI machine, where
// there must be one. It makes the test a long one.
func Require(tb testing.TB) {
	tb.Helper()
	testutil.Long(tb, "a page has timers, and Chromium needs much CPU time")
	if _, err := executable(); err != nil {
		testutil.Missing(tb, "Debian's package chromium-headless-shell")
	}
}

// executable returns the path of Chromium.
func executable() (string, error) {
	// The headless shell has no windows or toolbars to draw, so it needs much less CPU.
	// Debian's commands are scripts around the programs in /usr/lib.
	for _, name := range []string{"/usr/lib/chromium/chromium-headless-shell", "/usr/lib/chromium/chromium", "chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", errors.New("there is no Chromium")
}

// start starts Chromium unless it runs, and returns its context.
func (p *process) start() (context.Context, error) {
	p.once.Do(func() {
		path, err := executable()
		if err != nil {
			p.err = err
			return
		}
		options := append(chromedp.DefaultExecAllocatorOptions[:],
			chromedp.ExecPath(path),
			chromedp.DisableGPU,
			chromedp.Flag("disable-component-update", true),
			chromedp.Flag("allow-insecure-localhost", true), // for the certificate of a test's own server
			chromedp.Flag("disable-quic", true),
			chromedp.Flag("hide-scrollbars", true),
			chromedp.Flag("font-render-hinting", "none"),
		)
		allocator, stop := chromedp.NewExecAllocator(context.Background(), options...)
		// Ignore protocol events that are newer than the library.
		quiet := func(string, ...any) {}
		ctx, cancel := chromedp.NewContext(allocator, chromedp.WithErrorf(quiet), chromedp.WithLogf(quiet))
		p.cancel = func() { cancel(); stop() }
		if err := chromedp.Do(ctx); err != nil {
			p.cancel()
			p.err = fmt.Errorf("starting %s: %w", path, err)
			return
		}
		p.ctx = ctx
	})
	return p.ctx, p.err
}

// Close ends Chromium if it was started. TestMain calls it when all tests have ended.
func Close() {
	if shared.ctx != nil {
		shared.cancel()
	}
}
