package config

import (
	"strings"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/report"
)

// mailRecipient matches what cron accepts as a recipient: an account or an address. It
// cannot be an option of sendmail or begin a header.
var mailRecipient = lazyRegexp(`^[A-Za-z0-9_][A-Za-z0-9_@!:%+.=-]*$`)

// mail returns where the output of a job is mailed to, nil for nowhere. entry is the job as
// its crontab has it.
func (m *machineCrontabs) mail(entry *node, vars variables, job *scheduler.Job) *report.Hooks {
	to := vars.get("MAILTO")
	if vars.index("MAILTO") < 0 {
		to = job.RunAs.Login
	}
	if strings.TrimSpace(to) == "" {
		return nil
	}
	mail := &report.CronMail{
		Login: job.RunAs.Login, Home: job.RunAs.Home, UID: job.RunAs.UID, GID: job.RunAs.GID, Groups: job.RunAs.Groups,
		ContentType: vars.get("CONTENT_TYPE"), Server: m.mailer,
	}
	for _, name := range []string{"SHELL", "HOME", "PATH", "LOGNAME"} {
		mail.Variables = append(mail.Variables, name+"="+vars.get(name))
	}
	for recipient := range strings.SplitSeq(to, ",") {
		recipient = strings.TrimSpace(recipient)
		if !mailRecipient().MatchString(recipient) {
			m.warn(placeOf(entry, "MAILTO"), "", "MAILTO contains "+quote(recipient)+", which is not an address: the output of this crontab is not mailed",
				"write accounts or addresses, separated by commas")
			return nil
		}
		mail.To = append(mail.To, recipient)
	}
	if from := strings.TrimSpace(vars.get("MAILFROM")); mailRecipient().MatchString(from) {
		mail.From = from
	} else if from != "" {
		m.warn(placeOf(entry, "MAILFROM"), "", "MAILFROM is "+quote(from)+", which is not an address: it is ignored", "write one address")
	}
	return &report.Hooks{CronMail: mail}
}

// placeOf returns where a crontab sets a variable for an entry.
func placeOf(entry *node, variable string) pos {
	if list := entry.get("environment"); list != nil {
		for _, item := range list.items {
			if item.get("key").text == variable {
				return item.get("value").pos
			}
		}
	}
	return entry.pos
}

// defaultMail returns the mail reporter of the defaults, nil if they have none.
func (l *loader) defaultMail(defaults *node) *report.Mail {
	for _, hook := range []string{"onFailure", "onPermanentFailure", "onSuccess"} {
		if n := defaults.get(hook).get("report").get("mail"); n != nil {
			return l.mail("defaults."+hook+".report.mail", n)
		}
	}
	return nil
}
