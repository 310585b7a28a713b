package sensitive

import (
	"strings"
	"testing"
)

func TestName(t *testing.T) {
	for want, names := range map[bool]string{
		true: `MYSQL_PWD STRIPE_APIKEY API_KEYS PASSPHRASE SENTRY_DSN PGPASSWORD SSHPASS DB_PASS2 pw pwd a_pw_b key Secret
			X-Token credentials Authorization SECRET_KEY_BASE VAULT_SECRET_ID tokenValue REDISCLI_AUTH SLACK_WEBHOOK_URL
			VAULT_SECRETID SECRETKEYBASE DB_PASSWORT`,
		false: `PWD OLDPWD KEYCLOAK_URL CASSANDRA_KEYSPACE PASSENGER_APP_ENV RESTIC_PASSWORD_FILE DATABASE_URL PATH upward
			pwm monkey KEY_ID PGPASSFILE SSH_AUTH_SOCK SSH_ASKPASS VALKEY_HOST CREDENTIALS_DIRECTORY TOKENIZER GIT_AUTHOR
			S3_KEY_PREFIX TOKEN_TTL PASSWORD_EXPIRY_DAYS`,
	} {
		for name := range strings.FieldsSeq(names) {
			if Name(name) != want {
				t.Errorf("%s: want %v", name, want)
			}
		}
	}
}

func TestPasswords(t *testing.T) {
	for text, want := range map[string]string{
		"postgres://app:hunter2@db:5432/app":        "hunter2",
		"redis://:a%40b@cache":                      "a%40b a@b",
		"mysql://app:a@b/c@db":                      "a@b/c a",
		"postgres://app:7/madeup@db/app":            "7/madeup",
		"smtp://app:one@mail?from=ops@example.org":  "one@mail?from=ops one",
		"smtp://app:a/b@mail?from=ops@example.org":  "a/b@mail?from=ops a/b",
		"https://app:one@example.org/@ann":          "one@example.org/ one",
		"smtp://mail:25?from=ops@example.org":       "",
		"amqp://a:one@x,amqp://b:two@y":             "one two",
		"jdbc:mysql://db/app?password=one&ssl=true": "one",
		"Password=one;Server=db":                    "one",
		"host=db password='one two'":                "one two",
		"-Ddb.password=one --password=two":          "one two",
		"Server=db;Pwd=one;":                        "one",
		"https://example.org:8443/@ann":             "",
		"ssh://git@example.org:22/repo":             "",
	} {
		if got := strings.Join(Passwords(text), " "); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

func TestDoubtfulSecretsAreMaskedWithoutAWarning(t *testing.T) {
	for name, value := range map[string]string{
		"GOOGLE_CLOUD_KEYFILE_JSON": "x",
		"KEYSTORE_PIN":              "x",
		"SSH_KEYPAIR":               "x",
		"PRTG_PASSHASH":             "x",
		"TOKENVALUE":                "x",
		"DATABASE_URL":              "postgres://app:7/madeup@db/app",
	} {
		t.Run(name, func(t *testing.T) {
			if masked := Parts(name, value); len(masked) != 1 {
				t.Errorf("masked: %q", masked)
			}
			if warned := ClearParts(name, value); len(warned) > 0 {
				t.Errorf("warned of: %q", warned)
			}
		})
	}
}
