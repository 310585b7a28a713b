package report

import (
	"slices"
	"strings"
	"time"
)

// Hooks configures where a result is reported. Reporters that are nil or lack a required setting are
// skipped.
type Hooks struct {
	// URLs are receivers whose service follows from the URL, which is read at each delivery.
	URLs []Secret

	Mail    *Mail
	Sentry  *Sentry
	Shell   *Shell
	Webhook *Webhook

	Slack     *Chat
	Teams     *Chat
	Discord   *Chat
	Ntfy      *Ntfy
	PagerDuty *PagerDuty

	// Group is the batching window: after a report, further reports to the same receivers within this time
	// are sent as one list. 0 disables batching.
	Group time.Duration

	// These two are not keys of a report block. They configure a job's Healthchecks pings and the mail of
	// this machine's crontabs.
	Healthchecks *Healthchecks
	CronMail     *CronMail

	// AccountMail mails the report to the agent's own account through sendmail. It is the default receiver of OnProblem.
	AccountMail bool
}

// NotifiesPeople reports whether the hooks have a receiver other than a shell command, which may only clean up. h may be nil.
func (h *Hooks) NotifiesPeople() bool {
	return slices.ContainsFunc(h.deliveries(""), func(d delivery) bool { return d.kind != shellName })
}

// NamesStdout reports whether a template or a command of the hooks may read standard output. Other hooks do not need
// Report.StoredStdout, which would take up room in the queues. h may be nil.
func (h *Hooks) NamesStdout() bool {
	if h == nil {
		return false
	}
	var templates []*string
	if h.Mail != nil {
		templates = append(templates, h.Mail.Subject, h.Mail.Body)
	}
	if h.Webhook != nil {
		templates = append(templates, h.Webhook.Body)
	}
	if h.Sentry != nil {
		templates = append(templates, h.Sentry.Body, new(strings.Join(h.Sentry.Fingerprint, " ")))
	}
	namesStdout := func(template *string) bool { return template != nil && strings.Contains(*template, "stdout") }
	return h.Shell != nil || slices.ContainsFunc(templates, namesStdout)
}

// Mail sends one message over SMTP.
type Mail struct {
	From          string // one address
	To            string // addresses, separated by commas; see ParseAddresses
	SMTPHost      string // name or IP address; "" is localhost
	SMTPPort      int    // 1 to 65535
	TLS           bool   // TLS from the first byte
	StartTLS      bool   // demand STARTTLS
	ValidateCerts bool   // check the server's certificate
	// ValidateAlways extends ValidateCerts to connections that are encrypted only because
	// the server offers it, and over which no password is sent.
	ValidateAlways bool
	Username       string // "" sends without login
	Password       Secret
	HTML           bool    // send Body as HTML; the default one is escaped
	Subject        *string // template; nil is the default one
	Body           *string // template; nil is the default one. If it renders blank, successes are not mailed
}

// Sentry sends one event.
type Sentry struct {
	DSN             Secret
	Body            *string  // template; nil is the default one
	Fingerprint     []string // templates; nil is the default: product, host, job
	Level           string   // fatal, error, warning, info or debug
	OwnLevel        bool     // Level was configured, so it also applies to the recoveries of OnProblem
	Environment     string
	Extra           []Extra // added to the standard values; sorted by key
	MaxStringLength int     // characters, > 0
}

// Extra is one extra value of an event.
type Extra struct {
	Key   string
	Value any // string, int64 or bool
}

// Shell runs a command. Exactly one of Line and Argv is set.
type Shell struct {
	Line  string // for Shell -c
	Argv  []string
	Shell string // "" is the platform's default shell
}

// Webhook sends one HTTP request.
type Webhook struct {
	URL         Secret
	Method      string
	ContentType string
	Headers     []Header // in order of their names; they override ContentType
	Body        *string  // template; nil is the default one
	Timeout     time.Duration
}

// Chat posts to a channel of Slack, Microsoft Teams or Discord.
type Chat struct {
	URL Secret // of an incoming webhook
}

// Ntfy publishes to a topic of an ntfy server.
type Ntfy struct {
	URL   Secret // of the topic
	Token Secret // access token; not set for topics that need none
}

// PagerDuty opens an alert after a failure, and resolves it after a success.
type PagerDuty struct {
	IntegrationKey Secret // of a service, for the Events API v2
	Severity       string // critical, error, warning or info
	URL            string // of the Events API; accounts in the EU use a different URL
}

// Header is one HTTP header. Its value may be a secret.
type Header struct{ Name, Value string }

// Statsd sends start and end of every run to a statsd server, by UDP.
type Statsd struct {
	Prefix string // used as it is, followed by a dot
	Host   string
	Port   int // 1 to 65535
}
