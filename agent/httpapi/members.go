package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
)

func apiInvitation(i roster.Invitation) api.Invitation {
	return api.Invitation{
		Name: i.Name, Expires: api.At(i.Expires), Worker: i.Worker, Confined: i.Confined, Tags: i.Tags,
		RemoveAfter: i.RemoveAfter.Seconds(), Reusable: i.Reusable(), Max: i.Max,
	}
}

// memberRoutes change the members of a cluster.
type memberRoutes struct {
	local   localNode
	actions actionLog
	ready   func() error
	reload  func(context.Context) error
	depart  func(context.Context) (api.Departure, error)
}

// changeOfMembers is a route whose body is a T. The action is recorded if it has a name.
func changeOfMembers[T any](h *memberRoutes, keys string, change func(*http.Request, T) (any, api.Action, error)) handlerFunc {
	return func(w response, r *http.Request) error {
		request, err := readBody[T](r.Body, keys)
		if err != nil {
			return err
		}
		if err := h.ready(); err != nil {
			return unavailable(err.Error())
		}
		answer, action, err := change(r, request)
		if errors.As(err, new(roster.Refusal)) {
			return conflict(err.Error())
		} else if err != nil {
			err = unavailable(err.Error())
		}
		if action.Action != "" {
			h.actions.record(r, action, err)
		}
		return w.result(answer, err)
	}
}

func (h *memberRoutes) invite(r *http.Request, q api.InviteRequest) (any, api.Action, error) {
	if h.local.Config().Cluster == nil {
		_ = h.reload(r.Context()) // the file of "cluster init" may be a moment old; Invite reports a missing one
	}
	if q.IfNeeded {
		if q.Replace || q.Reusable {
			return nil, api.Action{}, roster.Refusal("-if-needed cannot be combined with -replace or -reusable")
		}
		token, err := h.local.Members.MemberToken(q.Name)
		if token != "" || err != nil {
			return api.Invitation{Name: q.Name, Expires: api.At(time.Now()), Token: token, Member: true}, api.Action{}, err
		}
	}
	terms := roster.Terms{
		TTL:         clampedSeconds(cmp.Or(q.TTL, time.Hour.Seconds()), roster.MaxTTL),
		RemoveAfter: clampedSeconds(q.RemoveAfter, roster.MaxRemoveAfter),
		Replace:     q.Replace,
		Worker:      q.Worker,
		Confined:    q.Confined,
		Tags:        q.Tags,
		Reusable:    q.Reusable,
		Max:         q.Max,
	}
	token, made, behind, err := h.local.Members.Invite(r.Context(), q.Name, terms)
	action := api.Action{Action: "invite", Target: q.Name, Detail: inviteDetail(q)}
	if q.Replace {
		action.Action = "replace"
	}
	invitation := apiInvitation(made)
	invitation.Token = token
	invitation.Behind = behind
	return invitation, action, err
}

// clampedSeconds converts seconds without an overflow. A negative value stays negative, and one above limit stays above it.
func clampedSeconds(seconds float64, limit time.Duration) time.Duration {
	return time.Duration(min(max(seconds, -1), limit.Seconds()+1) * float64(time.Second))
}

func inviteDetail(q api.InviteRequest) string {
	var parts []string
	if q.Confined {
		parts = append(parts, "as a confined worker")
	} else if q.Worker {
		parts = append(parts, "as a worker")
	}
	if len(q.Tags) > 0 {
		parts = append(parts, "with the tags "+strings.Join(q.Tags, ","))
	}
	if q.Reusable {
		parts = append(parts, "reusable")
	}
	return strings.Join(parts, ", ")
}

func (h *memberRoutes) invitations(w response, _ *http.Request) error {
	open, err := h.local.Members.Invitations()
	if err != nil {
		return conflict(err.Error())
	}
	list := []api.Invitation{}
	for _, i := range open {
		list = append(list, apiInvitation(i))
	}
	return w.json(list)
}

func (h *memberRoutes) revoke(r *http.Request, q api.RevokeRequest) (any, api.Action, error) {
	return struct{}{}, api.Action{Action: "revoke", Target: q.Name}, h.local.Members.Revoke(r.Context(), q.Name)
}

func (h *memberRoutes) remove(r *http.Request, q api.RemoveRequest) (any, api.Action, error) {
	behind, err := h.local.Cluster.Remove(r.Context(), q.Name, q.Force)
	removal := api.Removal{Behind: behind}
	open, _ := h.local.Members.Invitations() // A lease backend has none.
	for _, i := range open {
		if i.Reusable() && i.Fits(q.Name) {
			removal.Invitations = append(removal.Invitations, i.Name)
		}
	}
	return removal, api.Action{Action: "remove", Target: q.Name}, err
}

func (h *memberRoutes) tag(r *http.Request, q api.TagRequest) (any, api.Action, error) {
	err := h.local.Members.Tag(r.Context(), q.Name, q.Tags)
	detail := cmp.Or(strings.Join(q.Tags, ","), "no tags")
	return h.member(q.Name), api.Action{Action: "tag", Target: q.Name, Detail: detail}, err
}

// leave records no action, because the voter that removes this worker does.
func (h *memberRoutes) leave(r *http.Request, _ struct{}) (any, api.Action, error) {
	departure, err := h.depart(r.Context())
	return departure, api.Action{}, err
}

func (h *memberRoutes) demote(r *http.Request, q api.DemoteRequest) (any, api.Action, error) {
	err := h.local.Members.Demote(r.Context(), q.Name, q.Force)
	return h.member(q.Name), api.Action{Action: "demote", Target: q.Name}, err
}

func (h *memberRoutes) promote(r *http.Request, q api.PromoteRequest) (any, api.Action, error) {
	err := h.local.Members.Promote(r.Context(), q.Name)
	return h.member(q.Name), api.Action{Action: "promote", Target: q.Name}, err
}

func (h *memberRoutes) member(name string) api.RosterMember {
	for _, m := range h.local.Members.Status().Members {
		if m.Name == name {
			return inspect.APIRosterMember(m)
		}
	}
	return api.RosterMember{Name: name, Note: "is no longer a member"}
}

func (h *memberRoutes) recover(r *http.Request, q api.RecoverRequest) (_ any, action api.Action, _ error) {
	survivors, lost, err := h.local.Members.Recover(r.Context(), q.Keep)
	if len(q.Keep) > 0 {
		action = api.Action{Action: "recover", Detail: "without " + strings.Join(lost, ", ")}
	}
	return api.Recovery{Survivors: survivors, Lost: lost}, action, err
}
