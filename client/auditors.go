package client

import (
	"cmp"
	"context"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// MaxComplaintAuditors limits how many auditors can decrypt a complaint. Of the [MaxReaders] slots,
// three are reserved for the hub, the institution that reported the listing, and the institution
// that filed the complaint.
const MaxComplaintAuditors = MaxReaders - 3

// institutionsNode is the part of [Client] that lists the network's institutions.
type institutionsNode interface {
	Institutions(ctx context.Context) ([]*apiv1.Institution, error)
}

// complaintAuditors returns the IDs of the auditors that have gone live and have an encryption key.
// If there are too many, those admitted first are chosen, so that the hub cannot displace an
// auditor by admitting new ones.
func complaintAuditors(institutions []*apiv1.Institution, keys map[string][]byte) (auditors []string) {
	for _, institution := range inOrderOfAdmission(institutions) {
		// Reporter is the ID of an institution, whatever its role.
		isLiveAuditor := institution.Role == risk.RoleAuditor.String() && institution.Stage == risk.StageLive.String()
		if isLiveAuditor && keys[institution.Reporter] != nil && len(auditors) < MaxComplaintAuditors {
			auditors = append(auditors, institution.Reporter)
		}
	}
	return auditors
}

func inOrderOfAdmission(institutions []*apiv1.Institution) []*apiv1.Institution {
	return slices.SortedFunc(slices.Values(institutions), func(a, b *apiv1.Institution) int {
		return cmp.Or(cmp.Compare(a.AdmittedAtMs, b.AdmittedAtMs), strings.Compare(a.Reporter, b.Reporter))
	})
}

// withAuditors appends auditors to readers, up to MaxReaders. It adds none if no reader has an
// encryption key, because a complaint that only auditors can read would get no reply.
func (s *Sealer) withAuditors(readers []string) []string {
	hasKey := map[string]bool{}
	for _, reader := range readers {
		if s.HasKey(reader) {
			hasKey[reader] = true
		}
	}
	for _, auditor := range s.Auditors {
		if len(hasKey) > 0 && len(hasKey) < MaxReaders {
			readers, hasKey[auditor] = append(readers, auditor), true
		}
	}
	return readers
}
