//go:build unix

package agentsim

import (
	"fmt"
	"path/filepath"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// This file has the mistakes of hosts whose accounts come from a directory.

// useUserCrontab moves the victim's crontab entry to the crontab of a user, and returns the file of that account. The
// job keeps its name.
func (f *fleet) useUserCrontab() (account string) {
	n := f.victim
	user := filepath.Base(crontabFile)
	account = "accounts/" + user
	n.writeText(account, "")
	n.writeText("spool/"+user, fmt.Sprintf("MAILTO=\"\"\nSHELL=%s\n* * * * * 0\n", n.file(programFile)))
	n.write("crontabs.yaml", object{"crontabs": object{"users": n.file("spool")}})
	testutil.Must(f.t, n.reload())
	return account
}

func (f *fleet) reloadDuringOutage() func() {
	f.useUserCrontab()
	f.victim.writeText(outageFile, "")
	testutil.Must(f.t, f.victim.reload())
	return func() { f.victim.remove(outageFile) } // without a reload, so the jobs must have kept their accounts
}

func (f *fleet) restartWithoutCrontabOwner() func() {
	account := f.useUserCrontab()
	f.victim.shutDown()
	f.victim.remove(account)
	f.victim.start()
	return func() { f.useUserCrontab() }
}
