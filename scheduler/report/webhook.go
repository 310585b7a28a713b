package report

import "strings"

// secrets returns the URL, followed by the header values.
func (hook *Webhook) secrets() []Secret {
	secrets := []Secret{hook.URL}
	for _, h := range hook.Headers {
		_, token, _ := strings.Cut(h.Value, " ") // of Authorization: Bearer token
		secrets = append(secrets, Secret{Value: h.Value}, Secret{Value: token})
	}
	return secrets
}

func (hook *Webhook) prepare(r *Reporter, report *Report, secrets []string) (sender, error) {
	w := report.variables()
	subject, body, err := w.message(nil, nil)
	if err != nil {
		return nil, err
	}
	if text := subject + "\n" + body; hook.Body == nil {
		body = chatMessage(text, report.Node, secrets[0])
	} else {
		w["default_text"] = text
		body, err = w.text(hook.Body, "")
	}
	return r.httpSender(httpRequest{
		method: hook.Method, url: secrets[0], contentType: hook.ContentType, headers: hook.Headers,
		body: body, id: report.ID(), timeout: hook.Timeout,
	}), err
}
