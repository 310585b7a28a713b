package jobspec

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/report"
)

func TestLargeOutputIsKeptOnlyForMail(t *testing.T) {
	entry := Job{Crontab: &Crontab{}}
	assert.Zero(t, entry.SaveBytes(), "without mail")
	entry.OnSuccess = &report.Hooks{CronMail: &report.CronMail{Server: &report.Mail{}}}
	assert.Equal(t, MailedBytes, entry.SaveBytes(), "with mail")
}
