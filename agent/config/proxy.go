package config

import (
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// Proxy is a reverse proxy that signs users in, and names them and their groups in headers.
type Proxy struct {
	Secret          Secret // its bearer token; without that, the headers do not count
	UserHeader      string
	GroupsHeader    string
	GroupsSeparator string
	Groups          []ProxyGroup
}

// ProxyGroup says what the users in a group may do. A group can have several entries.
type ProxyGroup struct {
	Name  string
	Scope Scope
	Jobs  []string // name patterns to which it is limited; none: all jobs
}

// Closed reports whether the API needs a token, or a sign-in through the proxy.
func (w *Web) Closed() bool { return len(w.Tokens) > 0 || w.Proxy != nil }

// readProxy returns web.proxy, or nil without one.
func readProxy(d *decoder, n *node) *Proxy {
	if !n.is(mapping) {
		return nil
	}
	p := decoded[Proxy](d, n, webKeys.key("proxy"), "web.proxy.")
	if secret := n.get("secret"); secret.is(mapping) {
		tokenWarning(d, secret, "web.proxy.secret", "the secret of the proxy")
	}
	for _, key := range []string{"userHeader", "groupsHeader"} {
		header := n.get(key)
		switch {
		case !header.is(scalar):
		case !httpguts.ValidHeaderFieldName(header.text):
			d.fail(header.pos, "web.proxy."+key, quote(header.text)+" is not the name of a header", "write a name such as Remote-User or Remote-Groups")
		case strings.EqualFold(header.text, "Authorization"):
			d.fail(header.pos, "web.proxy."+key, "the header Authorization is reserved for the proxy's secret", "choose another header")
		}
	}
	groups := n.get("groups")
	if groups.is(list) && len(groups.items) == 0 {
		d.fail(groups.pos, "web.proxy.groups", "groups is an empty list, so no user can sign in", "add a group with its name and scope")
	}
	for i, item := range groups.elements() {
		if item.kind == mapping {
			p.readGroup(d, item, "web.proxy.groups["+strconv.Itoa(i)+"]")
		}
	}
	return p
}

// readGroup adds an entry of groups. It refuses a name that no header could match.
func (p *Proxy) readGroup(d *decoder, n *node, key string) {
	name := n.get("name")
	switch {
	case !name.is(scalar):
	case name.text == "" || name.text != strings.TrimSpace(name.text):
		d.fail(name.pos, key+".name", quote(name.text)+" is not the name of a group", "write the group name as the proxy sends it, without spaces around it")
	case strings.Contains(name.text, p.GroupsSeparator):
		d.fail(name.pos, key+".name", "the group "+quote(name.text)+" contains the separator "+quote(p.GroupsSeparator),
			"write one entry for each group, or set another "+spell(n, "groupsSeparator"))
	}
	jobs := tokenJobs(d.collector, n.get("jobs"), key+".jobs")
	p.Groups = append(p.Groups, ProxyGroup{Name: n.str("name"), Scope: Scope(n.str("scope")), Jobs: jobs})
}
