package config

import (
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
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
func readProxy(d *decoder, n *tree.Node) *Proxy {
	if !n.Is(tree.Mapping) {
		return nil
	}
	p := decoded[Proxy](d, n, webKeys.key("proxy"), "web.proxy.")
	if secret := n.Get("secret"); secret.Is(tree.Mapping) {
		tokenWarning(d, secret, "web.proxy.secret", "the secret of the proxy")
	}
	for _, key := range []string{"userHeader", "groupsHeader"} {
		header := n.Get(key)
		switch {
		case !header.Is(tree.Scalar):
		case !httpguts.ValidHeaderFieldName(header.Text):
			d.Fail(header.Pos, "web.proxy."+key, diag.Quote(header.Text)+" is not the name of a header", "write a name such as Remote-User or Remote-Groups")
		case strings.EqualFold(header.Text, "Authorization"):
			d.Fail(header.Pos, "web.proxy."+key, "the header Authorization is reserved for the proxy's secret", "choose another header")
		}
	}
	groups := n.Get("groups")
	if groups.Is(tree.List) && len(groups.Items) == 0 {
		d.Fail(groups.Pos, "web.proxy.groups", "groups is an empty list, so no user can sign in", "add a group with its name and scope")
	}
	for i, item := range groups.Elements() {
		if item.Kind == tree.Mapping {
			p.readGroup(d, item, "web.proxy.groups["+strconv.Itoa(i)+"]")
		}
	}
	return p
}

// readGroup adds an entry of groups. It refuses a name that no header could match.
func (p *Proxy) readGroup(d *decoder, n *tree.Node, key string) {
	name := n.Get("name")
	switch {
	case !name.Is(tree.Scalar):
	case name.Text == "" || name.Text != strings.TrimSpace(name.Text):
		d.Fail(name.Pos, key+".name", diag.Quote(name.Text)+" is not the name of a group", "write the group name as the proxy sends it, without spaces around it")
	case strings.Contains(name.Text, p.GroupsSeparator):
		d.Fail(name.Pos, key+".name", "the group "+diag.Quote(name.Text)+" contains the separator "+diag.Quote(p.GroupsSeparator),
			"write one entry for each group, or set another "+tree.Spell(n, "groupsSeparator"))
	}
	jobs := tokenJobs(d.collector, n.Get("jobs"), key+".jobs")
	p.Groups = append(p.Groups, ProxyGroup{Name: n.Str("name"), Scope: Scope(n.Str("scope")), Jobs: jobs})
}
