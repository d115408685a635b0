package client

import (
	"errors"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// PurposesOf returns the purposes for which an institution may use the shared data, or zero if it
// has none.
func PurposesOf(institution *apiv1.Institution) (risk.Purpose, error) {
	if institution.Purposes == "" || institution.Purposes == risk.Purpose(0).String() {
		return 0, nil
	}
	return parsePurposes(institution.Purposes)
}

// ValidatePurposes returns an error if the network would refuse a change of an institution's purposes now.
func ValidatePurposes(change *risk.SetPurposes, institution *apiv1.Institution) error {
	role, roleErr := risk.ParseInstitutionRole(institution.Role)
	stage, stageErr := risk.ParseStage(institution.Stage)
	purposes, purposesErr := PurposesOf(institution)
	if err := errors.Join(roleErr, stageErr, purposesErr); err != nil {
		return err
	}
	err := change.Validate(&risk.Institution{Role: role, Stage: stage, Purposes: purposes})
	if refusal, ok := errors.AsType[*risk.Error](err); ok {
		return &invalidFieldError{refusal}
	}
	return err
}
