package notifier

import (
	"net/url"
	"strings"
)

// link returns the URL of a page of the dashboard; "" without web.externalUrl. ui/app.js reads the fragment.
func (r Sender) link(segments ...string) string {
	web := r.Config().Web
	if web == nil || web.ExternalURL == "" {
		return ""
	}
	for i, segment := range segments {
		// PathEscape would leave characters such as @ and &, which chat services interpret.
		segments[i] = strings.ReplaceAll(url.QueryEscape(segment), "+", "%20")
	}
	return web.ExternalURL + "/#" + strings.Join(segments, "/")
}
