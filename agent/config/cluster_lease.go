package config

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"path"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/internal/sensitive"
)

var (
	leaseName      = lazyregexp.New(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`)
	leaseNamespace = lazyregexp.New(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)
)

func (r *clusterReader) kubernetes(b *tree.Node) {
	k := decoded[Kubernetes](r.decoder, b, clusterKeys.key(backendKubernetes), "cluster.kubernetes.")
	r.c.Kubernetes = k
	k.Identity, k.ClientLibrary = cmp.Or(k.Identity, r.c.NodeName), cmp.Or(k.ClientLibrary, "auto")
	if n := b.Get("leaseName"); n != nil && (len(n.Text) > 253 || !leaseName().MatchString(n.Text)) {
		r.Fail(n.Pos, "cluster.kubernetes.leaseName", tree.Spell(n, "leaseName")+" "+diag.Quote(n.Text)+" is not a valid name for a Lease",
			"use at most 253 lower-case letters, digits, dashes and dots; each part between dots must begin and end with a letter or digit")
	}
	if n := b.Get("leaseNamespace"); k.LeaseNamespace != "" && (len(n.Text) > 63 || !leaseNamespace().MatchString(n.Text)) {
		r.Fail(n.Pos, "cluster.kubernetes.leaseNamespace", tree.Spell(n, "leaseNamespace")+" "+diag.Quote(n.Text)+" is not a valid name for a namespace",
			"use at most 63 lower-case letters, digits and dashes, and begin and end with a letter or digit")
	}
	if u, err := url.Parse(k.APIServer); k.APIServer != "" && (err != nil || !strings.HasPrefix(k.APIServer, "https://") || u.Host == "") {
		n := b.Get("apiServer")
		r.Fail(n.Pos, "cluster.kubernetes.apiServer", tree.Spell(n, "apiServer")+" "+quoteURL(n.Text)+" must begin with https://", "")
	}
	r.leaseTimes(k, b)
	if _, err := r.disk.stat(k.Kubeconfig); k.Kubeconfig != "" && err != nil {
		r.Note(b.Get("kubeconfig").Pos, "cluster.kubernetes.kubeconfig", "the file "+diag.Quote(k.Kubeconfig)+" cannot be read now: "+reason(err),
			"the file must exist on the agent's machine; a relative path is resolved from the agent's working directory")
	}
	r.disk.warnIfWritable(k.Kubeconfig)
	if n := b.Get("clientLibrary"); n != nil {
		effect := " has no effect: yacron2 has only one Kubernetes client"
		if n.Text == "http" {
			effect = " http does not select a different client; its only effect is to reject a kubeconfig that uses a credential plugin"
		}
		r.Warn(n.Pos, "cluster.kubernetes.clientLibrary", tree.Spell(n, "clientLibrary")+effect, "remove the key")
	}
}

// leaseTimes checks that a holder gives up before others may take over.
func (r *clusterReader) leaseTimes(k *Kubernetes, b *tree.Node) {
	duration, renew, retry := k.LeaseDuration, k.RenewDeadline, k.RetryPeriod
	d, rd, rp := tree.Spell(b, "leaseDurationSeconds"), tree.Spell(b, "renewDeadlineSeconds"), tree.Spell(b, "retryPeriodSeconds")
	values := fmt.Sprintf(" (%s %d, %s %d, %s %d)", d, duration/time.Second, rd, renew/time.Second, rp, retry/time.Second)
	require := func(ok bool, key, message string) {
		if !ok {
			r.Fail(cmp.Or(b.Get(key), b, r.section).Pos, "cluster.kubernetes."+key, message+values, "")
		}
	}
	require(renew > 0, "renewDeadlineSeconds", rd+" must be above 0")
	require(duration > renew, "leaseDurationSeconds", d+" must be above "+rd)
	require(retry > 0, "retryPeriodSeconds", rp+" must be above 0")
	require(retry < renew, "retryPeriodSeconds", rp+" must be below "+rd)
	if retry < renew && renew < duration {
		require(renew+retry < duration, "leaseDurationSeconds", rd+" plus "+rp+" must be below "+d)
	}
}

func (r *clusterReader) etcd(b *tree.Node) {
	e := decoded[Etcd](r.decoder, b, clusterKeys.key(backendEtcd), "cluster.etcd.")
	r.c.Etcd = e
	if e.TTL >= 3*time.Second && e.TTL <= 8*time.Second {
		r.Warn(b.Get("ttl").Pos, "cluster.etcd.ttl", "a ttl of "+number(e.TTL.Seconds())+" s leaves less than a second for each request", "use 9 or more")
	}
	endpoints := b.Get("endpoints")
	secure, plain := false, endpoints == nil
	if endpoints == nil {
		e.Endpoints = []string{"http://127.0.0.1:2379"}
	} else if endpoints.Kind == tree.List && len(endpoints.Items) == 0 {
		r.Fail(endpoints.Pos, "cluster.etcd.endpoints", "endpoints is an empty list", "remove the key to use http://127.0.0.1:2379")
	}
	for i, item := range endpoints.Elements() {
		scheme, err := storeURL(item.Text)
		if err != nil {
			r.Fail(item.Pos, "cluster.etcd.endpoints["+strconv.Itoa(i)+"]", "endpoint "+quoteURL(item.Text)+": "+err.Error(), "")
		}
		secure, plain = secure || scheme == "https", plain || scheme != "https"
	}
	r.tlsPair(b, backendEtcd, e.TLS, secure, "an https endpoint")
	password := r.storeSecret(b.Get("password"), "cluster.etcd.password")
	if e.Username != "" && !password {
		r.Fail(b.Get("username").Pos, "cluster.etcd.username", "username is set without a password", "set password with fromFile or fromEnvVar")
	}
	if e.Username == "" && password {
		r.Warn(b.Get("password").Pos, "cluster.etcd.password", "a password without a username is not used", "set username too, or remove the password")
	}
	if (e.Username != "" || password) && plain {
		at := cmp.Or(b.Get("username"), b.Get("password"))
		r.Fail(at.Pos, "cluster.etcd.username", "username and password would be sent over an unencrypted connection", "use https endpoints only")
	}
}

// storeURL checks the address of a store. User info is refused before anything else,
// so that a password never gets into a message.
func storeURL(address string) (scheme string, err error) {
	u, err := url.Parse(address)
	switch {
	case sensitive.Login().MatchString(address) || err == nil && u.User != nil:
		return "", errors.New("the URL must not contain credentials: set them in separate configuration keys")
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

// storeSecret reports whether a secret is set, and adds an error if it cannot be read.
func (r *clusterReader) storeSecret(n *tree.Node, key string) bool {
	if !secretOf(n).IsSet() {
		return false
	}
	if err := r.disk.resolve(n, key); err != nil {
		r.Fail(n.Pos, key, lastKey(key)+": "+err.Error(), "")
	}
	return true
}

func (r *clusterReader) consul(b *tree.Node) {
	o := decoded[Consul](r.decoder, b, clusterKeys.key(backendConsul), "cluster.consul.")
	r.c.Consul = o
	scheme, err := storeURL(o.Address)
	if err != nil {
		r.Fail(cmp.Or(b.Get("address"), b, r.section).Pos, "cluster.consul.address", "address "+quoteURL(o.Address)+": "+err.Error(), "")
	}
	switch n := b.Get("key"); {
	case n == nil:
	case strings.HasPrefix(o.Key, "/"):
		r.Fail(n.Pos, "cluster.consul.key", "key "+diag.Quote(o.Key)+" must not begin with /", "")
	case path.Clean("/"+o.Key) == "/":
		r.Fail(n.Pos, "cluster.consul.key", "key "+diag.Quote(o.Key)+" is an empty path", "use a key such as yacron2/leader")
	case strings.ContainsFunc(o.Key, func(r rune) bool { return !unicode.IsPrint(r) }):
		r.Fail(n.Pos, "cluster.consul.key", "key "+diag.Quote(o.Key)+" has a character that is not printable", "remove it: Consul refuses such keys")
	}
	r.tlsPair(b, backendConsul, o.TLS, scheme == "https", "an https address")
	token := r.storeSecret(b.Get("token"), "cluster.consul.token")
	if u, err := url.Parse(o.Address); token && err == nil && scheme == "http" && !isLoopback(u.Hostname()) && u.Hostname() != "localhost" {
		r.Warn(b.Get("token").Pos, "cluster.consul.token", "the token is sent over an unencrypted connection", "use an https address")
	}
}

// tlsPair checks the TLS files of a store.
func (r *clusterReader) tlsPair(b *tree.Node, backend string, files TLSFiles, secure bool, what string) {
	if (files.Cert == "") != (files.Key == "") {
		r.Fail(b.Get("tls").Pos, "cluster."+backend+".tls", "tls.cert and tls.key must be set together", "set both or neither")
	}
	if files != (TLSFiles{}) && !secure {
		r.Fail(b.Get("tls").Pos, "cluster."+backend+".tls", "TLS files need "+what, "use https, or remove the files")
	}
}
