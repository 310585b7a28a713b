package api

import "context"

// RosterMember is a member of a cluster that was made by "yacron2 cluster init".
type RosterMember struct {
	Name    string `json:"name"`
	Address string `json:"address"`
	Vote    bool   `json:"vote"`
	// Role is RoleVoter or RoleWorker, as an operator has chosen. A voter may still wait for its vote.
	Role string `json:"role,omitempty"`
	// Version is the member's yacron2 version. It is absent if the member has not answered since the agent
	// started.
	Version string `json:"version,omitempty"`
	// JobSetID is absent if the member did not answer when it was last asked. Workers do not ask each other.
	JobSetID string `json:"job_set_id,omitempty"`
	// Note says why the member has no vote, or that it is behind. It is worded to follow the member's name in
	// a sentence.
	Note string `json:"note,omitempty"`

	// Confined says that the member is a worker which the others do not trust. Its Address is empty.
	Confined bool `json:"confined,omitempty"`
	// Tags are the tags stored in the member list. A member that is not confined may have additional tags in
	// its configuration.
	Tags []string `json:"tags,omitempty"`
	// RemoveAfter is how many seconds this worker may be absent before the voters remove it.
	RemoveAfter float64 `json:"remove_after,omitempty"`
}

// ActionExpire is the Action that is recorded when the voters remove a worker that has been absent for too
// long.
const ActionExpire = "expire"

// The roles of a member.
const (
	RoleVoter  = "voter"
	RoleWorker = "worker" // has no vote, and runs only the Leader and PreferLeader jobs that select it explicitly
)

// InviteRequest is the body of POST /cluster/invite.
type InviteRequest struct {
	Name string  `json:"name"`
	TTL  float64 `json:"ttl,omitempty"` // in seconds, from 1 second to 30 days; 0 means one hour
	// Replace removes the member of that name first, and revokes its key.
	Replace bool `json:"replace,omitempty"`
	// IfNeeded makes the request succeed without a change if the node is already a member; see Invitation.Member.
	IfNeeded bool `json:"if_needed,omitempty"`
	// Worker gives the node the role RoleWorker.
	Worker bool `json:"worker,omitempty"`

	// The following fields are as in RosterMember. Confined implies Worker. With Replace, omitted fields are
	// inherited from the replaced member.
	Confined    bool     `json:"confined,omitempty"`
	Tags        []string `json:"tags,omitempty"`
	RemoveAfter float64  `json:"remove_after,omitempty"`

	// Reusable makes Name a pattern with * and ?, and admits up to Max members at a time. It needs Confined.
	Reusable bool `json:"reusable,omitempty"`
	Max      int  `json:"max,omitempty"` // the default is 50
}

// Invitation allows one node to join once, unless it is reusable.
type Invitation struct {
	Name    string  `json:"name"`
	Expires Instant `json:"expires"`
	// Token is for "yacron2 cluster join". Only Client.Invite returns it: the cluster stores a hash.
	Token string `json:"token,omitempty"`
	// Member says that no invitation was created, because the node is already a member. Token then works only on
	// that member, regardless of Expires.
	Member bool `json:"member,omitempty"`
	// Behind names the members that still accept the replaced member's key, because they did not answer.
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
	// Force allows removing one of three voters, which leaves a single node with a vote.
	Force bool `json:"force,omitempty"`
}

// Removal is the response to POST /cluster/remove.
type Removal struct {
	// Behind names the members that still accept the removed key, because they did not answer.
	Behind []string `json:"behind,omitempty"`
	// Invitations lists the name patterns of reusable invitations that would let the removed node join again.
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
	// Force allows demoting one of three voters, which leaves a single node with a vote.
	Force bool `json:"force,omitempty"`
}

// PromoteRequest is the body of POST /cluster/promote.
type PromoteRequest struct {
	Name string `json:"name"`
}

// RecoverRequest is the body of POST /cluster/recover.
type RecoverRequest struct {
	// Keep confirms the recovery by repeating the names in Recovery.Survivors. Without it, nothing is changed.
	Keep []string `json:"keep,omitempty"`
}

// Recovery is the response to POST /cluster/recover.
type Recovery struct {
	Survivors []string `json:"survivors"`      // the members that answer, sorted
	Lost      []string `json:"lost,omitempty"` // the others
}

// Invite creates an invitation. Like all membership changes, it requires the admin scope. Status 409 means
// that the change was refused, and 503 that its result is unknown.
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

// Demote makes a member a worker. If the demotion is not complete yet, the result's Note says so.
func (c *Client) Demote(ctx context.Context, r DemoteRequest) (RosterMember, error) {
	return post[RosterMember](ctx, c, "/cluster/demote", r)
}

// Promote makes a worker a voter. If the member is still waiting for its vote, the result's Note says so.
func (c *Client) Promote(ctx context.Context, r PromoteRequest) (RosterMember, error) {
	return post[RosterMember](ctx, c, "/cluster/promote", r)
}

// Tag replaces the tags that a member has in the member list.
func (c *Client) Tag(ctx context.Context, r TagRequest) (RosterMember, error) {
	return post[RosterMember](ctx, c, "/cluster/tag", r)
}

// Leave stops the connected worker from starting shared jobs, and removes it from the cluster once its shared
// jobs have finished. The call waits only a few seconds, so repeat it until Departure.Left is set.
func (c *Client) Leave(ctx context.Context) (Departure, error) {
	return post[Departure](ctx, c, "/cluster/leave", struct{}{})
}

// Recover removes all unreachable members from a cluster that has lost its majority. If those members are in
// fact still running, jobs can run twice. Call it without RecoverRequest.Keep first.
func (c *Client) Recover(ctx context.Context, r RecoverRequest) (Recovery, error) {
	return post[Recovery](ctx, c, "/cluster/recover", r)
}
