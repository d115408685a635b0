package decisions

import (
	"context"
	"math"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// Once a day, the hub (the institution that administers the network) asks how many payments the
// active rules refused. The reply is called a daily answer, not to be confused with the answer to a
// payment check.
//
// The Questions log stores each question from the hub together with its reply, as an AskedQuestion.
// Daily answers are stored there too. They have their own index key, so that they do not count
// toward the limit on how many questions the hub may ask.
var dailyAnswerKey = hashKey('q', "daily answer")

// RecordDailyAnswer stores a daily answer and reports whether it succeeded.
func (a *Archive) RecordDailyAnswer(q *apiv1.AskedQuestion) bool {
	record, err := encodeQuestion(q)
	return err == nil && a.logs.Questions.Append(q.AtMs, [2]uint64{dailyAnswerKey}, record) && a.logs.Questions.Flush() == nil
}

// DailyAnswers returns up to limit daily answers since the given time, newest first.
func (a *Archive) DailyAnswers(ctx context.Context, since int64, limit int) (list []*apiv1.AskedQuestion, err error) {
	err = a.logs.Questions.FindBetween(ctx, dailyAnswerKey, since, math.MaxInt64, func(_ string, _ int64, record []byte) bool {
		if q := readQuestion(record); q != nil {
			q.AnsweredBy = a.node
			list = append(list, q)
		}
		return len(list) < limit
	})
	return list, err
}
