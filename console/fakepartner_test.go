package console_test

import (
	"context"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// fakePartnerData holds a [fakeNode]'s responses for the pages about holds, warnings and partners.
type fakePartnerData struct {
	holds        []*apiv1.Hold
	warnings     []*apiv1.OrderWarning
	partners     []*apiv1.Partner
	messages     []*apiv1.KeptMessage
	holdFilter   *apiv1.ListHoldsRequest // the last request to Holds
	requests     []proto.Message         // all successful mutating requests
	requestError error                   // if set, mutating requests fail with it
	notice       string
}

func (n *fakePartnerData) record(in proto.Message) error {
	if n.requestError == nil {
		n.requests = append(n.requests, in)
	}
	return n.requestError
}

func (n *fakePartnerData) Holds(_ context.Context, filter *apiv1.ListHoldsRequest, each func(*apiv1.Hold) error) error {
	n.holdFilter = filter
	for _, hold := range n.holds {
		if filter.Id != "" && filter.Id != hold.Id || filter.Group != "" && filter.Group != hold.Group {
			continue
		}
		if err := each(hold); err != nil {
			return err
		}
	}
	return nil
}

func (n *fakePartnerData) AskHolds(_ context.Context, in []*apiv1.AskHoldRequest) ([]*apiv1.Hold, error) {
	return n.holds[:1], n.record(in[0])
}

func (n *fakePartnerData) ChangeHold(_ context.Context, in *apiv1.ChangeHoldRequest) (*apiv1.Hold, error) {
	return n.holds[0], n.record(in)
}

func (n *fakePartnerData) AnswerHold(_ context.Context, in *apiv1.AnswerHoldRequest) (*apiv1.Hold, error) {
	return n.holds[0], n.record(in)
}

func (n *fakePartnerData) AnswerHoldGroup(_ context.Context, in *apiv1.AnswerHoldGroupRequest) ([]*apiv1.Hold, error) {
	return n.holds, n.record(in)
}

func (n *fakePartnerData) HoldNotice(_ context.Context, in *apiv1.GetHoldNoticeRequest) (string, error) {
	return n.notice + in.Language + " " + in.Contact, n.requestError
}

func (n *fakePartnerData) Warnings(_ context.Context, filter *apiv1.ListWarningsRequest, each func(*apiv1.OrderWarning) error) error {
	for _, warning := range n.warnings {
		if filter.Id != "" && filter.Id != warning.Id {
			continue
		}
		if err := each(warning); err != nil {
			return err
		}
	}
	return nil
}

func (n *fakePartnerData) SendWarning(_ context.Context, in *apiv1.SendWarningRequest) (*apiv1.OrderWarning, error) {
	return n.warnings[0], n.record(in)
}

func (n *fakePartnerData) AnswerWarning(_ context.Context, in *apiv1.AnswerWarningRequest) (*apiv1.OrderWarning, error) {
	return n.warnings[0], n.record(in)
}

func (n *fakePartnerData) Partners(context.Context) ([]*apiv1.Partner, error) { return n.partners, nil }

func (n *fakePartnerData) SetAcceptance(_ context.Context, in *apiv1.SetAcceptanceRequest) (*apiv1.Partner, error) {
	return &apiv1.Partner{}, n.record(in)
}

func (n *fakePartnerData) PartnerMessages(_ context.Context, _ string, each func(*apiv1.KeptMessage) error) error {
	for _, m := range n.messages {
		if err := each(m); err != nil {
			return err
		}
	}
	return nil
}
