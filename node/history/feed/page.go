package feed

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"

	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/node/serving/decisions"
)

// dropped is the cause of a gap that the recorder has counted.
const dropped = "dropped"

// page collects one institution's records for a response.
type page struct {
	institution string
	archive     *decisions.Archive
	transcoder  checklog.Transcoder
	logName     string // of the log that is being read
	response    *apiv1.ReadFeedResponse
	decisions   []byte // the response's field decisions, already encoded
}

func newPage(node, institution string, archive *decisions.Archive) *page {
	return &page{
		institution: institution, archive: archive,
		transcoder: checklog.Transcoder{Node: node}, response: &apiv1.ReadFeedResponse{Node: node},
	}
}

// addRecord adds a record of any log, unless ListDecisions would not give it.
func (p *page) addRecord(ctx context.Context, timeMillis int64, record []byte) error {
	if o, institution := checklog.ReadOutcome(record); o != nil {
		return p.addOutcome(ctx, timeMillis, o, institution)
	}
	var err error
	if checklog.IsFor(checklog.Decisions|checklog.Refunds, record) {
		err = p.addDecision(record)
	} else {
		err = errors.Join(p.addDropped(record), p.addOldDecision(record))
	}
	if err != nil {
		p.addGaps(recordlog.Gap{From: timeMillis, To: timeMillis, Cause: recordlog.Damaged})
	}
	return nil
}

func (p *page) addDecision(record []byte) error {
	decision, institution, err := p.transcoder.Transcode(record)
	if err == nil && string(institution) == p.institution {
		p.addEncoded(decision)
	}
	return err
}

// addOldDecision adds a record if it is a decision in the form of an earlier release.
func (p *page) addOldDecision(record []byte) error {
	d, err := decisions.ReadDecision(record)
	if d.GetInstitution() != p.institution {
		return err
	}
	id, err := decisions.ParseID(d.Answer.GetDecisionId())
	if err != nil {
		return err
	}
	d.Id, d.AtMs, d.Node = id.String(), id.Time(), p.response.Node
	decision, err := d.MarshalVT()
	if err == nil {
		p.addEncoded(decision)
	}
	return err
}

func (p *page) addEncoded(decision []byte) {
	const decisionsField = 1
	checklog.RepairTexts(decision)
	if cap(p.decisions)-len(p.decisions) < len(decision)+binary.MaxVarintLen64 {
		// Doubling copies less than the smaller steps of append.
		p.decisions = append(make([]byte, 0, 2*len(p.decisions)+64<<10), p.decisions...)
	}
	p.decisions = protowire.AppendTag(p.decisions, decisionsField, protowire.BytesType)
	p.decisions = protowire.AppendBytes(p.decisions, decision)
}

// addDropped adds a record if it counts answers that were not recorded.
func (p *page) addDropped(record []byte) error {
	gap, isGap, err := decisions.ReadGap(record)
	if isGap && err == nil {
		p.response.Gaps = append(p.response.Gaps,
			&apiv1.FeedGap{Log: p.logName, FromMs: gap.From, ToMs: gap.To, Cause: dropped, Count: gap.Count})
	}
	return err
}

func (p *page) addGaps(gaps ...recordlog.Gap) {
	for _, gap := range gaps {
		p.response.Gaps = append(p.response.Gaps, &apiv1.FeedGap{
			Log: p.logName, FromMs: gap.From, ToMs: gap.To,
			Cause: string(gap.Cause), Perhaps: !gap.Cause.IsCertain(),
		})
	}
}

func (p *page) addOutcome(ctx context.Context, recordedAt int64, o *apiv1.PaymentOutcome, institution string) (err error) {
	isOurs := institution == p.institution
	if institution == "" {
		isOurs, err = p.hasDecision(ctx, o.DecisionId)
	}
	if !isOurs {
		return err
	}
	o.TransactionId, o.Note = repaired(o.TransactionId), repaired(o.Note)
	p.response.Outcomes = append(p.response.Outcomes,
		&apiv1.FeedOutcome{Id: outcomeID(recordedAt, o), RecordedAtMs: recordedAt, Outcome: o})
	return nil
}

// hasDecision reports whether a stored decision is the institution's.
func (p *page) hasDecision(ctx context.Context, text string) (bool, error) {
	id, err := decisions.ParseID(text)
	if err != nil {
		return false, nil //nolint:nilerr // no decision has such an id
	}
	_, err = p.archive.Get(ctx, id, p.institution)
	if _, isMissing := errors.AsType[*decisions.NotFoundError](err); isMissing {
		return false, nil
	}
	return err == nil, err
}

// outcomeID depends only on the record, so it stays the same after a restore. It must never change, because
// warehouses find repeated rows by it.
func outcomeID(recordedAt int64, o *apiv1.PaymentOutcome) string {
	data := binary.BigEndian.AppendUint64(make([]byte, 0, 80), uint64(recordedAt))
	data = binary.BigEndian.AppendUint64(data, uint64(o.AtMs))
	data = append(data, o.DecisionId...)
	data = append(data, o.Result...)
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:16])
}

func repaired(text string) string {
	data := []byte(text)
	checklog.RepairText(data)
	return string(data)
}

// finish returns the response. A message writes its unknown fields as they are, so the encoded decisions go there.
func (p *page) finish() *apiv1.ReadFeedResponse {
	p.response.ProtoReflect().SetUnknown(p.decisions)
	return p.response
}
