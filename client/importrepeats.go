package client

import (
	"cmp"
	"context"
	"encoding/binary"
	"maps"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// Two institutions that import the same file as their own cases would count as two independent sources.

const (
	// minNewRecords is the number of new records from which an overlap is unlikely to be a coincidence.
	minNewRecords = 20
	// maxSampledRecords limits the lookups for one file.
	maxSampledRecords = 512
)

// recordSample keeps one record in 1<<halvings. It selects by token, so a rerun gets the same sample.
type recordSample struct {
	records  map[risk.Token][]token.Subject // by the first token
	halvings int
}

func (s *recordSample) omits(t risk.Token, _ []token.Subject) bool {
	return binary.BigEndian.Uint64(t[:])%(1<<s.halvings) != 0
}

func (s *recordSample) add(parts []casePart) {
	first := parts[0].token.Token
	if s.omits(first, nil) {
		return
	}
	var subjects []token.Subject
	for i := range parts {
		subjects = append(subjects, parts[i].subject)
	}
	s.records[first] = subjects
	if len(s.records) > maxSampledRecords {
		s.halvings++
		maps.DeleteFunc(s.records, s.omits)
	}
}

// RepeatsAnotherReporter reports whether one other reporter has listed most of a file's records that are new to
// ours. It ignores records that state their origin. It is for this module's use.
func (im *Importer) RepeatsAnotherReporter(ctx context.Context, rows *RowReader) (bool, error) {
	if im.node == nil {
		return false, nil
	}
	sample, err := im.sampleNewRecords(ctx, rows)
	if err != nil {
		return false, err
	}
	records := slices.Collect(maps.Values(sample.records))
	reporters := make([]map[string]bool, len(records))
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(defaultInFlight)
	for i, subjects := range records {
		group.Go(func() (err error) {
			reporters[i], err = im.findOtherReporters(groupCtx, subjects)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return false, err
	}
	newRecords := slices.DeleteFunc(reporters, func(others map[string]bool) bool { return others == nil })
	repeated, most := map[string]int{}, 0
	for _, others := range newRecords {
		for reporter := range others {
			repeated[reporter]++
			most = max(most, repeated[reporter])
		}
	}
	return len(newRecords)<<sample.halvings >= minNewRecords && 2*most > len(newRecords), nil
}

// sampleNewRecords leaves our listings out of the sample of a long file, because they would hide a few new records.
func (im *Importer) sampleNewRecords(ctx context.Context, rows *RowReader) (*recordSample, error) {
	sample := &recordSample{records: map[risk.Token][]token.Subject{}}
	isLong := len(rows.Peek()) > maxSampledRecords
	batch := &recordBatch{Comparison: risk.Comparison{Reporter: im.Reporter}}
	err := im.visitRecords(ctx, rows, func(report *Report, parts []casePart) error {
		if len(batch.Items)+len(parts) > risk.MaxItems {
			batch.moveNewRecords(ctx, im, sample)
		}
		switch {
		case report.hasOrigin, sample.omits(parts[0].token.Token, nil):
		case isLong:
			batch.add(im.Keys, report, parts)
		default:
			sample.add(parts)
		}
		return nil
	})
	batch.moveNewRecords(ctx, im, sample)
	return sample, err
}

// recordBatch has each identifier of some records as a single report.
type recordBatch struct {
	risk.Comparison
	records [][]casePart // by item
}

func (b *recordBatch) add(keys *Keyring, report *Report, parts []casePart) {
	record := slices.Clone(parts)
	for i := range record {
		part := &record[i]
		if item, body, err := report.makeListing(part.subject, part.token, keys); err == nil {
			b.Items, b.Bodies, b.records = append(b.Items, item), append(b.Bodies, body), append(b.records, record)
		}
	}
}

// moveNewRecords empties the batch, and samples the records that would create a listing. It samples all
// if the node cannot compare them.
func (b *recordBatch) moveNewRecords(ctx context.Context, im *Importer, sample *recordSample) {
	if len(b.Items) == 0 {
		return
	}
	result, err := cmp.Or[ReportComparer](im.Comparer, im.node).CompareReports(ctx, &b.Comparison)
	if err != nil {
		for _, record := range b.records {
			sample.add(record)
		}
	}
	for _, d := range result.Differences {
		if d.Status == risk.Created {
			sample.add(b.records[d.Index])
		}
	}
	b.Items, b.Bodies, b.records = b.Items[:0], b.Bodies[:0], b.records[:0]
}

// findOtherReporters returns the reporters that list the subjects that are not among our own cases. It returns
// nil if all subjects are.
func (im *Importer) findOtherReporters(ctx context.Context, subjects []token.Subject) (others map[string]bool, err error) {
	us := im.Reporter.String()
	isOwnCase := func(l *apiv1.Listing) bool { return l.Reporter == us && l.Origin == risk.OriginOwn.String() }
	hasEnded := func(l *apiv1.Listing) bool { return listing.HasEnded(l, im.Template.now) }
	for _, subject := range subjects {
		listings, err := im.node.ListingsOfSubject(ctx, im.Keys, subject)
		if err != nil {
			return nil, err
		}
		listings = slices.DeleteFunc(listings, hasEnded)
		if slices.ContainsFunc(listings, isOwnCase) {
			continue
		}
		if others == nil {
			others = map[string]bool{}
		}
		for _, l := range listings {
			others[l.Reporter] = true
		}
	}
	delete(others, us)
	return others, nil
}
