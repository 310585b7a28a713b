package config

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
)

var (
	leaseName      = lazyRegexp(`^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$`)
	leaseNamespace = lazyRegexp(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)
)

func (l *loader) kubernetes(c *Cluster, s, b *node) {
	k := &Kubernetes{}
	l.decode(b, clusterKeys.key(backendKubernetes), "cluster.kubernetes.", k)
	c.Kubernetes = k
	k.Identity, k.ClientLibrary = cmp.Or(k.Identity, c.NodeName), cmp.Or(k.ClientLibrary, "auto")
	for _, name := range []struct {
		key, what, allowed string
		most               int
		valid              func() *regexp.Regexp
	}{
		{"leaseName", "a Lease", "lower-case letters, digits, - and . inside, at most 253 characters", 253, leaseName},
		{"leaseNamespace", "a namespace", "lower-case letters, digits and - inside, at most 63 characters", 63, leaseNamespace},
	} {
		if n := b.get(name.key); n != nil && (n.text != "" || name.key == "leaseName") && (len(n.text) > name.most || !name.valid().MatchString(n.text)) {
			l.fail(n.pos, "cluster.kubernetes."+name.key, spell(n, name.key)+" "+quote(n.text)+" is not a valid name for "+name.what, name.allowed)
		}
	}
	if k.APIServer != "" {
		if u, err := url.Parse(k.APIServer); err != nil || u.Scheme != "https" || u.Host == "" {
			n := b.get("apiServer")
			l.fail(n.pos, "cluster.kubernetes.apiServer", spell(n, "apiServer")+" "+quoteURL(n.text)+" must begin with https://", "")
		}
	}
	l.leaseTimes(k, s, b)
	if n := b.get("clientLibrary"); n != nil {
		effect := " has no effect: there is one client"
		if n.text == "http" {
			effect = " http only makes a kubeconfig with a credential plugin an error: there is one client"
		}
		l.warn(n.pos, "cluster.kubernetes.clientLibrary", spell(n, "clientLibrary")+effect, "remove the key")
	}
}

// leaseTimes checks that a holder gives up before others may take over.
func (l *loader) leaseTimes(k *Kubernetes, s, b *node) {
	duration, renew, retry := k.LeaseDuration, k.RenewDeadline, k.RetryPeriod
	d, rd, rp := spell(b, "leaseDurationSeconds"), spell(b, "renewDeadlineSeconds"), spell(b, "retryPeriodSeconds")
	values := fmt.Sprintf(" (%s %d, %s %d, %s %d)", d, duration/time.Second, rd, renew/time.Second, rp, retry/time.Second)
	for _, rule := range []struct {
		broken       bool
		key, message string
	}{
		{renew <= 0, "renewDeadlineSeconds", rd + " must be above 0"},
		{duration <= renew, "leaseDurationSeconds", d + " must be above " + rd},
		{retry <= 0, "retryPeriodSeconds", rp + " must be above 0"},
		{retry >= renew, "retryPeriodSeconds", rp + " must be below " + rd},
		{duration > renew && retry < renew && renew+retry >= duration, "leaseDurationSeconds", rd + " plus " + rp + " must be below " + d},
	} {
		if rule.broken {
			l.fail(cmp.Or(b.get(rule.key), b, s).pos, "cluster.kubernetes."+rule.key, rule.message+values, "")
		}
	}
}

func (l *loader) etcd(c *Cluster, _, b *node) {
	e := &Etcd{}
	l.decode(b, clusterKeys.key(backendEtcd), "cluster.etcd.", e)
	c.Etcd = e
	if e.TTL >= 3*time.Second && e.TTL <= 8*time.Second {
		l.warn(b.get("ttl").pos, "cluster.etcd.ttl", "a ttl of "+number(e.TTL.Seconds())+" s leaves less than a second for each request", "use 9 or more")
	}
	secure, plain := false, false
	if n := b.get("endpoints"); n == nil {
		e.Endpoints = []string{"http://127.0.0.1:2379"}
		plain = true
	} else {
		if n.kind == list && len(n.items) == 0 {
			l.fail(n.pos, "cluster.etcd.endpoints", "endpoints is an empty list", "remove the key for http://127.0.0.1:2379")
		}
		for i, item := range n.items {
			scheme, err := storeURL(item.text)
			if err != nil {
				l.fail(item.pos, "cluster.etcd.endpoints["+strconv.Itoa(i)+"]", "endpoint "+quoteURL(item.text)+": "+err.Error(), "")
			}
			secure, plain = secure || scheme == "https", plain || scheme != "https"
		}
	}
	l.tlsPair(b, backendEtcd, e.TLS, secure, "an https endpoint")
	password := l.resolved(b.get("password"), "cluster.etcd.password", e.Password)
	if e.Username != "" && !password {
		l.fail(b.get("username").pos, "cluster.etcd.username", "username is set without a password", "set password with fromFile or fromEnvVar")
	}
	if e.Username == "" && password {
		l.warn(b.get("password").pos, "cluster.etcd.password", "a password without a username is not used", "set username too, or remove the password")
	}
	if (e.Username != "" || password) && plain {
		at := cmp.Or(b.get("username"), b.get("password"))
		l.fail(at.pos, "cluster.etcd.username", "username and password would be sent over an unencrypted connection", "use https endpoints only")
	}
}

// storeURL checks the address of a store. User info is refused before anything else,
// so that a password never gets into a message.
func storeURL(address string) (scheme string, err error) {
	u, err := url.Parse(address)
	switch {
	case urlUserInfo().MatchString(address) || err == nil && u.User != nil:
		return "", errors.New("the URL must not contain credentials: set them with their own keys")
	case err != nil:
		return "", errors.New("invalid URL")
	case u.Scheme != "http" && u.Scheme != "https":
		return "", errors.New("the URL must begin with http:// or https://")
	case u.Hostname() == "":
		return u.Scheme, errors.New("missing host")
	}
	if p := u.Port(); p != "" || strings.HasSuffix(u.Host, ":") {
		_, err = parsePort(p)
	}
	return u.Scheme, err
}

// tlsPair checks the TLS files of a store.
func (l *loader) tlsPair(b *node, backend string, files TLSFiles, secure bool, what string) {
	if (files.Cert == "") != (files.Key == "") {
		l.fail(b.get("tls").pos, "cluster."+backend+".tls", "tls.cert and tls.key must be set together", "set both or neither")
	}
	if files != (TLSFiles{}) && !secure {
		l.fail(b.get("tls").pos, "cluster."+backend+".tls", "TLS files need "+what, "use https, or remove the files")
	}
}

// resolved reports whether a secret is set, and adds an error if it cannot be read.
func (l *loader) resolved(n *node, key string, s Secret) bool {
	if !s.IsSet() {
		return false
	}
	if err := l.resolve(n, key); err != nil {
		l.fail(n.pos, key, lastKey(key)+": "+err.Error(), "")
	}
	return true
}

func (l *loader) consul(c *Cluster, s, b *node) {
	o := &Consul{}
	l.decode(b, clusterKeys.key(backendConsul), "cluster.consul.", o)
	c.Consul = o
	scheme, err := storeURL(o.Address)
	if err != nil {
		l.fail(cmp.Or(b.get("address"), b, s).pos, "cluster.consul.address", "address "+quoteURL(o.Address)+": "+err.Error(), "")
	}
	if strings.HasPrefix(o.Key, "/") {
		l.fail(b.get("key").pos, "cluster.consul.key", "key "+quote(o.Key)+" must not begin with /", "")
	}
	l.tlsPair(b, backendConsul, o.TLS, scheme == "https", "an https address")
	token := l.resolved(b.get("token"), "cluster.consul.token", o.Token)
	if u, err := url.Parse(o.Address); token && err == nil && scheme == "http" && !isLoopback(u.Hostname()) && u.Hostname() != "localhost" {
		l.warn(b.get("token").pos, "cluster.consul.token", "the token is sent over an unencrypted connection", "use an https address")
	}
}
