package agent

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A chain with two schedules stays idle on excepted dates, and runs once the file has changed.
func TestExceptFileIsReloaded(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "holidays.txt")
	write := func(text string) {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("2020-01-01..2098-12-31\n")
	a := startAgent(t, `
jobs:
  - {name: first, command: "true", schedule: ["*/2 * * * * * *", "1/2 * * * * * *"], except: '`+file+`'}
  - {name: second, command: "true", after: [first]}
`, "")
	why, err := a.client.Why(t.Context(), "first", time.Time{})
	require.NoError(t, err)
	require.Equal(t, "except", why.Now.Code, "code for a firing that is due now")
	require.Empty(t, why.Runs, "runs on an excepted day")

	why, err = a.client.Why(t.Context(), "second", time.Date(2020, 5, 1, 0, 0, 0, 0, time.UTC))
	require.NoError(t, err)
	require.Len(t, why.Decisions, 1, "decisions about a past firing")
	require.Equal(t, "except", why.Decisions[0].Code, "code for a past firing")

	write("2098-12-31\n")
	testutil.Await(t, "the chain has run", func() bool {
		why, err := a.client.Why(t.Context(), "second", time.Time{})
		return err == nil && len(why.Runs) > 0
	})
}
