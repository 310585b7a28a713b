package api

import (
	"context"
	"net/http"
	"strconv"
)

// Bundle is a signed version of the jobs: the body of POST /apply, and the response to GET /apply/versions/{version}.
type Bundle struct {
	// Statement is the signed text: a JSON object that names the cluster, the version and the hash of Content.
	Statement string `json:"statement"`
	Signature string `json:"signature"` // of Statement, as ssh-keygen -Y sign -n yacron2-apply writes it
	// Content holds the files as a gzip-compressed tar archive. A request can omit it if a stored version has
	// the same content.
	Content []byte `json:"content,omitempty"`
	// ReplaceProject lets a request replace the jobs of another project. It is not signed.
	ReplaceProject bool `json:"replace_project,omitempty"`
}

// ApplyStatus is the response to GET /apply. Without an apply section, all its fields are zero.
type ApplyStatus struct {
	Enabled bool   `json:"enabled"`
	Cluster string `json:"cluster,omitempty"` // the ID that a Statement must name
	Version int64  `json:"version,omitempty"` // the newest agreed version; absent if none was applied yet
	Hash    string `json:"hash,omitempty"`    // the hash of Version, which the next Statement must name
	// Signers are the SHA-256 fingerprints of the keys that the answering node accepts.
	Signers  []string         `json:"signers,omitempty"`
	Versions []AppliedVersion `json:"versions,omitempty"` // at most 20, the newest first
	Nodes    []ApplyNode      `json:"nodes,omitempty"`    // the answering node first
}

// AppliedVersion is a version that a node keeps.
type AppliedVersion struct {
	Version int64   `json:"version"`
	Time    Instant `json:"time"`             // when it was signed
	Key     string  `json:"key"`              // the SHA-256 fingerprint of the signer's key
	Signer  string  `json:"signer,omitempty"` // the comment of that key in the node's file of signers
	Note    string  `json:"note,omitempty"`
	Bundle          // without Content
}

// JobChange is an applied version that has changed a job.
type JobChange struct {
	Version int64    `json:"version"`
	Time    Instant  `json:"time"`    // when it was signed
	Changed []string `json:"changed"` // the configuration keys that changed

	// The remaining fields are as in AppliedVersion. They are absent if the token is limited to certain jobs.
	Key    string `json:"key,omitempty"`
	Signer string `json:"signer,omitempty"`
	Note   string `json:"note,omitempty"`
}

// ApplyNode is the state of one node.
type ApplyNode struct {
	Node        string `json:"node"`    // the node's name, or its address if the name is unknown
	Version     int64  `json:"version"` // the version in effect; 0 if there is none or it is unknown
	Unreachable bool   `json:"unreachable,omitempty"`
	Behind      bool   `json:"behind,omitempty"`   // the node is not known to run the newest version
	Error       string `json:"error,omitempty"`    // why the node is behind or rejects a new version
	Confined    bool   `json:"confined,omitempty"` // the node is a confined worker, which cannot reject a version

	// The remaining fields hold the result of the node's check of a new version.
	JobSetID string    `json:"job_set_id,omitempty"`
	Errors   []Problem `json:"errors,omitempty"`
	Warnings []Problem `json:"warnings,omitempty"`
}

// ApplyResult is the response to POST /apply.
type ApplyResult struct {
	Applied bool        `json:"applied"`          // if false, nothing has changed: a check has failed, or it was a dry run
	Passed  bool        `json:"passed,omitempty"` // no node has rejected the version
	Version int64       `json:"version"`          // the version in the request
	Nodes   []ApplyNode `json:"nodes"`
}

// ApplyStatus returns the applied versions and the state of each node.
func (c *Client) ApplyStatus(ctx context.Context) (ApplyStatus, error) {
	return get[ApplyStatus](ctx, c, "/apply")
}

// Apply makes a version the current one on all nodes. A failed check on a node does not cause an error. The error
// has the status 409 if another version was applied meanwhile; after 503 or a connection failure, ApplyStatus
// shows whether the version was applied. A Statement with "dry_run": true is only checked.
func (c *Client) Apply(ctx context.Context, b Bundle) (ApplyResult, error) {
	ctx, cancel := context.WithTimeout(ctx, applyTimeout)
	defer cancel()
	patient := c.withoutTimeout()
	defer patient.Close()
	return call[ApplyResult](ctx, patient, http.MethodPost, "/apply", b, http.StatusUnprocessableEntity)
}

// Bundle returns a stored version with its files. It needs the scope admin.
func (c *Client) Bundle(ctx context.Context, version int64) (Bundle, error) {
	return get[Bundle](ctx, c, "/apply/versions/"+strconv.FormatInt(version, 10))
}
