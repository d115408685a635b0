package decisions

import (
	"bytes"
	"compress/flate"
	"context"
	"io"
	"math"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
)

// The hub, which operates the network, can ask member institutions about their past payments, for
// example how a new rule would have treated them. Each member stores these questions with its
// replies for later review.

// questionKey is the index key of all questions.
var questionKey = hashKey('q', "question")

// RecordQuestion stores a question with its reply, and reports whether it succeeded.
func (a *Archive) RecordQuestion(q *apiv1.AskedQuestion) bool {
	record, err := encodeQuestion(q)
	return err == nil && a.logs.Questions.Append(q.AtMs, [2]uint64{questionKey}, record) && a.logs.Questions.Flush() == nil
}

// encodeQuestion encodes a question, and compresses it if it is too long for a record. That happens
// with a very large rule set, or with counts for thousands of rules.
func encodeQuestion(q *apiv1.AskedQuestion) ([]byte, error) {
	plain, err := q.MarshalVT()
	if err != nil || len(plain) < recordlog.MaxData {
		return append([]byte{kindQuestion}, plain...), err
	}
	compressed := bytes.NewBuffer([]byte{kindCompressedQuestion})
	w, err := flate.NewWriter(compressed, flate.DefaultCompression)
	if err == nil {
		_, err = w.Write(plain)
	}
	if err == nil {
		err = w.Close()
	}
	return compressed.Bytes(), err
}

// maxQuestionBytes is the maximum size of a question after decompression. A reply with counts for
// 2,000 rules takes about a megabyte.
const maxQuestionBytes = 64 << 20

// readQuestion decodes a question. It returns nil for other records.
func readQuestion(record []byte) *apiv1.AskedQuestion {
	if len(record) == 0 || record[0] != kindQuestion && record[0] != kindCompressedQuestion {
		return nil
	}
	kind, data := record[0], record[1:]
	if kind == kindCompressedQuestion {
		var err error
		if data, err = io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(data)), maxQuestionBytes)); err != nil {
			return nil
		}
	}
	q := &apiv1.AskedQuestion{}
	if q.UnmarshalVT(data) != nil {
		return nil
	}
	return q
}

// Questions returns up to limit questions since the given time, newest first.
func (a *Archive) Questions(ctx context.Context, since int64, limit int) (questions []*apiv1.AskedQuestion, err error) {
	err = a.logs.Questions.FindBetween(ctx, questionKey, since, math.MaxInt64, func(_ string, _ int64, record []byte) bool {
		if q := readQuestion(record); q != nil {
			q.AnsweredBy = a.node
			questions = append(questions, q)
		}
		return len(questions) < limit
	})
	return questions, err
}
