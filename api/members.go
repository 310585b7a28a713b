package api

import "context"

// RosterMember is a member of a cluster that was made by "yacron2 cluster init".
type RosterMember struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Vote    bool   `json:"vote"`
	// Role is RoleVoter or RoleWorker, as an operator has chosen. A voter may still wait for its vote. Agents before
	// 0.4 do not send it.
	Role string `json:"role,omitempty"`
	// Version is that of the member's program. It is absent if the member has not answered since the agent started.
	Version string `json:"version,omitempty"`
	// JobSetID is absent if the member did not answer when it was last asked. Workers do not ask each other.
	JobSetID string `json:"job_set_id,omitempty"`
	// Note follows the name in a sentence, and says why the member has no vote, or that it is behind.
	Note string `json:"note,omitempty"`

	// Confined says that the member is a worker which the others do not trust. Its Address is empty.
	Confined bool `json:"confined,omitempty"`
	// Tags are those of the member list. A member that is not confined may have more in its configuration.
	Tags []string `json:"tags,omitempty"`
	// RemoveAfter is the absence, in seconds, after which the voters remove this worker.
	RemoveAfter float64 `json:"remove_after,omitempty"`
}

// ActionExpire is the Action with which the voters have removed a worker for its absence.
const ActionExpire = "expire"

// The roles of a member.
const (
	RoleVoter  = "voter"
	RoleWorker = "worker" // has no vote, and runs only the Leader and PreferLeader jobs whose nodes name it
)

// InviteRequest is the body of POST /cluster/invite.
type InviteRequest struct {
	Name string  `json:"name"`
	TTL  float64 `json:"ttl,omitempty"` // seconds, from 1 to 30 days; 0 is an hour
	// Replace removes the member of that name first, and revokes its key.
	Replace bool `json:"replace,omitempty"`
	// Worker gives the node the role RoleWorker.
	Worker bool `json:"worker,omitempty"`

	// These are as in RosterMember. Confined implies Worker. A replacement inherits those that are absent.
	Confined    bool     `json:"confined,omitempty"`
	Tags        []string `json:"tags,omitempty"`
	RemoveAfter float64  `json:"remove_after,omitempty"`

	// Reusable makes Name a pattern with * and ?, and admits up to Max members at a time. It needs Confined.
	Reusable bool `json:"reusable,omitempty"`
	Max      int  `json:"max,omitempty"` // 0 is 50
}

// Invitation allows one node to join once, unless it is reusable.
type Invitation struct {
	Name    string  `json:"name"`
	Expires Instant `json:"expires"`
	// Token is for "yacron2 cluster join". Only Client.Invite returns it: the cluster stores a hash.
	Token string `json:"token,omitempty"`
	// Behind names the members that still accept a replaced key, because they did not answer.
	Behind []string `json:"behind,omitempty"`

	// These are as in InviteRequest.
	Worker      bool     `json:"worker,omitempty"`
	Confined    bool     `json:"confined,omitempty"`
	Tags        []string `json:"tags,omitempty"`
	RemoveAfter float64  `json:"remove_after,omitempty"`
	Reusable    bool     `json:"reusable,omitempty"`
	Max         int      `json:"max,omitempty"`
}

// RevokeRequest is the body of POST /cluster/revoke.
type RevokeRequest struct {
	Name string `json:"name"`
}

// RemoveRequest is the body of POST /cluster/remove.
type RemoveRequest struct {
	Name string `json:"name"`
	// Force allows removing one of three voters, which leaves one.
	Force bool `json:"force,omitempty"`
}

// Removal is the response to POST /cluster/remove.
type Removal struct {
	// Behind names the members that still accept the removed key, because they did not answer.
	Behind []string `json:"behind,omitempty"`
	// Invitations has the patterns of the reusable invitations with which a node of that name can join again.
	Invitations []string `json:"invitations,omitempty"`
}

// TagRequest is the body of POST /cluster/tag.
type TagRequest struct {
	Name string   `json:"name"`
	Tags []string `json:"tags,omitempty"` // replace RosterMember.Tags
}

// Departure is the response to POST /cluster/leave.
type Departure struct {
	Left    bool     `json:"left"`
	Running []string `json:"running,omitempty"` // the shared jobs for which the worker still waits
}

// DemoteRequest is the body of POST /cluster/demote.
type DemoteRequest struct {
	Name string `json:"name"`
	// Force allows demoting one of three voters, which leaves one.
	Force bool `json:"force,omitempty"`
}

// PromoteRequest is the body of POST /cluster/promote.
type PromoteRequest struct {
	Name string `json:"name"`
}

// RecoverRequest is the body of POST /cluster/recover.
type RecoverRequest struct {
	// Keep confirms Recovery.Survivors. Without it, nothing is changed.
	Keep []string `json:"keep,omitempty"`
}

// Recovery is the response to POST /cluster/recover.
type Recovery struct {
	Survivors []string `json:"survivors"`      // the members that answer, sorted
	Lost      []string `json:"lost,omitempty"` // the others
}

// Invite creates an invitation. Like the other changes of members it needs the scope admin. Status 409 means that
// the change was refused, and 503 that its result is unknown.
func (c *Client) Invite(ctx context.Context, r InviteRequest) (Invitation, error) {
	return post[Invitation](ctx, c, "/cluster/invite", r)
}

// Invitations lists the open invitations.
func (c *Client) Invitations(ctx context.Context) ([]Invitation, error) {
	return get[[]Invitation](ctx, c, "/cluster/invitations")
}

// Revoke withdraws the invitation for a name.
func (c *Client) Revoke(ctx context.Context, name string) error {
	_, err := post[struct{}](ctx, c, "/cluster/revoke", RevokeRequest{name})
	return err
}

// Remove takes a member out of the cluster, and revokes its key.
func (c *Client) Remove(ctx context.Context, r RemoveRequest) (Removal, error) {
	return post[Removal](ctx, c, "/cluster/remove", r)
}

// Demote makes a member a worker. The Note of the result says if that is not complete yet.
func (c *Client) Demote(ctx context.Context, r DemoteRequest) (RosterMember, error) {
	return post[RosterMember](ctx, c, "/cluster/demote", r)
}

// Promote makes a worker a voter. The Note of the result says if it still waits for its vote.
func (c *Client) Promote(ctx context.Context, r PromoteRequest) (RosterMember, error) {
	return post[RosterMember](ctx, c, "/cluster/promote", r)
}

// Tag replaces the tags that a member has in the member list.
func (c *Client) Tag(ctx context.Context, r TagRequest) (RosterMember, error) {
	return post[RosterMember](ctx, c, "/cluster/tag", r)
}

// Leave makes the connected worker start no more shared jobs, and removes it from the cluster if none runs. It waits
// only a few seconds for that: repeat it until Departure.Left is set.
func (c *Client) Leave(ctx context.Context) (Departure, error) {
	return post[Departure](ctx, c, "/cluster/leave", struct{}{})
}

// Recover removes all members that do not answer, although they are a majority. If they still run, jobs can run
// twice. Call it without RecoverRequest.Keep first.
func (c *Client) Recover(ctx context.Context, r RecoverRequest) (Recovery, error) {
	return post[Recovery](ctx, c, "/cluster/recover", r)
}
