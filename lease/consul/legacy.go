package consul

import "github.com/yacron2/yacron2/lease"

// legacyKeys returns the keys that versions before 0.3 use with a leader record. Those versions read everything below
// KEY/ at each poll, so large data is stored outside that prefix.
func legacyKeys(record string) lease.LegacyKeys {
	return lease.LegacyKeys{Claims: record + "-claims/", Running: record + "/running/", Floor: record + "/floor"}
}
