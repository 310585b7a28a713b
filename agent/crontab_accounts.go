package agent

import (
	"encoding/json"
	"maps"
	"path/filepath"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/internal/readfile"
)

// crontabAccountsFile stores config.Config.CrontabAccounts in the data directory. Without the file, an agent that starts
// during a directory outage would mistake the users' crontabs for leftovers of deleted accounts.
const crontabAccountsFile = "crontab-accounts.json"

// storedCrontabAccounts returns the content of crontabAccountsFile, or nil if the file is missing or damaged.
func storedCrontabAccounts(dataDir string) (accounts map[string]uint32) {
	if dataDir == "" {
		return nil
	}
	data, err := readfile.Regular(filepath.Join(dataDir, crontabAccountsFile), config.MaxFileSize)
	if err != nil || json.Unmarshal(data, &accounts) != nil {
		return nil
	}
	return accounts
}

// storeCrontabAccounts updates crontabAccountsFile if the accounts have changed.
func (b *base) storeCrontabAccounts(cfg *config.Config) {
	if !b.durable() || len(cfg.Crontabs) == 0 || maps.Equal(cfg.CrontabAccounts, storedCrontabAccounts(b.dataInUse)) {
		return
	}
	if err := b.storeJSON(crontabAccountsFile, cfg.CrontabAccounts); err != nil {
		b.log.Warn("cannot store the accounts of the crontabs", "error", err)
	}
}
