package registry

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
)

// InstitutionCodes returns the directory of bank and acquirer codes.
func (s *Service) InstitutionCodes(context.Context, *apiv1.InstitutionCodesRequest) (*apiv1.InstitutionCodesResponse, error) {
	directory, err := s.store.InstitutionCodes()
	if err != nil {
		return nil, env.InternalError(err)
	}
	return &apiv1.InstitutionCodesResponse{Codes: wire.InstitutionCodes(directory)}, nil
}
