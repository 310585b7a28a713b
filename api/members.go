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
}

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
}

// Invitation allows one node to join, once.
type Invitation struct {
	Name    string  `json:"name"`
	Expires Instant `json:"expires"`
	// Token is for "yacron2 cluster join". Only Client.Invite returns it: the cluster stores a hash.
	Token string `json:"token,omitempty"`
	// Behind names the members that still accept a replaced key, because they did not answer.
	Behind []string `json:"behind,omitempty"`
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

// Recover removes all members that do not answer, although they are a majority. If they still run, jobs can run
// twice. Call it without RecoverRequest.Keep first.
func (c *Client) Recover(ctx context.Context, r RecoverRequest) (Recovery, error) {
	return post[Recovery](ctx, c, "/cluster/recover", r)
}
