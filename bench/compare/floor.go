package main

import (
	"context"
	"encoding/json"
	"strconv"
)

// measureImportPeers measures one bare Badger database, and two lower bounds for an import into three
// nodes. These only write records of the same size to three databases. A listing needs two
// records: the listing itself, and an entry in the token index.
func measureImportPeers(ctx context.Context, listings int) (valuesByRow, error) {
	alone, err := measureBadger(ctx, listings)
	if err != nil {
		return nil, err
	}
	out, err := runPeers(ctx, "-floor", strconv.Itoa(listings))
	if err != nil {
		return nil, err
	}
	var floor struct {
		TwoRecords float64 `json:"two_records_s"`
		OneRecord  float64 `json:"one_record_s"`
	}
	err = json.Unmarshal(out, &floor)
	return valuesByRow{"import-1m": alone.Load, "import-1m-floor": floor.TwoRecords, "import-1m-floor-one": floor.OneRecord}, err
}
