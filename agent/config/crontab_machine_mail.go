package config

import (
	"cmp"
	"strings"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// mailRecipient matches what cron accepts as a recipient: an account or an address. It
// cannot be an option of sendmail or begin a header.
var mailRecipient = lazyregexp.New(`^[A-Za-z0-9_][A-Za-z0-9_@!:%+.=-]*$`)

// mailHooks returns the hooks that mail a job's output, or nil. vars is the job's environment, and server
// is CronMail.Server.
func (jr *jobReader) mailHooks(e crontab.Entry, vars *tree.Node, as *jobspec.RunAs, server *report.Mail) *report.Hooks {
	to := jr.address(vars, "MAILTO")
	if vars.Get("MAILTO") == nil {
		to = as.Login
	}
	if strings.TrimSpace(to) == "" {
		return nil
	}
	mail := &report.CronMail{
		Login: as.Login, Home: as.Home, UID: as.UID, GID: as.GID, Groups: as.Groups,
		ContentType: vars.Str("CONTENT_TYPE"), TransferEncoding: vars.Str("CONTENT_TRANSFER_ENCODING"),
		Server: server, OnlyNonzeroExit: e.Quiet,
	}
	for _, name := range []string{"SHELL", "HOME", "PATH", "LOGNAME"} {
		if value := vars.Get(name); value != nil {
			mail.Variables = append(mail.Variables, name+"="+value.Text)
		}
	}
	for recipient := range strings.SplitSeq(to, ",") {
		recipient = strings.TrimSpace(recipient)
		if !mailRecipient().MatchString(recipient) {
			shown := recipient
			if to != vars.Str("MAILTO") {
				shown = vars.Str("MAILTO") // the value of a variable may be secret
			}
			jr.Warn(cmp.Or(e.Variables.Get("MAILTO"), e.Node).Pos, "", "MAILTO contains "+diag.Quote(shown)+", which is not an address: the output of this crontab is not mailed",
				"write accounts or addresses, separated by commas")
			return nil
		}
		mail.To = append(mail.To, recipient)
	}
	if from := strings.TrimSpace(jr.address(vars, "MAILFROM")); mailRecipient().MatchString(from) {
		mail.From = from
	} else if from != "" {
		jr.Warn(cmp.Or(e.Variables.Get("MAILFROM"), e.Node).Pos, "", "MAILFROM is "+diag.Quote(vars.Str("MAILFROM"))+", which is not an address: it is ignored", "write one address")
	}
	return &report.Hooks{CronMail: mail}
}

// mailCopiedEntry makes an entry of a crontab among the configuration files mail its output if the crontab sets MAILTO.
// It changes no key of the job, so the job-set ID stays the same.
func (b *jobBuilder) mailCopiedEntry() {
	e, isMailed := b.mailedEntries[b.own.Pos]
	if !isMailed {
		return
	}
	b.job.OnFailure = b.mailHooks(e, e.Variables, cmp.Or(b.job.RunAs, new(jobspec.RunAs)), nil)
	b.job.OnSuccess = b.job.OnFailure
	b.job.KeepStdout = b.job.KeepStdout || b.job.OnFailure != nil
}

// plainReference matches $NAME and ${NAME}.
var plainReference = lazyregexp.New(`\$(?:[A-Za-z_]\w*|\{[A-Za-z_]\w*\})`)

// address returns MAILTO or MAILFROM. cronie expands variables in them, up to 254 bytes. They are the
// job's variables: the agent's may be secret.
func (jr *jobReader) address(vars *tree.Node, name string) string {
	const most = 254
	text := vars.Str(name)
	if jr.host.Debian() || len(text) > most {
		return text
	}
	expanded := plainReference().ReplaceAllStringFunc(text, func(ref string) string {
		value := vars.Str(strings.Trim(ref, "${}"))
		return value[:min(len(value), most+1)]
	})
	if len(expanded) > most {
		return text
	}
	return expanded
}

// defaultMail returns the mail reporter of the defaults, nil if they have none.
func (m *machineCrontabs) defaultMail(defaults *tree.Node) *report.Mail {
	if hook, r := defaultMailReport(defaults); r != nil {
		return m.mail(r, "defaults."+hook+".report.mail")
	}
	return nil
}

// defaultMailReport returns the first hook of the defaults that sends mail, and its report section. That is nil if
// there is no such hook.
func defaultMailReport(defaults *tree.Node) (hook string, section *tree.Node) {
	for _, hook := range []string{"onFailure", "onPermanentFailure", "onSuccess"} {
		if r := defaults.Get(hook).Get("report"); r.Get("mail") != nil {
			return hook, r
		}
	}
	return "", nil
}
