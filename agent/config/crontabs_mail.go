package config

import (
	"cmp"
	"strings"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/report"
)

// mailRecipient matches what cron accepts as a recipient: an account or an address. It
// cannot be an option of sendmail or begin a header.
var mailRecipient = lazyRegexp(`^[A-Za-z0-9_][A-Za-z0-9_@!:%+.=-]*$`)

// mail returns the hooks that mail a job's output, or nil. vars is the job's environment.
func (m *machineCrontabs) mail(e crontabEntry, vars *node, as *scheduler.RunAs) *report.Hooks {
	to := vars.str("MAILTO")
	if vars.get("MAILTO") == nil {
		to = as.Login
	}
	if strings.TrimSpace(to) == "" {
		return nil
	}
	mail := &report.CronMail{
		Login: as.Login, Home: as.Home, UID: as.UID, GID: as.GID, Groups: as.Groups,
		ContentType: vars.str("CONTENT_TYPE"), Server: m.mailer,
	}
	for _, name := range []string{"SHELL", "HOME", "PATH", "LOGNAME"} {
		mail.Variables = append(mail.Variables, name+"="+vars.str(name))
	}
	for recipient := range strings.SplitSeq(to, ",") {
		recipient = strings.TrimSpace(recipient)
		if !mailRecipient().MatchString(recipient) {
			m.warn(cmp.Or(e.variables.get("MAILTO"), e.node).pos, "", "MAILTO contains "+quote(recipient)+", which is not an address: the output of this crontab is not mailed",
				"write accounts or addresses, separated by commas")
			return nil
		}
		mail.To = append(mail.To, recipient)
	}
	if from := strings.TrimSpace(vars.str("MAILFROM")); mailRecipient().MatchString(from) {
		mail.From = from
	} else if from != "" {
		m.warn(cmp.Or(e.variables.get("MAILFROM"), e.node).pos, "", "MAILFROM is "+quote(from)+", which is not an address: it is ignored", "write one address")
	}
	return &report.Hooks{CronMail: mail}
}

// defaultMail returns the mail reporter of the defaults, nil if they have none.
func (l *loader) defaultMail(defaults *node) *report.Mail {
	for _, hook := range []string{"onFailure", "onPermanentFailure", "onSuccess"} {
		if r := defaults.get(hook).get("report"); r.get("mail") != nil {
			return reporter(l, r, reportKeys, "defaults."+hook+".report.mail", l.mail)
		}
	}
	return nil
}
