package report

import (
	"errors"
	"net/url"
	"path"
)

const (
	// maxNtfy is how long a message may be, in bytes. The JSON around it may have twice as many.
	maxNtfy = 4096

	// maxTitle is how many characters of a subject become the title of a short message.
	maxTitle = 250
)

// Message priorities range from 1 to 5.
const (
	ntfyDefault = 3
	ntfyHigh    = 4
)

// ntfyMessage publishes JSON to the server's root URL, because titles in headers must be ASCII.
func ntfyMessage(m *message) (httpRequest, error) {
	server, err := url.Parse(m.secrets[0])
	if err != nil || path.Base(server.Path) == "/" || path.Base(server.Path) == "." {
		return httpRequest{}, errors.New("the url has no topic: expected https://ntfy.sh/TOPIC") // without the address
	}
	topic := path.Base(server.Path)
	server.Path, server.RawPath = path.Dir(server.Path), ""
	title, _ := first(m.subject, maxTitle)
	priority, tag := ntfyHigh, "warning"
	if m.report.Success {
		priority, tag = ntfyDefault, "white_check_mark"
	}
	body := fit(m.body, maxNtfy-100, func(body string) bool { return len(body) <= 2*maxNtfy }, func(text string) string {
		return encode(object{"topic": topic, "title": title, "message": text, "priority": priority, "tags": []string{tag}})
	})
	q := httpRequest{url: server.String(), body: body}
	if token := m.secrets[1]; token != "" {
		q.headers = []Header{{"Authorization", "Bearer " + token}}
	}
	return q, nil
}
