package main

import (
	"context"
	"encoding/json"
	"strconv"
)

// importLowerBoundTrial measures a lower bound for the benchmark "import-1m", which imports a million
// listings. The trial only writes records of the same size to three Badger databases. A listing
// needs two records: the listing itself, and an entry in the token index.
func importLowerBoundTrial(o options) trial {
	const twoRecords, oneRecord = "import-1m-floor", "import-1m-floor-one"
	return trial{rows: []row{
		{name: twoRecords, what: "three bare Badger databases store two records for each imported listing", peer: badgerPeerName, unit: "s"},
		{name: oneRecord, what: "the same with one record for each listing, under its token", peer: badgerPeerName, unit: "s"},
	}, measure: func(ctx context.Context) (valuesByRow, valuesByRow, error) {
		badgerResult, err := measureBadger(ctx, o.importListingCount)
		if err != nil {
			return nil, nil, err
		}
		out, err := runPeers(ctx, "-floor", strconv.Itoa(o.importListingCount))
		if err != nil {
			return nil, nil, err
		}
		var floor struct {
			TwoRecords float64 `json:"two_records_s"`
			OneRecord  float64 `json:"one_record_s"`
		}
		err = json.Unmarshal(out, &floor)
		return valuesByRow{twoRecords: badgerResult.Load, oneRecord: badgerResult.Load}, valuesByRow{twoRecords: floor.TwoRecords, oneRecord: floor.OneRecord}, err
	}}
}
