package rows

import (
	"encoding/json"
	"time"
)

// jsonTime always has three decimals. A time.Time drops trailing zeros, which breaks readers with a fixed pattern.
type jsonTime time.Time

func (t jsonTime) MarshalText() ([]byte, error) {
	return time.Time(t).UTC().AppendFormat(nil, "2006-01-02T15:04:05.000Z"), nil
}

// MarshalJSON writes times with three decimals.
func (row *Decision) MarshalJSON() ([]byte, error) {
	type columns Decision // without this method
	return json.Marshal(struct {
		ID            string    `json:"id"`
		Time          jsonTime  `json:"time"`
		Node          string    `json:"node"`
		Program       string    `json:"program"`
		TransactionID string    `json:"transaction_id"`
		PaymentTime   *jsonTime `json:"payment_time"`
		*columns                // the fields above replace their namesakes, and keep the order of the columns
	}{row.ID, jsonTime(row.Time), row.Node, row.Program, row.TransactionID, (*jsonTime)(row.PaymentTime), (*columns)(row)})
}

// MarshalJSON writes times with three decimals.
func (row *Outcome) MarshalJSON() ([]byte, error) {
	type columns Outcome
	return json.Marshal(struct {
		ID         string   `json:"id"`
		RecordedAt jsonTime `json:"recorded_at"`
		Time       jsonTime `json:"time"`
		*columns
	}{row.ID, jsonTime(row.RecordedAt), jsonTime(row.Time), (*columns)(row)})
}
