//go:build unix

package agentsim

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
)

// openCodes returns the codes of the problems that onProblem has open.
func (f *fleet) openCodes() (codes []string) {
	for _, p := range f.sentProblems() {
		codes = append(codes, p.Code)
	}
	return codes
}

func TestHolidayFileThatHasEndedIsReported(t *testing.T) {
	term := newTerminal(t)
	inPlaces(t, "single voter", func(f *fleet) {
		setHolidays := func(dates string) {
			for _, n := range f.hosts {
				n.writeText("holidays.txt", dates)
			}
			f.setOnlyJob(object{"schedule": "0 6 * * *", "command": "0", "except": []string{"holidays.txt"}})
			sleep(3 * time.Minute)
		}
		year := time.Now().Year()
		setHolidays(fmt.Sprintf("%d-05-01\n", year-1))
		require.Equal(f.t, []string{api.CodeDatesEnd}, f.openCodes(), "open problems")
		status := term.run(f.victim, "yacron2 status")
		require.Contains(f.t, status.output, "holidays.txt", "output of status")
		require.Zero(f.t, status.code, "exit code of status")

		setHolidays(fmt.Sprintf("%d-05-01\n%d-05-01\n", year-1, year))
		require.Empty(f.t, f.openCodes(), "open problems after the file was extended")
		setHolidays(fmt.Sprintf("%d-05-01\n*-12-25\n", year-1))
		require.Empty(f.t, f.openCodes(), "open problems with a recurring date")
	})
}

func TestReusableTokenIsReportedUntilItIsReplaced(t *testing.T) {
	inPlaces(t, "voter", func(f *fleet) {
		invite := func() {
			f.victim.mustPost("/cluster/invite", api.InviteRequest{Name: "web-*", Reusable: true, Confined: true, TTL: (15 * day).Seconds()})
			sleep(10 * time.Minute)
		}
		f.setOnlyJob(object{"schedule": notDue, "command": "0"})
		invite()
		require.Empty(f.t, f.openCodes(), "open problems with a new token")

		for _, n := range f.hosts {
			n.shutDown()
		}
		sleep(16 * day)
		for _, n := range f.hosts {
			n.start()
		}
		sleep(10 * time.Minute)
		require.Equal(f.t, []string{api.CodeTokenExpires}, f.openCodes(), "open problems after the token has expired")

		invite()
		require.Empty(f.t, f.openCodes(), "open problems after the token was replaced")
	})
}
