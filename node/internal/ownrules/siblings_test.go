package ownrules

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestBrakeSettingsNeedUpgradedSiblings(t *testing.T) {
	down := status.Error(codes.Unavailable, "down")
	used := history{{MayStop: 20_000}}
	for name, c := range map[string]struct {
		history   history
		answer    *apiv1.OwnRulesStatus
		err       error
		isRefused bool
	}{
		"upgraded":                  {answer: &apiv1.OwnRulesStatus{SupportsBrakeSettings: true}},
		"v0.4.0":                    {history: used, answer: &apiv1.OwnRulesStatus{}, isRefused: true},
		"without own rules":         {history: used, err: status.Error(codes.Unimplemented, ""), isRefused: true},
		"down at the first use":     {history: history{{}}, err: down, isRefused: true},
		"down after an earlier use": {history: used, err: down},
	} {
		s := &state{history: c.history}
		if err := s.requireBrakeSettings("n2", c.answer, c.err); (err != nil) != c.isRefused {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
