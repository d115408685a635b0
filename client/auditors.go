package client

import (
	"cmp"
	"context"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// MaxComplaintAuditors is the largest number of auditors for which the words of a complaint are encrypted. Words have
// at most [MaxReaders] readers, and three of them are the hub, the reporter and the filer.
const MaxComplaintAuditors = MaxReaders - 3

// institutionsNode returns the institutions of the network. [Client] implements institutionsNode.
type institutionsNode interface {
	Institutions(ctx context.Context) ([]*apiv1.Institution, error)
}

// complaintAuditors returns the reporting ids of the auditors that read complaints: live auditors with a sealing key.
// If there are too many, it returns the ones that were admitted first, so the hub cannot displace an auditor by
// admitting others.
func complaintAuditors(institutions []*apiv1.Institution, keys map[string][]byte) (auditors []string) {
	for _, institution := range inOrderOfAdmission(institutions) {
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

// withAuditors adds the auditors to the readers of words, as far as there is space. It adds none if no other reader
// has a key, because words that only an auditor can read would never be answered.
func (s *Sealer) withAuditors(readers []string) []string {
	hasKey := map[string]bool{}
	for _, reader := range readers {
		if s.Has(reader) {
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
