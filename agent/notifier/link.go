package notifier

import (
	"net/url"
	"strings"
)

// queryEscapes rewrites an escaped page with ~ in place of %. Some sign-in services decode the address to which they
// return the user, and that leaves this form unchanged.
var queryEscapes = strings.NewReplacer("~", "~7E", "%", "~")

// link returns the URL of a page of the dashboard; "" without web.externalUrl. A fragment is lost at a sign-in, so
// web.queryLinks names the page in the query instead, which ui/src/routing/deep-links.js reads.
func (r Sender) link(segments ...string) string {
	web := r.Config().Web
	if web == nil || web.ExternalURL == "" {
		return ""
	}
	for i, segment := range segments {
		// PathEscape would leave characters such as @ and &, which chat services interpret.
		segments[i] = strings.ReplaceAll(url.QueryEscape(segment), "+", "%20")
	}
	page := strings.Join(segments, "/")
	if web.QueryLinks {
		return web.ExternalURL + "/?open=" + queryEscapes.Replace(page)
	}
	return web.ExternalURL + "/#" + page
}

// whyLink returns the URL of the decisions about a job. It opens the node's own job of that name, if there is one.
func (r Sender) whyLink(job, node string) string {
	if node == "" {
		return r.link("job", job, "why")
	}
	return r.link("job", job, "why", node)
}
