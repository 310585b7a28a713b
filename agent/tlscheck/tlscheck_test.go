package tlscheck

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/pki"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A clock that is behind must not make a new CA look expired.
func TestAuthorityThatIsNotValidYet(t *testing.T) {
	start := testutil.Time(t, "2030-01-01T00:00:00Z")
	ca, err := pki.NewCA(pki.CAOptions{CommonName: "CA", NotBefore: start, NotAfter: start.AddDate(1, 0, 0)})
	testutil.Must(t, err)
	path := filepath.Join(t.TempDir(), "ca.pem")
	testutil.Must(t, os.WriteFile(path, ca.CertPEM(), 0o600))
	problems := Check(config.TLSStore, config.TLSFiles{CA: path}, start.Add(-time.Hour))
	require.Len(t, problems, 1, "problems")
	assert.Contains(t, problems[0].Message, "not valid before 2030-01-01", "text of the problem")
}
