package console_test

import (
	"context"
	"errors"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// fakeComplaintData holds a [fakeNode]'s responses for the complaint pages.
type fakeComplaintData struct {
	complaints      []*apiv1.Complaint
	sealingKeys     map[string][]byte
	waitingRequests []client.ForwardedRequest
	forwardedToHub  []*client.ComplaintRequest // recorded by PassToHub
	hubError        error
	refusals        []string // returned by ComplaintRefusals
	concededIDs     []string // recorded by WithdrawConcededHolds
}

func (n *fakeComplaintData) WithdrawConcededHolds(_ context.Context, complaint string) (*apiv1.WithdrawConcededHoldsResponse, error) {
	n.concededIDs = append(n.concededIDs, complaint)
	return &apiv1.WithdrawConcededHoldsResponse{}, nil
}

func (n *fakeComplaintData) ComplaintRefusals(context.Context, ...risk.ListingID) ([]string, error) {
	return n.refusals, nil
}

func (n *fakeComplaintData) SealingKeys(_ context.Context, listings ...risk.ListingID) (map[string][]byte, []string, error) {
	return n.sealingKeys, make([]string, len(listings)), nil
}

// PassedToHub returns the forwarded requests that the hub has not handled yet.
func (n *fakeComplaintData) PassedToHub(_ context.Context, answeredIDs ...string) ([]client.ForwardedRequest, error) {
	if len(answeredIDs) > 0 {
		n.waitingRequests = n.waitingRequests[1:]
	}
	return n.waitingRequests, nil
}

func (n *fakeComplaintData) Complaint(_ context.Context, id string, _ uint64) (*apiv1.Complaint, error) {
	for _, c := range n.complaints {
		if c.Id == id {
			return c, nil
		}
	}
	return nil, errors.New("id: there is no such complaint")
}

func (n *fakeComplaintData) Complaints(_ context.Context, _ *apiv1.ListComplaintsRequest, each func(*apiv1.ListComplaintsResponse) error) (string, error) {
	return "", each(&apiv1.ListComplaintsResponse{Complaints: n.complaints})
}

// PassToHub records a request that a member forwards to the hub.
func (n *fakeComplaintData) PassToHub(_ context.Context, r *client.ComplaintRequest) (string, error) {
	if n.hubError != nil {
		return "", n.hubError
	}
	n.forwardedToHub = append(n.forwardedToHub, r)
	return "n1", nil
}
