package decisions

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// maxPageBytes is the maximum size of a page. By default, a gRPC client accepts 4 MiB.
const maxPageBytes = 2 << 20

// CutPage truncates a page that exceeds limit decisions or maxPageBytes, and sets its cursor
// accordingly.
func CutPage(page *apiv1.ListDecisionsResponse, limit int) {
	size := 0
	for i, d := range page.Decisions {
		if size += d.SizeVT(); i > 0 && (i == limit || size > maxPageBytes) {
			page.Decisions = page.Decisions[:i]
			page.Next = page.Decisions[i-1].Id
			return
		}
	}
}

// MergePages merges the pages that several nodes returned for the same request. Each page's cursor
// marks how far back its node searched. The merged page ends at the newest cursor, because older
// results may be incomplete.
func MergePages(pages []*apiv1.ListDecisionsResponse, limit int) *apiv1.ListDecisionsResponse {
	merged := &apiv1.ListDecisionsResponse{}
	for _, p := range pages {
		merged.Next = max(merged.Next, p.Next)
		merged.Decisions = append(merged.Decisions, p.Decisions...)
		merged.LeftOut += p.LeftOut // the number of answers that were never stored
		// These three times say how far back answers are still stored. KeptFromMs covers all
		// requested answers, AllowedFromMs the "allow" answers, and AdvisedFromMs the stricter
		// answers.
		merged.KeptFromMs = max(merged.KeptFromMs, p.KeptFromMs)
		merged.AllowedFromMs = max(merged.AllowedFromMs, p.AllowedFromMs)
		merged.AdvisedFromMs = max(merged.AdvisedFromMs, p.AdvisedFromMs)
		merged.SearchedFromMs = max(merged.SearchedFromMs, p.SearchedFromMs)
		merged.OutcomesFromMs = max(merged.OutcomesFromMs, p.OutcomesFromMs)
		merged.Unreachable = append(merged.Unreachable, p.Unreachable...)
	}
	merged.Decisions = slices.DeleteFunc(merged.Decisions, func(d *apiv1.Decision) bool { return d.Id < merged.Next })
	slices.SortFunc(merged.Decisions, newestFirst)
	CutPage(merged, limit)
	return merged
}
