package api

// Access is the response to GET /token: what the token of the request allows.
type Access struct {
	Name  string `json:"name,omitempty"` // of the token; empty if it has none, or the API needs no token
	Scope string `json:"scope"`          // read, approve, operate or admin
	// Limited is true if the token is limited to some jobs. It then cannot reload, or act on the whole agent.
	Limited bool `json:"limited,omitempty"`
	// Proxy is true if a proxy has signed a user in. Name is then that of the user, and Scope the highest of the groups.
	Proxy bool `json:"proxy,omitempty"`
}
