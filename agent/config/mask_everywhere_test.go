package config

import (
	"strings"
	"testing"
)

// No message contains a malformed value of a secret key.
func TestSecretsEverywhere(t *testing.T) {
	const job = "jobs:\n  - name: a\n    command: x\n    schedule: '@daily'\n"
	const report = job + "    onFailure:\n      report:\n        "
	const web = "web:\n  listen: ['unix:///x']\n  "
	places := map[string]string{ // text before the key: the indentation of its line
		job + "    environment":                               "    ",
		report + "sentry:\n          dsn":                     "          ",
		report + "webhook:\n          url":                    "          ",
		report + "webhook:\n          headers":                "          ",
		report + "mail:\n          password":                  "          ",
		web + "authToken":                                     "  ",
		web + "authTokens":                                    "  ",
		web + "tokens":                                        "  ",
		web + "headers":                                       "  ",
		"cluster:\n  backend: consul\n  consul:\n    token":   "    ",
		"cluster:\n  backend: etcd\n  etcd:\n    password":    "    ",
		"jobs:\n  a b:\n    env":                              "    ",
		"defaults:\n  environment":                            "  ",
		"defaults:\n  onMiss: {report: {webhook: {}}}\n  env": "  ",
	}
	values := []string{
		"S", "{S}", "{S: }", "{S: x}", "{S: [x]}", "{A S}", "{A S: x}", "{Authorization Bearer S}", "{Authorization Bearer S: [x]}",
		"{Authorization: {S}}", "{A=S}", "{PW=S: }", "{key: PW=S, value: ''}", "[{key: PW=S, value: ''}]", "[{key: 'export PW=S', value: x}]",
		"[{key: A, value: [S]}]", "[{key: A, value: S, S}]", "[{A: S}]", "[{S: }]", "[S]", "[[S]]", "[{value: S}]", "[{value: {S: x}}]",
		"{value: [S]}", "{value: {S}}", "{value: {S: x}}", "{value S}", "{valu: S}", "{value: S, fromFile: x}", "{value: 'S' x}", "{value: \"S}",
		"[{name: a, scope: read, vale: S}]", "[{name: a, scope: read, token: S}]", "[{scopes: [view], value: [S]}]",
	}
	blocks := []string{"S", "S:", "S: x", "A S: x", "PW=S", "- S", "- PW=S", "- key: PW=S\n  value: ''", "- A: S", "value: |\n  S\n x: y", "value: [S]", "A:\n  S:", "? S", "  S\n  T: x"}
	loads := 0
	check := func(name, text string) {
		t.Helper()
		loads++
		if all := allOutput(t, name, strings.ReplaceAll(text, "S", hunter)); strings.Contains(all, hunter) {
			t.Errorf("a message holds the secret:\n%s\n%s", text, all)
		}
	}
	for place, indent := range places {
		// S stands for the secret: no other text of the file holds the letter.
		place = strings.ReplaceAll(place, "S", "s")
		for _, value := range values {
			check("a.yaml", place+": "+value+"\n")
		}
		for _, block := range blocks {
			check("a.yaml", place+":\n"+indent+"  "+strings.ReplaceAll(block, "\n", "\n"+indent+"  ")+"\n")
		}
	}
	for place, indent := range map[string]string{"notify": "", "notify:\n  slack": "  ", "jobs:\n  a:\n    onFailure:\n      notify": "      "} {
		withURL := strings.NewReplacer("S", "https://h/S")
		for _, value := range values {
			check("a.yaml", place+": "+withURL.Replace(value)+"\n")
		}
		for _, block := range blocks {
			check("a.yaml", place+":\n"+indent+"  "+strings.ReplaceAll(withURL.Replace(block), "\n", "\n"+indent+"  ")+"\n")
		}
	}
	const block = "job \"a\" {\n  command = \"x\"\n  schedule = \"@daily\"\n  "
	const hook = block + "on_failure {\n report {\n  "
	for head, tail := range map[string]string{
		block + "env": "}\n", block + "environment": "}\n", hook + "sentry {\n dsn": "}\n}\n}\n}\n", hook + "webhook {\n url": "}\n}\n}\n}\n", hook + "webhook {\n headers": "}\n}\n}\n}\n",
		"web {\n listen = [\"unix:///x\"]\n auth_token": "}\n", "web {\n listen = [\"unix:///x\"]\n headers": "}\n", "web {\n listen = [\"unix:///x\"]\n token \"a\"": "}\n",
		"web {\n listen = [\"unix:///x\"]\n tokens": "}\n", "cluster {\n backend = \"consul\"\n consul {\n token": "}\n}\n",
	} {
		for _, value := range []string{
			"= S", "= \"S\"", "= \"PW=S\"", "= [\"S\"]", "= [\"PW=S\"]", "= { S = 1 }", "= { \"A S\" = \"x\" }", "= { A = S }", "= { A = [\"S\"] }", "= { value = S }", "= { value = \"S }", "= \"${S}\"",
			"= [{ value = \"S\" }]", "= { \"PW=S\" = \"x\" }", "= <<E\nS\nE", "{\n S\n}", "{\n S = 1\n}", "{\n A = S\n}", "{\n \"S\" = 1\n}", "{\n A = [\"S\"]\n}", "{\n value = S\n}", "{\n vale = \"S\"\n}",
			"{\n A: S\n}", "{\n S {\n}\n}", "\"S\" {\n}", "S {\n}", ": S", "S", "{ value = \"S\", from_file = \"x\" }", "{\n value = \"S\"\n from_file = \"x\"\n}",
		} {
			check("a.hcl", strings.ReplaceAll(head, "S", "s")+" "+value+"\n"+tail)
		}
	}
	for _, line := range []string{
		"export PW=S", "export PW=S * * * * * x", "export PW=S a b c d e f", "PW=S", "PW = S x y z a b", "PW: S", "pw S", "set PW S", "setenv PW S a b c d e",
		"my-pw=S", "my.pw=S a b c d e f", "$PW=S", "PW+=S", "* * * * PW=S x", "60 * * * * x --pw=S", "@dayly x --pw S", "* * * * *x --pw S", "0 0 * * PW=S x", "@daily",
	} {
		check("a.crontab", line+"\n0 0 * * * x\n")
	}
	t.Logf("%d loads", loads)
}
