package imports

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
)

// A subject is an entry of the imported blacklist. It is "paid" if it appeared in one of the
// institution's recent payments.
//
// An apiv1.ImportShare holds the name of a list, its number of subjects, and its number of paid
// subjects. An apiv1.KeptImport stores these numbers for an earlier import.

const (
	// minUnusualPaid is the smallest number of paid subjects that can make an import unusual.
	minUnusualPaid = 20
	// unusualFactor is the factor by which an import must exceed earlier imports to count as
	// unusual.
	unusualFactor = 10
	// maxSavedImports is the number of imports remembered per list. It is small so that a list's
	// atypical first import soon drops out of the baseline.
	maxSavedImports = 7
	// listRetention is how long a list is remembered after its last import.
	listRetention = 400 * 24 * time.Hour

	maxLists     = 10_000
	maxListBytes = maxSavedImports * 128
	maxListName  = 64
)

// JudgeImport reports whether a planned import has unusually many paid subjects.
func (s *Service) JudgeImport(ctx context.Context, counts *apiv1.ImportShare) (*apiv1.JudgeImportResponse, error) {
	if err := validateCounts(counts); err != nil {
		return nil, err
	}
	s.lists.Refresh(ctx)
	baseline, err := s.baselineImports(counts.List)
	if err != nil {
		return nil, err
	}
	resp := &apiv1.JudgeImportResponse{Unusual: isUnusual(counts, baseline), Stop: true}
	for _, previous := range baseline {
		resp.Largest = max(resp.Largest, previous.Subjects)
	}
	return resp, nil
}

func validateCounts(counts *apiv1.ImportShare) error {
	if counts == nil {
		return rpcerror.Errorf(problem.Invalid, "share: the counts are required; specify how many subjects the list has and how many of them appeared in recent payments")
	}
	if len(counts.GetList()) > maxListName {
		return rpcerror.Errorf(problem.Invalid, "list: the name is %d bytes long; the limit is %d", len(counts.List), maxListName)
	}
	if counts.GetPaid() > counts.GetSubjects() {
		return rpcerror.Errorf(problem.Invalid, "paid: the count is %d, but the list has only %d subjects", counts.Paid, counts.Subjects)
	}
	return nil
}

// isUnusual reports whether the proportion or the number of paid subjects is at least
// unusualFactor times the baseline. The proportion alone is not enough, because a proportion above
// 10% cannot grow tenfold. Without a baseline, any import with at least minUnusualPaid paid
// subjects is unusual.
func isUnusual(counts *apiv1.ImportShare, baseline []*apiv1.KeptImport) bool {
	var subjects, paid, maxPaid uint64
	for _, previous := range baseline {
		subjects, paid, maxPaid = subjects+previous.Subjects, paid+previous.Paid, max(maxPaid, previous.Paid)
	}
	return counts.Paid >= minUnusualPaid &&
		(float64(counts.Paid)*float64(subjects) >= unusualFactor*float64(paid)*float64(counts.Subjects) || counts.Paid >= unusualFactor*maxPaid)
}

// baselineImports returns a list's earlier imports. One with an inbox entry was unusual and unconfirmed, and does not count.
func (s *Service) baselineImports(listName string) ([]*apiv1.KeptImport, error) {
	record, ok := s.lists.Get(listName)
	if !ok || listName == "" {
		return nil, nil
	}
	saved := &apiv1.KeptImports{}
	if err := saved.UnmarshalVT([]byte(record.Value)); err != nil {
		return nil, env.InternalError(fmt.Errorf("imports: %w", err))
	}
	return slices.DeleteFunc(saved.Imports, func(previous *apiv1.KeptImport) bool { return previous.Entry != "" }), nil
}

// NoteImport adds an import to the baseline of its list.
func (s *Service) NoteImport(ctx context.Context, req *apiv1.NoteImportRequest) (*apiv1.NoteImportResponse, error) {
	counts := req.GetShare()
	if err := validateCounts(counts); err != nil || counts.List == "" {
		return &apiv1.NoteImportResponse{}, err
	}
	s.lists.Refresh(ctx)
	return &apiv1.NoteImportResponse{}, s.lists.Change(func() ([]shared.Record, error) {
		saved, err := s.baselineImports(counts.List)
		if err != nil {
			return nil, err
		}
		saved = append(saved, &apiv1.KeptImport{Subjects: counts.Subjects, Paid: counts.Paid})
		value, err := (&apiv1.KeptImports{Imports: saved[max(0, len(saved)-maxSavedImports):]}).MarshalVT()
		return []shared.Record{{ID: counts.List, Value: string(value), EndsAt: s.Now().Add(listRetention).UnixMilli()}}, err
	})
}
