package api

// Access is the response to GET /token: what the token of the request allows.
type Access struct {
	Name  string `json:"name,omitempty"` // the token's name; empty if it has none or no token is needed
	Scope string `json:"scope"`          // read, run, approve, operate or admin
	// Limited is true if the token is limited to some jobs. Such a token cannot reload, or act on the whole
	// agent.
	Limited bool `json:"limited,omitempty"`
	// Jobs points to the patterns of the jobs for which a limited token has its Scope. It is a pointer so that values of
	// Access stay comparable.
	Jobs *[]string `json:"jobs,omitempty"`
	// Proxy is true if a proxy has signed a user in. Name is then the user's name, and Scope is the highest
	// scope among the user's groups.
	Proxy bool `json:"proxy,omitempty"`
}
