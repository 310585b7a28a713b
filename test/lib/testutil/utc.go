package testutil

import "os"

// UseUTC puts this process and its children in UTC, so that a crontab without CRON_TZ is valid on every machine.
// Call it from TestMain.
func UseUTC() {
	if err := os.Setenv("TZ", "UTC"); err != nil {
		panic(err)
	}
}
