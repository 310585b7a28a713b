package report

import (
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// URLError says why an entry of Hooks.URLs cannot be used. It never quotes the URL.
type URLError struct{ Reason, Hint string }

func (e *URLError) Error() string { return e.Reason + " (" + e.Hint + ")" }

// CheckURL returns a *URLError if reports cannot be sent to an entry of Hooks.URLs. It sends nothing.
func CheckURL(address string) error {
	_, err := receiverAt(address)
	return err
}

// urlDelivery returns the delivery to the entry of Hooks.URLs with an index. The index is part of the kind, because the
// cluster records by kind which receivers have accepted a message.
func urlDelivery(index int, source Secret) delivery {
	return delivery{
		kind:        "urls[" + strconv.Itoa(index) + "]",
		queueKey:    source.key(),
		group:       source.key(),
		concurrency: 1, // A login to Matrix ends the previous session.
		sources:     []Secret{source},
		prepare:     prepareForURL,
	}
}

// prepareForURL chooses the service by the URL that has just been read.
func prepareForURL(o *outgoing) (sender, error) {
	receiver, err := receiverAt(o.secrets[0])
	if err != nil {
		return nil, err
	}
	own, err := resolveSecrets(receiver.sources)
	if err != nil {
		return nil, err
	}
	o.secrets = append(own, o.secrets...) // A receiver expects its own secrets first.
	return receiver.prepare(o)
}

// receiverAt returns the receiver that a URL names. Only its sources and prepare are used.
func receiverAt(address string) (delivery, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme == "" || u.Opaque != "" {
		return delivery{}, &URLError{"this is not a valid URL", "write one URL, such as https://ntfy.sh/TOPIC, and percent-encode special characters in a password"}
	}
	if u.Scheme == "http" || u.Scheme == "https" {
		return receiverByHost(u)
	}
	scheme, isKnown := schemes[u.Scheme]
	if !isKnown {
		names := strings.Join(slices.Sorted(maps.Keys(schemes)), ", ")
		return delivery{}, &URLError{"the scheme of this URL is not supported", "the schemes are https, " + names}
	}
	return scheme.receiverAt(u)
}

// receiverByHost recognises the public services that have a receiver of their own.
func receiverByHost(u *url.URL) (delivery, error) {
	source := Secret{Value: u.String()}
	host := strings.ToLower(u.Hostname())
	hasPath := strings.Trim(u.Path, "/") != ""
	switch {
	case host == "hooks.slack.com" && hasPath:
		return service("slack", slackMessage, source), nil
	case discordHost().MatchString(source.Value) && strings.Contains(u.Path, "/webhooks/"):
		return service("discord", discordMessage, source), nil
	case host == "ntfy.sh" && hasPath:
		return service("ntfy", ntfyMessage, source, Secret{}), nil
	}
	return delivery{}, &URLError{
		"this URL is not a webhook of Slack or Discord, or a topic on ntfy.sh",
		"name the receiver, as in notify: {webhook: URL}; the other names are slack, teams, discord and ntfy",
	}
}
